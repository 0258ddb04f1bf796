/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a shard's search is asked again, of another replica (Dean and Barroso, The Tail at
 * Scale, 2013): once its node is later than that node's own 95th percentile, and for a share
 * of all searches at most, so that a cluster that is slow because it is busy does not get
 * twice the work. A node that has fallen silent does no work, so asking another is free.
 *
 *     hedge_after_us    for each search that is sent; its node is who answered for the shard last
 *     hedge_heard       for each answer
 *     hedge_silent      for each late call; true: it needs no share
 *     hedge_take        before another replica is asked; false: not this one
 *     hedge_in_vain     when the late node was first all the same
 *
 * Pure: times are arguments. Owned by one loop.
 */
#ifndef SOUK_SERVER_COORDINATOR_HEDGE_H
#define SOUK_SERVER_COORDINATOR_HEDGE_H

#include <stdbool.h>
#include <stdint.h>

#include "server/coordinator/shard_map.h"

enum {
    HEDGE_NODES_MAX = 16,
    HEDGE_ANSWERS = 64,     /* of a node that its percentile is taken of: the newest */
    HEDGE_PERCENTILE = 95,  /* of them */
    HEDGE_LEARN_US = 20000, /* until there are so many */
    HEDGE_LEAST_US = 2000,  /* asking again takes as long by itself */
    HEDGE_BURST = 64,       /* searches asked again at once, after a time without */
    HEDGE_VAIN_COST = 16,   /* further shares that one takes which did not help */
    /* A node is silent after so many times its percentile without any answer, and at least so long. */
    HEDGE_SILENT_FACTOR = 2,
    HEDGE_SILENT_LEAST_US = 20000,
};

struct hedge_node {
    uint64_t node_id; /* 0: not used */
    uint32_t heard;   /* answers so far */
    uint32_t after_us;
    uint64_t heard_us; /* when it answered last */
    uint32_t took_us[HEDGE_ANSWERS];
};

struct hedge {
    uint32_t percent; /* of all searches that may be asked again */
    int32_t earned;   /* hundredths of one; within HEDGE_BURST to either side */
    uint64_t *nodes_of[SHARD_MAP_TABLES]; /* by place in the map: who answered last */
    struct hedge_node nodes[HEDGE_NODES_MAX];
};

void hedge_init(struct hedge *hedge, const struct shard_map *map, uint32_t percent);
void hedge_close(struct hedge *hedge);
/* How long that shard's answer may take; a search is sent, and earns its share. */
uint64_t hedge_after_us(struct hedge *hedge, enum shard_map_table table, unsigned shard);
void hedge_heard(struct hedge *hedge, enum shard_map_table table, unsigned shard,
                 uint64_t node_id, uint64_t asked_us, uint64_t now_us);
/* Has the node answered nothing for long, since a call was sent to it at `asked_us`? */
bool hedge_silent(struct hedge *hedge, uint64_t node_id, uint64_t asked_us,
                  uint64_t now_us);
bool hedge_take(struct hedge *hedge);
/* Where all nodes are busy the other replica is no sooner, and asking it is only more work. */
void hedge_in_vain(struct hedge *hedge);

#endif
