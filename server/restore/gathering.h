/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RestoreService, on the peer port of a node that restores. Every node serves it and calls the
 * seeds, but only the first seed, the founder, makes something of what it hears.
 *
 * The functions belong to the main thread. Requests are served on another.
 */
#ifndef SOUK_SERVER_RESTORE_GATHERING_H
#define SOUK_SERVER_RESTORE_GATHERING_H

#include "proto/souk/internal/v1/restore.pb-c.h"
#include "shard/base/setting.h"
#include "shard/placement/directory.h"

/* How far a node has come. */
enum gathering_stage {
    GATHERING_ABSENT,
    GATHERING_PRESENT,
    GATHERING_COPIED, /* its shards of the published plan */
    GATHERING_TOLD,   /* the outcome */
};

struct gathering;

/* Opens the peer port. The arguments outlive it. */
MUST_USE enum status gathering_open(const struct settings *settings,
                                    const struct spec *spec,
                                    Souk__Internal__V1__RestoreTerms *terms,
                                    struct problem *problem, struct gathering **out);
/* Accepts NULL. */
void gathering_close(struct gathering *gathering);
uint16_t gathering_port(const struct gathering *gathering);

struct gathering_answer {
    bool own; /* this process answered */
    bool complete;
    char awaited[128];
    Souk__Internal__V1__RestorePlan
        *plan; /* the caller's; NULL: none, or the one that it has */
};
/* Reports to a seed. UNIMPLEMENTED: that node runs as a member of a cluster. INVALID: it refuses
 * this node, or the restore has failed. Anything else: try again. */
MUST_USE enum status gathering_call(struct gathering *gathering, const char *address,
                                    uint64_t plan_id, bool copied,
                                    struct gathering_answer *out,
                                    struct problem *problem);

/* For the founder. Has every voter of the spec reached the stage? */
bool gathering_all(struct gathering *gathering, enum gathering_stage stage);
/* The voters as they announced themselves, in the spec's order. Returns their number. */
size_t gathering_nodes(struct gathering *gathering,
                       struct directory_node out[static SPEC_NODES_MAX]);
/* The plan outlives the gathering. */
void gathering_publish(struct gathering *gathering,
                       Souk__Internal__V1__RestorePlan *plan);
/* From now on tells callers that the restore is complete or, with a problem, why it has failed. */
void gathering_conclude(struct gathering *gathering, const struct problem *failure);

#endif
