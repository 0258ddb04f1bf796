# SPDX-License-Identifier: Apache-2.0
# Six nodes, spread evenly over the zones, with backups and mutual TLS for clients. To scale, edit
# cluster.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: souk
resources: [../../base]
components: [../../components/backup, ../../components/client-tls]
images:
  - {name: souk, newName: registry.example/souk, newTag: dev}
configMapGenerator:
  - name: souk-manifest
    behavior: merge
    files: [cluster.yaml]
patches:
  - target: {kind: StatefulSet, name: souk}
    patch: |-
      - op: replace
        path: /spec/template/spec/topologySpreadConstraints/0/whenUnsatisfiable
        value: DoNotSchedule
