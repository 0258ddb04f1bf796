/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/change_log.h"

#include <inttypes.h>
#include <stdio.h>

struct comparison {
    struct change_log *log;
    const struct directory *before;
    const struct directory *after;
    int64_t time_ms;
};

static void change_name(const struct comparison *both, uint64_t node_id,
                        char out_name[SPEC_LABEL_BYTES_MAX + 1])
{
    const struct directory_node *node = directory_find_node(both->after, node_id);
    node = node != NULL ? node : directory_find_node(both->before, node_id);
    if (node != NULL && node->name[0] != '\0') {
        snprintf(out_name, SPEC_LABEL_BYTES_MAX + 1, "%s", node->name);
    } else if (node_id != 0) {
        snprintf(out_name, SPEC_LABEL_BYTES_MAX + 1, "%" PRIu64, node_id);
    }
}

static struct change *change_add(const struct comparison *both, const char *action,
                                 uint64_t shard_id, uint64_t node_id)
{
    struct change *change = &both->log->changes[both->log->added++ % CHANGE_LOG_MAX];
    *change =
        (struct change){.time_ms = both->time_ms, .action = action, .shard_id = shard_id};
    change_name(both, node_id, change->node);
    return change;
}

static void changes_of_nodes(const struct comparison *both)
{
    for (size_t i = 0; i < both->before->node_count; i++) {
        uint64_t node_id = both->before->nodes[i].node_id;
        if (directory_find_node(both->after, node_id) == NULL) {
            change_add(both, "remove_node", 0, node_id);
        }
    }
    for (size_t i = 0; i < both->after->node_count; i++) {
        const struct directory_node *node = &both->after->nodes[i];
        const struct directory_node *old =
            directory_find_node(both->before, node->node_id);
        if (old == NULL) {
            change_add(both, "add_node", 0, node->node_id);
        } else if (old->dead != node->dead) {
            change_add(both, node->dead ? "node_dead" : "node_alive", 0, node->node_id);
        }
    }
}

static void changes_of_splits(const struct comparison *both)
{
    const struct layout *layout = &both->after->layout;
    for (size_t i = 0; i < layout->shard_count; i++) {
        uint64_t shard_id = layout->shards[i].shard_id;
        if (layout->shards[i].retired_by == 0) {
            continue;
        }
        const struct layout_shard *old = layout_find(&both->before->layout, shard_id);
        if (old == NULL || old->retired_by == 0) {
            const struct layout_shard *children = layout_children(layout, shard_id);
            struct change *change = change_add(both, "split_shard", shard_id, 0);
            change->child_ids[0] = children[0].shard_id;
            change->child_ids[1] = children[1].shard_id;
        }
    }
}

/* The next node that is to hold the shard in `one` but not in `other`; 0 after the last. `cursor`
 * begins at 0. */
static uint64_t next_only_in(const struct directory *one, const struct directory *other,
                             uint64_t shard_id, size_t *cursor)
{
    size_t first, count = directory_shard_places(one, shard_id, &first);
    while (*cursor < count) {
        const struct directory_place *place = &one->places[first + (*cursor)++];
        if (!place->leaving &&
            directory_own_place(other, shard_id, place->node_id) == NULL) {
            return place->node_id;
        }
    }
    return 0;
}

static void changes_of_shard(const struct comparison *both, uint64_t shard_id)
{
    size_t added = 0, removed = 0;
    for (;;) {
        uint64_t to = next_only_in(both->after, both->before, shard_id, &added);
        uint64_t from = next_only_in(both->before, both->after, shard_id, &removed);
        if (to != 0) {
            const char *action = from != 0 ? "move_replica" : "add_replica";
            change_name(both, from, change_add(both, action, shard_id, to)->from_node);
        } else if (from != 0) {
            change_add(both, "remove_replica", shard_id, from);
        } else {
            return;
        }
    }
}

/* The replicas of the metadata group follow from the nodes, and those of a split from the split. */
static void changes_of_replicas(const struct comparison *both)
{
    const struct directory *before = both->before;
    for (size_t i = 0; i < before->place_count; i++) {
        uint64_t shard_id = before->places[i].shard_id;
        const struct layout_shard *shard = layout_find(&both->after->layout, shard_id);
        if ((i == 0 || before->places[i - 1].shard_id != shard_id) &&
            shard_id != DIRECTORY_SHARD_ID && (shard == NULL || shard->retired_by == 0)) {
            changes_of_shard(both, shard_id);
        }
    }
}

void change_log_compare(struct change_log *log, const struct directory *before,
                        const struct directory *after, int64_t time_ms)
{
    const struct comparison both = {log, before, after, time_ms};
    if (after->generation != before->generation) {
        change_add(&both, "apply_manifest", 0, 0)->generation = after->generation;
    }
    changes_of_nodes(&both);
    changes_of_splits(&both);
    changes_of_replicas(&both);
}

const struct change *change_log_at(const struct change_log *log, size_t age)
{
    return age < log->added && age < CHANGE_LOG_MAX
               ? &log->changes[(log->added - 1 - age) % CHANGE_LOG_MAX]
               : NULL;
}
