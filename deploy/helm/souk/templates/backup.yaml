# SPDX-License-Identifier: Apache-2.0
{{- $backup := .Values.backup }}
{{- if $backup.enabled }}
{{- if not $backup.location }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: souk-backups
  labels: {app.kubernetes.io/name: souk}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [{{ $backup.claim.accessMode }}]
  {{- with $backup.claim.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote $backup.claim.size }}}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: souk-backup
  labels: {app.kubernetes.io/name: souk}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A Job that never ends would prevent every later backup.
      activeDeadlineSeconds: 82800
      template:
        metadata:
          {{- include "souk.podMetadata" (list $ (dict "app.kubernetes.io/name" "souk" "app.kubernetes.io/component" "backup" "souk.dev/client" "true") dict) | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "souk.serviceAccount" $ | nindent 10 }}
          {{- include "souk.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "souk.image" . | nindent 14 }}
              command: [bash, -euc, 'exec souk backup run "${SOUK_BACKUP_LOCATION:-/backups}" --keep "$KEEP"{{ with int $backup.recheck }} --recheck {{ . }}{{ end }}']
              env:
                - {name: KEEP, value: {{ quote $backup.keep }}}
                - name: NAMESPACE
                  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
                - {name: SOUK_ADDRESS, value: "souk.$(NAMESPACE).svc:7400"}
                {{- include "souk.locationEnv" . | nindent 16 }}
              # Client TLS is optional here, so that kustomize components work in any order.
              envFrom:
                - configMapRef: {name: souk-client, optional: true}
                {{- include "souk.rcloneSecret" . | nindent 16 }}
              resources:
                requests: {cpu: 500m, memory: 512Mi}
                limits: {memory: 512Mi}
              volumeMounts:
                {{- if not $backup.location }}
                - {name: backups, mountPath: /backups}
                {{- end }}
                - {name: tmp, mountPath: /tmp}
                - {name: client-tls, mountPath: /etc/souk/client-tls, readOnly: true}
          volumes:
            {{- if not $backup.location }}
            - name: backups
              persistentVolumeClaim: {claimName: souk-backups}
            {{- end }}
            - {name: tmp, emptyDir: {}}
            - name: client-tls
              secret: {secretName: souk-client-tls, defaultMode: 288, optional: true}
{{- end }}
