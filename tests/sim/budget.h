/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In some runs every node has another, tiny allowance for evidence, and some have a retention for
 * events or the ledger, or little room for finished holds. Whichever node leads evicts by its own,
 * and the replicas must stay equal. In others the allowance swings, so evidence is rebuilt too.
 */
#ifndef SOUK_TESTS_SIM_BUDGET_H
#define SOUK_TESTS_SIM_BUDGET_H

#include <stdbool.h>

struct sim_node;

/* Every CONDUCT_TICK of a node that is up. */
void budget_tick(struct sim_node *node);

struct sim_world;
/* Whether the run may delete events that are past their retention. */
bool budget_deletes_events(const struct sim_world *world);
/* Whether it evicts and rebuilds by turns, and deletes nothing. */
bool budget_swings(const struct sim_world *world);
/* Whether such a run has room for everybody at the moment. */
bool budget_is_wide(const struct sim_world *world);

#endif
