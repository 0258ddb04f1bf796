# SPDX-License-Identifier: Apache-2.0
# For clients: ready voters only. Any node answers any request.
apiVersion: v1
kind: Service
metadata:
  name: souk
spec:
  selector: {app.kubernetes.io/name: souk, app.kubernetes.io/component: node}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
---
# A DNS name for each voter and reader, also before it is ready: nodes need each other to become so.
apiVersion: v1
kind: Service
metadata:
  name: souk-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: souk}
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: peer, port: 7401, targetPort: peer}
    - {name: admin, port: 7402, targetPort: admin}
