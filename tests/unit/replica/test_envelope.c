/* SPDX-License-Identifier: Apache-2.0 */
/* An envelope must carry exactly what the commands that it replaces would. */
#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/internal/v1/command.pb-c.h"
#include "shard/replica/codec.h"
#include "shard/replica/envelope.h"
#include "tests/lib/test.h"

/* Sets every field that the schema has, so that one which envelopes lack fails the tests. */
/* NOLINTNEXTLINE(misc-no-recursion): the schema is three messages deep at most */
static void *filled(const ProtobufCMessageDescriptor *type, struct arena *arena)
{
    void *message = arena_alloc(arena, type->sizeof_message);
    protobuf_c_message_init(type, message);
    for (const ProtobufCFieldDescriptor *field = type->fields;
         field < type->fields + type->n_fields; field++) {
        void *value = (char *)message + field->offset;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy((char *)message + field->quantifier_offset, &(size_t){1},
                   sizeof(size_t));
            value = *(void **)value = arena_zalloc(arena, sizeof(ProtobufCBinaryData));
        }
        if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            *(void **)value = filled(field->descriptor, arena);
        } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
            *(ProtobufCBinaryData *)value =
                (ProtobufCBinaryData){3, arena_copy(arena, field->name, 3)};
        } else {
            *(uint8_t *)value =
                field->type == PROTOBUF_C_TYPE_BOOL ? 1 : (uint8_t)field->id;
        }
    }
    return message;
}

static struct inventory_command full_prepare(uint64_t sku_hash, struct arena *arena)
{
    Souk__Internal__V1__SkuCommand message = SOUK__INTERNAL__V1__SKU_COMMAND__INIT;
    struct inventory_command command;
    struct slice bytes;
    message.command_case = SOUK__INTERNAL__V1__SKU_COMMAND__COMMAND_HOLD_PREPARE;
    message.hold_prepare = filled(&souk__internal__v1__hold_message__descriptor, arena);
    message.hold_prepare->recall = NULL;
    message.hold_prepare->near_latitude_e7 = -525200000;
    message.anchor = message.hold_prepare->sku_hash = sku_hash;
    EXPECT_OK(command_pack(&message.base, arena, &bytes));
    EXPECT_OK(command_decode_sku(bytes, arena, &command));
    return command;
}

static struct slice as_command(const struct inventory_command *command,
                               struct arena *arena)
{
    struct slice bytes;
    EXPECT_OK(command_encode_sku(command, arena, &bytes));
    return bytes;
}

static void expect_golden(const char *path, struct slice bytes)
{
    const bool writes = getenv("SOUK_GOLDEN_WRITE") != NULL;
    uint8_t golden[ENVELOPE_BYTES_MAX];
    FILE *file = fopen(test_source(path), writes ? "w+b" : "rb");
    EXPECT(file != NULL);
    if (writes) {
        EXPECT_EQ(fwrite(bytes.data, 1, bytes.size, file), bytes.size);
        EXPECT_EQ(fseek(file, 0, SEEK_SET), 0);
    }
    const size_t size = fread(golden, 1, sizeof golden, file);
    EXPECT_EQ(fclose(file), 0);
    EXPECT(slice_equal(bytes, slice_of(golden, size)));
}

TEST(envelope, carries_every_field_in_the_stored_bytes_and_notices_a_cut)
{
    struct arena arena;
    struct buffer all = {0}, next = {0};
    struct envelope_reader reader;
    struct inventory_command back;
    arena_init(&arena, NULL, 0, 0);
    struct inventory_command sent[2] = {full_prepare(7, &arena), full_prepare(8, &arena)};
    sent[1].hold_message = (struct inventory_hold_message){
        .hold_id = sent[0].hold_message.hold_id, .sku_hash = 8, .staged = true};
    EXPECT(envelope_make(&sent[0], &all) && envelope_make(&sent[1], &next));
    const size_t first_size = all.size;
    EXPECT(envelope_join(&all, buffer_slice(&next)));
    for (size_t size = 0; size <= all.size; size++) {
        unsigned count = 0;
        envelope_open(&reader, slice_of(all.data, size));
        for (; envelope_next(&reader, &arena, &back); count++) {
            EXPECT(
                slice_equal(as_command(&back, &arena), as_command(&sent[count], &arena)));
        }
        EXPECT_EQ(count, (size >= first_size) + (size == all.size));
        EXPECT_EQ(reader.reader.failed, size != first_size && size != all.size);
    }
    expect_golden("golden/replica/envelope_expiries.bin", buffer_slice(&all));
    sent[0].hold_message.expiries.size = 0;
    EXPECT(envelope_make(&sent[0], &all) && envelope_join(&all, buffer_slice(&next)));
    expect_golden("golden/replica/envelope.bin", buffer_slice(&all));
    buffer_close(&all);
    buffer_close(&next);
    arena_close(&arena);
}

TEST(envelope, joins_only_one_kind_and_hold_up_to_its_size)
{
    static const uint8_t large[ENVELOPE_BYTES_MAX];
    struct inventory_command vote = {.kind = INVENTORY_HOLD_VOTE,
                                     .identity.anchor = 1,
                                     .hold_message = {.hold_id = {1, 2}, .sku_hash = 3}};
    struct inventory_command others[] = {vote, vote, vote, vote, vote};
    struct buffer all = {0}, next = {0};
    struct command_peek peek;
    others[0].kind = INVENTORY_HOLD_ACK;
    others[1].hold_message.hold_id.unique++;
    others[2].identity.anchor++;
    others[3].hold_message.recall.step = RECALL_SEARCH;
    others[4].hold_message.prices = slice_of(large, sizeof large);
    EXPECT(envelope_make(&vote, &all));
    for (size_t i = 0; i < 5; i++) {
        EXPECT_EQ(envelope_make(&others[i], &next), i < 2);
        EXPECT(i >= 2 || !envelope_join(&all, buffer_slice(&next)));
    }
    EXPECT(envelope_make(&vote, &next));
    while (envelope_join(&all, buffer_slice(&next))) {
        EXPECT(all.size <= ENVELOPE_BYTES_MAX);
    }
    EXPECT(all.size + next.size > ENVELOPE_BYTES_MAX);
    EXPECT_OK(command_peek(buffer_slice(&all), &peek));
    EXPECT(peek.kind == INVENTORY_HOLD_VOTE && peek.has_anchor && peek.anchor == 1);
    buffer_close(&all);
    buffer_close(&next);
}
