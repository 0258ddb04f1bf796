/* SPDX-License-Identifier: Apache-2.0 */
/* Stateless validation of expiry times and of imported lots. */
#include "shard/base/identifier.h"
#include "shard/inventory/command/check_private.h"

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
