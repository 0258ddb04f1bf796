/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/parcel_plan.h"

#include <stdlib.h>
#include <string.h>

struct search {
    const struct parcel_problem *problem;
    size_t *firsts;    /* of each location in the options, and the end */
    uint32_t *choices; /* of each line: its options */
    uint32_t *covers;  /* of each line: the chosen locations that have it */
    uint32_t open;     /* lines with choices and no cover */
    size_t work;
    uint32_t *chosen;
};

/* Adds the location to the chosen ones (1), or removes it (-1). */
static void search_use(struct search *search, uint32_t location, int sign)
{
    for (size_t i = search->firsts[location]; i < search->firsts[location + 1]; i++) {
        uint32_t *covers = &search->covers[search->problem->options[i].line];
        search->open += sign < 0 && *covers == 1;
        search->open -= sign > 0 && *covers == 0;
        *covers += (uint32_t)sign;
    }
}

/* The open lines that the location has. With `line` below line_count: 0 unless that is one. */
static uint32_t search_gain(const struct search *search, uint32_t location, uint32_t line)
{
    bool has = line >= search->problem->line_count;
    uint32_t gain = 0;
    for (size_t i = search->firsts[location]; i < search->firsts[location + 1]; i++) {
        gain += search->covers[search->problem->options[i].line] == 0;
        has = has || search->problem->options[i].line == line;
    }
    return has ? gain : 0;
}

static uint32_t search_greedy(struct search *search, uint32_t most, uint32_t *out)
{
    uint32_t count = 0;
    for (; search->open > 0 && count < most; count++) {
        uint32_t best = 0;
        for (uint32_t location = 0; location < search->problem->location_count;
             location++) {
            uint32_t gain = search_gain(search, location, UINT32_MAX);
            out[count] = gain > best ? location : out[count];
            best = gain > best ? gain : best;
        }
        search_use(search, out[count], 1);
    }
    for (uint32_t i = 0; i < count; i++) {
        search_use(search, out[i], -1);
    }
    return count;
}

static uint32_t search_rarest(const struct search *search)
{
    uint32_t rarest = 0, fewest = UINT32_MAX;
    for (uint32_t line = 0; line < search->problem->line_count; line++) {
        if (search->covers[line] == 0 && search->choices[line] > 0 &&
            search->choices[line] < fewest) {
            fewest = search->choices[line];
            rarest = line;
        }
    }
    return rarest;
}

/* Can `left` more locations cover the rest? One of them must have the rarest open line. */
/* NOLINTNEXTLINE(misc-no-recursion): `left` falls with each call */
static bool search_exact(struct search *search, uint32_t left)
{
    if (search->open == 0 || left == 0) {
        return search->open == 0;
    }
    uint32_t line = search_rarest(search);
    search->work += search->problem->option_count;
    for (uint32_t location = 0; location < search->problem->location_count &&
                                search->work < PARCEL_PLAN_WORK_MAX;
         location++) {
        if (search_gain(search, location, line) < (left == 1 ? search->open : 1)) {
            continue;
        }
        search->chosen[left - 1] = location;
        search_use(search, location, 1);
        if (search_exact(search, left - 1)) {
            return true;
        }
        search_use(search, location, -1);
    }
    return false;
}

static int location_compare(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

uint32_t parcel_plan(const struct parcel_problem *problem, struct arena *arena,
                     uint32_t most, uint32_t *out)
{
    size_t lines = (size_t)problem->line_count + 1;
    struct search search = {
        .problem = problem,
        .firsts =
            arena_zalloc(arena, ((size_t)problem->location_count + 1) * sizeof(size_t)),
        .choices = arena_zalloc(arena, lines * sizeof(uint32_t)),
        .covers = arena_zalloc(arena, lines * sizeof(uint32_t)),
        .chosen = arena_zalloc(arena, most * sizeof(uint32_t))};
    for (size_t i = 0; i < problem->option_count; i++) {
        search.firsts[problem->options[i].location + 1]++;
        search.open += search.choices[problem->options[i].line]++ == 0;
    }
    for (uint32_t location = 0; location < problem->location_count; location++) {
        search.firsts[location + 1] += search.firsts[location];
    }
    memset(out, 0, most * sizeof *out);
    uint32_t count = search_greedy(&search, most, out);
    for (uint32_t size = 1; size <= count; size++) {
        if (search_exact(&search, size)) {
            memcpy(out, search.chosen, size * sizeof *out);
            count = size;
            break;
        }
    }
    qsort(out, count, sizeof *out, location_compare);
    return count;
}
