# SPDX-License-Identifier: Apache-2.0
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: souk
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: souk}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: [node, reader]}]
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: peer}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: souk}
            matchExpressions:
              - {key: app.kubernetes.io/component, operator: In, values: [node, reader]}
    - ports: [{port: grpc}]
      from:
        - podSelector:
            matchLabels: {souk.dev/client: "true"}
        - namespaceSelector:
            matchLabels: {souk.dev/client: "true"}
    - ports: [{port: admin}]
      from:
        - namespaceSelector:
            matchLabels: {souk.dev/monitoring: "true"}
