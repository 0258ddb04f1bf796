/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Some worlds of profile `all` are stormy: elections come fast, appends carry few entries,
 * and beside the faults that are drawn one by one there are plots, several lines of the
 * schedule that belong together, since what they lead to takes more coincidence than
 * thousands of worlds have. Which worlds, and what happens in them, is the seed's.
 */
#ifndef SOUK_TESTS_SIM_PLOT_H
#define SOUK_TESTS_SIM_PLOT_H

#include "tests/sim/schedule.h"

enum {
    SIM_STORMY_PERCENT = 30,
    SIM_FORGETFUL_PERCENT = 20,
    SIM_REQUEST_AGE_MS = 15 * 60 * 1000,
    SIM_REQUEST_MEMORY_BYTES = 160 << 10,
    SIM_ORDERS_PERCENT = 60,
    SIM_LULLS_PERCENT = 30,
    SIM_LULL_EVERY_US = 20000000,
    SIM_LULL_LEAST_US = 3000000,
    SIM_LULL_MOST_US = 10000000,
    SIM_TRIMMING_PERCENT = 30,
    SIM_ENDED_BYTES_MOST = 8 << 10,
    SIM_RETENTION_LEAST_MS = 5000,
    SIM_MANIFEST_MEAN_US = 2500000, /* between two changes of the manifest */
    SIM_PLOT_MEAN_US = 6000000,     /* between two of them */
};

struct sim_variant {
    bool stormy;
    uint32_t raft_tick_ms;     /* 0: as usual */
    size_t raft_message_bytes; /* likewise */
    /* Requests are so old, and few of them remembered: the floor rises below new ones. */
    int64_t request_age_ms;
    int64_t request_memory_bytes;
    bool trade; /* with traders, who need every outcome to be remembered */
    /* With a manifest only. */
    bool lulls;           /* all clients pause now and then, so that groups go quiet */
    bool orders;          /* backorders, split lines and an untracked SKU */
    uint64_t ended_bytes; /* for finished holds; 0: no limit */
    int64_t ledger_retention_ms; /* 0: keep */
};

void variant_draw(uint64_t seed, enum sim_profile profile,
                  struct sim_variant *out_variant);
/* Adds the plots of a stormy world to its schedule. */
void plot_draw(struct sim_schedule *schedule);

#endif
