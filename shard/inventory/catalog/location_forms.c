/* SPDX-License-Identifier: Apache-2.0 */
/* A location as a row on disk, in a peer frame and in a fingerprint. All three orders are released. */
#include "shard/inventory/catalog_forms.h"
#include "shard/inventory/state/rows.h"

WIRE_KNOWS(inventory_location, 152);

static void location_row_wire(struct wire *wire, struct inventory_location *location)
{
    row_version_wire(wire);
    WIRE_BYTE(wire, location->type);
    wire_require(wire, location->type <= LOCATION_TYPE_TRANSIT);
    wire_fixed(wire, &location->etag);
    wire_u64(wire, &location->version);
    wire_i64(wire, &location->create_ms);
    wire_i64(wire, &location->update_ms);
    wire_slice(wire, &location->name);
    wire_slice(wire, &location->address);
    WIRE_LE32(wire, location->latitude_e7);
    WIRE_LE32(wire, location->longitude_e7);
    wire_slice(wire, &location->time_zone);
    WIRE_LIST(wire, location->channels, location->channel_count, wire_slice);
    if (wire_has_tail(wire, inventory_routing_given(&location->routing))) {
        WIRE_LE32(wire, location->routing.priority);
        wire_bool(wire, &location->routing.disabled);
        wire_slice(wire, &location->routing.supplied_by);
        wire_require(wire, inventory_routing_given(&location->routing));
    }
}
WIRE_ARENA_RECORD(struct inventory_location, location_row_wire, rows_location_encode,
                  rows_location_decode)

/* The type, and the routing of feature level 3 if a higher number announces it. */
static void location_type_frame_wire(struct wire *wire,
                                     struct inventory_location *location)
{
    const uint32_t types = LOCATION_TYPE_TRANSIT + 1;
    struct inventory_routing *routing = &location->routing;
    uint32_t both = wire_number(
        wire, location->type + types * inventory_routing_given(routing), 2 * types - 1);
    WIRE_SET(wire, location->type, both % types);
    if (both >= types) {
        wire_i32(wire, &routing->priority);
        wire_bool(wire, &routing->disabled);
        wire_slice(wire, &routing->supplied_by);
    }
}

void location_frame_wire(struct wire *wire, struct inventory_location *location)
{
    wire_slice(wire, &location->location_id);
    wire_slice(wire, &location->name);
    location_type_frame_wire(wire, location);
    wire_slice(wire, &location->address);
    wire_i32(wire, &location->latitude_e7);
    wire_i32(wire, &location->longitude_e7);
    wire_slice(wire, &location->time_zone);
    WIRE_LIST(wire, location->channels, location->channel_count, wire_slice);
    wire_u64(wire, &location->version);
    wire_fixed(wire, &location->etag);
    wire_i64(wire, &location->create_ms);
    wire_i64(wire, &location->update_ms);
}

void location_fingerprint(struct buffer *out,
                          const struct inventory_location_upsert *command)
{
    const struct inventory_location *location = &command->location;
    encode_bytes(out, location->location_id);
    encode_bytes(out, location->name);
    encode_u8(out, (uint8_t)location->type);
    encode_bytes(out, location->address);
    encode_zigzag(out, location->latitude_e7);
    encode_zigzag(out, location->longitude_e7);
    encode_bytes(out, location->time_zone);
    FINGERPRINT_LIST(out, location->channels, location->channel_count, wire_slice);
    encode_le64(out, command->etag);
    if (command->update_mask != 0) { /* fingerprints from before it had none */
        encode_varint(out, command->update_mask);
    }
    if (command->update_mask & LOCATION_FIELDS_ROUTING) {
        encode_zigzag(out, location->routing.priority);
        encode_u8(out, location->routing.disabled);
        encode_bytes(out, location->routing.supplied_by);
    }
}
