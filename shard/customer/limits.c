/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changing the limits of sessions through the log. A new gap, item limit or default of consent means
 * deriving every actor's sessions again, which is too much for one entry. So a sweep passes over the actors by
 * their rank in the map, a bounded step per CUSTOMER_TRIM. The stored position says which rules
 * hold for whom, so a replica that loads in the middle of a sweep equals the others.
 */
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"

enum {
    SWEEP_COLD_EVENTS = 8,   /* that take as long as reading one cold row */
    SWEEP_EVENTS_MAX = 4096, /* of one step, to keep the loop responsive */
};

static struct row_limits limits_of(const struct customer_shard *shard)
{
    const struct customer_options *options = &shard->options;
    if (shard->limits.now.gap_ms != 0) {
        return shard->limits;
    }
    return (struct row_limits){.now = {(uint32_t)options->session_gap_ms,
                                       options->session_items_max, options->sessions_max},
                               .former_gap_ms = (uint32_t)options->session_gap_ms,
                               .former_items_max = options->session_items_max};
}

static bool limits_sweeping(const struct row_limits *limits)
{
    return limits->former_gap_ms != limits->now.gap_ms ||
           limits->former_items_max != limits->now.items_max ||
           limits->former_opt_in != limits->now.opt_in;
}

void customer_rules(const struct customer_shard *shard, struct session_rules *out_rules)
{
    const struct customer_limits now = limits_of(shard).now;
    *out_rules = (struct session_rules){.gap_ms = now.gap_ms, .items_max = now.items_max};
}

struct session_rules customer_rules_of(const struct customer_shard *shard,
                                       const struct customer_row *row)
{
    const struct row_limits limits = limits_of(shard);
    bool swept = map_rank(row->node.hash) < limits.swept;
    return (struct session_rules){
        .gap_ms = swept ? limits.now.gap_ms : limits.former_gap_ms,
        .items_max = swept ? limits.now.items_max : limits.former_items_max};
}

uint8_t customer_default_withdrawn(const struct customer_shard *shard,
                                   struct hash128 actor)
{
    const struct row_limits *limits = &shard->limits;
    return (map_rank(actor.low) < limits->swept ? limits->now.opt_in
                                                : limits->former_opt_in)
               ? PERSONA_NO_CONSENT
               : 0;
}

void customer_limits_tell(const struct customer_shard *shard)
{
    const struct customer_sink *sinks[] = {&shard->sink, &shard->pooling.options.sink};
    for (unsigned i = 0; i < 2 && shard->limits.now.sessions_max != 0; i++) {
        if (sinks[i]->sessions_limit != NULL) {
            sinks[i]->sessions_limit(sinks[i]->context, shard->limits.now.sessions_max);
        }
    }
}

uint64_t customer_limits_digest(const struct customer_shard *shard)
{
    const struct row_limits *limits = &shard->limits;
    const uint64_t fields[] = {limits->now.gap_ms,       limits->now.items_max,
                               limits->now.sessions_max, limits->former_gap_ms,
                               limits->former_items_max, limits->swept};
    return limits->now.gap_ms != 0
               ? hash64(slice_of(fields, sizeof fields),
                        limits->now.opt_in << 1 | limits->former_opt_in)
               : 0;
}

/* The entry's end derives the actors with ranks in [from, to); a `to` of 0 is the end. */
static void limits_touch(struct customer_shard *shard, uint64_t from, uint64_t to)
{
    uint64_t rank = from;
    do {
        for (struct map_node *node = map_chain(&shard->customers, rank, &rank);
             node != NULL; node = node->next) {
            struct customer_row *row = CONTAINER_OF(node, struct customer_row, node);
            uint64_t own = map_rank(node->hash);
            if (own >= from && own <= to - 1 &&
                customer_history_row(row)->event_kept > 0) {
                customer_touch(shard, row);
            }
        }
    } while (rank != 0 && rank <= to - 1);
}

/* Gives the same actors the new default of consent, and then passes it on to their members. */
static void limits_restate(struct customer_shard *shard, uint64_t from, uint64_t to)
{
    const struct map *maps[] = {&shard->customers, &shard->personas.nodes};
    struct hash128 *owners = NULL;
    size_t count = 0, capacity = 0;
    uint64_t fetched = from;
    do {
        fetched = personas_fetch_next(&shard->personas, fetched);
    } while (fetched != 0 && fetched <= to - 1);
    for (unsigned m = 0; m < 2; m++) {
        uint64_t rank = from;
        do {
            for (struct map_node *node = map_chain(maps[m], rank, &rank); node != NULL;
                 node = node->next) {
                if (map_rank(node->hash) < from || map_rank(node->hash) > to - 1) {
                    continue;
                }
                if (m == 0) {
                    persona_refresh_row(shard,
                                        CONTAINER_OF(node, struct customer_row, node));
                } else if (!CONTAINER_OF(node, struct persona_node, node)->owned) {
                    MEMORY_APPEND(owners, count, capacity,
                                  CONTAINER_OF(node, struct persona_node, node)->actor);
                }
            }
        } while (rank != 0 && rank <= to - 1);
    }
    for (size_t i = 0; i < count; i++) {
        persona_consent_pass(shard, owners[i]);
    }
    free(owners);
}

enum status customer_limits_apply(struct customer_shard *shard,
                                  const struct customer_trim *trim)
{
    const struct customer_limits *asked = &trim->limits;
    struct row_limits limits = limits_of(shard);
    if (asked->gap_ms == 0) {
        return STATUS_OK;
    }
    bool other_rules = asked->gap_ms != limits.now.gap_ms ||
                       asked->items_max != limits.now.items_max ||
                       asked->opt_in != limits.now.opt_in;
    uint64_t swept = limits.swept;
    bool restates = false;
    if (asked->items_max == 0 || asked->items_max > CUSTOMER_SESSION_ITEMS_MOST ||
        asked->sessions_max == 0 ||
        asked->opt_in > (shard->feature_level >= FEATURE_LEVEL_3) ||
        (other_rules && limits_sweeping(&limits))) {
        return STATUS_INVALID;
    }
    limits.now = *asked;
    if (limits_sweeping(&limits) && trim->sweep_to - 1 >= limits.swept) {
        limits_touch(shard, limits.swept, trim->sweep_to);
        restates = limits.former_opt_in != asked->opt_in;
        limits.swept = trim->sweep_to;
        if (limits.swept == 0) {
            limits.former_gap_ms = asked->gap_ms;
            limits.former_items_max = asked->items_max;
            limits.former_opt_in = asked->opt_in;
        }
    }
    shard->limits = limits;
    if (restates) {
        limits_restate(shard, swept, trim->sweep_to);
    }
    shard->shard_dirty = true;
    customer_limits_tell(shard);
    return STATUS_OK;
}

bool customer_limits_plan(const struct customer_shard *shard,
                          const struct customer_limits *target,
                          struct customer_trim *trim)
{
    struct row_limits limits = limits_of(shard);
    bool resizes = limits.now.sessions_max != target->sessions_max;
    if (!limits_sweeping(&limits)) { /* one under way ends first */
        limits.now = *target;
        limits.now.opt_in &= shard->feature_level >= FEATURE_LEVEL_3;
    }
    if (shard->feature_level < FEATURE_LEVEL_2 || target->gap_ms == 0 ||
        !(resizes || limits_sweeping(&limits))) {
        return false;
    }
    /* Ranks are uniform, so an equal share of them has about an equal share of the events. */
    uint64_t width = UINT64_MAX / ((shard->memory_events + shard->personas.nodes.count +
                                    SWEEP_COLD_EVENTS * shard->personas.cold.count) /
                                       SWEEP_EVENTS_MAX +
                                   1);
    trim->limits = limits.now;
    trim->limits.sessions_max = target->sessions_max;
    trim->sweep_to = width < UINT64_MAX - limits.swept ? limits.swept + width : 0;
    return true;
}
