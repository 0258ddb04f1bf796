# SPDX-License-Identifier: Apache-2.0
# Nodes are named after their pods, without gaps: souk-0 and so on, souk-reader-0 and so on.
apiVersion: souk.dev/v1
kind: Cluster
spec:
  replicationFactor: 3
  nodes:
    - name: souk-0
    - name: souk-1
    - name: souk-2
    - {name: souk-reader-0, role: reader}
    - {name: souk-reader-1, role: reader}
    - {name: souk-reader-2, role: reader}
