/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a node's data directory, and starts the shards that it holds. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "server/coordinator/shard_layout.h"
#include "server/node/clock_monitor.h"
#include "server/node/cluster.h"
#include "server/node/crash_log.h"
#include "server/node/node_private.h"
#include "server/node/ports.h"
#include "server/node/thread_counts.h"
#include "server/runtime/runtime.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/inventory/words.h"
#include "shard/placement/split.h"
#include "shard/recommend/placement.h"
#include "shard/replica/archive_log.h"
#include "shard/replica/replica_split.h"
#include "shard/storage/folder.h"

enum {
    NODE_PATH_BYTES = 4096 + 256, /* a folder's, and a name in it */
};

/* --- The machine ------------------------------------------------------------------- */

static void node_random(void *out, size_t size)
{
    ssize_t drawn = getrandom(out, size, 0);
    ASSERT(drawn == (ssize_t)size);
}

/* --- Storage ----------------------------------------------------------------------- */

/* A number that nobody chose is no contradiction to the folder's, and neither is the one SKU
 * shard that the chart and the packages start with. */
static void node_check_shards(const struct settings *settings,
                              const struct folder_identity *identity)
{
    struct settings standard;
    settings_init(&standard);
    if ((settings->sku_shards != identity->sku_shards &&
         settings->sku_shards != standard.sku_shards && settings->sku_shards != 1) ||
        (settings->customer_shards != identity->customer_shards &&
         settings->customer_shards != standard.customer_shards)) {
        log_event(LOG_WARN, "the data folder keeps the shards it was made with",
                  LOG_U64("sku_shards", identity->sku_shards),
                  LOG_U64("customer_shards", identity->customer_shards));
    }
}

/* Whether each of the shards begins at a bucket. */
static bool node_buckets_fit(uint64_t buckets, unsigned shards)
{
    uint64_t last = UINT64_MAX / buckets; /* hash of the first bucket */
    for (unsigned i = 1; i < shards; i++) {
        if ((shard_map_even_start(SHARD_MAP_CUSTOMER, i, shards) & last) != 0) {
            return false;
        }
    }
    return true;
}

/* A bucket lies on one shard. Buckets are made anew from what is stored at every start,
 * but where a folder's shards begin is a matter of their number alone: with all 64 buckets
 * any number of shards will do, with fewer those that divide them. */
static enum status node_check_buckets(const struct settings *settings, int64_t shards,
                                      struct problem *problem)
{
    int64_t buckets = settings->virtual_buckets;
    if ((buckets & (buckets - 1)) != 0) {
        return problem_set(problem, STATUS_INVALID, "virtual_buckets",
                           "virtual_buckets is %lld; it has to be a power of two",
                           (long long)buckets);
    }
    if (!node_buckets_fit((uint64_t)buckets, (unsigned)shards)) {
        return problem_set(problem, STATUS_INVALID, "customer_shards",
                           "%lld customer_shards would split one of %lld "
                           "virtual_buckets; leave those at %d, or take a number that "
                           "divides them",
                           (long long)shards, (long long)buckets,
                           SHARD_MAP_VIRTUAL_BUCKETS);
    }
    return STATUS_OK;
}

/* Customers lie in buckets by a key made of both numbers, so both follow from the setting. */
static void node_draw_identity(const struct settings *settings,
                               struct folder_identity *fresh)
{
    struct rng rng;
    node_random(&fresh->secrets.token, sizeof fresh->secrets.token);
    if (settings->hash_seed == 0) {
        node_random(&fresh->secrets.pseudonym, sizeof fresh->secrets.pseudonym);
        node_random(fresh->cluster_id, sizeof fresh->cluster_id);
        node_random(&fresh->hash_seed, sizeof fresh->hash_seed);
        return;
    }
    rng_init(&rng, (uint64_t)settings->hash_seed);
    for (size_t i = 0; i < sizeof fresh->cluster_id; i += 8) {
        store_le64(fresh->cluster_id + i, rng_next(&rng));
    }
    fresh->hash_seed = rng_next(&rng);
}

enum status node_open_folder(struct node *node, struct problem *problem)
{
    const struct settings *settings = &node->settings;
    struct folder_identity fresh = {.node_id = 1,
                                    .first_feature_level = FEATURE_LEVEL_NEWEST,
                                    .sku_shards = (uint32_t)settings->sku_shards,
                                    .customer_shards =
                                        (uint32_t)settings->customer_shards};
    if (settings->dir[0] == '\0') {
        return problem_set(problem, STATUS_INVALID, "dir",
                           "no data folder; name one with --dir DIR");
    }
    if (settings->sku_shard_max_bytes > 0 &&
        settings->sku_shard_max_bytes < SPEC_SHARD_BYTES_MIN) {
        return problem_set(
            problem, STATUS_INVALID, "sku_shard_max_bytes",
            "sku_shard_max_bytes must be at least %d (16 MiB), or 0 for no limit",
            SPEC_SHARD_BYTES_MIN);
    }
    TRY(node_check_buckets(settings, settings->customer_shards, problem));
    TRY(word_language_check("query_language", settings->query_language, problem));
    placement_table_init(&node->placements);
    TRY(placement_parse(slice_from_string(settings->placements), &node->placements,
                        problem));
    node_draw_identity(settings, &fresh);
    TRY(cluster_configure(node->cluster, problem));
    TRY(cluster_enter(node->cluster, &fresh, problem));
    TRY(folder_open(file_system_posix(), settings->dir, &fresh, problem, &node->folder));
    TRY(cluster_load(node->cluster, node->folder, problem));
    node_check_shards(settings, folder_identity(node->folder));
    return STATUS_OK;
}

/* --- Shards ------------------------------------------------------------------------ */

/* Builds the map, and finishes the splits that this node has not converted yet. `out_known` is
 * the directory with the newest layout that the roster or the store has. */
static enum status node_find_shards(struct node *node, struct directory *out_known,
                                    struct problem *problem)
{
    const struct folder_identity *identity = folder_identity(node->folder);
    directory_copy(out_known, cluster_first_directory(node->cluster));
    enum status status = replica_layout_read(node->store, &out_known->layout);
    if (status == STATUS_OK) {
        status = replica_split_catch_up(
            node->store, node->log, out_known,
            (struct replica_split_node){.node_id = identity->node_id,
                                        .hash_seed = identity->hash_seed});
    }
    if (status != STATUS_OK) {
        return problem_set(problem, status, "dir", "a shard split cannot be finished: %s",
                           status_text(status));
    }
    if (out_known->layout.revision == 0) {
        TRY(node_check_buckets(&node->settings, identity->customer_shards, problem));
        shard_layout_even(&out_known->layout, identity->sku_shards,
                          identity->customer_shards);
    }
    shard_map_init(&node->map, 1, identity->hash_seed);
    node->map.virtual_buckets = (uint32_t)node->settings.virtual_buckets;
    return shard_layout_to_map(&out_known->layout, &node->map, problem);
}

/* Those that serve, with room for one more. */
static struct runtime_shard *node_list_shards(const struct layout *layout,
                                              size_t *out_count)
{
    struct runtime_shard *shards =
        memory_zalloc((layout->shard_count + 1) * sizeof *shards);
    *out_count = 0;
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (shard->retired_by == 0) {
            shards[(*out_count)++] = (struct runtime_shard){
                .shard_id = shard->shard_id,
                .kind = shard->table == LAYOUT_SKU ? REPLICA_SKU : REPLICA_CUSTOMER,
                .replica_id = shard->shard_id,
                .range = {.start = shard->start, .end = shard->end},
                .range_epoch = 1};
        }
    }
    return shards;
}

static struct hash128 node_cluster_id(const struct folder_identity *identity)
{
    return (struct hash128){.high = load_be64(identity->cluster_id),
                            .low = load_be64(identity->cluster_id + 8)};
}

enum status node_start_runtime(struct node *node, struct problem *problem)
{
    const struct folder_identity *identity = folder_identity(node->folder);
    size_t count = identity->sku_shards + identity->customer_shards;
    struct runtime_shard *shards;
    struct directory known;
    enum status status;
    if (count >= RUNTIME_SHARDS_MAX) {
        return problem_set(problem, STATUS_INVALID, "sku_shards",
                           "%zu shards in all; a node takes %d", count,
                           RUNTIME_SHARDS_MAX - 1);
    }
    archive_log_follow(node->store, node->log,
                       (uint64_t)node->settings.archive_log_max_bytes);
    directory_init(&known);
    status = node_find_shards(node, &known, problem);
    shards = node_list_shards(&known.layout, &count);
    directory_close(&known);
    if (status == STATUS_OK) {
        cluster_place(node->cluster, node->store, node->log, shards, &count);
        struct runtime_options options = {.settings = &node->settings,
                                          .store = node->store,
                                          .log = node->log,
                                          .shards = shards,
                                          .shard_count = count,
                                          .hash_seed = identity->hash_seed,
                                          .cluster_id = node_cluster_id(identity),
                                          .load_threads = thread_counts_cores(),
                                          .first_feature_level =
                                              identity->first_feature_level,
                                          .node_id = identity->node_id,
                                          .network = cluster_network(node->cluster),
                                          .disk_dir = folder_path(node->folder)};
        struct applying crashes[CRASH_LOG_ENTRIES_MAX];
        options.crashes = crashes;
        options.crash_count = crash_log_read(options.disk_dir, crashes);
        node_random(&options.seed, sizeof options.seed);
        status = runtime_start(&options, problem, &node->runtime);
    }
    free(shards);
    return status;
}

/* --- After a failed start ---------------------------------------------------------- */

static void node_discard_files(const char *folder)
{
    char path[NODE_PATH_BYTES];
    DIR *listing = opendir(folder);
    const struct dirent *entry;
    while (listing != NULL && (entry = readdir(listing)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
        (void)unlink(path); /* "." and ".." are no files */
    }
    if (listing != NULL) {
        closedir(listing);
    }
    (void)rmdir(folder);
}

/* What a start made and then could not serve: the next one finds all as it was. `fresh`:
 * the data in it is this start's own, and nobody was ever told of it. */
void node_discard(const char *dir, bool made, bool fresh)
{
    static const char *const files[] = {"identity", "log_identity",  "ports.json",
                                        "cluster",  CLOCK_FILE_NAME, "LOCK"};
    char path[NODE_PATH_BYTES];
    if (fresh) {
        snprintf(path, sizeof path, "%s/log", dir);
        node_discard_files(path);
        snprintf(path, sizeof path, "%s/state", dir);
        node_discard_files(path);
        for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
            snprintf(path, sizeof path, "%s/%s", dir, files[i]);
            (void)unlink(path);
        }
    }
    if (made) {
        (void)rmdir(dir); /* only if nothing is in it */
    }
}
