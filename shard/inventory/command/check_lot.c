/* SPDX-License-Identifier: Apache-2.0 */
/* Stateless validation of expiry times, imported lots, blocks and snapshots. */
#include "shard/base/hash_table.h"
#include "shard/base/identifier.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/lot_snapshot.h"

bool check_expiry(int64_t expire_ms, struct slice lot, bool arrives,
                  struct check_fault *fault)
{
    if (expire_ms < 0 || (expire_ms > 0 && (lot.size == 0 || !arrives))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "expire_time",
                            "needs a lot, units that arrive, and a time after 1970");
    }
    return expire_ms == 0 || check_level_3("expire_time", fault);
}

bool check_lot_label(const struct inventory_lot_label *command, struct check_fault *fault)
{
    if (!identifier_valid(command->sku_id)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    if (!identifier_valid(command->location_id)) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id",
                            "not an id");
    }
    if (!inventory_trace_given(&command->trace)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lot",
                            "required without a serial number");
    }
    if (command->damaged < 0 || command->quality_control < 0 || command->incoming < 0 ||
        command->on_hand < (wide)command->damaged + command->quality_control) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "on_hand",
                            "must include damaged and quality_control, and no quantity "
                            "may be negative");
    }
    if (command->trace.serials.size > 0 &&
        (wide)command->on_hand + command->incoming != 1) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "serial",
                            "needs exactly one unit, in on_hand or incoming");
    }
    return check_level_3("lot", fault) && check_trace(&command->trace, 1, fault) &&
           check_expiry(command->expire_ms, command->trace.lot, true, fault);
}

bool check_lot_block(const struct inventory_lot_block *command, struct check_fault *fault)
{
    if (!identifier_valid(command->sku_id)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    if (command->lot.size == 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lot", "required");
    }
    if (!check_utf8(command->reason, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reason",
                            "not UTF-8, or above 128 bytes");
    }
    return check_level_4(true, "lot", fault) &&
           check_trace(&(struct inventory_trace){.lot = command->lot}, 0, fault);
}

/* Takes the entry's units off `left`. Returns its fault, or NULL. */
static const char *check_snapshot_entry(const struct lot_snapshot_entry *entry,
                                        int64_t left[LOT_SNAPSHOT_BUCKETS],
                                        struct hash_table *serials)
{
    const int64_t *units = entry->buckets;
    if (!check_utf8(entry->lot, INVENTORY_REFERENCE_BYTES_MAX) ||
        !check_utf8(entry->serial, INVENTORY_REFERENCE_BYTES_MAX)) {
        return "a lot or serial number is not UTF-8, or above 128 bytes";
    }
    if (entry->expire_ms < 0 || (entry->expire_ms > 0 && entry->lot.size == 0)) {
        return "an expire_time needs a lot, and must be after 1970";
    }
    for (unsigned i = 1; i < LOT_SNAPSHOT_BUCKETS; i++) {
        if (units[i] < 0 || units[i] > left[i]) {
            return "quantities must not be negative, or add up to more than the total";
        }
        left[i] -= units[i];
    }
    if (units[STOCK_BUCKET_ON_HAND] - units[STOCK_BUCKET_DAMAGED] <
        units[STOCK_BUCKET_QUALITY_CONTROL]) {
        return "on_hand must include damaged and quality_control";
    }
    if (entry->serial.size == 0) {
        return NULL;
    }
    const uint32_t before = serials->count;
    (void)hash_table_add(serials, sizeof(uint64_t), hash64(entry->serial, 0) | 1);
    return serials->count == before ||
                   units[STOCK_BUCKET_ON_HAND] > 1 - units[STOCK_BUCKET_INCOMING]
               ? "give each serial number once, with at most one unit"
               : NULL;
}

bool check_lot_snapshot(const struct inventory_stock_set *command,
                        struct check_fault *fault)
{
    if (command->lots.size == 0) {
        return true;
    }
    int64_t left[LOT_SNAPSHOT_BUCKETS] = {0};
    for (unsigned i = 1; i < LOT_SNAPSHOT_BUCKETS; i++) {
        left[i] = command->mask & 1u << i ? command->buckets[i] : 0;
    }
    struct hash_table serials = {0};
    struct lot_snapshot_entry entry;
    struct slice rest = command->lots;
    const char *why =
        command->occurred_ms != 0 || !(command->mask & 1u << STOCK_BUCKET_ON_HAND)
            ? "need an on_hand without a time"
            : NULL;
    for (size_t count = 0; why == NULL && rest.size > 0; count++) {
        why = count < LOT_SNAPSHOT_ENTRIES_MAX && rest.size <= LOT_SNAPSHOT_BYTES_MAX &&
                      lot_snapshot_next(&rest, &entry)
                  ? check_snapshot_entry(&entry, left, &serials)
                  : "at most 20,000, and 512 KiB; give the lots without serial numbers";
    }
    hash_table_close(&serials);
    if (why == NULL && left[STOCK_BUCKET_ON_HAND] - left[STOCK_BUCKET_DAMAGED] <
                           left[STOCK_BUCKET_QUALITY_CONTROL]) {
        why = "on_hand without a lot must include damaged and quality_control";
    }
    return why == NULL ? check_level_4(true, "lots", fault)
                       : check_refuse(fault, INVENTORY_FIELD_OTHER, "lots", why);
}
