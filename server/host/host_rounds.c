/* SPDX-License-Identifier: Apache-2.0 */
/* The ReadIndex rounds of follower reads (host_reads.h), and their messages. */
#include <stdlib.h>

#include "server/host/host_reads_private.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    ROUNDS_MAIL_BYTES_MAX = 4 << 20, /* that nobody took; more is dropped */
    /* The chosen holders get so much, plus a multiple of a typical round, to respond. */
    ROUNDS_WIDEN_LEAST_US = 1000,
    ROUNDS_WIDEN_FACTOR = 3,
    ROUNDS_SMOOTHING = 16,
};

/* --- Shards ---------------------------------------------------------------------------- */

void host_reads_init(struct host_reads *reads)
{
    map_init(&reads->by_id);
    list_init(&reads->all);
    list_init(&reads->busy);
    buffer_init(&reads->mail);
    buffer_init(&reads->message);
}

void host_reads_close(struct host_reads *reads)
{
    struct list *link;
    while ((link = list_pop(&reads->all)) != NULL) {
        struct read_shard *shard = LIST_ENTRY(link, struct read_shard, all);
        free(shard->holders);
        free(shard);
    }
    map_close(&reads->by_id);
    buffer_close(&reads->mail);
    buffer_close(&reads->message);
}

void host_start_reads(struct shard_host *host, uint64_t node_id, uint64_t seed)
{
    host->reads.node_id = node_id;
    host->reads.round = host->reads.first_round = (hash_mix(seed) >> 2) + 1;
}

static bool rounds_shard_equal(const struct map_node *node, const void *key)
{
    return CONTAINER_OF(node, struct read_shard, node)->shard_id ==
           *(const uint64_t *)key;
}

struct read_shard *reads_find(const struct shard_host *host, uint64_t shard_id)
{
    struct map_node *node =
        map_find(&host->reads.by_id, hash_mix(shard_id), rounds_shard_equal, &shard_id);
    return node != NULL ? CONTAINER_OF(node, struct read_shard, node) : NULL;
}

void reads_wake(struct shard_host *host, struct read_shard *shard)
{
    if (list_empty(&shard->busy)) {
        list_append(&host->reads.busy, &shard->busy);
    }
}

struct read_holder *reads_holder(const struct read_shard *shard, uint64_t node_id)
{
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        if (shard->holders[i].node_id == node_id) {
            return &shard->holders[i];
        }
    }
    return NULL;
}

bool reads_holder_is_prompt(const struct read_holder *holder, struct moment now)
{
    return !holder->slow && (holder->probe_round == 0 ||
                             now.monotonic_us < holder->probe_us + READS_PATIENCE_US);
}

void host_set_holders(struct shard_host *host, const struct read_holders *holders)
{
    struct read_shard *shard = reads_find(host, holders->shard_id);
    uint32_t count = holders->count > 1 ? holders->count : 0;
    ASSERT(host->reads.node_id != 0);
    if (shard == NULL && count == 0) {
        return;
    }
    if (shard == NULL) {
        shard = memory_zalloc(sizeof *shard);
        shard->shard_id = holders->shard_id;
        list_init(&shard->busy);
        list_init(&shard->unconfirmed);
        list_init(&shard->unapplied);
        list_append(&host->reads.all, &shard->all);
        map_insert(&host->reads.by_id, &shard->node, hash_mix(shard->shard_id));
    }
    struct read_holder *fresh = memory_zalloc((count + 1) * sizeof *fresh);
    for (uint32_t i = 0; i < count; i++) {
        const struct read_holder *known = reads_holder(shard, holders->node_ids[i]);
        fresh[i] = known != NULL ? *known
                                 : (struct read_holder){.node_id = holders->node_ids[i]};
        fresh[i].reader = i < holders->reader_count;
    }
    free(shard->holders);
    shard->holders = fresh;
    shard->holder_count = count;
    host->reads.majority_chosen = false;
}

/* --- Messages -------------------------------------------------------------------------- */

static void rounds_post(struct host_reads *reads, uint64_t shard_id,
                        const struct read_message *message)
{
    if (reads->mail_taken == reads->mail.size) {
        buffer_clear(&reads->mail);
        reads->mail_taken = 0;
    }
    if (reads->mail.size > ROUNDS_MAIL_BYTES_MAX) {
        return;
    }
    buffer_clear(&reads->message);
    read_message_encode(message, &reads->message);
    encode_varint(&reads->mail, shard_id);
    encode_varint(&reads->mail, message->kind == READ_REQUEST ? message->asked_node_id
                                                              : message->asking_node_id);
    encode_bytes(&reads->mail, buffer_slice(&reads->message));
}

bool host_reads_take_message(struct host_reads *reads, struct host_message *out_message)
{
    struct reader reader;
    if (reads->mail_taken == reads->mail.size) {
        return false;
    }
    reader_init(&reader, slice_of(reads->mail.data + reads->mail_taken,
                                  reads->mail.size - reads->mail_taken));
    *out_message = (struct host_message){.mail = REPLICA_MAIL_CONTROL};
    out_message->shard_id = read_varint(&reader);
    out_message->to_node_id = read_varint(&reader);
    out_message->bytes = read_bytes(&reader);
    reads->mail_taken = reads->mail.size - reader_left(&reader);
    return true;
}

/* --- Rounds ---------------------------------------------------------------------------- */

static uint64_t rounds_timeout_us(const struct shard_host *host)
{
    return (uint64_t)host->settings->raft_tick_ms * MILLISECOND_US * REPLICA_SILENT_TICKS;
}

static void rounds_note(struct read_shard *shard, struct read_holder *holder,
                        const struct read_message *response, struct moment now)
{
    holder->round = response->round;
    holder->position = response->position;
    if (holder->probe_round != 0 && response->round >= holder->probe_round) {
        holder->slow = now.monotonic_us > holder->probe_us + READS_PATIENCE_US;
        holder->probe_round = 0;
    }
    if (holder->position.leads) {
        shard->leader_node_id = holder->node_id;
    } else if (shard->leader_node_id == holder->node_id) {
        shard->leader_node_id = 0;
    }
}

/* Asks the holders that this round has not asked yet: all of them, or only the chosen ones. */
static void rounds_ask(struct shard_host *host, struct read_shard *shard,
                       struct moment now, bool all)
{
    struct host_reads *reads = &host->reads;
    uint64_t wait_us = ROUNDS_WIDEN_LEAST_US + ROUNDS_WIDEN_FACTOR * reads->typical_us;
    shard->widen_us = 0;
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        struct read_holder *holder = &shard->holders[i];
        struct read_message message = {.kind = READ_REQUEST,
                                       .asking_node_id = reads->node_id,
                                       .asked_node_id = holder->node_id,
                                       .round = shard->newest.round};
        if (holder->asked == message.round) {
            continue;
        }
        if (!all && !holder->chosen) {
            shard->widen_us = now.monotonic_us +
                              (wait_us < READS_PATIENCE_US ? wait_us : READS_PATIENCE_US);
            continue;
        }
        holder->asked = message.round;
        if (holder->node_id == reads->node_id) {
            replica_position(host_replica(host, shard->shard_id), now, &message.position);
            rounds_note(shard, holder, &message, now);
            continue;
        }
        rounds_post(reads, shard->shard_id, &message);
        if (holder->probe_round == 0) {
            holder->probe_round = message.round;
            holder->probe_us = now.monotonic_us;
        }
    }
}

static void rounds_widen(struct shard_host *host, struct read_shard *shard,
                         struct moment now)
{
    shard->ask_all_until_us = now.monotonic_us + READS_ASK_ALL_US;
    shard->begun_us = 0; /* its time says nothing about the fastest majority */
    rounds_ask(host, shard, now, true);
}

static void rounds_confirm(struct shard_host *host, struct read_shard *shard,
                           struct moment now)
{
    struct host_reads *reads = &host->reads;
    if (shard->widen_us == 0 && shard->begun_us != 0) {
        reads->typical_us = (reads->typical_us * (ROUNDS_SMOOTHING - 1) +
                             now.monotonic_us - shard->begun_us) /
                            ROUNDS_SMOOTHING;
    }
    if (shard->newest.at.index != shard->confirmed.at.index) {
        shard->ask_all_until_us = now.monotonic_us + READS_ASK_ALL_US;
    }
    if (replica_readable_index(host_replica(host, shard->shard_id)) >=
        shard->confirmed.at.index) {
        shard->applied = shard->confirmed;
    }
    shard->confirmed = shard->newest;
    shard->asking = shard->failing = false;
}

static void rounds_judge(struct shard_host *host, struct read_shard *shard,
                         struct moment now)
{
    const struct replica_position *heard[DIRECTORY_NODES_MAX];
    uint32_t count = 0, responses = 0, asked = 0;
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        const struct read_holder *holder = &shard->holders[i];
        asked += holder->asked == shard->newest.round;
        responses += holder->round == shard->newest.round;
        if (holder->round == shard->newest.round && holder->position.replica_id != 0) {
            heard[count++] = &holder->position;
        }
    }
    if (count > 0 && read_index_of(heard, count, &shard->newest.at)) {
        rounds_confirm(host, shard, now);
    } else if (responses == shard->holder_count) {
        shard->asking = false;
        shard->failing = true;
    } else if (responses == asked) {
        rounds_widen(host, shard, now);
    }
}

void host_reads_receive(struct shard_host *host, struct moment now,
                        const struct host_message *received)
{
    struct read_message message;
    if (read_message_decode(received->bytes, &message) != STATUS_OK) {
        metric_add(METRIC_PEER_MESSAGES_DROPPED, 1);
        return;
    }
    if (message.kind == READ_REQUEST) {
        message.kind = READ_RESPONSE;
        replica_position(host_replica(host, received->shard_id), now, &message.position);
        rounds_post(&host->reads, received->shard_id, &message);
        return;
    }
    struct read_shard *shard = reads_find(host, received->shard_id);
    struct read_holder *holder =
        shard != NULL ? reads_holder(shard, message.asked_node_id) : NULL;
    if (holder == NULL || message.round <= host->reads.first_round ||
        message.round <= holder->round || message.round > shard->newest.round) {
        return;
    }
    rounds_note(shard, holder, &message, now);
    if (shard->asking) {
        rounds_judge(host, shard, now);
    }
}

static bool rounds_asks_all(const struct read_shard *shard, struct moment now)
{
    bool all = shard->failing || now.monotonic_us < shard->ask_all_until_us ||
               now.monotonic_us >= shard->survey_us;
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        all = all || (shard->holders[i].chosen &&
                      !reads_holder_is_prompt(&shard->holders[i], now));
    }
    return all;
}

static void rounds_begin(struct shard_host *host, struct read_shard *shard,
                         struct moment now)
{
    struct host_reads *reads = &host->reads;
    /* `now` is older than the requests that arrived during this turn, and they are here already. */
    shard->newest = (struct read_proof){.round = reads->round,
                                        .covers_us = shard->wanted_us >= now.monotonic_us
                                                         ? shard->wanted_us
                                                         : now.monotonic_us - 1,
                                        .wall_ms = now.wall_ms};
    shard->wanted_us = 0;
    shard->asking = true;
    shard->begun_us = now.monotonic_us;
    if (!reads->majority_chosen) {
        reads_choose_majority(reads);
        reads->majority_chosen = true;
    }
    bool all = rounds_asks_all(shard, now);
    if (all) {
        shard->survey_us = now.monotonic_us + READS_SURVEY_US;
    }
    rounds_ask(host, shard, now, all);
    rounds_judge(host, shard, now);
}

void reads_want_round(struct shard_host *host, struct read_shard *shard,
                      uint64_t since_us, uint64_t slack_us)
{
    const struct read_proof *proof = shard->asking ? &shard->newest : &shard->confirmed;
    if (proof->round == 0 || proof->covers_us + slack_us < since_us) {
        shard->wanted_us = since_us > shard->wanted_us ? since_us : shard->wanted_us;
        reads_wake(host, shard);
    }
}

void host_prepare_reads(struct shard_host *host, uint64_t since_us)
{
    host->reads.wanted_us =
        since_us > host->reads.wanted_us ? since_us : host->reads.wanted_us;
}

static void rounds_want_all(struct shard_host *host, uint64_t since_us, uint64_t slack_us)
{
    for (struct list *link = host->reads.all.next; link != &host->reads.all;
         link = link->next) {
        struct read_shard *shard = LIST_ENTRY(link, struct read_shard, all);
        if (shard->holder_count > 0) {
            reads_want_round(host, shard, since_us, slack_us);
        }
    }
}

/* True: a round is in flight that is expected to succeed. */
static bool rounds_expire(struct shard_host *host, struct moment now)
{
    bool awaited = false;
    for (struct list *link = host->reads.busy.next; link != &host->reads.busy;
         link = link->next) {
        struct read_shard *shard = LIST_ENTRY(link, struct read_shard, busy);
        if (host->reads.stopped ||
            (shard->asking &&
             now.monotonic_us >= shard->newest.covers_us + rounds_timeout_us(host))) {
            shard->asking = false;
            shard->failing = true;
        }
        if (shard->asking && shard->widen_us != 0 &&
            now.monotonic_us >= shard->widen_us) {
            rounds_widen(host, shard, now);
        }
        awaited = awaited || (shard->asking && !shard->failing);
    }
    return awaited;
}

void host_advance_reads(struct shard_host *host, struct moment now)
{
    struct host_reads *reads = &host->reads;
    if (reads->wanted_us != 0) {
        rounds_want_all(host, reads->wanted_us, 0);
        reads->wanted_us = 0;
    }
    if (now.monotonic_us >= reads->refresh_us && !list_empty(&reads->all)) {
        rounds_want_all(host, now.monotonic_us - 1, READS_REFRESH_US / 2);
        reads->refresh_us =
            now.monotonic_us +
            (host_is_quiet(host) ? READS_REFRESH_QUIET_US : READS_REFRESH_US);
    }
    bool may_begin = !rounds_expire(host, now) ||
                     now.monotonic_us >= reads->begun_us + READS_GATHER_US;
    bool begun = false;
    for (struct list *link = reads->busy.next, *next; link != &reads->busy; link = next) {
        struct read_shard *shard = LIST_ENTRY(link, struct read_shard, busy);
        next = link->next;
        shard->wanted_us = reads->stopped ? 0 : shard->wanted_us;
        if (may_begin && shard->wanted_us != 0 && !shard->asking) {
            reads->round += !begun;
            begun = true;
            rounds_begin(host, shard, now);
        }
        reads_route_confirmed(host, shard, now);
        if (!shard->asking && shard->wanted_us == 0 && list_empty(&shard->unconfirmed) &&
            list_empty(&shard->unapplied)) {
            list_remove(link);
        }
    }
    if (begun) {
        reads->begun_us = now.monotonic_us;
        metric_add(METRIC_READ_ROUNDS, 1);
    }
}

uint64_t host_reads_due_us(const struct shard_host *host)
{
    const struct host_reads *reads = &host->reads;
    uint64_t due_us = list_empty(&reads->all) ? UINT64_MAX : reads->refresh_us;
    for (const struct list *link = reads->busy.next; link != &reads->busy;
         link = link->next) {
        const struct read_shard *shard = LIST_ENTRY(link, struct read_shard, busy);
        uint64_t shard_us = reads_calls_due_us(host, shard), round_us = UINT64_MAX;
        if (shard->asking) {
            round_us = shard->widen_us != 0
                           ? shard->widen_us
                           : shard->newest.covers_us + rounds_timeout_us(host);
        } else if (shard->wanted_us != 0) {
            round_us = reads->begun_us + READS_GATHER_US;
        }
        shard_us = round_us < shard_us ? round_us : shard_us;
        due_us = shard_us < due_us ? shard_us : due_us;
    }
    return due_us;
}
