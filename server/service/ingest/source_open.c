/* SPDX-License-Identifier: Apache-2.0 */
/* The opening of a stream: at the source's home, which gives it an incarnation, then on all
 * other shards. */
#include <inttypes.h>

#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/ingest/source_run_private.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/replica/command.h"

static void source_opened(struct source_run *run, struct moment now)
{
    Souk__V1__StreamStockUpdatesResponse response =
        SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__INIT;
    Souk__V1__StockStreamOpened opened = SOUK__V1__STOCK_STREAM_OPENED__INIT;
    enum status status;
    run->opened = true;
    opened.last_sequence = run->flow.through;
    opened.credit = run->window;
    opened.cluster_id = run->service->cluster_id;
    opened.allow_gaps = run->intake.allow_gaps;
    opened.manual_checkpoints = run->flow.options.manual_checkpoints;
    opened.update_ids = service_cluster_level(run->service) >= FEATURE_LEVEL_4;
    opened.mark = run->mark;
    opened.marked_sequence = run->marked;
    opened.decided_sequence = run->decided;
    response.message_case = SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_OPENED;
    response.opened = &opened;
    status = run->kind->send(run->stream, &response);
    if (status != STATUS_OK) {
        return; /* the first message of a stream has room: it has ended */
    }
    run->intake.next = run->flow.through + 1;
    atomic_store_explicit(&run->intake.logged, run->flow.logged, memory_order_relaxed);
    if (run->half_closed) {
        source_flow_half_close(&run->flow);
    }
    if (run->drained) {
        source_flow_drain(&run->flow);
    }
    for (unsigned i = 0; i < run->window; i++) {
        rpc_stream_resume(run->stream);
    }
    source_pump(run, now);
}

static void source_ask_done(struct shard_request *request)
{
    struct source_ask *ask = CONTAINER_OF(request, struct source_ask, request);
    runtime_post(ask->run->service->runtime, ask->run->home, &ask->back);
}

void source_ask_submit(struct source_run *run, struct source_ask *ask, uint64_t shard_id,
                       const struct inventory_command *command,
                       void (*back)(struct runtime_task *task, struct moment now))
{
    struct shard_request *request = &ask->request;
    ask->run = run;
    ask->back.run = back;
    ask->edge = (struct edge){.service = run->service, .arena = &ask->arena};
    arena_reset(&ask->arena);
    shard_request_init(request, &ask->edge, to_shard(shard_id));
    request->status =
        command_encode_sku(command, &ask->arena, shard_request_commands(request, 1));
    run->calls++;
    shard_request_send(request, source_ask_done);
}

static void source_open_over_quota(struct source_run *run)
{
    const struct warehouse *warehouse = warehouse_of(rpc_stream_call(run->stream));
    bool own =
        warehouse != NULL && service_cluster_level(run->service) >= FEATURE_LEVEL_3;
    struct slice name = own ? warehouse->name : slice_of("", 0);
    problem_set(&run->open_problem, STATUS_QUANTITY_LIMIT, "open.source_id",
                "%s%.*s%s quota of %" PRId64 " sources (sources_max) is full; use an "
                "existing source, or ask an operator to delete one or raise the setting",
                own ? "warehouse '" : "the shared", name.size < 64 ? (int)name.size : 64,
                (const char *)name.data, own ? "': its" : "",
                (int64_t)run->service->settings->sources_max);
}

static void source_open_failed(struct source_run *run, const struct source_ask *ask)
{
    enum status status = ask->request.status;
    if (run->open_problem.status != STATUS_OK) {
        return;
    }
    if (status == STATUS_QUANTITY_LIMIT) {
        source_open_over_quota(run);
    } else if (status == STATUS_NOT_FOUND && ask->request.call.status == STATUS_OK) {
        problem_set(
            &run->open_problem, status, "open.source_id",
            "this source was deleted, and its updates may be applied already; send "
            "only new ones, numbered from 1, under a higher epoch");
    } else if (status == STATUS_PERMISSION_DENIED) {
        problem_set(&run->open_problem, status, "open.source_id",
                    "this source belongs to another caller; use an id that begins with "
                    "your certificate's name, or ask an operator to delete the source");
    } else if (status == STATUS_SEQUENCE_GAP) {
        run->gap_expected = ask->request.outcomes->inventory.source.through + 1;
        problem_set(
            &run->open_problem, status, "open.acked_sequence",
            "the store was restored or recovered and may lack updates up to %" PRIu64
            " that were acknowledged; open the stream with acked_sequence 0 and "
            "resend from %" PRIu64,
            run->acked, run->gap_expected);
    } else {
        check_failed(&run->open_problem,
                     status == STATUS_SOURCE_SUPERSEDED ? "open.source_epoch" : "",
                     status);
    }
}

static void source_open_back(struct runtime_task *task, struct moment now);

static void source_open_shard(struct source_run *run, unsigned shard)
{
    const struct warehouse *warehouse = warehouse_of(rpc_stream_call(run->stream));
    const struct inventory_command command = {
        .kind = INVENTORY_SOURCE_OPEN,
        .source_open = {.source = run->intake.source,
                        .home_hash = run->home_hash,
                        .sources_max = (uint32_t)run->service->settings->sources_max,
                        .acked = run->acked,
                        .name = slice_from_string(run->source_id),
                        .warehouse =
                            warehouse != NULL ? warehouse->name : slice_of(NULL, 0)}};
    run->asks_open++;
    source_ask_submit(run, &run->asks[shard],
                      shard_map_range(run->service->map, SHARD_MAP_SKU, shard)->shard_id,
                      &command, source_open_back);
}

/* The home has given an incarnation: all others have to know it before anything goes on, so
 * that nothing of an older stream is taken any more. */
static void source_open_others(struct source_run *run, const struct source_ask *home)
{
    run->intake.source.incarnation = home->request.outcomes->inventory.source.incarnation;
    run->flow.logged = home->request.outcomes->inventory.source.through;
    run->flow.through = run->acked > run->flow.logged ? run->acked : run->flow.logged;
    run->flow.confirmed = run->flow.through;
    run->flow.options.confirms = run->restored =
        home->request.outcomes->inventory.source.restored;
    for (unsigned s = 0; s < run->flow.options.shard_count; s++) {
        if (s != run->home_shard) {
            source_open_shard(run, s);
        }
    }
}

/* Every shard knows a mark of what it has taken: the newest counts, since what was taken by one
 * is taken, whatever the home has heard of it. */
static void source_open_mark(struct source_run *run,
                             const struct inventory_source_outcome *lane)
{
    if (lane->mark != 0 && lane->marked >= run->marked) {
        run->mark = lane->mark;
        run->marked = lane->marked;
    }
    run->decided = lane->last > run->decided ? lane->last : run->decided;
}

/* False: the sender's position is from another store. A restored one has checked it by now. */
static bool source_open_same_store(struct source_run *run,
                                   const struct inventory_source_outcome *home)
{
    if (home->restored) {
        return true;
    }
    if (run->moved) {
        problem_set(
            &run->open_problem, STATUS_BAD_TOKEN, "open.cluster_id",
            "the store was replaced by one that has not received this source's "
            "earlier updates; resend them all if it lacks their effect, else send "
            "only new ones under a new source");
        return false;
    }
    /* It may be meant: a sender can move to a new store and keep its numbering. */
    if (home->incarnation == 1 && run->acked > 0) {
        log_event(LOG_WARN, "a new source skips updates that this store never received",
                  LOG_STRING("source", run->source_id),
                  LOG_U64("acked_sequence", run->acked));
    }
    return true;
}

static void source_open_back(struct runtime_task *task, struct moment now)
{
    struct source_ask *ask = CONTAINER_OF(task, struct source_ask, back);
    struct source_run *run = ask->run;
    bool first = run->intake.source.incarnation == 0;
    enum status status = ask->request.status;
    run->calls--;
    run->asks_open--;
    if (status != STATUS_OK) {
        source_open_failed(run, ask);
    } else {
        source_open_mark(run, &ask->request.outcomes->inventory.source);
        if (first && !run->gone &&
            source_open_same_store(run, &ask->request.outcomes->inventory.source)) {
            source_open_others(run, ask);
        }
    }
    if (run->asks_open == 0 && !run->gone) {
        if (run->open_problem.status != STATUS_OK) {
            source_finish(run, &run->open_problem);
        } else {
            source_opened(run, now);
        }
    }
    source_leave(run);
}

void source_begin(struct runtime_task *task, struct moment now)
{
    struct source_run *run = CONTAINER_OF(task, struct source_run, opening);
    source_flow_close(&run->flow);
    source_flow_init(&run->flow, &run->flow_options);
    run->heard_us = now.monotonic_us;
    run->begun = true;
    if (!run->gone && !run->finished) {
        source_open_shard(run, run->home_shard);
    }
}
