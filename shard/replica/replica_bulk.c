/* SPDX-License-Identifier: Apache-2.0 */
/* Bulk reads: they wait for a share of the loop's time, and need room in working memory. */
#include "shard/replica/replica_private.h"

static bool inventory_query_is_bulk(enum inventory_query_kind kind)
{
    return kind != INVENTORY_QUERY_LOCATION && kind != INVENTORY_QUERY_LEVEL &&
           kind != INVENTORY_QUERY_HOLD && kind != INVENTORY_QUERY_ORDER &&
           kind != INVENTORY_QUERY_OUTCOME && kind != INVENTORY_QUERY_CODES &&
           kind != INVENTORY_QUERY_COUNTERS;
}

bool replica_query_is_bulk(const struct replica_query *query)
{
    switch (query->kind) {
    case REPLICA_QUERY_INVENTORY:
        return inventory_query_is_bulk(query->inventory.kind);
    case REPLICA_QUERY_MESSAGE:
        return query_has_flag(query->message.method, QUERY_BULK);
    case REPLICA_QUERY_PROFILE:
    case REPLICA_QUERY_CONTEXT:
    case REPLICA_QUERY_HISTORY:
    case REPLICA_QUERY_SEARCH:
    case REPLICA_QUERY_TOGETHER:
    case REPLICA_QUERY_SKU_SEARCH:
    case REPLICA_QUERY_TOKENS:
    case REPLICA_QUERY_EVENTS:
        return true;
    case REPLICA_QUERY_STATUS:
    case REPLICA_QUERY_DIRECTORY:
    case REPLICA_QUERY_DIGEST:
    case REPLICA_QUERY_MEMBERS:
        break;
    }
    return false;
}

enum status machine_serve_query(struct query_context *context, struct replica_read *read,
                                int64_t bounded_ms)
{
    context->result =
        (struct read_result){.arena = read->arena, .may_defer = read->may_defer};
    context->slicing = replica_read_slicing(read);
    context->now_ms = bounded_ms;
    enum status status = query_serve(context, &read->query->message);
    read->answer->response = context->result.response;
    read->job = context->result.job;
    return status;
}

bool replica_read_machine(struct replica *replica, struct moment now,
                          struct replica_read *read)
{
    bool sheddable = read->arena != NULL && replica_query_is_bulk(read->query);
    const struct arena mark = sheddable ? *read->arena : (struct arena){0};
    if (replica->machine->failure != STATUS_OK) {
        read->answer->status = STATUS_NOT_LEADER;
        return true;
    }
    read->slicing.more = false;
    read->feature_level = replica->feature_level;
    replica->machine->ops->read(replica->machine, read,
                                read->clock_ms != 0 ? read->clock_ms
                                                    : replica_bounded_ms(replica, now));
    if (sheddable && read->answer->status == STATUS_OK &&
        !arena_keep(read->arena, &mark)) {
        memset(read->answer, 0, sizeof *read->answer);
        read->answer->status = STATUS_OVERLOADED;
    }
    return read->answer->status != STATUS_OK || !read->slicing.more;
}

bool replica_has_paced(const struct replica *replica)
{
    return !list_empty(&replica->paced_reads);
}

/* The state has only become newer since the read was ready, unless it is being replaced. */
void replica_serve_paced(struct replica *replica, struct moment now)
{
    struct list *link = replica->paced_reads.next;
    struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
    list_remove(link);
    read->paced = false;
    if (read->clock_ms != 0 && read->clock_ms < replica->applied_log_ms) {
        read->clock_ms = replica->applied_log_ms;
    }
    if (replica->failed != STATUS_OK || install_freezes(&replica->install)) {
        replica_end_read(replica, read, STATUS_NOT_LEADER);
    } else if (replica_past(read->deadline_us, now)) {
        replica_end_read(replica, read, STATUS_OUTCOME_UNKNOWN);
    } else {
        replica_serve_read(replica, now, read);
    }
}
