/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/price_run.h"

#include "server/service/convert/reply_price.h"
#include "server/service/service_state.h"
#include "shard/base/feature_level.h"
#include "shard/price/buyer.h"
#include "shard/replica/redemption_message.h"

enum {
    DISCOUNT_WORK = 3, /* in the units of filter_work */
};

static uint64_t promotion_bit(const struct price_run *run,
                              const struct promotion *promotion)
{
    return promotion != NULL ? UINT64_C(1) << (promotion - run->promotions->all) : 0;
}

static void run_open(struct price_run *run)
{
    run->open =
        promotions_open(run->promotions, run->visit, run->is_customer) & run->allowed;
}

static void run_choose_next(struct price_run *run)
{
    struct price_line *line = &run->lines[run->chosen_count++];
    if (line->sku != NULL) {
        visit_set_stock(run->visit, line->available);
        line->offer = promotions_best(run->promotions, run->open, run->visit, line->sku);
    }
    if (promotion_bit(run, line->offer.promotion) & run->promotions->limited) {
        run->unchecked |= line->offer.matching & run->promotions->limited;
    }
}

bool price_run_choose(struct price_run *run)
{
    if (run->promotions == NULL) {
        return true;
    }
    run_open(run);
    while (run->open != 0 && run->chosen_count < run->line_count) {
        run_choose_next(run);
    }
    return run->unchecked == 0;
}

static uint64_t line_work(const struct price_run *run,
                          const struct merchandising *document, uint32_t line)
{
    const struct inventory_sku *sku = run->lines[line].sku;
    return sku != NULL ? filter_sku_work(document->item_cost, sku) +
                             (uint64_t)run->promotions->count * DISCOUNT_WORK
                       : 0;
}

bool price_run_is_costly(const struct price_run *run,
                         const struct merchandising *document)
{
    if (run->promotions == NULL) {
        return false;
    }
    uint64_t work = run->shopper_work;
    for (uint32_t i = 0; i < run->line_count && work <= FILTER_SLICE_WORK; i++) {
        work += line_work(run, document, i);
    }
    return work > FILTER_SLICE_WORK;
}

static bool run_choose_slice(struct runtime_job *job)
{
    struct price_run *run = CONTAINER_OF(job, struct price_run, job);
    if (run->chosen_count == 0) {
        run_open(run);
    }
    for (uint64_t work = 0;
         work < FILTER_SLICE_WORK && run->chosen_count < run->line_count;) {
        work += line_work(run, run->document, run->chosen_count);
        run_choose_next(run);
    }
    if (run->chosen_count < run->line_count) {
        if (!rpc_call_cancelled(run->caller)) {
            return false;
        }
        run->status = STATUS_OUTCOME_UNKNOWN;
    }
    run->chosen(run);
    return true;
}

void price_run_offload(struct price_run *run, const struct merchandising *document,
                       const struct rpc_call *caller,
                       void (*chosen)(struct price_run *run))
{
    run->document = document;
    run->caller = caller;
    run->chosen = chosen;
    run->job.run = run_choose_slice;
    runtime_offload(run->scatter.edge->service->runtime, &run->job);
}

/* --- The buyer ----------------------------------------------------------------------------- */

struct shard_request *price_buyer_ask(struct scatter *scatter, struct hash128 customer)
{
    struct shard_request *call = scatter_add(scatter, to_customer(customer));
    call->query = (struct replica_query){.kind = REPLICA_QUERY_PROFILE,
                                         .customer = {.customer = customer}};
    if (service_cluster_level(scatter->edge->service) >= FEATURE_LEVEL_3) {
        call->status = buyer_keys_request_pack(customer, call->arena, &call->query);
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
        return buyer_keys_response_unpack(call->answer.response, call->arena, out_buyer);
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

/* --- Limits -------------------------------------------------------------------------------- */

static void run_fail(struct price_run *run, enum status status)
{
    run->status = run->status != STATUS_OK ? run->status : status;
}

/* The members of a set, in order. */
static uint32_t set_members(uint64_t set, uint32_t members[PROMOTIONS_MAX])
{
    uint32_t count = 0;
    for (; set != 0; set &= set - 1) {
        members[count++] = (uint32_t)__builtin_ctzll(set);
    }
    return count;
}

static bool promotion_left(const struct promotion *promotion, struct promotion_uses uses)
{
    return (promotion->limit_total == 0 || uses.total < promotion->limit_total) &&
           (promotion->limit_per_customer == 0 ||
            uses.by_buyer < promotion->limit_per_customer);
}

static void run_got_uses(struct scatter *scatter)
{
    struct price_run *run = CONTAINER_OF(scatter, struct price_run, scatter);
    uint32_t members[PROMOTIONS_MAX];
    (void)set_members(run->unchecked, members);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        struct promotion_uses uses[PROMOTIONS_MAX];
        enum status status = call->status;
        if (status == STATUS_OK) {
            status = uses_response_unpack(call->answer.response, call->arena,
                                          call->item_count, uses);
        }
        run_fail(run, status);
        for (uint32_t i = 0; i < call->item_count; i++) {
            const struct promotion *promotion =
                &run->promotions->all[members[call->items[i]]];
            if (status != STATUS_OK || !promotion_left(promotion, uses[i])) {
                run->open &= ~promotion_bit(run, promotion);
            }
        }
    }
    for (uint32_t i = 0; i < run->line_count; i++) {
        struct price_line *line = &run->lines[i];
        if (promotion_bit(run, line->offer.promotion) & ~run->open) {
            line->offer = promotions_best_of(run->promotions,
                                             line->offer.matching & run->open, line->sku);
        }
    }
    run->finish(run);
}

static enum status run_fill_uses(struct shard_request *part, void *user)
{
    const struct price_run *run = user;
    uint64_t keys[PROMOTIONS_MAX];
    const struct uses_query query = {keys, part->item_count, &run->buyer, run->replaced,
                                     run->replaced_count};
    for (uint32_t i = 0; i < part->item_count; i++) {
        keys[i] = run->keys[part->items[i]];
    }
    return uses_request_pack(&query, part->arena, &part->query);
}

static void run_ask_uses(struct price_run *run)
{
    struct scatter *scatter = &run->scatter;
    uint32_t members[PROMOTIONS_MAX];
    uint32_t count = set_members(run->unchecked, members);
    run->keys = arena_alloc(scatter->arena, (count + 1) * sizeof *run->keys);
    for (uint32_t i = 0; i < count; i++) {
        run->keys[i] =
            promotion_key(slice_from_string(run->promotions->all[members[i]].name),
                          scatter->edge->service->map->hash_seed);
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
    if (!run->buyer_read) {
        run_fail(run, status);
        run->open &= ~run->promotions->per_customer;
        run->unchecked &= run->open;
    }
    run_ask_uses(run);
}

void price_run_check(struct price_run *run)
{
    if (run->buyer_read || (run->unchecked & run->promotions->per_customer) == 0) {
        run_ask_uses(run);
        return;
    }
    (void)price_buyer_ask(&run->scatter, run->actor);
    scatter_run(&run->scatter, run_got_buyer);
}

/* --- Results ------------------------------------------------------------------------------- */

struct price_item price_line_item(const struct price_line *line, int64_t quantity)
{
    const struct promotion *promotion = line->offer.promotion;
    struct price_item item = {.sku_id = line->sku->sku_id,
                              .quantity = quantity,
                              .list = line->sku->price,
                              .offered = line->sku->price};
    if (promotion != NULL) {
        item.offered = line->offer.discounted.price;
        item.promotion = slice_from_string(promotion->name);
        item.personalized = promotion->targeting.personal;
        item.limit_total = promotion->limit_total;
        item.limit_per_customer = promotion->limit_per_customer;
    }
    return item;
}

Souk__V1__ItemPrice *price_line_reply(struct reply *reply, const struct price_line *line,
                                      int64_t quantity)
{
    const struct promotion *promotion = line->offer.promotion;
    const struct price_item item = price_line_item(line, quantity);
    Souk__V1__ItemPrice *message = reply_price(reply, &item);
    if (message != NULL && promotion != NULL) {
        message->description =
            reply_text(reply, slice_from_string(promotion->description));
        message->why = reply_text(reply, slice_from_string(promotion->why));
        message->floored = line->offer.discounted.floored;
    }
    return message;
}
