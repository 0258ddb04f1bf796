# SPDX-License-Identifier: Apache-2.0
# Every node restores its shards of a backup before it serves. docs/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The pods are counted by hand, and the restore stores the manifest.
  - patch: "{$patch: delete, apiVersion: batch/v1, kind: Job, metadata: {name: souk-apply, namespace: souk}}"
  - target: {kind: StatefulSet, name: souk}
    patch: |-
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --restore=/backups/latest}
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --manifest=/etc/souk/manifest/cluster.yaml}
      # The admin port opens only after the restore.
      - {op: remove, path: /spec/template/spec/containers/0/livenessProbe}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: backups, mountPath: /backups, readOnly: true}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: manifest, mountPath: /etc/souk/manifest, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: backups, persistentVolumeClaim: {claimName: souk-backups, readOnly: true}}
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: manifest, configMap: {name: souk-manifest}}
