/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/integration/shop.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "tests/sim/check/history_file.h"

enum {
    SHOP_OPENING_UNITS = 4,
    SHOP_TOKEN_BYTES = 1024,
};

static const char shop_location[] = "shop";

/* What a call's numbers are on the wire. */
struct shop_names {
    char sku_id[SOUK_ID_BYTES_MAX + 1];
    char request_id[SOUK_REQUEST_ID_BYTES_MAX + 1];
    char reference[24]; /* the request's number: the ledger tells no request ids */
};

static struct shop_names shop_names_of(const struct shop *shop, uint32_t sku,
                                       uint64_t request)
{
    struct shop_names names;
    snprintf(names.sku_id, sizeof names.sku_id, "SHOP-%s-%u", shop->name, sku);
    snprintf(names.request_id, sizeof names.request_id, "%s-%" PRIu64, shop->name,
             request);
    snprintf(names.reference, sizeof names.reference, "%" PRIu64, request);
    return names;
}

uint64_t shop_now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* The time is taken under the lock, so the order of lines is that of the events. */
static uint64_t shop_record(struct shop *shop, struct history_event event)
{
    flockfile(shop->history);
    event.at_us = shop_now_us();
    history_write(shop->history, &event);
    funlockfile(shop->history);
    return event.at_us;
}

static void shop_expect(bool done, const char *why)
{
    if (!done) {
        fprintf(stderr, "shoppers: %s\n", why);
        exit(1);
    }
}

struct souk_client *shop_connect(const char *addresses)
{
    const struct souk_client_options options = {.addresses = addresses,
                                                .deadline_ms = SHOP_DEADLINE_MS,
                                                .attempts_max = SHOP_ATTEMPTS_MAX};
    struct souk_client *client = NULL;
    struct souk_error error = {0};
    shop_expect(souk_client_open(&options, &client, &error) == SOUK_OK, error.message);
    return client;
}

/* --- Answers ------------------------------------------------------------------------- */

static struct history_hold_id shop_hold_id(const char *text)
{
    if (text == NULL || text[0] == '\0') {
        return (struct history_hold_id){0, 0};
    }
    struct slice id = slice_from_string(text);
    return (struct history_hold_id){hash64(id, 1), hash64(id, 2)};
}

static void shop_buckets(const struct souk_stock_level *level,
                         int64_t out[HISTORY_BUCKETS])
{
    out[HISTORY_ON_HAND] = level->on_hand;
    out[HISTORY_DAMAGED] = level->damaged;
    out[HISTORY_QUALITY_CONTROL] = level->quality_control;
    out[HISTORY_INCOMING] = level->incoming;
    out[HISTORY_SAFETY_STOCK] = level->safety_stock;
    out[HISTORY_BACKORDER_LIMIT] = level->backorder_limit;
    out[HISTORY_HELD] = level->held;
    out[HISTORY_COMMITTED] = level->committed;
}

static void shop_told(struct shop_answer *answer, const struct souk_answer *head,
                      const struct souk_stamp *stamp)
{
    answer->attempts = head->attempts;
    answer->call.replayed = head->replayed;
    answer->call.shard = stamp->shard_id;
    answer->call.index = stamp->log_index;
    answer->call.log_ms = stamp->log_time_ms;
}

static void shop_told_hold(struct shop_answer *answer, const struct souk_hold *hold)
{
    struct history_call *call = &answer->call;
    snprintf(answer->hold_id, sizeof answer->hold_id, "%s", hold->hold_id);
    call->has_hold = true;
    call->hold = shop_hold_id(hold->hold_id);
    call->hold_state = (enum history_hold_state)hold->state;
    call->create_ms = hold->create_time_ms;
    call->expire_ms = hold->expire_time_ms;
    call->end_ms = hold->end_time_ms;
    if (call->op == HISTORY_OP_HOLD_CREATE) {
        shop_expect(hold->line_count == 1, "a hold has other lines than were asked for");
        call->lines[0].granted = hold->lines[0].granted;
    }
}

/* A refusal has no stamp: the search for an order has to find its place. */
static void shop_told_error(struct shop_answer *answer, const struct souk_error *error)
{
    bool ruled = strcmp(error->reason, "INSUFFICIENT_STOCK") == 0 ||
                 strncmp(error->reason, "HOLD_", strlen("HOLD_")) == 0;
    answer->attempts = error->attempts;
    if (!ruled || !status_from_name(error->reason, &answer->call.status)) {
        snprintf(answer->failure, sizeof answer->failure, "%s %s: %s",
                 souk_code_name(error->code), error->reason, error->message);
    }
}

/* --- Questions: each answers NULL when it fills the error ---------------------------- */

static struct souk_stock_level_reply *shop_ask_level(struct souk_client *client,
                                                     const struct shop_question *question,
                                                     const struct shop_names *names,
                                                     struct souk_error *out_error)
{
    struct souk_stock_level_reply *reply = NULL;
    if (question->call.op == HISTORY_OP_READ_LEVEL) {
        const struct souk_stock_get_request get = {.sku_id = names->sku_id,
                                                   .location_id = shop_location};
        souk_stock_get(client, &get, NULL, &reply, out_error);
    } else {
        const struct souk_stock_adjust_request adjust = {
            .request_id = names->request_id,
            .request_time_ms = question->request_time_ms,
            .sku_id = names->sku_id,
            .location_id = shop_location,
            .quantity = question->call.quantity,
            .reason = SOUK_REASON_CORRECTION,
            .reference = names->reference};
        souk_stock_adjust(client, &adjust, NULL, &reply, out_error);
    }
    return reply;
}

static struct souk_hold_reply *shop_ask_hold(struct souk_client *client,
                                             const struct shop_question *question,
                                             const struct shop_names *names,
                                             struct souk_error *out_error)
{
    const struct souk_hold_line line = {.sku_id = names->sku_id,
                                        .location_id = shop_location,
                                        .quantity = question->call.lines[0].quantity};
    const struct souk_hold_create_request create = {.request_id = names->request_id,
                                                    .request_time_ms =
                                                        question->request_time_ms,
                                                    .lines = &line,
                                                    .line_count = 1,
                                                    .reference = names->reference,
                                                    .ttl_ms = question->call.ttl_ms};
    const struct souk_hold_get_request get = {.hold_id = question->hold_id};
    const struct souk_hold_end_request end = {.request_id = names->request_id,
                                              .request_time_ms =
                                                  question->request_time_ms,
                                              .hold_id = question->hold_id};
    struct souk_hold_reply *reply = NULL;
    switch ((unsigned)question->call.op) {
    case HISTORY_OP_HOLD_CREATE:
        souk_hold_create(client, &create, NULL, &reply, out_error);
        break;
    case HISTORY_OP_READ_HOLD:
        souk_hold_get(client, &get, NULL, &reply, out_error);
        break;
    case HISTORY_OP_HOLD_COMMIT:
        souk_hold_commit(client, &end, NULL, &reply, out_error);
        break;
    case HISTORY_OP_HOLD_RELEASE:
        souk_hold_release(client, &end, NULL, &reply, out_error);
        break;
    case HISTORY_OP_HOLD_FULFIL:
        souk_hold_fulfil(client, &end, NULL, &reply, out_error);
        break;
    case HISTORY_OP_HOLD_CANCEL:
        souk_hold_cancel(client, &end, NULL, &reply, out_error);
        break;
    default:
        UNREACHABLE();
    }
    return reply;
}

static void shop_send(const struct shop *shop, struct souk_client *client,
                      const struct shop_question *question, struct shop_answer *answer)
{
    const struct history_call *call = &question->call;
    const struct shop_names names = shop_names_of(shop, call->sku, call->request);
    struct souk_stock_level_reply *level = NULL;
    struct souk_hold_reply *hold = NULL;
    struct souk_error error = {0};
    if (call->op == HISTORY_OP_ADJUST || call->op == HISTORY_OP_READ_LEVEL) {
        level = shop_ask_level(client, question, &names, &error);
    } else {
        hold = shop_ask_hold(client, question, &names, &error);
    }
    if (level != NULL) {
        shop_told(answer, &level->answer, &level->stamp);
        answer->call.has_level = true;
        shop_buckets(&level->level, answer->call.buckets);
    } else if (hold != NULL) {
        shop_told(answer, &hold->answer, &hold->stamp);
        shop_told_hold(answer, &hold->hold);
    } else {
        shop_told_error(answer, &error);
    }
    souk_reply_free(level);
    souk_reply_free(hold);
    souk_error_clear(&error);
}

void shop_ask(struct shop *shop, struct souk_client *client,
              struct shop_question *question, struct shop_answer *out_answer)
{
    struct history_call *call = &question->call;
    call->number = ++shop->calls;
    if (call->op < HISTORY_OP_READ_LEVEL && call->request == 0) {
        call->request = call->number;
        question->request_time_ms = (int64_t)time(NULL) * 1000;
    }
    *out_answer = (struct shop_answer){.call = *call};
    uint64_t began_us =
        shop_record(shop, (struct history_event){.type = HISTORY_INVOKE, .call = *call});
    for (;;) {
        bool outage = shop->outage;
        shop_send(shop, client, question, out_answer);
        if (out_answer->failure[0] == '\0' || !(outage || shop->outage)) {
            break;
        }
        *out_answer = (struct shop_answer){.call = *call, .sent_again = true};
    }
    const struct history_event end = {
        .type = out_answer->failure[0] == '\0' ? HISTORY_OK : HISTORY_INFO,
        .call = out_answer->call};
    out_answer->took_us = shop_record(shop, end) - began_us;
}

/* --- Before and after ---------------------------------------------------------------- */

static struct history_call shop_insist(struct shop *shop, struct souk_client *client,
                                       struct history_call call)
{
    struct shop_question question = {.call = call};
    struct shop_answer answer;
    shop_ask(shop, client, &question, &answer);
    shop_expect(answer.failure[0] == '\0', answer.failure);
    return answer.call;
}

void shop_stock(struct shop *shop, struct souk_client *client)
{
    const struct souk_location_upsert_request place = {
        .location = {.location_id = shop_location, .name = "Shop"}};
    struct souk_location_upsert_reply *placed = NULL;
    struct souk_error error = {0};
    shop_expect(souk_location_upsert(client, &place, NULL, &placed, &error) == SOUK_OK,
                error.message);
    souk_reply_free(placed);
    for (uint32_t sku = 0; sku < SHOP_SKUS; sku++) {
        const struct shop_names names = shop_names_of(shop, sku, 0);
        const struct souk_sku_upsert_request upsert = {
            .sku = {.sku_id = names.sku_id, .name = "Scarce"}};
        const struct history_call fill = {
            .op = HISTORY_OP_ADJUST, .sku = sku, .quantity = SHOP_OPENING_UNITS};
        struct souk_sku_upsert_reply *made = NULL;
        shop_expect(souk_sku_upsert(client, &upsert, NULL, &made, &error) == SOUK_OK,
                    error.message);
        souk_reply_free(made);
        shop_insist(shop, client, fill);
    }
}

static struct history_row shop_row(const struct souk_movement *movement, uint32_t sku)
{
    struct history_row row = {.shard = movement->shard_id,
                              .index = movement->log_index,
                              .sub = movement->log_sub,
                              .sku = sku,
                              .reason = movement->reason,
                              .hold = shop_hold_id(movement->hold_id),
                              .log_ms = movement->log_time_ms};
    /* The end of a hold has the reference of its creation. */
    if (movement->reason <= SOUK_REASON_HOLD) {
        row.request = strtoull(movement->reference, NULL, 10);
    }
    shop_buckets(&movement->before, row.before);
    shop_buckets(&movement->after, row.after);
    return row;
}

/* Oldest first, and no further than the level was read: holds go on expiring. */
static void shop_ledger(struct shop *shop, struct souk_client *client,
                        const struct history_call *read)
{
    const struct shop_names names = shop_names_of(shop, read->sku, 0);
    char token[SHOP_TOKEN_BYTES] = "";
    const struct souk_movement_list_request request = {
        .sku_id = names.sku_id, .page_size = SOUK_BATCH_MAX, .page_token = token};
    struct history_row *rows = NULL;
    size_t count = 0, capacity = 0;
    do {
        struct souk_movement_list_reply *page = NULL;
        struct souk_error error = {0};
        shop_expect(souk_movement_list(client, &request, NULL, &page, &error) == SOUK_OK,
                    error.message);
        memory_reserve((void **)&rows, &capacity, count + page->movement_count,
                       sizeof *rows);
        for (size_t i = 0; i < page->movement_count; i++) {
            rows[count++] = shop_row(&page->movements[i], read->sku);
        }
        snprintf(token, sizeof token, "%s",
                 page->next_page_token != NULL ? page->next_page_token : "");
        souk_reply_free(page);
    } while (token[0] != '\0');
    /* Without any rows the checkers would take it that nobody meant to tell them. */
    shop_expect(count > 0, "the ledger of a SKU is empty");
    while (count > 0 && rows[--count].index <= read->index) {
        shop_record(shop,
                    (struct history_event){.type = HISTORY_MOVEMENT, .row = rows[count]});
    }
    free(rows);
}

void shop_audit(struct shop *shop, struct souk_client *client)
{
    struct history_call reads[SHOP_SKUS];
    for (uint32_t sku = 0; sku < SHOP_SKUS; sku++) {
        reads[sku] = shop_insist(
            shop, client, (struct history_call){.op = HISTORY_OP_READ_LEVEL, .sku = sku});
    }
    for (uint32_t sku = 0; sku < SHOP_SKUS; sku++) {
        shop_ledger(shop, client, &reads[sku]);
    }
    for (uint32_t sku = 0; sku < SHOP_SKUS; sku++) {
        struct history_event level = {
            .type = HISTORY_LEVEL,
            .row = {.shard = reads[sku].shard, .index = reads[sku].index, .sku = sku}};
        memcpy(level.row.after, reads[sku].buckets, sizeof level.row.after);
        shop_record(shop, level);
    }
}
