# SPDX-License-Identifier: Apache-2.0
# Gives the nodes new claims for a restore, and stays in the overlay afterwards. For a further restore,
# change r1 to r2.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet, name: souk|souk-reader}
    patch: |-
      - {op: replace, path: /spec/volumeClaimTemplates/0/metadata/name, value: data-r1}
      - {op: replace, path: /spec/template/spec/containers/0/volumeMounts/0/name, value: data-r1}
