# SPDX-License-Identifier: Apache-2.0
# docs/kubernetes.md has the procedures. Install one release per namespace.

image:
  repository: registry.example/souk
  tag: dev
  pullSecrets: [] # names of Secrets

# Nodes that store the shards and vote. Lowering it drains the highest pods first.
voters: 3
# Nodes that serve reads and never vote. Needs feature level 3. Lowering it drains them first.
readers: 0
# Readers per group, which holds every shard once. With 0, each reader holds every shard.
readersPerGroup: 0
replicationFactor: 3
# sku, customer and maxBytes, as in a manifest. Raising a count splits shards.
shards: {}
# Silence after which a node's replicas are rebuilt elsewhere.
deadAfter: 5m
# Each voter's zone, in order, if Kubernetes does not copy the zone label to pods.
zones: []
# DoNotSchedule makes an even spread over zones mandatory.
zoneSpread: ScheduleAnyway

# Finalizes an upgrade to this level once every pod runs the image. That cannot be undone.
# 0 finalizes nothing.
featureLevel: 0
# How long a restarted pod must be ready before the next one is stopped.
minReadySeconds: 20

# Settings of every node; docs/reference.md lists them. A change restarts the pods. Those that all nodes
# must share, such as session_gap_s, cannot be rolled out; see docs/kubernetes.md.
settings:
  log_format: json
  # The counts of a new cluster; an existing one keeps its own. Change `shards` later, not these.
  # One SKU shard makes checkouts cheapest. See docs/scaling.md.
  sku_shards: 1
  customer_shards: 4
  # The Service balances connections, not requests.
  connection_age_max_s: 1800
  # "::" if pods have only IPv6 addresses.
  listen: 0.0.0.0
  peer_listen: 0.0.0.0
  admin_listen: 0.0.0.0

resources:
  requests: {cpu: "1", memory: 4Gi}
  limits: {memory: 4Gi}
# Replaces `resources` for readers, unless empty.
readerResources: {}
# To change these on an installed release, see "Growing the volumes" in docs/kubernetes.md.
storage:
  size: 50Gi
  className: ""
nodeSelector: {}
tolerations: []
affinity: {}
networkPolicy: true

# These apply to every pod, including those of hooks and backups.
podLabels: {}
podAnnotations: {}
priorityClassName: ""
# The user and group. "auto" leaves both to an admission controller. Choose it when you install,
# because the files on the volumes keep their owner.
userId: 999
# An existing ServiceAccount for the pods that store, back up and restore data, for example to reach
# an object store. The controller and the other hooks keep their own.
serviceAccountName: ""
# The server certificate has the Services' names with and without this suffix.
clusterDomain: cluster.local

tls:
  # generate: a hook issues the missing certificates from a CA in the Secret souk-authority.
  # cert-manager: Certificate resources. existing: you create the Secrets.
  source: generate
  # Mutual TLS with roles on the client port. Nodes always use it with each other.
  clients: true
  # Further host names or IP addresses at which clients reach the cluster.
  hosts: []
  # For cert-manager: {name, kind, group} of a CA that only Souk uses. Empty creates one.
  issuerRef: {}

backup:
  enabled: true
  # rclone:REMOTE:PATH. Empty: the claim souk-backups, which is lost with the Kubernetes cluster.
  location: ""
  # The Secret whose keys are rclone's environment, such as RCLONE_CONFIG_STORE_TYPE.
  secret: souk-backup
  schedule: "17 3 * * *"
  keep: 14
  # Before pruning, read only this many of the kept backups, oldest first. 0 reads them all.
  recheck: 0
  # Stores every change between backups in backup.location, so that a restore can return to any time.
  archive: false
  # Stores only orders and stock between backups, and replays them after a restore. Prefer `archive`.
  journal: false
  claim:
    size: 200Gi
    className: ""
    accessMode: ReadWriteOnce

restore:
  # The set of volumes in use. Raise it to an unused number for each restore, and keep it afterwards.
  generation: 0
  # The name of the backup to restore from backup.location, or "latest" if all there are of one
  # store. Clear it afterwards, together with the next three.
  backup: ""
  # Return to the archive's last cut up to this time, such as 2026-03-01T14:05:00Z, or "now".
  # Empty: the newest cut with "latest", and otherwise the named backup alone.
  until: ""
  # With "latest", the cluster to restore if several have written to the location: a TIMELINE of
  # souk backup list.
  timeline: ""
  # Ignore the files after this time in the past. Set it if the source cluster is still archiving,
  # because every voter must fetch the same files.
  asOf: ""
  # rclone:REMOTE:PATH to restore from instead, for a copy of a cluster that still uses that location.
  location: ""
  # The volume to which each voter downloads the backup and its archive. Empty: an emptyDir.
  scratch: {}

monitoring:
  # These two need the Prometheus Operator.
  serviceMonitor: false
  rules: false
  # A ConfigMap for Grafana's dashboard sidecar.
  dashboard: false
  # Labels by which Prometheus selects the ServiceMonitor and the rules.
  labels: {}
