/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rec.h"
#include "client/cli/core/cli.h"

/* How a write is repeated by hand. */
#define OPTION_REQUEST_ID                                                                \
    {"request-id", "ID",                                                                 \
     "idempotency key, 1-64 characters: a retry with the same key "                      \
     "is applied at most once"},                                                         \
    {                                                                                    \
        "request-time", "TIME",                                                          \
            "time of the first attempt (now); repeat it in every retry"                  \
    }
#define OPTION_OCCURRED                                                                  \
    {                                                                                    \
        "occurred", "TIME",                                                              \
            "when it happened, in UTC (now); late updates are put in their place"        \
    }
#define OPTIONS_TRACE                                                                    \
    {"lot", "LOT", "lot number, for the ledger"},                                        \
    {                                                                                    \
        "serials", "SERIAL,...", "one serial number for each unit"                       \
    }
#define OPTION_REFERENCE                                                                 \
    {                                                                                    \
        "reference", "TEXT", "free text, such as an order number"                        \
    }
#define OPTION_LIMIT                                                                     \
    {                                                                                    \
        "limit", "N", "maximum number of rows (all)"                                     \
    }

static const struct command_option table_globals[] = {
    {"output", "FORMAT", "table (default), json or jsonl; one JSON object per run"},
    {"address", "HOST:PORT",
     "node address, or several separated by commas (SOUK_ADDRESS)"},
    {"deadline", "DURATION", "deadline of the request, including retries (10s)"},
    {"tls-authority", "FILE",
     "use TLS, trusting this CA certificate (SOUK_TLS_AUTHORITY)"},
    {"tls-certificate", "FILE",
     "client certificate for mutual TLS (SOUK_TLS_CERTIFICATE)"},
    {"tls-key", "FILE", "private key of the client certificate (SOUK_TLS_KEY)"},
    {"help", NULL, "show help for a command (-h)"},
    {"version", NULL, "print the version and exit"},
    {NULL, NULL, NULL},
};

/* clang-format off */
/* Of every command that reads rows from a file. */
#define NOTATION_OPTIONS \
    {"decimal", "MARK", "point or comma; settles numbers like 1.299"}, \
    {"date-order", "ORDER", "dmy or mdy; settles dates like 03/04/2025"}, \
    {"encoding", "NAME", "encoding, if not UTF-8, UTF-16 or Windows-1252"}
#define READER_OPTIONS \
    {"map", "FIELD=COLUMN", "read a field from this column; A|B takes B where A is blank"}, \
    {"set", "FIELD=VALUE", "give a field this value in every row"}, \
    {"ignore", "COLUMN", "leave out this column, or those of A|B"}, \
    {"replace", "FIELD:OLD=NEW", "replace one value of a field"}, \
    {"skip", "FIELD=VALUE", "skip the rows with this value"}, \
    {"time-zone", "ZONE", "zone of times without an offset (UTC)"}, \
    NOTATION_OPTIONS
#define DRY_RUN_OPTION {"dry-run", NULL, "show how the file is understood, and send nothing"}

#define IMPORT_JOB_OPTIONS \
    {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, \
    {"batch", "ROWS", "rows per message, 1 to 1000 (750)"}, \
    {"outage", "DURATION", "how long to keep reconnecting (60s)"}
#define IMPORT_OPTIONS \
    DRY_RUN_OPTION, READER_OPTIONS, \
    {"again", "NAME", "apply an already imported file again, once per NAME"}, IMPORT_JOB_OPTIONS
/* clang-format on */

#define EXPORT_OPTIONS                                                                   \
    {"format", "FORMAT", "csv or jsonl (jsonl if FILE ends in .jsonl, else csv)"},       \
    {                                                                                    \
        "restart", NULL, "start again instead of resuming an unfinished export"          \
    }

/* Of the sets: what is made up, and the stock of the SKUs that are made. */
#define SET_OPTIONS(KIND)                                                                \
    {"kind", "KIND", "view, click, cart_add, wishlist, purchase (" KIND ")"},            \
        {"end", "TIME", "synthetic timestamps end before this time (2025-01-01)"},       \
        {"step", "DURATION", "interval between synthetic timestamps"},                   \
        {"stock", "N", "opening stock of each SKU that has none (1000000)"},             \
        {"location", "LOCATION", "location of that stock; created if missing (main)"},   \
        {"no-stock", NULL, "do not create stock"},                                       \
        {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"},                \
        {"batch", "ROWS", "rows per message, 1 to 1000 (750)"},                          \
    {                                                                                    \
        "outage", "DURATION", "how long to keep reconnecting (60s)"                      \
    }

/* clang-format off */
static const struct command table_commands[] = {
    {"demo", "[ARGUMENT...]", 0, COMMAND_ARGUMENTS_MAX,
     "start a cluster with sample data and run a guided tour",
     "Runs deploy/demo without the build: starts a node on a free port, loads about 2,000 synthetic\n"
     "SKUs, runs a tour that checks every result, and stays up until Ctrl-C.\n",
     "  souk demo\n  souk demo --once               ends after the tour\n"
     "  souk demo --data FILE          with the Online Retail invoices\n",
     {{"once", NULL, "exit after the tour"}, {"data", "FILE", "load Online Retail invoices instead of synthetic data"},
      {"dir", "D", "use and keep the data directory D"}, {"nodes", "N", "3 skips scaling to six nodes, 1 also the cluster steps (6)"},
      {"events", "N", "number of synthetic events (100000)"}, {"seed", "N", "random seed of the synthetic data (1)"}}, cli_demo},
    {"demo store", "DIRECTORY", 1, 1, "write the sample data as Souk CSV files",
     "Writes locations.csv, catalog.csv, stock.csv, customers.csv and events.csv. The same seed\n"
     "gives the same bytes.\n",
     "  souk demo store /tmp/store --seed 7\n",
     {{"seed", "N", "random seed (1)"}, {"skus", "N", "approximate number of SKUs (2000)"},
      {"customers", "N", "customers (5000)"}, {"events", "N", "events (100000)"}}, cli_demo_store},
    {"outcome", "REQUEST_ID", 1, 1, "find out whether a write with a lost response was applied",
     "The outcome is final: a request that has not arrived yet will never be applied, so repeat it\n"
     "with a new --request-id. For hold create, pass the SKU of the first line.\n",
     "  souk outcome 01a22192-d331-7b39-94b9-0d8edb6a4a52 --sku MUG-RED\n"
     "  souk outcome order-7 --sku MUG-RED --request-time 2026-12-01T08:26:00Z\n",
     {{"sku", "SKU", "the SKU that the request wrote"}, {"location", "LOCATION", "the location that the request wrote"},
      {"hold", "HOLD", "the hold that the request changed"},
      {"request-time", "TIME", "time of the first attempt; required unless the id is a UUIDv7"}}, cli_outcome},
    {"status", "", 0, 0, "show nodes, shards and totals",
     "APPLIED is a shard's last log entry that is durable and visible to reads. FLUSHED is the last\n"
     "entry that a restart need not replay; it catches up within 30 seconds (setting\n"
     "persist_interval_ms). Exit 3: a node is not ready, a shard has no leader, or a shard has fewer\n"
     "responsive voters than the manifest's replication factor.\n",
     "  souk status\n  souk status -o json\n", {{NULL, NULL, NULL}}, cli_status},

    {"top", "", 0, 0, "monitor all nodes live",
     "Shows request rates and latencies by method, leaders, log and state writes, and memory, until\n"
     "Ctrl-C. COMMANDS counts all commands that a node applied, as leader or follower. -o json prints\n"
     "one sample and -o jsonl one line per sample. Percentiles have the resolution of the /metrics\n"
     "buckets. A node that does not respond within a second is marked.\n",
     "  souk top\n  souk top --once\n  souk top -o json | jq '.methods[] | {method, p99_ms}'\n",
     {{"once", NULL, "print one sample with all methods, then exit"}, {"interval", "DURATION", "time between samples (1s)"}}, cli_top},
    {"console", "", 0, 0, "serve the web console on this machine",
     "Serves the read-only console on 127.0.0.1 until Ctrl-C, and prints its address. The console\n"
     "calls the cluster with this command's --address and TLS options, so it works from another\n"
     "machine and shows only what that certificate may read.\n",
     "  souk console\n  souk console --address shop1.example:7400 --port 8080\n",
     {{"port", "N", "local port; 0 picks a free one (0)"}}, cli_console},

    {"node", "NODE", 1, 1, "show the metrics of one node",
     "Queries the node directly, at the address shown by souk cluster status. A histogram is shown as\n"
     "its count and mean.\n",
     "  souk node 2\n  souk node 2 -o json | jq '.metrics[] | select(.name == \"souk_replica_lag_entries\")'\n",
     {{NULL, NULL, NULL}}, cli_node},

    {"diff", "", 0, 0, "show what applying a manifest would change",
     "Prints the changes to the spec and the steps that the cluster would take. Changes nothing.\n"
     "Exit 0: no difference; 1: some; above 1: an error.\n",
     "  souk diff -f deploy/cluster-6.yaml\n",
     {{"file", "FILE", "the manifest, or - for stdin; also -f"}}, cli_diff},
    {"apply", "", 0, 0, "store a manifest, which the cluster then works towards",
     "A Cluster manifest lists the nodes, their zones and the replication factor. The cluster moves\n"
     "replicas and leaders while it serves. A node dropped from the list is drained, then removed.\n",
     "  souk apply -f deploy/cluster-6.yaml --wait\n",
     {{"file", "FILE", "the manifest, or - for stdin; also -f"},
      {"wait", NULL, "show progress until the cluster matches the manifest"},
      {"timeout", "DURATION", "stop waiting after this long and exit 1 (default: no limit)"}}, cli_apply},

    {"limit", "", 0, 0, "show and change cluster-wide limits", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"limit list", "", 0, 0, "show the cluster-wide limits and retention",
     "A value of 0 is the default, which the description explains.\n",
     "  souk limit list\n", {{NULL, NULL, NULL}}, cli_limit_list},
    {"limit set", "NAME VALUE", 2, 2, "change a cluster-wide limit without a restart",
     "It takes effect on every node within seconds; 0 restores the default. A retention also accepts\n"
     "a duration. Setting or shortening one deletes older data, which cannot be undone.\n",
     "  souk limit set event_retention_s 400d\n  souk limit set request_id_memory_max_bytes 4294967296\n",
     {{NULL, NULL, NULL}}, cli_limit_set},
    {"cluster", "", 0, 0, "create and manage a cluster", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"cluster init", "", 0, 0, "turn a standalone node into a cluster that others can join",
     "Data and clients are unaffected. Nodes with an empty data directory can then join at the address\n"
     "that this prints. A cluster of three nodes fails over automatically when one is lost.\n",
     "  souk cluster init\n  soukd --dir /var/lib/souk --join 127.0.0.1:7401     on each further node\n",
     {{NULL, NULL, NULL}}, cli_cluster_init},
    {"cluster finalize", "", 0, 0, "end a rolling upgrade and enable the new release's features",
     "Run it once every node has the new release. Until then any node can be rolled back, and new\n"
     "features fail with UPGRADE_PENDING. It cannot be undone. It is safe to repeat.\n",
     "  souk cluster finalize --dry-run\n  souk cluster finalize\n",
     {{"dry-run", NULL, "check that every node is ready, and change nothing"}}, cli_cluster_finalize},
    {"cluster status", "", 0, 0, "show nodes and each shard's leader and followers",
     "Same as souk status. LAG is the number of log entries by which the slowest replica is behind.\n",
     "  souk cluster status\n  souk cluster status -o json | jq '.shards[].replicas'\n", {{NULL, NULL, NULL}}, cli_status},
    {"cluster remove-node", "NODE", 1, 1, "remove a node and its replicas permanently",
     "Its replicas leave once the others form a quorum without them. To replace a node that lost its\n"
     "data directory, join a new node with an empty directory, then remove the old one.\n",
     "  souk cluster remove-node 3\n", {{"yes", NULL, "skip the confirmation, even if one replica or no majority would remain"}}, cli_cluster_remove_node},

    {"backup", "", 0, 0, "create and verify backups", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"backup create", "DIR|-", 1, 1, "back up the running cluster to a directory or to standard output",
     "The backup is one consistent cut of all shards, compressed and checksummed. Writes pause for less\n"
     "than a second. It holds all customer data, so keep it secret. Restore it with soukd --restore.\n",
     "  souk backup create /backups/$(date +%F)\n  souk backup create - | rclone rcat remote:souk/$(date +%F).souk\n",
     {{NULL, NULL, NULL}}, cli_backup_create},
    {"backup verify", "DIR|FILE|-", 1, 1, "check that a backup is complete and undamaged",
     "Reads the whole backup. It needs no server.\n",
     "  souk backup verify /backups/2026-03-01\n", {{NULL, NULL, NULL}}, cli_backup_verify},

    {"cert", "", 0, 0, "create TLS certificates for nodes and clients", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"cert authority", "DIR", 1, 1, "create a certificate authority (CA) for a cluster",
     "Writes DIR/authority.pem, which every node needs, and the signing key DIR/authority.key, which\n"
     "no node needs. If you use your own CA, a node certificate must have the DNS name peer.souk among\n"
     "its subject alternative names and allow both server and client authentication.\n",
     "  souk cert authority ./certs\n",
     {{"days", "N", "validity in days (3650)"}, {"replace", NULL, "overwrite existing files; all nodes then need new certificates"}},
     cli_cert_authority},
    {"cert node", "DIR NAME", 2, 2, "issue a node certificate from the CA in DIR",
     "Writes DIR/NAME.pem and DIR/NAME.key. The node needs both, and authority.pem. It reloads them\n"
     "every minute, so you can rotate them without a restart. With --host, the same certificate also\n"
     "serves the client port.\n",
     "  souk cert node ./certs node1 --host shop1.example,10.0.0.1\n  souk cert node ./certs node1 --replace     before it expires\n",
     {{"host", "HOST,HOST...", "host names and addresses at which clients reach the node"},
      {"days", "N", "validity in days (365)"}, {"replace", NULL, "overwrite existing files"}},
     cli_cert_node},
    {"cert client", "DIR NAME", 2, 2, "issue a client certificate from the CA in DIR",
     "For nodes that require mutual TLS: soukd --tls-client-authority DIR/authority.pem. The role\n"
     "decides which RPCs the client may call. A certificate never outlives its CA.\n",
     "  souk cert client ./certs shop --role storefront\n"
     "  souk cert client ./certs wms --role warehouse --location berlin,hamburg\n",
     {{"role", "ROLE", "storefront, warehouse, analyst or operator"},
      {"location", "ID,ID...", "the only locations at which a warehouse may change stock"},
      {"days", "N", "validity in days (365)"}, {"replace", NULL, "overwrite existing files; this does not revoke the old certificate"}},
     cli_cert_client},
    {"cert revoke", "DIR [NAME]", 1, 2, "revoke a client certificate",
     "Adds DIR/NAME.pem to the revocation list DIR/revoked.pem. Nodes read that list from\n"
     "--tls-client-crl and apply a new one without a restart, also to open connections and streams.\n"
     "Without NAME, creates an empty list if there is none.\n",
     "  souk cert revoke ./certs shop\n  souk cert revoke ./certs 4F21A0C3 --serial\n",
     {{"serial", NULL, "NAME is a serial number, as in the audit log"}}, cli_cert_revoke},

    {"shard", "", 0, 0, "inspect shards and move replicas or leadership", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"shard status", "SHARD", 1, 1, "show a shard's replicas, leader and lag",
     "HEARD means that the leader has heard from the replica recently. LAG is in log entries. Exits\n"
     "with 3 if the leader does not respond.\n",
     "  souk shard status 1\n", {{NULL, NULL, NULL}}, cli_shard_status},
    {"shard transfer", "SHARD [NODE]", 1, 2, "transfer a shard's leadership to another node",
     "Without NODE, picks the most up-to-date replica.\n",
     "  souk shard transfer 1 2\n", {{NULL, NULL, NULL}}, cli_shard_transfer},
    {"shard add-replica", "SHARD NODE", 2, 2, "add a replica of a shard on a node",
     "The replica starts as a learner and becomes a voter once it has caught up. Follow its progress\n"
     "with souk cluster status.\n",
     "  souk shard add-replica 1 3\n", {{NULL, NULL, NULL}}, cli_shard_add_replica},
    {"shard remove-replica", "SHARD NODE", 2, 2, "remove a shard's replica from a node",
     "The replica serves until the others form a quorum without it. The node then deletes its data and\n"
     "forwards requests. A node without a replica of a customer shard lacks that shard's popularity\n"
     "counts, so its recommendations are incomplete.\n",
     "  souk shard remove-replica 1 3\n", {{"yes", NULL, "skip the confirmation, even if one replica or no majority would remain"}}, cli_shard_remove_replica},
    {"shard split", "SHARD", 1, 1, "split a customer shard in two, while it is online",
     "Two new shards on the same nodes take over its keys; requests for them wait meanwhile. Every\n"
     "replica must be up. It cannot be undone. With a manifest, raise shards.customer instead.\n",
     "  souk shard split 5\n", {{NULL, NULL, NULL}}, cli_shard_split},
    {"shard verify", "SHARD", 1, 1, "check that a shard's replicas are identical, while it is online",
     "Exits with 0 if all replicas respond with the same digest, otherwise with 3. Each replica scans\n"
     "its whole state once.\n",
     "  souk shard verify 1\n", {{NULL, NULL, NULL}}, cli_shard_verify},

    {"stock", "", 0, 0, "read and change stock levels", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"stock get", "SKU [LOCATION]", 1, 2, "show the stock levels of one SKU",
     "available = on_hand - held - committed - damaged - quality_control - safety_stock\n",
     "  souk stock get MUG-RED\n  souk stock get MUG-RED berlin -o json\n",
     {{"channel", "CHANNEL", "show availability for this sales channel"}}, cli_stock_get},
    {"stock list", "", 0, 0, "list stock levels", NULL,
     "  souk stock list --limit 20\n  souk stock list --location berlin\n  souk stock list --sku MUG-RED\n  souk stock list -o jsonl > levels.jsonl\n",
     {{"sku", "SKU", "only this SKU"}, {"location", "LOCATION", "only this location"}, OPTION_LIMIT}, cli_stock_list},
    {"stock check", "SKU[:QTY][@LOCATION]...", 1, COMMAND_ARGUMENTS_MAX, "check availability without reserving",
     "Applies the rules of hold create: a single location must have the whole quantity of a line.\n"
     "Reports the location with the most units or, with --near, the nearest that has enough. Exits\n"
     "with 0 if every line is available, otherwise with 1.\n",
     "  souk stock check MUG-RED:2 TEA-GREEN\n"
     "  souk stock check MUG-RED:2 --channel web --location berlin,hamburg\n"
     "  souk stock check MUG-RED:2 --near 52.52,13.40 -o json | jq .all_available\n",
     {{"location", "LOCATION,...", "consider only these locations"}, {"channel", "CHANNEL", "count the stock available to this sales channel"},
      {"near", "LATITUDE,LONGITUDE", "in degrees; pick the nearest location that has enough"},
      {"backorder", NULL, "count the backorder limit as available"}}, cli_stock_check},
    {"stock adjust", "SKU LOCATION QUANTITY", 3, 3, "add or subtract units",
     "QUANTITY is signed: +5 adds and -2 subtracts. A bucket cannot become negative.\n",
     "  souk stock adjust MUG-RED berlin +12 --reason receipt --reference PO-771\n"
     "  souk stock adjust MUG-RED berlin -1 --reason damage\n",
     {{"reason", "REASON", "receipt sale return damage loss found count correction"},
      {"bucket", "BUCKET", "on_hand (default), damaged, quality_control, incoming, safety_stock, backorder_limit"},
      OPTION_OCCURRED, OPTIONS_TRACE, OPTION_REFERENCE, OPTION_REQUEST_ID}, cli_stock_adjust},
    {"stock batch", "FILE|-", 1, 1, "apply independent adjustments from a file",
     "Reads CSV with a header, or JSON Lines. Required columns: sku_id, location_id, delta. Optional:\n"
     "bucket, reason, reference, time, request_id, request_time. For a continuous feed use souk stock\n"
     "stream, which deduplicates and resumes by row number.\n",
     "  souk stock batch receipts.csv\n"
     "  echo '{\"sku_id\": \"MUG-RED\", \"location_id\": \"berlin\", \"delta\": 5}' | souk stock batch -\n",
     {READER_OPTIONS}, cli_stock_batch},
    {"stock set", "SKU LOCATION [ON-HAND]", 2, 3, "set absolute stock values",
     "Without ON-HAND, writes only the buckets given as options.\n",
     "  souk stock set MUG-RED berlin 40 --reason count\n"
     "  souk stock set MUG-RED berlin 40 --expect 41      only if it is 41 now\n"
     "  souk stock set MUG-RED berlin --safety-stock 2\n",
     {{"expect", "N", "fail unless on_hand is currently N"}, {"etag", "ETAG", "fail unless the current etag matches"},
      {"safety-stock", "N", "buffer that holds cannot reserve"}, {"backorder-limit", "N", "units that may be reserved beyond the stock"},
      {"damaged", "N", "damaged units; subtracted from available even if they exceed on_hand"},
      {"quality-control", "N", "units on hand that are being inspected"},
      {"incoming", "N", "units expected but not yet received"},
      {"reason", "REASON", "count, correction, ..."}, OPTION_OCCURRED, OPTION_REFERENCE, OPTION_REQUEST_ID}, cli_stock_set},
    {"stock move", "SKU QUANTITY FROM TO", 4, 4, "move units between locations or buckets",
     "FROM and TO are LOCATION or LOCATION/BUCKET. BUCKET is on_hand (sound units, the default),\n"
     "damaged, quality_control or incoming. Both sides change atomically, in one movement. Held and\n"
     "committed units cannot move, except into damaged or quality_control at the same location.\n",
     "  souk stock move MUG-RED 5 berlin hamburg                   transfer at once\n"
     "  souk stock move MUG-RED 5 berlin hamburg/incoming          ship\n"
     "  souk stock move MUG-RED 5 hamburg/incoming hamburg         receive\n"
     "  souk stock move MUG-RED 1 berlin berlin/damaged --reason damage\n",
     {{"reason", "REASON", "receipt sale return damage loss found count correction"},
      OPTION_REFERENCE, OPTION_REQUEST_ID}, cli_stock_move},
    {"stock allot", "SKU LOCATION CHANNEL=UNITS|PERCENT%...", 3, 18, "set aside units for sales channels",
     "A hold through a channel takes from that channel's allotment, then from the common units. Other\n"
     "holds take only common units. A percentage applies to available units and later receipts,\n"
     "rounded down. Naming a channel again resets its allotment and =0 removes it; other channels keep\n"
     "theirs.\n",
     "  souk stock allot MUG-RED berlin web=20 store=30%\n"
     "  souk hold create MUG-RED:2@berlin --channel web\n"
     "  souk stock get MUG-RED --channel web\n  souk stock allot MUG-RED berlin web=0\n",
     {{"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_stock_allot},
    {"stock movements", "[SKU [LOCATION]]", 0, 2, "list movements from the ledger",
     "Lists one SKU's movements newest first, or all movements shard by shard in log order. Times are\n"
     "log times in UTC; --since is inclusive and --until exclusive.\n",
     "  souk stock movements MUG-RED --limit 10\n"
     "  souk stock movements --reference PO-771\n"
     "  souk stock movements --location berlin --since 2026-11-01 --until 2026-12-01 -o jsonl\n",
     {{"location", "LOCATION", "only movements at this location"}, {"since", "TIME", "at this time or later"},
      {"until", "TIME", "before this time"}, {"reference", "TEXT", "with exactly this reference"},
      {"lot", "LOT", "of this lot"}, {"serial", "SERIAL", "of the unit with this serial number"},
      {"deleted", NULL, "include deleted SKUs with this id; oldest first"}, OPTION_LIMIT},
     cli_stock_movements},
    {"stock forecast", "[SKU]", 0, 1, "forecast demand and suggest what to reorder",
     "Learns daily demand from the sales and committed holds in the ledger, up to yesterday (UTC).\n"
     "COVER is the days that the available units will last. REORDER brings available plus incoming\n"
     "units up to TARGET. Without SKU, forecasts every SKU, with one request each.\n",
     "  souk stock forecast MUG-RED --lead-days 14\n"
     "  souk stock forecast --location berlin --review-days 7 --reorder\n",
     {{"location", "LOCATION", "only this location"}, {"lead-days", "N", "days from order to receipt (default 7)"},
      {"review-days", "N", "days until you can order again (default 0)"},
      {"service-level", "P", "probability of not running out (default 0.95)"},
      {"history-days", "N", "days to learn from (default 180)"}, {"reorder", NULL, "only levels that need an order"}},
     cli_stock_forecast},
    {"stock count", "", 0, 0, "run a cycle count while the location keeps selling",
     "Starting a count records on_hand as the baseline. Closing it posts the differences from that\n"
     "baseline, so sales and receipts during the count are preserved. A location can have one open\n"
     "count.\n",
     "  souk stock count start INV-26 berlin\n  souk stock count submit INV-26 MUG-RED=11 TEA-GREEN=0\n"
     "  souk stock count close INV-26\n  souk stock movements --reference INV-26\n",
     {{NULL, NULL, NULL}}, NULL},
    {"stock count start", "COUNT LOCATION", 2, 2, "start a count at a location", NULL,
     "  souk stock count start INV-26 berlin\n"
     "  souk stock count start INV-26 berlin --at-submit     baseline taken at each submit\n",
     {{"at-submit", NULL, "take each SKU's baseline when its count is submitted"}, OPTION_REQUEST_ID}, cli_stock_count_start},
    {"stock count submit", "COUNT [SKU=UNITS...]", 1, COMMAND_ARGUMENTS_MAX, "submit counted quantities",
     "Pass SKU=UNITS arguments, or --file with SKU,UNITS lines (the header sku_id,counted is\n"
     "optional). Submitting a SKU again replaces its count. SKUs that are never submitted are\n"
     "unchanged.\n",
     "  souk stock count submit INV-26 MUG-RED=11 TEA-GREEN=0\n"
     "  souk stock count submit INV-26 --file counted.csv\n",
     {{"file", "FILE|-", "lines of SKU,UNITS; - is stdin"}, OPTION_REQUEST_ID, READER_OPTIONS}, cli_stock_count_submit},
    {"stock count get", "COUNT", 1, 1, "show a count's progress and the differences it would post",
     "Lists up to 1,000 SKUs that differ from the baseline, so that you can recount before closing.\n",
     "  souk stock count get INV-26\n", {{NULL, NULL, NULL}}, cli_stock_count_get},
    {"stock count close", "COUNT", 1, 1, "close a count and post its differences", NULL,
     "  souk stock count close INV-26\n  souk stock count close INV-26 --discard    post nothing\n",
     {{"discard", NULL, "discard the count without posting"}, OPTION_REQUEST_ID}, cli_stock_count_close},
    {"stock audit", "", 0, 0, "recompute every level from the ledger",
     "Reads every level, sums its movements up to the same log position on the client, and compares\n"
     "each bucket. Writes can continue meanwhile. Prints the differences and exits with 3 if there are\n"
     "any.\n",
     "  souk stock audit\n  souk stock audit -o json | jq .drift\n",
     {{"truncated", NULL, "old movements were deleted; implied while ledger_retention_s is set"}}, cli_stock_audit},

    {"stock stream", "FILE|-", 1, 1, "stream a warehouse system's updates, exactly once",
     "Reads CSV with a header. Required columns: sku_id, location_id, and delta (a change) or quantity\n"
     "(an absolute value). Optional: bucket, reason, reference, time (UTC). A row's number is its\n"
     "sequence number, so running the command again, even after a crash, resumes where it stopped. A\n"
     "quantity older than the source's last update of that level is skipped.\n"
     "\n"
     "Rejected rows go to the rejects file. Fix them there and stream that file under a new --source.\n"
     "A different file under an existing source is rejected, because its rows would be mistaken for\n"
     "duplicates.\n",
     "  souk stock stream movements.csv --source wms-berlin\n"
     "  souk stock stream movements.csv --source wms-berlin --follow     as the file grows, until Ctrl-C\n"
     "  journal | souk stock stream - --source till-4 --stop-on-error\n"
     "  souk stock stream movements.csv.rejects.csv --source wms-berlin-mended-1\n"
     "  souk stock stream all-again.csv --source wms-berlin --epoch 2    restart numbering after a restore\n",
     {{"source", "ID", "id of the sending system (required)"}, {"follow", NULL, "keep reading as the file grows"},
      {"epoch", "N", "raise it to restart row numbering at 1 (1)"},
      {"on-missing", "RULE", "for an unknown SKU: refuse (default), skip, create (as a draft)"},
      {"stop-on-error", NULL, "stop at the first rejected row; much slower"},
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, {"batch", "ROWS", "rows per message, 1 to 1000 (500; 50 with --stop-on-error)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, DRY_RUN_OPTION, READER_OPTIONS}, cli_stock_stream},

    {"stock watch", "[SKU...]", 0, COMMAND_ARGUMENTS_MAX, "stream current levels, then every change",
     "Watches the given SKUs, or all, until Ctrl-C, and resumes automatically after a lost connection.\n"
     "On exit it prints a token; pass it to --token to resume later, on any node, without gaps.\n",
     "  souk stock watch\n  souk stock watch MUG-RED TEA-GREEN --location berlin\n"
     "  souk stock watch --changes-only --alerts low_stock,back_in_stock --low-stock 3\n"
     "  souk stock watch --token TOKEN -o jsonl >> changes.jsonl\n",
     {{"location", "LOCATION,...", "only these locations"}, {"token", "TOKEN", "resume after this token and skip the initial snapshot"},
      {"changes-only", NULL, "skip the initial snapshot"},
      {"alerts", "ALERT,...", "only changes with these alerts: low_stock reorder_point back_in_stock shortfall hold_expired"},
      {"low-stock", "N", "raise low_stock when available falls to N (0)"},
      {"reorder-point", "N", "raise reorder_point when available + incoming falls to N"},
      {"limit", "N", "exit after N changes"}, {"outage", "DURATION", "how long to keep reconnecting (60s)"}}, cli_stock_watch},

    {"hold", "", 0, 0, "reserve stock and take the reservation through checkout",
     "held -> committed -> fulfilled; held -> released | expired; committed -> cancelled\n", NULL,
     {{NULL, NULL, NULL}}, NULL},
    {"hold create", "SKU[:QTY][@LOCATION]...", 1, 200, "reserve units until a TTL expires",
     "Reserves all lines or none, unless --best-effort is given. A line without a location uses the\n"
     "one with the most units available or, with --near, the nearest that has enough. If a SKU id ends\n"
     "in ':digits', add an explicit quantity such as ':1'.\n",
     "  souk hold create MUG-RED:2 --owner cart-19 --ttl 15m\n"
     "  souk hold create MUG-RED:3 --owner cart-19 --replaces HOLD      the cart has changed\n"
     "  souk hold create MUG-RED:2@berlin TEA-GREEN -o json\n"
     "  souk hold create MUG-RED:2 --near 52.52,13.40\n",
     {{"owner", "OWNER", "owner of the hold, such as a cart or customer id"}, {"ttl", "DURATION", "time until the hold expires (15m)"},
      {"best-effort", NULL, "reserve what is available, at least one unit"},
      {"backorder", NULL, "count the backorder limit as available"}, {"channel", "CHANNEL", "sales channel whose allotment may be used"},
      {"near", "LATITUDE,LONGITUDE", "delivery point in degrees; pick the nearest location"},
      {"split", NULL, "let a line draw on several locations if no single one has enough"},
      {"substitutes", "N", "if stock is short, suggest N similar SKUs that are in stock"},
      {"replaces", "HOLD,...", "atomically replace these holds of the same owner"},
      OPTION_REFERENCE, OPTION_REQUEST_ID}, cli_hold_create},
    {"hold get", "HOLD", 1, 1, "show one hold", NULL, "  souk hold get HOLD\n", {{NULL, NULL, NULL}}, cli_hold_get},
    {"hold list", "", 0, 0, "list the holds of an owner",
     "Lists held and committed holds unless --state is given. Ended holds are kept for up to 24 hours.\n",
     "  souk hold list --owner cart-19\n  souk hold list --owner cart-19 --state expired,released\n",
     {{"owner", "OWNER", "owner of the holds (required)"},
      {"state", "STATE,...", "all, or some of held committed fulfilled released expired cancelled (held,committed)"},
      OPTION_LIMIT}, cli_hold_list},
    {"hold commit", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX,
     "mark a hold as sold, so that it no longer expires",
     "If lines are given, only those are sold and the rest of the hold is released.\n",
     "  souk hold commit HOLD\n  souk hold commit HOLD MUG-RED:1\n"
     "  souk hold commit HOLD --retake      payment arrived after the expiry\n",
     {{"retake", NULL, "if the hold has expired, reserve its units again if they are available"},
      {"require-stock", NULL, "fail if reserved units are no longer on hand"},
      OPTION_REQUEST_ID},
     cli_hold_commit},
    {"hold release", "HOLD", 1, 1, "release a hold, making its units available", NULL, "  souk hold release HOLD\n",
     {OPTION_REQUEST_ID}, cli_hold_release},
    {"hold extend", "HOLD [TTL]", 1, 2, "extend a hold; the TTL counts from now", NULL,
     "  souk hold extend HOLD --ttl 30m\n  souk hold extend HOLD 30m\n",
     {{"ttl", "DURATION", "alternative to the TTL argument; one of them is required"}, OPTION_REQUEST_ID}, cli_hold_extend},
    {"hold fulfil", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "ship a committed hold, or part of it",
     "Removes the given units from on_hand, or all open ones. If a line is short or backordered,\n"
     "nothing ships.\n",
     "  souk hold fulfil HOLD\n  souk hold fulfil HOLD MUG-RED:1\n  souk hold fulfil HOLD PHONE:2 --serials A17,A18\n",
     {{"deducted", NULL, "another system has already taken the units out of on_hand"}, OPTIONS_TRACE, OPTION_REQUEST_ID}, cli_hold_fulfil},
    {"hold cancel", "HOLD [SKU[:QTY][@LOCATION]...]", 1, 1 + SOUK_HOLD_LINES_MAX, "cancel a committed hold, or part of it",
     "Makes the given units available again, or all that have not shipped.\n",
     "  souk hold cancel HOLD\n  souk hold cancel HOLD MUG-RED:1\n", {OPTION_REQUEST_ID}, cli_hold_cancel},
    {"hold edit", "HOLD add|remove SKU[:QTY][@LOCATION]...", 3, 1 + SOUK_HOLD_LINES_MAX, "add units to a committed hold and remove others",
     "All of the edit happens, or none. To change a hold that is not committed yet, use\n"
     "souk hold create --replaces.\n",
     "  souk hold edit HOLD remove MUG-RED:1 add MUG-BLUE:1\n",
     {{"near", "LATITUDE,LONGITUDE", "delivery point in degrees; pick the nearest location"}, OPTION_REQUEST_ID}, cli_hold_edit},
    {"hold return", "HOLD SKU[:QTY][@LOCATION]...", 2, 1 + SOUK_HOLD_LINES_MAX, "take shipped units back into stock",
     "An order cannot take back more than it shipped. LOCATION is the one that shipped the units.\n",
     "  souk hold return HOLD MUG-RED:1\n  souk hold return HOLD MUG-RED:1 --damaged --to hamburg\n",
     {{"damaged", NULL, "the units are not sellable"}, {"to", "LOCATION", "where they arrive (where they shipped from)"},
      OPTIONS_TRACE, OPTION_REQUEST_ID}, cli_hold_return},
    {"hold merge", "HOLD OTHER", 2, 2, "move all lines of OTHER into HOLD",
     "Both must be held, through the same channel. The units stay reserved, and OTHER ends as released.\n",
     "  souk hold merge HOLD OTHER\n", {OPTION_REQUEST_ID}, cli_hold_merge},
    {"hold watch", "[HOLD...]", 0, COMMAND_ARGUMENTS_MAX, "stream current holds, then every change",
     "Watches the given holds, an owner's holds, or all, until Ctrl-C. Changes are created, extended,\n"
     "committed, fulfilled, released, expired, cancelled, partly_fulfilled, edited, returned and\n"
     "merged. The watch resumes automatically after a lost connection. On exit it prints a token;\n"
     "pass it to --token to resume later without gaps.\n",
     "  souk hold watch\n  souk hold watch --owner cart-19\n  souk hold watch HOLD --limit 1     wait for its next change\n"
     "  souk hold watch --token TOKEN -o jsonl >> holds.jsonl\n",
     {{"owner", "OWNER", "only this owner's holds"}, {"token", "TOKEN", "resume after this token and skip the initial snapshot"},
      {"changes-only", NULL, "skip the initial snapshot"}, {"limit", "N", "exit after N changes"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}}, cli_hold_watch},

    {"hold stream", "FILE|-", 1, 1, "create many holds over one stream",
     "Creates one hold per row of a CSV file with a header, or of JSON Lines. The column lines is\n"
     "required and has the arguments of souk hold create, separated by spaces. Optional: owner, ttl,\n"
     "reference, channel, near, best_effort and backorder (yes or no), request_id, request_time.\n"
     "Results name their row and may arrive in any order; a rejected row does not stop the others.\n"
     "Rows with a request_id (and a request_time, unless the id is a UUIDv7) are idempotent.\n",
     "  souk hold stream carts.csv\n"
     "  tail -f carts.jsonl | souk hold stream - -o jsonl\n"
     "  echo '{\"lines\": \"MUG-RED:2 TEA-GREEN\", \"owner\": \"cart-19\"}' | souk hold stream -\n",
     {{"window", "N", "holds in flight, 1 to 1024 (512)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, READER_OPTIONS}, cli_hold_stream},
    {"hold batch", "FILE|-", 1, 1, "create many holds in batches of up to 1000",
     "Reads the same rows as souk hold stream. Results are in row order.\n",
     "  souk hold batch carts.csv -o json | jq .held\n", {READER_OPTIONS}, cli_hold_batch},

    {"rec", "[CUSTOMER]", 0, 1, "recommend in-stock SKUs for a customer or session",
     "Computes recommendations from live histories and checks each item against current stock. Every\n"
     "item has a reason with the number of customers, sessions or attributes that support it.\n"
     "\n"
     "PLACEMENT is for-you (a blend; the default for only a customer or visitor), session (what\n"
     "followed in similar sessions; the default otherwise), also-bought, bought-together or similar\n"
     "(for the --seed items), buy-again or recently-viewed (for the customer), trending, or new. If a\n"
     "placement finds too few items, fallbacks fill the list and are labelled.\n"
     "\n"
     "FILTER example: price < 20 AND (attributes.colour = \"red\" OR brand = acme) AND NOT name:mug\n"
     "Fields: sku_id product_id name brand category price price.currency options.NAME attributes.NAME\n"
     "Comparators: = != < <= > >= and : (contains; field:* tests presence)\n"
     "OR binds tighter than AND. Text comparison is case-sensitive.\n",
     "  souk rec C-00017                                  for this customer\n"
     "  souk rec --session MUG-RED,TEA-GREEN --count 5    after these clicks\n"
     "  souk rec --placement also-bought --seed MUG-RED   on a product page\n"
     "  souk rec --placement trending --filter 'price < 10' --diversity brand:2\n"
     "  souk rec C-00017 --explain                        with sources, seeds and stages\n"
     "  souk rec explain ANSWER                           explain an earlier response by its id\n"
     "  souk rec C-00017 -o json | jq '.items[].reasons'\n",
     {{"placement", "PLACEMENT", "kind of recommendation (for-you or session)"}, {"customer", "CUSTOMER", "alternative to the CUSTOMER argument"},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie"}, {"session", "SKU,SKU...", "the session so far, oldest first, up to " REC_TEXT(REC_IDS_MAX)},
      {"seed", "SKU,SKU...", "context items (ids, aliases or GTINs), such as a product page, up to " REC_TEXT(REC_SEEDS_MAX)}, {"filter", "FILTER", "only items that match"},
      {"diversity", "FIELD:N", "at most N items of one brand, category, product_id, options.NAME or attribute"}, {"count", "N", "items, 1 to " REC_TEXT(REC_ITEMS_MAX) " (10)"},
      {"cart", "SKU,SKU...", "SKUs to exclude; the seeds of bought-together if there are no others"}, {"location", "LOCATION,...", "require stock at these locations and prefer their trends (all)"},
      {"stock", "MODE", "verified (default), indexed, none"}, {"min-quantity", "N", "units required at a single location (1); the table shows the total"},
      {"channel", "CHANNEL", "count the stock available to this sales channel"},
      {"backorder", NULL, "count the backorder limit as available"},
      {"budget", "DURATION", "return partial results after this time, such as 50ms (80% of --deadline)"},
      {"exclude-seen", NULL, "exclude the session's items"},
      {"exclude-purchased", NULL, "exclude what the customer has bought"},
      {"separate-variants", NULL, "treat each variant as a product (default: distinct products first)"},
      {"exclude-current", NULL, "exclude the current item (the default with --session or --seed)"},
      {"include-current", NULL, "with --session or --seed, allow the current item"},
      {"no-personalization", NULL, "ignore the customer's own history"},
      {"explain", NULL, "also print how the response was computed"}}, cli_rec},
    {"rec rank", "SKU,SKU...", 1, COMMAND_ARGUMENTS_MAX, "rank given SKUs for a customer or session",
     "Up to " REC_TEXT(REC_RANK_MAX) " SKUs, separated by commas or spaces. Sellable SKUs come first. In each\n"
     "part, SKUs without evidence come last, in the order given. For a customer whose id is 'rank',\n"
     "use souk rec --customer rank.\n",
     "  souk rec rank MUG-RED,TEA-GREEN,POT-BLUE --customer C-00017\n"
     "  souk rec rank MUG-RED TEA-GREEN --seed POT-BLUE --placement also-bought\n",
     {{"placement", "PLACEMENT", "placement to rank by (for-you); see souk rec --help"}, {"customer", "CUSTOMER", "customer to rank for"},
      {"visitor", "VISITOR", "anonymous visitor id, such as a cookie"}, {"session", "SKU,SKU...", "the session so far, oldest first, up to " REC_TEXT(REC_IDS_MAX)},
      {"seed", "SKU,SKU...", "context items, such as a product page, up to " REC_TEXT(REC_SEEDS_MAX)}, {"location", "LOCATION,...", "require stock at these locations and prefer their trends (all)"},
      {"stock", "MODE", "verified (default), indexed, none"}, {"min-quantity", "N", "units required at a single location (1); the table shows the total"},
      {"channel", "CHANNEL", "count the stock available to this sales channel"},
      {"backorder", NULL, "count the backorder limit as available"},
      {"budget", "DURATION", "return partial results after this time, such as 50ms (80% of --deadline)"},
      {"no-personalization", NULL, "ignore the customer's own history"}}, cli_rec_rank},
    {"rec explain", "ANSWER", 1, 1, "explain how a recent recommendation was computed",
     "Shows the seeds, the sources that ran, the candidates that were dropped and why, and the time of\n"
     "each stage. A node keeps only its latest responses (setting answers_kept).\n"
     "\n"
     "Stages: context (consent and history), tokens (attributes of the seeds), search (candidate\n"
     "sources on all shards), merge, rank (stock, filter and diversity), catalogue (the last fallback:\n"
     "anything in stock). Only stages that ran are listed.\n",
     "  souk rec C-00017 -o json | jq -r .answer_id\n  souk rec explain 01a21fe9-f81a-7237-9614-18295108f9d7\n",
     {{NULL, NULL, NULL}}, cli_rec_explain},

    {"sku", "", 0, 0, "manage the SKU catalogue", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"sku get", "SKU...", 1, COMMAND_ARGUMENTS_MAX, "show one or more SKUs", NULL, "  souk sku get MUG-RED\n",
     {{NULL, NULL, NULL}}, cli_sku_get},
    {"sku list", "", 0, 0, "list all SKUs", NULL, "  souk sku list --limit 20\n  souk sku list -o jsonl > skus.jsonl\n",
     {OPTION_LIMIT}, cli_sku_list},
    {"sku put", "SKU [NAME=VALUE...]", 1, 65, "create a SKU or update the given fields",
     "NAME=VALUE sets an attribute. Fields that are not given keep their values. Attributes are\n"
     "replaced as a set, so give all of them or none.\n",
     "  souk sku put MUG-RED colour=red size=small\n"
     "  souk sku put MUG-RED --name 'Red mug' --price '7.90 EUR' --category Home/Kitchen/Mugs\n"
     "  souk sku put MUG-RED --gtins 4006381333931 --aliases OLD-7,supplier:19\n"
     "  souk sku put MUG-RED --state retired\n",
     {{"name", "TEXT", "display name"}, {"price", "AMOUNT", "'7.90 EUR'"}, {"brand", "TEXT", "brand name"},
      {"category", "A/B/C", "category path, root first"}, {"state", "STATE", "draft, active, retired"},
      {"product", "PRODUCT", "product of which this SKU is a variant"}, {"cost", "AMOUNT", "purchase cost"},
      {"unit", "UNIT", "piece, kg"}, {"unit-exponent", "N", "quantities count 10^-N units (0)"},
      {"gtins", "GTIN,...", "GTINs; replaces the list"}, {"aliases", "ID,...", "alternative ids; replaces the list"},
      {"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_sku_put},
    {"sku tracking", "SKU [tracked|untracked]", 1, 2, "show or set whether a SKU has stock",
     "An untracked SKU, such as a download or a service, has no levels and is always available.\n",
     "  souk sku tracking GIFT-CARD untracked\n", {OPTION_REQUEST_ID}, cli_sku_tracking},
    {"sku resolve", "IDENTIFIER", 1, 1, "find a SKU by id, GTIN or alias",
     "A GTIN matches in any of its lengths. An identifier that a SKU no longer lists still resolves to\n"
     "it, marked as retired, and is never reassigned.\n",
     "  souk sku resolve 4006381333931\n  souk sku resolve OLD-7 -o json\n", {{NULL, NULL, NULL}}, cli_sku_resolve},
    {"sku stream", "FILE|-", 1, 1, "stream another system's catalogue changes, exactly once",
     "Reads CSV with the columns of souk import catalog; only sku_id is required. Fields without a\n"
     "column, and an empty name or state, are unchanged. A row with yes in the column 'deleted'\n"
     "deletes its SKU. As in souk stock stream, a row's number is its sequence number, so running the\n"
     "command again resumes where it stopped.\n",
     "  souk sku stream changes.csv --source erp\n"
     "  souk sku stream changes.csv --source erp --follow     as the file grows, until Ctrl-C\n",
     {{"source", "ID", "id of the sending system (required)"}, {"follow", NULL, "keep reading as the file grows"},
      {"epoch", "N", "raise it to restart row numbering at 1 (1)"},
      {"on-missing", "RULE", "for deleting an unknown SKU: refuse (default), skip"},
      {"stop-on-error", NULL, "stop at the first rejected row; much slower"},
      {"rejects", "FILE", "file for rejected rows (FILE.rejects.csv)"}, {"batch", "ROWS", "rows per message, 1 to 1000 (500; 50 with --stop-on-error)"},
      {"outage", "DURATION", "how long to keep reconnecting (60s)"}, DRY_RUN_OPTION, READER_OPTIONS}, cli_sku_stream},
    {"sku delete", "SKU", 1, 1, "delete a SKU that has neither stock nor holds", NULL, "  souk sku delete MUG-RED\n",
     {{"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_sku_delete},

    {"sku generate", "PRODUCT [NAME=VALUE...]", 1, 65, "create a SKU for every combination of a product's axes",
     "Existing SKUs are unchanged, so after adding a value to an axis this creates only the missing\n"
     "ones. Colliding ids are detected before anything is written. In --code, {product} is the product\n"
     "id, {size} the value of that axis and {size:2} its first two characters; the default joins the\n"
     "product id and all values with '-'. Options and NAME=VALUE attributes apply to every new SKU.\n",
     "  souk product put SHIRT size=S,M,L colour=red,blue --name Shirt\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR' --dry-run\n"
     "  souk sku generate SHIRT --code '{product}-{size}-{colour:3}' --price '19.90 EUR'\n",
     {{"code", "TEMPLATE", "template of the SKU ids"}, {"dry-run", NULL, "show the SKUs without creating them"},
      {"price", "AMOUNT", "'7.90 EUR'"}, {"cost", "AMOUNT", "purchase cost"}, {"brand", "TEXT", "default: the product's"},
      {"category", "A/B/C", "default: the product's"}, {"state", "STATE", "draft, active (default), retired"},
      {"unit", "UNIT", "piece, kg"}, {"unit-exponent", "N", "quantities count 10^-N units (0)"}, OPTION_REQUEST_ID}, cli_sku_generate},

    {"product", "", 0, 0, "manage products, which group variant SKUs",
     "A product has option axes such as size and colour; souk sku generate creates its SKUs.\n", NULL, {{NULL, NULL, NULL}}, NULL},
    {"product get", "PRODUCT", 1, 1, "show one product", NULL, "  souk product get SHIRT\n", {{NULL, NULL, NULL}}, cli_product_get},
    {"product list", "", 0, 0, "list all products", NULL, "  souk product list --limit 20\n", {OPTION_LIMIT}, cli_product_list},
    {"product put", "PRODUCT [AXIS=VALUE,...]...", 1, 17, "create a product or update the given fields",
     "Fields that are not given keep their values. Axes are replaced as a set, so give all of them or\n"
     "none. Existing SKUs are unchanged.\n",
     "  souk product put SHIRT size=S,M,L 'colour=red,off white' --name Shirt --category Clothes/Shirts\n"
     "  souk product put SHIRT --brand Acme\n",
     {{"name", "TEXT", "display name"}, {"brand", "TEXT", "brand name"}, {"category", "A/B/C", "category path, root first"},
      {"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_product_put},
    {"product delete", "PRODUCT", 1, 1, "delete a product and keep its SKUs", NULL, "  souk product delete SHIRT\n",
     {{"etag", "ETAG", "fail unless the current etag matches"}, OPTION_REQUEST_ID}, cli_product_delete},

    {"location", "", 0, 0, "manage warehouses and stores", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"location get", "LOCATION", 1, 1, "show one location", NULL, "  souk location get berlin\n", {{NULL, NULL, NULL}}, cli_location_get},
    {"location list", "", 0, 0, "list all locations", NULL, "  souk location list\n", {OPTION_LIMIT}, cli_location_list},
    {"location put", "LOCATION", 1, 1, "create a location or update the given fields",
     "A location's stock is sold through the channels it lists, or through all if it lists none.\n"
     "Coordinates are decimal degrees and are used by --near.\n",
     "  souk location put berlin --name 'Berlin, Torstr.' --type store --time-zone Europe/Berlin\n"
     "  souk location put berlin --latitude 52.5298 --longitude 13.4014 --channels web,store\n",
     {{"name", "TEXT", "display name"}, {"type", "TYPE", "warehouse (default), store, supplier, transit"},
      {"place", "TEXT", "postal address"}, {"latitude", "DEGREES", "north of the equator, -90 to 90"},
      {"longitude", "DEGREES", "east of Greenwich, -180 to 180"}, {"time-zone", "ZONE", "Europe/Berlin"},
      {"channels", "NAME,NAME...", "sales channels served; '' means all"}, {"etag", "ETAG", "fail unless the current etag matches"},
      OPTION_REQUEST_ID}, cli_location_put},

    {"customer", "", 0, 0, "manage customer profiles, consent and erasure", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"customer get", "CUSTOMER", 1, 1, "show one customer", NULL, "  souk customer get C-00017\n", {{NULL, NULL, NULL}}, cli_customer_get},
    {"customer put", "CUSTOMER [NAME=VALUE...]", 1, 65, "create or replace a customer profile",
     "Attributes are replaced as a set. Consent is unchanged unless an option sets it. --consent\n"
     "grants both purposes, except one that another option withdraws.\n",
     "  souk customer put C-00017 country=DE club=gold\n  souk customer put C-00017 --no-evidence\n",
     {{"no-personalization", NULL, "withdraw consent to personalized recommendations"}, {"no-evidence", NULL, "withdraw consent to use the history as evidence for others"},
      {"consent", NULL, "grant consent to both"},
      OPTION_REQUEST_ID}, cli_customer_put},
    {"customer consent", "CUSTOMER personalization|evidence granted|withdrawn", 3, 3, "change one purpose of a customer's consent",
     "The attributes and the other purpose stay as they are.\n",
     "  souk customer consent C-00017 evidence withdrawn\n", {OPTION_REQUEST_ID}, cli_customer_consent},
    {"customer insights", "ID...", 1, 200, "show spend, favourites, churn risk and lifetime value",
     "Computed from the customer's events on every call. Churn risk is the probability of no purchase\n"
     "within the horizon, and EXPECTED is the spend within it. LIFETIME VALUE covers 365 days.\n",
     "  souk customer insights C-00017\n  souk customer insights C-00017 C-00018 --horizon-days 30 -o jsonl\n",
     {{"visitor", NULL, "the ids are visitor ids"}, {"horizon-days", "N", "days ahead to predict (default 90)"},
      {"as-of", "TIME", "ignore later events, and predict from this RFC 3339 time (default now)"}},
     cli_customer_insights},
    {"customer export", "ID", 1, 1, "export everything stored for a customer or visitor",
     "Prints the profile, then every event, most recently recorded first. -o jsonl streams any amount\n"
     "of data: {customer, event_count}, then one event per line. The other formats buffer it all.\n",
     "  souk customer export C-00017\n  souk customer export C-00017 -o jsonl > C-00017.jsonl\n"
     "  souk customer export cookie-88 --visitor -o json\n",
     {{"visitor", NULL, "ID is a visitor id"}}, cli_customer_export},
    {"customer erase", "ID", 1, 1, "erase a customer or visitor permanently",
     "Deletes the profile, consent and events, and removes their effect on all recommendations. Prints\n"
     "a proof: shard, log index and time, what was removed, and which nodes confirmed. Erasing an\n"
     "unknown id succeeds and removes nothing. Export first if you need a copy, and stop sending\n"
     "events for the id: later ones create a new customer. Asks for confirmation; scripts pass --yes.\n",
     "  souk customer erase C-00017\n  souk customer erase C-00017 --yes -o json > proof.json\n"
     "  souk customer erase cookie-88 --visitor --yes\n",
     {{"visitor", NULL, "ID is a visitor id"}, {"yes", NULL, "skip the confirmation"}, OPTION_REQUEST_ID}, cli_customer_erase},
    {"customer purge", "", 0, 0, "remove erased customers from the files of every node now",
     "Nodes do this by themselves within erase_purge_s, an hour by default. This command starts it at\n"
     "once and waits until every node has finished. It covers all erasures made before it, but not\n"
     "backups. If you interrupt it, the nodes that have started go on.\n",
     "  souk customer purge\n  souk customer purge --timeout 10m -o json > purged.json\n",
     {{"timeout", "DURATION", "give up waiting after this long (1h)"}}, cli_customer_purge},

    {"events", "", 0, 0, "record customer events",
     "Events are stored even if their SKU is not in the catalogue. A misspelt SKU id is therefore not\n"
     "an error, and is never recommended.\n", NULL, {{NULL, NULL, NULL}}, NULL},
    {"events record", "KIND [SKU...]", 1, 200, "record events, which affect the next recommendation",
     "KIND is view, click, cart_add, wishlist or purchase (evidence for recommendations); cart_remove\n"
     "or return (undoes an earlier event); dismiss (hides the SKU from this actor); or search, rating,\n"
     "impression or store_visit (stored only). Records one event per SKU. Unknown SKUs are accepted.\n",
     "  souk events record purchase MUG-RED TEA-GREEN --customer C-00017\n"
     "  souk events record view MUG-RED --visitor cookie-88\n",
     {{"customer", "CUSTOMER", "customer id"}, {"visitor", "VISITOR", "anonymous visitor id, such as a cookie"}, {"session", "SESSION", "session id"},
      {"quantity", "N", "quantity of each SKU (1)"}, {"time", "TIME", "time of the event (now)"}, {"detail", "TEXT", "free text, such as a search query or rating"},
      {"location", "LOCATION", "location of the event"},
      {"event-id", "ID", "idempotency key of a single event"}}, cli_events_record},

    {"import", "", 0, 0, "import files; each row is applied exactly once",
     "Files are CSV, JSON Lines or a JSON array, plain or compressed. Columns are matched by name, in any\n"
     "order, case and spacing. Exports of Shopify, WooCommerce, Magento, Google Merchant, Amazon\n"
     "Personalize and Gorse are recognised by their header; for other files use --map and --set. Start\n"
     "with --dry-run, which shows how the file is understood.\n"
     "\n"
     "Importing a file again, even after an interruption, applies nothing twice. Rejected rows go to\n"
     "FILE.rejects.csv with their reason; correct them there and import that file. After creating a\n"
     "missing SKU or location, run the same command again.\n",
     NULL, {{NULL, NULL, NULL}}, NULL},
    {"import online-retail", "FILE", 1, 1, "import the UCI Online Retail invoices",
     "Creates SKUs (most frequent description and price), the location 'main', opening stock (one\n"
     "average month of sales), customers with their country, and a purchase or return event per line.\n"
     "An invoice without a customer becomes a visitor's session. Postage, fees, discounts, samples and\n"
     "stock corrections are skipped.\n",
     "  souk import online-retail online_retail.csv.xz\n", {NOTATION_OPTIONS, IMPORT_JOB_OPTIONS}, cli_import},
    {"import locations", "FILE", 1, 1, "import locations",
     "Columns: location_id,name,type,address,time_zone,latitude,longitude,channels\n"
     "Fields without a column are unchanged. Coordinates are decimal degrees. Separate channels with\n"
     "';'.\n", "  souk import locations locations.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import products", "FILE", 1, 1, "import products",
     "Columns: product_id,name,brand,category,axes\n"
     "axes is a JSON object that maps each axis name to its values. Fields without a column are\n"
     "unchanged. No SKUs are created; use souk sku generate.\n",
     "  souk import products products.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import catalog", "FILE", 1, 1, "import SKUs",
     "Columns: sku_id,name,state,brand,category,price,currency\n"
     "Also accepted: product_id, cost, cost_currency, unit, unit_exponent, gtins and aliases\n"
     "(separated by ';'), attributes and options (JSON objects). category is a path with '/' or '>'.\n"
     "Any other column sets the text attribute of its name. A field without a column is unchanged, and\n"
     "so is a blank name or state. A row with neither updates an existing SKU, as in a price list.\n"
     "Also reads Shopify, WooCommerce and Magento product exports, and Google Merchant feeds.\n",
     "  souk import catalog catalog.csv.gz\n"
     "  souk import catalog products_export.csv --set currency=USD --dry-run\n"
     "  souk import catalog artikel.csv --map sku_id=Nummer --map price=Preis --decimal comma\n", {IMPORT_OPTIONS}, cli_import},
    {"import identifiers", "FILE", 1, 1, "restore the history of aliases and GTINs",
     "Columns: identifier,sku_id\n"
     "Restores the output of souk export identifiers. Each identifier is assigned to its SKU\n"
     "permanently, even if the SKU does not exist or list it. To add new aliases, import the catalog\n"
     "instead.\n", "  souk import identifiers identifiers.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import allotments", "FILE", 1, 1, "import sales channel allotments",
     "Columns: sku_id,location_id,channel,allotted,taken,sold\n"
     "allotted is a number of units (20) or a share (12.5%), as in souk stock allot. taken and sold\n"
     "are the units that holds have used through this channel and in total; 0 for a new allotment.\n",
     "  souk import allotments allotments.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import stock", "FILE", 1, 1, "import stock levels",
     "Columns: sku_id,location_id,on_hand,reference\n"
     "Also sets damaged, quality_control, incoming, safety_stock and backorder_limit if those columns\n"
     "exist, and ignores held, committed and available. A file that was already imported changes\n"
     "nothing; --again NAME applies it again, once per name. A location can be given by its name.\n"
     "Also reads Shopify inventory, Magento source items, and the quantities in product exports.\n",
     "  souk import stock stock.csv\n  souk import stock stock.csv --again 2026-12-01\n",
     {{"negative", "RULE", "for stock below 0: reject, or zero (the default for vendor formats)"},
      {"repeated", "RULE", "for a level that is in the file twice: reject (default), sum, last"},
      IMPORT_OPTIONS}, cli_import},
    {"import customers", "FILE", 1, 1, "import customer profiles",
     "Columns: customer_id,personalization_consent,evidence_consent,attributes\n"
     "Any other column sets the text attribute of its name. Consent is yes or no, and is unchanged where\n"
     "the row gives none.\n", "  souk import customers customers.csv\n", {IMPORT_OPTIONS}, cli_import},
    {"import events", "FILE", 1, 1,
     "import customer events",
     "Columns:\n"
     "  event_id,customer_id,visitor_id,kind,sku_id,session_id,quantity,price,currency,time,detail,location_id\n"
     "Fill customer_id or visitor_id. Each event counts once across all files: by its event_id, or else\n"
     "by its content. Equal rows within one file are separate events. Times are RFC 3339 with any offset,\n"
     "or Unix time. Unknown SKUs and locations are accepted. Also reads Shopify orders, Amazon Personalize\n"
     "interactions and Gorse feedback.\n",
     "  souk import events events.csv.xz\n", {IMPORT_OPTIONS}, cli_import},
    {"import sessions", "FILE", 1, 1, "import a session data set",
     "Format lines has one session per line, oldest first (Diginetica, YOOCHOOSE 1/64):\n"
     "    9 10\n"
     "    11 12 12 13\n"
     "    14 9 15\n"
     "Format clicks is a table, with Time in Unix seconds (Serenade, RSC15):\n"
     "    SessionId  ItemId  Time\n"
     "    10036      14957   1592337718.0\n"
     "    10036      14713   1592337765.0\n"
     "Each session becomes the visitor 'sess-N', where N is its line or SessionId. Format lines gets\n"
     "synthetic times: the last click of line n of N is at END - (N-n+1) * STEP (1s), and earlier\n"
     "clicks are 1 s apart. Missing SKUs are created. Empty lines are skipped.\n",
     "  souk import sessions train_sessions.txt.xz --end 2026-01-01\n",
     {{"format", "FORMAT", "lines or clicks (detected from the first line)"},
      {"prefix", "TEXT", "prefix of the visitor ids (sess-)"}, SET_OPTIONS("view")}, cli_import},
    {"import histories", "FILE", 1, 1, "import a data set of customer histories",
     "Each line has a customer and their items, oldest first (Gowalla, Amazon Beauty):\n"
     "    1 1 2 3 4 5\n"
     "    2 6 7 8 9\n"
     "    3 4 12 13\n"
     "Item i of c (from 0) gets the synthetic time END - (c-i) * STEP (1d). A STEP within the session\n"
     "gap makes the history one session. --attributes reads a JSON file such as {\"item\": [1, 2]} and\n"
     "gives each new SKU the flags attribute-1 and so on. --hold-out omits each customer's last items;\n"
     "import the file again without it to add them.\n",
     "  souk import histories Beauty.txt.xz --hold-out 2 --attributes item2attributes.json.xz\n",
     {{"attributes", "FILE", "JSON: item -> list of values"},
      {"hold-out", "N", "omit each customer's last N items (0)"}, SET_OPTIONS("purchase")}, cli_import},
    {"import baskets", "FILE", 1, 1, "import a basket data set",
     "Format lines has one basket of item names per line (Groceries):\n"
     "    citrus fruit,margarine\n"
     "    tropical fruit,yogurt,coffee\n"
     "    whole milk\n"
     "Characters not allowed in SKU ids become '-'. Line n of N becomes the visitor 'basket-n', at the\n"
     "synthetic time END - (N-n+1) * STEP (1d).\n"
     "Format json maps customers to their baskets, oldest first, between [-1] markers (Ta-Feng):\n"
     "    {\"1\": [[-1], [0, 1, 2], [3, 4], [-1]],\n"
     "     \"2\": [[-1], [5], [-1]]}\n"
     "Basket i of c (from 0) is at END - (c-i) * STEP. In the rejects file, lines count customers.\n",
     "  souk import baskets groceries.csv.xz\n  souk import baskets tafeng_history.json.xz --hold-out 1\n",
     {{"format", "FORMAT", "lines or json (detected from the first character)"},
      {"prefix", "TEXT", "prefix of the visitor ids (basket-)"},
      {"hold-out", "N", "omit each customer's last N baskets (0)"}, SET_OPTIONS("purchase")}, cli_import},

    {"export", "", 0, 0, "export data in the formats that import reads",
     "FILE appears when the export is complete, with FILE.stamp.json, which records the range of each\n"
     "shard's log that was read. Running an interrupted export again resumes it. - writes to stdout.\n"
     "Writes continue during an export, so it is not a snapshot: each level is as of its page.\n"
     "\n"
     "An export is not a backup: it has no holds, ledger history or visitor ids. To copy the rest into\n"
     "an empty node, use this order:\n"
     "  kinds='locations products catalog identifiers stock allotments customers events'\n"
     "  for kind in $kinds; do souk export $kind $kind.csv; done\n"
     "  for kind in $kinds; do souk --address NEW import $kind $kind.csv; done\n",
     NULL, {{NULL, NULL, NULL}}, NULL},
    {"export locations", "FILE|-", 1, 1, "export all locations", NULL,
     "  souk export locations locations.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export products", "FILE|-", 1, 1, "export all products with their axes", NULL,
     "  souk export products products.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export identifiers", "FILE|-", 1, 1, "export every alias and GTIN ever assigned",
     "Includes retired identifiers and those of deleted SKUs, so that they stay reserved in a copy.\n",
     "  souk export identifiers identifiers.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export allotments", "FILE|-", 1, 1, "export sales channel allotments", NULL,
     "  souk export allotments allotments.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export catalog", "FILE|-", 1, 1, "export all SKUs",
     "attributes and options are JSON objects, in CSV too.\n",
     "  souk export catalog catalog.csv\n  souk export catalog - --format jsonl | jq .sku_id\n", {EXPORT_OPTIONS}, cli_export},
    {"export stock", "FILE|-", 1, 1, "export all stock levels",
     "Holds are not exported. The held and committed columns are informational; import ignores them.\n",
     "  souk export stock stock.csv\n  souk export stock - | xz > stock.csv.xz\n", {EXPORT_OPTIONS}, cli_export},
    {"export customers", "FILE|-", 1, 1, "export all customer profiles with their consent",
     "Import this file before the events, so that withdrawn consent stays withdrawn. The file contains\n"
     "personal data, and a later erasure does not remove it.\n",
     "  souk export customers customers.csv\n", {EXPORT_OPTIONS}, cli_export},
    {"export events", "FILE|-", 1, 1, "export all customer events",
     "Visitors, and customers without a profile, appear as anon:... because their ids are not stored\n"
     "in clear text. The file contains personal data, and a later erasure does not remove it.\n",
     "  souk export events events.jsonl\n", {EXPORT_OPTIONS}, cli_export},
    {"export ledger", "FILE|-", 1, 1, "export the ledger, one row per movement and level",
     "A row has each bucket's value after the movement and its change; a level's changes sum to its\n"
     "value. shard_id, log_index and log_sub identify the movement. Times are log times in UTC.\n",
     "  souk export ledger ledger.csv\n"
     "  souk export ledger november.csv --since 2026-11-01 --until 2026-12-01 --location berlin\n",
     {{"since", "TIME", "at this time or later"}, {"until", "TIME", "before this time"},
      {"location", "LOCATION", "only movements at this location"}, {"reference", "TEXT", "with exactly this reference"}, EXPORT_OPTIONS}, cli_export},

    {"call", "[SERVICE/METHOD [JSON|-]]", 0, 2, "call any RPC with a JSON request",
     "Without a method, lists the methods; with a service, lists its methods. JSON follows the proto3\n"
     "mapping, with field names in either spelling; - reads it from stdin. A write without a\n"
     "request_id gets one and is retried with it.\n"
     "\n"
     "A streaming method prints one response per line and has no deadline unless --deadline is given.\n"
     "If the client streams, each line of JSON, or of stdin, is one request. Streams are not resumed.\n",
     "  souk call\n"
     "  souk call StockService/GetStockLevel '{\"sku_id\": \"MUG-RED\", \"location_id\": \"berlin\"}'\n"
     "  souk call CreateHold '{\"lines\": [{\"sku_id\": \"MUG-RED\", \"quantity\": 2}], \"ttl\": \"600s\"}'\n"
     "  souk call StreamHolds < requests.jsonl\n",
     {{"defaults", NULL, "also print fields that are 0, false or empty"},
      {"proto-names", NULL, "print field names as in the .proto files: sku_id, not skuId"},
      {"limit", "N", "end a stream after N responses"}, OPTION_REQUEST_ID}, cli_call},
    {"bench", "[ARGUMENT...]", 0, COMMAND_ARGUMENTS_MAX, "run the load generator (souk-load)",
     "Passes the arguments to souk-load, which is installed beside souk. Put its options after --.\n",
     "  souk bench -- --help\n", {{NULL, NULL, NULL}}, cli_bench},
    {"completion", "", 0, 0, "print the bash completion script", NULL, "  source <(souk completion)\n",
     {{NULL, NULL, NULL}}, cli_completion},
    {"manual", "", 0, 0, "print the man page", NULL, "  souk manual | man -l -\n", {{NULL, NULL, NULL}}, cli_manual},
    {"version", "", 0, 0, "print the version", NULL, NULL, {{NULL, NULL, NULL}}, cli_version},
    {"help", "[COMMAND...]", 0, 4, "show help for a command", NULL,
     "  souk help\n  souk help stock adjust\n", {{NULL, NULL, NULL}}, cli_help},
};
/* clang-format on */

const struct command_table *command_table(void)
{
    static const struct command_table table = {
        .commands = table_commands,
        .count = sizeof table_commands / sizeof table_commands[0],
        .globals = table_globals,
    };
    return &table;
}
