/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/explain/answer_record.h"

#include <string.h>

#include "server/pipeline/rerank.h"
#include "server/service/convert/reply_coverage.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct answer_reason {
    double weight;
    uint64_t evidence_count;
    char *related_sku_id;
    char *related_product_id;
    char *location_id;
    char *rule;
    uint8_t kind;
    bool fallback;
    bool at_least;
    bool left_out; /* some of it is not kept: it cannot be counted anew */
};

struct answer_item {
    double score;
    struct answer_reason *reasons;
    size_t reason_count;
    char *sku_id;
    char *name;
    bool has_stock;
    bool ranked; /* by a model, from `row` */
    struct forest_row row;
    int64_t available;
    struct replica_stamp stamp;
    struct inventory_money price;
};

struct answer_seed {
    char *sku_id;
    enum recommend_seed_origin origin;
};

/* All that the pointers name lies behind it in the same block. */
struct answer_record {
    struct answer_head head;
    int64_t wall_ms;
    struct placement placement;
    struct rule_effects rules;
    enum recommend_personal personal;
    bool consent_used;
    uint64_t model_run;
    enum ranker_task model_task;
    uint64_t own_session;
    const struct product_map *products; /* the node's; NULL unless products were ranked */
    uint32_t walk_window;
    struct recommend_source_report sources[PLACEMENT_SOURCES_MAX];
    uint32_t dropped[DROP_CAUSES];
    struct recommend_phase_report stages[RECOMMEND_PHASES];
    struct coverage coverage; /* its map lives as long as the node */
    struct answer_seed *seeds;
    uint32_t seed_count;
    struct answer_item *items;
    size_t item_count;
};

/* --- Taking down ------------------------------------------------------------------- */

/* A block that is filled from its start: numbers first, texts behind them. */
struct answer_block {
    uint8_t *next;
    uint8_t *end;
};

static size_t answer_round(size_t size)
{
    return (size + 15) & ~(size_t)15;
}

static void *answer_take(struct answer_block *block, size_t size)
{
    void *taken = block->next;
    ASSERT((size_t)(block->end - block->next) >= answer_round(size));
    block->next += answer_round(size);
    return taken;
}

static char *answer_text(struct answer_block *block, const void *text, size_t size)
{
    char *copy = (char *)block->next;
    ASSERT((size_t)(block->end - block->next) > size);
    if (size > 0) {
        memcpy(copy, text, size);
    }
    copy[size] = '\0';
    block->next += size + 1;
    return copy;
}

static size_t answer_range_bytes(const struct coverage *coverage,
                                 enum shard_map_table table)
{
    return coverage->asked[table]
               ? shard_map_count(coverage->map, table) * sizeof(struct coverage_range)
               : 0;
}

static size_t answer_block_bytes(const struct recommend_flow *flow,
                                 Souk__V1__RecommendedItem *const *items,
                                 size_t item_count)
{
    size_t size =
        answer_round(sizeof(struct answer_record)) +
        answer_round(flow->answer.found_from_count * sizeof(struct answer_seed)) +
        answer_round(item_count * sizeof(struct answer_item));
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        size += answer_round(answer_range_bytes(&flow->coverage, table));
    }
    for (uint32_t i = 0; i < flow->answer.found_from_count; i++) {
        size += recommend_flow_sku_id(flow, flow->answer.found_from[i].sku_hash).size + 1;
    }
    for (size_t i = 0; i < item_count; i++) {
        const Souk__V1__RecommendedItem *item = items[i];
        size += answer_round(item->n_reasons * sizeof(struct answer_reason)) +
                strlen(item->sku_id) + strlen(item->name) + 2;
        for (size_t k = 0; k < item->n_reasons; k++) {
            size += strlen(item->reasons[k]->related_sku_id) +
                    strlen(item->reasons[k]->related_product_id) + 1 +
                    strlen(item->reasons[k]->location_id) +
                    strlen(item->reasons[k]->rule) + 3;
        }
    }
    return size;
}

static void answer_take_item(struct answer_block *block, struct answer_item *out,
                             const Souk__V1__RecommendedItem *item, uint32_t left_out)
{
    out->score = item->score;
    out->reasons = answer_take(block, item->n_reasons * sizeof *out->reasons);
    out->reason_count = item->n_reasons;
    for (size_t i = 0; i < item->n_reasons; i++) {
        const Souk__V1__Reason *reason = item->reasons[i];
        out->reasons[i].weight = reason->weight;
        out->reasons[i].evidence_count = reason->evidence_count;
        out->reasons[i].kind = (uint8_t)reason->kind;
        out->reasons[i].fallback = reason->fallback;
        out->reasons[i].at_least = reason->at_least;
        out->reasons[i].left_out = i < 32 && (left_out >> i & 1) != 0;
    }
    out->has_stock = item->stock != NULL;
    if (item->stock != NULL) {
        const Souk__V1__ReadStamp *stamp = item->stock->stamp;
        int64_t ms = stamp->log_time == NULL ? 0
                                             : stamp->log_time->seconds * 1000 +
                                                   stamp->log_time->nanos / 1000000;
        out->available = item->stock->available;
        out->stamp = (struct replica_stamp){stamp->shard_id, stamp->range_epoch,
                                            stamp->log_index, ms, !stamp->leader};
    }
    if (item->price != NULL) {
        strncpy(out->price.currency, item->price->currency,
                sizeof out->price.currency - 1);
        out->price.units = item->price->units;
        out->price.nanos = item->price->nanos;
    }
}

/* Behind all numbers: texts need no alignment. */
static void answer_take_texts(struct answer_block *block, struct answer_item *out,
                              const Souk__V1__RecommendedItem *item)
{
    out->sku_id = answer_text(block, item->sku_id, strlen(item->sku_id));
    out->name = answer_text(block, item->name, strlen(item->name));
    for (size_t i = 0; i < item->n_reasons; i++) {
        const char *related = item->reasons[i]->related_sku_id;
        const char *location = item->reasons[i]->location_id;
        out->reasons[i].related_sku_id = answer_text(block, related, strlen(related));
        const char *product = item->reasons[i]->related_product_id;
        out->reasons[i].related_product_id = answer_text(block, product, strlen(product));
        out->reasons[i].location_id = answer_text(block, location, strlen(location));
        out->reasons[i].rule =
            answer_text(block, item->reasons[i]->rule, strlen(item->reasons[i]->rule));
    }
}

static void answer_take_facts(struct answer_record *record, struct answer_block *block,
                              const struct recommend_flow *flow)
{
    record->wall_ms = flow->env.wall_ms;
    record->placement = *flow->plan.placement;
    record->personal = flow->answer.personal;
    if (flow->candidates.sources.pool != NULL) {
        record->model_run = flow->plan.ranker->run;
        record->model_task = flow->candidates.sources.pool->task;
    }
    record->products = flow->plan.by_product ? flow->tables.products : NULL;
    record->own_session = flow->history.session_hash;
    record->walk_window = flow->plan.walk.window;
    record->consent_used =
        flow->answer.personal == RECOMMEND_PERSONAL_USED && flow->plan.has_actor;
    memcpy(record->sources, flow->candidates.sources.reports, sizeof record->sources);
    memcpy(record->stages, flow->budget.phases, sizeof record->stages);
    memcpy(record->dropped, flow->answer.dropped, sizeof record->dropped);
    record->coverage = flow->coverage;
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        size_t size = answer_range_bytes(&flow->coverage, table);
        record->coverage.ranges[table] = answer_take(block, size);
        if (size > 0) {
            memcpy(record->coverage.ranges[table], flow->coverage.ranges[table], size);
        }
    }
}

struct answer_head *answer_record_new(const struct recommend_flow *flow,
                                      Souk__V1__RecommendedItem *const *items,
                                      size_t item_count, const struct rule_effects *rules,
                                      uint64_t now_us)
{
    const char *placement = flow->plan.placement->name;
    size_t rule_bytes = rules->count * sizeof *rules->effects;
    size_t size = answer_block_bytes(flow, items, item_count) + answer_round(rule_bytes) +
                  strlen(placement) + 1;
    struct answer_block block = {.next = memory_zalloc(size)};
    struct answer_record *record = (void *)block.next;
    block.end = block.next + size;
    answer_take(&block, sizeof *record);
    record->head = (struct answer_head){.has_actor = flow->plan.has_actor,
                                        .actor = flow->plan.actor,
                                        .start_us = flow->budget.start_us,
                                        .end_us = now_us,
                                        .bytes = size};
    answer_take_facts(record, &block, flow);
    record->rules = *rules;
    record->rules.effects = answer_take(&block, rule_bytes);
    if (rule_bytes > 0) {
        memcpy(record->rules.effects, rules->effects, rule_bytes);
    }
    record->seeds =
        answer_take(&block, flow->answer.found_from_count * sizeof *record->seeds);
    record->seed_count = flow->answer.found_from_count;
    record->items = answer_take(&block, item_count * sizeof *record->items);
    record->item_count = item_count;
    for (size_t i = 0; i < item_count; i++) {
        answer_take_item(&block, &record->items[i], items[i],
                         flow->answer.items[i].left_out);
        record->items[i].ranked =
            rerank_row(flow->candidates.sources.pool,
                       pooling_item(&flow->pooling, flow->answer.items[i].item->sku_hash),
                       &record->items[i].row);
    }
    for (size_t i = 0; i < item_count; i++) {
        answer_take_texts(&block, &record->items[i], items[i]);
    }
    for (uint32_t i = 0; i < flow->answer.found_from_count; i++) {
        struct slice id =
            recommend_flow_sku_id(flow, flow->answer.found_from[i].sku_hash);
        record->seeds[i].sku_id = answer_text(&block, id.data, id.size);
        record->seeds[i].origin = flow->answer.found_from[i].origin;
    }
    record->placement.name = answer_text(&block, placement, strlen(placement));
    return &record->head;
}

/* --- Counting anew ----------------------------------------------------------------- */

static bool answer_countable(const struct answer_reason *reason)
{
    return reason->at_least && !reason->left_out && reason->related_sku_id[0] != '\0' &&
           (reason->kind == RECOMMEND_REASON_NEIGHBOURS ||
            reason->kind == RECOMMEND_REASON_ALSO_BOUGHT ||
            reason->kind == RECOMMEND_REASON_THEN_BOUGHT);
}

static uint64_t answer_item_of(const struct answer_record *record, const char *sku_id,
                               uint64_t hash_seed)
{
    const uint64_t hash = hash64(slice_from_string(sku_id), hash_seed);
    return record->products != NULL ? product_map_key(record->products, hash) : hash;
}

bool answer_record_together(const struct answer_head *head, uint64_t hash_seed,
                            struct arena *arena, struct together_query *out_query)
{
    const struct answer_record *record =
        CONTAINER_OF(head, const struct answer_record, head);
    struct together_pair *pairs = arena_alloc(arena, TOGETHER_PAIRS_MAX * sizeof *pairs);
    *out_query = (struct together_query){.pairs = pairs,
                                         .window = record->walk_window,
                                         .by_product = record->products != NULL,
                                         .exclude_session = record->own_session,
                                         .exclude_customer = head->has_actor,
                                         .customer = head->actor};
    for (size_t i = 0; pairs != NULL && i < record->item_count; i++) {
        const struct answer_item *item = &record->items[i];
        for (size_t n = 0; n < item->reason_count; n++) {
            const struct answer_reason *reason = &item->reasons[n];
            if (answer_countable(reason) && out_query->pair_count < TOGETHER_PAIRS_MAX) {
                pairs[out_query->pair_count++] = (struct together_pair){
                    .item = answer_item_of(record, item->sku_id, hash_seed),
                    .related = answer_item_of(record, reason->related_sku_id, hash_seed),
                    .kind = (enum recommend_reason_kind)reason->kind};
            }
        }
    }
    return pairs != NULL;
}

/* --- Telling ----------------------------------------------------------------------- */

static void answer_tell_sources(const struct answer_record *record, struct reply *reply,
                                Souk__V1__ExplainAnswerResponse *out)
{
    uint32_t count = record->placement.source_count;
    REPLY_ARRAY(reply, out->sources, count);
    for (uint32_t i = 0; i < count && !reply->failed; i++) {
        const struct placement_source *source = &record->placement.sources[i];
        Souk__V1__AnswerSource *each = out->sources[out->n_sources++];
        souk__v1__answer_source__init(each);
        each->source = reply_string(reply, recommend_source_name(source->source));
        each->weight =
            record->sources[i].weight > 0 ? record->sources[i].weight : source->weight;
        each->tier = source->tier;
        each->asked = record->sources[i].asked;
        each->candidates = record->sources[i].candidates;
    }
}

/* clang-format off */
static REPLY_FIELDS(seed_reply, answer_seed, AnswerSeed, answer_seed,
    (VALUE, sku_id, in->sku_id)
    (ENUM, origin))
    /* clang-format on */

    static void answer_tell_stages(const struct answer_record *record,
                                   struct reply *reply,
                                   Souk__V1__ExplainAnswerResponse *out)
{
    REPLY_ARRAY(reply, out->stages, RECOMMEND_PHASES);
    for (unsigned i = 0; i < RECOMMEND_DONE && !reply->failed; i++) {
        const struct recommend_phase_report *report = &record->stages[i];
        if (report->rounds == 0) {
            continue;
        }
        Souk__V1__AnswerStage *each = out->stages[out->n_stages++];
        souk__v1__answer_stage__init(each);
        each->stage = reply_string(reply, recommend_phase_text((enum recommend_phase)i));
        each->elapsed = reply_duration_us(reply, report->elapsed_us);
        each->allowed = reply_duration_us(reply, report->allowed_us);
        each->rounds = report->rounds;
    }
}

/* The totals that are left, in the order of answer_record_together. */
struct answer_totals {
    const uint64_t *next;
    size_t count;
};

static uint64_t answer_total(struct answer_totals *totals,
                             const struct answer_reason *reason)
{
    if (totals->count == 0 || !answer_countable(reason)) {
        return 0;
    }
    totals->count--;
    uint64_t total = *totals->next++;
    return total != TOGETHER_TOO_MANY ? total : 0;
}

static void answer_tell_reasons(const struct answer_item *item,
                                struct answer_totals *totals, struct reply *reply,
                                Souk__V1__RecommendedItem *out)
{
    REPLY_ARRAY(reply, out->reasons, item->reason_count);
    for (size_t i = 0; i < item->reason_count && !reply->failed; i++) {
        Souk__V1__Reason *each = out->reasons[out->n_reasons++];
        souk__v1__reason__init(each);
        each->kind = (Souk__V1__ReasonKind)item->reasons[i].kind;
        each->related_sku_id = item->reasons[i].related_sku_id;
        each->related_product_id = item->reasons[i].related_product_id;
        each->location_id = item->reasons[i].location_id;
        each->rule = item->reasons[i].rule;
        each->evidence_count = item->reasons[i].evidence_count;
        each->weight = item->reasons[i].weight;
        each->fallback = item->reasons[i].fallback;
        each->at_least = item->reasons[i].at_least;
        each->evidence_total = answer_total(totals, &item->reasons[i]);
    }
}

static Souk__V1__RecommendedItem *
answer_tell_item(const struct answer_item *item, const struct forest *forest,
                 uint32_t rank, struct answer_totals *totals, struct reply *reply)
{
    REPLY_BEGIN(reply, out, RecommendedItem, recommended_item);
    out->sku_id = item->sku_id;
    out->name = item->name;
    out->rank = rank;
    out->score = item->score;
    out->price = reply_money(reply, &item->price);
    answer_tell_reasons(item, totals, reply, out);
    if (item->ranked && forest != NULL) {
        uint8_t features[FOREST_STRONGEST];
        uint32_t count = forest_strongest(forest, &item->row, features);
        REPLY_EACH(reply, out, strongest_features, count,
                   reply_string(reply, feature_name(features[i])));
    }
    if (item->has_stock) {
        out->stock = reply_item_stock(reply, item->available, &item->stamp);
    }
    return out;
}

/* clang-format off */
static REPLY_FIELDS(dropped_reply, answer_record, AnswerDropped, answer_dropped,
    (NUMBER, not_sellable, dropped[DROP_NOT_SELLABLE])
    (NUMBER, filtered, dropped[DROP_FILTERED])
    (NUMBER, not_diverse, dropped[DROP_NOT_DIVERSE])
    (NUMBER, not_listed, dropped[DROP_NOT_LISTED])
    (NUMBER, unanswered, dropped[DROP_UNANSWERED])
    (NUMBER, excluded, dropped[DROP_EXCLUDED]))
    /* clang-format on */

    void answer_record_explain(const struct answer_head *head, const uint64_t *totals,
                               const struct ranker *ranker, struct reply *reply,
                               Souk__V1__ExplainAnswerResponse *out)
{
    const struct answer_record *record =
        CONTAINER_OF(head, const struct answer_record, head);
    const struct forest *forest = ranker != NULL && ranker->run == record->model_run
                                      ? ranker->forests[record->model_task]
                                      : NULL;
    struct answer_totals left = {totals, totals != NULL ? TOGETHER_PAIRS_MAX : 0};
    struct coverage coverage = record->coverage;
    char id[UUID_TEXT_BYTES + 1];
    answer_id_format(&head->id, id);
    out->answer_id = reply_text(reply, slice_of(id, UUID_TEXT_BYTES));
    out->answer_time = reply_time(reply, record->wall_ms);
    out->placement = reply_string(reply, record->placement.name);
    out->model_run = record->model_run;
    out->merchandising_version = record->rules.version;
    out->rules = rule_effects_reply(&record->rules, reply, &out->n_rules);
    answer_tell_sources(record, reply, out);
    REPLY_EACH(reply, out, seeds, record->seed_count,
               seed_reply(reply, &record->seeds[i]));
    out->dropped = dropped_reply(reply, record);
    answer_tell_stages(record, reply, out);
    REPLY_EACH(
        reply, out, items, record->item_count,
        answer_tell_item(&record->items[i], forest, (uint32_t)i + 1, &left, reply));
    out->coverage = recommend_reply_coverage(reply, &coverage, false, record->wall_ms);
    out->consent_used =
        recommend_reply_consent(record->consent_used, &out->n_consent_used);
    out->personal = (Souk__V1__AnswerPersonal)record->personal;
}
