# SPDX-License-Identifier: Apache-2.0
# Six nodes in three zones: each holds half of the shards and leads a sixth of them.
#     souk apply -f deploy/cluster-6.yaml --wait
# docs/scaling.md describes every field.
apiVersion: souk.dev/v1
kind: Cluster
spec:
  replicationFactor: 3
  deadAfter: 5m
  nodes:
    - {name: n1, zone: a}
    - {name: n2, zone: b}
    - {name: n3, zone: c}
    - {name: n4, zone: a}
    - {name: n5, zone: b}
    - {name: n6, zone: c}
