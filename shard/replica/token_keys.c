/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/token_keys.h"

#include "proto/souk/internal/v1/token_keys.pb-c.h"
#include "shard/query/message.h"
#include "shard/replica/codec.h"
#include "shard/replica/replica_private.h"

enum {
    TOKEN_KEYS_ROW_KIND = 81, /* of table 'd', under the hash 0 */
};

static uint64_t token_keys_first(uint64_t newest_id)
{
    return newest_id < TOKEN_KEYS_KEPT ? 1 : token_keys_oldest(newest_id);
}

enum status token_keys_command(const struct secret *secret, bool activate,
                               struct arena *arena, struct slice *out_command)
{
    PB(DirectoryCommand) command = SOUK__INTERNAL__V1__DIRECTORY_COMMAND__INIT;
    PB(TokenKeyChange) change = SOUK__INTERNAL__V1__TOKEN_KEY_CHANGE__INIT;
    struct slice payload;
    change.secret = mapping_bytes(slice_of(secret->bytes, SECRET_BYTES));
    change.activate = activate;
    TRY(message_pack(&change.base, arena, &payload));
    command.command_case =
        SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_CHANGE_TOKEN_KEY;
    command.change_token_key = mapping_bytes(payload);
    return command_pack(&command.base, arena, out_command);
}

/* 0: it is not among the retained keys. */
static uint64_t token_keys_find(const struct token_keys *keys, const uint8_t *secret)
{
    for (uint64_t id = token_keys_first(keys->newest_id); id <= keys->newest_id; id++) {
        if (memcmp(keys->secrets[id % TOKEN_KEYS_KEPT].bytes, secret, SECRET_BYTES) ==
            0) {
            return id;
        }
    }
    return 0;
}

enum status token_keys_apply(struct token_keys *keys, struct slice payload,
                             struct arena *arena)
{
    ProtobufCMessage *message;
    if (message_unpack(&souk__internal__v1__token_key_change__descriptor, payload, arena,
                       &message) != STATUS_OK) {
        return STATUS_INVALID;
    }
    const PB(TokenKeyChange) *change = (const void *)message;
    if (change->secret.len != SECRET_BYTES) {
        return STATUS_INVALID;
    }
    uint64_t id = token_keys_find(keys, change->secret.data);
    if (id == 0) {
        id = ++keys->newest_id;
        memcpy(keys->secrets[id % TOKEN_KEYS_KEPT].bytes, change->secret.data,
               SECRET_BYTES);
    }
    /* Abandoned rotations must not push out the key that signs. */
    bool displaced = keys->signing_id < token_keys_oldest(keys->newest_id);
    if ((change->activate || displaced) && id > keys->signing_id) {
        keys->signing_id = id;
    }
    return STATUS_OK;
}

void token_keys_row_key(struct buffer *key)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_DIRECTORY,
                                              .kind = TOKEN_KEYS_ROW_KIND});
}

void token_keys_encode(const struct token_keys *keys, struct buffer *out)
{
    PB(TokenKeysRow) row = SOUK__INTERNAL__V1__TOKEN_KEYS_ROW__INIT;
    struct secret secrets[TOKEN_KEYS_KEPT];
    size_t count = 0;
    for (uint64_t id = token_keys_first(keys->newest_id); id <= keys->newest_id; id++) {
        secrets[count++] = keys->secrets[id % TOKEN_KEYS_KEPT];
    }
    row.newest_id = keys->newest_id;
    row.signing_id = keys->signing_id;
    row.secrets = mapping_bytes(slice_of(secrets, count * SECRET_BYTES));
    protobuf_c_message_pack(
        &row.base, buffer_extend(out, protobuf_c_message_get_packed_size(&row.base)));
}

static enum status token_keys_take(const PB(TokenKeysRow) * row, struct token_keys *out)
{
    uint64_t first = token_keys_first(row->newest_id);
    uint64_t count = row->newest_id - first + 1;
    if (row->secrets.len != count * SECRET_BYTES || row->newest_id > UINT32_MAX ||
        row->signing_id > row->newest_id ||
        row->signing_id < token_keys_oldest(row->newest_id)) {
        return STATUS_CHECKSUM;
    }
    *out =
        (struct token_keys){.newest_id = row->newest_id, .signing_id = row->signing_id};
    for (uint64_t i = 0; i < count; i++) {
        memcpy(out->secrets[(first + i) % TOKEN_KEYS_KEPT].bytes,
               row->secrets.data + i * SECRET_BYTES, SECRET_BYTES);
    }
    return STATUS_OK;
}

enum status token_keys_decode(struct slice bytes, struct token_keys *out_keys)
{
    ProtobufCMessage *message;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = message_unpack(&souk__internal__v1__token_keys_row__descriptor,
                                        bytes, &arena, &message) == STATUS_OK
                             ? token_keys_take((const void *)message, out_keys)
                             : STATUS_CHECKSUM;
    arena_close(&arena);
    return status;
}

/* Operators see digests, so the secrets stay out of it. */
uint64_t token_keys_digest(const struct token_keys *keys)
{
    return keys->newest_id == 0 ? 0
                                : hash_mix(hash_mix(keys->newest_id) + keys->signing_id);
}

const struct token_keys *token_keys_of(const struct replica *replica)
{
    return replica->machine != NULL ? machine_directory_token_keys(replica->machine)
                                    : NULL;
}
