# SPDX-License-Identifier: Apache-2.0
# Deploy through an overlay; docs/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: {app.kubernetes.io/name: souk}
    includeTemplates: true
resources:
  - statefulset.yaml
  - services.yaml
  - disruption-budget.yaml
  - network-policy.yaml
  - apply-job.yaml
configMapGenerator:
  # Two maps, so that new settings restart the nodes and a new manifest does not.
  - name: souk-settings
    files: [soukd.yaml]
  - name: souk-manifest
    files: [cluster.yaml, apply.sh]
