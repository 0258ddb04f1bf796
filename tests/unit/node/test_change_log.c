/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <string.h>

#include "server/node/change_log.h"
#include "tests/lib/test.h"

static struct directory before, after;
static struct change_log changes;

/* Shard 1 is on the nodes "a" and 2. Node "c" holds nothing. */
static void begin(void)
{
    changes = (struct change_log){0};
    directory_init(&before);
    directory_init(&after);
    before.node_count = 3;
    before.nodes[0] = (struct directory_node){.node_id = 1, .name = "a"};
    before.nodes[1] = (struct directory_node){.node_id = 2};
    before.nodes[2] = (struct directory_node){.node_id = 3, .name = "c"};
    for (uint64_t id = 1; id <= 2; id++) {
        directory_add_place(&before, &(struct directory_place){
                                         .shard_id = 1, .replica_id = id, .node_id = id});
    }
    directory_copy(&after, &before);
}

/* Compares, and returns the changes as text, newest first. */
static const char *finish(void)
{
    static char text[512];
    const struct change *change;
    size_t size = 0;
    text[0] = '\0';
    change_log_compare(&changes, &before, &after, 5);
    for (size_t age = 0; (change = change_log_at(&changes, age)) != NULL; age++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s %d %s>%s;",
                                 change->action, (int)change->shard_id, change->from_node,
                                 change->node);
    }
    directory_close(&before);
    directory_close(&after);
    return text;
}

TEST(change_log, a_replica_that_leaves_while_another_comes_has_moved)
{
    begin();
    after.places[1].leaving = true;
    directory_add_place(
        &after, &(struct directory_place){.shard_id = 1, .replica_id = 3, .node_id = 3});
    EXPECT(strcmp(finish(), "move_replica 1 2>c;") == 0);
}

TEST(change_log, the_end_of_a_move_is_no_change)
{
    begin();
    before.places[1].leaving = after.places[1].leaving = after.places[1].let_go = true;
    EXPECT(strcmp(finish(), "") == 0);
}

TEST(change_log, a_removed_node_keeps_its_name)
{
    begin();
    after.node_count = 2;
    after.nodes[0].dead = true;
    after.places[0].leaving = true;
    EXPECT(strcmp(finish(), "remove_replica 1 >a;node_dead 0 >a;remove_node 0 >c;") == 0);
}

TEST(change_log, a_split_is_one_change)
{
    begin();
    layout_add(&after.layout, &(struct layout_shard){.shard_id = 1, .retired_by = 1});
    for (uint64_t id = 2; id <= 3; id++) {
        layout_add(&after.layout, &(struct layout_shard){.shard_id = id, .parent_id = 1});
        after.places[id - 2].shard_id = id;
    }
    EXPECT(strcmp(finish(), "split_shard 1 >;") == 0);
    EXPECT(change_log_at(&changes, 0)->child_ids[1] == 3);
}

TEST(change_log, keeps_the_newest)
{
    begin();
    for (after.generation = 1; after.generation <= 250; after.generation++) {
        change_log_compare(&changes, &before, &after, 5);
    }
    EXPECT(change_log_at(&changes, 0)->generation == 250);
    EXPECT(change_log_at(&changes, CHANGE_LOG_MAX - 1)->generation == 151);
    EXPECT(change_log_at(&changes, CHANGE_LOG_MAX) == NULL);
    directory_close(&before);
    directory_close(&after);
}
