# SPDX-License-Identifier: Apache-2.0
{{- if .Values.restore.backup }}
{{- /* Only the voters' own command shows whether an archive reaches the time, and on which timeline. */}}
{{- $fetches := or .Values.backup.archive (include "souk.restoreOptions" .) }}
{{- $claim := not (include "souk.restoreLocation" .) }}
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
              {{- if $fetches }}
              trap 'rm -rf /tmp/verify' EXIT
              {{ include "souk.fetch" (list . "/tmp/verify") }}
              {{- else }}
              [ "$BACKUP" = latest ] || name=--name=$BACKUP
              exec souk backup verify "${SOUK_BACKUP_LOCATION:-/backups}" ${name-}
              {{- end }}
          env:
            - {name: BACKUP, value: {{ include "souk.restorePoint" . | quote }}}
            {{- include "souk.restoredEnv" . | nindent 12 }}
            {{- include "souk.restoreLocationEnv" . | nindent 12 }}
          envFrom: {{- include "souk.rcloneSecret" . | nindent 12 }}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 512Mi}
      {{- if or $fetches $claim }}
          volumeMounts:
            {{- if $fetches }}
            - {name: scratch, mountPath: /tmp}
            {{- end }}
            {{- if $claim }}
            - {name: backups, mountPath: /backups, readOnly: true}
            {{- end }}
      volumes:
        {{- if $fetches }}
        - {{ include "souk.scratchVolume" . }}
        {{- end }}
        {{- if $claim }}
        - name: backups
          persistentVolumeClaim: {claimName: souk-backups, readOnly: true}
        {{- end }}
      {{- end }}
{{- end }}
