/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/event_batch.h"

#include "proto/rpc/rpc_message.h"
#include "server/access/access.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "shard/base/feature_level.h"
#include "shard/base/metric.h"
#include "shard/query/customer_types.h"
#include "shard/replica/command.h"

enum {
    COPIES_WAIT_US = PERSONA_RESEND_US + 100 * 1000,
};

static enum status event_part_fill(struct shard_request *part, void *user)
{
    const struct event_batch *batch = user;
    uint32_t count = part->item_count;
    struct slice *bytes = shard_request_commands(
        part, (count + EVENT_COMMAND_EVENTS - 1) / EVENT_COMMAND_EVENTS);
    struct customer_event events[EVENT_COMMAND_EVENTS];
    for (uint32_t next = 0; next < count;) {
        struct customer_command command = {
            .kind = CUSTOMER_RECORD, .record = {.events = events, .imported_ids = true}};
        while (next < count && command.record.event_count < EVENT_COMMAND_EVENTS) {
            events[command.record.event_count++] = batch->events[part->items[next++]];
        }
        TRY(command_encode_customer(&command, part->arena, bytes++));
    }
    return STATUS_OK;
}

/* Beyond the quota of its address, a page's event goes into a private session. */
static void event_limit_weight(struct event_batch *batch, struct customer_event *event)
{
    const struct slice prefix = slice_from_string(CUSTOMER_PRIVATE_SESSION_PREFIX);
    struct slice id = event->session_id;
    if (!access_is_public(batch->edge.rpc) ||
        service_cluster_level(batch->edge.service) < FEATURE_LEVEL_4 ||
        access_counts_as_evidence(batch->edge.rpc, event->customer.low, id,
                                  (int64_t)service_now().monotonic_us)) {
        return;
    }
    /* A long id loses whole characters at its start. */
    while (id.size > 0 && (prefix.size + id.size > CUSTOMER_SESSION_ID_BYTES_MAX ||
                           (id.data[0] & 0xc0) == 0x80)) {
        id = slice_of(id.data + 1, id.size - 1);
    }
    uint8_t *marked = arena_alloc(batch->scatter.arena, prefix.size + id.size);
    memcpy(marked, prefix.data, prefix.size);
    if (id.size > 0) {
        memcpy(marked + prefix.size, id.data, id.size);
    }
    event->session_id = slice_of(marked, prefix.size + id.size);
    metric_add(METRIC_EVENTS_PRIVATE, 1);
}

enum status event_batch_make(struct event_batch *batch, Souk__V1__Event **events,
                             size_t count, struct problem *problem)
{
    const struct service *service = batch->edge.service;
    int64_t now_ms = service_now().wall_ms;
    uint32_t accepted = 0;
    TRY(check_count("events", count, 1, (size_t)service->settings->event_batch_max,
                    problem));
    scatter_init(&batch->scatter, &batch->edge);
    struct arena *arena = batch->scatter.arena;
    uint64_t *keys = arena_alloc(arena, count * sizeof *keys);
    batch->count = (uint32_t)count;
    batch->refused = arena_zalloc(arena, count * sizeof *batch->refused);
    batch->places = arena_alloc(arena, count * sizeof *batch->places);
    batch->events = arena_alloc(arena, count * sizeof *batch->events);
    for (uint32_t i = 0; i < batch->count; i++) {
        struct customer_event *event = &batch->events[accepted];
        if (rpc_message_fault(&events[i]->base, problem) == STATUS_OK &&
            intake_event(service, events[i], 0, now_ms, event, problem) == STATUS_OK) {
            event_limit_weight(batch, event);
            keys[accepted] = customer_hash(event->customer);
            batch->places[accepted++] = i;
        } else {
            batch->refused[i] = arena_copy(arena, problem, sizeof *problem);
        }
    }
    enum status status = scatter_group(&batch->scatter, SHARD_MAP_CUSTOMER, keys,
                                       accepted, event_part_fill, batch);
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(problem, status, "events",
                             "the events need more memory than one message may take");
}

static void event_batch_copied(struct scatter *scatter)
{
    struct event_batch *batch = CONTAINER_OF(scatter, struct event_batch, copies);
    batch->done(batch);
}

static bool event_part_unsettled(const struct shard_request *part)
{
    for (size_t i = 0; i < part->command_count; i++) {
        if (shard_request_command_status(part, i) == STATUS_OK &&
            part->outcomes[i].customer.unsettled) {
            return true;
        }
    }
    return false;
}

/* The events are stored whatever becomes of this wait, so its result is not looked at. */
static void event_batch_stored(struct scatter *scatter)
{
    struct event_batch *batch = CONTAINER_OF(scatter, struct event_batch, scatter);
    bool waits = false;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        if (!event_part_unsettled(part)) {
            continue;
        }
        if (!waits) {
            scatter_init(&batch->copies, &batch->edge);
            waits = true;
        }
        const struct persona_query query = {.wait = PERSONA_WAIT_COPIES,
                                            .index = part->call.stamp.log_index};
        struct shard_request *wait = scatter_add(
            &batch->copies, to_customer(batch->events[part->items[0]].customer));
        uint64_t until_us = service_now().monotonic_us + COPIES_WAIT_US;
        wait->deadline_us = wait->deadline_us != 0 && wait->deadline_us < until_us
                                ? wait->deadline_us
                                : until_us;
        wait->status = QUERY_PACK(PERSONA, wait->arena, &wait->query, &query);
    }
    if (waits) {
        scatter_run(&batch->copies, event_batch_copied);
    } else {
        batch->done(batch);
    }
}

void event_batch_run(struct event_batch *batch, void (*done)(struct event_batch *batch))
{
    batch->done = done;
    scatter_run(&batch->scatter, event_batch_stored);
}

enum status event_batch_status(const struct event_batch *batch)
{
    enum status status = STATUS_OK;
    for (unsigned p = 0; p < batch->scatter.part_count; p++) {
        const struct shard_request *part = batch->scatter.parts[p];
        for (size_t i = 0; i < part->command_count; i++) {
            status = shard_request_command_status(part, i);
            if (status == STATUS_OK) {
                return STATUS_OK;
            }
        }
    }
    return status;
}

static void event_fail(struct reply *reply, struct event_totals *out, uint32_t place,
                       const struct problem *problem)
{
    Souk__V1__EventFailure *failure = reply_alloc(reply, sizeof *failure);
    if (failure != NULL) {
        souk__v1__event_failure__init(failure);
        failure->index = place;
        failure->status = reply_item_status(reply, problem);
        out->failures[out->failure_count++] = failure;
    }
}

static void event_part_totals(const struct event_batch *batch,
                              const struct shard_request *part, struct reply *reply,
                              struct event_totals *out)
{
    struct problem problem;
    for (size_t i = 0; i < part->command_count; i++) {
        if (shard_request_command_status(part, i) == STATUS_OK) {
            out->stored += part->outcomes[i].customer.stored;
            out->duplicates += part->outcomes[i].customer.duplicates;
        }
    }
    for (unsigned i = 0; i < part->item_count && !reply->failed; i++) {
        size_t command = i / EVENT_COMMAND_EVENTS;
        const struct customer_outcome *outcome = &part->outcomes[command].customer;
        enum status status = shard_request_command_status(part, command);
        if (status == STATUS_OK) {
            status = outcome->events[i % EVENT_COMMAND_EVENTS].status;
        }
        if (status != STATUS_OK) {
            problem_set(&problem, status, "", "%s",
                        status == STATUS_QUANTITY_LIMIT
                            ? "a customer can have 16 sub-profiles; delete one first"
                            : status_text(status));
            event_fail(reply, out, batch->places[part->items[i]], &problem);
        }
    }
}

void event_batch_totals(const struct event_batch *batch, struct reply *reply,
                        struct event_totals *out)
{
    *out = (struct event_totals){0};
    REPLY_ROOM(reply, out->failures, batch->count);
    if (out->failures == NULL) {
        return;
    }
    for (uint32_t i = 0; i < batch->count && !reply->failed; i++) {
        if (batch->refused[i] != NULL) {
            event_fail(reply, out, i, batch->refused[i]);
        }
    }
    for (unsigned p = 0; p < batch->scatter.part_count && !reply->failed; p++) {
        event_part_totals(batch, batch->scatter.parts[p], reply, out);
    }
}
