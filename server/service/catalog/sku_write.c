/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/catalog/sku_write.h"

#include <stdio.h>

#include "server/service/call/batch.h"
#include "server/service/call/service_private.h"
#include "shard/replica/command.h"

enum {
    SKU_WRITE_PATH_BYTES = 64,
};

struct sku_write {
    struct edge_one *one;
    edge_finish *finish;
    struct inventory_command command;
    struct slice *identifiers; /* canonical, of other shards than its own */
    uint32_t *places;          /* which of its GTINs, then aliases, each is */
    uint32_t count;
    uint64_t by;
    bool settled;        /* every one of them is bound already */
    uint32_t taken;      /* which one is another SKU's, */
    struct slice holder; /* this one; empty: none is */
};

/* --- What it names ------------------------------------------------------------------- */

static uint32_t sku_write_gtins(const struct inventory_sku_upsert *upsert)
{
    return upsert->update_mask & SKU_FIELD_GTINS ? upsert->sku.gtin_count : 0;
}

static uint32_t sku_write_aliases(const struct inventory_sku_upsert *upsert)
{
    return upsert->update_mask & SKU_FIELD_ALIASES ? upsert->sku.alias_count : 0;
}

/* GTINs, then aliases, then its own id if that has another form. */
static uint32_t sku_write_count(const struct inventory_sku_upsert *upsert)
{
    return sku_write_gtins(upsert) + sku_write_aliases(upsert) +
           inventory_id_is_short_gtin(upsert->sku.sku_id);
}

/* The identifier as it was written, and where. */
static struct slice sku_write_named(const struct sku_write *write, uint32_t place,
                                    char out_path[SKU_WRITE_PATH_BYTES])
{
    const struct inventory_sku_upsert *upsert = &write->command.sku_upsert;
    uint32_t gtins = sku_write_gtins(upsert);
    bool gtin = place < gtins;
    if (place >= gtins + sku_write_aliases(upsert)) {
        snprintf(out_path, SKU_WRITE_PATH_BYTES, "sku.sku_id");
        return upsert->sku.sku_id;
    }
    place = gtin ? place : place - gtins;
    snprintf(out_path, SKU_WRITE_PATH_BYTES, "sku.%s[%u]", gtin ? "gtins" : "aliases",
             place);
    return gtin ? upsert->sku.gtins[place] : upsert->sku.aliases[place];
}

static struct sku_write *sku_write_new(struct edge_one *one,
                                       const struct inventory_command *command)
{
    const struct inventory_sku_upsert *upsert = &command->sku_upsert;
    uint32_t all = sku_write_count(upsert);
    const struct shard_map *map = one->edge.service->map;
    unsigned home =
        shard_map_find(map, SHARD_MAP_SKU, hash64(upsert->sku.sku_id, map->hash_seed));
    struct arena *arena = one->edge.arena;
    struct sku_write *write = arena_zalloc(arena, sizeof *write);
    struct slice *identifiers = arena_alloc(arena, (all + 1) * sizeof *identifiers);
    uint32_t *places = arena_alloc(arena, (all + 1) * sizeof *places);
    char path[SKU_WRITE_PATH_BYTES];
    if (write == NULL || identifiers == NULL || places == NULL) {
        return NULL;
    }
    write->one = one;
    write->command = *command;
    write->identifiers = identifiers;
    write->places = places;
    write->by = inventory_alias_by(command);
    for (uint32_t i = 0; i < all; i++) {
        struct slice identifier =
            inventory_identifier_canonical(sku_write_named(write, i, path), arena);
        if (shard_map_find(map, SHARD_MAP_SKU, hash64(identifier, map->hash_seed)) !=
            home) {
            identifiers[write->count] = identifier;
            places[write->count++] = i;
        }
    }
    write->command.sku_upsert.claim = true;
    write->command.sku_upsert.claims_id = true;
    write->command.sku_upsert.reserved = identifiers;
    write->command.sku_upsert.reserved_count = write->count;
    return write;
}

/* --- One command to each owner --------------------------------------------------------- */

/* Submits the command to all of them; `identifier` is where it has the identifier. */
static void sku_write_spread(struct sku_write *write, struct inventory_command *command,
                             struct slice *identifier,
                             void (*finish)(struct edge_many *many))
{
    const struct shard_map *map = write->one->edge.service->map;
    struct edge_many *many = edge_many_from(&write->one->edge, write->one->request);
    struct batch *batch;
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (batch_begin(&batch, many, write->count, &problem) != STATUS_OK) {
        edge_fail(&write->one->edge, &problem);
        return;
    }
    batch->user = write;
    for (uint32_t i = 0; i < write->count; i++) {
        struct slice bytes;
        *identifier = write->identifiers[i];
        if (command_encode_sku(command, write->one->edge.arena, &bytes) != STATUS_OK) {
            edge_fail_memory(&write->one->edge);
            return;
        }
        batch_take(batch, i, bytes, hash64(write->identifiers[i], map->hash_seed));
    }
    batch_submit(batch, finish);
}

/* --- Settling --------------------------------------------------------------------------- */

static enum status sku_write_holder(const char *path, struct slice named,
                                    struct slice holder, struct problem *problem)
{
    return problem_set(
        problem, STATUS_ALREADY_EXISTS, path,
        "%s: '%.*s' already belongs to the SKU '%.*s' and cannot be reassigned", path,
        (int)named.size, (const char *)named.data, (int)holder.size,
        (const char *)holder.data);
}

/* The refusal names the identifier as it was written, and whose it is. */
static void sku_write_taken(struct sku_write *write, struct slice identifier,
                            struct slice holder)
{
    const struct inventory_sku_upsert *upsert = &write->command.sku_upsert;
    uint32_t all = sku_write_count(upsert), place = 0;
    struct edge_one *one = write->one;
    char path[SKU_WRITE_PATH_BYTES];
    struct problem problem;
    struct slice named = sku_write_named(write, place, path);
    while (place + 1 < all &&
           !slice_equal(inventory_identifier_canonical(named, one->edge.arena),
                        identifier)) {
        named = sku_write_named(write, ++place, path);
    }
    (void)sku_write_holder(path, named, holder, &problem);
    edge_fail_again(&one->edge, &problem, one->outcome->inventory.replayed);
}

static void sku_write_answer(struct sku_write *write)
{
    const struct inventory_outcome *outcome = &write->one->outcome->inventory;
    if (outcome->status == STATUS_OK) {
        write->finish(write->one);
    } else if (outcome->field == INVENTORY_FIELD_IDENTIFIER && outcome->has_alias) {
        sku_write_taken(write, outcome->alias.identifier, outcome->alias.sku_id);
    } else if (outcome->field == INVENTORY_FIELD_IDENTIFIER && write->holder.size > 0) {
        sku_write_taken(write, write->identifiers[write->taken], write->holder);
    } else {
        edge_refuse(write->one);
    }
}

/* Whether it could be told changes nothing: what is listed is found, what is not is not. */
static void sku_write_settled(struct edge_many *many)
{
    sku_write_answer(((struct batch *)many->user)->user);
}

/* Refused for good, under this id and payload; others may still be decided otherwise. */
static bool sku_write_refused(const struct inventory_outcome *outcome)
{
    return outcome->status != STATUS_OK && outcome->status != STATUS_EPOCH_CHANGED &&
           outcome->status != STATUS_REQUEST_ID_EXPIRED;
}

static void sku_write_decided(struct edge_one *one)
{
    struct sku_write *write = one->user;
    struct inventory_command command = {.kind = INVENTORY_ALIAS_SETTLE};
    bool bound = one->outcome->status == STATUS_OK;
    if (write->settled || (!bound && !sku_write_refused(&one->outcome->inventory))) {
        sku_write_answer(write);
        return;
    }
    command.alias_settle = (struct inventory_alias_settle){
        .sku_id = write->command.sku_upsert.sku.sku_id, .by = write->by, .bound = bound};
    sku_write_spread(write, &command, &command.alias_settle.identifier,
                     sku_write_settled);
}

/* --- Reserving -------------------------------------------------------------------------- */

/* What the owners said; the first failure among them. */
static enum status sku_write_collect(struct sku_write *write, struct batch *batch)
{
    batch_collect(batch);
    write->settled = true;
    for (uint32_t i = 0; i < write->count; i++) {
        const struct batch_item *item = &batch->items[i];
        const struct inventory_alias *alias =
            item->outcome != NULL ? &item->outcome->inventory.alias : NULL;
        if (item->status == STATUS_ALREADY_EXISTS && alias != NULL) {
            if (write->holder.size == 0) {
                write->taken = i;
                write->holder = arena_slice(write->one->edge.arena, alias->sku_id);
            }
        } else if (item->status != STATUS_OK || alias == NULL) {
            return item->status;
        }
        write->settled = write->settled && alias->state == INVENTORY_ALIAS_BOUND;
    }
    return STATUS_OK;
}

static void sku_write_reserved(struct edge_many *many)
{
    struct batch *batch = many->user;
    struct sku_write *write = batch->user;
    struct edge_one *one = write->one;
    if (edge_failed(&one->edge, sku_write_collect(write, batch))) {
        return;
    }
    if (write->holder.size > 0) {
        write->command.sku_upsert.taken = write->identifiers[write->taken];
    }
    edge_propose_sku(one, &write->command, sku_write_decided);
}

enum status sku_write(struct edge_one *one, const struct inventory_command *command,
                      edge_finish *finish, struct problem *problem)
{
    struct inventory_command reserve = {.kind = INVENTORY_ALIAS_RESERVE};
    struct sku_write *write = sku_write_new(one, command);
    TRY(edge_allocated(write, problem));
    write->finish = finish;
    one->user = write;
    one->refused = sku_write_decided;
    if (write->count == 0) {
        write->settled = true;
        edge_propose_sku(one, &write->command, sku_write_decided);
        return STATUS_OK;
    }
    /* It is refused before it leaves a trace. */
    TRY(service_check_command(one->edge.service, command, problem));
    edge_allow_steps(&one->edge);
    reserve.alias_reserve = (struct inventory_alias_reserve){
        .sku_id = command->sku_upsert.sku.sku_id, .by = write->by};
    sku_write_spread(write, &reserve, &reserve.alias_reserve.identifier,
                     sku_write_reserved);
    return STATUS_OK;
}

/* --- Without writing -------------------------------------------------------------------- */

/* The SKU's own id is asked for first, then its GTINs and aliases, each of its owner. */
struct sku_trial {
    struct sku_write write; /* one, finish and the command */
    uint32_t asked;
    uint32_t all;
};

static void sku_trial_answered(struct edge_one *one);

static void sku_trial_ask(struct sku_trial *trial)
{
    const struct inventory_sku_upsert *upsert = &trial->write.command.sku_upsert;
    struct edge_one *one = trial->write.one;
    char path[SKU_WRITE_PATH_BYTES];
    struct slice identifier = upsert->sku.sku_id;
    if (trial->asked > 0) {
        identifier = inventory_identifier_canonical(
            sku_write_named(&trial->write, trial->asked - 1, path), one->edge.arena);
    }
    one->query = INVENTORY_READ(IDENTIFIER, .identifier = identifier);
    edge_ask_owner(one, identifier, sku_trial_answered);
}

/* What the SKU's own shard would say of it. */
static enum status sku_trial_own(const struct sku_trial *trial, struct problem *problem)
{
    const struct inventory_answer *answer = &trial->write.one->answer.inventory;
    const struct inventory_sku_upsert *upsert = &trial->write.command.sku_upsert;
    if (answer->sku_count == 0 && upsert->etag != 0) {
        return refusal_missing(problem, "sku.sku_id", "SKU", upsert->sku.sku_id,
                               "UpsertSku");
    }
    if (answer->sku_count > 0 && upsert->etag != 0 &&
        upsert->etag != answer->skus[0].etag) {
        return check_failed(problem, "sku.etag", STATUS_ETAG_MISMATCH);
    }
    return answer->sku_count == 0 && answer->has_alias &&
                   !slice_equal(answer->alias.sku_id, upsert->sku.sku_id)
               ? sku_write_holder("sku.sku_id", upsert->sku.sku_id, answer->alias.sku_id,
                                  problem)
               : STATUS_OK;
}

static enum status sku_trial_identifier(const struct sku_trial *trial,
                                        struct problem *problem)
{
    const struct inventory_answer *answer = &trial->write.one->answer.inventory;
    struct slice holder = answer->has_alias       ? answer->alias.sku_id
                          : answer->sku_count > 0 ? answer->skus[0].sku_id
                                                  : slice_of(NULL, 0);
    char path[SKU_WRITE_PATH_BYTES];
    struct slice named = sku_write_named(&trial->write, trial->asked - 1, path);
    return holder.size == 0 ||
                   slice_equal(holder, trial->write.command.sku_upsert.sku.sku_id)
               ? STATUS_OK
               : sku_write_holder(path, named, holder, problem);
}

static void sku_trial_answered(struct edge_one *one)
{
    struct sku_trial *trial = one->user;
    struct problem problem;
    enum status status = trial->asked == 0 ? sku_trial_own(trial, &problem)
                                           : sku_trial_identifier(trial, &problem);
    if (status != STATUS_OK) {
        edge_fail(&one->edge, &problem);
    } else if (++trial->asked > trial->all) {
        trial->write.finish(one);
    } else {
        sku_trial_ask(trial);
    }
}

enum status sku_write_try(struct edge_one *one, const struct inventory_command *command,
                          edge_finish *finish, struct problem *problem)
{
    struct sku_trial *trial = arena_zalloc(one->edge.arena, sizeof *trial);
    TRY(edge_allocated(trial, problem));
    TRY(service_check_command(one->edge.service, command, problem));
    trial->write = (struct sku_write){.one = one, .finish = finish, .command = *command};
    trial->all = sku_write_count(&command->sku_upsert);
    one->user = trial;
    one->asked = &trial->write.command;
    sku_trial_ask(trial);
    return STATUS_OK;
}
