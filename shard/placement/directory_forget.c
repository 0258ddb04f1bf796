/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deleting the places of departed replicas, so that a cluster can move replicas for ever. A place
 * outlives its replica by one whole round of departures, since a removed node is reached through
 * it for as long as its groups need its vote.
 */
#include "shard/placement/directory.h"

/* `places` are those of one shard. */
static bool place_has_departed(const struct directory *directory,
                               const struct directory_place *places, size_t count,
                               size_t index)
{
    const struct directory_place *place = &places[index];
    const struct layout_shard *shard = layout_find(&directory->layout, place->shard_id);
    /* A node that has missed a split finds the first members of the children by position. */
    if (!place->leaving || (shard != NULL && index < shard->born_replicas)) {
        return false;
    }
    bool departed = place->let_go || directory_node_removed(directory, place->node_id);
    /* A replica that its node never opened is never let go. */
    for (size_t i = index + 1; i < count && !departed; i++) {
        departed = places[i].node_id == place->node_id && places[i].leaving;
    }
    return departed;
}

bool directory_forget_due(const struct directory *directory)
{
    size_t departed = 0;
    for (size_t at = 0; directory->place_count >= DIRECTORY_DEPARTED_MAX &&
                        at < directory->place_count;) {
        size_t count =
            directory_shard_places(directory, directory->places[at].shard_id, &at);
        for (size_t i = 0; i < count; i++) {
            departed += !directory->places[at + i].expired &&
                        place_has_departed(directory, &directory->places[at], count, i);
        }
        at += count;
    }
    return departed >= DIRECTORY_DEPARTED_MAX;
}

void directory_forget(struct directory *directory)
{
    struct directory_place *places = directory->places;
    size_t kept = 0;
    for (size_t at = 0, end = 0; at < directory->place_count; at = end) {
        while (end < directory->place_count &&
               places[end].shard_id == places[at].shard_id) {
            end++;
        }
        for (size_t i = at; i < end; i++) {
            struct directory_place place = places[i];
            bool deleted = place.expired;
            place.expired = place_has_departed(directory, &places[at], end - at, i - at);
            if (!deleted) {
                places[kept++] = place;
            }
        }
    }
    directory->place_count = kept;
    directory->forget_count++;
    directory->version++;
}

bool directory_replica_forgotten(const struct directory *directory, uint64_t shard_id,
                                 uint64_t replica_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    bool forgotten = directory->forget_count > 0 && count > 0 && replica_id != 0 &&
                     replica_id < directory->next_replica_id;
    for (size_t i = first; i < first + count && forgotten; i++) {
        forgotten = directory->places[i].replica_id != replica_id;
    }
    return forgotten;
}
