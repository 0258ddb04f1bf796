# SPDX-License-Identifier: Apache-2.0
# As the StatefulSet would make it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-souk-0
  labels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 50Gi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: souk-restore
  labels: {app.kubernetes.io/name: souk}
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: souk
          # Release 0.2 named its newest backup "latest".
          command:
            - bash
            - -euo
            - pipefail
            - -c
            - |
              name=latest
              count=$(souk backup list /backups -o json | jq '.backups | length')
              # If this cannot tell which is meant, add --name.
              [ "$count" = 0 ] || name=$(souk backup verify /backups -o json | jq -r .name)
              exec soukd --config=/etc/souk/settings/soukd.yaml --no-serve --restore="/backups/$name"
          resources:
            requests: {cpu: "1", memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/souk}
            - {name: settings, mountPath: /etc/souk/settings, readOnly: true}
            - {name: backups, mountPath: /backups, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-souk-0}
        - name: settings
          configMap: {name: souk-settings}
        - name: backups
          persistentVolumeClaim: {claimName: souk-backups}
