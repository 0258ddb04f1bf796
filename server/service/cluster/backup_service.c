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
#include "shard/replica/message.h"

#define STEP(name) SOUK__INTERNAL__V1__SHARD_BACKUP_REQUEST__STEP__STEP_##name

enum {
    BACKUP_PAUSE_ROUND_US =
        600 * 1000, /* a shard without a leader does not hold up the rest */
    BACKUP_ABORT_ROUND_US = 300 * 1000,
    BACKUP_POLL_US = 5 * 1000,
};

struct backup_part {
    struct backup_run *run;
    struct backup_shard shard;
    uint64_t node_id;
    bool pinned;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena; /* parts end on different loops */
};

struct backup_run {
    struct edge edge;
    Souk__Internal__V1__ShardBackupRequest request;
    struct backup_part *parts;
    size_t part_count;
    _Atomic size_t open;
    enum status failed;
    uint64_t failed_shard_id;
    struct moment started;
    struct runtime_task task;
    struct runtime_timer timer;
};

static void backup_round(struct backup_run *run, uint64_t deadline_us);

static enum status
backup_unpack(struct shard_call *call,
              const Souk__Internal__V1__ShardBackupResponse **out_response)
{
    ProtobufCMessage *message;
    TRY(call->status);
    TRY(message_unpack(&souk__internal__v1__shard_backup_response__descriptor,
                       call->answer->response, call->arena, &message));
    *out_response = (const void *)message;
    return STATUS_OK;
}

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
    log_event(LOG_INFO, "backup started", LOG_U64("pause_ms", response.pause_ms));
    souk__v1__backup_service__begin_backup__reply(run->edge.rpc, &response);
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

static void backup_poll(struct runtime_timer *timer, struct moment now)
{
    struct backup_run *run = CONTAINER_OF(timer, struct backup_run, timer);
    (void)now;
    backup_round(run, run->edge.deadline_us);
}

/* True when the part has pinned its state. */
static bool backup_take_part(struct backup_run *run, struct backup_part *part)
{
    const Souk__Internal__V1__ShardBackupResponse *response = NULL;
    enum status status = part->pinned ? STATUS_OK : backup_unpack(&part->call, &response);
    if (status != STATUS_OK && run->failed == STATUS_OK) {
        run->failed = status;
        run->failed_shard_id = part->shard.shard_id;
    }
    if (response != NULL && run->request.step == STEP(RESUME) && response->pinned) {
        part->pinned = true;
        part->node_id = response->node_id;
        part->shard.index = response->index;
        part->shard.term = response->term;
        part->shard.log_time_ms = response->log_time_ms;
    }
    arena_close(&part->arena);
    arena_init(&part->arena, NULL, 0, 0);
    return part->pinned;
}

/* On the first loop. */
static void backup_round_ended(struct runtime_task *task, struct moment now)
{
    struct backup_run *run = CONTAINER_OF(task, struct backup_run, task);
    bool pinned = true;
    for (size_t i = 0; i < run->part_count; i++) {
        pinned = backup_take_part(run, &run->parts[i]) && pinned;
    }
    if (run->request.step == STEP(ABORT)) {
        backup_refuse(run);
    } else if (run->failed != STATUS_OK) {
        run->request.step = STEP(ABORT);
        for (size_t i = 0; i < run->part_count; i++) {
            run->parts[i].pinned = false;
        }
        backup_round(run, now.monotonic_us + BACKUP_ABORT_ROUND_US);
    } else if (pinned) {
        backup_reply(run, now);
    } else if (run->request.step == STEP(PAUSE)) {
        run->request.step = STEP(RESUME);
        backup_round(run, run->edge.deadline_us);
    } else {
        run->timer.fire = backup_poll;
        runtime_timer_set(run->edge.service->runtime, 0, &run->timer,
                          now.monotonic_us + BACKUP_POLL_US);
    }
}

static void backup_leave(struct backup_run *run)
{
    if (atomic_fetch_sub(&run->open, 1) == 1) {
        run->task.run = backup_round_ended;
        runtime_post(run->edge.service->runtime, 0, &run->task);
    }
}

static void backup_part_done(struct shard_call *call)
{
    backup_leave(CONTAINER_OF(call, struct backup_part, call)->run);
}

static void backup_round(struct backup_run *run, uint64_t deadline_us)
{
    atomic_store(&run->open, 1); /* the round must not end while it is being sent */
    for (size_t i = 0; i < run->part_count; i++) {
        struct backup_part *part = &run->parts[i];
        if (part->pinned) {
            continue;
        }
        part->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                             .message.method = REPLICA_METHOD_BACKUP};
        shard_call_init_read(&part->call, part->shard.shard_id, &part->query,
                             &part->answer);
        part->call.arena = &part->arena;
        part->call.deadline_us = deadline_us;
        part->call.done = backup_part_done;
        atomic_fetch_add(&run->open, 1);
        enum status status =
            message_pack(&run->request.base, &part->arena, &part->query.message.request);
        status = status == STATUS_OK
                     ? runtime_submit(run->edge.service->runtime, &part->call)
                     : status;
        if (status != STATUS_OK) {
            part->call.status = status;
            backup_leave(run);
        }
    }
    backup_leave(run);
}

static void backup_add_part(struct backup_run *run, struct backup_shard shard)
{
    struct backup_part *part = &run->parts[run->part_count++];
    part->run = run;
    part->shard = shard;
    arena_init(&part->arena, NULL, 0, 0);
}

static void backup_begin(struct rpc_call *rpc,
                         const Souk__V1__BeginBackupRequest *request, void *context)
{
    struct edge edge;
    (void)request;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    const struct shard_map *map = edge.service->map;
    size_t count = 1 + (size_t)shard_map_count(map, SHARD_MAP_SKU) +
                   shard_map_count(map, SHARD_MAP_CUSTOMER);
    struct backup_run *run = arena_zalloc(edge.arena, sizeof *run);
    struct backup_part *parts = arena_zalloc(edge.arena, count * sizeof *parts);
    if (run == NULL || parts == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    run->edge = edge;
    run->parts = parts;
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
    backup_round(run, run->started.monotonic_us + BACKUP_PAUSE_ROUND_US);
}

struct backup_reading {
    struct edge edge;
    uint64_t backup_id;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
};

static void backup_page_read(struct shard_call *call)
{
    struct backup_reading *reading = CONTAINER_OF(call, struct backup_reading, call);
    Souk__V1__ReadBackupResponse response = SOUK__V1__READ_BACKUP_RESPONSE__INIT;
    const Souk__Internal__V1__ShardBackupResponse *shard = NULL;
    enum status status = backup_unpack(call, &shard);
    bool failed = false;
    if (status == STATUS_SHARD_MOVING || status == STATUS_NOT_LEADER ||
        status == STATUS_EPOCH_CHANGED) {
        struct problem problem;
        problem_set(
            &problem, STATUS_NOT_FOUND, "page_token",
            "node %llu no longer has shard %llu pinned: it restarted, the replica moved, "
            "or the backup was read too slowly; start a new backup",
            (unsigned long long)call->at_node, (unsigned long long)call->shard_id);
        edge_fail(&reading->edge, &problem);
        return;
    }
    if (status != STATUS_OK) {
        edge_fail_status(&reading->edge, status);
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
    souk__v1__backup_service__read_backup__reply(reading->edge.rpc, &response);
}

static enum status backup_ask_page(struct backup_reading *reading, struct slice token)
{
    Souk__Internal__V1__ShardBackupRequest request =
        SOUK__INTERNAL__V1__SHARD_BACKUP_REQUEST__INIT;
    struct shard_call *call = &reading->call;
    struct reader reader;
    reader_init(&reader, token);
    request.step = STEP(READ);
    request.backup_id = reading->backup_id = read_le64(&reader);
    /* Any index: the pinned state is asked for, of a replica that need not lead any more. */
    reading->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                            .at_index = 1,
                                            .message.method = REPLICA_METHOD_BACKUP};
    shard_call_init_read(call, read_varint(&reader), &reading->query, &reading->answer);
    call->at_node = read_varint(&reader);
    struct slice key = read_bytes(&reader);
    if (reader_finish(&reader) != STATUS_OK || call->at_node == 0 ||
        request.backup_id == 0) {
        return STATUS_BAD_TOKEN;
    }
    request.from_key = (ProtobufCBinaryData){key.size, (uint8_t *)(uintptr_t)key.data};
    call->arena = reading->edge.arena;
    call->deadline_us = reading->edge.deadline_us;
    call->done = backup_page_read;
    TRY(message_pack(&request.base, call->arena, &reading->query.message.request));
    return runtime_submit(reading->edge.service->runtime, call);
}

static void backup_read_page(struct rpc_call *rpc,
                             const Souk__V1__ReadBackupRequest *request, void *context)
{
    struct edge edge;
    if (!edge_begin(&edge, context, rpc)) {
        return;
    }
    struct backup_reading *reading = arena_zalloc(edge.arena, sizeof *reading);
    if (reading == NULL) {
        edge_fail_memory(&edge);
        return;
    }
    reading->edge = edge;
    struct slice token = slice_of(request->page_token.data, request->page_token.len);
    struct problem problem;
    if (token_open(edge.service, TOKEN_BACKUP, &token, NULL, &problem) != STATUS_OK) {
        edge_fail(&edge, &problem);
        return;
    }
    enum status status = backup_ask_page(reading, token);
    if (status != STATUS_OK) {
        edge_fail_status(&edge, status);
    }
}

void backup_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__backup_service__handlers handlers = {
        .begin_backup = backup_begin, .read_backup = backup_read_page};
    souk__v1__backup_service__register(server, &handlers, service);
}
