# SPDX-License-Identifier: Apache-2.0
# Restores a backup onto a new volume for souk-0, with the nodes' settings but without the nodes.
# docs/kubernetes.md has the steps before and after.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: souk
resources: [../../base, job.yaml]
images:
  - {name: souk, newName: registry.example/souk, newTag: dev}
patches:
  - patch: "{$patch: delete, apiVersion: apps/v1, kind: StatefulSet, metadata: {name: souk}}"
  - patch: "{$patch: delete, apiVersion: batch/v1, kind: Job, metadata: {name: souk-apply}}"
