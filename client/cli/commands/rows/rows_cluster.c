/* SPDX-License-Identifier: Apache-2.0 */
/* Commands that start, inspect and operate a cluster. */
#include "client/cli/commands/can_stop.h"
#include "client/cli/commands/cmd_cluster.h"
#include "client/cli/commands/cmd_limit.h"
#include "client/cli/commands/cmd_scrub.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
#define OPTION_BACKUP_RETRY {"retry-for", "DURATION", "how long to wait in all for leaders, splits, nodes and other backups (2m)"}

#define SHARD {"shard_id", bind_cluster_number, .words = "SHARD"}
#define NODE {"node_id", bind_cluster_number, .words = "NODE"}

static const struct command rows[] = {
    {"demo", "[ARGUMENT...]", 0, COMMAND_ARGUMENTS_MAX,
     "start a cluster with sample data and run a guided tour",
     "Runs deploy/demo without the build: starts a node on a free port, loads about 2,000 synthetic\n"
     "SKUs, runs a tour that checks every result, and stays up until Ctrl-C.\n",
     "  souk demo\n  souk demo --once               ends after the tour\n"
     "  souk demo --data FILE          with the Online Retail invoices\n",
     {{"full", NULL, "also show carts, forecasts, personalization, prices, experiments and more faults"},
      {"once", NULL, "exit after the tour"}, {"data", "FILE", "load Online Retail invoices instead of synthetic data"},
      {"dir", "D", "use and keep the data directory D"}, {"nodes", "N", "3 skips scaling to six nodes, 1 also the cluster steps (6)"},
      {"events", "N", "number of synthetic events (100000)"}, {"seed", "N", "random seed of the synthetic data (1)"}}, cli_demo},
    {"demo store", "DIRECTORY", 1, 1, "write the sample data as Souk CSV files",
     "Writes locations.csv, catalog.csv, stock.csv, customers.csv and events.csv. The same seed\n"
     "gives the same bytes.\n",
     "  souk demo store /tmp/store --seed 7\n",
     {{"seed", "N", "random seed (1)"}, {"skus", "N", "approximate number of SKUs (2000)"},
      {"customers", "N", "customers (5000)"}, {"events", "N", "events (100000)"},
      {"variants", NULL, "group the SKUs into products with sizes and colours"}}, cli_demo_store},
    {"status", "", 0, 0, "show nodes, shards and totals",
     "APPLIED is a shard's last log entry that is durable and visible to reads. FLUSHED is the last\n"
     "entry that a restart need not replay; it catches up within 30 seconds (setting\n"
     "persist_interval_ms). Errors and warnings of each node follow the tables. Exit 3: a node is not\n"
     "ready, a node rejects writes because its disk or memory is full, a shard has no leader, or a shard\n"
     "has fewer responsive voters than the manifest's replication factor.\n",
     "  souk status\n  souk status -o json\n", {{NULL, NULL, NULL}},
     RPC("ClusterService/GetCluster", NULL, &cluster_view, .show = cli_status_show)},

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
     "machine. It shows what the role of the certificate or API key may read.\n",
     "  souk console\n  souk console --address shop1.example:7400 --port 8080\n",
     {{"port", "N", "local port; 0 picks a free one (0)"}}, cli_console},

    {"node", "NODE", 1, 1, "show the metrics of one node",
     "NODE is a name or an id. Queries the node directly, at the address shown by souk cluster status.\n"
     "A histogram is shown as its count and mean.\n",
     "  souk node 2\n  souk node 2 -o json | jq '.metrics[] | select(.name == \"souk_replica_lag_entries\")'\n",
     {{NULL, NULL, NULL}},
     RPC_WITH(cli_node, "ClusterService/GetNodeActivity", NULL, &node_activity_view, .show = node_show)},

    {"diff", "", 0, 0, "show what applying a manifest would change",
     "Prints the changes to the spec and the steps that the cluster would take. Changes nothing.\n"
     "Exit 0: no difference; 1: some; above 1: an error.\n",
     "  souk diff -f deploy/cluster-6.yaml\n",
     {{"file", "FILE", "the manifest, or - for stdin; also -f"}}, cli_diff},
    {"apply", "", 0, 0, "store a manifest, which the cluster then works towards",
     "A Cluster manifest lists the nodes, their zones and the replication factor. The cluster moves\n"
     "replicas and leaders while it serves. A node dropped from the list is drained, then removed.\n"
     "A Merchandising manifest steers recommendations and prices, and takes effect at once.\n",
     "  souk apply -f deploy/cluster-6.yaml --wait\n",
     {{"file", "FILE", "the manifest, or - for stdin; also -f"},
      {"wait", NULL, "show progress until the cluster matches the manifest"},
      {"timeout", "DURATION", "stop waiting after this long and exit 1 (default: no limit)"}}, cli_apply},

    {"limit", "", 0, 0, "show and change cluster-wide limits", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"limit list", "", 0, 0, "show the cluster-wide limits and retention",
     "Each description explains what a value of 0 means.\n",
     "  souk limit list\n", {{NULL, NULL, NULL}},
     RPC("LimitService/ListLimits", "limits", &limit_view, "limits")},
    {"limit set", "NAME VALUE", 2, 2, "change a cluster-wide limit without a restart",
     "It takes effect on every node within seconds; 0 clears the limit. A retention also accepts\n"
     "a duration. Setting or shortening one deletes older data for good. So the command says what would be\n"
     "deleted and asks at a terminal, and the deletion waits a day. Until then, set the old value to cancel it.\n",
     "  souk limit set event_retention_s 400d\n  souk limit set request_id_memory_max_bytes 4294967296\n",
     {{"now", NULL, "apply a shortened retention at once", BIND("now", bind_switch)},
      {"yes", NULL, "do not ask for confirmation"},
      {"dry-run", NULL, "show what a retention would delete, and change nothing"}},
     RPC_WITH(cli_limit_set, "LimitService/SetLimit", "limit", &limit_view, .arguments = {{"name"}, {"value", bind_limit_value}},
              .strict_text = true)},
    {"cluster", "", 0, 0, "create and manage a cluster", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"cluster init", "", 0, 0, "turn a standalone node into a cluster that others can join",
     "Data and clients are unaffected. Nodes with an empty data directory can then join at the address\n"
     "that this prints. A cluster of three nodes fails over automatically when one is lost.\n",
     "  souk cluster init\n  soukd --dir /var/lib/souk --join 127.0.0.1:7401     on each further node\n",
     {{NULL, NULL, NULL}},
     RPC("ClusterService/InitCluster", NULL, &cluster_init_view, .show = cluster_show_init)},
    {"cluster scrub", "", 0, 0, "check the RocksDB files and log segments of every node",
     "Each node reads its files at scrub_bytes_per_s, as it does by itself every scrub_interval_s. Exits\n"
     "with 3 if a file is damaged or a node was not checked. If you interrupt it, the nodes go on.\n",
     "  souk cluster scrub\n", {{"status", NULL, "show the current or last scrub, and start none"}}, cli_cluster_scrub},
    {"cluster can-stop", "NODE", 1, 1, "check that every shard keeps its majority without a node",
     "NODE is a name or an id. Exits with 0 if each shard in which it votes, and the metadata group, has a\n"
     "majority of other voters that are up, caught up and undamaged; otherwise with 3. It reserves nothing, so stop\n"
     "one node at a time. It works with nodes of every release.\n",
     "  souk cluster can-stop n2 --wait 10m && ssh n2 systemctl restart souk\n",
     {{"wait", "DURATION", "keep checking for up to this long"}}, cli_cluster_can_stop},
    {"cluster finalize", "", 0, 0, "end a rolling upgrade and enable the new release's features",
     "Run it once every node has the new release. Until then any node can be rolled back, and new\n"
     "features fail with UPGRADE_PENDING. It cannot be undone. It is safe to repeat.\n",
     "  souk cluster finalize --dry-run\n  souk cluster finalize\n",
     {{"dry-run", NULL, "check that every node is ready, and change nothing", BIND("validate_only", bind_switch)}},
     RPC("UpgradeService/FinalizeUpgrade", .show = cluster_show_finalized)},
    {"cluster rotate-secret", "", 0, 0, "replace the secret that signs tokens",
     "Earlier quotes fail with QUOTE_EXPIRED. Page, resume and session tokens stay valid. Rotate when a\n"
     "backup or a data directory may have leaked.\n",
     "  souk cluster rotate-secret\n", {{NULL, NULL, NULL}},
     RPC("SecretService/RotateSecret")},
    {"cluster status", "", 0, 0, "show nodes and each shard's leader and followers",
     "Same as souk status. LAG is the number of log entries by which the slowest replica is behind,\n"
     "or ? while a replica has confirmed none to the leader.\n",
     "  souk cluster status\n  souk cluster status -o json | jq '.shards[].replicas'\n", {{NULL, NULL, NULL}},
     RPC("ClusterService/GetCluster", NULL, &cluster_view, .show = cli_status_show)},
    {"cluster remove-node", "NODE", 1, 1, "remove a node and its replicas permanently",
     "NODE is a name or an id. Its replicas leave once the others form a quorum without them. To\n"
     "replace a node that lost its data directory, join a new node with an empty directory. Under the\n"
     "same --name it takes the old one's place; otherwise remove the old one.\n",
     "  souk cluster remove-node n3\n  souk cluster remove-node 3\n", {{"yes", NULL, "skip the confirmation, even if one replica or no majority would remain"}},
     RPC_WITH(cli_cluster_remove, "ClusterService/RemoveNode", .arguments = {NODE})},

    {"backup", "", 0, 0, "create, list, verify and fetch backups",
     "A LOCATION is a directory or rclone:REMOTE:PATH. The second form runs rclone, which finds REMOTE in\n"
     "its config file or its environment variables.\n",
     NULL, {{NULL, NULL, NULL}}, NULL},
    {"backup run", "LOCATION", 1, 1, "create a timestamped backup, verify it, record it and prune older ones",
     "Made for schedules. The backup gets its name only after it has been read back from LOCATION, a\n"
     "directory or rclone:REMOTE:PATH. The cluster then records its time, for souk status and the alerts.\n"
     "Pruning comes last, and deletes only earlier backups that this command made of the same cluster.\n"
     "It first reads the backups that stay, and counts none that is damaged or unreadable.\n",
     "  souk backup run /var/backups/souk --keep 7\n  souk backup run rclone:s3:shop-backups/souk --keep 30\n",
     {{"keep", "N", "good backups to keep, including the new one (all)"},
      {"recheck", "N", "read only the N oldest of those before pruning (all)"}, OPTION_BACKUP_RETRY}, cli_backup_run},
    {"backup create", "LOCATION|-", 1, 1, "back up the running cluster to a location or to standard output",
     "Writes backup.souk in a directory or in rclone:REMOTE:PATH. The backup is one consistent cut of all\n"
     "shards, compressed and checksummed. Writes pause for less than a second. It holds all customer data,\n"
     "so keep it secret. Restore it with soukd --restore.\n",
     "  souk backup create /backups/$(date +%F)\n  souk backup create rclone:s3:shop-backups/before-upgrade\n",
     {OPTION_BACKUP_RETRY}, cli_backup_create},
    {"backup archive", "LOCATION", 1, 1, "store every change between backups, continuously",
     "Stores the log entries of all shards beside the backups, so that a restore can return to any cut.\n"
     "It takes a backup first if LOCATION has no archive of this cluster to resume. Run it as a service\n"
     "that restarts.\n",
     "  souk backup archive rclone:s3:shop-backups/souk\n",
     {{"interval", "DURATION", "the time between cuts (15s)"}, {"once", NULL, "store what has changed so far, and exit"},
      OPTION_BACKUP_RETRY}, cli_backup_archive},
    {"backup forget-archive", "", 0, 0, "tell the cluster that it has no archive",
     "Ends the alert, and the nodes' keeping of their logs, after you have stopped souk backup archive for\n"
     "good. No file is deleted.\n",
     "  souk backup forget-archive\n", {{NULL, NULL, NULL}}, cli_backup_forget_archive},
    {"backup list", "LOCATION", 1, 1, "list the stored backups, and the times that a restore can reach",
     "Each row is a backup of souk backup run, oldest first, with the last cut that the archive reaches from\n"
     "it. It needs no server.\n",
     "  souk backup list rclone:s3:shop-backups/souk\n", {{NULL, NULL, NULL}}, cli_backup_list},
    {"backup verify", "LOCATION|FILE|-", 1, 1, "check that a backup and its archive are complete and undamaged",
     "Reads the location's backup.souk, or else its newest backup and every later file. It also fails if a\n"
     "file is missing after an earlier backup. It needs no server.\n",
     "  souk backup verify /backups/2026-03-01\n",
     {{"name", "NAME", "a file in the location; see souk backup list"},
      {"timeline", "TIMELINE", "the cluster whose files to check (the one that wrote last)"}}, cli_backup_verify},
    {"backup fetch", "LOCATION DIR", 2, 2, "download and verify a backup and its archive, for soukd --restore DIR",
     "DIR/backup.souk appears only once everything is verified. Repeating the command is harmless, and it\n"
     "never replaces another backup. It needs no server.\n",
     "  souk backup fetch rclone:s3:shop-backups/souk ./restore\n"
     "  souk backup fetch rclone:s3:shop-backups/souk ./restore --until 2026-03-01T14:05:00Z\n",
     {{"until", "TIME", "return to the last cut up to this time, which needs a zone (the newest)"},
      {"timeline", "TIMELINE", "the cluster to restore, if several have written here; see souk backup list"},
      {"name", "NAME", "a backup in the location; without --until, that backup alone"},
      {"as-of", "TIME", "ignore later files, so that all nodes get the same from an archive that still grows"}}, cli_backup_fetch},
    {"backup journal", "LOCATION", 1, 1, "store orders and stock between backups; prefer souk backup archive",
     "Stores orders, stock movements, used codes, erasures, withdrawals of consent and key revocations\n"
     "beside the backups. It takes a backup first if LOCATION has no journal of this cluster to resume.\n"
     "Run it as a service that restarts.\n",
     "  souk backup journal rclone:s3:shop-backups/souk\n",
     {{"interval", "DURATION", "the pause between rounds (15s)"}, {"once", NULL, "store what has changed so far, and exit"},
      OPTION_BACKUP_RETRY}, cli_backup_journal},
    {"backup replay", "LOCATION", 1, 1, "apply the journal to a restored cluster, which then serves",
     "It stops at a missing or damaged part of the journal. Running it again resumes, and it does nothing\n"
     "to a cluster that serves already.\n",
     "  souk backup replay rclone:s3:shop-backups/souk\n",
     {{"accept-gaps", NULL, "report what is missing or cannot be applied, and continue"}, OPTION_BACKUP_RETRY}, cli_backup_replay},
    {"backup forget-journal", "", 0, 0, "tell the cluster that it has no journal",
     "Ends the alert after you have stopped souk backup journal for good. A restored cluster then serves\n"
     "without its journal, and can no longer replay it. No file is deleted.\n",
     "  souk backup forget-journal\n", {{NULL, NULL, NULL}}, cli_backup_forget_journal},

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
     {{"role", "ROLE", "storefront, warehouse, analyst, support or operator"},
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
     "  souk shard status 1\n", {{NULL, NULL, NULL}},
     RPC("ClusterService/GetCluster", NULL, &cluster_view, .check = shard_check_status, .show = shard_show_status)},
    {"shard transfer", "SHARD [NODE]", 1, 2, "transfer a shard's leadership to another node",
     "NODE is a name or an id. Without it, picks the most up-to-date replica.\n",
     "  souk shard transfer 1 2\n", {{NULL, NULL, NULL}},
     RPC_WITH(cli_shard_change, "ClusterService/TransferLeader", .arguments = {SHARD, NODE}, .show = shard_show_change)},
    {"shard add-replica", "SHARD NODE", 2, 2, "add a replica of a shard on a node",
     "The replica starts as a learner and becomes a voter once it has caught up. Follow its progress\n"
     "with souk cluster status.\n",
     "  souk shard add-replica 1 3\n", {{NULL, NULL, NULL}},
     RPC_WITH(cli_shard_change, "ClusterService/AddReplica", NULL, &replica_change_view, .arguments = {SHARD, NODE}, .show = shard_show_change)},
    {"shard remove-replica", "SHARD NODE", 2, 2, "remove a shard's replica from a node",
     "The replica serves until the others form a quorum without it. The node then deletes its data and\n"
     "forwards requests. A node without a replica of a customer shard lacks that shard's popularity\n"
     "counts, so its recommendations are incomplete.\n",
     "  souk shard remove-replica 1 3\n", {{"yes", NULL, "skip the confirmation, even if one replica or no majority would remain"}},
     RPC_WITH(cli_cluster_remove, "ClusterService/RemoveReplica", NULL, &replica_change_view, .arguments = {SHARD, NODE},
              .show = shard_show_change)},
    {"shard split", "SHARD", 1, 1, "split a shard in two, while it is online",
     "Two new shards on the same nodes take over its keys; requests for them wait meanwhile. Every\n"
     "replica must be up. It cannot be undone. With a manifest, raise its shard counts instead.\n",
     "  souk shard split 5\n", {{NULL, NULL, NULL}},
     RPC("ShardService/SplitShard", .arguments = {SHARD})},
    {"shard verify", "SHARD", 1, 1, "check that a shard's replicas are identical, while it is online",
     "Each replica hashes its state in memory, and its node then scrubs all its files. Exits with 0 if all\n"
     "replicas respond with the same digest and every scrub ends without damage, otherwise with 3.\n"
     "For many shards, use --no-scrub and one souk cluster scrub.\n",
     "  souk shard verify 1\n", {{"no-scrub", NULL, "compare the replicas, and read no files"}},
     RPC("ClusterService/VerifyShard", NULL, &shard_verify_view, .arguments = {SHARD}, .show = shard_show_verified)},
};
/* clang-format on */

COMMAND_ROWS(cluster, rows);
