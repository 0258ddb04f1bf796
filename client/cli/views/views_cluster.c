/* SPDX-License-Identifier: Apache-2.0 */
/* The views of the cluster, its nodes, shards and limits. */
#include <string.h>

#include "client/cli/views/views.h"

enum {
    MEMBERS_BYTES = 2048,
};

/* A 64-bit key in hexadecimal. */
static void format_key(const struct view_cell *cell)
{
    unsigned long long key = field_unsigned(cell->message, cell->row->field);
    view_set(cell, json_sprintf("%016llx", key));
}

/* A replica that gives a reason has no digest. */
static void format_digest(const struct view_cell *cell)
{
    if (field_is(cell->message, "reason", "")) {
        format_key(cell);
    }
}

static void format_mean(const struct view_cell *cell)
{
    int64_t sum = json_integer_value(cell->value),
            count = field_number(cell->message, "value");
    if (sum > 0 && count > 0) {
        view_set(cell, json_integer(sum / count));
    }
}

/* Only customer shards have evidence, and memory per event and customer. */
static void format_evidence(const struct view_cell *cell)
{
    if (strcmp(field_text(cell->message, "table"), "SHARD_TABLE_CUSTOMER") != 0) {
        return;
    }
    int64_t bytes = field_number(cell->message, "memory_bytes");
    int64_t events = field_number(cell->shown, "events");
    int64_t customers = field_number(cell->shown, "customers");
    view_inline(cell);
    if (events > 0) {
        output_number(cell->shown, "bytes_per_event", bytes / events);
    }
    if (customers > 0) {
        output_number(cell->shown, "bytes_per_customer", bytes / customers);
    }
}

bool replica_lag_is_unknown(const json_t *replica)
{
    return field_number(replica, "lag") > 0 &&
           field_number(replica, "durable_index") == 0;
}

/* The lag of the slowest replica. */
static void format_lag(const struct view_cell *cell)
{
    int64_t lag = 0;
    bool unknown = false;
    for (size_t i = 0; i < json_array_size(cell->value); i++) {
        int64_t one = field_number(json_array_get(cell->value, i), "lag");
        lag = one > lag ? one : lag;
        unknown = unknown || replica_lag_is_unknown(json_array_get(cell->value, i));
    }
    view_set(cell, unknown && cell->output->format == OUTPUT_TABLE ? json_string("?")
                                                                   : json_integer(lag));
}

/* "1 2 3(learns)". */
static void format_members(const struct view_cell *cell)
{
    const char *inactive = field_flag(cell->message, "from_leader") ? "(silent)" : "(?)";
    char members[MEMBERS_BYTES] = "";
    for (size_t i = 0; i < json_array_size(cell->value); i++) {
        const json_t *replica = json_array_get(cell->value, i);
        bool learner = strcmp(field_text(replica, "role"), "REPLICA_ROLE_LEARNER") == 0;
        const char *role = field_flag(replica, "reader") ? "(reads)" : "(learns)";
        size_t used = strlen(members);
        (void)snprintf(members + used, sizeof members - used, "%s%lld%s%s%s",
                       i > 0 ? " " : "", (long long)field_number(replica, "node_id"),
                       learner ? role : "",
                       field_flag(replica, "leaving") ? "(leaves)" : "",
                       field_flag(replica, "active") ? "" : inactive);
    }
    output_text(cell->shown, cell->key, members);
}

/* clang-format off */
static const struct view totals_view = {
    VIEW_FIELDS(
        {"skus", view_always},
        {"levels", view_always},
        {"customers", view_always},
        {"events", view_always},
        {"movements", view_always},
        {"units_on_hand", view_always},
        {"holds_open", view_always}),
};

static const struct view evidence_view = {
    VIEW_FIELDS(
        {"sessions", view_always},
        {"sessions_waiting", view_always},
        {"postings", view_always},
        {"memory_bytes", view_always, "evidence_bytes"}),
};

static const struct view replica_view = {
    VIEW_FIELDS(
        {"replica_id", view_always},
        {"node_id", view_always},
        {"role", view_enum, .text = "REPLICA_ROLE_"},
        {"leader", view_always},
        {"active", view_always},
        {"leaving", view_always},
        {"reader", view_always},
        {"durable_index", view_always},
        {"lag", view_always}),
};

const struct view shard_view = {
    VIEW_FIELDS(
        {"shard_id", view_always},
        {"table", view_enum, .text = "SHARD_TABLE_"},
        {"start_key", format_key},
        {"end_key", format_key},
        {"leader_node_id", view_always},
        {"applied_index", view_always},
        {"flushed_index", view_always},
        {"log_time", view_time},
        {"memory_bytes", view_always},
        {"totals", view_inline, .view = &totals_view},
        {"evidence", format_evidence, .view = &evidence_view},
        {"replicas", view_list_always, .view = &replica_view},
        {"from_leader", view_always},
        {"term", view_always},
        {"commit_index", view_always},
        {"replicas", format_lag, "lag"},
        {"replicas", format_members, "members"}),
    VIEW_COLUMNS({"SHARD", "shard_id", true}, {"TABLE", "table"}, {"LEADER", "leader_node_id", true},
                 {"NODES", "members"}, {"LAG", "lag", true}, {"APPLIED", "applied_index", true},
                 {"FLUSHED", "flushed_index", true}, {"SKUS", "skus", true}, {"LEVELS", "levels", true},
                 {"CUSTOMERS", "customers", true}, {"EVENTS", "events", true},
                 {"MEMORY BYTES", "memory_bytes", true}, {"OF EVIDENCE", "evidence_bytes", true},
                 {"BYTES/EVENT", "bytes_per_event", true}, {"BYTES/CUSTOMER", "bytes_per_customer", true}),
};

const struct view node_view = {
    VIEW_FIELDS(
        {"node_id", view_always},
        {"address", view_value},
        {"version", view_always},
        {"commit", view_always},
        {"start_time", view_time},
        {"ready", view_always},
        {"peer_address", view_always},
        {"connected", view_always}),
    VIEW_COLUMNS({"NODE", "node_id", true}, {"ADDRESS", "address"}, {"READY", "ready"}, {"VERSION", "version"},
                 {"COMMIT", "commit"}, {"SINCE", "start_time"}, {"PEER", "peer_address"}),
};

static const struct view journal_view = {
    VIEW_FIELDS(
        {"ship_time", view_time, "journal_time"},
        {"replay_pending", view_value},
        {"timeline", view_omit},
        {"backup_positions", view_omit},
        {"replayed_step", view_omit}),
};

static const struct view archive_view = {
    VIEW_FIELDS(
        {"ship_time", view_time, "archive_time"},
        {"cut", view_omit}),
};

static const struct view verified_backup_view = {
    VIEW_FIELDS(
        {"create_time", view_time, "last_backup_time"},
        {"name", view_value, "last_backup_name"},
        {"journal", view_inline, .view = &journal_view},
        {"archive", view_inline, .view = &archive_view},
        {"restored", view_value, "last_backup_restored"}),
};

const struct view cluster_view = {
    VIEW_FIELDS(
        {"cluster_id", view_value},
        {"feature_level", view_value},
        {"newest_feature_level", view_value},
        {"totals", view_inline, .view = &totals_view},
        {"conditions", view_omit}, /* souk status asks for them separately */
        {"last_backup", view_inline, .view = &verified_backup_view},
        {"map_version", view_omit},
        {"nodes", view_list_always, .view = &node_view},
        {"shards", view_list_always, .view = &shard_view}),
};

const struct view cluster_init_view = {
    VIEW_FIELDS({"cluster_id", view_value}, {"node_id", view_always}, {"peer_address", view_value}),
};

const struct view replica_change_view = {VIEW_FIELDS({"replica_id", view_value})};

const struct view replica_digest_view = {
    VIEW_FIELDS(
        {"node_id", view_always},
        {"replica_id", view_always},
        {"digest", format_digest},
        {"reason", view_value}),
    VIEW_COLUMNS({"NODE", "node_id", true}, {"REPLICA", "replica_id", true}, {"DIGEST", "digest"}, {"WHY NOT", "reason"}),
};

const struct view shard_verify_view = {
    VIEW_FIELDS(
        {"replicas", view_list_always, .view = &replica_digest_view},
        {"log_index", view_always},
        {"agree", view_always}),
};

const struct view metric_view = {
    VIEW_FIELDS({"name", view_value}, {"value", view_always}, {"sum_us", format_mean, "mean_us"}),
    VIEW_COLUMNS({"METRIC", "name"}, {"VALUE", "value", true}, {"MEAN US", "mean_us", true}),
};

const struct view node_activity_view = {
    VIEW_FIELDS(
        {"metrics", view_list_always, .view = &metric_view},
        {"node_id", view_always},
        {"version", view_value},
        {"start_time", view_time},
        {"clock_us", view_omit}, /* souk top turns these three into rates */
        {"methods", view_omit},
        {"latency_edges_us", view_omit}),
};

const struct view limit_view = {
    VIEW_FIELDS({"name", view_always}, {"value", view_always}, {"description", view_always},
                {"effective_time", view_time}, {"previous_value", view_value}),
    VIEW_COLUMNS({"NAME", "name"}, {"VALUE", "value", true}, {"DESCRIPTION", "description"}),
    VIEW_RARE_COLUMNS({"FROM", "effective_time"}, {"UNTIL THEN", "previous_value", true}),
};
/* clang-format on */
