/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/survivor.h"

#include "server/node/disk.h"
#include "server/node/roster.h"

enum status survivor_open(struct survivor *survivor, const char *dir,
                          const struct settings *settings, struct problem *problem)
{
    uint16_t port;
    directory_init(&survivor->directory);
    TRY(folder_open(file_system_posix(), dir, NULL, problem, &survivor->folder));
    if (roster_read(file_system_posix(), dir, &port, &survivor->directory) != STATUS_OK) {
        survivor->directory.version = 0; /* the state names all but the newest replicas */
    }
    return disk_open(survivor->folder, (uint64_t)settings->log_segment_bytes, problem,
                     &survivor->store, &survivor->log);
}

void survivor_close(struct survivor *survivor)
{
    store_close(survivor->store);
    log_store_close(survivor->log);
    folder_close(survivor->folder);
    directory_close(&survivor->directory);
    *survivor = (struct survivor){0};
}

/* Before its first flush, only the log knows a replica. */
static uint64_t survivor_logged_replica(const struct survivor *survivor,
                                        uint64_t shard_id)
{
    uint64_t node_id = folder_identity(survivor->folder)->node_id;
    uint64_t replica_id = node_id == 1 ? shard_id : 0;
    struct log_bounds bounds;
    size_t first;
    size_t count = directory_shard_places(&survivor->directory, shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &survivor->directory.places[i];
        if (place->node_id == node_id &&
            log_store_bounds(survivor->log, place->replica_id, &bounds) == STATUS_OK) {
            replica_id = place->replica_id;
        }
    }
    return directory_replica_gone(&survivor->directory, replica_id) ? 0 : replica_id;
}

static enum status survivor_read_meta(const struct survivor *survivor, uint64_t shard_id,
                                      struct survivor_copy *copy)
{
    struct buffer key = {0}, value = {0};
    struct meta_descriptor descriptor;
    key_append_meta(&key, &(struct key_meta){shard_id, META_DESCRIPTOR});
    enum status status = store_get(survivor->store, NULL, buffer_slice(&key), &value);
    status = status == STATUS_OK
                 ? meta_descriptor_decode(buffer_slice(&value), &descriptor)
                 : status;
    if (status == STATUS_OK) {
        copy->replica_id = descriptor.replica_id;
        copy->feature_level = descriptor.feature_level;
        buffer_clear(&key);
        key_append_meta(&key, &(struct key_meta){shard_id, META_APPLIED});
        status = store_get(survivor->store, NULL, buffer_slice(&key), &value);
    }
    status = status == STATUS_OK
                 ? meta_applied_decode(buffer_slice(&value), &copy->applied)
                 : status;
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

struct survivor_copy survivor_find(const struct survivor *survivor, uint64_t shard_id)
{
    struct survivor_copy copy = {
        .replica_id = survivor_logged_replica(survivor, shard_id),
        .feature_level = folder_identity(survivor->folder)->first_feature_level};
    struct log_bounds bounds = {0};
    if (survivor_read_meta(survivor, shard_id, &copy) != STATUS_OK ||
        copy.replica_id == 0) {
        return (struct survivor_copy){0};
    }
    copy.log_lost =
        log_store_bounds(survivor->log, copy.replica_id, &bounds) != STATUS_OK ||
        bounds.damaged || bounds.first_index > copy.applied.index + 1;
    bool ahead = !copy.log_lost && bounds.last_index > copy.applied.index;
    copy.last_index = ahead ? bounds.last_index : copy.applied.index;
    copy.last_term = ahead ? bounds.last_term : copy.applied.term;
    /* With a note, a snapshot was being installed over the rows. */
    copy.survivor = bounds.noted || copy.last_index == 0 ? NULL : survivor;
    return copy;
}
