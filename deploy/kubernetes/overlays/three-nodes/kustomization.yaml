# SPDX-License-Identifier: Apache-2.0
# Three nodes, which may share a machine, with backups and mutual TLS for clients.
# To scale, edit cluster.yaml.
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
