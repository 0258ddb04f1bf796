# Settings of a Souk node; see soukd --help.

# Data directory; created if missing (text)
dir: "/var/lib/souk"

# Name of this node in the cluster manifest; a node that loses its data or was removed rejoins under it (text)
name: ""

# Failure zone of this node; empty: the zone that the manifest gives it (text)
zone: ""

# Address on which the client (gRPC) port listens (text)
listen: "127.0.0.1"

# Client port; 0 picks a free port and records it in <dir>/ports.json (0..65535)
port: 7400

# Port for JSON over HTTP, on the address and with the TLS settings of the client port; -1: off, 0 picks a free port (-1..65535)
http_port: -1

# Comma-separated host names that the HTTP port answers to without TLS, besides IP addresses and localhost (text)
http_hosts: ""

# When the HTTP port denies calls without an API key or certificate; auto: once the cluster has had a key, or if it was restored. tls_client_authority implies always (auto|always|after_first_key)
http_require_credentials: "auto"

# Comma-separated IP addresses or CIDR ranges of proxies whose X-Forwarded-For header names the client, for rate limits and the audit log (text)
http_trusted_proxies: ""

# Open connections of the HTTP port, at about 64 KiB each; at the limit, idle ones are closed and new ones wait (1..1000000)
http_connections_max: 1024

# Time after which the HTTP port closes an idle connection; a request or response may take as long to transfer, but at most 30 s (1..3600 s)
http_idle_s: 75

# PEM certificate presented to clients (see souk cert), reloaded every minute; empty: plaintext (text)
tls_certificate: ""

# PEM private key of tls_certificate (text)
tls_key: ""

# PEM CA certificate for mutual TLS: clients must present a certificate signed by it, or an API key; empty: no client authentication (text)
tls_client_authority: ""

# PEM list of revoked client certificates (see souk cert revoke), reloaded within two seconds of a change (text)
tls_client_crl: ""

# Deny client certificates that have no role; if false, they may call every RPC. Needs tls_client_authority (true|false)
require_roles: "false"

# File to which audit records are appended as JSON lines; empty: the node's log, at any log_level (text)
audit_log: ""

# IP address on which the admin port listens; the port is read-only and has no TLS or authentication (text)
admin_listen: "127.0.0.1"

# Comma-separated host names that the admin port answers to, besides IP addresses, localhost and peer_advertise (text)
admin_hosts: ""

# HTTP port for /metrics, /health/live and /health/ready; 0 picks a free port (0..65535)
admin_port: 0

# Serve the read-only web console on the admin port, to callers on loopback only. It shows shop and customer data without authentication (on|off)
console: "on"

# Also serve each _seconds histogram under its _us name of release 0.1, in microseconds (on|off)
metrics_legacy_names: "on"

# Address on which the peer port listens; a non-loopback address requires the peer_tls_* settings (text)
peer_listen: "127.0.0.1"

# Address or host name at which other nodes reach this node; empty: peer_listen (text)
peer_advertise: ""

# PEM CA certificate that signs node certificates; empty: plaintext, on loopback only (text)
peer_tls_authority: ""

# PEM certificate presented to other nodes (see souk cert), reloaded every minute (text)
peer_tls_certificate: ""

# PEM private key of peer_tls_certificate (text)
peer_tls_key: ""

# Neither accept nor make plaintext connections between nodes, even on loopback. Without the peer_tls_* settings the node stays standalone (true|false)
require_peer_tls: "false"

# Port for traffic between nodes; 0 reuses the previous port or picks a free one (0..65535)
peer_port: 0

# Seed list: comma-separated peer addresses. An empty node joins the cluster found there; if all seeds are empty, the first one creates it (text)
join: ""

# Lowest severity that is logged (debug|info|warn|error)
log_level: "info"

# Format of log lines (logfmt|json)
log_format: "logfmt"

# Threads that decode and validate requests; 0: three eighths of the available cores, from 1 to 16 (0..64)
rpc_workers: 0

# Event-loop threads that run shard replicas; 0: a quarter of the available cores, from 1 to 8, and at most one per GiB of the memory budget (0..64)
shard_loops: 0

# Number of SKU shards; applies when a data directory is created (1..1024)
sku_shards: 4

# Memory of catalogue, levels and open holds above which a SKU shard is split, unless the manifest has shards.maxBytes; at least 16 MiB. 0 or -1: never. With -1, shards.sku is a minimum if the store was created with one SKU shard (-1..70368744177664 bytes)
sku_shard_max_bytes: -1

# Number of customer shards; applies when a data directory is created. If virtual_buckets is below 64, this must divide it (1..64)
customer_shards: 1

# Hash seed of a new data directory; 0 picks a random one. A fixed seed makes results reproducible and keys guessable, so use it only in tests (0..1000000000000000000)
hash_seed: 0

# Largest request message accepted (65536..67108864 bytes)
message_max_bytes: 4194304

# Largest total size of the metadata (headers) of one request (4096..1048576 bytes)
metadata_max_bytes: 8192

# Deadline of requests that set none, and the longest deadline honoured (10..3600000 ms)
deadline_max_ms: 60000

# Load shedding: a request expected to queue longer than this, or than a third of its deadline, fails at once with OVERLOADED; 0 disables shedding (0..3600000 ms)
call_wait_max_ms: 2000

# Rate limit of each API key, client certificate or, with neither, IP address; excess requests fail with QUOTA. Operator certificates are exempt. 0 disables it (0..100000000 requests/s)
caller_requests_per_s: 0

# Sessions a day from one IP address, recorded with a publishable key at this node, that count as evidence for other shoppers. Further ones personalize only their own visitor. 0 disables the limit (0..16 sessions)
address_evidence_sessions: 4

# Age at which a client is asked to reconnect, so that load spreads to new nodes; open requests and streams continue. 0 disables it (0..604800 s)
connection_age_max_s: 0

# Time that in-flight requests get to finish after SIGTERM (0..600000 ms)
stop_grace_ms: 5000

# Maximum items in one batch request (1..100000)
batch_max_items: 1000

# Maximum lines in one hold (reservation) (1..10000)
hold_lines_max: 200

# Maximum lifetime of a hold, including extensions (1..2592000 s)
hold_ttl_max_s: 86400

# Prepare timeout of a cross-shard hold; its leader aborts a hold still undecided by then (100..60000 ms)
hold_prepare_ms: 2000

# TTL of a hold whose request sets none (1..86400 s)
hold_ttl_default_s: 900

# Maximum open holds per hold owner in each SKU shard (1..10000000)
owner_holds_max: 10000

# Maximum open holds without an owner in each SKU shard (1..1000000000)
unowned_holds_max: 5000000

# Maximum attributes per SKU (0..1024)
attributes_max: 64

# Size of the proposal queue of each shard loop; when it is full, writes fail with OVERLOADED (65536..1073741824 bytes)
proposal_queue_max_bytes: 16777216

# Size of the queue of state writes waiting for RocksDB; when it is full, writes fail with OVERLOADED (1048576..1073741824 bytes)
apply_queue_max_bytes: 67108864

# Memory that this node may use, at least 256 MiB; it sizes caches, request ids and recommendation evidence. 0: the cgroup's limit, or else the machine's memory (0..281474976710656 bytes)
memory_budget_bytes: 0

# Most memory per shard for the idempotency window, about 130 bytes per write. The window is 24 hours, or shorter if this or its share of the memory budget fills. At the default, only that share applies. Change it online with souk limit set (1048576..68719476736 bytes)
request_id_memory_max_bytes: 1073741824

# Longest time before an applied change is written to RocksDB; the Raft log already holds it durably (1..60000 ms)
flush_interval_ms: 2000

# Longest time before RocksDB's memtable is flushed to disk; bounds how much of the log a restart replays (1..3600000 ms)
persist_interval_ms: 30000

# Size of one log segment file (1048576..1073741824 bytes)
log_segment_bytes: 67108864

# Maximum size of the commands batched into one Raft log entry (4096..16777216 bytes)
log_entry_max_bytes: 1048576

# Raft heartbeat interval; followers start an election after 11 to 15 intervals without a heartbeat (1..10000 ms)
raft_tick_ms: 100

# Rate limit of one replica's snapshot download (65536..17179869184 bytes/s)
snapshot_bytes_per_s: 67108864

# Size of the queue of Raft messages to each peer; excess messages are dropped and retransmitted (1048576..1073741824 bytes)
peer_queue_max_bytes: 16777216

# Size of the queue of requests forwarded to each peer; when it is full, requests fail with OVERLOADED (1048576..1073741824 bytes)
peer_requests_max_bytes: 16777216

# Time to wait for a request forwarded to a shard leader before looking up the leader again (10..60000 ms)
forward_timeout_ms: 2000

# Maximum events in one request (1..100000)
event_batch_max: 1000

# Maximum unacknowledged messages on one client stream (1..65536)
stream_credit_max: 64

# Maximum in-flight holds on one StreamHolds stream; at the limit the server stops reading the stream (1..65536)
stream_holds_max: 1024

# Idle time after which a stock, SKU or hold stream with no pending responses ends with STREAM_IDLE (1..86400 s)
stream_idle_max_s: 900

# Maximum age of a watch resume token; 0: as old as the ledger (0..315360000 s)
watch_keep_s: 604800

# Idle time after which a watch sends a heartbeat with a fresh resume token (10..600000 ms)
watch_heartbeat_ms: 5000

# Time a watch may be blocked by a slow client before it ends with WATCH_TOO_SLOW (10..600000 ms)
watch_slow_max_ms: 10000

# Maximum number of stream sources (warehouse systems); each bound warehouse has a quota of its own of this size (1..1000000)
sources_max: 1024

# Imports that a shard tracks for deduplication; beyond it, the longest idle is forgotten (1..100000000)
imports_max: 1000000

# Maximum rejected import rows that one shard tracks so that a rerun can apply them (1..1000000000 rows)
imports_refused_max: 100000000

# Session kNN: candidate sessions sampled (m), across all buckets (1..100000 sessions)
neighbours_candidates: 1500

# Session kNN: nearest sessions that vote (k), across all buckets (1..100000 sessions)
neighbours_kept: 300

# Session kNN: most recent clicks of the query session that are used (L) (1..9 clicks)
neighbours_clicks: 9

# Events that link two customers in the item-customer-item walk. purchases: purchases only; intents: also cart adds and wishlists; all: also views and clicks (purchases|intents|all)
walk_kinds: "purchases"

# Walk: customers visited per seed item (m), across all buckets (1..100000 customers)
walk_customers: 2000

# Walk: candidate items kept per seed item (N) (1..1000 items)
walk_nearest: 1000

# Walk: exponent that discounts customers with long histories, in quarters (4a) (0..4 quarters)
walk_power_quarters: 1

# Walk: exponent that discounts popular items, in hundredths (100b) (0..100 hundredths)
walk_power_hundredths: 15

# Walk: baskets or single events after a seed item within which another item counts as bought next (1..8 steps)
walk_then_window: 3

# Walk: most recent items of a customer's history that are used as seeds (1..64 items)
walk_seeds: 20

# Walk: history items that one personalized answer may read for seeds without a neighbour list, approximately; beyond it fewer customers are sampled and older seeds are dropped. 0 removes the limit (0..1000000000 items)
walk_budget: 40000

# Size of the node's cache of neighbour lists; 0: the node uses no lists (0..17179869184 bytes)
walk_kept_max_bytes: 67108864

# Walk: weight of each seed item relative to the next newer one (1..100 %)
walk_seed_decay_percent: 80

# Bought-together walk and attribute similarity: weight of each seed item relative to the next newer one (1..100 %)
walk_then_seed_decay_percent: 60

# Buy again: purchases within one period of this length form one basket (1..8760 hours)
buy_again_basket_hours: 24

# Buy again: baskets per decay group (1..1000 baskets)
buy_again_group: 7

# Buy again: weight of a basket relative to the next newer basket of its group (1..100 %)
buy_again_within_percent: 95

# Buy again: weight of a group relative to the next newer group (1..100 %)
buy_again_across_percent: 90

# Buy again: score boost for an item whose usual repurchase interval has nearly elapsed (0..1000 %)
buy_again_due_percent: 0

# Buy again: what the most popular of a customer's items gains, in percent of one purchase; the others gain in proportion (0..1000 %)
buy_again_popular_percent: 90

# Similar items: an attribute value shared by more SKUs than this adds to scores but generates no candidates (1..1000000 SKUs)
content_reach: 5000

# Language in which search queries are stemmed unless they name one: a Snowball language such as german or fr, or none (text)
query_language: "english"

# Time for which a SKU counts as a new arrival (1..3650 days)
arrivals_days: 30

# Share of new-arrival results picked at random from all new SKUs instead of newest first (0..100 %)
arrivals_explored_percent: 10

# Partitions of recommendation evidence (V); must be a power of two, and each must lie within one customer shard (1..64)
virtual_buckets: 64

# Overrides the candidate sources of recommendation placements: name=source:weight,.../fallback:weight;... (text)
placements: ""

# Most recent recommendation responses that a node keeps for ExplainAnswer; 0 keeps none (0..1000000 answers)
answers_kept: 10000

# Memory for the responses kept for ExplainAnswer; the oldest are evicted first (0..17179869184 bytes)
answers_kept_max_bytes: 67108864

# Threads for expensive recommendation searches; 0 runs every search on its shard loop; -1: a quarter of the available cores, from 1 to 16 (-1..64)
search_workers: -1

# Share of recommendation searches that may be hedged to a second replica when a node is slow (all are when it is unresponsive); 0 disables hedging (0..100 %)
hedge_percent: 5

# Estimated cost at which a search moves from the shard loop to a search worker (0..1000000000 postings)
search_hand_over_postings: 4000

# Most recent sessions per virtual bucket (of 64) that are used as recommendation evidence (1..100000000 sessions)
bucket_sessions_max: 1000000

# Sessions with more items than this are not used as recommendation evidence (1..10000)
session_items_max: 200

# Inactivity that ends a session whose events have no session_id (1..86400 s)
session_gap_s: 1800

# Time within which an erased customer's bytes leave this node's files; a purge starts after half of it (2..2592000 s)
erase_purge_s: 3600

# Age of the last verified backup above which souk status warns and SoukBackupOld fires; 0 disables both, and the warning that there is no backup (0..31622400 s)
backup_max_age_s: 93600

# Time between background scrubs, which check the RocksDB files and the log segments of this node; 0: only on demand (0..31622400 s)
scrub_interval_s: 86400

# Rate at which a scrub reads (65536..17179869184 bytes/s)
scrub_bytes_per_s: 16777216

# Time for which a step of the system clock must last before this node follows it; a step back waits 60 s at most. 0 follows every step at once (0..86400 s)
clock_step_wait_s: 300

# Unary requests slower than this are logged with per-stage timings; 0 disables the slow log (0..3600000 ms)
slow_call_ms: 1000

# Raft log that a node keeps until souk backup archive has stored it; also at most half of the room below disk_full_percent (0..68719476736 bytes)
archive_log_max_bytes: 1073741824

# Disk usage above which new writes fail with DISK_FULL (10..100 %)
disk_full_percent: 90
