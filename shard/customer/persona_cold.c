/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves plain personas between memory and the index of cold rows. Their tag is the top of the actor's
 * rank, so that walks in the order of the map can include them.
 */
#include "shard/base/encode.h"
#include "shard/customer/customer_private.h"

static struct cold_row persona_cold_row(struct hash128 actor)
{
    return (struct cold_row){.tag = cold_prefix(map_rank(actor.low)),
                             .prefix = cold_prefix(actor.high)};
}

void persona_note_idle(struct personas *personas, struct persona_node *node)
{
    if (node != NULL && node->is_plain && list_empty(&node->idle) &&
        list_empty(&node->dirty)) {
        list_append(&personas->idle, &node->idle);
        personas->idle_count++;
    }
}

void persona_note_busy(struct personas *personas, struct persona_node *node)
{
    personas->idle_count -= !list_empty(&node->idle);
    list_remove(&node->idle);
}

void personas_evict(struct customer_shard *shard)
{
    struct personas *personas = &shard->personas;
    while (personas->idle_count > shard->options.idle_rows_max) {
        struct persona_node *node =
            LIST_ENTRY(personas->idle.next, struct persona_node, idle);
        if (node->stored_index > shard->eviction.flushed_index) {
            break;
        }
        persona_note_busy(personas, node);
        if (list_empty(&node->members) && customer_find(shard, node->actor) == NULL) {
            cold_rows_add(&personas->cold, persona_cold_row(node->actor));
            persona_node_free(personas, node);
        }
    }
}

static enum status persona_take_stored(struct personas *personas, struct hash128 actor,
                                       struct slice value)
{
    struct persona persona;
    TRY(value.size > 0 ? persona_decode(value, &persona) : STATUS_CHECKSUM);
    cold_rows_remove(&personas->cold, persona_cold_row(actor));
    persona_note_idle(personas, persona_node_restore(personas, actor, &persona, value));
    return STATUS_OK;
}

struct persona_node *persona_fetch(struct personas *personas, struct hash128 actor)
{
    struct cold_rows *cold = &personas->cold;
    if (cold->count == 0 || cold->failure != STATUS_OK ||
        !cold_rows_has(cold, persona_cold_row(actor))) {
        return NULL;
    }
    struct buffer key = {0}, value = {0};
    row_key_customer(&key, ROW_PERSONA, actor);
    enum status status = store_get(cold->store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = persona_take_stored(personas, actor, buffer_slice(&value));
    }
    cold->failure = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    buffer_close(&key);
    buffer_close(&value);
    return persona_node_in_memory(personas, actor);
}

static enum status persona_take_if_cold(void *context, const struct key_state *key,
                                        struct slice value)
{
    struct personas *personas = context;
    TRY(key->id.size == sizeof(uint64_t) ? STATUS_OK : STATUS_CHECKSUM);
    const struct hash128 actor = {key->hash, load_be64(key->id.data)};
    return persona_node_in_memory(personas, actor) == NULL &&
                   cold_rows_has(&personas->cold, persona_cold_row(actor))
               ? persona_take_stored(personas, actor, value)
               : STATUS_OK;
}

uint64_t personas_fetch_next(struct personas *personas, uint64_t rank)
{
    struct cold_row first;
    if (!cold_rows_seek(&personas->cold, rank >> 32 << 32, &first)) {
        return 0;
    }
    struct cold_row row = first;
    do {
        cold_rows_scan(&personas->cold, row.prefix, persona_take_if_cold, personas);
    } while (row.prefix < UINT32_MAX &&
             cold_rows_seek(&personas->cold, cold_position(row) + 1, &row) &&
             row.tag == first.tag);
    return ((uint64_t)first.tag + 1) << 32;
}
