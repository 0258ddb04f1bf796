/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All settings and limits of a node in one table: defaults, bounds, flags (--log-level),
 * YAML keys (log_level) and documentation follow from a line.
 *     N(name, "default", minimum, maximum, unit, "help")   an integer
 *     S(name, "default", "choices or empty", "help")       a string
 */
#ifndef SOUK_SHARD_BASE_SETTING_H
#define SOUK_SHARD_BASE_SETTING_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/slice.h"
#include "shard/base/status.h"

/* clang-format off */
#define SETTING_TABLE(N, S)                                                                          \
    S(dir,                  "",             "",                     "Data directory; created if missing") \
    S(name,                 "",             "",                     "Name of this node in the cluster manifest; a node that loses its data or was removed rejoins under it") \
    S(zone,                 "",             "",                     "Failure zone of this node; empty: the zone that the manifest gives it") \
    S(listen,               "127.0.0.1",    "",                     "Address on which the client (gRPC) port listens") \
    N(port,                 7400, 0, 65535, "",                     "Client port; 0 picks a free port and records it in <dir>/ports.json") \
    N(http_port,            -1, -1, 65535,  "",                     "Port for JSON over HTTP, on the address and with the TLS settings of the client port; -1: off, 0 picks a free port") \
    S(http_hosts,           "",             "",                     "Comma-separated host names that the HTTP port answers to without TLS, besides IP addresses and localhost") \
    S(http_require_credentials, "auto",     "auto|always|after_first_key", "When the HTTP port denies calls without an API key or certificate; auto: once the cluster has had a key, or if it was restored. tls_client_authority implies always") \
    S(http_trusted_proxies, "",             "",                     "Comma-separated IP addresses or CIDR ranges of proxies whose X-Forwarded-For header names the client, for rate limits and the audit log") \
    N(http_connections_max, 1024, 1, 1000000, "",                   "Open connections of the HTTP port, at about 64 KiB each; at the limit, idle ones are closed and new ones wait") \
    N(http_idle_s,          75, 1, 3600,    "s",                    "Time after which the HTTP port closes an idle connection; a request or response may take as long to transfer, but at most 30 s") \
    S(tls_certificate,      "",             "",                     "PEM certificate presented to clients (see souk cert), reloaded every minute; empty: plaintext") \
    S(tls_key,              "",             "",                     "PEM private key of tls_certificate") \
    S(tls_client_authority, "",             "",                     "PEM CA certificate for mutual TLS: clients must present a certificate signed by it, or an API key; empty: no client authentication") \
    S(tls_client_crl,       "",             "",                     "PEM list of revoked client certificates (see souk cert revoke), reloaded within two seconds of a change") \
    S(require_roles,        "false",        "true|false",           "Deny client certificates that have no role; if false, they may call every RPC. Needs tls_client_authority") \
    S(audit_log,            "",             "",                     "File to which audit records are appended as JSON lines; empty: the node's log, at any log_level") \
    S(admin_listen,         "127.0.0.1",    "",                     "IP address on which the admin port listens; the port is read-only and has no TLS or authentication") \
    S(admin_hosts,          "",             "",                     "Comma-separated host names that the admin port answers to, besides IP addresses, localhost and peer_advertise") \
    N(admin_port,           0, 0, 65535,    "",                     "HTTP port for /metrics, /health/live and /health/ready; 0 picks a free port") \
    S(console,              "on",           "on|off",               "Serve the read-only web console on the admin port, to callers on loopback only. It shows shop and customer data without authentication") \
    S(metrics_legacy_names, "on",           "on|off",               "Also serve each _seconds histogram under its _us name of release 0.1, in microseconds") \
    S(peer_listen,          "127.0.0.1",    "",                     "Address on which the peer port listens; a non-loopback address requires the peer_tls_* settings") \
    S(peer_advertise,       "",             "",                     "Address or host name at which other nodes reach this node; empty: peer_listen") \
    S(peer_tls_authority,   "",             "",                     "PEM CA certificate that signs node certificates; empty: plaintext, on loopback only") \
    S(peer_tls_certificate, "",             "",                     "PEM certificate presented to other nodes (see souk cert), reloaded every minute") \
    S(peer_tls_key,         "",             "",                     "PEM private key of peer_tls_certificate") \
    S(require_peer_tls,     "false",        "true|false",           "Neither accept nor make plaintext connections between nodes, even on loopback. Without the peer_tls_* settings the node stays standalone") \
    N(peer_port,            0, 0, 65535,    "",                     "Port for traffic between nodes; 0 reuses the previous port or picks a free one") \
    S(join,                 "",             "",                     "Seed list: comma-separated peer addresses. An empty node joins the cluster found there; if all seeds are empty, the first one creates it") \
    S(log_level,            "info",         "debug|info|warn|error", "Lowest severity that is logged") \
    S(log_format,           "logfmt",       "logfmt|json",          "Format of log lines") \
    N(rpc_workers,          0, 0, 64,       "",                     "Threads that decode and validate requests; 0: three eighths of the available cores, from 1 to 16") \
    N(shard_loops,          0, 0, 64,       "",                     "Event-loop threads that run shard replicas; 0: a quarter of the available cores, from 1 to 8, and at most one per GiB of the memory budget") \
    N(sku_shards,           4, 1, 1024,     "",                     "Number of SKU shards; applies when a data directory is created") \
    N(sku_shard_max_bytes,  -1, -1, 70368744177664, "bytes",        "Memory of catalogue, levels and open holds above which a SKU shard is split, unless the manifest has shards.maxBytes; at least 16 MiB. 0 or -1: never. With -1, shards.sku is a minimum if the store was created with one SKU shard") \
    N(customer_shards,      1, 1, 64,       "",                     "Number of customer shards; applies when a data directory is created. If virtual_buckets is below 64, this must divide it") \
    N(hash_seed,            0, 0, 1000000000000000000, "",          "Hash seed of a new data directory; 0 picks a random one. A fixed seed makes results reproducible and keys guessable, so use it only in tests") \
    N(message_max_bytes,    4194304, 65536, 67108864, "bytes",      "Largest request message accepted") \
    N(metadata_max_bytes,   8192, 4096, 1048576, "bytes",           "Largest total size of the metadata (headers) of one request") \
    N(deadline_max_ms,      60000, 10, 3600000, "ms",               "Deadline of requests that set none, and the longest deadline honoured") \
    N(call_wait_max_ms,     2000, 0, 3600000, "ms",                 "Load shedding: a request expected to queue longer than this, or than a third of its deadline, fails at once with OVERLOADED; 0 disables shedding") \
    N(caller_requests_per_s, 0, 0, 100000000, "requests/s",         "Rate limit of each API key, client certificate or, with neither, IP address; excess requests fail with QUOTA. Operator certificates are exempt. 0 disables it") \
    N(address_evidence_sessions, 4, 0, 16,  "sessions",             "Sessions a day from one IP address, recorded with a publishable key at this node, that count as evidence for other shoppers. Further ones personalize only their own visitor. 0 disables the limit") \
    N(connection_age_max_s, 0, 0, 604800,   "s",                    "Age at which a client is asked to reconnect, so that load spreads to new nodes; open requests and streams continue. 0 disables it") \
    N(stop_grace_ms,        5000, 0, 600000, "ms",                  "Time that in-flight requests get to finish after SIGTERM") \
    N(batch_max_items,      1000, 1, 100000, "",                    "Maximum items in one batch request") \
    N(hold_lines_max,       200, 1, 10000,  "",                     "Maximum lines in one hold (reservation)") \
    N(hold_ttl_max_s,       86400, 1, 2592000, "s",                 "Maximum lifetime of a hold, including extensions") \
    N(hold_prepare_ms,      2000, 100, 60000, "ms",                "Prepare timeout of a cross-shard hold; its leader aborts a hold still undecided by then") \
    N(hold_ttl_default_s,   900, 1, 86400,  "s",                    "TTL of a hold whose request sets none") \
    N(owner_holds_max,      10000, 1, 10000000, "",                 "Maximum open holds per hold owner in each SKU shard") \
    N(unowned_holds_max,    5000000, 1, 1000000000, "",             "Maximum open holds without an owner in each SKU shard") \
    N(attributes_max,       64, 0, 1024,    "",                     "Maximum attributes per SKU") \
    N(proposal_queue_max_bytes, 16777216, 65536, 1073741824, "bytes", "Size of the proposal queue of each shard loop; when it is full, writes fail with OVERLOADED") \
    N(apply_queue_max_bytes, 67108864, 1048576, 1073741824, "bytes", "Size of the queue of state writes waiting for RocksDB; when it is full, writes fail with OVERLOADED") \
    N(memory_budget_bytes,  0, 0, 281474976710656, "bytes",         "Memory that this node may use, at least 256 MiB; it sizes caches, request ids and recommendation evidence. 0: the cgroup's limit, or else the machine's memory") \
    N(request_id_memory_max_bytes, 1073741824, 1048576, 68719476736, "bytes", "Most memory per shard for the idempotency window, about 130 bytes per write. The window is 24 hours, or shorter if this or its share of the memory budget fills. At the default, only that share applies. Change it online with souk limit set") \
    N(flush_interval_ms,   2000, 1, 60000,  "ms",                   "Longest time before an applied change is written to RocksDB; the Raft log already holds it durably") \
    N(persist_interval_ms,  30000, 1, 3600000, "ms",               "Longest time before RocksDB's memtable is flushed to disk; bounds how much of the log a restart replays") \
    N(log_segment_bytes,    67108864, 1048576, 1073741824, "bytes", "Size of one log segment file") \
    N(log_entry_max_bytes,  1048576, 4096, 16777216, "bytes",       "Maximum size of the commands batched into one Raft log entry") \
    N(raft_tick_ms,         100, 1, 10000,  "ms",                   "Raft heartbeat interval; followers start an election after 11 to 15 intervals without a heartbeat") \
    N(snapshot_bytes_per_s, 67108864, 65536, 17179869184, "bytes/s", "Rate limit of one replica's snapshot download") \
    N(peer_queue_max_bytes, 16777216, 1048576, 1073741824, "bytes", "Size of the queue of Raft messages to each peer; excess messages are dropped and retransmitted") \
    N(peer_requests_max_bytes, 16777216, 1048576, 1073741824, "bytes", "Size of the queue of requests forwarded to each peer; when it is full, requests fail with OVERLOADED") \
    N(forward_timeout_ms,   2000, 10, 60000, "ms",                  "Time to wait for a request forwarded to a shard leader before looking up the leader again") \
    N(event_batch_max,      1000, 1, 100000, "",                    "Maximum events in one request") \
    N(stream_credit_max,    64, 1, 65536,   "",                     "Maximum unacknowledged messages on one client stream") \
    N(stream_holds_max,     1024, 1, 65536, "",                     "Maximum in-flight holds on one StreamHolds stream; at the limit the server stops reading the stream") \
    N(stream_idle_max_s,    900, 1, 86400, "s",                     "Idle time after which a stock, SKU or hold stream with no pending responses ends with STREAM_IDLE") \
    N(watch_keep_s,         604800, 0, 315360000, "s",              "Maximum age of a watch resume token; 0: as old as the ledger") \
    N(watch_heartbeat_ms,   5000, 10, 600000, "ms",                 "Idle time after which a watch sends a heartbeat with a fresh resume token") \
    N(watch_slow_max_ms,    10000, 10, 600000, "ms",                "Time a watch may be blocked by a slow client before it ends with WATCH_TOO_SLOW") \
    N(sources_max,          1024, 1, 1000000, "",                   "Maximum number of stream sources (warehouse systems); each bound warehouse has a quota of its own of this size") \
    N(imports_max,      1000000, 1, 100000000, "",                  "Imports that a shard tracks for deduplication; beyond it, the longest idle is forgotten") \
    N(imports_refused_max, 100000000, 1, 1000000000, "rows",         "Maximum rejected import rows that one shard tracks so that a rerun can apply them") \
    N(neighbours_candidates, 1500, 1, 100000, "sessions",           "Session kNN: candidate sessions sampled (m), across all buckets") \
    N(neighbours_kept,      300, 1, 100000, "sessions",             "Session kNN: nearest sessions that vote (k), across all buckets") \
    N(neighbours_clicks,    9, 1, 9,        "clicks",               "Session kNN: most recent clicks of the query session that are used (L)") \
    S(walk_kinds,           "purchases",    "purchases|intents|all", "Events that link two customers in the item-customer-item walk. purchases: purchases only; intents: also cart adds and wishlists; all: also views and clicks") \
    N(walk_customers,       2000, 1, 100000, "customers",           "Walk: customers visited per seed item (m), across all buckets") \
    N(walk_nearest,         1000, 1, 1000,  "items",                "Walk: candidate items kept per seed item (N)") \
    N(walk_power_quarters,  1, 0, 4,        "quarters",             "Walk: exponent that discounts customers with long histories, in quarters (4a)") \
    N(walk_power_hundredths, 15, 0, 100,    "hundredths",           "Walk: exponent that discounts popular items, in hundredths (100b)") \
    N(walk_then_window,     3, 1, 8,        "steps",                "Walk: baskets or single events after a seed item within which another item counts as bought next") \
    N(walk_seeds,           20, 1, 64,      "items",                "Walk: most recent items of a customer's history that are used as seeds") \
    N(walk_budget,          40000, 0, 1000000000, "items",          "Walk: history items that one personalized answer may read for seeds without a neighbour list, approximately; beyond it fewer customers are sampled and older seeds are dropped. 0 removes the limit") \
    N(walk_kept_max_bytes,  67108864, 0, 17179869184, "bytes",      "Size of the node's cache of neighbour lists; 0: the node uses no lists") \
    N(walk_seed_decay_percent, 80, 1, 100, "%",                    "Walk: weight of each seed item relative to the next newer one") \
    N(walk_then_seed_decay_percent, 60, 1, 100, "%",               "Bought-together walk and attribute similarity: weight of each seed item relative to the next newer one") \
    N(buy_again_basket_hours, 24, 1, 8760,  "hours",                "Buy again: purchases within one period of this length form one basket") \
    N(buy_again_group,      7, 1, 1000,     "baskets",              "Buy again: baskets per decay group") \
    N(buy_again_within_percent, 95, 1, 100, "%",                    "Buy again: weight of a basket relative to the next newer basket of its group") \
    N(buy_again_across_percent, 90, 1, 100, "%",                    "Buy again: weight of a group relative to the next newer group") \
    N(buy_again_due_percent, 0, 0, 1000,    "%",                    "Buy again: score boost for an item whose usual repurchase interval has nearly elapsed") \
    N(buy_again_popular_percent, 90, 0, 1000, "%",                  "Buy again: what the most popular of a customer's items gains, in percent of one purchase; the others gain in proportion") \
    N(content_reach,        5000, 1, 1000000, "SKUs",               "Similar items: an attribute value shared by more SKUs than this adds to scores but generates no candidates") \
    S(query_language,       "english",      "",                     "Language in which search queries are stemmed unless they name one: a Snowball language such as german or fr, or none") \
    N(arrivals_days,        30, 1, 3650,    "days",                 "Time for which a SKU counts as a new arrival") \
    N(arrivals_explored_percent, 10, 0, 100, "%",                   "Share of new-arrival results picked at random from all new SKUs instead of newest first") \
    N(virtual_buckets,      64, 1, 64,      "",                     "Partitions of recommendation evidence (V); must be a power of two, and each must lie within one customer shard") \
    S(placements,           "",             "",                     "Overrides the candidate sources of recommendation placements: name=source:weight,.../fallback:weight;...") \
    N(answers_kept,         10000, 0, 1000000, "answers",           "Most recent recommendation responses that a node keeps for ExplainAnswer; 0 keeps none") \
    N(answers_kept_max_bytes, 67108864, 0, 17179869184, "bytes",    "Memory for the responses kept for ExplainAnswer; the oldest are evicted first") \
    N(search_workers,       -1, -1, 64,     "",                     "Threads for expensive recommendation searches; 0 runs every search on its shard loop; -1: a quarter of the available cores, from 1 to 16") \
    N(hedge_percent,        5, 0, 100,      "%",                    "Share of recommendation searches that may be hedged to a second replica when a node is slow (all are when it is unresponsive); 0 disables hedging") \
    N(search_hand_over_postings, 4000, 0, 1000000000, "postings",   "Estimated cost at which a search moves from the shard loop to a search worker") \
    N(bucket_sessions_max,  1000000, 1, 100000000, "sessions",      "Most recent sessions per virtual bucket (of 64) that are used as recommendation evidence") \
    N(session_items_max,    200, 1, 10000,  "",                     "Sessions with more items than this are not used as recommendation evidence") \
    N(session_gap_s,        1800, 1, 86400, "s",                    "Inactivity that ends a session whose events have no session_id") \
    N(erase_purge_s,        3600, 2, 2592000, "s",                  "Time within which an erased customer's bytes leave this node's files; a purge starts after half of it") \
    N(backup_max_age_s,     93600, 0, 31622400, "s",                "Age of the last verified backup above which souk status warns and SoukBackupOld fires; 0 disables both, and the warning that there is no backup") \
    N(scrub_interval_s,     86400, 0, 31622400, "s",                "Time between background scrubs, which check the RocksDB files and the log segments of this node; 0: only on demand") \
    N(scrub_bytes_per_s,    16777216, 65536, 17179869184, "bytes/s", "Rate at which a scrub reads") \
    N(clock_step_wait_s,    300, 0, 86400,  "s",                    "Time for which a step of the system clock must last before this node follows it; a step back waits 60 s at most. 0 follows every step at once") \
    N(slow_call_ms,         1000, 0, 3600000, "ms",                 "Unary requests slower than this are logged with per-stage timings; 0 disables the slow log") \
    N(archive_log_max_bytes, 1073741824, 0, 68719476736, "bytes",   "Raft log that a node keeps until souk backup archive has stored it; also at most half of the room below disk_full_percent") \
    N(disk_full_percent,    90, 10, 100,    "%",                    "Disk usage above which new writes fail with DISK_FULL")
/* clang-format on */

enum {
    SETTING_STRING_BYTES_MAX = 1023,
};

struct settings {
#define SETTING_NUMBER_MEMBER(name, value, least, most, unit, help) int64_t name;
#define SETTING_STRING_MEMBER(name, value, choices, help)                                \
    char name[SETTING_STRING_BYTES_MAX + 1];
    SETTING_TABLE(SETTING_NUMBER_MEMBER, SETTING_STRING_MEMBER)
#undef SETTING_NUMBER_MEMBER
#undef SETTING_STRING_MEMBER
};

struct setting_info {
    const char *name;
    bool is_string;
    const char *default_text;
    int64_t least;
    int64_t most;
    const char *unit;
    const char *choices; /* "a|b", or empty */
    const char *help;
};

void settings_init(struct settings *settings); /* the defaults */
/* A node derives shard_loops at startup; elsewhere its default stands for one loop. */
static inline unsigned settings_loop_count(const struct settings *settings)
{
    return settings->shard_loops > 0 ? (unsigned)settings->shard_loops : 1;
}

/* request_id_memory_max_bytes, whose default leaves the limit to the memory budget. The number
 * itself must stay, because nodes compare it in their handshake. */
static inline uint64_t settings_request_id_bytes(const struct settings *settings)
{
    const uint64_t bytes = (uint64_t)settings->request_id_memory_max_bytes;
    return bytes == UINT64_C(1) << 30 ? UINT64_C(64) << 30 : bytes;
}

unsigned setting_count(void);
const struct setting_info *setting_info(unsigned index); /* static storage */
/* Sets one by its name ('-' counts as '_'); the problem names what is allowed. */
MUST_USE enum status settings_set(struct settings *settings, struct slice name,
                                  struct slice value, struct problem *problem);

#endif
