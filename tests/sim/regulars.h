/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In some runs the nodes use neighbour lists. Regulars buy a best seller and the catalogue, so that these
 * SKUs have lists. One guest after the other then buys the best seller, a rarely bought SKU and a SKU that
 * nobody else buys, and later is erased or withdraws consent. A recommendation that begins on any node after
 * such a write has committed must reflect it.
 */
#ifndef SOUK_TESTS_SIM_REGULARS_H
#define SOUK_TESTS_SIM_REGULARS_H

#include "server/pipeline/flow.h"

struct sim_world;

enum guest_state {
    GUEST_BUYING,
    GUEST_PRESENT,
    GUEST_LEAVING,
};

struct sim_regulars {
    unsigned settled; /* regulars whose purchases have committed */
    unsigned guest;   /* all earlier guests have left */
    enum guest_state state;
    uint64_t present_index; /* a log index at which the guest's purchases were applied */
    uint64_t leaves_us;
};

/* A recommendation that checks these promises. */
struct regulars_probe {
    struct sim_regulars before;
    unsigned asker; /* a guest, if the plan has an actor */
    uint64_t seeds[2];
};

/* 0 in a run without lists. */
int64_t regulars_list_age_us(const struct sim_world *world);
void regulars_tick(struct sim_world *world);
void regulars_plan(struct sim_world *world, struct regulars_probe *probe,
                   struct recommend_plan *plan);
void regulars_check(struct sim_world *world, const struct regulars_probe *probe,
                    const struct recommend_flow *flow);

#endif
