# SPDX-License-Identifier: Apache-2.0
# Restores the newest backup of the claim souk-backups onto the claim data-souk-0, which must be
# missing or empty. Then apply your own overlay, and the other nodes copy from souk-0. Give both the
# same image and settings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: souk
resources: [../../base, job.yaml]
images:
  - {name: souk, newName: registry.example/souk, newTag: dev}
patches:
  - patch: "{$patch: delete, apiVersion: apps/v1, kind: StatefulSet, metadata: {name: souk}}"
  - patch: "{$patch: delete, apiVersion: apps/v1, kind: Deployment, metadata: {name: souk-controller}}"
