# SPDX-License-Identifier: Apache-2.0
# A shard with three replicas survives the loss of one.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: souk
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
