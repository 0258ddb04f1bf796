/* SPDX-License-Identifier: Apache-2.0 */
/* A checkout: hold a cart for its buyer, commit it and fulfil it, each after the step before. */
#include "bench/load/load.h"

static const char *checkout_request_id(struct load_slot *slot)
{
    uuid7_make(&slot->rng, load_wall_ms(), slot->request_ids[0]);
    return slot->request_ids[0];
}

/* Returns whether the step succeeded; otherwise the checkout has ended. */
static bool checkout_continues(struct load_slot *slot,
                               const struct souk_hold_reply *reply,
                               const struct souk_error *error)
{
    uint32_t attempts = error != NULL ? error->attempts : reply->answer.attempts;
    if (attempts > 1) {
        atomic_fetch_add(&slot->load->retries, attempts - 1);
    }
    if (error != NULL) {
        load_finish(slot, error);
    }
    return error == NULL;
}

static void checkout_fulfilled(void *context, const struct souk_hold_reply *reply,
                               const struct souk_error *error)
{
    struct load_slot *slot = context;
    if (!checkout_continues(slot, reply, error)) {
        return;
    }
    if (reply->hold.state != SOUK_HOLD_FULFILLED) {
        slot->failed = 1;
        load_slot_fail(slot, "NOT_FULFILLED");
    }
    load_finish(slot, NULL);
}

static void checkout_committed(void *context, const struct souk_hold_reply *reply,
                               const struct souk_error *error)
{
    struct load_slot *slot = context;
    if (!checkout_continues(slot, reply, error)) {
        return;
    }
    if (slot->load->options.no_fulfil) {
        load_finish(slot, NULL);
    } else {
        const struct souk_hold_end_request request = {
            .request_id = checkout_request_id(slot), .hold_id = reply->hold.hold_id};
        souk_hold_fulfil_start(slot->load->client, &request, NULL, checkout_fulfilled,
                               slot);
    }
}

static void checkout_held(void *context, const struct souk_hold_reply *reply,
                          const struct souk_error *error)
{
    struct load_slot *slot = context;
    if (checkout_continues(slot, reply, error)) {
        const struct souk_hold_end_request request = {
            .request_id = checkout_request_id(slot), .hold_id = reply->hold.hold_id};
        souk_hold_commit_start(slot->load->client, &request, NULL, checkout_committed,
                               slot);
    }
}

void load_checkout_start(struct load_slot *slot)
{
    struct load *load = slot->load;
    struct cart cart;
    if (!cart_set_next(&load->carts, &cart)) {
        load_slot_release(slot);
        return;
    }
    for (size_t i = 0; i < cart.line_count; i++) {
        key_choice_sku_id(cart.lines[i].key, slot->sku_ids[i]);
        slot->lines[i] = (struct souk_hold_line){.sku_id = slot->sku_ids[i],
                                                 .location_id = load->options.location,
                                                 .quantity = cart.lines[i].quantity};
    }
    slot->items = 1;
    slot->failed = 0;
    const struct souk_hold_create_for_buyer_request request = {
        .create = {.request_id = checkout_request_id(slot),
                   .lines = slot->lines,
                   .line_count = cart.line_count,
                   .ttl_ms = load->options.ttl_ms},
        .buyer = {.customer_id = cart.buyer}};
    souk_hold_create_for_buyer_start(load->client, &request, NULL, checkout_held, slot);
}
