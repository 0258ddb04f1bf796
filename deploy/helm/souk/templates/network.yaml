# SPDX-License-Identifier: Apache-2.0
# A DNS name for each voter and reader, also before it is ready: nodes need each other to become so.
apiVersion: v1
kind: Service
metadata:
  name: souk-peers
  labels: {app.kubernetes.io/name: souk}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: souk}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: peer, port: 7401, targetPort: peer}
    - {name: admin, port: 7402, targetPort: admin}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: souk
  labels: {app.kubernetes.io/name: souk}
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
    - ports: [{port: grpc}{{ if include "souk.httpPort" . }}, {port: http}{{ end }}]
      from:
        - podSelector:
            matchLabels: {souk.dev/client: "true"}
        - namespaceSelector:
            matchLabels: {souk.dev/client: "true"}
    - ports: [{port: admin}]
      from:
        - namespaceSelector:
            matchLabels: {souk.dev/monitoring: "true"}
{{- end }}
