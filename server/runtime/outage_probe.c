/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/outage_probe.h"

#include <stdlib.h>

#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

enum {
    PROBE_DEADLINE_US = 1000 * 1000,
    PROBE_INTERVAL_US = 1000 * 1000,
    PROBE_SPLIT_US = 3 * 1000 * 1000, /* outlasts the next probe, or an election */
};

struct probe_call {
    struct shard_call call;
    struct runtime_place *place;
    struct replica_answer answer;
    struct arena arena;
};

static void probe_note(struct runtime_place *place, enum status status, uint64_t begin_us,
                       uint64_t now_us)
{
    struct call_outage *outage = &place->probe.outage;
    bool was_known = outage->known;
    call_outage_note(outage, status, begin_us, now_us, runtime_trust_us(place));
    place->probe.suspected = false;
    if (status == STATUS_OK) {
        atomic_store_explicit(&place->probe.split_until_us, 0, memory_order_relaxed);
    }
    if (outage->known != was_known) {
        atomic_store(&place->probe.down, outage->known);
        atomic_fetch_add(&place->loop->runtime->shards_down, outage->known ? 1 : -1);
        log_event(LOG_WARN,
                  outage->known ? "a shard has no quorum" : "a shard has a quorum again",
                  LOG_U64("shard", place->shard_id));
    }
}

void outage_probe_note_split(struct runtime_place *place, uint64_t now_us)
{
    probe_note(place, STATUS_SHARD_MOVING, now_us, now_us);
    atomic_store(&place->probe.split_until_us, now_us + PROBE_SPLIT_US);
}

bool outage_probe_awaits_split(const struct runtime_place *place, uint64_t now_us)
{
    return now_us < atomic_load(&place->probe.split_until_us);
}

static void probe_done(struct shard_call *call)
{
    struct probe_call *probe = CONTAINER_OF(call, struct probe_call, call);
    if (call->status != STATUS_DRAINING && call->status != STATUS_OVERLOADED) {
        probe_note(probe->place, call->status, call->deadline_us - PROBE_DEADLINE_US,
                   system_clock_monotonic_us());
    }
    probe->place->probe.call = NULL;
    arena_close(&probe->arena);
    free(probe);
}

static void probe_send(struct runtime_place *place, uint64_t now_us)
{
    static const struct replica_query members = {.kind = REPLICA_QUERY_MEMBERS};
    struct probe_call *probe = memory_zalloc(sizeof *probe);
    probe->place = place;
    arena_init(&probe->arena, NULL, 0, 0);
    shard_call_init_read(&probe->call, place->shard_id, &members, &probe->answer);
    probe->call.arena = &probe->arena;
    probe->call.deadline_us = now_us + PROBE_DEADLINE_US;
    probe->call.done = probe_done;
    place->probe.call = &probe->call;
    enum status status = runtime_submit(place->loop->runtime, &probe->call);
    if (status != STATUS_OK) {
        probe->call.status = status;
        probe_done(&probe->call);
    }
}

static bool holder_is_disconnected(const struct runtime_place *place)
{
    const struct runtime_network *network = place->loop->network;
    uint64_t first = network->holder(network->context, place->shard_id, 0, 0),
             holder = first;
    for (uint32_t i = 1; holder != 0 && i <= RAFT_MEMBERS_MAX; i++) {
        if (!network->connected(network->context, holder)) {
            return true;
        }
        holder = network->holder(network->context, place->shard_id, 0, i);
        holder = holder != first ? holder : 0;
    }
    return false;
}

void outage_probe_tend(struct runtime_place *place, uint64_t now_us)
{
    struct outage_probe *probe = &place->probe;
    bool failing = probe->outage.since_us != 0;
    if (place->loop->network == NULL || place->follows || place->closed) {
        probe_note(place, STATUS_OK, now_us, now_us);
    } else if (probe->call == NULL && (failing || now_us >= probe->next_us)) {
        probe->next_us = now_us + PROBE_INTERVAL_US;
        if (failing || probe->suspected || place->stopped_index != 0 ||
            host_replica(place->loop->host, place->shard_id) != NULL ||
            outage_probe_awaits_split(place, now_us) || holder_is_disconnected(place)) {
            probe_send(place, now_us);
        }
    }
}

void outage_probe_learn(struct runtime_place *place, const struct shard_call *call,
                        bool answered, uint64_t now_us)
{
    struct outage_probe *probe = &place->probe;
    if (!answered) {
        probe->suspected = true;
        probe->outage.silent |= call == probe->call;
    } else if (call->status == STATUS_OK && call->kind == SHARD_CALL_PROPOSE) {
        probe_note(place, STATUS_OK, now_us, now_us); /* it is only slow */
    } else if (call->status == STATUS_EPOCH_CHANGED ||
               (call->status == STATUS_SHARD_MOVING && call == probe->call)) {
        outage_probe_note_split(place,
                                now_us); /* that node is in another stage of a split */
    }
}

bool outage_probe_refuses(const struct runtime_place *place,
                          const struct shard_call *call)
{
    const struct outage_probe *probe = &place->probe;
    if (!probe->outage.known || !probe->outage.silent || call == probe->call ||
        call->at_node != 0 || call->travel.from_elsewhere) {
        return false;
    }
    const struct replica *replica = host_replica(place->loop->host, place->shard_id);
    if (replica != NULL && replica_standing(replica) == REPLICA_IN_TOUCH) {
        return false;
    }
    /* A replica here may serve the other reads by itself. */
    return replica == NULL || call->kind == SHARD_CALL_PROPOSE ||
           (call->fresh.since_us != 0 && call->fresh.staleness_us == 0);
}

bool runtime_shard_is_down(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL &&
           atomic_load_explicit(&place->probe.down, memory_order_relaxed);
}

bool runtime_has_outage(const struct runtime *runtime)
{
    return atomic_load_explicit(&runtime->shards_down, memory_order_relaxed) > 0;
}
