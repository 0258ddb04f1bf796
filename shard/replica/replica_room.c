/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_room.h"

#include "shard/replica/replica_private.h"

enum status replica_room(const struct replica *replica)
{
    enum replica_kind kind = replica->options.kind;
    struct command_peek peek = {.kind = kind == REPLICA_SKU
                                            ? (uint32_t)INVENTORY_HOLD_CREATE
                                            : (uint32_t)CUSTOMER_UPSERT,
                                .has_request = true};
    if (kind == REPLICA_DIRECTORY || !replica_leads(replica) ||
        replica->failed != STATUS_OK) {
        return STATUS_OK;
    }
    enum status status = replica->machine->ops->admit(replica->machine, &peek, false);
    if (status == STATUS_OK && kind == REPLICA_SKU) {
        peek.kind = INVENTORY_SKU_UPSERT;
        status = replica->machine->ops->admit(replica->machine, &peek, false);
    }
    return status == STATUS_OK &&
                   (replica->pressure.store_stall || replica->pressure.store_behind)
               ? STATUS_OVERLOADED
               : status;
}
