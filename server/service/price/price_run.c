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
        visit_set_item(run->visit, line->sku, line->available);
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

struct price_uses {
    struct promotion_uses own;     /* under the promotion's key */
    struct promotion_uses earlier; /* in its other stripes */
    bool unread;
};

static bool promotion_left(const struct promotion *promotion,
                           const struct price_uses *uses)
{
    return !uses->unread &&
           (promotion->limit_total == 0 ||
            uses->own.total + uses->earlier.total < promotion->limit_total) &&
           (promotion->limit_per_customer == 0 ||
            uses->own.by_buyer + uses->earlier.by_buyer < promotion->limit_per_customer);
}

static void run_correct_offers(struct price_run *run)
{
    uint32_t members[PROMOTIONS_MAX];
    uint32_t count = set_members(run->unchecked, members);
    for (uint32_t i = 0; i < count; i++) {
        const struct promotion *promotion = &run->promotions->all[members[i]];
        if (!promotion_left(promotion, &run->uses[i])) {
            run->open &= ~promotion_bit(run, promotion);
        }
    }
    for (uint32_t i = 0; i < run->line_count; i++) {
        struct price_line *line = &run->lines[i];
        if (promotion_bit(run, line->offer.promotion) & ~run->open) {
            line->offer = promotions_best_of(run->promotions,
                                             line->offer.matching & run->open, line->sku);
        }
        uint64_t bit = promotion_bit(run, line->offer.promotion);
        if (bit & run->unchecked) {
            line->earlier =
                run->uses[__builtin_popcountll(run->unchecked & (bit - 1))].earlier;
        }
    }
    run->finish(run);
}

static enum status run_pack_uses(const struct price_run *run, struct shard_request *part,
                                 const uint64_t *keys, uint32_t count, bool stripes)
{
    const struct uses_query query = {
        keys, count, &run->buyer, run->replaced, run->replaced_count, stripes};
    return uses_request_pack(&query, part->arena, &part->query);
}

/* False, and the run has failed, if the call has no answer. */
static bool run_take_uses(struct price_run *run, const struct shard_request *call,
                          uint32_t count, struct promotion_uses *out_uses)
{
    enum status status = call->status;
    if (status == STATUS_OK) {
        status =
            uses_response_unpack(call->answer.response, call->arena, count, out_uses);
    }
    run_fail(run, status);
    return status == STATUS_OK;
}

/* The places in `keys` of the promotions that have stripes. */
static uint32_t run_striped(const struct price_run *run, uint32_t places[PROMOTIONS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < (uint32_t)__builtin_popcountll(run->unchecked); i++) {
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
        struct promotion_uses here[PROMOTIONS_MAX] = {0};
        bool read = run_take_uses(run, scatter->parts[p], count, here);
        for (uint32_t i = 0; i < count; i++) {
            struct price_uses *uses = &run->uses[places[i]];
            uses->unread = uses->unread || !read;
            uses->earlier.total += here[i].total;
            uses->earlier.by_buyer += here[i].by_buyer;
        }
    }
    run_correct_offers(run);
}

static enum status run_fill_stripes(struct shard_request *part, void *user)
{
    const struct price_run *run = user;
    uint32_t places[PROMOTIONS_MAX];
    uint64_t keys[PROMOTIONS_MAX];
    uint32_t count = run_striped(run, places);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = run->keys[places[i]];
    }
    return run_pack_uses(run, part, keys, count, true);
}

static void run_got_uses(struct scatter *scatter)
{
    struct price_run *run = CONTAINER_OF(scatter, struct price_run, scatter);
    uint32_t places[PROMOTIONS_MAX];
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        struct promotion_uses here[PROMOTIONS_MAX] = {0};
        bool read = run_take_uses(run, call, call->item_count, here);
        for (uint32_t i = 0; i < call->item_count; i++) {
            run->uses[call->items[i]] =
                (struct price_uses){.own = here[i], .unread = !read};
        }
    }
    if (run_striped(run, places) == 0) {
        run_correct_offers(run);
        return;
    }
    (void)scatter_all(scatter, SHARD_MAP_SKU, run_fill_stripes, run);
    scatter_run(scatter, run_got_stripes);
}

static enum status run_fill_uses(struct shard_request *part, void *user)
{
    const struct price_run *run = user;
    uint64_t keys[PROMOTIONS_MAX];
    for (uint32_t i = 0; i < part->item_count; i++) {
        keys[i] = run->keys[part->items[i]];
    }
    return run_pack_uses(run, part, keys, part->item_count, false);
}

static void run_ask_uses(struct price_run *run)
{
    struct scatter *scatter = &run->scatter;
    uint32_t members[PROMOTIONS_MAX];
    uint32_t count = set_members(run->unchecked, members);
    run->keys = arena_alloc(scatter->arena, (count + 1) * sizeof *run->keys);
    run->uses = arena_alloc(scatter->arena, (count + 1) * sizeof *run->uses);
    for (uint32_t i = 0; i < count; i++) {
        run->uses[i] = (struct price_uses){.unread = true};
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

/* The shard that enforces the limit does not see the uses in the stripes. An offer has fewer than its limit. */
static uint64_t limit_left(uint64_t limit, uint64_t earlier)
{
    return limit != 0 ? limit - earlier : 0;
}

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
        item.limit_total = limit_left(promotion->limit_total, line->earlier.total);
        item.limit_per_customer =
            limit_left(promotion->limit_per_customer, line->earlier.by_buyer);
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
