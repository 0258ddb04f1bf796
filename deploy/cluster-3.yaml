# SPDX-License-Identifier: Apache-2.0
# Three nodes in three zones: each holds every shard and, unless writes are heavy, one leads them all.
#     souk apply -f deploy/cluster-3.yaml --wait
# docs/scaling.md describes every field.
apiVersion: souk.dev/v1
kind: Cluster
spec:
  replicationFactor: 3
  nodes:
    - {name: n1, zone: a}
    - {name: n2, zone: b}
    - {name: n3, zone: c}
