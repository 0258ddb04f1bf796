/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk backup archive and a restore. Every few seconds some node takes a cut, and the entries up to it are
 * read from the nodes' logs into a file. The files are then replayed onto a backup in a fresh store, and each
 * shard must have the digest that its leader had at that cut.
 *
 * A cut must also be one moment: it has all that was committed while every shard was paused, and nothing that
 * was appended later.
 */
#ifndef SOUK_TESTS_SIM_ARCHIVIST_H
#define SOUK_TESTS_SIM_ARCHIVIST_H

#include <stdint.h>

enum {
    /* Half of the seeds above this have an archive. Its pauses would change the runs of recorded seeds. */
    SIM_ARCHIVE_SEED = 100000,
};

struct archivist;
struct node_call;
struct sim_node;
struct sim_world;

struct archivist_totals {
    uint64_t cuts;
    uint64_t digests; /* of restored shards, found equal */
    uint64_t splits;  /* within a restore */
    uint64_t gaps;    /* no node had the entries any more */
};

/* NULL if the run has no archive; the functions then do nothing. */
struct archivist *archivist_new(struct sim_world *world);
void archivist_free(struct archivist *archivist);
void archivist_tick(struct archivist *archivist);
/* A SIM_REQUEST_CUT has ended. */
void archivist_answered(const struct node_call *call);
/* Whenever the node may have applied an entry. */
void archivist_observe(const struct sim_node *node);
/* As the apply writer does; also when the node has opened its log. */
void archivist_hold(struct sim_node *node);

#endif
