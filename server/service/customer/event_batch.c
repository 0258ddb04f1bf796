/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/customer/event_batch.h"

#include "proto/rpc/rpc_message.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "shard/replica/command.h"

/* The commands for the events of a group. */
static enum status event_part_encode(struct event_batch *batch, struct event_part *part,
                                     const struct customer_event *events)
{
    unsigned count = part->group.count;
    size_t command_count = (count + EVENT_COMMAND_EVENTS - 1) / EVENT_COMMAND_EVENTS;
    struct customer_event *grouped = arena_alloc(batch->arena, count * sizeof *grouped);
    part->commands = arena_alloc(batch->arena, command_count * sizeof *part->commands);
    part->outcomes = arena_zalloc(batch->arena, command_count * sizeof *part->outcomes);
    if (grouped == NULL || part->commands == NULL || part->outcomes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned i = 0; i < count; i++) {
        grouped[i] = events[part->group.items[i]];
    }
    for (unsigned first = 0; first < count; first += EVENT_COMMAND_EVENTS) {
        unsigned left = count - first;
        struct customer_command command = {
            .kind = CUSTOMER_RECORD,
            .record = {.events = &grouped[first],
                       .event_count =
                           left < EVENT_COMMAND_EVENTS ? left : EVENT_COMMAND_EVENTS,
                       .imported_ids = true}};
        TRY(command_encode_customer(&command, batch->arena,
                                    &part->commands[part->command_count++]));
    }
    return STATUS_OK;
}

/* Adds parts for some of the accepted events; `items` NULL: for all. After a failure the batch
 * is as it was. */
static enum status event_batch_parts(struct event_batch *batch, const unsigned *items,
                                     unsigned count)
{
    const struct shard_map *map = batch->service->map;
    unsigned *shards = arena_alloc(batch->arena, (count + 1) * sizeof *shards);
    struct fan_groups groups;
    if (shards == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned i = 0; i < count; i++) {
        const struct customer_event *event = &batch->events[items != NULL ? items[i] : i];
        shards[i] =
            shard_map_find(map, SHARD_MAP_CUSTOMER, customer_hash(event->customer));
    }
    TRY(fan_groups_make(batch->arena, shards, count,
                        shard_map_count(map, SHARD_MAP_CUSTOMER), &groups));
    struct event_part *parts = arena_zalloc(
        batch->arena, (batch->part_count + groups.count + 1) * sizeof *parts);
    uint32_t *grouped = arena_alloc(batch->arena, (count + 1) * sizeof *grouped);
    if (parts == NULL || grouped == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned p = 0; p < groups.count; p++) {
        struct event_part *part = &parts[batch->part_count + p];
        part->batch = batch;
        part->group = groups.groups[p];
        part->group.items = grouped;
        for (unsigned i = 0; i < part->group.count; i++) {
            uint32_t item = groups.groups[p].items[i];
            *grouped++ = items != NULL ? items[item] : item;
        }
        part->call.shard_id =
            shard_map_range(map, SHARD_MAP_CUSTOMER, part->group.shard)->shard_id;
        TRY(event_part_encode(batch, part, batch->events));
    }
    for (unsigned p = 0; p < batch->part_count; p++) {
        parts[p] = batch->parts[p];
    }
    batch->parts = parts;
    batch->part_count += groups.count;
    return STATUS_OK;
}

enum status event_batch_make(struct event_batch *batch, struct service *service,
                             Souk__V1__Event **events, size_t count, struct arena *arena,
                             struct problem *problem)
{
    int64_t now_ms = service_now().wall_ms;
    struct customer_event *plain;
    enum status status = STATUS_TOO_LARGE;
    *batch = (struct event_batch){.service = service_newest(service), .arena = arena};
    TRY(check_count("events", count, 1, (size_t)service->settings->event_batch_max,
                    problem));
    batch->count = (uint32_t)count;
    batch->refused = arena_zalloc(arena, count * sizeof *batch->refused);
    batch->places = arena_alloc(arena, count * sizeof *batch->places);
    plain = arena_alloc(arena, count * sizeof *plain);
    if (batch->refused != NULL && batch->places != NULL && plain != NULL) {
        for (uint32_t i = 0; i < batch->count; i++) {
            struct customer_event *event = &plain[batch->accepted];
            if (rpc_message_fault(&events[i]->base, problem) == STATUS_OK &&
                intake_event(service, events[i], 0, now_ms, event, problem) ==
                    STATUS_OK) {
                batch->places[batch->accepted++] = i;
            } else {
                batch->refused[i] = arena_copy(arena, problem, sizeof *problem);
            }
        }
        batch->events = plain;
        status = event_batch_parts(batch, NULL, batch->accepted);
    }
    if (status != STATUS_OK) {
        return problem_set(problem, status, "events",
                           "the events need more memory than one message may take");
    }
    return STATUS_OK;
}

/* Gives the events that a split shard refused to new parts. Returns the first of those. */
static unsigned event_batch_reroute(struct event_batch *batch)
{
    unsigned first = batch->part_count, count = 0, *items = NULL;
    if (service_newest(batch->service) != batch->service) {
        batch->service = service_newest(batch->service);
        items = arena_alloc(batch->arena, (batch->accepted + 1) * sizeof *items);
    }
    for (unsigned p = 0; items != NULL && p < first; p++) {
        const struct event_part *part = &batch->parts[p];
        for (unsigned i = 0;
             part->call.status == STATUS_EPOCH_CHANGED && i < part->group.count; i++) {
            items[count++] = part->group.items[i];
        }
    }
    if (count > 0 && event_batch_parts(batch, items, count) == STATUS_OK) {
        for (unsigned p = 0; p < first; p++) {
            if (batch->parts[p].call.status == STATUS_EPOCH_CHANGED) {
                batch->parts[p].group.count = 0;
                batch->parts[p].command_count = 0;
            }
        }
    }
    return first;
}

/* True for whoever ends the last open part. */
static bool event_batch_leave(struct event_batch *batch)
{
    return atomic_fetch_sub_explicit(&batch->open, 1, memory_order_acq_rel) == 1;
}

static void event_batch_run(struct event_batch *batch, unsigned first);

static void event_part_done(struct shard_call *call)
{
    struct event_batch *batch = CONTAINER_OF(call, struct event_part, call)->batch;
    if (event_batch_leave(batch)) {
        event_batch_run(batch, event_batch_reroute(batch));
    }
}

static void event_part_submit(struct event_batch *batch, struct event_part *part)
{
    uint64_t shard_id = part->call.shard_id;
    arena_init(&part->own_arena, NULL, 0, 0);
    shard_call_init_propose(&part->call, shard_id, part->commands, part->command_count,
                            part->outcomes);
    part->call.deadline_us = batch->deadline_us;
    part->call.arena = &part->own_arena;
    part->call.timeline = batch->timeline;
    part->call.done = event_part_done;
    enum status status = runtime_submit(batch->service->runtime, &part->call);
    if (status != STATUS_OK) {
        part->call.status = status;
        (void)event_batch_leave(batch); /* the submitter still holds it open */
    }
}

/* Submits the parts from `first` on, and finishes when none is left. */
static void event_batch_run(struct event_batch *batch, unsigned first)
{
    for (; first < batch->part_count; first = event_batch_reroute(batch)) {
        atomic_store(&batch->open, batch->part_count - first + 1);
        for (unsigned p = first; p < batch->part_count; p++) {
            event_part_submit(batch, &batch->parts[p]);
        }
        if (!event_batch_leave(batch)) {
            return;
        }
    }
    batch->finish(batch);
}

void event_batch_submit(struct event_batch *batch, uint64_t deadline_us,
                        void (*finish)(struct event_batch *batch))
{
    batch->finish = finish;
    batch->deadline_us = deadline_us;
    event_batch_run(batch, 0);
}

/* What became of a command: those before the decided_count stand whatever the call says. */
static enum status event_command_status(const struct event_part *part, size_t command)
{
    return command < part->call.decided_count ? part->outcomes[command].status
                                              : part->call.status;
}

enum status event_batch_status(const struct event_batch *batch)
{
    enum status status = STATUS_OK;
    for (unsigned p = 0; p < batch->part_count; p++) {
        const struct event_part *part = &batch->parts[p];
        for (size_t i = 0; i < part->command_count; i++) {
            status = event_command_status(part, i);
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
                              const struct event_part *part, struct reply *reply,
                              struct event_totals *out)
{
    struct problem problem;
    for (size_t i = 0; i < part->command_count; i++) {
        if (event_command_status(part, i) == STATUS_OK) {
            out->stored += part->outcomes[i].customer.stored;
            out->duplicates += part->outcomes[i].customer.duplicates;
        }
    }
    for (unsigned i = 0; i < part->group.count && !reply->failed; i++) {
        size_t command = i / EVENT_COMMAND_EVENTS;
        const struct customer_outcome *outcome = &part->outcomes[command].customer;
        enum status status = event_command_status(part, command);
        if (status == STATUS_OK) {
            status = outcome->events[i % EVENT_COMMAND_EVENTS].status;
        }
        if (status != STATUS_OK) {
            problem_set(&problem, status, "", "%s",
                        status == STATUS_QUANTITY_LIMIT
                            ? "a customer can have 16 sub-profiles; delete one first"
                            : status_text(status));
            event_fail(reply, out, batch->places[part->group.items[i]], &problem);
        }
    }
}

void event_batch_totals(const struct event_batch *batch, struct reply *reply,
                        struct event_totals *out)
{
    *out = (struct event_totals){0};
    out->failures = reply_alloc(reply, (batch->count + 1) * sizeof *out->failures);
    if (out->failures == NULL) {
        return;
    }
    for (uint32_t i = 0; i < batch->count && !reply->failed; i++) {
        if (batch->refused[i] != NULL) {
            event_fail(reply, out, i, batch->refused[i]);
        }
    }
    for (unsigned p = 0; p < batch->part_count && !reply->failed; p++) {
        event_part_totals(batch, &batch->parts[p], reply, out);
    }
}

void event_batch_close(struct event_batch *batch)
{
    for (unsigned p = 0; p < batch->part_count; p++) {
        arena_close(&batch->parts[p].own_arena);
    }
}
