/* SPDX-License-Identifier: Apache-2.0 */
/*
 * WatchTriggers. A watch has a part for each range of customers, and polls the leader of each.
 * A page that the stream has no room for is dropped and read again later, so nothing waits here
 * that an erasure would have to find.
 *
 * A token names ranges by their first hash. When a shard splits, so does its part, and both go on
 * from the same position (shard/customer/outbox.h). A token from a node that knows of a split
 * before this one does no harm: by then the parent refuses reads.
 */
#include "proto/souk/v1/trigger.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/convert/reply_trigger.h"
#include "server/service/price/codes.h"
#include "server/service/watch/watch_private.h"

/* In a part's position, shard_id is the range's first hash >> PART_SHIFT, and sub is the Unix second
 * up to which all was delivered, or 0. */
enum {
    PARTS_MAX = SHARD_MAP_VIRTUAL_BUCKETS,
    PART_SHIFT = 58,
    POLL_US = 200 * 1000,
    CALL_DEADLINE_US = 2 * 1000 * 1000,
    FAILING_MAX_US = 15 * 1000 * 1000, /* outlasts an election or a split */
};

static bool triggers_have_part(const struct watch *watch, uint64_t bucket)
{
    for (unsigned p = 0; p < watch->part_count; p++) {
        if (watch->parts[p]->next.shard_id == bucket) {
            return true;
        }
    }
    return false;
}

static void triggers_ask(struct watch_part *part)
{
    struct shard_request *request = &part->request;
    const struct shard_range *range =
        shard_map_owner(shard_map_newest(part->watch->service->map), SHARD_MAP_CUSTOMER,
                        part->next.shard_id << PART_SHIFT);
    struct ledger_position rest = part->next;
    rest.shard_id = range->end >> PART_SHIFT;
    if (!triggers_have_part(part->watch, rest.shard_id)) {
        watch_part_fork(part, rest);
    }
    request->to = to_shard(range->shard_id);
    request->deadline_us = service_now().monotonic_us + CALL_DEADLINE_US;
    request->status = QUERY_PACK(
        TRIGGER_FEED, request->arena, &request->query,
        &(struct trigger_feed_query){.from = part->phase == WATCH_TAIL ? WATCH_FROM_END
                                                                       : part->next.index,
                                     .include_holdout = part->watch->include_holdout});
}

static enum status triggers_check_token(const struct watch_part *part, uint64_t end,
                                        struct problem *problem)
{
    int64_t through_ms = (int64_t)part->next.sub * 1000;
    if (part->next.index > end) {
        return problem_set(problem, STATUS_BAD_TOKEN, "resume_token",
                           "the token is ahead of this cluster; start without one");
    }
    if (through_ms > 0 &&
        through_ms <= part->request.call.stamp.log_time_ms - TRIGGER_KEEP_MS) {
        part->watch->parts_unready++; /* there is no token to go on from */
        return problem_set(
            problem, STATUS_RESUME_POINT_COMPACTED, "resume_token",
            "triggers are kept for 30 days; start without a token to get those");
    }
    return STATUS_OK;
}

static bool triggers_read(struct watch_part *part, struct watch_step *out,
                          struct problem *problem)
{
    struct trigger_feed_page *page = part->page = arena_alloc(&part->arena, sizeof *page);
    uint64_t end = (part->request.call.stamp.log_index + 1) << TRIGGER_POSITION_SHIFT;
    struct moment now = service_now();
    enum status status = part->request.status;
    if (status == STATUS_OK) {
        status =
            QUERY_UNPACK(TRIGGER_FEED, part->request.answer.response, &part->arena, page);
    }
    if (status != STATUS_OK) {
        part->failing_us = part->failing_us != 0 ? part->failing_us : now.monotonic_us;
        if (status == STATUS_DRAINING ||
            now.monotonic_us - part->failing_us >= FAILING_MAX_US) {
            check_failed(problem, "", status);
        }
        return false;
    }
    if (part->resumed && triggers_check_token(part, end, problem) != STATUS_OK) {
        return false;
    }
    part->resumed = false;
    part->failing_us = 0;
    out->more = page->next != 0;
    out->next = (struct ledger_position){
        part->next.shard_id, out->more ? page->next : end,
        (uint32_t)((out->more ? page->next_ms : now.wall_ms) / 1000)};
    return true;
}

static enum status triggers_send(struct watch *watch,
                                 const struct trigger_feed_page *page,
                                 struct arena *arena)
{
    Souk__V1__WatchTriggersResponse response = SOUK__V1__WATCH_TRIGGERS_RESPONSE__INIT;
    struct reply reply = {.arena = arena};
    if (watch->finished) {
        return STATUS_CANCELLED;
    }
    response.triggers = reply_triggers(&reply, page);
    response.n_triggers = page->count;
    codes_attach(watch->edge.service, page, &reply, response.triggers);
    return watch_send(watch, &response.base, &response.resume_token, NULL);
}

/* The first message is sent even if it is empty, to give the watcher a token. */
static enum status triggers_send_changes(struct watch *watch, struct watch_part *part)
{
    const struct trigger_feed_page *page = part->page;
    return page->count > 0 || !watch->sent ? triggers_send(watch, page, &part->arena)
                                           : STATUS_OK;
}

static enum status triggers_send_heartbeat(struct watch *watch)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status =
        triggers_send(watch, &(const struct trigger_feed_page){0}, &arena);
    arena_close(&arena);
    return status;
}

static struct watch_part *triggers_add(struct watch *watch, struct ledger_position next)
{
    struct watch_part *part = watch_part_add(watch, 0);
    part->phase = WATCH_CHANGES;
    part->next = watch->places[part->place] = next;
    return part;
}

static enum status triggers_take_request(struct watch *watch,
                                         const Souk__V1__WatchTriggersRequest *request,
                                         struct problem *problem)
{
    const struct ledger_position *places = NULL;
    unsigned count = 0;
    TRY(service_require_level(watch->service, FEATURE_LEVEL_2, "WatchTriggers", problem));
    watch_parts_init(watch, PARTS_MAX);
    watch->include_holdout = request->include_holdout;
    if (request->resume_token[0] == '\0') {
        triggers_add(watch, (struct ledger_position){.index = 1})->phase =
            request->changes_only ? WATCH_TAIL : WATCH_CHANGES;
        watch->changes_only = request->changes_only;
        watch->parts_unready = watch->changes_only;
        return STATUS_OK;
    }
    enum status status =
        watch_read_token(watch, request->resume_token, &places, &count, problem);
    TRY(status != STATUS_BAD_TOKEN ? status : STATUS_OK);
    bool valid = status == STATUS_OK;
    for (unsigned i = 0; valid && i < count; i++) {
        valid = places[i].shard_id < PARTS_MAX &&
                (i == 0 ? places[i].shard_id == 0
                        : places[i].shard_id > places[i - 1].shard_id);
        if (valid) {
            triggers_add(watch, places[i])->resumed = true;
        }
    }
    return valid && count > 0
               ? STATUS_OK
               : problem_set(
                     problem, STATUS_BAD_TOKEN, "resume_token",
                     "use a resume_token that WatchTriggers gave on this cluster, "
                     "or leave it empty");
}

static void triggers_open(struct rpc_stream *stream,
                          const Souk__V1__WatchTriggersRequest *request, void *context)
{
    static const struct watch_kind kind = {
        .token_salt = UINT64_C(0x7472696767657273),
        .poll_us = POLL_US,
        .ask = triggers_ask,
        .read = triggers_read,
        .send_changes = triggers_send_changes,
        .send_heartbeat = triggers_send_heartbeat,
    };
    struct watch *watch = watch_new(&kind, context, stream);
    struct problem problem;
    watch_start(watch, triggers_take_request(watch, request, &problem), &problem);
}

RPC_STREAM(trigger, watch_triggers) = {.open = triggers_open, .events = WATCH_RUN_EVENTS};
