# SPDX-License-Identifier: Apache-2.0
# Readers, which run the voters' container. List it after the other components, and list the pods
# in cluster.yaml with role: reader.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [readers.yaml]
replacements:
  - source: {kind: StatefulSet, name: souk, fieldPath: spec.template.spec.containers}
    targets:
      - select: {kind: StatefulSet, name: souk-reader}
        fieldPaths: [spec.template.spec.containers]
  - source: {kind: StatefulSet, name: souk, fieldPath: spec.template.spec.volumes}
    targets:
      - select: {kind: StatefulSet, name: souk-reader}
        fieldPaths: [spec.template.spec.volumes]
