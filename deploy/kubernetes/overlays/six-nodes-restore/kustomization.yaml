# SPDX-License-Identifier: Apache-2.0
# The overlay six-nodes, while it restores a backup. docs/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../six-nodes]
components: [../../components/restore]
