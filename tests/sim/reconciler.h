/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node does under a manifest, with the server's own decisions (server/host/reconcile.h
 * and tend.h): it plans while it leads the directory, asks for the leadership that it is
 * preferred for, and opens and discards replicas while it runs.
 */
#ifndef SOUK_TESTS_SIM_RECONCILER_H
#define SOUK_TESTS_SIM_RECONCILER_H

#include "shard/placement/placement_step.h"

struct node_call;
struct replica;
struct sim_node;

/* On every tick of a node that is up; the node may be down afterwards. */
void reconciler_tick(struct sim_node *node);
/* Once in each round of claims. */
void reconciler_claim(struct sim_node *node, const struct replica *replica);
/* A SIM_REQUEST_SURVEY has ended. */
void reconciler_answered(const struct node_call *call);
/* Before a leader takes this step: reports a violation if it gives up a needed voter. */
void reconciler_check_step(struct sim_node *node, const struct replica *replica,
                           const struct placement_step *step);

#endif
