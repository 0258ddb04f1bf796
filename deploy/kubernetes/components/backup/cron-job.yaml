# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: souk-backups
  labels: {app.kubernetes.io/name: souk}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 200Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: souk-backup
  labels: {app.kubernetes.io/name: souk}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata:
          labels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: backup, souk.dev/client: "true"}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: souk
              # Old backups are deleted only after a new one has been verified.
              command:
                - bash
                - -euc
                - |
                  cd /backups
                  rm -rf unfinished
                  souk backup create unfinished
                  souk backup verify unfinished
                  name=$(date -u +%Y%m%dT%H%M%SZ)
                  mv unfinished "$name"
                  ln -sfn "$name" latest
                  printf '%s\n' 2*Z | head -n "-$KEEP" | xargs -r rm -r
              env:
                - {name: KEEP, value: "14"}
                - name: NAMESPACE
                  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
                - {name: SOUK_ADDRESS, value: "souk.$(NAMESPACE).svc:7400"}
              resources:
                requests: {cpu: 500m, memory: 256Mi}
                limits: {memory: 256Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backups, mountPath: /backups}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: souk-backups}
