# SPDX-License-Identifier: Apache-2.0
# Prometheus alert rules. Nodes with equal `job` and `namespace` labels count as one cluster.
groups:
  - name: souk
    rules:
      - alert: SoukClusterDown
        expr: >-
          count by (job, namespace) (last_over_time(souk_ready[1d]))
          unless count by (job, namespace) (souk_ready)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of the Souk cluster {{ $labels.job }} responds to scrapes."
          runbook: docs/monitoring.md#soukclusterdown
      - alert: SoukCheckoutFailing
        # `for` exceeds the window, so that the errors of one failover do not fire it.
        expr: >-
          sum by (job, namespace, method, reason) (rate(souk_rpc_errors_total{
          method=~".+/(CreateHold|BatchCreateHolds|StreamHolds|ExtendHold|CommitHold|ReleaseHold|FulfilHold|QuotePrices)",
          reason=~".+_FULL|OVERLOADED|QUORUM_LOST|NOT_LEADER|SHARD_MOVING|UNREACHABLE|OUTCOME_UNKNOWN|INTERNAL|IO|CHECKSUM"}[2m])) > 0
          unless sum by (job, namespace, method, reason) (rate(souk_rpc_errors_total[2m]))
          < on (job, namespace, method) group_left ()
          0.01 * sum by (job, namespace, method) (rate(souk_rpc_method_ended_total[2m]))
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.method }} keeps failing with {{ $labels.reason }}."
          runbook: docs/monitoring.md#soukcheckoutfailing
      - alert: SoukNodeDown
        expr: up == 0 and on (job, instance) last_over_time(souk_ready[1d])
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Souk node {{ $labels.instance }} does not respond to scrapes."
          runbook: docs/monitoring.md#souknodedown
      - alert: SoukNodeNotReady
        expr: souk_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Souk node {{ $labels.instance }} is running but not ready."
          runbook: docs/monitoring.md#souknodenotready
      - alert: SoukPeerUnreachable
        expr: souk_peers_unreachable > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Souk node {{ $labels.instance }} has no direct connection with {{ $value }} other nodes."
          runbook: docs/monitoring.md#soukpeerunreachable
      - alert: SoukShardLeaderless
        expr: max by (job, namespace, shard, table) (souk_shard_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Shard {{ $labels.shard }} has no leader, so its reads and writes fail."
          runbook: docs/monitoring.md#soukshardleaderless
      - alert: SoukShardVoterDown
        expr: >-
          max by (job, namespace, shard, table) (souk_shard_voters - souk_shard_voters_active) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} has a voter that does not respond."
          runbook: docs/monitoring.md#soukshardvoterdown
      - alert: SoukShardsUnderReplicated
        expr: sum by (job, namespace) (souk_shards_under_replicated) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards are below the manifest's replication factor."
          runbook: docs/monitoring.md#soukshardsunderreplicated
      - alert: SoukReplicaLagging
        expr: max by (job, namespace, shard, table) (souk_shard_lag_entries) > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of shard {{ $labels.shard }} is {{ $value }} log entries behind."
          runbook: docs/monitoring.md#soukreplicalagging
      - alert: SoukLeadershipUnstable
        expr: max by (job, namespace, shard, table) (delta(souk_shard_term[15m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} keeps changing its leader."
          runbook: docs/monitoring.md#soukleadershipunstable
      - alert: SoukDiskFilling
        expr: souk_disk_used_bytes > 0.9 * souk_disk_limit_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is close to disk_full_percent."
          runbook: docs/monitoring.md#soukdiskfilling
      - alert: SoukDiskFull
        expr: souk_disk_used_bytes > souk_disk_limit_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects writes with DISK_FULL."
          runbook: docs/monitoring.md#soukdiskfull
      - alert: SoukDiskSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, namespace, instance, le)
          (rate(souk_log_sync_latency_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Log syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }} at p99."
          runbook: docs/monitoring.md#soukdiskslow
      - alert: SoukStorageDamaged
        expr: souk_scrub_damaged_files > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged files; replace the node."
          runbook: docs/monitoring.md#soukstoragedamaged
      - alert: SoukReplicaStopped
        expr: souk_replicas_stopped > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped {{ $value }} replicas, because a log entry crashes them."
          runbook: docs/monitoring.md#soukreplicastopped
      - alert: SoukClockWrong
        expr: abs(souk_clock_step_seconds) > 30 or abs(souk_clock_error_seconds) > 30 or souk_clock_skew_seconds > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees a clock that is wrong by {{ $value | humanizeDuration }}."
          runbook: docs/monitoring.md#soukclockwrong
      - alert: SoukLogTimeAhead
        expr: souk_log_time_ahead_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Log time is {{ $value | humanizeDuration }} ahead of the clock of {{ $labels.instance }}."
          runbook: docs/monitoring.md#souklogtimeahead
      - alert: SoukMemoryFilling
        expr: souk_memory_fixed_bytes > 0.7 * (souk_memory_budget_bytes > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Data that cannot be evicted fills most of the memory budget of {{ $labels.instance }}."
          runbook: docs/monitoring.md#soukmemoryfilling
      - alert: SoukMemoryFull
        expr: souk_memory_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects writes with MEMORY_FULL."
          runbook: docs/monitoring.md#soukmemoryfull
      - alert: SoukSmallNode
        expr: souk_memory_evidence_share_percent >= 85 and on (job, namespace) (souk_memory_evidence_share_percent > 0 < 65)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is short of memory for evidence while other nodes have room, so all replicas of its shards evict to fit it; raise its budget."
          runbook: docs/monitoring.md#souksmallnode
      - alert: SoukBuyersEvicted
        expr: increase(souk_evidence_evicted_buyers_total[1h]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has evicted buyers from the recommendation evidence for lack of memory."
          runbook: docs/monitoring.md#soukbuyersevicted
      - alert: SoukIdempotencyWindowShort
        expr: souk_request_id_window_seconds > 0 and souk_request_id_window_seconds < 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} remembers request ids for only {{ $value | humanizeDuration }}."
          runbook: docs/monitoring.md#soukidempotencywindowshort
      - alert: SoukLimitNear
        expr: max by (job, namespace, instance) ({__name__=~"souk_limit_.+_percent"}) > 80
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value }}% of a fixed limit."
          runbook: docs/monitoring.md#souklimitnear
      - alert: SoukCertificateExpiring
        expr: souk_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.setting }} of {{ $labels.instance }} expires within 14 days."
          runbook: docs/monitoring.md#soukcertificateexpiring
      - alert: SoukCertificateAboutToExpire
        expr: souk_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.setting }} of {{ $labels.instance }} expires within 2 days, or cannot be read."
          runbook: docs/monitoring.md#soukcertificateabouttoexpire
      - alert: SoukPurgeOverdue
        expr: souk_purge_pending_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not purged erased customers for over an hour."
          runbook: docs/monitoring.md#soukpurgeoverdue
      - alert: SoukBackupOld
        expr: >-
          time() - max by (job, namespace) (souk_backup_last_verified_timestamp_seconds > 0)
          > max by (job, namespace) (souk_backup_max_age_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The last verified backup is {{ $value | humanizeDuration }} old."
          runbook: docs/monitoring.md#soukbackupold
      - alert: SoukBackupMissing
        expr: >-
          max by (job, namespace) (souk_backup_last_verified_timestamp_seconds) == 0
          and max by (job, namespace) (souk_backup_max_age_seconds) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster has never had a verified backup."
          runbook: docs/monitoring.md#soukbackupmissing
      - alert: SoukJournalOld
        expr: time() - max by (job, namespace) (souk_journal_shipped_timestamp_seconds > 0) > 120
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A restore would lose the writes of the last {{ $value | humanizeDuration }}."
          runbook: docs/monitoring.md#soukjournalold
      - alert: SoukOverloaded
        expr: rate(souk_rpc_shed_total[5m]) > 0.01 * rate(souk_rpc_started_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sheds more than 1% of its requests."
          runbook: docs/monitoring.md#soukoverloaded
      - alert: SoukRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, namespace, instance, le)
          (rate(souk_rpc_latency_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Requests to {{ $labels.instance }} take {{ $value | humanizeDuration }} at p99."
          runbook: docs/monitoring.md#soukrequestsslow
      - alert: SoukRecommendationsPartial
        expr: >-
          rate(souk_recommendations_partial_total[5m]) > 0.05 *
          rate(souk_recommendations_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the recommendations from {{ $labels.instance }} miss a shard."
          runbook: docs/monitoring.md#soukrecommendationspartial
