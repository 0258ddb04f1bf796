/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A shop's habits: how much its customers buy again, return to items within a session, and
 * how long their histories are. The default weights follow from them, so one configuration
 * serves a grocer and a shop of durable goods.
 *
 * Each habit is a histogram of actors. An actor is counted once, however active, and leaves
 * exactly when erased. The histograms travel in the degree vector of the histories, at
 * HABITS_PLACE, so their sum is the same on any node and for any number of shards.
 */
#ifndef SOUK_SHARD_RECOMMEND_HABITS_H
#define SOUK_SHARD_RECOMMEND_HABITS_H

#include "shard/recommend/degree_log.h"

enum habit {
    HABIT_REPEATS,  /* share of purchases that repeat one of an earlier session */
    HABIT_REVISITS, /* share of views that return to an earlier item of the session */
    HABIT_LENGTH,   /* distinct items of a history */
    HABITS,
};

enum {
    HABITS_PLACE = 3, /* beside HISTORIES_PLACE_LEFT_OUT and _ANY */
    HABIT_SHARE_STEPS = 32,
    HABIT_BINS = HABIT_SHARE_STEPS + 2, /* bin 0: the actor is not counted */
    /* A share starts from so many actors without the habit: a few cannot decide it. */
    HABIT_PRIOR_ACTORS = 10,
};

/* One shard's histograms. Zeroed is empty. */
struct habits {
    int64_t actors[HABITS][HABIT_BINS];
};

/* The bin of `part` out of `whole`; 0 when whole is 0. */
uint32_t habit_share_bin(uint32_t part, uint32_t whole);
uint32_t habit_length_bin(uint32_t item_count);
/* Moves one actor from one bin to another, and notes it in the log. */
void habits_move(struct habits *habits, struct degree_log *log, enum habit habit,
                 uint32_t from, uint32_t to);
/* Notes all counts in a log that has restarted. */
void habits_note_all(const struct habits *habits, struct degree_log *log);

/* The mean share over actors, 0 to 1. `customers` sums the histories of all shards. */
double habit_share(const struct degree_table *customers, enum habit habit);
/* The mean length of the histories that hold an item, in which long ones are met more often;
 * at least 1. */
double habit_length(const struct degree_table *customers);

#endif
