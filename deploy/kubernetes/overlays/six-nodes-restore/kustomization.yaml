# SPDX-License-Identifier: Apache-2.0
# The overlay six-nodes, while it restores a backup onto new volumes. docs/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: souk
resources: [../six-nodes]
components: [../../components/new-volumes, ../../components/restore]
configMapGenerator:
  - name: souk-manifest
    behavior: merge
    literals: [restore=latest]
