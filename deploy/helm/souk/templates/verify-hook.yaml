# SPDX-License-Identifier: Apache-2.0
{{- if .Values.restore.backup }}
# Reads the whole backup before Helm changes anything.
apiVersion: batch/v1
kind: Job
metadata:
  name: souk-verify
  labels: {app.kubernetes.io/name: souk}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  template:
    metadata: {{- include "souk.podMetadata" (list $ dict dict) | nindent 6 }}
    spec:
      restartPolicy: Never
      {{- include "souk.serviceAccount" $ | nindent 6 }}
      {{- include "souk.pod" . | nindent 6 }}
      containers:
        - name: verify
          {{- include "souk.image" . | nindent 10 }}
          command:
            - bash
            - -euc
            - |
              if [ -n "${RESTORED-}" ]; then
                [ "$RESTORED" != "$BACKUP" ] || exit 0
                echo "these volumes were restored from $RESTORED; raise restore.generation by one"
                exit 1
              fi
              [ "$BACKUP" = latest ] || name=--name=$BACKUP
              exec souk backup verify "${SOUK_BACKUP_LOCATION:-/backups}" ${name-}
          env:
            - {name: BACKUP, value: {{ quote .Values.restore.backup }}}
            {{- include "souk.restoredEnv" . | nindent 12 }}
            {{- include "souk.restoreLocationEnv" . | nindent 12 }}
          envFrom: {{- include "souk.rcloneSecret" . | nindent 12 }}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 512Mi}
      {{- if not (include "souk.restoreLocation" .) }}
          volumeMounts:
            - {name: backups, mountPath: /backups, readOnly: true}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: souk-backups, readOnly: true}
      {{- end }}
{{- end }}
