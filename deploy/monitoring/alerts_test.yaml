# SPDX-License-Identifier: Apache-2.0
# For `promtool test rules`. Each case has a series that must fire and one that must not, and
# checks that the alert waits for its `for` period.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: SoukClusterDown
    interval: 1m
    input_series:
      - {series: 'souk_ready{job="lost",instance="a"}', values: 1 stale}
      - {series: 'souk_ready{job="lost",instance="b"}', values: 1 stale}
      - {series: 'souk_ready{job="degraded",instance="c"}', values: 1 stale}
      - {series: 'souk_ready{job="degraded",instance="d"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukClusterDown",alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukClusterDown",alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{job="lost",severity="critical"}', value: 1}]
  - name: SoukCheckoutFailing
    interval: 1m
    input_series:
      - {series: 'souk_rpc_method_ended_total{method="s/CreateHold"}', values: 0+1000x30}
      - {series: 'souk_rpc_errors_total{method="s/CreateHold",reason="MEMORY_FULL"}', values: 0+20x30}
      - {series: 'souk_rpc_errors_total{method="s/CreateHold",reason="OVERLOADED"}', values: 0+5x30}
      - {series: 'souk_rpc_errors_total{method="s/CreateHold",reason="QUORUM_LOST"}', values: 0 900x30}
      - {series: 'souk_rpc_errors_total{method="s/CreateHold",reason="INSUFFICIENT_STOCK"}', values: 0+500x30}
      - {series: 'souk_rpc_errors_total{method="s/StreamHolds",reason="DISK_FULL"}', values: 0+20x30}
      - {series: 'souk_rpc_errors_total{method="s/Recommend",reason="OVERLOADED"}', values: 0+500x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukCheckoutFailing",alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: sum by (reason, severity) (ALERTS{alertname="SoukCheckoutFailing",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{reason="MEMORY_FULL",severity="critical"}', value: 1}
          - {labels: '{reason="DISK_FULL",severity="critical"}', value: 1}
  - name: SoukNodeDown
    interval: 1m
    input_series:
      - {series: 'up{instance="a"}', values: 1 0x30}
      - {series: 'souk_ready{instance="a"}', values: 1 stale}
      - {series: 'up{instance="b"}', values: 1x30}
      - {series: 'souk_ready{instance="b"}', values: 1x30}
      - {series: 'up{instance="not-souk"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukNodeDown",alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukNodeDown",alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukNodeNotReady
    interval: 1m
    input_series:
      - {series: 'souk_ready{instance="a"}', values: 0x30}
      - {series: 'souk_ready{instance="b"}', values: 0x5 1x25}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukNodeNotReady",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukNodeNotReady",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukPeerUnreachable
    interval: 1m
    input_series:
      - {series: 'souk_peers_unreachable{instance="a"}', values: 1x30}
      - {series: 'souk_peers_unreachable{instance="b"}', values: 1x5 0x25}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukPeerUnreachable",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukPeerUnreachable",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukShardLeaderless
    interval: 1m
    input_series:
      - {series: 'souk_shard_has_leader{instance="a",shard="1"}', values: 0x30}
      - {series: 'souk_shard_has_leader{instance="a",shard="2"}', values: 0x30}
      - {series: 'souk_shard_has_leader{instance="b",shard="2"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukShardLeaderless",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukShardLeaderless",alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{shard="1",severity="critical"}', value: 1}]
  - name: SoukShardVoterDown
    interval: 1m
    input_series:
      - {series: 'souk_shard_voters{instance="a",shard="1"}', values: 3x2 stale}
      - {series: 'souk_shard_voters_active{instance="a",shard="1"}', values: 2x2 stale}
      - {series: 'souk_shard_voters{instance="b",shard="1"}', values: _x3 3x30}
      - {series: 'souk_shard_voters_active{instance="b",shard="1"}', values: _x3 2x30}
      - {series: 'souk_shard_voters{instance="a",shard="2"}', values: 3x30}
      - {series: 'souk_shard_voters_active{instance="a",shard="2"}', values: 3x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukShardVoterDown",alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukShardVoterDown",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{shard="1",severity="warning"}', value: 1}]
  - name: SoukShardsUnderReplicated
    interval: 1m
    input_series:
      - {series: 'souk_shards_under_replicated{instance="a",job="shop"}', values: 2x30}
      - {series: 'souk_shards_under_replicated{instance="b",job="staging"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukShardsUnderReplicated",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukShardsUnderReplicated",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{job="shop",severity="warning"}', value: 1}]
  - name: SoukReplicaLagging
    interval: 1m
    input_series:
      - {series: 'souk_shard_lag_entries{instance="a",shard="1"}', values: 20000x30}
      - {series: 'souk_shard_lag_entries{instance="a",shard="2"}', values: 500x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukReplicaLagging",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukReplicaLagging",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{shard="1",severity="warning"}', value: 1}]
  - name: SoukLeadershipUnstable
    interval: 1m
    input_series:
      - {series: 'souk_shard_term{instance="a",shard="1"}', values: 1+20x30}
      - {series: 'souk_shard_term{instance="a",shard="2"}', values: 1 2 3 4x27}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukLeadershipUnstable",alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukLeadershipUnstable",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{shard="1",severity="warning"}', value: 1}]
  - name: SoukDiskFilling
    interval: 1m
    input_series:
      - {series: 'souk_disk_used_bytes{instance="a"}', values: 85x30}
      - {series: 'souk_disk_limit_bytes{instance="a"}', values: 90x30}
      - {series: 'souk_disk_used_bytes{instance="b"}', values: 80x30}
      - {series: 'souk_disk_limit_bytes{instance="b"}', values: 90x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukDiskFilling",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukDiskFilling",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukDiskFull
    interval: 1m
    input_series:
      - {series: 'souk_disk_used_bytes{instance="a"}', values: 91x30}
      - {series: 'souk_disk_limit_bytes{instance="a"}', values: 90x30}
      - {series: 'souk_disk_used_bytes{instance="b"}', values: 80x30}
      - {series: 'souk_disk_limit_bytes{instance="b"}', values: 90x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukDiskFull",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukDiskFull",alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukDiskSlow
    interval: 1m
    input_series:
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="a",le="0.01"}', values: 0+50x30}
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="a",le="1"}', values: 0+100x30}
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="a",le="+Inf"}', values: 0+100x30}
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="b",le="0.01"}', values: 0+100x30}
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="b",le="1"}', values: 0+100x30}
      - {series: 'souk_log_sync_latency_seconds_bucket{instance="b",le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukDiskSlow",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukDiskSlow",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukStorageDamaged
    interval: 1m
    input_series:
      - {series: 'souk_scrub_damaged_files{instance="a"}', values: 0 1x10}
      - {series: 'souk_scrub_damaged_files{instance="b"}', values: 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukStorageDamaged",alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukStorageDamaged",alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukReplicaStopped
    interval: 1m
    input_series:
      - {series: 'souk_replicas_stopped{instance="a"}', values: 0 1x10}
      - {series: 'souk_replicas_stopped{instance="b"}', values: 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukReplicaStopped",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukReplicaStopped",alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukClockWrong
    interval: 1m
    input_series:
      - {series: 'souk_clock_step_seconds{instance="a"}', values: 0 -7200 0}
      - {series: 'souk_clock_skew_seconds{instance="b"}', values: 1 1 45}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukClockWrong",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukClockWrong",alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukClockWrong",alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{instance="b",severity="warning"}', value: 1}]
  - name: SoukLogTimeAhead
    interval: 1m
    input_series:
      - {series: 'souk_log_time_ahead_seconds{instance="a"}', values: 7200x5}
      - {series: 'souk_log_time_ahead_seconds{instance="b"}', values: 2x5}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukLogTimeAhead",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukLogTimeAhead",alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukMemoryFilling
    interval: 1m
    input_series:
      - {series: 'souk_memory_fixed_bytes{instance="a"}', values: 75x30}
      - {series: 'souk_memory_budget_bytes{instance="a"}', values: 100x30}
      - {series: 'souk_memory_fixed_bytes{instance="b"}', values: 60x30}
      - {series: 'souk_memory_budget_bytes{instance="b"}', values: 100x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukMemoryFilling",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukMemoryFilling",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukMemoryFull
    interval: 1m
    input_series:
      - {series: 'souk_memory_full{instance="a"}', values: 1x30}
      - {series: 'souk_memory_full{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukMemoryFull",alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukMemoryFull",alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukSmallNode
    interval: 1m
    input_series:
      - {series: 'souk_memory_evidence_share_percent{instance="a"}', values: 97x40}
      - {series: 'souk_memory_evidence_share_percent{instance="b"}', values: 20x20 84x20}
      - {series: 'souk_memory_evidence_share_percent{instance="reader"}', values: 0x40}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukSmallNode",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukSmallNode",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
      - {expr: 'ALERTS{alertname="SoukSmallNode",alertstate="firing"}', eval_time: 25m, exp_samples: []}
  - name: SoukBuyersEvicted
    interval: 1m
    input_series:
      - {series: 'souk_evidence_evicted_buyers_total{instance="a"}', values: 0x10 40x90}
      - {series: 'souk_evidence_evicted_buyers_total{instance="b"}', values: 7x100}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukBuyersEvicted",alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukBuyersEvicted",alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
      - {expr: 'ALERTS{alertname="SoukBuyersEvicted",alertstate="firing"}', eval_time: 80m, exp_samples: []}
  - name: SoukIdempotencyWindowShort
    interval: 1m
    input_series:
      - {series: 'souk_request_id_window_seconds{instance="a"}', values: 900x30}
      - {series: 'souk_request_id_window_seconds{instance="b"}', values: 86400x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukIdempotencyWindowShort",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukIdempotencyWindowShort",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukLimitNear
    interval: 1m
    input_series:
      - {series: 'souk_limit_sources_percent{instance="a"}', values: 90x30}
      - {series: 'souk_limit_imports_percent{instance="a"}', values: 85x30}
      - {series: 'souk_limit_sources_percent{instance="b"}', values: 70x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukLimitNear",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukLimitNear",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'souk_certificate_expiry_timestamp_seconds{instance="a"}', values: 1123200x30}
      - {series: 'souk_certificate_expiry_timestamp_seconds{instance="b"}', values: 1296000x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukCertificateExpiring",alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukCertificateExpiring",alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukCertificateAboutToExpire
    interval: 1m
    input_series:
      - {series: 'souk_certificate_expiry_timestamp_seconds{instance="a"}', values: 0x30}
      - {series: 'souk_certificate_expiry_timestamp_seconds{instance="b"}', values: 259200x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukCertificateAboutToExpire",alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukCertificateAboutToExpire",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{instance="a",severity="critical"}', value: 1}]
  - name: SoukPurgeOverdue
    interval: 1m
    input_series:
      - {series: 'souk_purge_pending_seconds{instance="a"}', values: 3500+60x30}
      - {series: 'souk_purge_pending_seconds{instance="b"}', values: 0+60x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukPurgeOverdue",alertstate="firing"}', eval_time: 5m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukPurgeOverdue",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukBackupOld
    interval: 1m
    input_series:
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="old"}', values: 60x70}
      - {series: 'souk_backup_max_age_seconds{job="old"}', values: 600x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="fresh",instance="a"}', values: 1+60x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="fresh",instance="lags"}', values: 1x70}
      - {series: 'souk_backup_max_age_seconds{job="fresh"}', values: 600x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="off"}', values: 60x70}
      - {series: 'souk_backup_max_age_seconds{job="off"}', values: 0x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="never"}', values: 0x70}
      - {series: 'souk_backup_max_age_seconds{job="never"}', values: 600x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukBackupOld",alertstate="firing"}', eval_time: 25m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukBackupOld",alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{job="old",severity="warning"}', value: 1}]
  - name: SoukBackupMissing
    interval: 1m
    input_series:
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="never"}', values: 0x70}
      - {series: 'souk_backup_max_age_seconds{job="never"}', values: 600x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="done",instance="a"}', values: 0x30 1800x40}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="done",instance="lags"}', values: 0x70}
      - {series: 'souk_backup_max_age_seconds{job="done"}', values: 600x70}
      - {series: 'souk_backup_last_verified_timestamp_seconds{job="off"}', values: 0x70}
      - {series: 'souk_backup_max_age_seconds{job="off"}', values: 0x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukBackupMissing",alertstate="firing"}', eval_time: 59m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukBackupMissing",alertstate="firing"})
        eval_time: 62m
        exp_samples: [{labels: '{job="never",severity="warning"}', value: 1}]
  - name: SoukJournalOld
    interval: 1m
    input_series:
      - {series: 'souk_journal_shipped_timestamp_seconds{job="dead"}', values: 60x10}
      - {series: 'souk_journal_shipped_timestamp_seconds{job="fresh",instance="a"}', values: 1+60x10}
      - {series: 'souk_journal_shipped_timestamp_seconds{job="fresh",instance="lags"}', values: 1x10}
      - {series: 'souk_journal_shipped_timestamp_seconds{job="off"}', values: 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukJournalOld",alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukJournalOld",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{job="dead",severity="warning"}', value: 1}]
  - name: SoukOverloaded
    interval: 1m
    input_series:
      - {series: 'souk_rpc_shed_total{instance="a"}', values: 0+50x30}
      - {series: 'souk_rpc_started_total{instance="a"}', values: 0+1000x30}
      - {series: 'souk_rpc_shed_total{instance="b"}', values: 0+5x30}
      - {series: 'souk_rpc_started_total{instance="b"}', values: 0+1000x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukOverloaded",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukOverloaded",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukRequestsSlow
    interval: 1m
    input_series:
      - {series: 'souk_rpc_latency_seconds_bucket{instance="a",le="0.5"}', values: 0+50x30}
      - {series: 'souk_rpc_latency_seconds_bucket{instance="a",le="10"}', values: 0+100x30}
      - {series: 'souk_rpc_latency_seconds_bucket{instance="a",le="+Inf"}', values: 0+100x30}
      - {series: 'souk_rpc_latency_seconds_bucket{instance="b",le="0.5"}', values: 0+100x30}
      - {series: 'souk_rpc_latency_seconds_bucket{instance="b",le="10"}', values: 0+100x30}
      - {series: 'souk_rpc_latency_seconds_bucket{instance="b",le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukRequestsSlow",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukRequestsSlow",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
  - name: SoukRecommendationsPartial
    interval: 1m
    input_series:
      - {series: 'souk_recommendations_partial_total{instance="a"}', values: 0+100x30}
      - {series: 'souk_recommendations_total{instance="a"}', values: 0+1000x30}
      - {series: 'souk_recommendations_partial_total{instance="b"}', values: 0+10x30}
      - {series: 'souk_recommendations_total{instance="b"}', values: 0+1000x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SoukRecommendationsPartial",alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="SoukRecommendationsPartial",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a",severity="warning"}', value: 1}]
