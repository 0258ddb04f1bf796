/* SPDX-License-Identifier: Apache-2.0 */
/*
 *     upsert:  propose -> [wait]
 *     erase:   read the links -> propose -> [wait -> confirm each other shard -> propose again]
 *
 * The steps in brackets run only if the outcome is unsettled. The second proposal is a replay,
 * which returns the proof with the visitors' counts.
 */
#include "server/service/persona/persona_settle.h"

#include "server/service/call/confirm.h"
#include "server/service/call/service_private.h"
#include "server/service/persona/persona_read.h"

struct settle {
    struct edge_one *one;
    edge_finish *finish;
    struct hash128 actor;
    struct persona_read *read; /* NULL until needed */
    struct confirm *confirm;
    struct hash128 *others; /* one linked actor of each other shard */
    uint32_t other_count;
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
    struct problem problem;
    if (status != STATUS_OUTCOME_UNKNOWN) {
        edge_fail_status(edge, status);
        return;
    }
    problem_set(
        &problem, status, "",
        "the change is logged, but a shard did not confirm it in time; it completes "
        "by itself, and a retry with the same request_id waits for that");
    edge_fail(edge, &problem);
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

/* Waits if the outcome is unsettled, or else finishes. */
static void settle_wait(struct edge_one *one, void (*done)(struct persona_read *read))
{
    struct settle *settle = one->user;
    settle->replayed = one->outcome->customer.replayed;
    if (one->outcome->customer.unsettled) {
        settle_ask(
            settle,
            (struct persona_query){.actor = settle->actor, .wait = PERSONA_WAIT_ALL},
            done);
    } else {
        settle->finish(one);
    }
}

/* --- Profile writes ---------------------------------------------------------------------- */

static void upsert_settled(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    if (read->status == STATUS_OK) {
        settle->finish(settle->one);
    } else {
        persona_fail_wait(&settle->one->edge, read->status);
    }
}

static void upsert_applied(struct edge_one *one)
{
    settle_wait(one, upsert_settled);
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
    settle_wait(one, erase_settled);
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

static void erase_links_read(struct persona_read *read)
{
    struct settle *settle = settle_of(read);
    struct edge *edge = &settle->one->edge;
    const struct persona *persona = &read->view.persona;
    if (read->status != STATUS_OK) {
        edge_fail_status(edge, read->status);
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
    persona_submit(settle->one, settle->actor, erase_applied);
}

void persona_submit_erase(struct edge_one *one, struct hash128 actor, edge_finish *finish)
{
    struct settle *settle = settle_new(one, actor, finish);
    if (settle != NULL) {
        settle_ask(settle, (struct persona_query){.actor = actor, .all_links = true},
                   erase_links_read);
    }
}
