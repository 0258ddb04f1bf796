/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replicas of one loop and the calls that wait for them. Pull style, without thread,
 * clock or libuv: the runtime drives it from a loop, tests from a for-loop:
 *
 *     host_submit(call)...                 calls come in
 *     host_turn(now, log_batch)            ONE batch with the entries of all ready replicas
 *     host_batch_written                   that batch is durable
 *     host_apply(now)                      ONE entry of it: apply, answer
 *     host_state_turn(now, store_batch)    ONE batch with the changed state of all
 *     host_state_written(now)              it is in the store
 *     host_receive(now, message)           what a replica elsewhere says
 *     host_take_message                    what is to be told elsewhere, after any of these
 *     host_take_parcel                     what shards tell other shards, likewise
 *     host_finish                          runs `done` of what has ended
 *
 * Several log batches may be on their way (host_turn again before host_batch_written);
 * they are written, and reported, in the order they were made. At most one state batch is
 * on its way.
 *
 * Owner: one thread. Nothing calls back but shard_call.done, and that only from
 * host_finish.
 */
#ifndef SOUK_SERVER_HOST_SHARD_HOST_H
#define SOUK_SERVER_HOST_SHARD_HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "server/host/shard_call.h"
#include "shard/base/clock.h"
#include "shard/base/setting.h"
#include "shard/base/status.h"
#include "shard/recommend/trending.h"
#include "shard/replica/replica.h"
#include "shard/storage/log_batch.h"
#include "shard/storage/store.h"

enum {
    HOST_BATCHES_IN_FLIGHT_MAX = 4,
    /* Bytes above which no further replica joins a batch; it comes into the next one. */
    HOST_LOG_BATCH_BYTES_MAX = 16 << 20,
    HOST_STATE_BATCH_BYTES_MAX = 32 << 20,
    /* Changed bytes above which state is flushed before flush_interval_ms is over. */
    HOST_DIRTY_BYTES_MAX = 12 << 20,
};

struct shard_host;

struct shard_host *host_new(const struct settings *settings);
/* Frees it and its replicas; calls inside are dropped, so finish them before. Accepts
 * NULL. */
void host_free(struct shard_host *host);
/* The replica becomes the host's. ALREADY_EXISTS for a second one of a shard. */
MUST_USE enum status host_add(struct shard_host *host, struct replica **replica);
/*
 * The replica takes part in nothing any more: what waits for it ends as replica_abandon
 * says, and its shard is not here. It is closed, by a later host_turn, once no batch on its
 * way and no search holds on to it; host_retiring tells until then.
 */
void host_retire(struct shard_host *host, uint64_t shard_id);
/* The same, but when it is no longer retiring, the caller has it to close. Freeing a large shard
 * takes long, and another thread can do that. */
void host_retire_into(struct shard_host *host, uint64_t shard_id,
                      struct replica **out_replica);
bool host_retiring(const struct shard_host *host, uint64_t shard_id);
/* Whether it has many replicas and nearly all are quiet, so that sweeps over them can be rarer. */
bool host_is_quiet(const struct shard_host *host);
/* Whether a replica has applied something, or gained or lost the lead, since the last call. */
bool host_take_moved(struct shard_host *host);
size_t host_replica_count(const struct shard_host *host);
/* Borrowed; NULL when it is not here. */
struct replica *host_replica(const struct shard_host *host, uint64_t shard_id);
struct replica *host_replica_at(const struct shard_host *host, size_t index);

/* Takes the call; it ends through host_finish, also when it is refused: as replica_propose
 * says, EPOCH_CHANGED when the shard is not here, OVERLOADED when more than
 * proposal_queue_max_bytes wait. */
void host_submit(struct shard_host *host, struct moment now, struct shard_call *call);
/* For all replicas: see replica_pressure. */
void host_set_pressure(struct shard_host *host, struct replica_pressure pressure);

/*
 * Ticks the replicas that are due and collects all that are ready into `batch` (emptied
 * first). True when there is something to write; then host_batch_written has to follow.
 * False, and nothing is collected, while HOST_BATCHES_IN_FLIGHT_MAX are on their way.
 */
bool host_turn(struct shard_host *host, struct moment now, struct log_batch *batch);
/*
 * Between replicas of a shard on different nodes. Taken after host_turn,
 * host_apply, host_receive or a state batch; the bytes are valid until the next
 * call. A message may be lost, repeated or late; one that is damaged or for a replica that
 * is not here is dropped and counted.
 */
struct host_message {
    uint64_t shard_id;
    uint64_t from_replica_id;
    uint64_t to_replica_id;
    uint64_t to_node_id;    /* out only: where to, if to_replica_id is 0 (read_index.h) */
    enum replica_mail mail; /* out only */
    struct slice bytes;
};
MUST_USE bool host_take_message(struct shard_host *host,
                                struct host_message *out_message);
void host_receive(struct shard_host *host, struct moment now,
                  const struct host_message *message);

/*
 * What a shard here tells another shard of its table, wherever that is: a command to be
 * proposed there (as a shard_call whose outcome nobody reads), at whoever owns the key.
 * Ask after host_turn and host_apply; host_next_due_us says when it is due.
 */
struct host_parcel {
    struct replica_parcel parcel; /* valid until the next call to the host */
};
MUST_USE bool host_take_parcel(struct shard_host *host, struct moment now,
                               uint32_t cluster_level, struct host_parcel *out_parcel);

/* As replica_change_members, replica_transfer; EPOCH_CHANGED when the shard is not here. */
MUST_USE enum status host_change_members(struct shard_host *host, struct moment now,
                                         uint64_t shard_id,
                                         const struct raft_change *change);
MUST_USE enum status host_transfer(struct shard_host *host, struct moment now,
                                   uint64_t shard_id, uint64_t replica_id);
/* replica_abandon of all that have other members. */
void host_abandon(struct shard_host *host);

/* Not OK: a replica here has stopped for good (replica_failed); the first that did. */
enum status host_failed(const struct shard_host *host);

/* The oldest batch on its way is durable: host_apply has to follow until nothing is left. */
void host_batch_written(struct shard_host *host);
/*
 * Applies one entry, or what else a replica wrote at once, of what is durable, and makes
 * its answers. Between two of them anything may be asked of the host, so that a question
 * need not wait for all writes. VERSION, CHECKSUM: a replica must not go on, and so must
 * not the process (replica_written).
 */
MUST_USE enum status host_apply(struct shard_host *host, struct moment now);
bool host_applies(const struct shard_host *host); /* is anything left of it? */
/* Is something ready that host_turn would collect? */
bool host_ready(const struct shard_host *host);
/* Bytes of commands ready to be collected, and of those on their way. */
size_t host_ready_bytes(const struct shard_host *host);
size_t host_in_flight_bytes(const struct shard_host *host);
size_t host_batches_in_flight(const struct shard_host *host);

/*
 * True when state is due (flush_interval_ms since the first change, HOST_DIRTY_BYTES_MAX,
 * or a snapshot that waits for it) and none is on its way: `batch` (emptied first) holds it, and
 * host_state_written has to follow. `force` flushes whatever has changed.
 */
bool host_state_turn(struct shard_host *host, struct moment now, bool force,
                     struct store_batch *batch);
void host_state_written(struct shard_host *host);
/* After host_state_written: a replica for replica_load_run; NULL when there is no more. */
struct replica *host_take_load(struct shard_host *host);
/* replica_load_run has returned. */
void host_loaded(struct shard_host *host, struct moment now, uint64_t shard_id,
                 uint64_t loaded_replica_id);
/* From the apply writer: what would survive a crash (replica_persisted_index). */
void host_state_persisted(struct shard_host *host, uint64_t shard_id, uint64_t index);

/* Changed bytes that are not in a state batch yet, about. */
uint64_t host_dirty_bytes(const struct shard_host *host);

/* Monotonic time at which host_turn or host_state_turn should be called at the latest. */
uint64_t host_next_due_us(const struct shard_host *host, struct moment now);

/*
 * The degree tables of this thread, one per vector: sums over all shards of the node, not
 * only over those here. The hosts of a node share the counts, and whoever drives
 * them tells each host the news of its own shards.
 */
struct host_news {
    enum recommend_degrees kind;
    uint64_t shard_id;
    struct degree_delta delta; /* the taker's: degree_delta_close */
};
/* The next changed degrees of a shard (replica_take_degrees); false when there are no
 * more. Before host_finish, so that who got an answer finds them counted. */
MUST_USE bool host_take_degrees(struct shard_host *host, struct host_news *out_news);
/* Adds the news of a shard, here or elsewhere; in the order in which they were taken. */
void host_tell_degrees(struct shard_host *host, const struct host_news *news);
/* Replaces the tables of a host that has no replica yet. */
void host_share_degrees(struct shard_host *host, struct shard_host *with);
/* The next changed SKUs of a shard; false when there are none. Call it before host_take_degrees. */
MUST_USE bool host_take_products(struct shard_host *host, uint64_t *out_shard_id,
                                 struct product_records *out_records);
/* replica_pool of one replica that has such work. Its degrees may then have changed. */
uint64_t host_pool(struct shard_host *host, uint64_t now_us, bool *out_worked);
/* While held, a new replica's degrees are not taken: the tables have another source. */
void host_hold_degrees(struct shard_host *host, uint64_t shard_id, bool held);
/* Borrowed, and for the host's thread only. */
struct degree_table *host_degrees(struct shard_host *host, enum recommend_degrees kind);
/* What rises in them; as host_degrees. */
struct trending *host_trending(struct shard_host *host);

/* From now on, bulk reads (replica_query_is_bulk) are served by host_serve_paced alone, and
 * long ones leave a job. */
void host_pace_reads(struct shard_host *host);
bool host_has_paced(const struct shard_host *host);
/* Serves one of them; the shards take turns. False: none is ready. */
bool host_serve_paced(struct shard_host *host, struct moment now);
/* A read whose rest is too long for this thread (read_job.h); NULL: there is none. Any thread runs
 * it, and this one ends it. */
struct shard_call *host_take_job(struct shard_host *host);
void host_run_job(struct moment now, struct shard_call *call);
void host_end_job(struct shard_host *host, struct moment now, struct shard_call *call);

/* Runs `done` of every call that has ended; returns what they weighed (shard_call_bytes),
 * 0 when there was none. */
size_t host_finish(struct shard_host *host);
/* Calls inside, batches on their way, state not yet written: 0 when it is at rest. */
size_t host_busy(const struct shard_host *host);

/* Feeds yield to checkouts for a while after one was applied (replica_backlog.h). Takes the end of that time
 * from other loops, and returns the later of it and this host's. */
uint64_t host_share_checkouts(struct shard_host *host, uint64_t until_us);

/* From now on, `take` gets the state of each retired replica, and calls replica_free_machine. */
typedef void host_machine_taker(void *context, struct machine *machine);
void host_free_elsewhere(struct shard_host *host, host_machine_taker *take,
                         void *context);

#endif
