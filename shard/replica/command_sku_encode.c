/* SPDX-License-Identifier: Apache-2.0 */
/* struct inventory_command -> bytes: a mirror, one line per field. */
#include "shard/base/assert.h"
#include "shard/replica/command_private.h"

static void encode_identity(struct sku_draft *draft, const struct inventory_identity *in)
{
    PB(CommandIdentity) *out = &draft->identity;
    souk__internal__v1__command_identity__init(out);
    souk__internal__v1__hash128__init(&draft->id);
    struct hash128 id =
        in->kind == INVENTORY_IDENTITY_IMPORT ? in->import_id : in->request_id;
    draft->id.high = id.high;
    draft->id.low = id.low;
    out->kind = in->kind;
    out->id = &draft->id;
    out->fingerprint = in->fingerprint;
    out->request_ms = in->request_ms;
    out->attempt = in->attempt;
    out->line = in->line;
    out->scope = in->scope;
    out->prev_line = in->prev_line;
    out->imports_max = in->imports_max;
    out->imports_refused_max = in->imports_refused_max;
    draft->command.anchor = in->anchor;
    if (in->kind != INVENTORY_IDENTITY_NONE) {
        draft->command.identity = out;
    }
}

static PB(CommandMoney) *
    encode_money(PB(CommandMoney) * out, const struct inventory_money *in)
{
    souk__internal__v1__command_money__init(out);
    size_t size = strnlen(in->currency, sizeof in->currency);
    out->currency = command_bytes(slice_of(in->currency, size));
    out->units = in->units;
    out->nanos = in->nanos;
    return out;
}

static PB(CommandAttribute) * *encode_attributes(const struct inventory_attribute *in,
                                                 uint32_t count, struct arena *arena)
{
    PB(CommandAttribute) **pointers = command_array(arena, count, sizeof(void *));
    PB(CommandAttribute) *items = command_array(arena, count, sizeof *items);
    for (uint32_t i = 0; pointers != NULL && items != NULL && i < count; i++) {
        souk__internal__v1__command_attribute__init(&items[i]);
        items[i].name = command_bytes(in[i].name);
        items[i].kind = in[i].kind;
        items[i].text = command_bytes(in[i].text);
        items[i].number = in[i].number;
        pointers[i] = &items[i];
    }
    return items != NULL ? pointers : NULL;
}

static enum status encode_sku_upsert(struct sku_draft *draft,
                                     const struct inventory_sku_upsert *in,
                                     struct arena *arena)
{
    PB(SkuUpsert) *out = &draft->sku_upsert;
    souk__internal__v1__sku_upsert__init(out);
    draft->command.sku_upsert = out;
    out->sku_id = command_bytes(in->sku.sku_id);
    out->product_id = command_bytes(in->sku.product_id);
    out->name = command_bytes(in->sku.name);
    out->state = in->sku.state;
    out->n_attributes = in->sku.attribute_count;
    out->attributes =
        encode_attributes(in->sku.attributes, in->sku.attribute_count, arena);
    out->n_categories = in->sku.category_count;
    out->categories =
        command_bytes_array(in->sku.categories, in->sku.category_count, arena);
    out->brand = command_bytes(in->sku.brand);
    out->price = encode_money(&draft->price, &in->sku.price);
    out->cost = encode_money(&draft->cost, &in->sku.cost);
    out->unit = command_bytes(in->sku.unit);
    out->unit_exponent = in->sku.unit_exponent;
    out->tracking = in->sku.tracking;
    out->n_options = in->sku.option_count;
    out->options = encode_attributes(in->sku.options, in->sku.option_count, arena);
    out->n_gtins = in->sku.gtin_count;
    out->gtins = command_bytes_array(in->sku.gtins, in->sku.gtin_count, arena);
    out->n_aliases = in->sku.alias_count;
    out->aliases = command_bytes_array(in->sku.aliases, in->sku.alias_count, arena);
    out->update_mask = in->update_mask;
    out->etag = in->etag;
    out->attributes_max = in->attributes_max;
    out->taken = command_bytes(in->taken);
    out->claim = in->claim;
    out->if_absent = in->if_absent;
    out->embedding = command_bytes(in->sku.embedding);
    out->keeps_promises = in->keeps_promises;
    out->claims_id = in->claims_id;
    out->must_exist = in->must_exist;
    out->n_merged_names = in->merged_count;
    out->merged_names = command_bytes_array(in->merged_names, in->merged_count, arena);
    out->n_reserved = in->reserved_count;
    out->reserved = command_bytes_array(in->reserved, in->reserved_count, arena);
    bool fits = out->attributes != NULL && out->categories != NULL &&
                out->options != NULL && out->gtins != NULL && out->aliases != NULL &&
                out->reserved != NULL && out->merged_names != NULL;
    return fits ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status encode_sku_delete(struct sku_draft *draft,
                                     const struct inventory_sku_delete *in,
                                     struct arena *arena)
{
    (void)arena;
    souk__internal__v1__sku_delete__init(&draft->sku_delete);
    draft->command.sku_delete = &draft->sku_delete;
    draft->sku_delete.sku_id = command_bytes(in->sku_id);
    draft->sku_delete.etag = in->etag;
    return STATUS_OK;
}

static enum status encode_alias_reserve(struct sku_draft *draft,
                                        const struct inventory_alias_reserve *in,
                                        struct arena *arena)
{
    (void)arena;
    PB(AliasReserve) *out = &draft->alias_reserve;
    souk__internal__v1__alias_reserve__init(out);
    draft->command.alias_reserve = out;
    out->identifier = command_bytes(in->identifier);
    out->sku_id = command_bytes(in->sku_id);
    out->by = in->by;
    out->bound = in->bound;
    return STATUS_OK;
}

static enum status encode_alias_settle(struct sku_draft *draft,
                                       const struct inventory_alias_settle *in,
                                       struct arena *arena)
{
    (void)arena;
    PB(AliasSettle) *out = &draft->alias_settle;
    souk__internal__v1__alias_settle__init(out);
    draft->command.alias_settle = out;
    out->identifier = command_bytes(in->identifier);
    out->sku_id = command_bytes(in->sku_id);
    out->by = in->by;
    out->bound = in->bound;
    return STATUS_OK;
}

static enum status encode_product_upsert(struct sku_draft *draft,
                                         const struct inventory_product_upsert *in,
                                         struct arena *arena)
{
    const struct inventory_product *product = &in->product;
    PB(ProductUpsert) *out = &draft->product_upsert;
    souk__internal__v1__product_upsert__init(out);
    draft->command.product_upsert = out;
    out->product_id = command_bytes(product->product_id);
    out->name = command_bytes(product->name);
    out->n_categories = product->category_count;
    out->categories =
        command_bytes_array(product->categories, product->category_count, arena);
    out->brand = command_bytes(product->brand);
    out->n_axes = product->axis_count;
    out->axes = command_array(arena, product->axis_count, sizeof(void *));
    PB(CommandAxis) *axes = command_array(arena, product->axis_count, sizeof *axes);
    if (out->categories == NULL || out->axes == NULL || axes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < product->axis_count; i++) {
        const struct inventory_axis *axis = &product->axes[i];
        souk__internal__v1__command_axis__init(&axes[i]);
        axes[i].name = command_bytes(axis->name);
        axes[i].n_values = axis->value_count;
        axes[i].values = command_bytes_array(axis->values, axis->value_count, arena);
        out->axes[i] = &axes[i];
        if (axes[i].values == NULL) {
            return STATUS_TOO_LARGE;
        }
    }
    out->update_mask = in->update_mask;
    out->etag = in->etag;
    return STATUS_OK;
}

static enum status encode_product_delete(struct sku_draft *draft,
                                         const struct inventory_product_delete *in,
                                         struct arena *arena)
{
    (void)arena;
    souk__internal__v1__product_delete__init(&draft->product_delete);
    draft->command.product_delete = &draft->product_delete;
    draft->product_delete.product_id = command_bytes(in->product_id);
    draft->product_delete.etag = in->etag;
    return STATUS_OK;
}

static enum status encode_product_generate(struct sku_draft *draft,
                                           const struct inventory_product_generate *in,
                                           struct arena *arena)
{
    (void)arena;
    souk__internal__v1__product_generate__init(&draft->product_generate);
    draft->command.product_generate = &draft->product_generate;
    draft->product_generate.product_id = command_bytes(in->product_id);
    draft->product_generate.payload = in->payload;
    return STATUS_OK;
}

static enum status encode_location_upsert(struct sku_draft *draft,
                                          const struct inventory_location_upsert *in,
                                          struct arena *arena)
{
    PB(LocationUpsert) *out = &draft->location_upsert;
    souk__internal__v1__location_upsert__init(out);
    draft->command.location_upsert = out;
    out->location_id = command_bytes(in->location.location_id);
    out->name = command_bytes(in->location.name);
    out->type = in->location.type;
    out->address = command_bytes(in->location.address);
    out->latitude_e7 = in->location.latitude_e7;
    out->longitude_e7 = in->location.longitude_e7;
    out->time_zone = command_bytes(in->location.time_zone);
    out->n_channels = in->location.channel_count;
    out->channels =
        command_bytes_array(in->location.channels, in->location.channel_count, arena);
    out->version = in->location.version;
    out->location_etag = in->location.etag;
    out->create_ms = in->location.create_ms;
    out->update_ms = in->location.update_ms;
    out->etag = in->etag;
    out->update_mask = in->update_mask;
    return out->channels != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status encode_stock_adjust(struct sku_draft *draft,
                                       const struct inventory_stock_adjust *in,
                                       struct arena *arena)
{
    (void)arena;
    PB(StockAdjust) *out = &draft->stock_adjust;
    souk__internal__v1__stock_adjust__init(out);
    draft->command.stock_adjust = out;
    out->sku_id = command_bytes(in->sku_id);
    out->location_id = command_bytes(in->location_id);
    out->bucket = in->bucket;
    out->delta = in->delta;
    out->reason = in->reason;
    out->reference = command_bytes(in->reference);
    out->etag = in->etag;
    out->occurred_ms = in->occurred_ms;
    out->lot = command_bytes(in->trace.lot);
    out->serials = command_bytes(in->trace.serials);
    return STATUS_OK;
}

static enum status encode_stock_set(struct sku_draft *draft,
                                    const struct inventory_stock_set *in,
                                    struct arena *arena)
{
    (void)arena;
    PB(StockSet) *out = &draft->stock_set;
    souk__internal__v1__stock_set__init(out);
    draft->command.stock_set = out;
    out->sku_id = command_bytes(in->sku_id);
    out->location_id = command_bytes(in->location_id);
    out->mask = in->mask;
    for (unsigned bucket = 0; bucket < STOCK_BUCKET_COUNT; bucket++) {
        bool masked = (in->mask & 1u << bucket) != 0;
        draft->buckets[bucket] = masked ? in->buckets[bucket] : 0;
    }
    out->n_buckets = STOCK_BUCKET_COUNT;
    out->buckets = draft->buckets;
    out->has_expected_on_hand = in->has_expected_on_hand;
    out->expected_on_hand = in->expected_on_hand;
    out->etag = in->etag;
    out->reason = in->reason;
    out->reference = command_bytes(in->reference);
    out->occurred_ms = in->occurred_ms;
    return STATUS_OK;
}

static enum status encode_stock_move(struct sku_draft *draft,
                                     const struct inventory_stock_move *in,
                                     struct arena *arena)
{
    (void)arena;
    PB(StockMove) *out = &draft->stock_move;
    souk__internal__v1__stock_move__init(out);
    draft->command.stock_move = out;
    out->sku_id = command_bytes(in->sku_id);
    out->location_id = command_bytes(in->location_id);
    out->bucket = in->bucket;
    out->to_location_id = command_bytes(in->to_location_id);
    out->to_bucket = in->to_bucket;
    out->quantity = in->quantity;
    out->reason = in->reason;
    out->reference = command_bytes(in->reference);
    out->occurred_ms = in->occurred_ms;
    return STATUS_OK;
}

static enum status encode_stock_allot(struct sku_draft *draft,
                                      const struct inventory_stock_allot *in,
                                      struct arena *arena)
{
    PB(StockAllot) *out = &draft->stock_allot;
    PB(CommandAllotment) *items =
        command_array(arena, in->allotment_count, sizeof *items);
    souk__internal__v1__stock_allot__init(out);
    draft->command.stock_allot = out;
    out->sku_id = command_bytes(in->sku_id);
    out->location_id = command_bytes(in->location_id);
    out->etag = in->etag;
    out->n_allotments = in->allotment_count;
    out->allotments = command_array(arena, in->allotment_count, sizeof *out->allotments);
    if (items == NULL || out->allotments == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->allotment_count; i++) {
        souk__internal__v1__command_allotment__init(&items[i]);
        items[i].channel = command_bytes(in->allotments[i].channel);
        items[i].units = in->allotments[i].units;
        items[i].share = in->allotments[i].share;
        items[i].taken = in->allotments[i].taken;
        items[i].sold = in->allotments[i].sold;
        out->allotments[i] = &items[i];
    }
    return STATUS_OK;
}

static enum status encode_count_start(struct sku_draft *draft,
                                      const struct inventory_count_start *in,
                                      struct arena *arena)
{
    (void)arena;
    PB(CountStart) *out = &draft->count_start;
    souk__internal__v1__count_start__init(out);
    draft->command.count_start = out;
    out->count_id = command_bytes(in->count_id);
    out->location_id = command_bytes(in->location_id);
    out->at_submit = in->at_submit;
    return STATUS_OK;
}

static enum status encode_count_submit(struct sku_draft *draft,
                                       const struct inventory_count_submit *in,
                                       struct arena *arena)
{
    PB(CountSubmit) *out = &draft->count_submit;
    souk__internal__v1__count_submit__init(out);
    draft->command.count_submit = out;
    out->count_id = command_bytes(in->count_id);
    out->n_lines = in->line_count;
    out->lines = command_array(arena, in->line_count, sizeof(void *));
    PB(CommandCountLine) *lines = command_array(arena, in->line_count, sizeof *lines);
    if (out->lines == NULL || lines == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->line_count; i++) {
        souk__internal__v1__command_count_line__init(&lines[i]);
        lines[i].sku_id = command_bytes(in->lines[i].sku_id);
        lines[i].counted = in->lines[i].counted;
        out->lines[i] = &lines[i];
    }
    return STATUS_OK;
}

static enum status encode_count_close(struct sku_draft *draft,
                                      const struct inventory_count_close *in,
                                      struct arena *arena)
{
    (void)arena;
    PB(CountClose) *out = &draft->count_close;
    souk__internal__v1__count_close__init(out);
    draft->command.count_close = out;
    out->count_id = command_bytes(in->count_id);
    out->discard = in->discard;
    return STATUS_OK;
}

static enum status encode_hold_lines(const struct inventory_hold_line *in, uint32_t count,
                                     struct arena *arena,
                                     PB(CommandHoldLine) * **out_lines)
{
    PB(CommandHoldLine) **pointers = command_array(arena, count, sizeof(void *));
    PB(CommandHoldLine) *lines = command_array(arena, count, sizeof *lines);
    if (pointers == NULL || lines == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        souk__internal__v1__command_hold_line__init(&lines[i]);
        lines[i].sku_id = command_bytes(in[i].sku_id);
        lines[i].location_id = command_bytes(in[i].location_id);
        lines[i].quantity = in[i].quantity;
        pointers[i] = &lines[i];
    }
    *out_lines = pointers;
    return STATUS_OK;
}

/* NULL: the arena is full. */
static PB(CommandHoldId) * *encode_hold_ids(const struct inventory_hold_id *in,
                                            uint32_t count, struct arena *arena)
{
    PB(CommandHoldId) **pointers = command_array(arena, count, sizeof(void *));
    PB(CommandHoldId) *ids = command_array(arena, count, sizeof *ids);
    if (pointers == NULL || ids == NULL) {
        return NULL;
    }
    for (uint32_t i = 0; i < count; i++) {
        souk__internal__v1__command_hold_id__init(&ids[i]);
        ids[i].anchor = in[i].anchor;
        ids[i].unique = in[i].unique;
        pointers[i] = &ids[i];
    }
    return pointers;
}

static enum status encode_hold_create(struct sku_draft *draft,
                                      const struct inventory_hold_create *in,
                                      struct arena *arena)
{
    PB(HoldCreate) *out = &draft->hold_create;
    souk__internal__v1__hold_create__init(out);
    draft->command.hold_create = out;
    out->n_lines = in->line_count;
    TRY(encode_hold_lines(in->lines, in->line_count, arena, &out->lines));
    out->mode = in->mode;
    out->owner = command_bytes(in->owner);
    out->reference = command_bytes(in->reference);
    out->allow_backorder = in->allow_backorder;
    out->ttl_kind = in->ttl_kind;
    out->ttl_ms = in->ttl_ms;
    out->expire_ms = in->expire_ms;
    out->life_max_ms = in->life_max_ms;
    out->owner_holds_max = in->owner_holds_max;
    out->unowned_holds_max = in->unowned_holds_max;
    out->lines_max = in->lines_max;
    out->nonce = in->nonce;
    out->prepare_ms = in->prepare_ms;
    out->best_effort_spans = in->best_effort_spans;
    out->uncountable_is_short = in->uncountable_is_short;
    out->prices = command_bytes(in->prices);
    out->quote_expire_ms = in->quote_expire_ms;
    out->allow_split = in->allow_split;
    out->channel = command_bytes(in->channel);
    out->near_latitude_e7 = in->near.latitude_e7;
    out->near_longitude_e7 = in->near.longitude_e7;
    out->n_replaces = in->replace_count;
    out->replaces = encode_hold_ids(in->replaces, in->replace_count, arena);
    return out->replaces != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status encode_message_lists(PB(HoldMessage) * out,
                                        const struct inventory_hold_message *in,
                                        struct arena *arena)
{
    PB(HoldMessageLine) *lines = command_array(arena, in->line_count, sizeof *lines);
    PB(HoldMessageShortage) *shortages =
        command_array(arena, in->shortage_count, sizeof *shortages);
    out->lines = command_array(arena, in->line_count, sizeof(void *));
    out->shortages = command_array(arena, in->shortage_count, sizeof(void *));
    if (lines == NULL || shortages == NULL || out->lines == NULL ||
        out->shortages == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->n_lines = in->line_count;
    for (uint32_t i = 0; i < in->line_count; i++) {
        souk__internal__v1__hold_message_line__init(&lines[i]);
        lines[i].place = in->lines[i].place;
        lines[i].location_id = command_bytes(in->lines[i].location_id);
        lines[i].quantity = in->lines[i].quantity;
        lines[i].backordered = in->lines[i].backordered;
        lines[i].missing = in->lines[i].missing;
        out->lines[i] = &lines[i];
    }
    out->n_shortages = in->shortage_count;
    for (uint32_t i = 0; i < in->shortage_count; i++) {
        souk__internal__v1__hold_message_shortage__init(&shortages[i]);
        shortages[i].place = in->shortages[i].line;
        shortages[i].requested = in->shortages[i].requested;
        shortages[i].available = in->shortages[i].available;
        out->shortages[i] = &shortages[i];
    }
    return STATUS_OK;
}

static enum status encode_hold_message(struct sku_draft *draft,
                                       const struct inventory_hold_message *in,
                                       struct arena *arena)
{
    PB(HoldMessage) *out = &draft->hold_message;
    souk__internal__v1__hold_message__init(out);
    draft->command.hold_prepare = out; /* one union member for all five */
    souk__internal__v1__command_hold_id__init(&draft->hold_id);
    draft->hold_id.anchor = in->hold_id.anchor;
    draft->hold_id.unique = in->hold_id.unique;
    out->hold_id = &draft->hold_id;
    souk__internal__v1__hash128__init(&draft->id);
    draft->id.high = in->request_id.high;
    draft->id.low = in->request_id.low;
    out->request_id = &draft->id;
    out->sku_hash = in->sku_hash;
    out->version = in->version;
    out->state = in->state;
    out->expire_ms = in->expire_ms;
    out->fulfil = in->fulfil;
    out->code = in->code;
    out->field = in->field;
    out->line = in->line;
    out->report = in->report;
    out->sku_id = command_bytes(in->sku_id);
    out->reference = command_bytes(in->reference);
    out->allow_backorder = in->allow_backorder;
    out->channel = command_bytes(in->channel);
    out->request_ms = in->request_ms;
    out->attempt = in->attempt;
    out->n_replaces = in->replace_count;
    out->replaces = (uint64_t *)(uintptr_t)in->replaces; /* read alone */
    out->sequence = in->sequence;
    out->best_effort = in->best_effort;
    out->near_latitude_e7 = in->near.latitude_e7;
    out->near_longitude_e7 = in->near.longitude_e7;
    out->allow_split = in->allow_split;
    out->untracked = in->untracked;
    out->reported = in->reported;
    out->prices = command_bytes(in->prices);
    out->step = in->step;
    out->phase = in->phase;
    out->donor_anchor = in->donor.anchor;
    out->donor_unique = in->donor.unique;
    out->n_items = in->item_count;
    TRY(encode_order_items(in->items, in->item_count, arena, &out->items));
    return encode_message_lists(out, in, arena);
}

static enum status encode_hold_change(struct sku_draft *draft,
                                      const struct inventory_hold_change *in,
                                      struct arena *arena)
{
    PB(HoldChange) *out = &draft->hold_change;
    souk__internal__v1__hold_change__init(out);
    draft->command.hold_commit = out; /* one union member for all five */
    souk__internal__v1__command_hold_id__init(&draft->hold_id);
    draft->hold_id.anchor = in->hold_id.anchor;
    draft->hold_id.unique = in->hold_id.unique;
    out->hold_id = &draft->hold_id;
    out->owner = command_bytes(in->owner);
    out->ttl_kind = in->ttl_kind;
    out->ttl_ms = in->ttl_ms;
    out->expire_ms = in->expire_ms;
    out->retake = in->retake;
    out->whole = in->whole;
    out->require_stock = in->require_stock;
    out->prepare_ms = in->prepare_ms;
    out->life_max_ms = in->life_max_ms;
    if (in->line_count > 0) {
        out->n_lines = in->line_count;
        TRY(encode_hold_lines(in->lines, in->line_count, arena, &out->lines));
    }
    return STATUS_OK;
}

static enum status encode_tick(struct sku_draft *draft, const struct inventory_tick *in,
                               struct arena *arena)
{
    PB(Tick) *out = &draft->tick;
    souk__internal__v1__tick__init(out);
    draft->command.tick = out;
    out->n_sku_hashes = in->sku_count;
    out->sku_hashes = command_array(arena, in->sku_count, sizeof *out->sku_hashes);
    out->n_holds = in->hold_count;
    out->holds = command_array(arena, in->hold_count, sizeof(void *));
    PB(CommandHoldId) *holds = command_array(arena, in->hold_count, sizeof *holds);
    if (out->sku_hashes == NULL || out->holds == NULL || holds == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->sku_count; i++) {
        out->sku_hashes[i] = in->sku_hashes[i];
    }
    for (uint32_t i = 0; i < in->hold_count; i++) {
        souk__internal__v1__command_hold_id__init(&holds[i]);
        holds[i].anchor = in->holds[i].anchor;
        holds[i].unique = in->holds[i].unique;
        out->holds[i] = &holds[i];
    }
    out->floor_ms = in->floor_ms;
    out->forget_ended = in->forget_ended;
    out->forget_expired = in->forget_expired;
    out->ledger_floor = in->ledger_floor;
    return STATUS_OK;
}

static enum status encode_request_seal(struct sku_draft *draft, const uint8_t *in,
                                       struct arena *arena)
{
    (void)in;
    (void)arena;
    souk__internal__v1__request_seal__init(&draft->request_seal);
    draft->command.request_seal = &draft->request_seal;
    return STATUS_OK;
}

static enum status encode_payload(struct sku_draft *draft,
                                  const struct inventory_command *in, struct arena *arena)
{
#define COMMAND_ENCODE(name, number, payload, ...)                                       \
    case name:                                                                           \
        return encode_##payload(draft, &in->payload, arena);
    switch (in->kind) {
        INVENTORY_COMMANDS(COMMAND_ENCODE)
    }
#undef COMMAND_ENCODE
    return STATUS_VERSION;
}

enum status command_encode_sku(const struct inventory_command *command,
                               struct arena *arena, struct slice *out_bytes)
{
    struct sku_draft draft;
    souk__internal__v1__sku_command__init(&draft.command);
    encode_identity(&draft, &command->identity);
    TRY(encode_payload(&draft, command, arena));
    draft.command.command_case =
        (PB(SkuCommand__CommandCase))(COMMAND_KIND_FIELD_BASE + command->kind);
    return command_pack(&draft.command.base, arena, out_bytes);
}
