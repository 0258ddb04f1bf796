/* SPDX-License-Identifier: Apache-2.0 */
/* Neighbour searches that run beside the replica's thread, on a pinned view of its evidence. */
#include "shard/replica/replica_position.h"
#include "shard/replica/replica_private.h"

static struct evidence *replica_evidence(const struct replica *replica,
                                         const struct replica_query *query,
                                         struct recommend_query *out_search)
{
    bool current =
        replica->single ||
        (query->at_index != 0 && query->at_index <= replica_readable_index(replica));
    if (query->kind != REPLICA_QUERY_SEARCH || !current || replica->freeze.row.frozen ||
        replica->machine->ops->evidence == NULL ||
        query->customer_search->sources != 1u << RECOMMEND_SOURCE_NEIGHBOURS) {
        return NULL; /* histories are read by their own thread alone */
    }
    *out_search = query->customer_search->neighbours;
    return replica->machine->ops->evidence(
        replica->machine, query->customer_search->by_product, out_search);
}

uint64_t replica_search_work(const struct replica *replica,
                             const struct replica_query *query)
{
    struct recommend_query search;
    const struct evidence *evidence = replica_evidence(replica, query, &search);
    return evidence != NULL ? recommend_search_work(evidence, &search) : 0;
}

bool replica_search_begin(const struct replica *replica,
                          const struct replica_query *query,
                          struct replica_search *out_search)
{
    struct evidence *evidence = replica_evidence(replica, query, &out_search->query);
    out_search->stamp = replica_stamp(replica);
    out_search->readers = &replica->machine->readers;
    if (evidence == NULL || !evidence_read_begin(evidence, &out_search->view)) {
        return false;
    }
    atomic_fetch_add(out_search->readers, 1);
    return true;
}

void replica_search_run(const struct replica_search *search, struct arena *arena,
                        struct replica_answer *out_answer)
{
    struct recommend_customer_found *found = arena_zalloc(arena, sizeof *found);
    memset(out_answer, 0, sizeof *out_answer);
    out_answer->status = STATUS_TOO_LARGE;
    if (found != NULL) {
        out_answer->status = recommend_search_view(&search->view, &search->query, arena,
                                                   &found->neighbours);
        found->neighbours.version = search->stamp.log_index;
        found->sources = 1u << RECOMMEND_SOURCE_NEIGHBOURS;
        out_answer->customer_found = found;
    }
    replica_search_drop(search);
}

void replica_search_drop(const struct replica_search *search)
{
    evidence_read_end(&search->view);
    atomic_fetch_sub(search->readers, 1);
}

bool replica_is_searched(const struct replica *replica)
{
    for (size_t i = 0; i < REPLICA_RETIRED_MAX; i++) {
        if (replica->retired[i] != NULL &&
            atomic_load(&replica->retired[i]->readers) > 0) {
            return true;
        }
    }
    return atomic_load(&replica->machine->readers) > 0 ||
           atomic_load(&replica->load.running);
}
