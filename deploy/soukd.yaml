# Settings of a Souk node; see soukd --help.

# data folder; made if missing (text)
dir: "/var/lib/souk"

# address of the client port (text)
listen: "127.0.0.1"

# client port; 0 lets the system choose and writes <dir>/ports.json (0..65535)
port: 7400

# PEM file of this node's certificate for its clients, see souk cert; empty: plain text; read again every minute (text)
tls_certificate: ""

# PEM file of its private key (text)
tls_key: ""

# PEM file of who signs clients' certificates: only who shows one is served; empty: nobody has to (text)
tls_client_authority: ""

# HTTP port for /metrics, /health/live and /health/ready, loopback only; 0 lets the system choose (0..65535)
admin_port: 0

# address of the peer port; other than loopback, it needs peer_tls_* (text)
peer_listen: "127.0.0.1"

# address or host name under which other nodes reach it; empty: peer_listen (text)
peer_advertise: ""

# PEM file of who signs the nodes' certificates; empty: plain text, on loopback only (text)
peer_tls_authority: ""

# PEM file of this node's certificate, see souk cert; read again every minute (text)
peer_tls_certificate: ""

# PEM file of its private key (text)
peer_tls_key: ""

# port for the other nodes of a cluster; 0: the last one, or one that the system chooses (0..65535)
peer_port: 0

# peer address of a node of the cluster that an empty data folder joins (text)
join: ""

# least level written (debug|info|warn|error)
log_level: "info"

# form of the log lines (logfmt|json)
log_format: "logfmt"

# threads that decode and validate calls (1..64)
rpc_workers: 1

# threads that own replicas (1..64)
shard_loops: 1

# SKU shards of a new data folder (1..1024)
sku_shards: 4

# customer shards of a new data folder; with fewer than 64 virtual_buckets one that divides them (1..64)
customer_shards: 1

# chance of a new data folder: the same answers from the same data; others can guess its keys, so for tests alone; 0: drawn (0..1000000000000000000)
hash_seed: 0

# largest message taken (65536..67108864 bytes)
message_max_bytes: 4194304

# deadline given to calls that bring none, and the longest honoured (10..3600000 ms)
deadline_max_ms: 60000

# a call that would wait longer, or a third of its deadline, is OVERLOADED at once; 0: none is (0..3600000 ms)
call_wait_max_ms: 2000

# time for calls in progress after SIGTERM (0..600000 ms)
stop_grace_ms: 5000

# items in one batch call (1..100000)
batch_max_items: 1000

# lines in one hold (1..10000)
hold_lines_max: 200

# longest life of a hold, extensions included (1..2592000 s)
hold_ttl_max_s: 86400

# a hold over several shards that is not decided by then holds nothing (100..60000 ms)
hold_prepare_ms: 2000

# life of a hold that names none (1..86400 s)
hold_ttl_default_s: 900

# open holds of one owner, in each SKU shard (1..10000000)
owner_holds_max: 10000

# open holds without an owner, in each SKU shard (1..1000000000)
unowned_holds_max: 5000000

# attributes of one SKU (0..1024)
attributes_max: 64

# proposals waiting on one loop before OVERLOADED (65536..1073741824 bytes)
proposal_queue_max_bytes: 16777216

# state writes waiting for RocksDB before OVERLOADED (1048576..1073741824 bytes)
apply_queue_max_bytes: 67108864

# remembered outcomes of one shard, about 150 bytes each: those of a day, or as many as fit; the writes of 20 minutes have to (1048576..68719476736 bytes)
request_id_memory_max_bytes: 1073741824

# longest time a change stays out of RocksDB (the log has it) (1..60000 ms)
flush_interval_ms: 2000

# longest time changes lie in RocksDB's memory only: so much a restart replays from the log (1..3600000 ms)
persist_interval_ms: 30000

# size of one log segment file (1048576..1073741824 bytes)
log_segment_bytes: 67108864

# commands of one turn in one log entry (4096..16777216 bytes)
log_entry_max_bytes: 1048576

# heartbeats of a shard of several members; without one for 11 to 15 of these a new leader is elected (1..10000 ms)
raft_tick_ms: 100

# pace at which one replica asks for the parts of a snapshot (65536..17179869184 bytes/s)
snapshot_bytes_per_s: 67108864

# messages of replicas waiting for one node; above, they are dropped and sent again later (1048576..1073741824 bytes)
peer_queue_max_bytes: 16777216

# calls waiting for one node before OVERLOADED (1048576..1073741824 bytes)
peer_requests_max_bytes: 16777216

# time for a call that was sent to its leader, before it is looked for anew (10..60000 ms)
forward_timeout_ms: 2000

# events in one call (1..100000)
event_batch_max: 1000

# unanswered messages on one client stream (1..65536)
stream_credit_max: 64

# holds under way on one client stream; with so many, its next message waits unread (1..65536)
stream_holds_max: 1024

# silence after which a stream of stock, SKUs or holds that is owed nothing is closed (1..86400 s)
stream_idle_max_s: 900

# how far back a watch may go on from; 0: as far as the ledger (0..315360000 s)
watch_keep_s: 604800

# silence on a watch after which its token is told (10..600000 ms)
watch_heartbeat_ms: 5000

# a watcher that makes no room for so long is sent away (10..600000 ms)
watch_slow_max_ms: 10000

# warehouse systems that stream their movements (1..1000000)
sources_max: 1024

# imports whose rows are remembered (1..1000000)
imports_max: 10000

# refused rows of imports that one shard remembers, so that they are taken once their cause is gone (1..1000000000 rows)
imports_refused_max: 4000000

# m: sessions considered, over all buckets (1..100000 sessions)
neighbours_candidates: 1500

# k: sessions that vote, over all buckets (1..100000 sessions)
neighbours_kept: 300

# L: newest clicks of a session that are looked at (1..9 clicks)
neighbours_clicks: 9

# actions that make two customers alike: purchases; carts and wishes, too; or views and clicks, too (purchases|intents|all)
walk_kinds: "purchases"

# m of the walk: customers visited per seed, over all buckets (1..100000 customers)
walk_customers: 2000

# N of the walk: items that one seed speaks for (1..1000 items)
walk_nearest: 1000

# 4a of the walk: how little a long history counts (0..4 quarters)
walk_power_quarters: 1

# 100b of the walk: how little a popular item counts (0..100 hundredths)
walk_power_hundredths: 15

# how soon an item follows another to count as taken next: baskets, or single actions (1..8 steps)
walk_then_window: 3

# newest items of a customer's history that are walked from (1..64 items)
walk_seeds: 20

# of each customer shard: what walks found, kept until what they read changes (0..17179869184 bytes)
walk_kept_max_bytes: 67108864

# what an item walked from counts, of the newer one before it (1..100 %)
walk_seed_decay_percent: 100

# the same, for what was taken with it or next (1..100 %)
walk_then_seed_decay_percent: 100

# purchases of one such stretch are one basket (1..8760 hours)
buy_again_basket_hours: 24

# baskets of one group, which age together (1..1000 baskets)
buy_again_group: 7

# what a basket keeps per newer one of its group (1..100 %)
buy_again_within_percent: 95

# what a group keeps per newer one (1..100 %)
buy_again_across_percent: 90

# added to an item whose repeat interval is nearly over (0..1000 %)
buy_again_due_percent: 50

# an attribute that more SKUs have is weighed, but brings none by itself (1..1000000 SKUs)
content_reach: 5000

# a SKU is new for so long (1..3650 days)
arrivals_days: 30

# of new items shown: drawn from all that are new, not the newest (0..100 %)
arrivals_explored_percent: 10

# V: parts in which evidence is cut; a power of two, and no customer shard may split one (1..64)
virtual_buckets: 64

# overrides of placements: name=source:weight,.../fallback:weight;... (text)
placements: ""

# newest answers that ExplainAnswer can still explain; 0: none (0..1000000 answers)
answers_kept: 10000

# what they may take; the oldest go first (0..17179869184 bytes)
answers_kept_max_bytes: 67108864

# threads that run long searches; 0: every search runs on its shard loop (0..64)
search_workers: 1

# share of a recommendation's searches that may be asked of another replica, too, when their node is late (all questions, when it is silent); 0: none (0..100 %)
hedge_percent: 5

# estimated work of a search from which on a search worker runs it (0..1000000000 postings)
search_hand_over_postings: 4000

# sessions of one virtual bucket (of 64) that are evidence: the newest (1..100000000 sessions)
bucket_sessions_max: 1000000

# items of a session beyond which it is no evidence (1..10000)
session_items_max: 200

# pause that ends a session (1..86400 s)
session_gap_s: 1800

# unary calls that take longer are logged, with what each stage took; 0: none (0..3600000 ms)
slow_call_ms: 1000

# use of the disk above which new work is refused (10..100 %)
disk_full_percent: 90
