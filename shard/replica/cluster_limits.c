/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/cluster_limits.h"

#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/query/message.h"
#include "shard/replica/codec.h"
#include "shard/storage/key.h"

enum {
    CLUSTER_LIMITS_VERSION = 1,
    CLUSTER_LIMITS_VERSION_DELAYS = 2, /* level 4: each limit is followed by its delay */
    CLUSTER_LIMITS_ROW_KIND = 30,
};

static const struct cluster_limit_row {
    const char *name;
    int64_t least;
    int64_t most;
    const char *help;
} cluster_limit_rows[] = {
#define CLUSTER_LIMIT_ROW(identifier, ...) {__VA_ARGS__},
    CLUSTER_LIMIT_TABLE(CLUSTER_LIMIT_ROW)
#undef CLUSTER_LIMIT_ROW
};

const char *cluster_limit_name(enum cluster_limit limit)
{
    return cluster_limit_rows[limit].name;
}

const char *cluster_limit_help(enum cluster_limit limit)
{
    return cluster_limit_rows[limit].help;
}

uint32_t cluster_limit_level(enum cluster_limit limit)
{
    if (limit >= CLUSTER_LIMIT_LIST_MAX_AGE) {
        return FEATURE_LEVEL_4;
    }
    return limit == CLUSTER_LIMIT_CONSENT_OPT_IN ? FEATURE_LEVEL_3 : FEATURE_LEVEL_2;
}

static bool cluster_limit_valid(uint32_t limit, int64_t value)
{
    return limit < CLUSTER_LIMIT_COUNT &&
           (value == 0 || (value >= cluster_limit_rows[limit].least &&
                           value <= cluster_limit_rows[limit].most));
}

static bool cluster_limit_is_retention(uint32_t limit)
{
    return limit == CLUSTER_LIMIT_EVENT_RETENTION ||
           limit == CLUSTER_LIMIT_LEDGER_RETENTION;
}

int64_t cluster_limit_at(const struct cluster_limits *limits, enum cluster_limit limit,
                         int64_t now_ms)
{
    return now_ms < limits->delays[limit].until_ms ? limits->delays[limit].previous
                                                   : limits->values[limit];
}

void cluster_limits_restart_delays(struct cluster_limits *limits, int64_t backup_ms,
                                   int64_t now_ms)
{
    for (uint32_t i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
        if (limits->delays[i].until_ms != 0 && backup_ms < limits->delays[i].until_ms) {
            limits->delays[i].until_ms = now_ms + CLUSTER_LIMITS_DELAY_MS;
        }
    }
}

enum status cluster_limits_command(struct cluster_limit_change change,
                                   struct arena *arena, struct problem *problem,
                                   enum cluster_limit *out_limit,
                                   struct slice *out_command)
{
    PB(DirectoryCommand) command = SOUK__INTERNAL__V1__DIRECTORY_COMMAND__INIT;
    PB(DirectorySetLimit) set = SOUK__INTERNAL__V1__DIRECTORY_SET_LIMIT__INIT;
    while (set.limit < CLUSTER_LIMIT_COUNT &&
           !slice_equal(change.name,
                        slice_from_string(cluster_limit_rows[set.limit].name))) {
        set.limit++;
    }
    if (set.limit == CLUSTER_LIMIT_COUNT) {
        return problem_set(problem, STATUS_INVALID, "name",
                           "there is no limit of this name; souk limit list shows them");
    }
    const struct cluster_limit_row *row = &cluster_limit_rows[set.limit];
    if (!cluster_limit_valid(set.limit, change.value)) {
        return problem_set(
            problem, STATUS_INVALID, "value",
            "%s must be from %lld to %lld, or 0, which souk limit list explains",
            row->name, (long long)row->least, (long long)row->most);
    }
    set.value = change.value;
    set.delay_from_ms = cluster_limit_is_retention(set.limit) ? change.delay_from_ms : 0;
    command.command_case = SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_SET_LIMIT;
    command.set_limit = &set;
    *out_limit = (enum cluster_limit)set.limit;
    return command_pack(&command.base, arena, out_command) == STATUS_OK
               ? STATUS_OK
               : problem_set(problem, STATUS_TOO_LARGE, "", "the request is too large");
}

enum status cluster_limits_apply(struct cluster_limits *limits, struct slice payload,
                                 struct arena *arena)
{
    ProtobufCMessage *message;
    if (message_unpack(&souk__internal__v1__directory_set_limit__descriptor, payload,
                       arena, &message) != STATUS_OK) {
        return STATUS_INVALID;
    }
    const PB(DirectorySetLimit) *set = (const void *)message;
    if (!cluster_limit_valid(set->limit, set->value) ||
        set->delay_from_ms > INT64_MAX - CLUSTER_LIMITS_DELAY_MS) {
        return STATUS_INVALID;
    }
    int64_t current =
        cluster_limit_at(limits, (enum cluster_limit)set->limit, set->delay_from_ms);
    bool shortens = set->value != 0 && (current == 0 || set->value < current);
    if (set->delay_from_ms <= 0 || !shortens) {
        limits->delays[set->limit] = (struct cluster_limit_delay){0};
    } else if (set->value != limits->values[set->limit]) { /* a repeat keeps its time */
        limits->delays[set->limit] = (struct cluster_limit_delay){
            set->delay_from_ms + CLUSTER_LIMITS_DELAY_MS, current};
    }
    limits->values[set->limit] = set->value;
    return STATUS_OK;
}

void cluster_limits_row_key(struct buffer *key)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_DIRECTORY,
                                              .kind = CLUSTER_LIMITS_ROW_KIND});
}

void cluster_limits_encode(const struct cluster_limits *limits, struct buffer *out)
{
    bool delays = false;
    for (uint32_t i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
        delays = delays || limits->delays[i].until_ms != 0;
    }
    encode_u8(out, delays ? CLUSTER_LIMITS_VERSION_DELAYS : CLUSTER_LIMITS_VERSION);
    for (uint32_t i = 0; i < CLUSTER_LIMIT_COUNT; i++) {
        if (limits->values[i] == 0) {
            continue;
        }
        encode_varint(out, i);
        encode_zigzag(out, limits->values[i]);
        if (delays) {
            encode_zigzag(out, limits->delays[i].until_ms);
            encode_zigzag(out, limits->delays[i].previous);
        }
    }
}

enum status cluster_limits_decode(struct slice bytes, struct cluster_limits *out_limits)
{
    struct cluster_limits limits = {0};
    struct reader reader;
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    if (version > CLUSTER_LIMITS_VERSION_DELAYS) {
        return STATUS_VERSION;
    }
    while (!reader.failed && reader_left(&reader) > 0) {
        uint64_t limit = read_varint(&reader);
        int64_t value = read_zigzag(&reader);
        if (limit >= CLUSTER_LIMIT_COUNT) {
            return STATUS_VERSION;
        }
        if (version == CLUSTER_LIMITS_VERSION_DELAYS) {
            limits.delays[limit].until_ms = read_zigzag(&reader);
            limits.delays[limit].previous = read_zigzag(&reader);
        }
        if (!cluster_limit_valid((uint32_t)limit, value) ||
            !cluster_limit_valid((uint32_t)limit, limits.delays[limit].previous)) {
            return STATUS_CHECKSUM;
        }
        limits.values[limit] = value;
    }
    TRY(reader_finish(&reader));
    *out_limits = limits;
    return STATUS_OK;
}
