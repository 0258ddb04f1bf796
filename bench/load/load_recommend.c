/* SPDX-License-Identifier: Apache-2.0 */
/* Recommendations: one call each, or, with several in a message, BatchRecommend. */
#include <stdio.h>

#include "bench/load/load.h"
#include "shard/base/assert.h"

/* The question of a message's item `at`: the next click of its session. */
static struct souk_recommend_request question(struct load_slot *slot, unsigned at)
{
    struct load *load = slot->load;
    struct souk_recommend_request request = {
        .placement = load->options.placement,
        .filter = load->options.filter,
        .session_items = &slot->sku_pointers[at * LOAD_SESSION_ITEMS],
        .session_item_count = LOAD_SESSION_ITEMS,
        .budget_soft_ms = load->options.budget_ms,
        .count = load->options.count};
    if (load->sessions.count > 0) {
        struct session_click click = session_walk_next(&load->walk, &slot->lanes[at]);
        request.session_items = click.items;
        request.session_item_count = click.item_count;
        if (load->options.as_customers) {
            request.customer_id = click.items[click.item_count - 1];
            request.session_item_count = 0;
        }
    }
    return request;
}

static uint32_t recommend_flags(const struct load *load)
{
    return load->options.missing_ranges ? SOUK_RECOMMEND_MISSING_RANGES_ONLY : 0;
}

static void recommend_count(struct load_slot *slot,
                            const struct souk_recommend_reply *reply)
{
    slot->shown += (unsigned)reply->item_count;
    slot->empty += reply->item_count == 0;
    slot->partial += reply->coverage < 1;
}

/* --- One at a time ----------------------------------------------------------------- */

static void recommend_done(void *context, const struct souk_recommend_reply *reply,
                           const struct souk_error *error)
{
    struct load_slot *slot = context;
    if (reply != NULL) {
        recommend_count(slot, reply);
    }
    load_finish(slot, error);
}

/* --- Many in a message ------------------------------------------------------------- */

/* The oldest that was sent: answers come in that order. */
static struct load_slot *stream_answered(struct load *load)
{
    struct load_stream *stream = &load->recommendations.way;
    struct list *node;
    pthread_mutex_lock(&stream->lock);
    node = list_pop(&stream->sent);
    pthread_mutex_unlock(&stream->lock);
    return node != NULL ? LIST_ENTRY(node, struct load_slot, link) : NULL;
}

static void stream_answers(void *context, const struct souk_recommend_answers *answers)
{
    struct load *load = context;
    struct load_slot *slot = stream_answered(load);
    ASSERT(slot != NULL && answers->result_count == slot->items);
    for (size_t i = 0; i < answers->result_count; i++) {
        load_count_item(slot, &answers->results[i].status);
        if (answers->results[i].status.code == SOUK_OK) {
            recommend_count(slot, &answers->results[i].reply);
        }
    }
    load_finish(slot, NULL);
}

/* The stream is lost for good, and with it all that it was asked. */
static void stream_fail(struct load *load, const struct souk_error *error)
{
    struct load_slot *slot;
    fprintf(stderr, "souk-load: recommendations: %s %s\n", error->reason, error->message);
    atomic_store(&load->broken, true);
    while ((slot = stream_answered(load)) != NULL) {
        load_finish(slot, error);
    }
}

static void *stream_send(void *context)
{
    struct load *load = context;
    struct load_slot *slot;
    while ((slot = load_stream_take(&load->recommendations.way)) != NULL) {
        struct souk_error error = SOUK_ERROR_INIT;
        if (souk_recommend_stream_send_with_flags(
                load->recommendations.stream, slot->questions, slot->items,
                recommend_flags(load), &error) != SOUK_OK) {
            stream_fail(load, &error);
            souk_error_clear(&error);
        }
    }
    return NULL;
}

bool load_recommend_open(struct load *load)
{
    struct souk_recommend_stream_options options = {
        .on_answers = stream_answers, .context = load, .window = load->options.clients};
    struct souk_error error = SOUK_ERROR_INIT;
    if (load->options.batch == 1 || load->options.mix.weights[LOAD_RECOMMEND] == 0) {
        return true;
    }
    if (souk_recommend_stream_open(load->client, &options, &load->recommendations.stream,
                                   &error) != SOUK_OK) {
        fprintf(stderr, "souk-load: recommendations: %s %s\n", error.reason,
                error.message);
        souk_error_clear(&error);
        return false;
    }
    load_stream_start(&load->recommendations.way, load, stream_send);
    return true;
}

void load_recommend_close(struct load *load)
{
    load_stream_stop(&load->recommendations.way);
    souk_recommend_stream_close(load->recommendations.stream);
}

/* --- Both -------------------------------------------------------------------------- */

void load_recommend_start(struct load_slot *slot)
{
    struct load *load = slot->load;
    if (load->sessions.count == 0) {
        load_pick(slot, load->options.batch * LOAD_SESSION_ITEMS);
    }
    slot->items = load->options.batch;
    slot->failed = 0;
    for (unsigned i = 0; i < slot->items; i++) {
        slot->questions[i] = question(slot, i);
    }
    if (load->recommendations.stream != NULL) {
        load_stream_push(&load->recommendations.way, slot);
    } else {
        const struct souk_recommend_search_request request = {
            .base = {.request = slot->questions[0], .flags = recommend_flags(load)},
            .query = load->options.query};
        souk_recommend_search_start(load->client, &request, NULL, recommend_done, slot);
    }
}
