# Nodes are named after their pods: souk-0, souk-1 and so on, without gaps.
apiVersion: souk.dev/v1
kind: Cluster
spec:
  replicationFactor: 3
  deadAfter: 5m
  nodes:
    - {name: souk-0}
    - {name: souk-1}
    - {name: souk-2}
