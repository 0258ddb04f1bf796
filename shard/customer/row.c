/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/customer/row.h"

#include <string.h>

#include "shard/base/uuid.h"
#include "shard/base/wire.h"
#include "shard/storage/key.h"

enum {
    PROFILE_PERSONALIZATION_WITHDRAWN = 1,
    PROFILE_EVIDENCE_WITHDRAWN = 2,
    PROFILE_MARKETING_GRANTED = 4,

    EVENT_HAS_ID = 1,
    EVENT_HAS_SKU = 2,
    EVENT_HAS_QUANTITY = 4,
    EVENT_HAS_PRICE = 8,
    EVENT_HAS_SESSION = 16,
    EVENT_HAS_DETAIL = 32,
    EVENT_HAS_LINE = 64,
    EVENT_FLAGS = 127,
    EVENT_HAS_LOCATION = 128, /* in a block of ROW_VERSION_PLACES */
    EVENT_HAS_ANSWER = 256,   /* ROW_VERSION_ANSWERS; stored as KIND_HAS_ANSWER */
    KIND_HAS_ANSWER = 128,
    EVENT_HAS_HOLD = 512, /* ROW_VERSION_ORDERS; stored as KIND_HAS_HOLD */
    KIND_HAS_HOLD = 64,
    EVENT_IS_COPY = 1024, /* ROW_VERSION_ORDERS; stored as KIND_IS_COPY */
    KIND_IS_COPY = 32,
};

/* --- Keys ---------------------------------------------------------------------------- */

static void key_append(struct buffer *key, enum customer_row_kind kind, uint64_t hash,
                       struct slice id)
{
    const struct key_state parts = {
        .table = KEY_TABLE_CUSTOMER, .kind = (uint8_t)kind, .hash = hash, .id = id};
    key_append_state(key, &parts);
}

void row_key_customer(struct buffer *key, enum customer_row_kind kind,
                      struct hash128 customer)
{
    uint8_t id[8];
    store_be64(id, customer.low);
    key_append(key, kind, customer_hash(customer), slice_of(id, sizeof id));
}

void row_key_events(struct buffer *key, struct hash128 customer, uint64_t ordinal)
{
    row_key_customer(key, ROW_EVENTS, customer);
    encode_be64(key, ordinal);
}

static void key_append_hash128(struct buffer *key, enum customer_row_kind kind,
                               uint64_t hash, struct hash128 id)
{
    uint8_t bytes[16];
    store_be64(bytes, id.high);
    store_be64(bytes + 8, id.low);
    key_append(key, kind, hash, slice_of(bytes, sizeof bytes));
}

void row_key_request(struct buffer *key, uint64_t anchor, struct hash128 request_id)
{
    key_append_hash128(key, ROW_REQUEST, anchor, request_id);
}

void row_key_lane(struct buffer *key, uint64_t range_first, struct hash128 import_id)
{
    key_append_hash128(key, ROW_LANE, range_first, import_id);
}

void row_key_refused(struct buffer *key, uint64_t range_first, struct hash128 import_id,
                     uint64_t base)
{
    key_append_hash128(key, ROW_REFUSED, range_first, import_id);
    encode_be64(key, base);
}

void row_key_shard(struct buffer *key, uint64_t range_first)
{
    key_append(key, ROW_SHARD, range_first, slice_of(NULL, 0));
}

/* --- Values -------------------------------------------------------------------------- */

WIRE_INLINE void attribute_wire(struct wire *wire, struct customer_attribute *attribute)
{
    wire_slice(wire, &attribute->name);
    WIRE_BYTE(wire, attribute->kind);
    wire_require(wire, attribute->kind >= CUSTOMER_ATTRIBUTE_TEXT &&
                           attribute->kind <= CUSTOMER_ATTRIBUTE_FLAG);
    if (attribute->kind == CUSTOMER_ATTRIBUTE_TEXT) {
        wire_slice(wire, &attribute->text);
    } else {
        wire_i64(wire, &attribute->number);
    }
}

WIRE_INLINE void profile_wire(struct wire *wire, struct customer_profile *profile)
{
    wire_nonzero_version(wire, ROW_VERSION, ROW_VERSION);
    wire_slice(wire, &profile->customer_id);
    WIRE_FLAGS(wire, BYTE, 0,
               {PROFILE_PERSONALIZATION_WITHDRAWN, &profile->personalization_withdrawn},
               {PROFILE_EVIDENCE_WITHDRAWN, &profile->evidence_withdrawn},
               {PROFILE_MARKETING_GRANTED, &profile->marketing_granted});
    wire_fixed(wire, &profile->etag);
    wire_require(wire, profile->etag != 0);
    wire_i64(wire, &profile->create_ms);
    wire_i64(wire, &profile->update_ms);
    WIRE_BOUNDED(wire, profile->attribute_count, CUSTOMER_ATTRIBUTES_MAX);
    WIRE_ALLOCATE(wire, profile->attributes, profile->attribute_count);
    WIRE_EACH(wire, profile->attributes, profile->attribute_count, attribute_wire);
}
WIRE_ARENA_RECORD(struct customer_profile, profile_wire, row_profile_encode,
                  row_profile_decode)

void row_events_begin(struct buffer *value)
{
    wire_byte(WIRE_WRITER(value), ROW_VERSION);
}

WIRE_INLINE uint8_t event_flags(const struct customer_event *event)
{
    return (uint8_t)((event->event_id.size > 0 ? EVENT_HAS_ID : 0) |
                     (event->sku_id.size > 0 ? EVENT_HAS_SKU : 0) |
                     (event->quantity != 0 ? EVENT_HAS_QUANTITY : 0) |
                     (event->price.currency[0] != '\0' ? EVENT_HAS_PRICE : 0) |
                     (event->session_id.size > 0 ? EVENT_HAS_SESSION : 0) |
                     (event->detail.size > 0 ? EVENT_HAS_DETAIL : 0) |
                     (event->line != 0 ? EVENT_HAS_LINE : 0) |
                     (event->location_id.size > 0 ? EVENT_HAS_LOCATION : 0));
}

/* Returns the event's flags. */
WIRE_INLINE unsigned event_wire(struct wire *wire, struct row_event *row)
{
    struct customer_event *event = &row->event;
    unsigned kind = wire_byte(
        wire, event->kind |
                  wire_bit(wire_writes(wire) && !uuid_is_nil(event->answer_id),
                           KIND_HAS_ANSWER) |
                  wire_bit(customer_event_has_hold(event), KIND_HAS_HOLD) |
                  wire_bit(event->origin == CUSTOMER_ORIGIN_COPY, KIND_IS_COPY));
    unsigned flags = wire_byte(wire, event_flags(event)) |
                     wire_bit(kind & KIND_HAS_ANSWER, EVENT_HAS_ANSWER) |
                     wire_bit(kind & KIND_HAS_HOLD, EVENT_HAS_HOLD) |
                     wire_bit(kind & KIND_IS_COPY, EVENT_IS_COPY);
    WIRE_SET(wire, event->kind, kind % KIND_IS_COPY);
    WIRE_SET(wire, event->origin,
             kind & KIND_IS_COPY ? CUSTOMER_ORIGIN_COPY : CUSTOMER_ORIGIN_OWN);
    wire_require(wire, event->kind >= CUSTOMER_EVENT_VIEW &&
                           event->kind < CUSTOMER_EVENT_KINDS);
    wire_i64(wire, &row->log_ms);
    wire_i64(wire, &event->occurred_ms);
    if (flags & EVENT_HAS_ID) {
        wire_slice(wire, &event->event_id);
    }
    if (flags & EVENT_HAS_SKU) {
        wire_fixed(wire, &event->sku_hash);
        wire_slice(wire, &event->sku_id);
    }
    if (flags & EVENT_HAS_QUANTITY) {
        wire_i64(wire, &event->quantity);
    }
    if (flags & EVENT_HAS_PRICE) {
        wire_chars(wire, event->price.currency, 3);
        wire_i64(wire, &event->price.units);
        wire_i32(wire, &event->price.nanos);
    }
    if (flags & EVENT_HAS_SESSION) {
        wire_slice(wire, &event->session_id);
    }
    if (flags & EVENT_HAS_DETAIL) {
        wire_slice(wire, &event->detail);
    }
    if (flags & EVENT_HAS_LINE) {
        wire_u64(wire, &event->line);
    }
    if (flags & EVENT_HAS_LOCATION) {
        wire_slice(wire, &event->location_id);
    }
    if (flags & EVENT_HAS_ANSWER) {
        wire_hash(wire, &event->answer_id);
    }
    if (flags & EVENT_HAS_HOLD) {
        wire_hash(wire, &event->hold_id);
    }
    return flags;
}

/* A block has the oldest version that can hold all of its events. */
void row_events_add(struct buffer *value, const struct row_event *row)
{
    unsigned flags = event_wire(WIRE_WRITER(value), WIRE_MUTABLE(row));
    bool of_order = flags & (EVENT_HAS_HOLD | EVENT_IS_COPY) ||
                    row->event.kind == CUSTOMER_EVENT_CANCEL;
    uint8_t version = of_order                     ? ROW_VERSION_ORDERS
                      : flags & EVENT_HAS_ANSWER   ? ROW_VERSION_ANSWERS
                      : flags & EVENT_HAS_LOCATION ? ROW_VERSION_PLACES
                                                   : 0;
    if (value->data[0] < version) {
        value->data[0] = version;
    }
}

enum status row_events_open(struct row_events_reader *reader, struct slice value)
{
    struct wire *wire = WIRE_READER(value, NULL);
    unsigned version = wire_nonzero_version(wire, 0, ROW_VERSION_ORDERS);
    TRY(wire_result(wire));
    reader->flags = EVENT_FLAGS |
                    (version >= ROW_VERSION_PLACES ? EVENT_HAS_LOCATION : 0) |
                    (version >= ROW_VERSION_ANSWERS ? EVENT_HAS_ANSWER : 0) |
                    (version >= ROW_VERSION_ORDERS ? EVENT_HAS_HOLD | EVENT_IS_COPY : 0);
    reader->left = wire_unread(wire);
    return STATUS_OK;
}

enum status row_events_next(struct row_events_reader *events, struct row_event *out_event)
{
    if (events->left.size == 0) {
        return STATUS_NOT_FOUND;
    }
    struct wire *wire = WIRE_READER(events->left, NULL);
    struct row_event row = {0};
    unsigned flags = event_wire(wire, &row);
    wire_require(wire, (flags & ~events->flags) == 0);
    TRY(wire_result(wire));
    events->left = wire_unread(wire);
    *out_event = row;
    return STATUS_OK;
}

WIRE_INLINE void mark_wire(struct wire *wire, struct row_mark *mark)
{
    wire_nonzero_version(wire, ROW_VERSION, ROW_VERSION);
    wire_u64(wire, &mark->from_ordinal);
    wire_u64(wire, &mark->new_ordinal);
    wire_i64(wire, &mark->last_ms);
}
WIRE_RECORD(struct row_mark, mark_wire, row_mark_encode, row_mark_decode)

static void cache_wire(struct wire *wire, struct row_cache *cache)
{
    struct customer_rebuild *rebuild = &cache->rebuild;
    wire_byte(wire, ROW_VERSION_CACHE);
    wire_u64(wire, &cache->version);
    WIRE_BYTE(wire, cache->cold);
    wire_i64(wire, &cache->evicted_before_ms);
    WIRE_BYTE(wire, rebuild->requested);
    WIRE_BYTE(wire, rebuild->stage);
    WIRE_BYTE(wire, rebuild->round);
    wire_hash(wire, &rebuild->position);
    wire_i64(wire, &rebuild->floor_ms);
    wire_i64(wire, &rebuild->next_ms);
    wire_i64(wire, &rebuild->pause_ms);
    wire_require(wire, cache->version != 0 && cache->cold < 1u << CUSTOMER_VALUES &&
                           rebuild->stage <= CUSTOMER_VALUES);
}
WIRE_ENCODER(struct row_cache, cache_wire, row_cache_encode)

static void limit_wire(struct wire *wire, uint32_t *limit, uint32_t most)
{
    WIRE_BOUNDED(wire, *limit, most);
    wire_require(wire, *limit > 0);
}

static void shard_wire(struct wire *wire, struct row_shard *row)
{
    struct row_trimmed *trimmed = &row->trimmed;
    struct row_limits *limits = &row->limits;
    if (wire_has_tail(wire, row->cache.version > 0) &&
        (wire_writes(wire) || wire_unread(wire).data[0] == ROW_VERSION_CACHE)) {
        cache_wire(wire, &row->cache);
    }
    unsigned version = trimmed->ids_before_ms != 0 ? ROW_VERSION_TRIMMED : ROW_VERSION;
    version = limits->now.gap_ms != 0 ? ROW_VERSION_LIMITS : version;
    version = limits->now.opt_in | limits->former_opt_in ? ROW_VERSION_OPT_IN : version;
    version = wire_nonzero_version(wire, version, ROW_VERSION_OPT_IN);
    wire_i64(wire, &row->log_ms);
    wire_i64(wire, &row->event_floor_ms);
    wire_i64(wire, &row->request_floor_ms);
    if (version >= ROW_VERSION_TRIMMED) {
        wire_i64(wire, &trimmed->evidence_before_ms);
        wire_i64(wire, &trimmed->ids_before_ms);
        wire_i64(wire, &trimmed->purge_before_ms);
        wire_u64(wire, &trimmed->ordinal_base);
        wire_require(wire, trimmed->ids_before_ms >= (version == ROW_VERSION_TRIMMED));
    }
    if (version >= ROW_VERSION_LIMITS) {
        limit_wire(wire, &limits->now.gap_ms, UINT32_MAX);
        limit_wire(wire, &limits->now.items_max, CUSTOMER_SESSION_ITEMS_MOST);
        limit_wire(wire, &limits->now.sessions_max, UINT32_MAX);
        limit_wire(wire, &limits->former_gap_ms, UINT32_MAX);
        limit_wire(wire, &limits->former_items_max, CUSTOMER_SESSION_ITEMS_MOST);
        wire_fixed(wire, &limits->swept);
    }
    if (version >= ROW_VERSION_OPT_IN) {
        WIRE_BYTE(wire, limits->now.opt_in);
        WIRE_BYTE(wire, limits->former_opt_in);
        WIRE_SET(wire, limits->now.opt_in, limits->now.opt_in != 0);
        WIRE_SET(wire, limits->former_opt_in, limits->former_opt_in != 0);
    }
}
WIRE_RECORD(struct row_shard, shard_wire, row_shard_encode, row_shard_decode)

WIRE_INLINE void request_wire(struct wire *wire, struct row_request *row)
{
    struct customer_erasure *erased = &row->erased;
    unsigned version = erased->log_index != 0 ? ROW_VERSION_ERASURE : ROW_VERSION;
    version = wire_nonzero_version(wire, version, ROW_VERSION_ERASURE);
    wire_fixed(wire, &row->fingerprint);
    wire_i64(wire, &row->request_ms);
    wire_i64(wire, &row->log_ms);
    WIRE_VARINT(wire, row->attempt);
    wire_status(wire, &row->status);
    WIRE_BYTE(wire, row->created);
    wire_fixed(wire, &row->etag);
    if (version == ROW_VERSION_ERASURE) {
        wire_u64(wire, &erased->log_index);
        wire_require(wire, erased->log_index != 0);
        WIRE_SET(wire, erased->log_ms, row->log_ms);
        wire_u64(wire, &erased->events);
        wire_u64(wire, &erased->sessions);
        uint8_t flags = customer_erasure_flags(erased);
        wire_u8(wire, &flags);
        if (!wire_writes(wire)) {
            customer_erasure_set_flags(erased, flags);
        }
    }
}
WIRE_RECORD(struct row_request, request_wire, row_request_encode, row_request_decode)
