/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/split_driver.h"

#include "shard/replica/command.h"
#include "shard/replica/replica_split.h"

enum {
    MILLISECOND_US = 1000,
    DRIVER_IDLE_US = 100 * 1000,
    DRIVER_BUSY_US = 5 * 1000, /* the parent may be frozen */
    DRIVER_CALL_US = 1000 * 1000,
    DRIVER_MEASURE_US = 1000 * 1000, /* between one shard and the next */
    /* Between splits for the spec, so that the range serves again before its next pause. */
    DRIVER_REST_US = 1000 * 1000,
    DRIVER_ABORTED_REST_US = 30 * 1000 * 1000,
};

void split_driver_init(struct split_driver *driver, uint64_t node_id, uint32_t buckets)
{
    *driver = (struct split_driver){.node_id = node_id, .buckets = buckets};
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        driver->calls[i].driver = driver;
        arena_init(&driver->calls[i].arena, NULL, 0, 0);
    }
}

void split_driver_close(struct split_driver *driver)
{
    for (unsigned i = 0; i < DIRECTORY_NODES_MAX; i++) {
        arena_close(&driver->calls[i].arena);
    }
    layout_close(&driver->seed);
    sizes_close(&driver->measured);
}

/* --- Calls ----------------------------------------------------------------------------- */

/* Adds the next of `calls` to this step's. A call that fails is made again in a later round. */
static void driver_send(struct split_driver *driver, uint64_t now_us)
{
    struct split_driver_call *pending = &driver->calls[driver->call_count++];
    pending->call.arena = &pending->arena;
    pending->call.deadline_us = now_us + DRIVER_CALL_US;
}

static bool driver_state(struct split_driver_call *pending,
                         struct freeze_state *out_state)
{
    return pending->call.status == STATUS_OK &&
           replica_freeze_response(pending->answer.response, &pending->arena,
                                   out_state) == STATUS_OK;
}

static void driver_propose(struct split_driver *driver, uint64_t now_us,
                           const struct split_command *split)
{
    struct split_driver_call *pending = &driver->calls[0];
    const struct directory_command command = {.kind = DIRECTORY_SPLIT, .split = split};
    arena_reset(&pending->arena);
    if (command_encode_directory(&command, &pending->arena, &driver->command) !=
        STATUS_OK) {
        return;
    }
    driver->proposed = *split;
    shard_call_init_propose(&pending->call, DIRECTORY_SHARD_ID, &driver->command, 1,
                            &driver->outcome);
    driver_send(driver, now_us);
}

static void driver_ask_leader(struct split_driver *driver, uint64_t now_us, bool thaw)
{
    struct split_driver_call *pending = &driver->calls[0];
    arena_reset(&pending->arena);
    if (replica_freeze_request(driver->operation, thaw, &pending->arena,
                               &driver->query) == STATUS_OK) {
        driver->round = thaw ? SPLIT_ROUND_THAW : SPLIT_ROUND_NONE;
        shard_call_init_read(&pending->call, driver->shard_id, &driver->query,
                             &pending->answer);
        driver_send(driver, now_us);
    }
}

static void driver_ask_replicas(struct split_driver *driver, uint64_t now_us,
                                const struct directory *directory)
{
    driver->round = SPLIT_ROUND_SURVEY;
    driver->query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                           .message.method = REPLICA_METHOD_FREEZE_STATE};
    split_survey_begin(directory, driver->shard_id, driver->node_id, &driver->survey);
    for (uint32_t i = 0; i < driver->survey.count; i++) {
        struct split_driver_call *pending = &driver->calls[i];
        arena_reset(&pending->arena);
        shard_call_init_read(&pending->call, driver->shard_id, &driver->query,
                             &pending->answer);
        pending->call.at_node = driver->survey.reports[i].node_id;
        driver_send(driver, now_us);
    }
}

/* Asks this node's replica of the next SKU shard. Without a spec, every node has every shard. */
static void driver_ask_size(struct split_driver *driver, uint64_t now_us,
                            const struct layout *layout)
{
    struct split_driver_call *pending = &driver->calls[0];
    const struct layout_shard *shard;
    do {
        shard = &layout->shards[driver->measure_turn++ % layout->shard_count];
    } while (shard->table != LAYOUT_SKU || shard->retired_by != 0);
    driver->round = SPLIT_ROUND_MEASURE;
    driver->measure_us = now_us + DRIVER_MEASURE_US;
    driver->query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
    arena_reset(&pending->arena);
    shard_call_init_read(&pending->call, shard->shard_id, &driver->query,
                         &pending->answer);
    pending->call.at_node = driver->node_id;
    driver_send(driver, now_us);
}

/* --- Rounds ---------------------------------------------------------------------------- */

static void driver_read_size(struct split_driver *driver)
{
    const struct split_driver_call *pending = &driver->calls[0];
    if (pending->call.status == STATUS_OK) {
        sizes_set(&driver->measured,
                  &(struct shard_size){.shard_id = pending->call.shard_id,
                                       .fixed_bytes =
                                           pending->answer.replica->usage.fixed_bytes});
    }
}

static void driver_read_survey(struct split_driver *driver)
{
    for (uint32_t i = 0; i < driver->survey.count; i++) {
        struct split_report *report = &driver->survey.reports[i];
        struct freeze_state state = {0};
        report->answered = driver_state(&driver->calls[i], &state) &&
                           state.replica_id == report->replica_id;
        report->ready = state.ready;
        report->frozen_by = state.durable ? state.operation : 0;
    }
}

static void driver_begin(struct split_driver *driver, uint64_t now_us,
                         const struct layout *layout)
{
    struct buffer seed = {0};
    layout_encode(&driver->seed, &seed);
    driver_propose(driver, now_us,
                   &(struct split_command){.phase = SPLIT_BEGIN,
                                           .operation = layout->operation + 1,
                                           .shard_id = driver->shard_id,
                                           .seed = buffer_slice(&seed)});
    buffer_close(&seed);
}

static void driver_go_on(struct split_driver *driver, uint64_t now_us,
                         const struct layout *layout)
{
    const struct split_survey *survey = &driver->survey;
    struct split_command command = {.phase = SPLIT_ABORT, .operation = layout->operation};
    if (split_survey_ready(survey)) {
        driver->ready_us = now_us;
    }
    uint64_t running_ms = (now_us - driver->began_us) / MILLISECOND_US;
    switch (split_decide(survey, layout->operation, running_ms,
                         (now_us - driver->ready_us) / MILLISECOND_US)) {
    case SPLIT_WAIT:
        return;
    case SPLIT_DO_FREEZE:
        driver_ask_leader(driver, now_us, false);
        return;
    case SPLIT_DO_COMMIT:
        command.phase = SPLIT_COMMIT;
        command.cut = layout_cut(layout_find(layout, driver->shard_id), driver->buckets);
        for (uint32_t i = 0; i < survey->count; i++) {
            command.replica_ids[command.replica_count++] = survey->reports[i].replica_id;
        }
        break;
    case SPLIT_DO_ABORT:
        break;
    }
    driver_propose(driver, now_us, &command);
}

static void driver_end_round(struct split_driver *driver, uint64_t now_us,
                             enum split_round round, const struct layout *layout)
{
    struct freeze_state state;
    if (round == SPLIT_ROUND_MEASURE) {
        driver_read_size(driver);
        return;
    }
    if (round == SPLIT_ROUND_THAW) {
        if (driver_state(&driver->calls[0], &state) && !state.frozen &&
            state.operation >= layout->operation) {
            driver_propose(driver, now_us,
                           &(struct split_command){.phase = SPLIT_END,
                                                   .operation = layout->operation});
        }
        return;
    }
    driver_read_survey(driver);
    if (layout->splitting_id != 0) {
        driver_go_on(driver, now_us, layout);
    } else if (driver->surveys_half) {
        driver->serving_half_id =
            split_survey_ready(&driver->survey) ? driver->shard_id : 0;
    } else if (split_survey_ready(&driver->survey)) {
        driver_begin(driver, now_us, layout);
    }
}

static const struct layout *driver_layout(const struct split_driver *driver,
                                          const struct directory *directory)
{
    return directory->layout.revision > 0 ? &directory->layout : &driver->seed;
}

/* The shard to split next; 0: none. */
static uint64_t driver_wanted(const struct split_driver *driver,
                              const struct directory *directory)
{
    const struct layout *layout = driver_layout(driver, directory);
    const uint64_t shard_id = split_wanted(directory, layout, driver->buckets);
    return shard_id != 0 ? shard_id
                         : split_outgrown(directory, layout, &driver->measured,
                                          driver->sku_max_bytes);
}

static void driver_begin_round(struct split_driver *driver, uint64_t now_us,
                               const struct directory *directory)
{
    const struct layout *layout = &directory->layout;
    driver->round_revision = layout->revision;
    driver->shard_id = layout->splitting_id;
    if (layout->splitting_id != 0) {
        driver->rest_until_us =
            now_us + (layout->aborting ? DRIVER_ABORTED_REST_US : DRIVER_REST_US);
    } else if (now_us >= driver->rest_until_us) {
        /* A node converts one split at a time, so the next shard would wait frozen. */
        const struct layout_shard *half = split_newest_half(layout);
        const uint64_t wanted_id = driver_wanted(driver, directory);
        driver->surveys_half =
            wanted_id != 0 && half != NULL && half->shard_id != driver->serving_half_id;
        driver->shard_id = driver->surveys_half ? half->shard_id : wanted_id;
    }
    if (layout->splitting_id != 0 && driver->operation != layout->operation) {
        driver->operation = layout->operation;
        driver->began_us = driver->ready_us = now_us;
    }
    if (layout->aborting) {
        driver_ask_leader(driver, now_us, true);
    } else if (driver->shard_id != 0) {
        driver_ask_replicas(driver, now_us, directory);
    } else if (directory->generation == 0 && driver->sku_max_bytes != 0 &&
               now_us >= driver->measure_us) {
        driver_ask_size(driver, now_us, driver_layout(driver, directory));
    }
}

/* NULL unless the replica leads. */
static const struct directory *driver_directory(const struct replica *replica)
{
    return replica != NULL && replica_leader(replica) == replica_id(replica)
               ? replica_directory(replica)
               : NULL;
}

void split_driver_step(struct split_driver *driver, const struct replica *replica,
                       uint64_t now_us)
{
    const struct directory *directory = driver_directory(replica);
    enum split_round round = driver->round;
    driver->round = SPLIT_ROUND_NONE;
    driver->call_count = 0;
    driver->proposed.phase = 0;
    if (directory == NULL) {
        driver->operation = 0; /* each leader times an attempt anew */
    } else if (round != SPLIT_ROUND_NONE &&
               driver->round_revision == directory->layout.revision) {
        driver_end_round(driver, now_us, round, &directory->layout);
    } else {
        driver_begin_round(driver, now_us, directory);
    }
}

uint64_t split_driver_pause_us(const struct replica *replica)
{
    const struct directory *directory = driver_directory(replica);
    return directory != NULL && directory->layout.splitting_id != 0 ? DRIVER_BUSY_US
                                                                    : DRIVER_IDLE_US;
}
