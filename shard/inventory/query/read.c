/* SPDX-License-Identifier: Apache-2.0 */
/* Queries: pure functions of the applied log. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/line_order.h"
#include "shard/inventory/query/location_set.h"
#include "shard/inventory/query/row_scan.h"

uint32_t read_page_size(const struct inventory_query *query)
{
    if (query->page_size == 0) {
        return INVENTORY_PAGE_SIZE_DEFAULT;
    }
    return query->page_size < INVENTORY_PAGE_SIZE_MAX ? query->page_size
                                                      : INVENTORY_PAGE_SIZE_MAX;
}

static enum status read_page_init(struct read_page *page,
                                  const struct inventory *inventory,
                                  const struct inventory_query *query,
                                  struct arena *arena, struct inventory_answer *out)
{
    *page = (struct read_page){.inventory = inventory,
                               .query = query,
                               .arena = arena,
                               .out = out,
                               .size = read_page_size(query),
                               .bytes_before = arena->used_bytes};
    if (query->page_token.size == 0) {
        return STATUS_OK;
    }
    return token_decode(inventory, query->page_token, query->kind, &page->token);
}

bool read_page_full(const struct read_page *page, uint32_t count)
{
    return count == page->size ||
           (count > 0 &&
            page->arena->used_bytes - page->bytes_before > READ_ANSWER_BYTES_MAX / 2);
}

void *read_page_items(const struct read_page *page, size_t held, size_t item_size)
{
    size_t count = held < page->size ? held + 1 : page->size;
    return arena_zalloc(page->arena, count * item_size);
}

void read_page_end(struct read_page *page, const struct page_token *next)
{
    page->out->next_page_token = token_encode(page->inventory, page->arena, next);
}

struct table_node *read_page_start(const struct read_page *page,
                                   const struct table *table)
{
    struct table_node *node;
    if (page->query->page_token.size == 0) {
        return table_next(table, NULL);
    }
    node = table_seek(table, page->token.first, page->token.id);
    return node;
}

/* --- Catalogue ---------------------------------------------------------------------------- */

static enum status read_sku(const struct inventory *inventory,
                            const struct inventory_query *query, struct arena *arena,
                            struct inventory_answer *out)
{
    struct inventory_sku *skus =
        arena_zalloc(arena, (query->sku_count + 1) * sizeof *skus);
    struct slice *missing = arena_zalloc(arena, (query->sku_count + 1) * sizeof *missing);
    struct slice *taken = arena_zalloc(arena, (query->sku_count + 1) * sizeof *taken);
    size_t bytes_before = arena->used_bytes;
    if (skus == NULL || missing == NULL || taken == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->skus = skus;
    out->missing = missing;
    out->taken = taken;
    for (uint32_t i = 0; i < query->sku_count; i++) {
        const struct sku_row *row = state_sku_find(inventory, query->sku_ids[i]);
        if (row == NULL && query->kind == INVENTORY_QUERY_CODES &&
            alias_find(inventory, query->sku_ids[i]) != NULL) {
            taken[out->taken_count++] = arena_slice(arena, query->sku_ids[i]);
        } else if (row == NULL) {
            missing[out->missing_count++] = arena_slice(arena, query->sku_ids[i]);
        } else {
            TRY(view_sku(row, arena, &skus[out->sku_count++]));
        }
        if (arena->used_bytes - bytes_before > READ_ANSWER_BYTES_MAX) {
            return STATUS_TOO_LARGE;
        }
    }
    return query->kind == INVENTORY_QUERY_SKU && out->sku_count == 0 ? STATUS_NOT_FOUND
                                                                     : STATUS_OK;
}

/* Nothing found is an answer: the caller may ask under another form. */
static enum status read_identifier(const struct inventory *inventory,
                                   const struct inventory_query *query,
                                   struct arena *arena, struct inventory_answer *out)
{
    const struct sku_row *sku = state_sku_find(inventory, query->identifier);
    const struct alias_row *alias = alias_find(inventory, query->identifier);
    struct inventory_sku *skus = arena_zalloc(arena, sizeof *skus);
    if (skus == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->skus = skus;
    if (sku != NULL) {
        TRY(view_sku(sku, arena, skus));
        out->sku_count = 1;
    }
    if (alias != NULL) {
        out->alias = view_alias(alias);
        out->alias.identifier = arena_slice(arena, out->alias.identifier);
        out->alias.sku_id = arena_slice(arena, out->alias.sku_id);
        out->has_alias = true;
    }
    return STATUS_OK;
}

/* Only matches take memory, and a filtered page ends after a bounded amount of work. */
static enum status read_sku_page(struct read_page *page, struct row_scan *scan)
{
    const struct inventory_query *query = page->query;
    struct inventory_sku *skus = NULL;
    struct table_node *node = read_page_start(page, &page->inventory->skus);
    uint32_t count = 0, looked = 0;
    for (; node != NULL && !read_page_full(page, count) && !row_scan_exhausted(scan) &&
           (query->look_max == 0 || looked < query->look_max);
         node = table_next(&page->inventory->skus, node)) {
        const struct sku_row *sku = CONTAINER_OF(node, struct sku_row, node);
        looked++;
        if ((query->sellable && !row_scan_sellable(scan, query, sku)) ||
            !row_scan_has_words(scan, page->inventory, sku) ||
            !row_scan_match(scan, sku)) {
            continue;
        }
        if (skus == NULL) {
            skus = read_page_items(page, page->inventory->skus.count, sizeof *skus);
        }
        if (skus == NULL) {
            return STATUS_TOO_LARGE;
        }
        TRY(view_sku(sku, page->arena, &skus[count++]));
    }
    page->out->looked = looked;
    if (node != NULL) {
        read_page_end(page, &(struct page_token){.kind = page->query->kind,
                                                 .first = node->hash,
                                                 .id = node->id});
    }
    page->out->skus = skus;
    page->out->sku_count = count;
    return STATUS_OK;
}

static enum status read_sku_list(struct read_page *page)
{
    struct row_scan scan;
    enum status status = row_scan_init(&scan, page->query->filter,
                                       page->query->price_scope, page->query->now_ms);
    status = status == STATUS_OK ? row_scan_set_words(&scan, page->query->words) : status;
    if (status == STATUS_OK) {
        status = read_sku_page(page, &scan);
    }
    row_scan_close(&scan);
    return status;
}

static enum status read_product(const struct inventory *inventory,
                                const struct inventory_query *query, struct arena *arena,
                                struct inventory_answer *out)
{
    struct inventory_product *product = arena_zalloc(arena, sizeof *product);
    const struct product_row *row = product_find(inventory, query->product_id);
    if (row == NULL) {
        return STATUS_NOT_FOUND;
    }
    if (product == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->products = product;
    out->product_count = 1;
    return view_product(row, arena, product);
}

static enum status read_product_list(struct read_page *page)
{
    struct inventory_product *products =
        read_page_items(page, page->inventory->products.count, sizeof *products);
    struct table_node *node = read_page_start(page, &page->inventory->products);
    uint32_t count = 0;
    if (products == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (; node != NULL && !read_page_full(page, count);
         node = table_next(&page->inventory->products, node)) {
        TRY(view_product(CONTAINER_OF(node, struct product_row, node), page->arena,
                         &products[count++]));
    }
    if (node != NULL) {
        read_page_end(page, &(struct page_token){.kind = page->query->kind,
                                                 .first = node->hash,
                                                 .id = node->id});
    }
    page->out->products = products;
    page->out->product_count = count;
    return STATUS_OK;
}

static enum status read_alias_list(struct read_page *page)
{
    struct inventory_alias *aliases =
        read_page_items(page, page->inventory->aliases.count, sizeof *aliases);
    struct table_node *node = read_page_start(page, &page->inventory->aliases);
    uint32_t count = 0;
    if (aliases == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (; node != NULL && !read_page_full(page, count);
         node = table_next(&page->inventory->aliases, node)) {
        const struct alias_row *row = CONTAINER_OF(node, struct alias_row, node);
        if (row->state == INVENTORY_ALIAS_BOUND) {
            aliases[count] = view_alias(row);
            aliases[count].identifier = arena_slice(page->arena, row->node.id);
            aliases[count++].sku_id = arena_slice(page->arena, row->sku_id);
        }
    }
    if (node != NULL) {
        read_page_end(page, &(struct page_token){.kind = page->query->kind,
                                                 .first = node->hash,
                                                 .id = node->id});
    }
    page->out->aliases = aliases;
    page->out->alias_count = count;
    return STATUS_OK;
}

static enum status read_location(const struct inventory *inventory,
                                 const struct inventory_query *query, struct arena *arena,
                                 struct inventory_answer *out)
{
    struct inventory_location *location = arena_zalloc(arena, sizeof *location);
    const struct location_row *row =
        query->location_count > 0 ? state_location_find(inventory, query->location_ids[0])
                                  : NULL;
    if (row == NULL) {
        out->missing_location = true;
        return STATUS_NOT_FOUND;
    }
    if (location == NULL) {
        return STATUS_TOO_LARGE;
    }
    view_location(row, arena, location);
    out->locations = location;
    out->location_count = 1;
    return STATUS_OK;
}

static enum status read_location_list(struct read_page *page)
{
    struct inventory_location *locations =
        read_page_items(page, page->inventory->locations.count, sizeof *locations);
    struct table_node *node = read_page_start(page, &page->inventory->locations);
    uint32_t count = 0;
    if (locations == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (; node != NULL && !read_page_full(page, count);
         node = table_next(&page->inventory->locations, node)) {
        const struct location_row *row = CONTAINER_OF(node, struct location_row, node);
        if (!row->copy || !page->query->homes_only) {
            view_location(row, page->arena, &locations[count++]);
        }
    }
    if (node != NULL) {
        read_page_end(page, &(struct page_token){.kind = page->query->kind,
                                                 .first = node->hash,
                                                 .id = node->id});
    }
    page->out->locations = locations;
    page->out->location_count = count;
    return STATUS_OK;
}

/* --- Holds, counters --------------------------------------------------------------------------- */

static enum status read_hold(const struct inventory *inventory,
                             const struct inventory_query *query, struct arena *arena,
                             struct inventory_answer *out)
{
    struct inventory_hold *view = arena_zalloc(arena, sizeof *view);
    if (view == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(order_read(inventory, query->hold_id, arena, view,
                   query->kind == INVENTORY_QUERY_ORDER ? &out->order_copy : NULL));
    if (query->owner.size != 0 && !slice_equal(query->owner, view->owner)) {
        return STATUS_NOT_FOUND;
    }
    out->holds = view;
    out->hold_count = 1;
    return STATUS_OK;
}

/* The token holds the sequence of the next hold. */
static enum status read_hold_list(struct read_page *page)
{
    struct inventory_hold *holds =
        read_page_items(page, page->inventory->holds.count, sizeof *holds);
    const struct owner_row *owner = state_owner_find(page->inventory, page->query->owner);
    uint32_t count = 0;
    if (holds == NULL) {
        return STATUS_TOO_LARGE;
    }
    page->out->holds = holds;
    if (owner == NULL) {
        return STATUS_OK;
    }
    for (const struct list *node = owner->holds.next; node != &owner->holds;
         node = node->next) {
        const struct hold_row *hold = LIST_ENTRY(node, const struct hold_row, owned);
        if (hold->sequence < page->token.first ||
            (state_hold_hidden(hold) && !staging_acknowledged(hold))) {
            continue;
        }
        if (read_page_full(page, count)) {
            read_page_end(page, &(struct page_token){.kind = page->query->kind,
                                                     .first = hold->sequence});
            break;
        }
        staging_view(hold, page->arena, &holds[count++]);
    }
    page->out->hold_count = count;
    return STATUS_OK;
}

/* --- What became of a request ------------------------------------------------------------------ */

/* The record of the hold that the outcome waits for; NULL: for none. */
static const struct hold_row *read_awaited(const struct inventory *inventory,
                                           const struct inventory_query *query,
                                           struct slice result)
{
    struct inventory_hold_id id;
    const struct hold_row *hold =
        result_hold_id(result, &id) ? state_hold_find(inventory, id) : NULL;
    if (hold == NULL ||
        (query->asked->kind == INVENTORY_HOLD_CREATE && !result_pending(result))) {
        return NULL;
    }
    bool settled = hold_home_settled(hold) || hold_replies_received(hold);
    return !settled || sale_awaited(inventory, hold) ? hold : NULL;
}

/* Whether the request made a staged hold that can only become HELD. */
static bool read_acknowledged(const struct inventory_query *query,
                              const struct hold_row *awaited)
{
    return awaited != NULL && query->asked->kind == INVENTORY_HOLD_CREATE &&
           staging_acknowledged(awaited);
}

static enum status read_outcome(const struct inventory *inventory,
                                const struct inventory_query *query, struct arena *arena,
                                struct inventory_answer *out)
{
    const struct request_record *record =
        requests_find(inventory, requests_key(inventory, query->asked));
    struct inventory_outcome *outcome = arena_zalloc(arena, sizeof *outcome);
    const struct hold_row *hold;
    uint64_t *hashes;
    if (outcome == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (record == NULL) {
        return STATUS_NOT_FOUND;
    }
    const struct slice result = slice_of(record->result, record->result_size);
    hold = read_awaited(inventory, query, result);
    out->outcome = outcome;
    if (query->asked->kind == INVENTORY_HOLD_CREATE &&
        record->fingerprint != REQUEST_MATCHES_ANY &&
        record->fingerprint != query->asked->identity.fingerprint &&
        !line_order_matches(record, query->asked)) {
        outcome_refuse(outcome, STATUS_REQUEST_ID_REUSED, INVENTORY_FIELD_REQUEST_ID);
        return STATUS_OK;
    }
    if (read_acknowledged(query, hold)) {
        outcome->status = STATUS_OK;
        outcome->created = outcome->replayed = outcome->has_hold = true;
        staging_view(hold, arena, &outcome->hold);
        return STATUS_OK;
    }
    TRY(line_order_replay(inventory, record, query->asked, arena, outcome));
    outcome->replayed = true;
    requests_offer_retry(inventory, record->attempt, outcome);
    if (hold == NULL) {
        return STATUS_OK;
    }
    const struct order_step *step = hold->step;
    uint32_t shares = hold->home != NULL ? hold->home->share_count : 0;
    uint32_t peers = step != NULL ? step->peer_count : 0;
    hashes = arena_alloc(arena, ((size_t)shares + peers + 1) * sizeof *hashes);
    for (uint32_t i = 0; hashes != NULL && i < shares; i++) {
        if (hold->home->shares[i].acked < hold->home->version) {
            hashes[out->pending_count++] = hold->home->shares[i].sku_hash;
        }
    }
    for (uint32_t i = 0; hashes != NULL && i < peers; i++) {
        if (!step->peers[i].replied) {
            hashes[out->pending_count++] = step->peers[i].key;
        }
    }
    out->pending_hashes = hashes;
    return STATUS_OK;
}

bool inventory_query_waits(const struct inventory *inventory,
                           const struct inventory_query *query, uint64_t since_index)
{
    if (query->kind != INVENTORY_QUERY_OUTCOME) {
        return staging_blocks(inventory, query, since_index);
    }
    const struct request_record *record =
        requests_find(inventory, requests_key(inventory, query->asked));
    struct slice result = record != NULL ? slice_of(record->result, record->result_size)
                                         : slice_of(NULL, 0);
    const struct hold_row *awaited = read_awaited(inventory, query, result);
    return (result_pending(result) || awaited != NULL) &&
           !read_acknowledged(query, awaited);
}

static void read_counters(const struct inventory *inventory,
                          struct inventory_counters *out)
{
    *out = (struct inventory_counters){
        .skus = inventory->skus.count,
        .locations = inventory->locations.count,
        .levels = inventory->level_count,
        .units_on_hand = level_clip(inventory->units_on_hand),
        .holds_open = inventory->holds_open,
        .holds_expired = inventory->holds_expired,
        .holds_unsettled = inventory->outbox.count + inventory->parts_undecided +
                           inventory->steps.count + inventory->prepared.count +
                           inventory->sales.outbox.count + inventory->parts_reporting,
        .movements = inventory->movement_count,
        .requests = inventory->requests.count,
        .request_bytes = inventory->request_bytes,
        .imports = inventory->lanes.lanes.count,
        .imports_refused = inventory->lanes.refused_count,
        .memory_bytes = inventory->row_bytes + inventory->request_bytes +
                        sku_index_memory_bytes(inventory->index) +
                        order_index_bytes(&inventory->order_index),
    };
}

static enum status read_list(const struct inventory *inventory,
                             const struct inventory_query *query, struct arena *arena,
                             struct inventory_answer *out)
{
    struct read_page page;
    TRY(read_page_init(&page, inventory, query, arena, out));
    if (query->kind == INVENTORY_QUERY_SKU_LIST) {
        return read_sku_list(&page);
    }
    if (query->kind == INVENTORY_QUERY_PRODUCT_LIST) {
        return read_product_list(&page);
    }
    if (query->kind == INVENTORY_QUERY_ALIAS_LIST) {
        return read_alias_list(&page);
    }
    if (query->kind == INVENTORY_QUERY_LOCATION_LIST) {
        return read_location_list(&page);
    }
    if (query->kind == INVENTORY_QUERY_LEVEL_LIST) {
        return read_level_list(&page);
    }
    return read_hold_list(&page);
}

/* The first of the locations that is not there. */
static enum status read_locations_known(const struct inventory *inventory,
                                        const struct inventory_query *query,
                                        struct arena *arena, struct inventory_answer *out)
{
    for (uint32_t i = 0; i < query->location_count; i++) {
        if (state_location_find(inventory, query->location_ids[i]) == NULL) {
            struct slice *missing = arena_alloc(arena, sizeof *missing);
            if (missing == NULL) {
                return STATUS_TOO_LARGE;
            }
            *missing = arena_slice(arena, query->location_ids[i]);
            out->missing = missing;
            out->missing_count = 1;
            out->missing_location = true;
            return STATUS_NOT_FOUND;
        }
    }
    return STATUS_OK;
}

static enum status read_answer(const struct inventory *inventory,
                               const struct inventory_query *query, struct arena *arena,
                               struct inventory_answer *out)
{
    if (query->sku_count > INVENTORY_QUERY_IDS_MAX ||
        query->sku_hash_count > INVENTORY_QUERY_IDS_MAX ||
        query->location_count > INVENTORY_QUERY_IDS_MAX ||
        query->hold_id_count > INVENTORY_QUERY_IDS_MAX) {
        return STATUS_INVALID;
    }
    if (staging_blocks(inventory, query, 0)) {
        return STATUS_QUORUM_LOST;
    }
    if (query->locations_known) {
        TRY(read_locations_known(inventory, query, arena, out));
    }
    switch (query->kind) {
    case INVENTORY_QUERY_SKU:
    case INVENTORY_QUERY_SKU_BATCH:
    case INVENTORY_QUERY_CODES:
        return read_sku(inventory, query, arena, out);
    case INVENTORY_QUERY_IDENTIFIER:
        return read_identifier(inventory, query, arena, out);
    case INVENTORY_QUERY_LOCATION:
        return read_location(inventory, query, arena, out);
    case INVENTORY_QUERY_PRODUCT:
        return read_product(inventory, query, arena, out);
    case INVENTORY_QUERY_SKU_LIST:
    case INVENTORY_QUERY_PRODUCT_LIST:
    case INVENTORY_QUERY_ALIAS_LIST:
    case INVENTORY_QUERY_LOCATION_LIST:
    case INVENTORY_QUERY_LEVEL_LIST:
    case INVENTORY_QUERY_HOLD_LIST:
        return read_list(inventory, query, arena, out);
    case INVENTORY_QUERY_LEVEL:
        return read_level(inventory, query, arena, out);
    case INVENTORY_QUERY_LEVEL_BATCH:
        return read_level_batch(inventory, query, arena, out);
    case INVENTORY_QUERY_AVAILABILITY:
        return read_availability(inventory, query, arena, out);
    case INVENTORY_QUERY_CHECK:
        return read_check(inventory, query, arena, out);
    case INVENTORY_QUERY_HOLD:
    case INVENTORY_QUERY_ORDER:
        return read_hold(inventory, query, arena, out);
    case INVENTORY_QUERY_MOVEMENTS:
        return read_movements(inventory, query, arena, out);
    case INVENTORY_QUERY_LEDGER:
        return read_ledger(inventory, query, arena, out);
    case INVENTORY_QUERY_FEED:
        return read_feed(inventory, query, arena, out);
    case INVENTORY_QUERY_HOLD_FEED:
        return read_hold_feed(inventory, query, arena, out);
    case INVENTORY_QUERY_HOLD_OPEN:
        return read_hold_open(inventory, query, arena, out);
    case INVENTORY_QUERY_ORDER_SEARCH:
        return order_search(inventory, query, arena, out);
    case INVENTORY_QUERY_OUTCOME:
        return read_outcome(inventory, query, arena, out);
    case INVENTORY_QUERY_COUNT:
        return count_read(inventory, query, arena, out);
    case INVENTORY_QUERY_COUNTERS:
        read_counters(inventory, &out->counters);
        return STATUS_OK;
    }
    return STATUS_INVALID;
}

enum status inventory_read(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out)
{
    *out = (struct inventory_answer){.status = STATUS_OK};
    struct inventory_query own;
    struct location_set locations;
    if (query->location_count >= LOCATION_SET_COUNT_MIN) {
        own = *query;
        location_set_attach(&locations, inventory->options.hash_seed, &own);
        query = &own;
    }
    out->status = read_answer(inventory, query, arena, out);
    return out->status;
}

int64_t inventory_log_ms(const struct inventory *inventory)
{
    return inventory->log_ms;
}

int64_t inventory_request_floor_ms(const struct inventory *inventory)
{
    return inventory->floor_ms;
}
