/* SPDX-License-Identifier: Apache-2.0 */
/* Stateless validation of the commands about deliveries. */
#include "shard/base/identifier.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/delivery.h"
#include "shard/inventory/packing_list.h"

static bool check_delivery_fields(const struct inventory_delivery_change *command,
                                  struct check_fault *fault)
{
    if (command->reference.size == 0 ||
        !check_utf8(command->reference, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reference",
                            "required, and at most 128 bytes");
    }
    if (command->quantity < 0) {
        return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "quantity",
                            "must not be negative");
    }
    if (command->received < 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "received",
                            "must not be negative");
    }
    if (command->expected_ms < 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "expected_time",
                            "must be after 1970");
    }
    return check_level_3("reference", fault) &&
           check_level_4(command->allow_excess, "allow_excess", fault);
}

static bool check_delivery_of(const struct inventory_delivery_change *command,
                              int64_t serial_count, struct check_fault *fault)
{
    if (!identifier_valid(command->sku_id)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    if (!identifier_valid(command->location_id)) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id",
                            "required with sku_id");
    }
    if (command->transfer) {
        return check_delivery_fields(command, fault) &&
               ((check_utf8(command->trace.lot, DELIVERY_LIST_BYTES_MAX) &&
                 packing_valid(command->trace.lot)) ||
                check_refuse(
                    fault, INVENTORY_FIELD_OTHER, "transfer_lot",
                    "must be a lot, or a list such as \"L1:4 L2#A17\" of at most "
                    "32 KiB"));
    }
    return check_delivery_fields(command, fault) &&
           check_trace(&command->trace, serial_count, fault) &&
           check_expiry(command->expire_ms, command->trace.lot, true, fault);
}

bool check_delivery(const struct inventory_delivery_change *command,
                    struct check_fault *fault)
{
    return check_delivery_of(command, command->quantity, fault);
}

/* Its serial numbers are those of the change in quantity, which depends on the state. */
bool check_delivery_put(const struct inventory_delivery_change *command,
                        struct check_fault *fault)
{
    return check_delivery_of(command, inventory_serial_count(command->trace.serials),
                             fault);
}

bool check_delivery_all(const struct inventory_delivery_change *command,
                        struct check_fault *fault)
{
    if (command->quantity != 0 || inventory_trace_given(&command->trace) ||
        command->expire_ms != 0 || command->allow_excess) {
        return check_refuse(
            fault, INVENTORY_FIELD_SKU_ID, "sku_id",
            "required with quantity, lot, serials, expire_time or allow_excess");
    }
    return check_delivery_fields(command, fault);
}
