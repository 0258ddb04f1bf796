/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Key spaces of request ids (feature level 3). A bound warehouse's requests are remembered under
 * an id mixed with its scope, so two warehouses may use the same key.
 *
 * A command carries the plain id and the scope at every level, and apply chooses. So it does not
 * matter which level the node that took a retry believed the cluster to have.
 */
#include "shard/inventory/inventory_private.h"

struct hash128 inventory_request_scoped(struct hash128 request_id, uint64_t scope)
{
    uint8_t bytes[2 * sizeof(uint64_t)];
    store_le64(bytes, request_id.high);
    store_le64(bytes + sizeof(uint64_t), request_id.low);
    return hash128(slice_of(bytes, sizeof bytes), scope);
}

void requests_begin_scopes(struct inventory *inventory)
{
    struct heritage *heritage = &inventory->heritage;
    if (heritage->scoped || !state_level_3(inventory)) {
        return;
    }
    int64_t *until_ms = &heritage->unscoped_until_ms;
    const struct request_chunk *chunk = NULL;
    for (const struct list *node = inventory->chunks.next; node != &inventory->chunks;
         node = node->next) {
        chunk = LIST_ENTRY(node, const struct request_chunk, chunks);
        *until_ms = chunk->due_ms > *until_ms ? chunk->due_ms : *until_ms;
    }
    /* due_ms leaves out requests of clocks that are ahead. */
    for (const struct request_record *record = chunk != NULL ? chunk->first : NULL;
         record != NULL; record = record->next_in_chunk) {
        *until_ms = record->request_ms > *until_ms ? record->request_ms : *until_ms;
    }
    heritage->scoped = true;
    inventory->dirty_heritage = true;
}

/* Whether a record under the plain id is of this request. Only one that predates key spaces can
 * be. Then the same payload says so, because it names the caller's location. A seal has no
 * payload, on either side: then the request must predate key spaces too. */
static bool scope_inherits(const struct inventory *inventory,
                           const struct request_record *record,
                           const struct inventory_command *command)
{
    const struct inventory_identity *identity = &command->identity;
    int64_t until_ms = inventory->heritage.unscoped_until_ms;
    if (record->request_ms > until_ms) {
        return false;
    }
    if (record->fingerprint == REQUEST_MATCHES_ANY) {
        return identity->request_ms <= until_ms;
    }
    return record->anchor == identity->anchor &&
           (command->kind == INVENTORY_REQUEST_SEAL
                ? identity->request_ms <= until_ms
                : record->fingerprint == identity->fingerprint);
}

struct hash128 requests_key(const struct inventory *inventory,
                            const struct inventory_command *command)
{
    const struct inventory_identity *identity = &command->identity;
    if (identity->scope == 0 || !inventory->heritage.scoped) {
        return identity->request_id;
    }
    struct hash128 scoped =
        inventory_request_scoped(identity->request_id, identity->scope);
    const struct request_record *plain = requests_find(inventory, identity->request_id);
    return plain != NULL && requests_find(inventory, scoped) == NULL &&
                   scope_inherits(inventory, plain, command)
               ? identity->request_id
               : scoped;
}

/* --- Shares of the memory -------------------------------------------------------------------- */

uint8_t requests_share(struct inventory *inventory, uint64_t scope)
{
    unsigned place = inventory->share_count;
    if (scope == 0) {
        return 0;
    }
    for (unsigned i = 0; i < inventory->share_count; i++) {
        if (inventory->shares[i].scope == scope) {
            return (uint8_t)(i + 1);
        }
        place = inventory->shares[i].bytes == 0 ? i : place;
    }
    if (place == UINT8_MAX) {
        return 0;
    }
    if (place == inventory->share_count) {
        inventory->share_count++;
    }
    inventory->shares[place].scope = scope;
    return (uint8_t)(place + 1);
}

uint64_t requests_scope_bytes(const struct inventory *inventory, uint64_t scope)
{
    for (unsigned i = 0; scope != 0 && i < inventory->share_count; i++) {
        if (inventory->shares[i].scope == scope) {
            return inventory->shares[i].bytes;
        }
    }
    return 0;
}
