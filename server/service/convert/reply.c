/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply.h"

#include "server/service/convert/reply_price.h"

#include <stdio.h>
#include <string.h>

#include "server/service/convert/order_convert.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/encode.h"
#include "shard/base/uuid.h"
#include "shard/inventory/kit.h"

static char reply_empty[1]; /* never written */

void *reply_alloc(struct reply *reply, size_t size)
{
    void *block = arena_zalloc(reply->arena, size);
    reply->failed = reply->failed || block == NULL;
    return block;
}

void *reply_take(struct reply *reply, size_t size)
{
    void *block = arena_alloc(reply->arena, size);
    reply->failed = reply->failed || block == NULL;
    return block;
}

char *reply_text(struct reply *reply, struct slice text)
{
    char *copy;
    if (text.size == 0) {
        return reply_empty;
    }
    copy = arena_alloc(reply->arena, text.size + 1);
    if (copy == NULL) {
        reply->failed = true;
        return reply_empty;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    return copy;
}

char *reply_string(struct reply *reply, const char *text)
{
    return reply_text(reply, slice_from_string(text));
}

Google__Protobuf__Timestamp *reply_time(struct reply *reply, int64_t ms)
{
    Google__Protobuf__Timestamp *time = NULL;
    int64_t rest = ms % 1000;
    if (ms != 0) {
        time = reply_take(reply, sizeof *time);
    }
    if (time != NULL) {
        google__protobuf__timestamp__init(time);
        time->seconds = ms / 1000 - (rest < 0);
        time->nanos = (int32_t)(rest < 0 ? rest + 1000 : rest) * 1000000;
    }
    return time;
}

Google__Protobuf__Duration *reply_duration_us(struct reply *reply, uint64_t us)
{
    Google__Protobuf__Duration *duration = reply_alloc(reply, sizeof *duration);
    if (duration != NULL) {
        google__protobuf__duration__init(duration);
        duration->seconds = (int64_t)(us / 1000000);
        duration->nanos = (int32_t)(us % 1000000) * 1000;
    }
    return duration;
}

char *reply_etag(struct reply *reply, uint64_t etag)
{
    char *text = etag != 0 ? reply_take(reply, INVENTORY_ETAG_TEXT_BYTES + 1) : NULL;
    if (text == NULL) {
        return reply_empty;
    }
    inventory_etag_format(etag, text);
    return text;
}

char *reply_hold_id(struct reply *reply, struct inventory_hold_id id)
{
    char text[INVENTORY_HOLD_ID_TEXT_BYTES + 1];
    if (id.anchor == 0 && id.unique == 0) {
        return reply_empty;
    }
    inventory_hold_id_format(id, text);
    return reply_text(reply, slice_of(text, INVENTORY_HOLD_ID_TEXT_BYTES));
}

/* clang-format off */
REPLY_FIELDS(reply_stamp, replica_stamp, ReadStamp, read_stamp,
    (NUMBER, shard_id)
    (NUMBER, range_epoch)
    (NUMBER, log_index)
    (TIME, log_time, log_time_ms)
    (VALUE, leader, !in->by_follower))
/* clang-format on */

Souk__V1__Money *reply_money(struct reply *reply, const struct inventory_money *money)
{
    if (money->currency[0] == '\0') {
        return NULL;
    }
    REPLY_BEGIN(reply, message, Money, money);
    message->currency = reply_string(reply, money->currency);
    message->units = money->units;
    message->nanos = money->nanos;
    return message;
}

/* --- Attributes, texts ------------------------------------------------------------- */

char **reply_texts(struct reply *reply, const struct slice *texts, size_t count,
                   size_t *out_count)
{
    char **copies = reply_alloc(reply, (count + 1) * sizeof *copies);
    *out_count = copies ? count : 0;
    for (uint32_t i = 0; i < *out_count; i++) {
        copies[i] = reply_text(reply, texts[i]);
    }
    return copies;
}

/* Room for `count` messages of `size` and the pointers to them; the pointers, or NULL. */
void **reply_array(struct reply *reply, size_t count, size_t size)
{
    char *block = reply_alloc(reply, count * size + 1);
    void **pointers = reply_alloc(reply, (count + 1) * sizeof *pointers);
    for (size_t i = 0; block != NULL && pointers != NULL && i < count; i++) {
        pointers[i] = block + i * size;
    }
    return block ? pointers : NULL;
}

static Souk__V1__Attribute *reply_attribute(struct reply *reply,
                                            const struct inventory_attribute *attribute)
{
    REPLY_BEGIN(reply, message, Attribute, attribute);
    message->name = reply_text(reply, attribute->name);
    switch (attribute->kind) {
    case INVENTORY_ATTRIBUTE_TEXT:
        message->value_case = SOUK__V1__ATTRIBUTE__VALUE_TEXT;
        message->text = reply_text(reply, attribute->text);
        break;
    case INVENTORY_ATTRIBUTE_NUMBER:
        message->value_case = SOUK__V1__ATTRIBUTE__VALUE_NUMBER;
        message->number = attribute->number;
        break;
    case INVENTORY_ATTRIBUTE_FLAG:
        message->value_case = SOUK__V1__ATTRIBUTE__VALUE_FLAG;
        message->flag = attribute->number != 0;
        break;
    }
    return message;
}

Souk__V1__Attribute **reply_attributes(struct reply *reply,
                                       const struct inventory_attribute *attributes,
                                       uint32_t count, size_t *out_count)
{
    Souk__V1__Attribute **messages = reply_alloc(reply, (count + 1) * sizeof *messages);
    *out_count = messages ? count : 0;
    for (uint32_t i = 0; i < *out_count; i++) {
        messages[i] = reply_attribute(reply, &attributes[i]);
    }
    return messages;
}

static float *reply_floats(struct reply *reply, struct slice bytes, size_t *out_count)
{
    size_t count = bytes.size / 4;
    float *numbers = reply_alloc(reply, (count + 1) * sizeof *numbers);
    for (size_t i = 0; numbers != NULL && i < count; i++) {
        uint32_t bits = load_le32(bytes.data + 4 * i);
        memcpy(&numbers[i], &bits, sizeof bits);
    }
    *out_count = numbers != NULL ? count : 0;
    return numbers;
}

static Souk__V1__Kit *reply_kit(struct reply *reply, struct slice kit)
{
    REPLY_BEGIN(reply, message, Kit, kit);
    struct kit_part part;
    size_t count = 0;
    for (struct slice rest = kit; kit_next(&rest, &part);) {
        count++;
    }
    REPLY_ROOM(reply, message->parts, count);
    while (!reply->failed && kit_next(&kit, &part)) {
        REPLY_BEGIN(reply, each, KitPart, kit_part);
        each->sku_id = reply_text(reply, part.sku_id);
        each->quantity = part.quantity;
        message->parts[message->n_parts++] = each;
    }
    return message;
}

static Souk__V1__OptionAxis **reply_axes(struct reply *reply,
                                         const struct inventory_axis *axes,
                                         uint32_t count, size_t *out_count)
{
    Souk__V1__OptionAxis **messages =
        (Souk__V1__OptionAxis **)reply_array(reply, count, sizeof **messages);
    *out_count = messages ? count : 0;
    for (uint32_t i = 0; i < *out_count; i++) {
        souk__v1__option_axis__init(messages[i]);
        messages[i]->name = reply_text(reply, axes[i].name);
        messages[i]->values = reply_texts(reply, axes[i].values, axes[i].value_count,
                                          &messages[i]->n_values);
    }
    return messages;
}

static Souk__V1__CategoryPath **reply_paths(struct reply *reply,
                                            const struct inventory_axis *paths,
                                            uint32_t count, size_t *out_count)
{
    Souk__V1__CategoryPath **messages =
        (Souk__V1__CategoryPath **)reply_array(reply, count, sizeof **messages);
    *out_count = messages ? count : 0;
    for (uint32_t i = 0; i < *out_count; i++) {
        souk__v1__category_path__init(messages[i]);
        messages[i]->names = reply_texts(reply, paths[i].values, paths[i].value_count,
                                         &messages[i]->n_names);
    }
    return messages;
}

Souk__V1__AttributeList **reply_attribute_lists(struct reply *reply,
                                                const struct inventory_axis *lists,
                                                uint32_t count, size_t *out_count)
{
    Souk__V1__AttributeList **messages =
        (Souk__V1__AttributeList **)reply_array(reply, count, sizeof **messages);
    *out_count = messages ? count : 0;
    for (uint32_t i = 0; i < *out_count; i++) {
        souk__v1__attribute_list__init(messages[i]);
        messages[i]->name = reply_text(reply, lists[i].name);
        messages[i]->values = reply_texts(reply, lists[i].values, lists[i].value_count,
                                          &messages[i]->n_values);
    }
    return messages;
}

/* Fills `message` from a resource and its list in catalog_fields.h. */
#define SHOW_TEXT(to, from)   to = reply_text(reply, from);
#define SHOW_ID               SHOW_TEXT
#define SHOW_NUMBER(to, from) to = (__typeof__(to))(from);
#define SHOW_MONEY(to, from)  to = reply_money(reply, &(from));
#define SHOW_BYTES            FIELD_SKIP
#define SHOW_VALUE            FIELD_SKIP
#define SHOW_TEXTS            reply_texts
#define SHOW_ATTRIBUTES       reply_attributes
#define SHOW_AXES             reply_axes
#define SHOW_PATHS            reply_paths
#define SHOW_LISTS            reply_attribute_lists
#define SHOW_ONE(kind, bit, level, member, field, detail)                                \
    SHOW_##kind(message->field, shown->member)
#define SHOW_MANY(kind, bit, level, member, field, detail, count, most)                  \
    message->field = SHOW_##kind(reply, shown->member, shown->count, &message->n_##field);
#define SHOW_RESOURCE(resource, fields)                                                  \
    do {                                                                                 \
        const struct inventory_##resource *shown = resource;                             \
        message->resource##_id = reply_text(reply, shown->resource##_id);                \
        message->etag = reply_etag(reply, shown->etag);                                  \
        message->create_time = reply_time(reply, shown->create_ms);                      \
        message->update_time = reply_time(reply, shown->update_ms);                      \
        fields(SHOW_ONE, SHOW_MANY)                                                      \
    } while (0)

Souk__V1__Sku *reply_sku(struct reply *reply, const struct inventory_sku *sku)
{
    REPLY_BEGIN(reply, message, Sku, sku);
    SHOW_RESOURCE(sku, SKU_FIELDS);
    message->tracking = (Souk__V1__SkuTracking)sku->tracking;
    message->lot_tracking =
        (Souk__V1__LotTracking)(sku->lots != SKU_LOTS_NONE ? sku->lots + 1 : 0);
    message->kit = sku->kit.size > 0 ? reply_kit(reply, sku->kit) : NULL;
    if (sku->embedding.size > 0) {
        message->embedding = reply_floats(reply, sku->embedding, &message->n_embedding);
    }
    message->release_time = reply_time(reply, sku->release_ms);
    message->list_prices =
        reply_list_prices(reply, sku->list_prices, &message->n_list_prices);
    return message;
}

Souk__V1__Product *reply_product(struct reply *reply,
                                 const struct inventory_product *product)
{
    REPLY_BEGIN(reply, message, Product, product);
    SHOW_RESOURCE(product, PRODUCT_FIELDS);
    return message;
}

/* clang-format off */
static REPLY_FIELDS(reply_routing, inventory_routing, LocationRouting, location_routing,
    (NUMBER, priority)
    (NUMBER, disabled)
    (TEXT, supplied_by))
    /* clang-format on */

    Souk__V1__Location *reply_location(struct reply *reply,
                                       const struct inventory_location *location)
{
    REPLY_BEGIN(reply, message, Location, location);
    SHOW_RESOURCE(location, LOCATION_FIELDS);
    if (inventory_routing_given(&location->routing)) {
        message->routing = reply_routing(reply, &location->routing);
    }
    return message;
}

/* --- Stock, holds ------------------------------------------------------------------ */

static void reply_fill_level(Souk__V1__StockLevel *message, const int64_t *buckets)
{
    message->on_hand = buckets[STOCK_BUCKET_ON_HAND];
    message->held = buckets[STOCK_BUCKET_HELD];
    message->committed = buckets[STOCK_BUCKET_COMMITTED];
    message->damaged = buckets[STOCK_BUCKET_DAMAGED];
    message->quality_control = buckets[STOCK_BUCKET_QUALITY_CONTROL];
    message->safety_stock = buckets[STOCK_BUCKET_SAFETY_STOCK];
    message->incoming = buckets[STOCK_BUCKET_INCOMING];
    message->backorder_limit = buckets[STOCK_BUCKET_BACKORDER_LIMIT];
}

static void reply_allotments(struct reply *reply, const struct inventory_level *level,
                             Souk__V1__StockLevel *message)
{
    REPLY_ARRAY(reply, message->allotments, level->allotment_count);
    message->n_allotments = message->allotments ? level->allotment_count : 0;
    for (size_t i = 0; i < message->n_allotments; i++) {
        const struct inventory_allotment *from = &level->allotments[i];
        Souk__V1__StockAllotment *to = message->allotments[i];
        souk__v1__stock_allotment__init(to);
        to->channel = reply_text(reply, from->channel);
        if (from->share > 0) {
            to->amount_case = SOUK__V1__STOCK_ALLOTMENT__AMOUNT_SHARE;
            to->share = from->share;
        } else {
            to->amount_case = SOUK__V1__STOCK_ALLOTMENT__AMOUNT_UNITS;
            to->units = from->units;
        }
        to->taken = from->taken;
        to->sold = from->sold;
        to->left = from->left;
        to->available = from->available;
    }
    message->common = level->common;
}

Souk__V1__StockLevel *reply_level(struct reply *reply,
                                  const struct inventory_level *level)
{
    REPLY_BEGIN(reply, message, StockLevel, stock_level);
    reply_fill_level(message, level->buckets);
    message->sku_id = reply_text(reply, level->sku_id);
    message->location_id = reply_text(reply, level->location_id);
    message->available = level->available;
    message->shortfall = level->shortfall;
    message->deficit = level->deficit;
    message->etag = reply_etag(reply, level->etag);
    message->update_time = reply_time(reply, level->update_ms);
    if (level->allotment_count > 0) {
        reply_allotments(reply, level, message);
    }
    return message;
}

Souk__V1__Hold *reply_hold(struct reply *reply, const struct inventory_hold *hold)
{
    REPLY_BEGIN(reply, message, Hold, hold);
    message->hold_id = reply_hold_id(reply, hold->hold_id);
    message->state = (Souk__V1__HoldState)hold->state;
    message->owner = reply_text(reply, hold->owner);
    message->reference = reply_text(reply, hold->reference);
    REPLY_ARRAY(reply, message->lines, hold->line_count);
    message->n_lines = message->lines ? hold->line_count : 0;
    for (size_t i = 0; i < message->n_lines; i++) {
        Souk__V1__HoldLine *line = message->lines[i];
        souk__v1__hold_line__init(line);
        line->sku_id = reply_text(reply, hold->lines[i].sku_id);
        line->location_id = reply_text(reply, hold->lines[i].location_id);
        line->quantity = hold->lines[i].quantity;
        line->granted = hold->lines[i].granted;
        line->fulfilled = hold->lines[i].fulfilled;
        line->shipped = inventory_line_shipped(&hold->lines[i]);
        line->cancelled = inventory_line_cancelled(&hold->lines[i], hold->state);
        line->returned = hold->lines[i].returned;
        line->backordered = hold->lines[i].backordered;
        line->missing = hold->lines[i].missing;
        size_t kit = (size_t)hold->lines[i].kit_role - KIT_ROLE_PART;
        if (kit < i) {
            line->kit_sku_id = message->lines[kit]->sku_id;
        }
    }
    message->create_time = reply_time(reply, hold->create_ms);
    message->expire_time = reply_time(reply, hold->expire_ms);
    message->end_time = reply_time(reply, hold->end_ms);
    message->allow_backorder = hold->allow_backorder;
    message->channel = reply_text(reply, hold->channel);
    const struct reply_prices prices = reply_prices(reply, hold->prices, hold);
    message->prices = prices.lines;
    message->n_prices = prices.count;
    message->totals = prices.totals;
    reply_hold_details(reply, hold, message);
    return message;
}

static Souk__V1__StockLevel *reply_buckets(struct reply *reply, const int64_t *buckets)
{
    REPLY_BEGIN(reply, level, StockLevel, stock_level);
    reply_fill_level(level, buckets);
    return level;
}

static void reply_trace(struct reply *reply, const struct inventory_trace *trace,
                        Souk__V1__Movement *message)
{
    size_t count = 0;
    message->lot = reply_text(reply, trace->lot);
    for (struct slice rest = trace->serials; rest.size > 0; count++) {
        (void)inventory_serial_next(&rest);
    }
    message->serials =
        count > 0 ? reply_alloc(reply, count * sizeof *message->serials) : NULL;
    for (struct slice rest = trace->serials; rest.size > 0 && message->serials != NULL;) {
        message->serials[message->n_serials++] =
            reply_text(reply, inventory_serial_next(&rest));
    }
}

Souk__V1__Movement *reply_movement(struct reply *reply,
                                   const struct inventory_movement *movement)
{
    REPLY_BEGIN(reply, message, Movement, movement);
    message->sku_id = reply_text(reply, movement->sku_id);
    message->location_id = reply_text(reply, movement->location_id);
    message->reason = (Souk__V1__StockReason)movement->reason;
    message->reference = reply_text(reply, movement->reference);
    message->hold_id = reply_hold_id(reply, movement->hold_id);
    message->before = reply_buckets(reply, movement->before);
    message->after = reply_buckets(reply, movement->after);
    message->log_time = reply_time(reply, movement->log_ms);
    message->shard_id = movement->position.shard_id;
    message->log_index = movement->position.index;
    message->log_sub = movement->position.sub;
    message->occurred_time = reply_time(reply, movement->occurred_ms);
    reply_trace(reply, &movement->trace, message);
    if (movement->to.location_id.size > 0) {
        message->to_location_id = reply_text(reply, movement->to.location_id);
        message->to_before = reply_buckets(reply, movement->to.before);
        message->to_after = reply_buckets(reply, movement->to.after);
    }
    return message;
}

/* --- Customers, items -------------------------------------------------------------- */

static Souk__V1__Attribute *
reply_customer_attribute(struct reply *reply, const struct customer_attribute *attribute)
{
    const struct inventory_attribute same = {
        .name = attribute->name,
        .kind = (enum inventory_attribute_kind)attribute->kind,
        .text = attribute->text,
        .number = attribute->number};
    return reply_attribute(reply, &same);
}

Souk__V1__Customer *reply_customer(struct reply *reply,
                                   const struct customer_profile *profile)
{
    REPLY_BEGIN(reply, message, Customer, customer);
    REPLY_BEGIN(reply, consent, Consent, consent);
    consent->personalization_withdrawn = profile->personalization_withdrawn;
    consent->evidence_withdrawn = profile->evidence_withdrawn;
    if (profile->marketing_granted) {
        consent->_marketing_granted_case =
            SOUK__V1__CONSENT___MARKETING_GRANTED_MARKETING_GRANTED;
        consent->marketing_granted = true;
    }
    message->customer_id = reply_text(reply, profile->customer_id);
    REPLY_EACH(reply, message, attributes, profile->attribute_count,
               reply_customer_attribute(reply, &profile->attributes[i]));
    message->consent = consent;
    message->etag = reply_etag(reply, profile->etag);
    message->create_time = reply_time(reply, profile->create_ms);
    message->update_time = reply_time(reply, profile->update_ms);
    message->event_count = profile->event_count;
    return message;
}

Souk__V1__Money *reply_customer_money(struct reply *reply, struct customer_money money)
{
    struct inventory_money same = {.units = money.units, .nanos = money.nanos};
    _Static_assert(sizeof same.currency == sizeof money.currency, "both ISO 4217");
    memcpy(same.currency, money.currency, sizeof same.currency);
    return reply_money(reply, &same);
}

Souk__V1__Event *reply_event(struct reply *reply, const struct customer_event *event,
                             const char *actor_id, bool visitor)
{
    REPLY_BEGIN(reply, message, Event, event);
    message->event_id = reply_text(reply, event->event_id);
    if (visitor) {
        message->actor_case = SOUK__V1__EVENT__ACTOR_VISITOR_ID;
        message->visitor_id = reply_string(reply, actor_id);
    } else {
        message->actor_case = SOUK__V1__EVENT__ACTOR_CUSTOMER_ID;
        message->customer_id = reply_string(reply, actor_id);
    }
    message->kind = (Souk__V1__EventKind)event->kind;
    message->sku_id = reply_text(reply, event->sku_id);
    message->session_id = reply_text(reply, event->session_id);
    message->quantity = event->quantity;
    message->price = reply_customer_money(reply, event->price);
    message->occurred_time = reply_time(reply, event->occurred_ms);
    message->detail =
        reply_text(reply, customer_event_author(event) == CUSTOMER_AUTHOR_ORDER
                              ? sale_value_without_cost(event->detail)
                              : event->detail);
    message->location_id = reply_text(reply, event->location_id);
    if (!uuid_is_nil(event->answer_id)) {
        char text[UUID_TEXT_BYTES + 1];
        uuid_format(event->answer_id, text);
        message->answer_id = reply_text(reply, slice_of(text, UUID_TEXT_BYTES));
    }
    if (customer_event_has_hold(event)) {
        message->hold_id = reply_hold_id(
            reply, (struct inventory_hold_id){event->hold_id.high, event->hold_id.low});
    }
    return message;
}

Souk__V1__ItemStatus *reply_item_ok(struct reply *reply)
{
    REPLY_BEGIN(reply, status, ItemStatus, item_status);
    return status;
}

Souk__V1__ItemStatus *reply_item_status(struct reply *reply,
                                        const struct problem *problem)
{
    Souk__V1__ItemStatus *status = reply_item_ok(reply);
    if (status != NULL && problem->status != STATUS_OK) {
        status->code = (int32_t)status_code(problem->status);
        status->reason = reply_string(reply, status_name(problem->status));
        status->message = reply_string(reply, problem->message);
        status->field = reply_string(reply, problem->field);
    }
    return status;
}
