/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/customer_indexes.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/mutant.h"

enum {
    KINDS_PURCHASES = 1 << CUSTOMER_EVENT_PURCHASE,
    KINDS_INTENTS =
        KINDS_PURCHASES | 1 << CUSTOMER_EVENT_CART_ADD | 1 << CUSTOMER_EVENT_WISHLIST,
};

static void evidence_session_put(void *context, const struct customer_session *session)
{
    struct evidence_session copy = {
        .session_hash = session->session_hash,
        .customer = session->customer,
        .end_ms = session->end_ms,
        .items = session->items,
        .item_count = session->item_count,
        .ages = session->ages,
        .repeats = session->repeats,
        .place_repeats = session->place_repeats,
    };
    struct customer_indexes *indexes = context;
    memory_reserve((void **)&indexes->places, &indexes->place_capacity,
                   session->place_count, sizeof *indexes->places);
    for (uint32_t i = 0; i < session->place_count; i++) {
        indexes->places[i] = (struct evidence_place){session->places[i].place,
                                                     session->places[i].sku_hash};
    }
    copy.places = indexes->places;
    copy.place_count = session->place_count;
    evidence_put(indexes->evidence, &copy);
}

static void evidence_session_remove(void *context, struct hash128 customer,
                                    uint64_t session_hash)
{
    (void)customer;
    const struct customer_indexes *indexes = context;
    if (!MUTANT(erase_incomplete)) {
        evidence_remove(indexes->evidence, session_hash);
    }
}

static void evidence_sessions_limit(void *context, uint32_t sessions_max)
{
    const struct customer_indexes *indexes = context;
    evidence_limit_set(indexes->evidence, sessions_max);
}

static void histories_history_put(void *context, struct hash128 customer,
                                  const struct customer_action *actions,
                                  uint32_t action_count)
{
    struct customer_indexes *indexes = context;
    memory_reserve((void **)&indexes->actions, &indexes->action_capacity, action_count,
                   sizeof *indexes->actions);
    for (uint32_t i = 0; i < action_count; i++) {
        indexes->actions[i] = (struct histories_action){.sku_hash = actions[i].sku_hash,
                                                        .at_ms = actions[i].at_ms,
                                                        .quantity = actions[i].quantity,
                                                        .kind = actions[i].kind};
    }
    histories_put(indexes->histories, customer, indexes->actions, action_count);
}

static void histories_history_left_out(void *context, struct hash128 customer,
                                       const struct customer_left_out *items,
                                       uint32_t item_count)
{
    struct customer_indexes *indexes = context;
    struct histories_left_out *copies =
        memory_alloc((item_count + 1) * sizeof *copies); /* of few customers */
    for (uint32_t i = 0; i < item_count; i++) {
        copies[i] = (struct histories_left_out){items[i].sku_hash, items[i].kinds};
    }
    histories_left_out(indexes->histories, customer, copies, item_count);
    free(copies);
}

static void histories_habits_change(void *context, const struct customer_habits *before,
                                    const struct customer_habits *after)
{
    const struct customer_indexes *indexes = context;
    histories_habit_move(indexes->histories, HABIT_REPEATS,
                         habit_share_bin(before->repeats, before->purchases),
                         habit_share_bin(after->repeats, after->purchases));
    histories_habit_move(indexes->histories, HABIT_REVISITS,
                         habit_share_bin(before->revisits, before->moves),
                         habit_share_bin(after->revisits, after->moves));
}

/* The setting walk_kinds: which actions make two customers alike. */
static uint32_t walk_kinds(const struct settings *settings)
{
    if (strcmp(settings->walk_kinds, "all") == 0) {
        return HISTORIES_KINDS_ALL;
    }
    return strcmp(settings->walk_kinds, "intents") == 0 ? KINDS_INTENTS : KINDS_PURCHASES;
}

struct customer_sink customer_indexes_init(struct customer_indexes *indexes,
                                           const struct settings *settings)
{
    uint32_t bucket_count = (uint32_t)settings->virtual_buckets;
    *indexes = (struct customer_indexes){
        .evidence = evidence_new(&(const struct evidence_options){
            .bucket_count = bucket_count,
            .bucket_sessions_max = (uint32_t)settings->bucket_sessions_max,
        }),
        .histories = histories_new(&(const struct histories_options){
            .bucket_count = bucket_count,
            .kinds = walk_kinds(settings),
        })};
    return (struct customer_sink){
        .context = indexes,
        .session_put = evidence_session_put,
        .session_remove = evidence_session_remove,
        .history_put = histories_history_put,
        .history_left_out = histories_history_left_out,
        .sessions_limit = evidence_sessions_limit,
        .habits_change = histories_habits_change,
    };
}

void customer_indexes_close(struct customer_indexes *indexes)
{
    evidence_free(indexes->evidence);
    histories_free(indexes->histories);
    free(indexes->actions);
    free(indexes->places);
}

enum status customer_indexes_search(const struct customer_indexes *indexes,
                                    const struct recommend_customer_search *search,
                                    uint64_t buckets, uint64_t version,
                                    struct arena *arena,
                                    struct recommend_customer_found *out)
{
    if (search->sources & 1u << RECOMMEND_SOURCE_NEIGHBOURS) {
        struct recommend_query query = search->neighbours;
        query.buckets &= buckets;
        TRY(recommend_search(indexes->evidence, &query, arena, &out->neighbours));
        out->neighbours.version = version;
        out->sources |= 1u << RECOMMEND_SOURCE_NEIGHBOURS;
    }
    if (search->sources & 1u << RECOMMEND_SOURCE_WALK) {
        struct walk_query query = search->walk;
        query.buckets &= buckets;
        TRY(walk_search(indexes->histories, &query, arena, &out->walk));
        out->walk.version = version;
        out->sources |= 1u << RECOMMEND_SOURCE_WALK;
    }
    if (search->sources & 1u << RECOMMEND_SOURCE_WALK_THEN) {
        struct walk_query query = search->walk_then;
        query.buckets &= buckets;
        TRY(walk_search(indexes->histories, &query, arena, &out->walk_then));
        out->walk_then.version = version;
        out->sources |= 1u << RECOMMEND_SOURCE_WALK_THEN;
    }
    return STATUS_OK;
}

bool customer_indexes_take_degrees(struct customer_indexes *indexes,
                                   enum recommend_degrees kind, uint64_t version,
                                   struct degree_delta *out_delta)
{
    if (kind == RECOMMEND_DEGREES_SESSIONS &&
        evidence_degrees_changed(indexes->evidence)) {
        evidence_take_degrees(indexes->evidence, version, out_delta);
        return true;
    }
    if (kind == RECOMMEND_DEGREES_PLACES && evidence_places_changed(indexes->evidence)) {
        evidence_take_places(indexes->evidence, version, out_delta);
        return true;
    }
    if (kind == RECOMMEND_DEGREES_CUSTOMERS &&
        histories_degrees_changed(indexes->histories)) {
        histories_take_degrees(indexes->histories, version, out_delta);
        return true;
    }
    return false;
}
