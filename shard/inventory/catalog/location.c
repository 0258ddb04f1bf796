/* SPDX-License-Identifier: Apache-2.0 */
/* Locations: decided at their home, copied to every other SKU shard. */
#include "shard/inventory/inventory_private.h"

enum {
    LOCATION_BYTES_ABOUT = 256, /* of a row, for dirty_bytes */
    CLONE_PADDING_BYTES = 16,   /* the most that an arena adds to an allocation */
};

/* Takes from `from` the fields that the mask names. */
static void location_merge(struct inventory_location *into,
                           const struct inventory_location *from,
                           uint32_t mask){LOCATION_FIELDS(FIELD_MERGE, FIELD_MERGE_MANY)}

/* The member if it is a slice, and `other` if it is not. */
#define SLICE_OR(member, other) _Generic(member, struct slice : member, default : other)

size_t location_clone_bytes(const struct inventory_location *from)
{
    const struct slice none = {0};
#define SIZE_ONE(kind, bit, level, member, ...)                                          \
    size += SLICE_OR(from->member, none).size + CLONE_PADDING_BYTES;
#define SIZE_MANY(kind, bit, level, member, field, detail, count, most)                  \
    size += CLONE_PADDING_BYTES;                                                         \
    for (uint32_t i = 0; i < from->count; i++) {                                         \
        size += sizeof none + from->member[i].size + CLONE_PADDING_BYTES;                \
    }
    size_t size = CLONE_PADDING_BYTES + from->location_id.size + CLONE_PADDING_BYTES;
    LOCATION_FIELDS(SIZE_ONE, SIZE_MANY)
    return size;
}

static void clone_texts(const struct slice **texts, uint32_t *count, struct arena *arena)
{
    struct slice *copies = arena_alloc(arena, *count * sizeof *copies);
    *count = copies != NULL ? *count : 0;
    for (uint32_t i = 0; i < *count; i++) {
        copies[i] = arena_slice(arena, (*texts)[i]);
    }
    *texts = copies;
}

void location_clone(const struct inventory_location *from, struct arena *arena,
                    struct inventory_location *out)
{
    struct slice none = {0};
#define CLONE_ONE(kind, bit, level, member, ...)                                         \
    SLICE_OR(out->member, none) = arena_slice(arena, SLICE_OR(from->member, none));
#define CLONE_MANY(kind, bit, level, member, field, detail, count, most)                 \
    clone_texts(&out->member, &out->count, arena);
    *out = *from;
    out->location_id = arena_slice(arena, from->location_id);
    LOCATION_FIELDS(CLONE_ONE, CLONE_MANY)
}

bool location_sells(const struct location_row *location, struct slice channel, bool named)
{
    const struct inventory_location *view = location->view;
    return !view->routing.disabled &&
           (named || view->type != LOCATION_TYPE_TRANSIT ||
            !state_level_3(location->inventory)) &&
           read_channel_served(view, channel);
}

static bool location_place(const struct inventory *inventory,
                           const struct inventory_location_upsert *command,
                           const struct location_row *row, struct inventory_outcome *out)
{
    if (!state_owns(inventory, state_hash(inventory, command->location.location_id))) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_LOCATION_ID);
        return false;
    }
    if (row == NULL && command->etag != 0) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LOCATION_ID);
        return false;
    }
    if (row != NULL && command->etag != 0 && command->etag != row->view->etag) {
        outcome_refuse(out, STATUS_ETAG_MISMATCH, INVENTORY_FIELD_ETAG);
        return false;
    }
    return true;
}

static void location_write(struct inventory *inventory, struct location_row *row,
                           const struct inventory_location *value)
{
    const struct inventory_location *before = row->view;
    bool narrows =
        before != NULL && before->channel_count == 0 && value->channel_count > 0;
    for (uint32_t i = 0; before != NULL && i < before->channel_count; i++) {
        narrows = narrows || !read_channel_served(value, before->channels[i]);
    }
    state_location_set(row, value);
    state_dirty(inventory, &inventory->dirty_locations, &row->dirty,
                LOCATION_BYTES_ABOUT);
    if (narrows && state_level_3(inventory)) {
        backorder_channels_changed(inventory, row);
    }
}

static void location_show(const struct location_row *row, struct arena *arena,
                          struct inventory_outcome *out)
{
    view_location(row, arena, &out->location);
    out->has_location = true;
    out->etag = row->view->etag;
}

void location_upsert(struct inventory *inventory,
                     const struct inventory_location_upsert *command, struct arena *arena,
                     struct inventory_outcome *out)
{
    uint32_t mask =
        command->update_mask != 0 ? command->update_mask : LOCATION_FIELDS_ALL;
    struct inventory_location value = {.location_id = command->location.location_id};
    struct location_row *row = state_location_find(inventory, value.location_id);
    if (!location_place(inventory, command, row, out)) {
        return;
    }
    if (row != NULL && mask == LOCATION_FIELDS_NONE) {
        location_show(row, arena, out);
        return;
    }
    if (row != NULL) {
        view_location(row, arena, &value);
    } else {
        value.create_ms = inventory->log_ms;
        value.type = LOCATION_TYPE_WAREHOUSE; /* unless named */
    }
    location_merge(&value, &command->location, mask);
    value.version++;
    value.update_ms = inventory->log_ms;
    value.etag = state_etag_mint(inventory);
    out->created = row == NULL;
    if (row == NULL) {
        row = state_location_add(inventory, value.location_id);
    }
    row->copy = false;
    location_write(inventory, row, &value);
    location_show(row, arena, out);
}

void location_copy(struct inventory *inventory,
                   const struct inventory_location_upsert *command, struct arena *arena,
                   struct inventory_outcome *out)
{
    const struct inventory_location *value = &command->location;
    struct location_row *row = state_location_find(inventory, value->location_id);
    bool home = state_owns(inventory, state_hash(inventory, value->location_id));
    if (!home && (row == NULL || row->view->version < value->version)) {
        out->created = row == NULL;
        if (row == NULL) {
            row = state_location_add(inventory, value->location_id);
        }
        row->copy = true;
        location_write(inventory, row, value);
    }
    if (row != NULL) {
        location_show(row, arena, out);
    }
}
