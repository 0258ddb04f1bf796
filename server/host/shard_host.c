/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/shard_host.h"

#include <stdlib.h>

#include "server/host/shard_host_private.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/replica/replica_backlog.h"

enum {
    HOST_NARROW_BYTES = 3 << 10, /* of all feeds on a loop, while checkouts arrive */
    HOST_NARROW_US = 3 * 1000 * 1000,
};

static bool host_tick_less(const struct heap_node *a, const struct heap_node *b)
{
    const struct host_shard *left =
        (const void *)((const char *)a - offsetof(struct host_shard, tick));
    const struct host_shard *right =
        (const void *)((const char *)b - offsetof(struct host_shard, tick));
    return left->next_tick_us < right->next_tick_us;
}

static bool host_id_equal(const struct map_node *node, const void *key)
{
    (void)node; /* hash_mix is a bijection: equal hashes are equal ids */
    (void)key;
    return true;
}

struct shard_host *host_new(const struct settings *settings)
{
    struct shard_host *host = memory_zalloc(sizeof *host);
    host->settings = settings;
    map_init(&host->by_id);
    heap_init(&host->ticks, host_tick_less);
    list_init(&host->active);
    list_init(&host->gathering);
    list_init(&host->committing);
    list_init(&host->dirty);
    list_init(&host->flushing);
    list_init(&host->talking);
    list_init(&host->telling);
    list_init(&host->counting);
    list_init(&host->retired);
    list_init(&host->jobs);
    list_init(&host->done);
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        host->degrees[kind] = degree_table_new();
    }
    host->trending = trending_new();
    host_reads_init(&host->reads);
    return host;
}

static void host_close_shard(struct host_shard *shard)
{
    replica_close(shard->replica);
    free(shard);
}

void host_free(struct shard_host *host)
{
    struct list *link;
    if (host == NULL) {
        return;
    }
    while ((link = list_pop(&host->retired)) != NULL) {
        host_close_shard(LIST_ENTRY(link, struct host_shard, retired));
    }
    for (size_t i = 0; i < host->shard_count; i++) {
        host_close_shard(host->shards[i]);
    }
    for (size_t i = 0; i < HOST_BATCHES_IN_FLIGHT_MAX; i++) {
        free(host->batches[i].parts);
    }
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        degree_table_free(host->degrees[kind]);
    }
    trending_free(host->trending);
    host_reads_close(&host->reads);
    free(host->shards);
    map_close(&host->by_id);
    heap_close(&host->ticks);
    free(host);
}

struct host_shard *host_find(const struct shard_host *host, uint64_t shard_id)
{
    struct map_node *node =
        map_find(&host->by_id, hash_mix(shard_id), host_id_equal, NULL);
    return node != NULL ? CONTAINER_OF(node, struct host_shard, node) : NULL;
}

static void host_activate(struct shard_host *host, struct host_shard *shard)
{
    if (list_empty(&shard->active)) {
        list_append(&host->active, &shard->active);
    }
}

/*
 * The shards that a loop leads share their commit rounds, and with them every member's syncs and
 * frames. The entries of one turn open a round, and small entries of other shards wait for its
 * end. No shard joins later, so a round lasts at most REPLICA_GATHER_US.
 */
static void host_leave_round(struct shard_host *host, struct host_shard *shard)
{
    list_remove(&shard->committing);
    while (list_empty(&host->committing) && !list_empty(&host->gathering)) {
        host_activate(
            host, LIST_ENTRY(list_pop(&host->gathering), struct host_shard, gathering));
    }
}

static void host_schedule(struct shard_host *host, struct host_shard *shard)
{
    if (!list_empty(&shard->committing) && !replica_awaits_commit(shard->replica)) {
        host_leave_round(host, shard);
    }
    if (!replica_ready(shard->replica)) {
        return;
    }
    if (list_empty(&host->committing) || !replica_can_gather(shard->replica)) {
        host_activate(host, shard);
    } else if (list_empty(&shard->gathering)) {
        list_append(&host->gathering, &shard->gathering);
    }
}

void host_note_dirty(struct shard_host *host, struct host_shard *shard, struct moment now)
{
    host->state_urgent = host->state_urgent || replica_state_urgent(shard->replica);
    if (!list_empty(&shard->dirty) || !replica_state_dirty(shard->replica)) {
        return;
    }
    if (list_empty(&host->dirty)) {
        host->dirty_since_us = now.monotonic_us;
    }
    list_append(&host->dirty, &shard->dirty);
}

uint64_t host_share_checkouts(struct shard_host *host, uint64_t until_us)
{
    host->narrow_until_us =
        until_us > host->narrow_until_us ? until_us : host->narrow_until_us;
    return host->narrow_until_us;
}

void host_size_feeds(struct shard_host *host, struct host_shard *shard, struct moment now)
{
    if (replica_take_checkout(shard->replica)) {
        (void)host_share_checkouts(host, now.monotonic_us + HOST_NARROW_US);
    }
    const size_t others = host->feeding_count - shard->feeding;
    shard->feeding = replica_has_feeds(shard->replica);
    host->feeding_count = others + shard->feeding;
    replica_narrow_feeds(shard->replica, now.monotonic_us < host->narrow_until_us
                                             ? 1 + HOST_NARROW_BYTES / (others + 1)
                                             : 0);
}

/* What a call to the replica may have left to do. */
void host_follow(struct shard_host *host, struct host_shard *shard)
{
    uint64_t index = replica_applied_index(shard->replica);
    bool leading = replica_leads(shard->replica);
    host->moved |= index != shard->seen_index || leading != shard->seen_leading;
    shard->seen_index = index;
    shard->seen_leading = leading;
    host->quiet_count -= shard->quiet;
    shard->quiet = replica_is_quiet(shard->replica);
    host->quiet_count += shard->quiet;
    host_size_feeds(host, shard, host->now);
    host_schedule(host, shard);
    if (replica_has_message(shard->replica) && list_empty(&shard->talking)) {
        list_append(&host->talking, &shard->talking);
    }
    /* Nothing else makes a parcel, or makes one due: ticks come by here, too. */
    if (list_empty(&shard->telling)) {
        list_append(&host->telling, &shard->telling);
    }
    if (list_empty(&shard->counting)) {
        list_append(&host->counting, &shard->counting);
    }
    if (host->failed == STATUS_OK) {
        host->failed = replica_failed(shard->replica);
    }
}

bool host_take_moved(struct shard_host *host)
{
    bool moved = host->moved;
    host->moved = false;
    return moved;
}

void host_reckon_tick(struct host_shard *shard, struct shard_host *host,
                      struct moment now)
{
    shard->next_tick_us = replica_next_tick_us(shard->replica, now);
    heap_update(&host->ticks, &shard->tick);
}

void host_stepped(struct shard_host *host, struct host_shard *shard, struct moment now)
{
    host_harvest(host, shard);
    host_note_dirty(host, shard, now);
    host_follow(host, shard);
    host_reckon_tick(shard, host, now);
}

enum status host_add(struct shard_host *host, struct replica **replica)
{
    uint64_t shard_id = replica_shard_id(*replica);
    if (host_find(host, shard_id) != NULL) {
        return STATUS_ALREADY_EXISTS;
    }
    struct host_shard *shard = memory_zalloc(sizeof *shard);
    shard->replica = *replica;
    *replica = NULL;
    list_init(&shard->active);
    list_init(&shard->gathering);
    list_init(&shard->committing);
    list_init(&shard->dirty);
    list_init(&shard->flushing);
    list_init(&shard->talking);
    list_init(&shard->telling);
    list_init(&shard->counting);
    list_init(&shard->retired);
    MEMORY_APPEND(host->shards, host->shard_count, host->shard_capacity, shard);
    map_insert(&host->by_id, &shard->node, hash_mix(shard_id));
    heap_push(&host->ticks, &shard->tick); /* due at once: time 0 */
    /* What a replay applied is not in the store yet. */
    host_note_dirty(host, shard, (struct moment){0});
    host_follow(host, shard);
    return STATUS_OK;
}

size_t host_replica_count(const struct shard_host *host)
{
    return host->shard_count;
}

struct replica *host_replica(const struct shard_host *host, uint64_t shard_id)
{
    struct host_shard *shard = host_find(host, shard_id);
    return shard != NULL ? shard->replica : NULL;
}

struct replica *host_replica_at(const struct shard_host *host, size_t index)
{
    ASSERT(index < host->shard_count);
    return host->shards[index]->replica;
}

void host_set_pressure(struct shard_host *host, struct replica_pressure pressure)
{
    for (size_t i = 0; i < host->shard_count; i++) {
        replica_set_pressure(host->shards[i]->replica, pressure);
    }
}

/* --- Retiring ------------------------------------------------------------------------ */

void host_retire(struct shard_host *host, uint64_t shard_id)
{
    struct host_shard *shard = host_find(host, shard_id);
    size_t at = 0;
    if (shard == NULL) {
        return;
    }
    replica_abandon(shard->replica);
    host_harvest(host, shard);
    host->quiet_count -= shard->quiet;
    shard->quiet = false;
    host->feeding_count -= shard->feeding;
    shard->feeding = false;
    host->moved = true;
    map_remove(&host->by_id, &shard->node);
    heap_remove(&host->ticks, &shard->tick);
    list_remove(&shard->active);
    list_remove(&shard->gathering);
    host_leave_round(host, shard);
    list_remove(&shard->dirty);
    list_remove(&shard->talking);
    list_remove(&shard->telling);
    list_remove(&shard->counting);
    while (host->shards[at] != shard) {
        at++;
    }
    host->shards[at] = host->shards[--host->shard_count];
    list_append(&host->retired, &shard->retired);
}

void host_retire_into(struct shard_host *host, uint64_t shard_id,
                      struct replica **out_replica)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard != NULL) {
        shard->heir = out_replica;
        host_retire(host, shard_id);
    }
}

bool host_retiring(const struct shard_host *host, uint64_t shard_id)
{
    for (const struct list *link = host->retired.next; link != &host->retired;
         link = link->next) {
        const struct host_shard *shard = LIST_ENTRY(link, struct host_shard, retired);
        if (replica_shard_id(shard->replica) == shard_id) {
            return true;
        }
    }
    return false;
}

void host_free_elsewhere(struct shard_host *host, host_machine_taker *take, void *context)
{
    host->take_machine = take;
    host->take_context = context;
}

static void host_close_retired(struct shard_host *host)
{
    for (struct list *link = host->retired.next; link != &host->retired;) {
        struct host_shard *shard = LIST_ENTRY(link, struct host_shard, retired);
        link = link->next;
        if (shard->batches == 0 && list_empty(&shard->flushing) &&
            !replica_is_searched(shard->replica)) {
            list_remove(&shard->retired);
            if (shard->heir != NULL) {
                *shard->heir = shard->replica;
                shard->replica = NULL;
            } else if (host->take_machine != NULL) {
                host->take_machine(host->take_context,
                                   replica_close_but_machine(shard->replica));
                shard->replica = NULL;
            }
            host_close_shard(shard);
        }
    }
}

/* --- Log --------------------------------------------------------------------------- */

static void host_tick(struct shard_host *host, struct moment now)
{
    for (;;) {
        struct heap_node *node = heap_peek(&host->ticks);
        if (node == NULL) {
            return;
        }
        struct host_shard *shard = CONTAINER_OF(node, struct host_shard, tick);
        if (shard->next_tick_us > now.monotonic_us) {
            return;
        }
        replica_tick(shard->replica, now);
        host_harvest(host, shard);
        host_note_dirty(host, shard, now);
        host_follow(host, shard);
        /* At least a step away, so that this loop ends whatever the replica says. */
        uint64_t next_us = replica_next_tick_us(shard->replica, now);
        uint64_t least_us = now.monotonic_us + MILLISECOND_US;
        shard->next_tick_us = next_us > least_us ? next_us : least_us;
        heap_update(&host->ticks, &shard->tick);
    }
}

static void host_batch_add(struct host_batch *batch, struct host_shard *shard,
                           uint64_t ticket)
{
    MEMORY_APPEND(batch->parts, batch->part_count, batch->part_capacity,
                  (struct host_part){.shard = shard, .ticket = ticket});
    shard->batches++;
}

/* All entries that are ready and fit, each a part of its own: host_apply takes them one by
 * one. */
static void host_collect(struct host_shard *shard, struct moment now,
                         struct log_batch *batch, struct host_batch *made)
{
    uint64_t ticket;
    do {
        ticket = replica_collect(shard->replica, now, batch);
        if (ticket != 0) {
            host_batch_add(made, shard, ticket);
        }
    } while (ticket != 0 && replica_waiting_bytes(shard->replica) > 0 &&
             replica_ready(shard->replica) &&
             log_batch_bytes(batch) < HOST_LOG_BATCH_BYTES_MAX);
}

bool host_turn(struct shard_host *host, struct moment now, struct log_batch *batch)
{
    log_batch_clear(batch);
    host->now = now;
    host_close_retired(host);
    host_quiet_tick(host, now);
    host_tick(host, now);
    if (host->batch_count == HOST_BATCHES_IN_FLIGHT_MAX) {
        return false;
    }
    size_t place = (host->batch_first + host->batch_count) % HOST_BATCHES_IN_FLIGHT_MAX;
    struct host_batch *made = &host->batches[place];
    made->part_count = 0;
    made->applied = 0;
    struct list again; /* has more than one entry's worth: goes on next turn */
    list_init(&again);
    const bool opens_round = list_empty(&host->committing);
    while (!list_empty(&host->active) &&
           log_batch_bytes(batch) < HOST_LOG_BATCH_BYTES_MAX) {
        struct host_shard *shard =
            LIST_ENTRY(list_pop(&host->active), struct host_shard, active);
        host_collect(shard, now, batch, made);
        if (opens_round && list_empty(&shard->committing) &&
            replica_awaits_commit(shard->replica)) {
            list_append(&host->committing, &shard->committing);
        }
        host_harvest(host, shard);
        if (replica_ready(shard->replica)) {
            list_append(&again, &shard->active);
        }
        host_follow(host, shard);
        host_reckon_tick(shard, host, now);
    }
    list_splice(&host->active, &again);
    made->bytes = log_batch_bytes(batch);
    if (made->part_count == 0) {
        return false;
    }
    host->batch_count++;
    return true;
}

void host_batch_written(struct shard_host *host)
{
    ASSERT(host->durable_count < host->batch_count);
    host->durable_count++;
}

bool host_applies(const struct shard_host *host)
{
    return host->durable_count > 0;
}

enum status host_apply(struct shard_host *host, struct moment now)
{
    ASSERT(host->durable_count > 0);
    host->now = now;
    struct host_batch *batch = &host->batches[host->batch_first];
    const struct host_part *part = &batch->parts[batch->applied++];
    if (batch->applied == batch->part_count) {
        host->batch_first = (host->batch_first + 1) % HOST_BATCHES_IN_FLIGHT_MAX;
        host->batch_count--;
        host->durable_count--;
    }
    struct host_shard *shard = part->shard;
    shard->batches--;
    if (!list_empty(&shard->retired)) {
        return host->failed;
    }
    TRY(replica_written(shard->replica, now, part->ticket));
    host_stepped(host, shard, now);
    return host->failed;
}

enum status host_failed(const struct shard_host *host)
{
    return host->failed;
}

/* --- Messages ---------------------------------------------------------------------- */

bool host_take_message(struct shard_host *host, struct host_message *out_message)
{
    while (!list_empty(&host->talking)) {
        struct host_shard *shard =
            LIST_ENTRY(host->talking.next, struct host_shard, talking);
        struct replica_outgoing outgoing;
        if (replica_take_message(shard->replica, &outgoing)) {
            *out_message = (struct host_message){
                .shard_id = replica_shard_id(shard->replica),
                .from_replica_id = replica_id(shard->replica),
                .to_replica_id = outgoing.to_replica_id,
                .mail = outgoing.mail,
                .bytes = outgoing.bytes,
            };
            return true;
        }
        list_remove(&shard->talking);
    }
    return host_reads_take_message(&host->reads, out_message);
}

bool host_take_parcel(struct shard_host *host, struct moment now, uint32_t cluster_level,
                      struct host_parcel *out_parcel)
{
    while (!list_empty(&host->telling)) {
        struct host_shard *shard =
            LIST_ENTRY(host->telling.next, struct host_shard, telling);
        if (replica_take_parcel(shard->replica, now, cluster_level,
                                &out_parcel->parcel)) {
            shard->sent_parcel = true;
            return true;
        }
        if (shard->sent_parcel) {
            shard->sent_parcel = false;
            host_reckon_tick(shard, host, now);
        }
        list_remove(&shard->telling);
    }
    return false;
}

void host_receive(struct shard_host *host, struct moment now,
                  const struct host_message *message)
{
    struct host_shard *shard = host_find(host, message->shard_id);
    host->now = now;
    if (message->to_replica_id == 0) {
        host_reads_receive(host, now, message);
        return;
    }
    if (shard == NULL) {
        metric_add(METRIC_PEER_MESSAGES_DROPPED, 1);
        return;
    }
    const struct replica_message one = {.from_replica_id = message->from_replica_id,
                                        .bytes = message->bytes};
    host_quiet_hear(host, shard, now, message->from_replica_id);
    replica_step(shard->replica, now, &one, 1);
    host_stepped(host, shard, now);
}

enum status host_change_members(struct shard_host *host, struct moment now,
                                uint64_t shard_id, const struct raft_change *change)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard == NULL) {
        return STATUS_EPOCH_CHANGED;
    }
    enum status status = replica_change_members(shard->replica, now, change);
    host_follow(host, shard);
    return status;
}

enum status host_transfer(struct shard_host *host, struct moment now, uint64_t shard_id,
                          uint64_t replica_id)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard == NULL) {
        return STATUS_EPOCH_CHANGED;
    }
    enum status status = replica_transfer(shard->replica, now, replica_id);
    host_follow(host, shard);
    return status;
}

void host_abandon(struct shard_host *host)
{
    host->reads.stopped = true;
    for (size_t i = 0; i < host->shard_count; i++) {
        if (!replica_is_single(host->shards[i]->replica)) {
            replica_abandon(host->shards[i]->replica);
            host_harvest(host, host->shards[i]);
        }
    }
}

bool host_ready(const struct shard_host *host)
{
    return !list_empty(&host->active);
}

size_t host_ready_bytes(const struct shard_host *host)
{
    size_t bytes = 0;
    for (const struct list *link = host->active.next; link != &host->active;
         link = link->next) {
        const struct host_shard *shard = LIST_ENTRY(link, struct host_shard, active);
        bytes += replica_waiting_bytes(shard->replica);
    }
    return bytes;
}

size_t host_in_flight_bytes(const struct shard_host *host)
{
    size_t bytes = 0;
    for (size_t i = 0; i < host->batch_count; i++) {
        bytes +=
            host->batches[(host->batch_first + i) % HOST_BATCHES_IN_FLIGHT_MAX].bytes;
    }
    return bytes;
}

size_t host_batches_in_flight(const struct shard_host *host)
{
    return host->batch_count;
}

uint64_t host_next_due_us(const struct shard_host *host, struct moment now)
{
    uint64_t due_us = now.monotonic_us + REPLICA_TICK_IDLE_US;
    if (host_applies(host)) {
        return now.monotonic_us;
    }
    uint64_t quiet_us = host_quiet_due_us(host);
    due_us = quiet_us < due_us ? quiet_us : due_us;
    uint64_t reads_us = host_reads_due_us(host);
    due_us = reads_us < due_us ? reads_us : due_us;
    struct heap_node *node = heap_peek(&host->ticks);
    if (node != NULL) {
        const struct host_shard *shard = CONTAINER_OF(node, struct host_shard, tick);
        due_us = shard->next_tick_us < due_us ? shard->next_tick_us : due_us;
    }
    if (!list_empty(&host->dirty) && !host->state_on_its_way) {
        uint64_t state_us =
            host->state_urgent ? now.monotonic_us : host_state_due_us(host);
        due_us = state_us < due_us ? state_us : due_us;
    }
    return due_us;
}

size_t host_busy(const struct shard_host *host)
{
    return host->call_count + host->batch_count + host->state_on_its_way +
           !list_empty(&host->dirty) + !list_empty(&host->active);
}
