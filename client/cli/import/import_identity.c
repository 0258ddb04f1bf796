/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_identity.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/cli/reader/mapping.h"
#include "shard/base/encode.h"
#include "shard/base/gtin.h"
#include "shard/base/hash.h"
#include "shard/base/identifier.h"

/* Derived event ids are stored, so what goes into these hashes must never change. */
static uint64_t identity_text(uint64_t hash, const char *text)
{
    return hash64(slice_from_string(text != NULL ? text : ""), hash + 1);
}

static uint64_t identity_number(uint64_t hash, int64_t number)
{
    uint8_t bytes[8];
    store_le64(bytes, (uint64_t)number);
    return hash64(slice_of(bytes, sizeof bytes), hash);
}

/* Without the actor: a shard compares ids within one actor's events, and an export must not
 * let anyone test a guess at who an anonymous actor is. Without the currency, which may have
 * come from an option. An event with an id is the same at any time, as when it is retried. */
static uint64_t identity_content(const struct souk_event *event)
{
    uint64_t hash = identity_number(identity_text(0, event->sku_id), event->kind);
    hash = identity_number(hash, event->quantity > 0 ? event->quantity : 1);
    hash = identity_number(identity_number(hash, event->price.units), event->price.nanos);
    if (event->event_id != NULL) {
        return identity_text(hash, event->event_id);
    }
    hash =
        identity_text(identity_number(hash, event->occurred_time_ms), event->session_id);
    return identity_text(identity_text(hash, event->detail), event->location_id);
}

static uint64_t identity_of_actor(uint64_t hash, const struct souk_event *event)
{
    return event->customer_id != NULL ? identity_text(hash, event->customer_id)
                                      : identity_text(~hash, event->visitor_id);
}

static uint64_t identity_of_gtin(const char *gtin)
{
    char digits[GTIN_DIGITS_MAX + 1];
    return identity_text(1,
                         gtin_canonical(slice_from_string(gtin), digits) ? digits : gtin);
}

static uint64_t identity_of_lot(const struct souk_import_lot *lot)
{
    uint64_t sku = identity_text(0, lot->sku_id);
    return lot->serial != NULL && lot->serial[0] != '\0'
               ? identity_text(~sku, lot->serial)
               : identity_text(identity_text(sku, lot->location_id), lot->lot);
}

static uint64_t identity_of_price(const struct souk_import_list_price *price)
{
    uint64_t hash = identity_text(identity_text(0, price->sku_id), price->price_list);
    hash = identity_text(identity_text(hash, price->competitor), price->price.currency);
    hash = identity_number(hash, price->min_quantity > 0 ? price->min_quantity : 1);
    return identity_number(hash, price->start_time_ms);
}

uint64_t import_identity_key(const struct souk_import_row *row)
{
    const struct souk_event *event = &row->record.event;
    switch ((int)row->kind) {
    case SOUK_IMPORT_KIT:
        return identity_text(0, row->record.kit.sku_id);
    case SOUK_IMPORT_LOCATION:
    case SOUK_IMPORT_ROUTED_LOCATION:
        return identity_text(0, row->record.location.location_id);
    case SOUK_IMPORT_PRODUCT:
        return identity_text(0, row->record.product.product_id);
    case SOUK_IMPORT_SKU:
    case SOUK_IMPORT_TRACKED_SKU:
    case SOUK_IMPORT_UNTRACKED_SKU:
    case SOUK_IMPORT_SKU_BY_LOT:
    case SOUK_IMPORT_SKU_BY_SERIAL:
        return identity_text(0, row->record.sku.sku_id);
    case SOUK_IMPORT_CUSTOMER:
        return identity_text(0, row->record.customer.customer_id);
    case SOUK_IMPORT_STOCK:
        return identity_text(identity_text(0, row->record.stock.sku_id),
                             row->record.stock.location_id);
    case SOUK_IMPORT_ALLOTMENT:
        return identity_text(identity_text(identity_text(0, row->record.allotment.sku_id),
                                           row->record.allotment.location_id),
                             row->record.allotment.allotment.channel);
    case SOUK_IMPORT_DELIVERY:
        return identity_text(identity_text(identity_text(0, row->record.delivery.sku_id),
                                           row->record.delivery.location_id),
                             row->record.delivery.reference);
    case SOUK_IMPORT_LIST_PRICE:
        return identity_of_price(&row->record.list_price);
    case SOUK_IMPORT_LOT:
        return identity_of_lot(&row->record.lot);
    case SOUK_IMPORT_EVENT:
    case SOUK_IMPORT_ATTRIBUTED_EVENT:
        return event->event_id != NULL
                   ? identity_of_actor(identity_text(0, event->event_id), event)
                   : 0;
    default:
        return 0;
    }
}

/* Both kinds begin with record.event. */
static bool identity_is_event(const struct souk_import_row *record)
{
    return record->kind == SOUK_IMPORT_EVENT ||
           record->kind == SOUK_IMPORT_ATTRIBUTED_EVENT;
}

static bool identity_is_sku(const struct souk_import_row *record)
{
    return record->kind == SOUK_IMPORT_SKU || record->kind == SOUK_IMPORT_TRACKED_SKU ||
           record->kind == SOUK_IMPORT_UNTRACKED_SKU ||
           record->kind == SOUK_IMPORT_SKU_BY_LOT ||
           record->kind == SOUK_IMPORT_SKU_BY_SERIAL;
}

static bool identity_has_gtin(const struct souk_import_row *record)
{
    return identity_is_sku(record) && record->record.sku.gtin_count == 1;
}

bool import_identity_note(struct import_identity *identity,
                          const struct souk_import_row *record)
{
    const struct souk_event *event = &record->record.event;
    uint64_t key = import_identity_key(record);
    identity->keyed = identity->keyed || key != 0;
    return (key == 0 || repeats_note(&identity->repeats, key)) &&
           (!identity_is_event(record) ||
            repeats_note(&identity->repeats,
                         identity_of_actor(identity_content(event), event))) &&
           (!identity_has_gtin(record) ||
            repeats_note(&identity->repeats,
                         identity_of_gtin(record->record.sku.gtins[0])));
}

bool import_identity_counts(const struct import_identity *identity)
{
    return identity->keyed && identity->repeats.entries.count > 0;
}

/* Notes whether all rows of an entry have the same value. */
static void identity_compare(struct repeat *entry, uint64_t value)
{
    if (entry->count++ == 0) {
        entry->value = value;
    } else if (entry->value != value) {
        entry->differs = true;
    }
}

void import_identity_count(struct import_identity *identity,
                           const struct souk_import_row *record)
{
    uint64_t key = import_identity_key(record);
    struct repeat *entry = key != 0 ? repeats_find(&identity->repeats, key) : NULL;
    if (entry != NULL) {
        identity_compare(entry, identity_is_event(record)
                                    ? identity_content(&record->record.event)
                                    : 0);
    }
    entry = identity_has_gtin(record)
                ? repeats_find(&identity->repeats,
                               identity_of_gtin(record->record.sku.gtins[0]))
                : NULL;
    if (entry != NULL) {
        identity_compare(entry, key);
    }
}

static struct repeat *identity_entry(const struct import_identity *identity,
                                     const struct souk_import_row *record)
{
    uint64_t key = import_identity_key(record);
    return key != 0 ? repeats_find(&identity->repeats, key) : NULL;
}

void import_identity_stand(struct import_identity *identity,
                           const struct souk_import_row *record)
{
    struct repeat *entry = identity_entry(identity, record);
    if (entry != NULL) {
        entry->standing = true;
    }
}

bool import_identity_stands(const struct import_identity *identity,
                            const struct souk_import_row *record)
{
    const struct repeat *entry = identity_entry(identity, record);
    return entry != NULL && entry->standing && !entry->differs;
}

static void identity_derive(const struct import_identity *identity, uint64_t content,
                            unsigned before, char out[REQUEST_ID_BYTES_MAX + 1])
{
    snprintf(out, REQUEST_ID_BYTES_MAX + 1, "row:%016" PRIx64,
             identity_number(content + identity->salt, before));
}

void import_identity_first_id(const struct import_identity *identity,
                              const struct souk_event *event,
                              char out[REQUEST_ID_BYTES_MAX + 1])
{
    identity_derive(identity, identity_content(event), 0, out);
}

static void identity_settle_event(struct import_identity *identity, struct row *row,
                                  const struct repeat *shared, struct souk_event *event)
{
    uint64_t content = identity_content(event);
    struct repeat *equal =
        repeats_find(&identity->repeats, identity_of_actor(content, event));
    unsigned before = equal != NULL ? equal->seen++ : 0;
    char id[REQUEST_ID_BYTES_MAX + 1];
    if (event->event_id == NULL) {
        identity_derive(identity, content, before, id);
        if (event->occurred_time_ms == 0 && identity->salt == 0) {
            row_warn(row, "neither a time nor an event_id, so an equal row of an earlier "
                          "file counts as "
                          "the same event; --again NAME makes all such rows new");
        }
    } else if (shared != NULL && shared->differs) {
        snprintf(id, sizeof id, "%.47s~%016" PRIx64, event->event_id,
                 identity_number(content, before));
        row_warn(row, "different events share an event_id, such as an order number; each "
                      "is imported "
                      "under that id with a suffix");
    } else {
        if (shared != NULL && shared->seen > 1) {
            row_warn(
                row,
                "repeats an earlier row and its event_id, and counts as the same event");
        }
        return;
    }
    event->event_id = arena_string(row->arena, id);
}

/* Shops give all variants one barcode, which then identifies none of them. */
static void identity_settle_gtin(const struct import_identity *identity, struct row *row,
                                 struct souk_sku *sku)
{
    const struct repeat *entry =
        repeats_find(&identity->repeats, identity_of_gtin(sku->gtins[0]));
    if (entry != NULL && entry->differs) {
        sku->gtin_count = 0;
        row_warn(
            row,
            "several SKUs have the same barcode, so none of them gets it as its GTIN");
    }
}

enum import_lane import_identity_lane(const struct row *row)
{
    return row->wide        ? IMPORT_LANE_WIDE
           : row->tolerated ? IMPORT_LANE_TOLERATED
                            : IMPORT_LANE_STRICT;
}

enum import_lane import_identity_settle(struct import_identity *identity, struct row *row,
                                        struct souk_import_row *record)
{
    struct repeat *entry = identity_entry(identity, record);
    entry = entry != NULL && entry->count > 1 ? entry : NULL;
    if (entry != NULL) {
        entry->seen++;
    }
    if (identity_has_gtin(record) && row->mapping->vendor != NULL) {
        identity_settle_gtin(identity, row, &record->record.sku);
    }
    if (identity_is_event(record)) {
        identity_settle_event(identity, row, entry, &record->record.event);
    } else if (entry != NULL && record->kind == SOUK_IMPORT_STOCK) {
        row->tolerated = true;
    } else if (entry != NULL) {
        if (entry->seen > 1 && record->update_mask_count > 0) {
            row_warn(row, "has the id of an earlier row, and overwrites its values");
        }
        /* A run without the option may have rejected the row, which would look applied in the strict lane. */
        row->tolerated = row->tolerated || identity->overruled;
        /* Lanes are sent one after the other, and the later row must still win. */
        if (entry->lane < import_identity_lane(row)) {
            entry->lane = import_identity_lane(row) & 3U;
        }
        return (enum import_lane)entry->lane;
    }
    return import_identity_lane(row);
}
