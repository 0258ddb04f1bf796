/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/habits.h"

#include <math.h>

#include "shard/base/assert.h"

uint32_t habit_share_bin(uint32_t part, uint32_t whole)
{
    ASSERT(part <= whole);
    return whole == 0
               ? 0
               : 1 + (uint32_t)(((uint64_t)part * HABIT_SHARE_STEPS + whole / 2) / whole);
}

/* Bin b holds the lengths from 2^(b - 1) to 2^b - 1. */
uint32_t habit_length_bin(uint32_t item_count)
{
    return item_count == 0 ? 0 : 32 - (uint32_t)__builtin_clz(item_count);
}

static uint64_t habit_key(enum habit habit, uint32_t bin)
{
    return (uint64_t)habit << 32 | bin;
}

void habits_move(struct habits *habits, struct degree_log *log, enum habit habit,
                 uint32_t from, uint32_t to)
{
    ASSERT(from < HABIT_BINS && to < HABIT_BINS);
    if (from != to && from != 0) {
        habits->actors[habit][from]--;
        degree_log_note_at(log, HABITS_PLACE, habit_key(habit, from), 0, -1);
    }
    if (from != to && to != 0) {
        habits->actors[habit][to]++;
        degree_log_note_at(log, HABITS_PLACE, habit_key(habit, to), 0, 1);
    }
}

void habits_note_all(const struct habits *habits, struct degree_log *log)
{
    for (enum habit habit = 0; habit < HABITS; habit++) {
        for (uint32_t bin = 1; bin < HABIT_BINS; bin++) {
            if (habits->actors[habit][bin] != 0) {
                degree_log_note_at(log, HABITS_PLACE, habit_key(habit, bin), 0,
                                   habits->actors[habit][bin]);
            }
        }
    }
}

static double habit_actors(const struct degree_table *customers, enum habit habit,
                           uint32_t bin)
{
    int64_t actors =
        degree_table_items_at(customers, HABITS_PLACE, habit_key(habit, bin));
    return actors > 0 ? (double)actors : 0.0;
}

double habit_share(const struct degree_table *customers, enum habit habit)
{
    double actors = HABIT_PRIOR_ACTORS, steps = 0;
    for (uint32_t bin = 1; bin < HABIT_BINS; bin++) {
        double count = habit_actors(customers, habit, bin);
        actors += count;
        steps += count * (bin - 1);
    }
    return steps / HABIT_SHARE_STEPS / actors;
}

double habit_length(const struct degree_table *customers)
{
    double items = 0, squares = 0;
    for (uint32_t bin = 1; bin < HABIT_BINS; bin++) {
        double count = habit_actors(customers, HABIT_LENGTH, bin);
        double middle = (ldexp(3.0, (int)bin - 1) - 1) / 2;
        items += count * middle;
        squares += count * middle * middle;
    }
    return items > 0 ? squares / items : 1.0;
}
