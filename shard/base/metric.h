/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All metrics of a node in one table. Counting is one relaxed atomic add from any thread;
 * reading is the admin edge's business. Names carry no personal data and labels are few:
 * a metric is a line here, and its documentation is generated from the line.
 *     X(identifier, kind, "prometheus_name", "help")
 * A histogram counts microseconds and is named NAME_us here. It is served as NAME_seconds, with
 * the unit appended to its help (exposition.h).
 */
#ifndef SOUK_SHARD_BASE_METRIC_H
#define SOUK_SHARD_BASE_METRIC_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/buffer.h"

/* clang-format off */
#define METRIC_TABLE(X)                                                                        \
    X(RPC_STARTED,          COUNTER,   "souk_rpc_started_total",           "RPCs received") \
    X(RPC_OK,               COUNTER,   "souk_rpc_ok_total",                "RPCs that completed with status OK") \
    X(RPC_SHED,             COUNTER,   "souk_rpc_shed_total",              "RPCs rejected on arrival by load shedding") \
    X(RPC_DENIED,           COUNTER,   "souk_rpc_denied_total",            "RPCs denied because of the role, locations, revocation or expiry of the caller's certificate") \
    X(RPC_RATE_LIMITED,     COUNTER,   "souk_rpc_rate_limited_total",      "RPCs rejected by caller_requests_per_s") \
    X(RPC_REFUSED,          COUNTER,   "souk_rpc_refused_total",           "RPCs that completed with a status other than OK") \
    X(RPC_OPEN,             GAUGE,     "souk_rpc_open",                    "RPCs in flight") \
    X(CONNECTIONS_REFUSED,  COUNTER,   "souk_connections_refused_total",   "Client connections closed on arrival because the limit on open files was near") \
    X(READY,                GAUGE,     "souk_ready",                       "1 while this node has caught up and can serve, else 0") \
    X(RPC_LATENCY,          HISTOGRAM, "souk_rpc_latency_us",              "Latency of unary RPCs from arrival to response") \
    X(MEMORY,               GAUGE,     "souk_memory_resident_bytes",       "Resident memory of the process, in bytes") \
    X(MEMORY_BUDGET,        GAUGE,     "souk_memory_budget_bytes",        "Memory budget of this node, in bytes") \
    X(MEMORY_FULL,          GAUGE,     "souk_memory_full",                "1 while this node is at its memory budget and writes that need more fail with MEMORY_FULL, else 0") \
    X(MEMORY_FIXED,         GAUGE,     "souk_memory_fixed_bytes",         "Memory that cannot be evicted: catalogue, levels, open holds, profiles and item counts, in bytes") \
    X(MEMORY_EVIDENCE,      GAUGE,     "souk_memory_evidence_bytes",      "Memory of recommendation evidence and event ids, in bytes") \
    X(MEMORY_EVIDENCE_SHARE, GAUGE,    "souk_memory_evidence_share_percent", "How much of its share of the budget the evidence of this node's fullest voting replica takes; at 100 all replicas of that shard evict. 0 without a voting replica of a customer shard") \
    X(MEMORY_ITEM_COUNTS,   GAUGE,     "souk_memory_item_counts_bytes",   "The part of souk_memory_fixed_bytes that is the item counts of all shards, in bytes") \
    X(MEMORY_LISTS,         GAUGE,     "souk_memory_neighbour_lists_bytes", "The part of souk_memory_fixed_bytes that is cached neighbour lists, in bytes") \
    X(MEMORY_REQUESTS,      GAUGE,     "souk_memory_request_ids_bytes",   "Memory of the idempotency window, in bytes") \
    X(MEMORY_ENDED,         GAUGE,     "souk_memory_ended_holds_bytes",   "Memory of holds that have ended, in bytes") \
    X(MEMORY_WORKING,       GAUGE,     "souk_memory_working_bytes",       "Working memory of the requests in flight, in bytes") \
    X(RPC_SHED_MEMORY,      COUNTER,   "souk_rpc_shed_memory_total",      "Requests that failed with OVERLOADED because their working memory did not fit in the budget") \
    X(LOOP_TURN,            HISTOGRAM, "souk_loop_turn_us",               "Time for which one iteration kept a shard loop busy") \
    X(LOOP_TURN_MAX,        GAUGE,     "souk_loop_turn_max_us",           "Longest iteration of a shard loop in the last minute or two; stock writes on that loop wait that long") \
    X(CLOCK_STEP,           GAUGE,     "souk_clock_step_seconds",         "Step of the system clock that this node has not followed; positive if the system clock is ahead") \
    X(CLOCK_ERROR,          GAUGE,     "souk_clock_error_seconds",        "How far this node's clock is ahead of those of a majority of the nodes; negative if behind, 0 within 2 seconds") \
    X(CLOCK_SKEW,           GAUGE,     "souk_clock_skew_seconds",         "Largest difference between this node's clock and that of a follower of a shard that it leads") \
    X(LOG_TIME_AHEAD,       GAUGE,     "souk_log_time_ahead_seconds",     "Lead of log time over this node's clock, on the shard where it is largest; 0 if log time is not ahead") \
    X(BACKUP_VERIFIED,      GAUGE,     "souk_backup_last_verified_timestamp_seconds", "Creation time of the newest backup that souk backup run has verified, or that the cluster was restored from, in Unix seconds; 0 if there is none") \
    X(JOURNAL_SHIPPED,      GAUGE,     "souk_journal_shipped_timestamp_seconds", "Time up to which souk backup archive, or the journal, has stored every change, in Unix seconds; 0 if the cluster has neither") \
    X(BACKUP_MAX_AGE,       GAUGE,     "souk_backup_max_age_seconds",     "The setting backup_max_age_s; 0 below feature level 3, where backups are not recorded") \
    X(FOLLOWERS_REGRESSED,  COUNTER,   "souk_raft_followers_regressed_total", "Times that a follower lacked entries which it had acknowledged, as after a start from an old disk snapshot; its leader sends them again") \
    X(REPLICAS_STOPPED,     GAUGE,     "souk_replicas_stopped",           "Replicas of this node that are stopped because a log entry crashes them") \
    X(EVENTS_PRIVATE,       COUNTER,   "souk_events_private_total",       "Events that do not count as evidence, because their address exceeded address_evidence_sessions") \
    X(SCRUB_DAMAGED,        GAUGE,     "souk_scrub_damaged_files",        "RocksDB files and log segments of this node in which a scrub has found damage") \
    X(SCRUB_COMPLETED,      GAUGE,     "souk_scrub_last_completed_timestamp_seconds", "End of this node's last complete scrub, in Unix seconds; 0 if there has been none") \
    X(SCRUB_BYTES,          COUNTER,   "souk_scrub_read_bytes_total",     "Bytes that scrubs have checked") \
    X(EVIDENCE_WINDOW,      GAUGE,     "souk_evidence_window_seconds",    "Idle time of the most recent actor that has left the recommendation evidence, on the shard where it is shortest; 0 while none is out") \
    X(ACTORS_EVICTED,       COUNTER,   "souk_evidence_evicted_total",     "Actors that this node's replicas have evicted from the recommendation evidence for lack of memory") \
    X(BUYERS_EVICTED,       COUNTER,   "souk_evidence_evicted_buyers_total", "Those of souk_evidence_evicted_total that had bought something") \
    X(ACTORS_RESTORED,      COUNTER,   "souk_evidence_restored_total",    "Evicted actors that a rebuild has brought back into this node's replicas") \
    X(DEMAND_PENDING,       GAUGE,     "souk_demand_forecast_pending",    "1 while the merchandising document uses days of cover and this node has not yet forecast the catalogue, else 0") \
    X(PRICE_SAMPLE_PASSES,  COUNTER,   "souk_price_sample_passes_total",  "Passes over the catalogue in which this node has recorded public offers and days of cover") \
    X(CODES_UNKNOWN,        COUNTER,   "souk_codes_unknown_total",        "Promotion codes in quotes that were checked and not found") \
    X(CODES_RATE_LIMITED,   COUNTER,   "souk_codes_rate_limited_total",   "Promotion codes in quotes that were not checked, because too many were unknown") \
    X(RANKER_RUN,           GAUGE,     "souk_ranker_model_run",           "The training run of the learned models that this node has; 0: it has none, or the ranker is off") \
    X(RANKER_FAILURES,      COUNTER,   "souk_ranker_failures_total",      "Training runs of the ranker that failed on this node") \
    X(MEMORY_TRAINING,      GAUGE,     "souk_memory_training_bytes",      "Memory that a training run of the ranker may take, in bytes") \
    X(EVENT_ID_WINDOW,      GAUGE,     "souk_event_id_window_seconds",    "Time for which a repeated event id is a duplicate, on the shard where it is shortest; 604800 unless memory is short") \
    X(COMMANDS_PACED,       COUNTER,   "souk_commands_paced_total",       "Writes that this node admitted at a limited rate, because the memory for request ids was short") \
    X(REQUEST_ROOM,         GAUGE,     "souk_limit_request_ids_percent",  "Request ids of the last 10 minutes on the fullest SKU shard, in percent of the amount from which stock feeds are slowed") \
    X(REQUEST_WINDOW,       GAUGE,     "souk_request_id_window_seconds",  "Length of the idempotency window on the shard where it is shortest; 86400 unless memory is short") \
    X(EXPIRED_WINDOW,       GAUGE,     "souk_expired_hold_window_seconds", "Time for which an expired hold can be committed late, on the shard where it is shortest; 86400 unless memory is short") \
    X(SESSIONS_INDEXED,     GAUGE,     "souk_evidence_sessions", "Sessions that this node's replicas use as recommendation evidence") \
    X(SESSIONS_WAITING,     GAUGE,     "souk_evidence_sessions_unindexed", "Sessions in memory that are not evidence because their bucket has bucket_sessions_max newer ones") \
    X(CAP_IMPORTS,          GAUGE,     "souk_limit_imports_percent",      "Use of imports_max on the fullest shard, in percent") \
    X(CAP_REFUSED,          GAUGE,     "souk_limit_import_rejects_percent", "Use of imports_refused_max on the fullest shard, in percent") \
    X(CAP_SOURCES,          GAUGE,     "souk_limit_sources_percent",      "Use of sources_max on the fullest shard, in percent") \
    X(CAP_UNOWNED,          GAUGE,     "souk_limit_unowned_holds_percent", "Use of unowned_holds_max on the fullest shard, in percent") \
    X(CAP_PLACES,           GAUGE,     "souk_limit_replica_records_percent", "Replica records in the metadata group, in percent of the number at which no node can join") \
    X(CAP_LEVEL_1,          GAUGE,     "souk_limit_level_1_percent",      "Use of the fullest fixed cap on events and profile writes, in percent; 0 from feature level 2 on, which has none") \
    X(SLOW_CALLS,           COUNTER,   "souk_rpc_slow_total",             "Unary RPCs that took longer than slow_call_ms") \
    X(LOG_BATCHES,          COUNTER,   "souk_log_batches_total",           "Batches written and synced to the Raft log") \
    X(LOG_BYTES,            COUNTER,   "souk_log_bytes_total",             "Bytes written to the Raft log") \
    X(LOG_SYNC_LATENCY,     HISTOGRAM, "souk_log_sync_latency_us",         "Time to write and sync one Raft log batch") \
    X(ENTRIES_APPLIED,      COUNTER,   "souk_entries_applied_total",       "Raft log entries applied") \
    X(COMMANDS_APPLIED,     COUNTER,   "souk_commands_applied_total",      "Commands applied; one log entry can hold many") \
    X(COMMANDS_REPLAYED,    COUNTER,   "souk_commands_replayed_total",     "Retried commands that returned their original result from the idempotency window") \
    X(PROPOSALS_OVERLOADED, COUNTER,   "souk_proposals_overloaded_total",  "Raft proposals rejected because a queue was full") \
    X(FLUSHES,              COUNTER,   "souk_flushes_total",               "State batches written to RocksDB") \
    X(PURGES,               COUNTER,   "souk_purges_total",                "Completed purges of erased data from this node's files") \
    X(PURGE_PENDING,        GAUGE,     "souk_purge_pending_seconds",       "Age of the oldest erasure, replica removal or restart that no purge has followed yet; 0 if there is none") \
    X(FLUSH_LATENCY,        HISTOGRAM, "souk_flush_latency_us",            "Time to write one state batch to RocksDB") \
    X(PEER_MESSAGES_DROPPED, COUNTER,  "souk_peer_messages_dropped_total", "Incoming Raft messages dropped as corrupt, misaddressed, or from a removed or unknown replica") \
    X(PROPOSALS_DROPPED,    COUNTER,   "souk_proposals_dropped_total",     "Raft proposals still uncommitted when their leader lost leadership") \
    X(SNAPSHOTS_INSTALLED,  COUNTER,   "souk_snapshots_installed_total",   "Shard snapshots installed from another replica") \
    X(SNAPSHOTS_FAILED,     COUNTER,   "souk_snapshots_failed_total",      "Shard snapshots that could not be created or read for another replica") \
    X(PEER_FRAMES,          COUNTER,   "souk_peer_frames_total",           "Frames sent to other nodes") \
    X(PEER_BYTES,           COUNTER,   "souk_peer_bytes_total",            "Bytes sent to other nodes") \
    X(PEER_MESSAGES_SHED,   COUNTER,   "souk_peer_messages_shed_total",    "Outgoing peer messages dropped because the queue was full or the node was unknown or disconnected") \
    X(PEERS_CONNECTED,      GAUGE,     "souk_peers_connected",             "Other nodes currently connected") \
    X(PEERS_UNREACHABLE,    GAUGE,     "souk_peers_unreachable",           "Members of the cluster with which this node has no working direct connection in both directions") \
    X(CALLS_FORWARDED,      COUNTER,   "souk_calls_forwarded_total",       "Shard requests forwarded to the shard's leader on another node") \
    X(CALLS_FROM_ELSEWHERE, COUNTER,   "souk_calls_from_elsewhere_total",  "Shard requests received from other nodes") \
    X(SHARDS_LED,           GAUGE,     "souk_shards_led",                  "SKU and customer shards led by this node") \
    X(SHARDS_LEADERLESS,    GAUGE,     "souk_shards_leaderless",           "SKU and customer shards whose local replica knows no leader") \
    X(SHARDS_UNDER_REPLICATED, GAUGE,  "souk_shards_under_replicated",     "Shards led by this node with fewer responsive voters than the manifest's replication factor") \
    X(RAFT_TERMS,           COUNTER,   "souk_raft_terms_total",            "New Raft terms seen by local replicas, from elections and leadership transfers") \
    X(REPLICA_LAG,          GAUGE,     "souk_replica_lag_entries",         "Largest follower lag among the shards led by this node, in log entries") \
    X(HOLDS_OPEN,           GAUGE,     "souk_holds_open",                  "Holds (reservations) that have neither ended nor expired") \
    X(HOLDS_EXPIRED,        COUNTER,   "souk_holds_expired_total",         "Holds that expired at the end of their TTL") \
    X(HOLD_RETRIES,         COUNTER,   "souk_hold_retries_total",          "Retries by this node of hold requests that competed with an undecided hold") \
    X(STOCK_UPDATES,        COUNTER,   "souk_stock_updates_total",         "Stock stream updates applied, excluding duplicates") \
    X(WATCHES_OPEN,         GAUGE,     "souk_watches_open",                "Open stock and hold watches") \
    X(WATCHES_SLOW,         COUNTER,   "souk_watches_slow_total",          "Watches ended with WATCH_TOO_SLOW because the client read too slowly") \
    X(EVENTS_STORED,        COUNTER,   "souk_events_stored_total",         "Customer events stored, excluding duplicates") \
    X(RECOMMENDATIONS,      COUNTER,   "souk_recommendations_total",       "Recommendation requests served") \
    X(RECOMMEND_LATENCY,    HISTOGRAM, "souk_recommend_latency_us",        "Latency of a recommendation") \
    X(RECOMMEND_CONTEXT,    HISTOGRAM, "souk_recommend_context_us",        "Time a recommendation spent reading consent, session and history") \
    X(RECOMMEND_TOKENS,     HISTOGRAM, "souk_recommend_tokens_us",         "Time a recommendation spent reading the attributes of its seed SKUs") \
    X(RECOMMEND_SEARCH,     HISTOGRAM, "souk_recommend_search_us",         "Time a recommendation spent searching all shards for candidates") \
    X(RECOMMEND_RANK,       HISTOGRAM, "souk_recommend_rank_us",           "Time a recommendation spent merging candidates and checking stock") \
    X(RECOMMEND_DEGRADED,   COUNTER,   "souk_recommendations_degraded_total", "Recommendations that got popular items, because the node was overloaded or a page had reached its work limit") \
    X(LIST_HITS,            COUNTER,   "souk_neighbour_list_hits_total",   "Neighbour lists that recommendations took from the cache") \
    X(LIST_MISSES,          COUNTER,   "souk_neighbour_list_misses_total", "Neighbour lists that recommendations had to build") \
    X(LIST_INVALIDATIONS,   COUNTER,   "souk_neighbour_list_invalidations_total", "Neighbour list misses caused by withdrawn evidence, a changed SKU or a reloaded replica") \
    X(LIST_REFRESHES,       COUNTER,   "souk_neighbour_list_refreshes_total", "Neighbour lists built in the background") \
    X(RECOMMEND_PARTIAL,    COUNTER,   "souk_recommendations_partial_total", "Recommendations served with coverage below 1") \
    X(READ_ROUNDS,          COUNTER,   "souk_read_rounds_total",           "ReadIndex rounds begun for follower reads; one round serves all waiting requests") \
    X(READS_FALLEN_BACK,    COUNTER,   "souk_reads_fallen_back_total",     "Follower reads sent to the leader because a replica lagged, no majority responded or a hold had to expire") \
    X(SEARCHES_HANDED_OVER, COUNTER,   "souk_searches_handed_over_total",  "Recommendation searches run on a search worker instead of the shard loop") \
    X(SEARCHES_SHED,        COUNTER,   "souk_searches_shed_total",         "Recommendation searches rejected because the search workers were busy") \
    X(SHARD_READS_BUNDLED,  COUNTER,   "souk_shard_reads_bundled_total",   "Shard reads of recommendations that were served by one call for several shards of a node") \
    X(SEARCHES_HEDGED,      COUNTER,   "souk_searches_hedged_total",       "Recommendation subrequests hedged to another replica because a node was slow or unresponsive") \
    X(SEARCHES_HEDGED_FIRST, COUNTER,  "souk_searches_hedged_first_total", "Hedged recommendation subrequests for which the other replica responded first")
/* clang-format on */

enum {
    METRIC_BUCKETS = 19, /* of histograms; what is longer counts in none */
};

enum metric {
#define METRIC_ENUM(identifier, kind, name, help) METRIC_##identifier,
    METRIC_TABLE(METRIC_ENUM)
#undef METRIC_ENUM
    METRIC_COUNT,
};

enum metric_kind {
    METRIC_KIND_COUNTER,
    METRIC_KIND_GAUGE,
    METRIC_KIND_HISTOGRAM,
};

void metric_add(enum metric metric, uint64_t amount); /* counters */
void metric_gauge_add(enum metric metric, int64_t change);
void metric_gauge_set(enum metric metric, int64_t value);
void metric_observe_us(enum metric metric, uint64_t microseconds);
/* A counter's or a gauge's value, or a histogram's count. */
int64_t metric_value(enum metric metric);
/* Its Prometheus name, and a histogram's sum. */
const char *metric_name(enum metric metric);
uint64_t metric_sum_us(enum metric metric);
/* The bucket that counts so many microseconds; METRIC_BUCKETS: none does. */
unsigned metric_bucket(uint64_t microseconds);
/* The most that a bucket counts. */
uint64_t metric_bucket_max_us(unsigned bucket);
/* Appends the Prometheus text exposition of every metric. `legacy_names` adds the _us form of
 * each histogram. */
void metric_render(struct buffer *out, bool legacy_names);

#endif
