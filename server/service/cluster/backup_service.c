/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.BackupService. BeginBackup sends rounds to the leaders of all shards
 * (shard/replica/replica_backup.h): PAUSE, then RESUME until each has pinned its state, or ABORT.
 * This node remembers nothing; a page token names the backup, the shard, its node and a key.
 */
#include "proto/souk/internal/v1/backup.pb-c.h"
#include "proto/souk/v1/backup.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/token.h"
#include "shard/backup/backup_format.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

#define STEP(name) SOUK__INTERNAL__V1__SHARD_BACKUP_REQUEST__STEP__STEP_##name

enum {
    BACKUP_PAUSE_ROUND_US =
        600 * 1000, /* a shard without a leader does not hold up the rest */
    BACKUP_ABORT_ROUND_US = 300 * 1000,
    BACKUP_POLL_US = 5 * 1000,
};

struct backup_part {
    struct backup_shard shard;
    uint64_t node_id;
    bool pinned;
};

struct backup_run {
    struct edge edge;
    struct scatter scatter;
    Souk__Internal__V1__ShardBackupRequest request;
    struct backup_part *parts;
    size_t part_count;
    enum status failed;
    uint64_t failed_shard_id;
    struct moment started;
};

static void backup_round(struct backup_run *run, uint64_t deadline_us, uint64_t delay_us);

static ProtobufCBinaryData backup_keep(struct arena *arena, struct buffer *bytes,
                                       bool *out_failed)
{
    struct slice kept = arena_slice(arena, buffer_slice(bytes));
    *out_failed = *out_failed || kept.size != bytes->size;
    buffer_close(bytes);
    return (ProtobufCBinaryData){kept.size, (uint8_t *)(uintptr_t)kept.data};
}

static ProtobufCBinaryData backup_sign(const struct service *service, struct arena *arena,
                                       struct buffer *body, bool *out_failed)
{
    struct slice token = token_sign(service, TOKEN_BACKUP, buffer_slice(body), arena);
    *out_failed = *out_failed || token.size == 0;
    buffer_close(body);
    return (ProtobufCBinaryData){token.size, (uint8_t *)(uintptr_t)token.data};
}

static struct buffer backup_token(uint64_t backup_id, uint64_t shard_id, uint64_t node_id,
                                  struct slice key)
{
    struct buffer token = {0};
    encode_le64(&token, backup_id);
    encode_varint(&token, shard_id);
    encode_varint(&token, node_id);
    encode_bytes(&token, key);
    return token;
}

static void backup_reply(struct backup_run *run, struct moment now)
{
    const struct service *service = run->edge.service;
    struct arena *arena = run->edge.arena;
    Souk__V1__BeginBackupResponse response = SOUK__V1__BEGIN_BACKUP_RESPONSE__INIT;
    struct backup_header header = {.feature_level = service_cluster_level(service),
                                   .pseudonym_secret = service->options.secrets.pseudonym,
                                   .hash_seed = service->map->hash_seed,
                                   .created_ms = run->started.wall_ms,
                                   .splits_by_default =
                                       service->options.splits_by_default,
                                   .shard_count = run->part_count};
    struct buffer bytes = {0};
    response.page_tokens =
        arena_zalloc(arena, run->part_count * sizeof *response.page_tokens);
    bool failed = response.page_tokens == NULL;
    header.shards = memory_alloc(run->part_count * sizeof *header.shards);
    service_pseudonym_id(service, header.pseudonym_id);
    for (size_t i = 0; i < run->part_count && !failed; i++) {
        const struct backup_part *part = &run->parts[i];
        struct buffer token = backup_token(run->request.backup_id, part->shard.shard_id,
                                           part->node_id, slice_from_string(""));
        header.shards[i] = part->shard;
        response.page_tokens[response.n_page_tokens++] =
            backup_sign(service, arena, &token, &failed);
    }
    if (!failed) {
        backup_header_encode(&header, &bytes);
        response.header = backup_keep(arena, &bytes, &failed);
    }
    backup_header_close(&header);
    if (failed) {
        edge_fail_memory(&run->edge);
        return;
    }
    response.pause_ms =
        (uint32_t)((now.monotonic_us - run->started.monotonic_us + 999) / 1000);
    response.timeline = service_timeline(service);
    log_event(LOG_INFO, "backup started", LOG_U64("pause_ms", response.pause_ms));
    edge_reply(&run->edge, NULL, &response.base);
}

static void backup_refuse(struct backup_run *run)
{
    struct problem problem;
    if (run->failed == STATUS_ALREADY_EXISTS) {
        problem_set(&problem, run->failed, "",
                    "another backup is being read; start this one when it has ended");
    } else if (run->failed == STATUS_CHECKSUM) {
        problem_set(&problem, STATUS_UPGRADE_PENDING, "",
                    "the leader of shard %llu runs a release without backups; upgrade "
                    "every node first",
                    (unsigned long long)run->failed_shard_id);
    } else {
        problem_set(&problem, STATUS_SHARD_MOVING, "",
                    "shard %llu had no steady leader during the backup (%s); check souk "
                    "status and try again",
                    (unsigned long long)run->failed_shard_id, status_name(run->failed));
    }
    edge_fail(&run->edge, &problem);
}

/* True when the shard has pinned its state. */
static bool backup_take_part(struct backup_run *run, const struct shard_request *request)
{
    const Souk__Internal__V1__ShardBackupResponse *response = request->response;
    struct backup_part *part = request->user;
    if (request->status != STATUS_OK && run->failed == STATUS_OK) {
        run->failed = request->status;
        run->failed_shard_id = part->shard.shard_id;
    }
    if (response != NULL && run->request.step == STEP(RESUME) && response->pinned) {
        part->pinned = true;
        part->node_id = response->node_id;
        part->shard.index = response->index;
        part->shard.term = response->term;
        part->shard.log_time_ms = response->log_time_ms;
    }
    return part->pinned;
}

static void backup_round_ended(struct scatter *scatter)
{
    struct backup_run *run = CONTAINER_OF(scatter, struct backup_run, scatter);
    struct moment now = service_now();
    bool pinned = true;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        pinned = backup_take_part(run, scatter->parts[p]) && pinned;
    }
    if (run->request.step == STEP(ABORT)) {
        backup_refuse(run);
    } else if (run->failed != STATUS_OK) {
        run->request.step = STEP(ABORT);
        backup_round(run, now.monotonic_us + BACKUP_ABORT_ROUND_US, 0);
    } else if (pinned) {
        backup_reply(run, now);
    } else {
        uint64_t delay_us = run->request.step == STEP(RESUME) ? BACKUP_POLL_US : 0;
        run->request.step = STEP(RESUME);
        backup_round(run, run->edge.deadline_us, delay_us);
    }
}

static void backup_round(struct backup_run *run, uint64_t deadline_us, uint64_t delay_us)
{
    scatter_reset(&run->scatter);
    for (size_t i = 0; i < run->part_count; i++) {
        struct backup_part *part = &run->parts[i];
        if (part->pinned && run->request.step != STEP(ABORT)) {
            continue;
        }
        struct shard_request *request =
            scatter_add(&run->scatter, to_shard(part->shard.shard_id));
        SHARD_QUERY(request, BACKUP, &run->request);
        request->user = part;
        request->deadline_us = deadline_us;
        request->delay_us = delay_us;
    }
    scatter_run(&run->scatter, backup_round_ended);
}

static void backup_add_part(struct backup_run *run, struct backup_shard shard)
{
    run->parts[run->part_count++].shard = shard;
}

RPC_INTAKE(BeginBackup, backup_run, run)
{
    const struct shard_map *map = service->map;
    size_t count = 1 + (size_t)shard_map_count(map, SHARD_MAP_SKU) +
                   shard_map_count(map, SHARD_MAP_CUSTOMER);
    run->parts = arena_zalloc(arena_child(edge->arena, 0), count * sizeof *run->parts);
    scatter_init(&run->scatter, edge);
    run->started = service_now();
    souk__internal__v1__shard_backup_request__init(&run->request);
    run->request.step = STEP(PAUSE);
    run->request.backup_id = service_nonce() | 1;
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        for (unsigned i = 0; i < shard_map_count(map, table); i++) {
            const struct shard_range *range = shard_map_range(map, table, i);
            backup_add_part(run, (struct backup_shard){.shard_id = range->shard_id,
                                                       .table = table == SHARD_MAP_SKU
                                                                    ? KEY_TABLE_SKU
                                                                    : KEY_TABLE_CUSTOMER,
                                                       .range_start = range->start,
                                                       .range_end = range->end});
        }
    }
    backup_add_part(run, (struct backup_shard){.shard_id = DIRECTORY_SHARD_ID,
                                               .table = KEY_TABLE_DIRECTORY});
    backup_round(run, run->started.monotonic_us + BACKUP_PAUSE_ROUND_US, 0);
    return STATUS_OK;
}

struct backup_reading {
    struct edge edge;
    uint64_t backup_id;
    struct shard_request request;
};

static void backup_page_read(struct shard_request *request)
{
    struct backup_reading *reading =
        CONTAINER_OF(request, struct backup_reading, request);
    Souk__V1__ReadBackupResponse response = SOUK__V1__READ_BACKUP_RESPONSE__INIT;
    const Souk__Internal__V1__ShardBackupResponse *shard = request->response;
    const struct shard_call *call = &request->call;
    enum status status = request->status;
    bool failed = false;
    if (status == STATUS_SHARD_MOVING || status == STATUS_NOT_LEADER ||
        status == STATUS_EPOCH_CHANGED) {
        EDGE_FAIL(
            &reading->edge, STATUS_NOT_FOUND, "page_token",
            "node %s no longer has shard %llu pinned: it restarted, the replica moved, "
            "or the backup was read too slowly; start a new backup",
            service_node_label(reading->edge.service, call->at_node).text,
            (unsigned long long)call->shard_id);
        return;
    }
    if (edge_failed(&reading->edge, status)) {
        return;
    }
    response.page = shard->page;
    if (shard->next_key.len > 0) {
        struct buffer token =
            backup_token(reading->backup_id, call->shard_id, call->at_node,
                         slice_of(shard->next_key.data, shard->next_key.len));
        response.next_page_token =
            backup_sign(reading->edge.service, call->arena, &token, &failed);
    }
    if (failed) {
        edge_fail_memory(&reading->edge);
        return;
    }
    edge_reply(&reading->edge, NULL, &response.base);
}

RPC_INTAKE(ReadBackup, backup_reading, reading)
{
    struct slice token = slice_of(request->page_token.data, request->page_token.len);
    Souk__Internal__V1__ShardBackupRequest asked =
        SOUK__INTERNAL__V1__SHARD_BACKUP_REQUEST__INIT;
    struct reader reader;
    TRY(token_open(service, TOKEN_BACKUP, &token, NULL, problem));
    reader_init(&reader, token);
    asked.step = STEP(READ);
    asked.backup_id = reading->backup_id = read_le64(&reader);
    uint64_t shard_id = read_varint(&reader);
    uint64_t node_id = read_varint(&reader);
    struct slice key = read_bytes(&reader);
    if (reader_finish(&reader) != STATUS_OK || node_id == 0 || asked.backup_id == 0) {
        return check_failed(problem, "", STATUS_BAD_TOKEN);
    }
    asked.from_key = (ProtobufCBinaryData){key.size, (uint8_t *)(uintptr_t)key.data};
    shard_request_init(&reading->request, edge, to_replica(shard_id, node_id));
    SHARD_QUERY(&reading->request, BACKUP, &asked);
    /* Any index: the pinned state is asked for, of a replica that need not lead any more. */
    reading->request.query.at_index = 1;
    shard_request_send(&reading->request, backup_page_read);
    return STATUS_OK;
}
