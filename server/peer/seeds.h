/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The seed list (setting `join`), and what a node without a cluster does about the seeds'
 * answers: join, wait, or create the cluster.
 *
 * A cluster is created only if there are at least two seeds, all answer, none is a member, all
 * have the same list, and none has been contacted by a member. So no second cluster arises as
 * long as one seed keeps its data, running or not. The first seed creates it, unless one holds a
 * standalone store, such as a restored backup: then that one does.
 *
 * Pure.
 */
#ifndef SOUK_SERVER_PEER_SEEDS_H
#define SOUK_SERVER_PEER_SEEDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/status.h"
#include "shard/placement/directory.h"

enum {
    SEEDS_MAX = 16,
};

struct seeds {
    size_t count;
    char addresses[SEEDS_MAX][DIRECTORY_ADDRESS_BYTES_MAX + 1];
    uint64_t digest; /* of the addresses, in order */
};

/* Comma-separated addresses; an empty text has none. INVALID. */
MUST_USE enum status seeds_parse(const char *text, struct seeds *out_seeds,
                                 struct problem *problem);

enum seed_state {
    SEED_SILENT,  /* no answer, or starting with data of its own */
    SEED_WAITING, /* for a cluster */
    SEED_MEMBER,
};

struct seed_view {
    enum seed_state state;
    uint64_t instance;
    uint64_t seeds_digest; /* WAITING */
    bool has_store;        /* WAITING */
    bool contacted;        /* WAITING: by a member, recently */
    uint64_t cluster;      /* MEMBER: a hash of the cluster id; 0: not known */
    uint32_t node_count;   /* MEMBER; 0: not known */
};

struct seeds_survey {
    const struct seeds *seeds;
    /* One view per seed, then any of other nodes that are said to be members. */
    const struct seed_view *views;
    size_t view_count;
    uint64_t instance; /* of this process */
    uint32_t attempt;  /* picks among several members */
};

enum seeds_action {
    SEEDS_JOIN,
    SEEDS_CREATE,
    /* The rest are reasons to wait. */
    SEEDS_WAIT_SILENT,
    SEEDS_WAIT_CONTACTED,
    SEEDS_WAIT_LISTS_DIFFER,
    SEEDS_WAIT_ALONE,
    SEEDS_WAIT_TWO_STORES,
    SEEDS_WAIT_CREATOR,
    SEEDS_WAIT_TWO_CLUSTERS,
    SEEDS_WAIT_SECOND_SEED,
};

struct seeds_verdict {
    enum seeds_action action;
    size_t view; /* to join through, or that is the reason to wait */
};

struct seeds_verdict seeds_decide(const struct seeds_survey *survey);
/* Continues a sentence that starts with the address of the verdict's view. */
const char *seeds_reason(enum seeds_action action);

#endif
