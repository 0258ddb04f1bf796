/* SPDX-License-Identifier: Apache-2.0 */
/* Reads what is left of the limits of a run's promotions. */
#include <stdlib.h>

#include "server/service/price/price_run.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/query/sku_types.h"

enum {
    /* A hold is acknowledged once it is decided, and its promotion's shard hears of that a moment later. */
    REREAD_PAUSE_US = 1000, /* it doubles */
    REREADS_MAX = 8,
};

/* --- The buyer ----------------------------------------------------------------------------- */

struct shard_request *price_buyer_ask(struct scatter *scatter, struct hash128 customer)
{
    struct shard_request *call = scatter_add(scatter, to_customer(customer));
    call->query = (struct replica_query){.kind = REPLICA_QUERY_PROFILE,
                                         .customer = {.customer = customer}};
    if (service_cluster_level(scatter->edge->service) >= FEATURE_LEVEL_3) {
        call->status = QUERY_PACK(BUYER_KEYS, call->arena, &call->query,
                                  &(struct buyer_keys){.own = customer});
    }
    return call;
}

enum status price_buyer_take(const struct shard_request *call,
                             struct buyer_keys *out_buyer)
{
    *out_buyer = (struct buyer_keys){0};
    if (call->status != STATUS_OK) {
        return call->status == STATUS_NOT_FOUND ? STATUS_OK : call->status;
    }
    if (call->query.kind == REPLICA_QUERY_MESSAGE) {
        return QUERY_UNPACK(BUYER_KEYS, call->answer.response, call->arena, out_buyer);
    }
    out_buyer->own =
        buyer_key(call->query.customer.customer, call->answer.profile.create_ms);
    return STATUS_OK;
}

bool price_run_take_owner(struct price_run *run)
{
    if (run->owner_taken || !buyer_known(run->buyer.owner)) {
        return false;
    }
    run->actor = run->buyer.owner;
    run->owner_taken = true;
    return true;
}

/* --- What is left -------------------------------------------------------------------------- */

static int uses_order(const void *key, const void *element)
{
    uint32_t a = *(const uint32_t *)key,
             b = ((const struct price_uses *)element)->promotion;
    return (a > b) - (a < b);
}

static const struct price_uses *run_uses(const struct price_run *run, uint32_t promotion)
{
    static const struct price_uses none;
    const struct price_uses *uses =
        run->use_count > 0
            ? bsearch(&promotion, run->uses, run->use_count, sizeof *uses, uses_order)
            : NULL;
    return uses != NULL ? uses : &none;
}

static uint64_t run_code_id(const struct price_run *run, uint32_t promotion)
{
    const struct price_code *code = price_run_code(run, promotion);
    return code != NULL ? code->id : 0;
}

/* 0: the promotion is closed. */
static int64_t units_left(const struct price_run *run, uint32_t index,
                          const struct price_uses *uses, bool with_undecided)
{
    const struct promotion *promotion = &run->document->promotions->all[index];
    uint64_t left = promotion->units_per_order != 0 ? (uint64_t)promotion->units_per_order
                                                    : INT64_MAX;
    for (unsigned i = promotion_set_has(&run->in_order, index) ? PROMOTION_UNITS : 0;
         i < PROMOTION_COUNTS; i++) {
        uint64_t limit = i == PROMOTION_USES_BY_CODE ? run_code_id(run, index) != 0
                                                     : promotion->limits[i];
        uint64_t taken = uses->own.decided[i] + uses->earlier.decided[i] +
                         (with_undecided ? uses->own.undecided[i] : 0);
        if (limit != 0 && taken >= limit) {
            return 0;
        }
        if (limit != 0 && i >= PROMOTION_UNITS && limit - taken < left) {
            left = limit - taken;
        }
    }
    return uses->unread ? 0 : (int64_t)left;
}

int64_t price_run_units_left(const struct price_run *run, uint32_t promotion)
{
    return units_left(run, promotion, run_uses(run, promotion), true);
}

/* The shard that enforces the limits sees neither the uses in the stripes nor those of merged accounts. */
void price_run_sign_limits(const struct price_run *run, uint32_t promotion,
                           struct price_item *use)
{
    const uint64_t *limits = run->document->promotions->all[promotion].limits;
    const struct price_uses *uses = run_uses(run, promotion);
    uint64_t left[PROMOTION_COUNTS];
    for (unsigned i = 0; i < PROMOTION_COUNTS; i++) {
        uint64_t unseen = uses->earlier.decided[i] + uses->own.merged[i];
        left[i] = limits[i] > unseen ? limits[i] - unseen : limits[i] != 0;
    }
    use->limit_total = left[PROMOTION_USES];
    use->limit_per_customer = left[PROMOTION_USES_BY_BUYER];
    use->limit_units = left[PROMOTION_UNITS];
    use->limit_units_per_customer = left[PROMOTION_UNITS_BY_BUYER];
}

/* Whether the lines would get more if the undecided holds failed. */
static bool run_depends_on_undecided(const struct price_run *run)
{
    wide_money units = 0;
    for (uint32_t i = 0; i < run->line_count; i++) {
        units += run->lines[i].quantity;
    }
    for (uint32_t i = 0; i < run->use_count; i++) {
        const struct price_uses *uses = &run->uses[i];
        int64_t left = units_left(run, uses->promotion, uses, true);
        if (left < units && left < units_left(run, uses->promotion, uses, false)) {
            return true;
        }
    }
    return false;
}

static void run_correct(struct price_run *run)
{
    bool changed = false;
    for (uint32_t i = 0; i < run->use_count; i++) {
        const struct price_uses *uses = &run->uses[i];
        int64_t left = units_left(run, uses->promotion, uses, true);
        promotion_set_put(&run->exhausted, uses->promotion, left == 0);
        changed |=
            left != units_left(run, uses->promotion, &(struct price_uses){0}, true);
    }
    promotion_set_subtract(&run->open, &run->exhausted);
    run->checked = true;
    if (changed) {
        price_run_start(run);
    } else {
        run->finish(run);
    }
}

/* --- Reading ------------------------------------------------------------------------------- */

static void run_fail(struct price_run *run, enum status status)
{
    run->status = run->status != STATUS_OK ? run->status : status;
}

/* `places` are in `uses`. */
static enum status run_pack_uses(const struct price_run *run, struct shard_request *part,
                                 const uint32_t *places, uint32_t count, bool stripes)
{
    uint64_t keys[PROMOTIONS_MAX], codes[PROMOTIONS_MAX];
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = run->keys[places[i]];
        codes[i] = run_code_id(run, run->uses[places[i]].promotion);
    }
    const struct uses_query query = {.keys = keys,
                                     .key_count = count,
                                     .buyer = run->buyer.own,
                                     .merged = run->buyer.merged,
                                     .merged_count = run->buyer.merged_count,
                                     .replaced = run->replaced,
                                     .replaced_count = run->replaced_count,
                                     .stripes = stripes,
                                     .codes = codes,
                                     .code_count = run->code_count > 0 ? count : 0};
    return QUERY_PACK(PROMOTION_USES, part->arena, &part->query, &query);
}

/* NULL, and the run has failed, if the call has no answer. */
static const struct promotion_uses *
run_take_uses(struct price_run *run, const struct shard_request *call, uint32_t count)
{
    struct uses_list list = {0};
    enum status status = call->status;
    if (status == STATUS_OK) {
        status = QUERY_UNPACK(PROMOTION_USES, call->answer.response, run->scatter.arena,
                              &list);
    }
    status = status == STATUS_OK && list.count != count ? STATUS_CHECKSUM : status;
    run_fail(run, status);
    return status == STATUS_OK ? list.uses : NULL;
}

/* The places of the promotions that have stripes. */
static uint32_t run_striped(const struct price_run *run, uint32_t places[PROMOTIONS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < run->use_count; i++) {
        if (run->uses[i].own.striped) {
            places[count++] = i;
        }
    }
    return count;
}

static void run_got_stripes(struct scatter *scatter)
{
    struct price_run *run = CONTAINER_OF(scatter, struct price_run, scatter);
    uint32_t places[PROMOTIONS_MAX];
    uint32_t count = run_striped(run, places);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct promotion_uses *here = run_take_uses(run, scatter->parts[p], count);
        for (uint32_t i = 0; i < count; i++) {
            struct price_uses *uses = &run->uses[places[i]];
            uses->unread = uses->unread || here == NULL;
            for (unsigned k = 0; here != NULL && k < PROMOTION_COUNTS; k++) {
                uses->earlier.decided[k] += here[i].decided[k];
            }
        }
    }
    run_correct(run);
}

static enum status run_fill_stripes(struct shard_request *part, void *user)
{
    uint32_t places[PROMOTIONS_MAX];
    uint32_t count = run_striped(user, places);
    return run_pack_uses(user, part, places, count, true);
}

static enum status run_fill_uses(struct shard_request *part, void *user)
{
    const struct price_run *run = user;
    part->delay_us =
        run->rereads > 0 ? (uint64_t)REREAD_PAUSE_US << (run->rereads - 1) : 0;
    return run_pack_uses(run, part, part->items, part->item_count, false);
}

static void run_got_uses(struct scatter *scatter)
{
    struct price_run *run = CONTAINER_OF(scatter, struct price_run, scatter);
    uint32_t places[PROMOTIONS_MAX];
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        const struct promotion_uses *here = run_take_uses(run, call, call->item_count);
        for (uint32_t i = 0; i < call->item_count; i++) {
            struct price_uses *uses = &run->uses[call->items[i]];
            uses->own = here != NULL ? here[i] : (struct promotion_uses){0};
            uses->unread = here == NULL ||
                           (!run->buyer_read &&
                            promotion_set_has(&run->document->promotions->per_customer,
                                              uses->promotion));
        }
    }
    if (run->waits && run->status == STATUS_OK && run->rereads < REREADS_MAX &&
        run_depends_on_undecided(run)) {
        run->rereads++;
        (void)scatter_group(scatter, SHARD_MAP_SKU, run->keys, run->use_count,
                            run_fill_uses, run);
        scatter_run(scatter, run_got_uses);
    } else if (run_striped(run, places) > 0) {
        (void)scatter_all(scatter, SHARD_MAP_SKU, run_fill_stripes, run);
        scatter_run(scatter, run_got_stripes);
    } else {
        run_correct(run);
    }
}

static void run_ask_uses(struct price_run *run)
{
    struct scatter *scatter = &run->scatter;
    uint32_t count = 0;
    for (uint32_t i = 0; (i = promotion_set_next(&run->candidates, i)) < PROMOTIONS_MAX;
         i++) {
        count++;
    }
    run->keys = arena_alloc(scatter->arena, count * sizeof *run->keys);
    run->uses = arena_alloc(scatter->arena, count * sizeof *run->uses);
    for (uint32_t i = 0; (i = promotion_set_next(&run->candidates, i)) < PROMOTIONS_MAX;
         i++) {
        run->keys[run->use_count] =
            promotion_key(slice_from_string(run->document->promotions->all[i].name),
                          scatter->edge->service->map->hash_seed);
        run->uses[run->use_count++] = (struct price_uses){.promotion = i, .unread = true};
    }
    (void)scatter_group(scatter, SHARD_MAP_SKU, run->keys, count, run_fill_uses, run);
    scatter_run(scatter, run_got_uses);
}

static void run_got_buyer(struct scatter *scatter)
{
    struct price_run *run = CONTAINER_OF(scatter, struct price_run, scatter);
    enum status status = price_buyer_take(scatter->parts[0], &run->buyer);
    if (status == STATUS_OK && price_run_take_owner(run)) {
        (void)price_buyer_ask(scatter, run->actor);
        scatter_run(scatter, run_got_buyer);
        return;
    }
    run->buyer_read = status == STATUS_OK;
    run_fail(run, status);
    run_ask_uses(run);
}

void price_run_check(struct price_run *run)
{
    if (run->buyer_read ||
        !promotion_set_meets(&run->candidates,
                             &run->document->promotions->per_customer)) {
        run_ask_uses(run);
        return;
    }
    (void)price_buyer_ask(&run->scatter, run->actor);
    scatter_run(&run->scatter, run_got_buyer);
}
