# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: souk-reader
  labels: {app.kubernetes.io/name: souk}
spec:
  # No replicas field: the Job souk-apply sets it from the manifest.
  serviceName: souk-peers
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: reader}
  template:
    metadata:
      labels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: reader}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: reader}
      # Copied from the StatefulSet souk. A patch in the overlay can change them, such as the resources.
      containers: []
      volumes: []
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
---
# For recommendations and other reads: ready readers only.
apiVersion: v1
kind: Service
metadata:
  name: souk-reader
  labels: {app.kubernetes.io/name: souk}
spec:
  selector: {app.kubernetes.io/name: souk, app.kubernetes.io/component: reader}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: souk-reader
  labels: {app.kubernetes.io/name: souk}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: reader}
