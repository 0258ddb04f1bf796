/* SPDX-License-Identifier: Apache-2.0 */
/* The fewest nodes that are a majority of every shard's voters, by a greedy set multicover. */
#include "server/host/host_reads_private.h"

struct majority_tally {
    struct {
        uint64_t node_id;
        size_t shards;
    } nodes[DIRECTORY_NODES_MAX];
    size_t count;
};

static struct read_shard *majority_shard(struct list *link)
{
    return LIST_ENTRY(link, struct read_shard, all);
}

static bool majority_reached(const struct read_shard *shard)
{
    uint32_t chosen = 0, voters = 0;
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        voters += !shard->holders[i].reader;
        chosen += !shard->holders[i].reader && shard->holders[i].chosen;
    }
    return chosen > voters / 2;
}

/* A frame goes to the node anyway, so all its shards ask it. */
static void majority_add(struct host_reads *reads, uint64_t node_id)
{
    for (struct list *link = reads->all.next; link != &reads->all; link = link->next) {
        struct read_holder *holder = reads_holder(majority_shard(link), node_id);
        if (holder != NULL) {
            holder->chosen = true;
        }
    }
}

static void majority_count(struct majority_tally *tally, uint64_t node_id)
{
    size_t at = 0;
    while (at < tally->count && tally->nodes[at].node_id != node_id) {
        at++;
    }
    if (at < DIRECTORY_NODES_MAX) {
        tally->count += at == tally->count;
        tally->nodes[at].node_id = node_id;
        tally->nodes[at].shards++;
    }
}

/* The node that helps the most shards; ties go to the next higher id. 0: none needs help. */
static uint64_t majority_next(struct host_reads *reads)
{
    struct majority_tally tally = {0};
    for (struct list *link = reads->all.next; link != &reads->all; link = link->next) {
        const struct read_shard *shard = majority_shard(link);
        for (uint32_t i = 0; i < shard->holder_count && !majority_reached(shard); i++) {
            if (!shard->holders[i].chosen && !shard->holders[i].reader) {
                majority_count(&tally, shard->holders[i].node_id);
            }
        }
    }
    size_t best = 0;
    for (size_t i = 1; i < tally.count; i++) {
        if (tally.nodes[i].shards > tally.nodes[best].shards ||
            (tally.nodes[i].shards == tally.nodes[best].shards &&
             tally.nodes[i].node_id - reads->node_id <
                 tally.nodes[best].node_id - reads->node_id)) {
            best = i;
        }
    }
    return tally.nodes[best].node_id;
}

void reads_choose_majority(struct host_reads *reads)
{
    for (struct list *link = reads->all.next; link != &reads->all; link = link->next) {
        struct read_shard *shard = majority_shard(link);
        for (uint32_t i = 0; i < shard->holder_count; i++) {
            shard->holders[i].chosen = false;
        }
    }
    majority_add(reads, reads->node_id);
    /* Reads go to a shard's first holder, so its position has to be current. */
    for (struct list *link = reads->all.next; link != &reads->all; link = link->next) {
        const struct read_shard *shard = majority_shard(link);
        if (shard->holder_count > 0 && !shard->holders[0].chosen) {
            majority_add(reads, shard->holders[0].node_id);
        }
    }
    for (uint64_t node_id; (node_id = majority_next(reads)) != 0;) {
        majority_add(reads, node_id);
    }
}
