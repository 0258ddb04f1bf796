/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/hold_run.h"

#include <inttypes.h>
#include <stdio.h>

#include "server/service/call/kit_read.h"
#include "server/service/call/service_private.h"
#include "server/service/hold/hold_earlier.h"
#include "server/service/price/quote_accounts.h"
#include "server/service/price/quote_buyer.h"
#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/metric.h"
#include "shard/inventory/kit.h"
#include "shard/replica/command.h"

enum {
    HOLD_RUN_SHARDS_NAMED_MAX = 8,
};

static void hold_run_step(struct hold_run *run);

void hold_run_init(struct hold_run *run, struct service *service, struct arena *arena,
                   uint64_t deadline_us, uint64_t shard_id,
                   const struct inventory_command *command)
{
    memset(run, 0, sizeof *run);
    run->service = service;
    run->arena = arena;
    run->begin_us = service_now().monotonic_us;
    run->deadline_us = deadline_us;
    run->shard_id = shard_id;
    run->command = *command;
    hold_flow_init(&run->flow, command->kind);
}

static void hold_run_end(struct hold_run *run, enum status status)
{
    if (status == STATUS_OK &&
        hold_earlier_possible(run->service, &run->command, &run->outcome.inventory)) {
        hold_earlier_find(run);
        return;
    }
    run->status = status;
    run->finish(run);
}

/* --- Answers ---------------------------------------------------------------------------- */

/* If the shard was split, repeats the step at the half that has the request's key. */
static bool hold_run_follows_split(struct hold_run *run)
{
    if (run->call.status != STATUS_EPOCH_CHANGED) {
        return false;
    }
    run->service = service_newest(run->service);
    const struct shard_map *map = run->service->map;
    unsigned place = shard_map_find(map, SHARD_MAP_SKU, run->command.identity.anchor);
    uint64_t shard_id = shard_map_range(map, SHARD_MAP_SKU, place)->shard_id;
    if (shard_id == run->shard_id) {
        return false;
    }
    run->shard_id = shard_id;
    run->wait_us = 0;
    hold_run_step(run);
    return true;
}

static void hold_run_decided(struct shard_call *call)
{
    struct hold_run *run = CONTAINER_OF(call, struct hold_run, call);
    if (hold_run_follows_split(run)) {
        return;
    }
    if (call->status != STATUS_OK) {
        hold_run_end(run, call->status);
        return;
    }
    hold_flow_heard(&run->flow, &run->outcome.inventory);
    hold_run_step(run);
}

/* A shard that has not applied it yet, each once. */
static void hold_run_add_pending(struct hold_run *run, uint64_t *shards, uint64_t hash)
{
    const struct shard_map *map = run->service->map;
    unsigned place = shard_map_find(map, SHARD_MAP_SKU, hash);
    uint64_t shard_id = shard_map_range(map, SHARD_MAP_SKU, place)->shard_id;
    size_t at = 0;
    while (at < run->pending_count && shards[at] != shard_id) {
        at++;
    }
    shards[at] = shard_id;
    run->pending_count += at == run->pending_count;
}

static void hold_run_note_pending(struct hold_run *run, const uint64_t *hashes,
                                  uint32_t count)
{
    uint64_t *shards = arena_alloc(run->arena, ((size_t)count + 1) * sizeof *shards);
    run->pending_shards = shards;
    run->pending_count = 0;
    for (uint32_t i = 0; shards != NULL && i < count; i++) {
        hold_run_add_pending(run, shards, hashes[i]);
    }
}

/* The home could not be asked any more. What it decided stands, and is told; any other
 * shard of the hold may not have applied it. */
static void hold_run_unheard(struct hold_run *run)
{
    const struct inventory_hold *hold = &run->outcome.inventory.hold;
    uint64_t *hashes;
    uint32_t count = 0;
    hashes = arena_alloc(run->arena, ((size_t)hold->line_count + 1) * sizeof *hashes);
    for (uint32_t i = 0; hashes != NULL && i < hold->line_count; i++) {
        uint64_t hash = hash64(hold->lines[i].sku_id, run->service->map->hash_seed);
        unsigned place = shard_map_find(run->service->map, SHARD_MAP_SKU, hash);
        if (shard_map_range(run->service->map, SHARD_MAP_SKU, place)->shard_id !=
            run->shard_id) {
            hashes[count++] = hash;
        }
    }
    hold_run_note_pending(run, hashes, count);
    hold_run_end(run,
                 run->outcome.inventory.pending ? STATUS_OUTCOME_UNKNOWN : STATUS_OK);
}

/* Whether only shards without a quorum have yet to apply a change that is decided. */
static bool hold_run_waits_in_vain(const struct hold_run *run)
{
    const struct inventory_answer *answer = &run->answer.inventory;
    if (run->call.status != STATUS_OK || answer->status != STATUS_OK) {
        return runtime_shard_is_down(run->service->runtime, run->shard_id);
    }
    bool all = !answer->outcome->pending;
    for (uint32_t i = 0; all && i < answer->pending_count; i++) {
        all = service_key_is_down(run->service, answer->pending_hashes[i]);
    }
    return all;
}

/* The question has ended. May it be asked again? */
static bool hold_run_asks_again(const struct hold_run *run)
{
    const struct inventory_answer *answer = &run->answer.inventory;
    bool late = run->call.status == STATUS_QUORUM_LOST ||
                run->call.status == STATUS_SHARD_MOVING ||
                run->call.status == STATUS_OUTCOME_UNKNOWN;
    bool open = run->call.status == STATUS_OK && answer->status == STATUS_OK &&
                (answer->outcome->pending || answer->pending_count > 0);
    return (late || open) && !hold_run_waits_in_vain(run) &&
           hold_flow_ask_until_us(service_now().monotonic_us, run->wait_us) != 0;
}

static void hold_run_told(struct shard_call *call)
{
    struct hold_run *run = CONTAINER_OF(call, struct hold_run, call);
    const struct inventory_answer *answer = &run->answer.inventory;
    bool replayed = run->outcome.inventory.replayed;
    if (hold_run_follows_split(run)) {
        return;
    }
    if (call->status == STATUS_SHARD_MOVING ||
        runtime_near_split(run->service->runtime)) {
        /* The pause does not count against the wait; the deadline still does. */
        run->wait_us =
            hold_flow_wait_until_us(service_now().monotonic_us, run->deadline_us);
    }
    if (hold_run_asks_again(run)) {
        hold_run_step(run);
        return;
    }
    if (call->status != STATUS_OK || answer->status != STATUS_OK) {
        hold_run_unheard(run);
        return;
    }
    hold_flow_heard(&run->flow, answer->outcome);
    run->outcome.inventory = *answer->outcome;
    run->outcome.inventory.replayed = replayed;
    run->outcome.status = answer->outcome->status;
    hold_run_note_pending(run, answer->pending_hashes, answer->pending_count);
    if (answer->outcome->pending) {
        hold_run_end(run, STATUS_OUTCOME_UNKNOWN);
        return;
    }
    run->wait_us = 0;
    hold_run_step(run);
}

/* --- Steps ------------------------------------------------------------------------------ */

static enum status hold_run_submit(struct hold_run *run, uint64_t deadline_us,
                                   shard_call_done *done)
{
    run->call.deadline_us = deadline_us;
    run->call.arena = run->arena;
    run->call.timeline = run->timeline;
    run->call.done = done;
    return runtime_submit(run->service->runtime, &run->call);
}

static void hold_run_propose(struct hold_run *run,
                             const struct inventory_command *command)
{
    enum status status;
    run->outcome.kind = REPLICA_SKU;
    if (command_encode_sku(command, run->arena, &run->bytes) != STATUS_OK) {
        hold_run_end(run, STATUS_TOO_LARGE);
        return;
    }
    shard_call_init_propose(&run->call, run->shard_id, &run->bytes, 1, &run->outcome);
    status = hold_run_submit(run, run->deadline_us, hold_run_decided);
    if (status != STATUS_OK) {
        run->call.appended_count = 0;
        hold_run_end(run, status);
    }
}

/* How long the command waits for other shards; NULL if it never does. */
static int64_t *hold_run_prepare_ms(struct inventory_command *command)
{
    switch ((unsigned)command->kind) {
    case INVENTORY_HOLD_CREATE:
        return &command->hold_create.prepare_ms;
    case INVENTORY_HOLD_COMMIT:
    case INVENTORY_HOLD_FULFIL:
        return &command->hold_change.prepare_ms;
    case INVENTORY_ORDER_CHANGE:
    case INVENTORY_ORDER_RECORD:
    case INVENTORY_HOLD_MERGE:
        return &command->order.prepare_ms;
    default:
        return NULL;
    }
}

static bool hold_run_has_time(const struct hold_run *run, uint64_t at_us)
{
    /* The refusals that ask for a kit's parts or about the buyer are none that the caller should see. */
    return run->outcome.inventory.next_attempt == 0 ||
           run->outcome.inventory.field == INVENTORY_FIELD_KIT ||
           run->outcome.inventory.field == INVENTORY_FIELD_BUYER ||
           hold_flow_has_time(run->begin_us, at_us, run->deadline_us);
}

static void hold_run_attempt(struct hold_run *run)
{
    int64_t *prepare_ms = hold_run_prepare_ms(&run->command);
    if (run->outcome.inventory.next_attempt != 0 && prepare_ms != NULL) {
        uint64_t now_us = service_now().monotonic_us;
        if (!hold_run_has_time(run, now_us)) {
            hold_run_end(run, STATUS_OK);
            return;
        }
        *prepare_ms = hold_flow_prepare_ms(*prepare_ms, now_us, run->deadline_us);
    }
    run->command.identity.attempt = run->flow.attempt;
    hold_run_propose(run, &run->command);
}

static void hold_run_wait(struct hold_run *run)
{
    uint64_t now_us = service_now().monotonic_us;
    uint64_t until_us;
    bool first = run->wait_us == 0;
    if (first) {
        run->wait_us = hold_flow_wait_until_us(now_us, run->deadline_us);
    }
    until_us = hold_flow_ask_until_us(now_us, run->wait_us);
    if (first && until_us == 0 && run->wait_us > now_us) {
        until_us = run->wait_us; /* even a short deadline gets one question */
    }
    run->query = INVENTORY_READ(OUTCOME, .asked = &run->command);
    shard_call_init_read(&run->call, run->shard_id, &run->query, &run->answer);
    if (until_us == 0 || hold_run_submit(run, until_us, hold_run_told) != STATUS_OK) {
        hold_run_unheard(run);
    }
}

static void hold_run_pause_over(struct runtime_timer *timer, struct moment now)
{
    struct hold_run *run = CONTAINER_OF(timer, struct hold_run, timer);
    (void)now;
    metric_add(METRIC_HOLD_RETRIES, 1);
    hold_flow_paused(&run->flow);
    hold_run_step(run);
}

static void hold_run_pause(struct hold_run *run, unsigned loop)
{
    uint64_t now_us = service_now().monotonic_us;
    uint64_t chance = hash_mix(run->command.identity.request_id.low ^ now_us);
    uint64_t at_us = now_us + hold_flow_pause_us(&run->flow, chance);
    if (hold_run_has_time(run, at_us)) {
        runtime_timer_set(run->service->runtime, loop, &run->timer, at_us);
    } else {
        hold_run_end(run, STATUS_OK);
    }
}

static void hold_run_pause_task(struct runtime_task *task, struct moment now)
{
    (void)now;
    hold_run_step(CONTAINER_OF(task, struct hold_run, task));
}

static void hold_run_expand(void *user, enum status status, uint64_t shard_id,
                            const struct slice *kits)
{
    struct hold_run *run = user;
    status = status == STATUS_OK ? kit_expand(&run->command, kits, run->arena) : status;
    if (status != STATUS_OK) {
        run->shard_id = shard_id != 0 ? shard_id : run->shard_id; /* for the error */
        run->call.appended_count = 0;
        hold_run_end(run, status);
        return;
    }
    hold_flow_paused(&run->flow);
    hold_run_step(run);
}

/* Instead of a pause. False: the attempt was not refused for a kit. */
static bool hold_run_reads_kits(struct hold_run *run)
{
    const struct edge edge = {
        .service = run->service, .arena = run->arena, .deadline_us = run->deadline_us};
    uint32_t count = 0;
    if (run->outcome.inventory.field != INVENTORY_FIELD_KIT ||
        (run->command.kind != INVENTORY_HOLD_CREATE &&
         run->command.kind != INVENTORY_ORDER_CHANGE)) {
        return false;
    }
    const struct slice *ids = kit_asked(&run->command, run->arena, &count);
    kit_read(&edge, ids, count, hold_run_expand, run);
    return true;
}

static void hold_run_buyer_checked(void *user, enum status status)
{
    struct hold_run *run = user;
    if (status != STATUS_OK) {
        run->call.appended_count = 0;
        run->outcome = (struct replica_outcome){
            .kind = REPLICA_SKU,
            .status = status,
            .inventory = {.status = status, .field = INVENTORY_FIELD_BUYER}};
        run->status = status == STATUS_INVALID ? STATUS_OK : status;
        run->finish(run);
        return;
    }
    if (run->command.kind == INVENTORY_HOLD_COMMIT) {
        run->command.hold_change.compares_buyer = false;
        hold_flow_paused(&run->flow);
    }
    hold_run_step(run);
}

static void hold_run_check_buyer(struct hold_run *run)
{
    const struct edge edge = {
        .service = run->service, .arena = run->arena, .deadline_us = run->deadline_us};
    quote_buyer_check(&edge, &run->command, hold_run_buyer_checked, run);
}

/* If a hold was refused for a shard that is known to be down, makes that the shard of the error. */
static bool hold_run_names_outage(struct hold_run *run)
{
    const struct inventory_hold_create *create = &run->command.hold_create;
    const struct shard_map *map = run->service->map;
    bool lost = run->command.kind == INVENTORY_HOLD_CREATE &&
                run->outcome.inventory.status == STATUS_QUORUM_LOST &&
                run->outcome.inventory.next_attempt != 0;
    for (uint32_t i = 0; lost && i < create->line_count; i++) {
        if (service_sku_is_down(run->service, create->lines[i].sku_id)) {
            unsigned place = shard_map_find(
                map, SHARD_MAP_SKU, hash64(create->lines[i].sku_id, map->hash_seed));
            run->shard_id = shard_map_range(map, SHARD_MAP_SKU, place)->shard_id;
            return true;
        }
    }
    return false;
}

/* A participant that is splitting, electing or busy looks like one without a quorum, but is back soon. */
static bool hold_run_expects_participant(const struct hold_run *run)
{
    const struct service *service = run->service;
    return runtime_near_split(service->runtime) ||
           (!runtime_has_outage(service->runtime) &&
            hold_flow_fits_attempt(&run->flow, service->settings->hold_prepare_ms,
                                   service_now().monotonic_us, run->deadline_us));
}

static void hold_run_finish(struct hold_run *run)
{
    const struct inventory_outcome *outcome = &run->outcome.inventory;
    if (outcome->status == STATUS_QUORUM_LOST && outcome->next_attempt != 0 &&
        run->deadline_us != 0 && hold_run_prepare_ms(&run->command) != NULL &&
        hold_run_expects_participant(run)) {
        run->flow.step = HOLD_STEP_PROPOSE;
        run->flow.timeouts++;
        run->flow.attempt = outcome->next_attempt;
        hold_run_attempt(run);
    } else {
        hold_run_end(run, hold_run_names_outage(run) ? STATUS_QUORUM_LOST : STATUS_OK);
    }
}

static void hold_run_step(struct hold_run *run)
{
    struct inventory_command seal;
    unsigned loop;
    run->timer.fire = hold_run_pause_over;
    switch (run->flow.step) {
    case HOLD_STEP_PROPOSE:
        hold_run_attempt(run);
        break;
    case HOLD_STEP_WAIT:
        hold_run_wait(run);
        break;
    case HOLD_STEP_SEAL:
        seal = (struct inventory_command){.kind = INVENTORY_REQUEST_SEAL,
                                          .identity = run->command.identity};
        hold_run_propose(run, &seal);
        break;
    case HOLD_STEP_PAUSE:
        if (run->command.kind == INVENTORY_HOLD_COMMIT &&
            run->outcome.inventory.field == INVENTORY_FIELD_BUYER) {
            hold_run_check_buyer(run);
            break;
        }
        if (hold_run_reads_kits(run)) {
            break;
        }
        if (!runtime_loop_of(run->service->runtime, run->shard_id, &loop)) {
            hold_run_end(run, STATUS_EPOCH_CHANGED);
        } else if (runtime_on_loop(run->service->runtime, loop)) {
            hold_run_pause(run, loop);
        } else { /* its timers are that loop's */
            run->task.run = hold_run_pause_task;
            runtime_post(run->service->runtime, loop, &run->task);
        }
        break;
    case HOLD_STEP_DONE:
        hold_run_finish(run);
        break;
    }
}

static void hold_run_checked(void *user, enum status status)
{
    if (status == STATUS_OK) {
        hold_run_check_buyer(user);
    } else {
        hold_run_end(user, status);
    }
}

void hold_run_start(struct hold_run *run)
{
    if (quote_accounts_pending(&run->command)) {
        const struct edge edge = {.service = run->service,
                                  .arena = run->arena,
                                  .deadline_us = run->deadline_us};
        quote_accounts_check(&edge, &run->command, hold_run_checked, run);
    } else {
        hold_run_step(run);
    }
}

bool hold_run_resume(struct hold_run *run, const struct inventory_outcome *outcome)
{
    run->outcome.kind = REPLICA_SKU;
    run->outcome.status = outcome->status;
    run->outcome.inventory = *outcome;
    hold_flow_heard(&run->flow, outcome);
    if (run->flow.step == HOLD_STEP_DONE &&
        !hold_earlier_possible(run->service, &run->command, outcome)) {
        return false;
    }
    hold_run_step(run);
    return true;
}

void hold_run_problem(const struct hold_run *run, struct problem *out)
{
    char shards[HOLD_RUN_SHARDS_NAMED_MAX * sizeof ", 18446744073709551615"] = "";
    if (run->status == STATUS_QUORUM_LOST) {
        problem_set(out, run->status, "", "shard %" PRIu64 ": %s", run->shard_id,
                    status_text(run->status));
        return;
    }
    if (run->status != STATUS_OUTCOME_UNKNOWN || run->pending_count == 0) {
        check_failed(out, "", run->status);
        return;
    }
    for (size_t i = 0; i < run->pending_count && i < HOLD_RUN_SHARDS_NAMED_MAX; i++) {
        size_t used = strlen(shards);
        snprintf(shards + used, sizeof shards - used, "%s%" PRIu64, i > 0 ? ", " : "",
                 run->pending_shards[i]);
    }
    problem_set(out, run->status, "",
                "still undecided, without a known response from shard %s%s; check souk "
                "status, and retry with the same request_id",
                shards,
                run->pending_count > HOLD_RUN_SHARDS_NAMED_MAX ? " and others" : "");
}
