/* SPDX-License-Identifier: Apache-2.0 */
/*
 *     upsert:  propose -> [wait] -> count evicted events
 *     erase:   read the links -> count evicted events -> propose -> [wait -> confirm each other shard -> propose again]
 *
 * The steps in brackets run only if the outcome is unsettled. The second proposal is a replay,
 * which returns the proof with the visitors' counts. Apply cannot count evicted events, which are only
 * on disk; a shard that does not answer for them delays a change, but does not stop it.
 */
#include "server/service/persona/persona_settle.h"

#include "server/service/call/confirm.h"
#include "server/service/call/service_private.h"
#include "server/service/persona/persona_read.h"
#include "shard/base/feature_level.h"
#include "shard/replica/command.h"

enum {
    SETTLE_COUNT_WAIT_US = 2000 * 1000,
};

struct settle {
    struct edge_one *one;
    edge_finish *finish;
    struct hash128 actor;
    struct persona_read *read; /* NULL until needed */
    struct confirm *confirm;
    struct hash128 *others; /* one linked actor of each other shard */
    uint32_t other_count;
    struct customer_command erase;
    uint64_t deadline_us; /* of the call, while the counts have an earlier one */
    bool replayed;
};

struct settle_read {
    struct persona_read read;
    struct confirm confirm;
    struct settle *settle;
};

void persona_submit(struct edge_one *one, struct hash128 actor, edge_finish *finish)
{
    edge_submit_command(
        one,
        shard_map_owner(one->edge.service->map, SHARD_MAP_CUSTOMER, customer_hash(actor))
            ->shard_id,
        finish);
}

void persona_fail_wait(struct edge *edge, enum status status)
{
    if (status != STATUS_OUTCOME_UNKNOWN) {
        edge_fail_status(edge, status);
        return;
    }
    EDGE_FAIL(
        edge, status, "",
        "the change is logged, but a shard did not confirm it in time; it completes "
        "by itself, and a retry with the same request_id waits for that");
}

static struct settle *settle_of(struct persona_read *read)
{
    return CONTAINER_OF(read, struct settle_read, read)->settle;
}

static struct settle *settle_new(struct edge_one *one, struct hash128 actor,
                                 edge_finish *finish)
{
    struct settle *settle = arena_alloc(one->edge.arena, sizeof *settle);
    if (settle == NULL) {
        edge_fail_memory(&one->edge);
        return NULL;
    }
    *settle = (struct settle){.one = one, .finish = finish, .actor = actor};
    one->user = settle;
    return settle;
}

static void settle_ask(struct settle *settle, struct persona_query query,
                       void (*done)(struct persona_read *read))
{
    struct edge *edge = &settle->one->edge;
    if (settle->read == NULL) {
        struct settle_read *each = arena_zalloc(edge->arena, sizeof *each);
        if (each == NULL) {
            edge_fail_memory(edge);
            return;
        }
        each->settle = settle;
        settle->read = &each->read;
        settle->confirm = &each->confirm;
    }
    settle->read->edge = edge;
    settle->read->query = query;
    settle->read->done = done;
    persona_read_start(settle->read);
}

static void settle_count(struct settle *settle, struct persona_query query,
                         void (*done)(struct persona_read *read))
{
    struct edge *edge = &settle->one->edge;
    uint64_t wait_us = (uint64_t)rpc_call_time_left_us(edge->rpc) / 2;
    uint64_t due_us = service_now().monotonic_us +
                      (wait_us < SETTLE_COUNT_WAIT_US ? wait_us : SETTLE_COUNT_WAIT_US);
    settle->deadline_us = edge->deadline_us;
    edge->deadline_us = due_us < edge->deadline_us ? due_us : edge->deadline_us;
    query.actor = settle->actor;
    query.counts = true;
    settle_ask(settle, query, done);
}

static struct settle *settle_counted(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    settle->one->edge.deadline_us = settle->deadline_us;
    return settle;
}

/* False: the outcome is settled, and `done` will not run. */
static bool settle_wait(struct edge_one *one, void (*done)(struct persona_read *read))
{
    struct settle *settle = one->user;
    settle->replayed = one->outcome->customer.replayed;
    if (!one->outcome->customer.unsettled) {
        return false;
    }
    settle_ask(settle,
               (struct persona_query){.actor = settle->actor, .wait = PERSONA_WAIT_ALL},
               done);
    return true;
}

/* --- Profile writes ---------------------------------------------------------------------- */

static void upsert_counted(struct persona_read *read)
{
    struct settle *settle = settle_counted(read);
    if (read->status == STATUS_OK) {
        settle->one->outcome->customer.profile.event_count = read->view.event_counts[0];
    }
    settle->finish(settle->one);
}

static void upsert_count(struct settle *settle)
{
    if (settle->one->outcome->customer.may_have_evicted) {
        settle_count(settle, (struct persona_query){0}, upsert_counted);
    } else {
        settle->finish(settle->one);
    }
}

static void upsert_settled(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    if (read->status == STATUS_OK) {
        upsert_count(settle);
    } else {
        persona_fail_wait(&settle->one->edge, read->status);
    }
}

static void upsert_applied(struct edge_one *one)
{
    if (!settle_wait(one, upsert_settled)) {
        upsert_count(one->user);
    }
}

void persona_submit_upsert(struct edge_one *one, struct hash128 customer,
                           edge_finish *finish)
{
    if (settle_new(one, customer, finish) != NULL) {
        persona_submit(one, customer, upsert_applied);
    }
}

/* --- Erasure ----------------------------------------------------------------------------- */

static void erase_replayed(struct edge_one *one)
{
    const struct settle *settle = one->user;
    one->outcome->customer.replayed = settle->replayed;
    settle->finish(one);
}

static void erase_confirm_next(struct settle *settle);

static void erase_confirmed(struct confirm *confirm)
{
    erase_confirm_next(CONTAINER_OF(confirm, struct settle_read, confirm)->settle);
}

/* The read's stamp is at or after the entry that changed the other actor. */
static void erase_other_read(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    if (read->status != STATUS_OK) {
        persona_fail_wait(&settle->one->edge, read->status);
        return;
    }
    *settle->confirm = (struct confirm){.edge = &settle->one->edge,
                                        .shard_id = read->stamp.shard_id,
                                        .index = read->stamp.log_index,
                                        .done = erase_confirmed};
    confirm_start(settle->confirm);
}

static void erase_confirm_next(struct settle *settle)
{
    if (settle->other_count == 0) {
        persona_submit(settle->one, settle->actor, erase_replayed);
        return;
    }
    settle_ask(settle,
               (struct persona_query){.actor = settle->others[--settle->other_count]},
               erase_other_read);
}

static void erase_settled(struct persona_read *read)
{
    if (read->status == STATUS_OK) {
        erase_confirm_next(settle_of(read));
    } else {
        persona_fail_wait(&settle_of(read)->one->edge, read->status);
    }
}

static void erase_applied(struct edge_one *one)
{
    const struct settle *settle = one->user;
    if (!settle_wait(one, erase_settled)) {
        settle->finish(one);
    }
}

static void erase_add_other(struct settle *settle, struct hash128 other)
{
    const struct shard_map *map = settle->one->edge.service->map;
    unsigned shard = shard_map_find(map, SHARD_MAP_CUSTOMER, customer_hash(other));
    for (uint32_t i = 0; i < settle->other_count; i++) {
        if (shard_map_find(map, SHARD_MAP_CUSTOMER, customer_hash(settle->others[i])) ==
            shard) {
            return;
        }
    }
    settle->others[settle->other_count++] = other;
}

/* The read has the counts of the shards that answered. */
static void erase_counted(struct persona_read *read)
{
    struct settle *settle = settle_counted(read);
    struct edge_one *one = settle->one;
    settle->erase.erase.evicted_events = read->view.event_counts[0] + read->member_events;
    if (command_encode_customer(&settle->erase, one->edge.arena, &one->command) !=
        STATUS_OK) {
        edge_fail_memory(&one->edge);
        return;
    }
    persona_submit(one, settle->actor, erase_applied);
}

static void erase_links_read(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    struct edge *edge = &settle->one->edge;
    const struct persona *persona = &read->view.persona;
    if (edge_failed(edge, read->status)) {
        return;
    }
    settle->others =
        arena_alloc(edge->arena, (read->member_count + persona->link_count + 1) *
                                     sizeof *settle->others);
    if (settle->others == NULL) {
        edge_fail_memory(edge);
        return;
    }
    for (uint32_t i = 0; i < persona->link_count; i++) {
        erase_add_other(settle, persona->links[i].visitor);
    }
    for (uint32_t i = persona->profile_count; i < read->member_count; i++) {
        erase_add_other(settle, read->members[i].actor);
    }
    if (persona->owned) {
        erase_add_other(settle, persona->owner);
    }
    if (service_cluster_level(edge->service) >= FEATURE_LEVEL_3) {
        settle_count(settle,
                     (struct persona_query){.evicted_only = true, .all_links = true},
                     erase_counted);
    } else {
        persona_submit(settle->one, settle->actor, erase_applied);
    }
}

void persona_submit_erase(struct edge_one *one, const struct customer_command *command,
                          edge_finish *finish)
{
    const struct hash128 actor = command->erase.customer;
    struct settle *settle = settle_new(one, actor, finish);
    if (settle != NULL) {
        settle->erase = *command;
        settle_ask(settle, (struct persona_query){.actor = actor, .all_links = true},
                   erase_links_read);
    }
}
