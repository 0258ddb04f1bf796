/* SPDX-License-Identifier: Apache-2.0 */
/*
 * soukd --restore --manifest: every voter of the manifest restores its own shards.
 *
 *     verify --> report to the first seed --> store its plan --> copy --> wait for all --> commit
 *
 * The first seed, the founder, makes the plan once every voter has reported: the new cluster's
 * identity, and where each replica goes. All replicas of a shard are born equal, at one index.
 *
 * Nobody commits, and so nobody votes, before all have copied. Until then any node may start over,
 * even with an empty disk, and the founder may make another plan. The founder commits first. So a
 * node that finds the founder running knows that the plan which it has stored is in force.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "server/coordinator/shard_layout.h"
#include "server/peer/peers.h"
#include "server/peer/seeds.h"
#include "server/restore/backup_copy.h"
#include "server/restore/first_placement.h"
#include "server/restore/gathering.h"
#include "server/restore/manifest_spec.h"
#include "server/restore/restore.h"
#include "server/runtime/system_clock.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/placement/split.h"
#include "shard/placement/topology.h"

#define PB(name)  Souk__Internal__V1__##name
#define PLAN_NAME "restore-plan"

enum {
    RESTORE_PAUSE_NS = 200 * 1000 * 1000,
    RESTORE_LOG_GAP_US = 10 * 1000 * 1000,
    RESTORE_FAREWELL_US =
        5 * 1000 * 1000, /* for the founder to tell the others the outcome */
    RESTORE_FILE_BYTES_MAX = 16 << 20,
};

struct restore {
    const struct settings *settings;
    struct problem *problem;
    struct backup_source source;
    struct spec spec;
    struct seeds seeds;
    PB(RestoreTerms) terms;
    struct gathering *gathering;
    PB(RestorePlan) * plan; /* NULL: none yet */
    struct staging_member member;
    struct staging staging;
    bool copied;
    bool done;
    uint64_t log_us;
    char logged[sizeof((struct problem *)NULL)->message];
};

/* False: the file is missing or too large. */
static bool restore_read_file(const char *dir, const char *name, struct buffer *out)
{
    char path[FILE_PATH_BYTES_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return false;
    }
    uint8_t *bytes = buffer_extend(out, RESTORE_FILE_BYTES_MAX);
    out->size = fread(bytes, 1, RESTORE_FILE_BYTES_MAX, file);
    bool whole = feof(file) != 0;
    (void)fclose(file);
    return whole;
}

static void restore_remove_plan(const char *dir)
{
    char path[FILE_PATH_BYTES_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/" PLAN_NAME, dir);
    if (unlink(path) == 0 &&
        file_system_sync_folder(file_system_posix(), dir) != STATUS_OK) {
        log_event(LOG_WARN, "the file " PLAN_NAME " may come back; delete it then",
                  LOG_STRING("dir", dir));
    }
}

/* --- The plan -------------------------------------------------------------------------- */

static bool terms_equal(const PB(RestoreTerms) * a, const PB(RestoreTerms) * b)
{
    return a != NULL && a->backup_digest == b->backup_digest &&
           a->manifest_digest == b->manifest_digest &&
           a->settings_digest == b->settings_digest &&
           a->feature_level == b->feature_level && a->rewind_time == b->rewind_time;
}

/* Takes the plan in place of an earlier one, whose copy it discards. False: it is not for this restore. */
static bool restore_adopt(struct restore *restore, PB(RestorePlan) * plan)
{
    struct staging_member *member = &restore->member;
    const struct directory_node *own = NULL;
    staging_close(&restore->staging);
    restore->copied = false;
    souk__internal__v1__restore_plan__free_unpacked(restore->plan, NULL);
    restore->plan = NULL;
    if (plan != NULL && terms_equal(plan->terms, &restore->terms) &&
        folder_identity_decode(slice_of(plan->identity.data, plan->identity.len),
                               &member->identity) == STATUS_OK &&
        directory_decode(slice_of(plan->directory.data, plan->directory.len),
                         &member->directory) == STATUS_OK) {
        own = directory_find_name(&member->directory, restore->settings->name);
    }
    if (own == NULL) {
        souk__internal__v1__restore_plan__free_unpacked(plan, NULL);
        return false;
    }
    member->identity.node_id = own->node_id;
    member->now_ms = plan->now_ms;
    restore->plan = plan;
    return true;
}

static void restore_load_plan(struct restore *restore)
{
    struct buffer bytes = {0};
    if (restore_read_file(restore->settings->dir, PLAN_NAME, &bytes)) {
        log_event(
            LOG_INFO,
            restore_adopt(restore, souk__internal__v1__restore_plan__unpack(
                                       NULL, bytes.size, bytes.data))
                ? "resuming an interrupted restore"
                : "an interrupted restore had another backup or manifest; starting over",
            LOG_STRING("dir", restore->settings->dir));
    }
    buffer_close(&bytes);
}

/* Stores the plan, and adopts a copy. */
static enum status restore_take_plan(struct restore *restore,
                                     const PB(RestorePlan) * plan)
{
    const char *dir = restore->settings->dir;
    uint8_t *bytes = memory_alloc(protobuf_c_message_get_packed_size(&plan->base) + 1);
    size_t size = protobuf_c_message_pack(&plan->base, bytes);
    enum status status = file_system_ensure_folder(file_system_posix(), dir);
    if (status == STATUS_OK) {
        status = file_system_replace(file_system_posix(), dir, PLAN_NAME,
                                     slice_of(bytes, size));
    }
    if (status == STATUS_OK &&
        !restore_adopt(restore,
                       souk__internal__v1__restore_plan__unpack(NULL, size, bytes))) {
        status = STATUS_CHECKSUM;
    }
    free(bytes);
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(restore->problem, status, "dir",
                             "the plan of the restore cannot be stored in %.160s: %s",
                             dir, status_text(status));
}

static enum status restore_make_plan(struct restore *restore)
{
    const struct backup_header *header = &restore->source.header;
    const struct folder_identity identity = staging_identity(header);
    struct directory_node *nodes = memory_zalloc(SPEC_NODES_MAX * sizeof *nodes);
    PB(RestorePlan) plan = SOUK__INTERNAL__V1__RESTORE_PLAN__INIT;
    uint8_t identity_bytes[FOLDER_IDENTITY_BYTES_MAX];
    struct buffer directory_bytes = {0};
    struct directory *directory = &restore->member.directory;
    directory_close(directory);
    directory_init(directory);
    enum status status = first_placement(header, &restore->spec, nodes,
                                         gathering_nodes(restore->gathering, nodes),
                                         directory, restore->problem);
    if (status == STATUS_OK) {
        directory_encode(directory, &directory_bytes);
        plan.terms = &restore->terms;
        plan.plan_id = load_le64(identity.cluster_id) | 1;
        plan.identity = (ProtobufCBinaryData){
            folder_identity_encode(&identity, identity_bytes), identity_bytes};
        plan.directory =
            (ProtobufCBinaryData){directory_bytes.size, directory_bytes.data};
        plan.now_ms = system_clock_wall_ms();
        status = restore_take_plan(restore, &plan);
    }
    buffer_close(&directory_bytes);
    free(nodes);
    return status;
}

/* --- Steps ----------------------------------------------------------------------------- */

static enum status restore_copy(struct restore *restore)
{
    const struct backup_header *header = &restore->source.header;
    size_t held = 0;
    for (size_t i = 0; i < header->shard_count; i++) {
        held += header->shards[i].shard_id != DIRECTORY_SHARD_ID &&
                staging_holds(&restore->staging, header->shards[i].shard_id);
    }
    log_event(LOG_INFO, "restoring this node's shards", LOG_U64("shards", held),
              LOG_U64("of", header->shard_count - 1));
    restore->member.peer_port = gathering_port(restore->gathering);
    restore->staging.row_bytes = 0;
    TRY(backup_copy(&restore->source, &restore->staging));
    restore->copied = true;
    log_event(LOG_INFO, "this node's shards are copied",
              LOG_U64("bytes", restore->staging.row_bytes));
    return STATUS_OK;
}

static enum status restore_commit(struct restore *restore)
{
    TRY(restore->copied ? STATUS_OK : restore_copy(restore));
    TRY(staging_commit(&restore->staging));
    restore_remove_plan(restore->settings->dir);
    backup_copy_announce(&restore->source);
    restore->done = true;
    return STATUS_OK;
}

static void restore_wait(struct restore *restore, const char *node, const char *why)
{
    uint64_t now_us = system_clock_monotonic_us();
    if (now_us >= restore->log_us || strcmp(node, restore->logged) != 0) {
        restore->log_us = now_us + RESTORE_LOG_GAP_US;
        (void)snprintf(restore->logged, sizeof restore->logged, "%s", node);
        log_event(LOG_INFO, "waiting to restore", LOG_STRING("for", node),
                  LOG_STRING("why", why));
    }
    nanosleep(&(struct timespec){.tv_nsec = RESTORE_PAUSE_NS}, NULL);
}

static enum status restore_conclude(struct restore *restore, enum status status)
{
    uint64_t end_us = system_clock_monotonic_us() + RESTORE_FAREWELL_US;
    struct gathering_answer answer;
    struct problem ignored;
    gathering_conclude(restore->gathering, status != STATUS_OK ? restore->problem : NULL);
    enum status told = gathering_call(restore->gathering, restore->seeds.addresses[0], 0,
                                      false, &answer, &ignored);
    (void)told; /* the founder is an attendee too */
    while (!gathering_all(restore->gathering, GATHERING_TOLD) &&
           system_clock_monotonic_us() < end_us) {
        nanosleep(&(struct timespec){.tv_nsec = RESTORE_PAUSE_NS}, NULL);
    }
    return status;
}

static enum status restore_lead(struct restore *restore)
{
    if (restore->plan == NULL && gathering_all(restore->gathering, GATHERING_PRESENT)) {
        enum status status = restore_make_plan(restore);
        if (status != STATUS_OK) {
            return restore_conclude(restore, status);
        }
    }
    gathering_publish(restore->gathering, restore->plan);
    if (!restore->copied || !gathering_all(restore->gathering, GATHERING_COPIED)) {
        return STATUS_OK;
    }
    TRY(restore_commit(restore));
    return restore_conclude(restore, STATUS_OK);
}

/* No member of this restore runs before every node has a plan. */
static enum status restore_check_seeds(struct restore *restore)
{
    for (size_t i = 0; i < restore->seeds.count; i++) {
        struct gathering_answer answer;
        struct problem why;
        const char *address = restore->seeds.addresses[i];
        enum status status =
            gathering_call(restore->gathering, address, 0, false, &answer, &why);
        souk__internal__v1__restore_plan__free_unpacked(answer.plan, NULL);
        if (status == STATUS_INVALID && i == 0) {
            *restore->problem = why; /* the first seed may exit once it has said so */
            return status;
        }
        if (status == STATUS_UNIMPLEMENTED) {
            return problem_set(
                restore->problem, STATUS_INVALID, "join",
                "%.60s runs without restoring. Seeds must be voters, with --restore and "
                "--manifest; stop it if it is of the old cluster. If the restore is "
                "over, "
                "start this node without --restore",
                address);
        }
    }
    return STATUS_OK;
}

static enum status restore_step(struct restore *restore)
{
    const char *first = restore->seeds.addresses[0];
    struct gathering_answer answer;
    struct problem why;
    TRY(restore->plan == NULL ? restore_check_seeds(restore) : STATUS_OK);
    enum status status = gathering_call(
        restore->gathering, first, restore->plan != NULL ? restore->plan->plan_id : 0,
        restore->copied, &answer, &why);
    if (status == STATUS_INVALID) {
        *restore->problem = why;
        return status;
    }
    if (restore->plan != NULL && (answer.complete || status == STATUS_UNIMPLEMENTED)) {
        return restore_commit(restore);
    }
    if (answer.plan != NULL) {
        status = restore_take_plan(restore, answer.plan);
        souk__internal__v1__restore_plan__free_unpacked(answer.plan, NULL);
        TRY(status);
    }
    TRY(answer.own ? restore_lead(restore) : STATUS_OK);
    if (status != STATUS_OK) {
        restore_wait(restore, first, why.message);
    } else if (restore->plan != NULL && !restore->copied) {
        return restore_copy(restore);
    } else if (!restore->done) {
        restore_wait(restore, answer.awaited,
                     restore->copied ? "not copied yet"
                                     : "not started, or still verifying");
    }
    return STATUS_OK;
}

/* --- The start ------------------------------------------------------------------------- */

static enum status restore_read_manifest(struct restore *restore, const char *path)
{
    const struct backup_header *header = &restore->source.header;
    struct layout layout = {0};
    struct shard_map map;
    first_layout(header, &layout);
    shard_map_init(&map, 1, header->hash_seed);
    map.virtual_buckets = (uint32_t)restore->settings->virtual_buckets;
    enum status status = shard_layout_to_map(&layout, &map, restore->problem);
    if (status == STATUS_OK) {
        const bool skus_split = split_count_is_minimum(
            restore->settings->sku_shard_max_bytes, header->splits_by_default);
        status =
            manifest_spec_read(path, &map, skus_split, &restore->spec, restore->problem);
    }
    if (status == STATUS_OK) {
        status = topology_check_settings(
            &restore->spec, layout_count(&layout, LAYOUT_SKU),
            layout_count(&layout, LAYOUT_CUSTOMER), restore->problem);
    }
    shard_map_close(&map);
    layout_close(&layout);
    return status;
}

static enum status restore_check_restored(const struct restore *restore)
{
    const char *dir = restore->settings->dir;
    struct buffer mark = {0};
    bool marked = restore_read_file(dir, STAGING_MARK_NAME, &mark);
    encode_u8(&mark, 0);
    bool same = marked && strtoull((const char *)mark.data, NULL, 10) ==
                              staging_backup_digest(&restore->source.header);
    buffer_close(&mark);
    if (!same) {
        return staging_check_empty(dir, NULL, restore->problem);
    }
    restore_remove_plan(dir);
    log_event(
        LOG_WARN,
        "this directory was restored from that backup already; starting on what is there",
        LOG_STRING("next", "leave out --restore and --manifest"));
    return STATUS_OK;
}

static enum status restore_gather(struct restore *restore)
{
    const struct settings *settings = restore->settings;
    TRY(staging_clean(settings->dir, restore->problem));
    TRY(staging_check_empty(settings->dir, PLAN_NAME, restore->problem));
    TRY(backup_copy_verify(&restore->source, settings, restore->problem));
    restore->terms.backup_digest = restore->source.digest;
    restore->terms.backup_time_ms = restore->source.header.created_ms;
    restore->terms.manifest_digest = manifest_spec_digest(&restore->spec);
    restore->terms.seeds_digest = restore->seeds.digest;
    restore->terms.settings_digest = peers_settings_digest(settings);
    restore->terms.feature_level = FEATURE_LEVEL_NEWEST;
    restore->terms.rewind_time = restore->staging.rewinds;
    restore_load_plan(restore);
    TRY(gathering_open(settings, &restore->spec, &restore->terms, restore->problem,
                       &restore->gathering));
    while (!restore->done) {
        TRY(restore_step(restore));
    }
    return STATUS_OK;
}

static enum status restore_run(struct restore *restore, const char *manifest)
{
    const struct settings *settings = restore->settings;
    TRY(seeds_parse(settings->join, &restore->seeds, restore->problem));
    if (restore->seeds.count == 0 || settings->name[0] == '\0') {
        return problem_set(
            restore->problem, STATUS_INVALID, "manifest",
            "--manifest needs this node's --name, and the seed list in --join");
    }
    TRY(backup_copy_peek(&restore->source, restore->problem));
    TRY(restore_read_manifest(restore, manifest));
    const struct spec_node *listed = spec_find(&restore->spec, settings->name);
    if (listed == NULL) {
        return problem_set(restore->problem, STATUS_INVALID, "name",
                           "%.100s does not list %.63s; correct --name, or start this "
                           "node without --restore",
                           manifest, settings->name);
    }
    if (listed->reader) {
        log_event(LOG_INFO, "a reader restores nothing; it joins once the voters have",
                  LOG_STRING("name", settings->name));
        return STATUS_OK;
    }
    return staging_exists(settings->dir, "identity") ? restore_check_restored(restore)
                                                     : restore_gather(restore);
}

enum status restore_onto_cluster(const struct settings *settings,
                                 const struct restore_options *options,
                                 struct problem *problem)
{
    struct restore *restore = memory_zalloc(sizeof *restore);
    restore->settings = settings;
    restore->problem = problem;
    restore->source.path = options->backup;
    restore->source.until = options->until;
    restore->staging = (struct staging){.settings = settings,
                                        .problem = problem,
                                        .rewinds = options->rewind_time,
                                        .member = &restore->member};
    souk__internal__v1__restore_terms__init(&restore->terms);
    directory_init(&restore->member.directory);
    enum status status = restore_run(restore, options->manifest);
    gathering_close(restore->gathering);
    staging_close(&restore->staging);
    souk__internal__v1__restore_plan__free_unpacked(restore->plan, NULL);
    directory_close(&restore->member.directory);
    backup_source_close(&restore->source);
    free(restore);
    return status;
}
