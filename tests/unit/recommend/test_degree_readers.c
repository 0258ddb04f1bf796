/* SPDX-License-Identifier: Apache-2.0 */
/* Threads that share a degree table, each writing its own shard while it reads all. */
#include <pthread.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/recommend/degree_log.h"
#include "tests/lib/test.h"

enum {
    THREADS = 3,
    ROUNDS = 200,
    ITEMS_PER_ROUND = 20,
    STEADY_ITEM = 7, /* every shard counts it once, throughout */
    PERIOD = 2960,
};

struct sharing {
    struct degree_threads threads;
    pthread_mutex_t lock;
    void **retired;
    size_t retired_count;
    size_t retired_capacity;
};

struct writer {
    pthread_t thread;
    uint64_t shard_id;
    struct degree_table *table;
    struct degree_log log;
    unsigned wrong;
};

static void sharing_lock(struct degree_threads *threads, bool held)
{
    (held ? pthread_mutex_lock
          : pthread_mutex_unlock)(&CONTAINER_OF(threads, struct sharing, threads)->lock);
}

static void sharing_retire(struct degree_threads *threads, void *block)
{
    struct sharing *sharing = CONTAINER_OF(threads, struct sharing, threads);
    memory_reserve((void **)&sharing->retired, &sharing->retired_capacity,
                   sharing->retired_count + 1, sizeof block);
    sharing->retired[sharing->retired_count++] = block;
}

/* Every tenth delta is whole, and has only the steady item and those of its round. */
static void writer_publish(struct writer *writer, uint64_t round)
{
    struct degree_delta delta;
    if (round % 10 == 0) {
        degree_log_restart(&writer->log);
        degree_log_note(&writer->log, STEADY_ITEM, PERIOD, 1);
    }
    for (uint64_t i = 0; i < ITEMS_PER_ROUND; i++) {
        degree_log_note_at(&writer->log, i % 2 * round, 100 + round * 10 + i,
                           PERIOD - (int64_t)writer->shard_id, 1);
    }
    degree_log_take(&writer->log, round + 1, &delta);
    writer->wrong +=
        degree_table_apply(writer->table, writer->shard_id, &delta) != STATUS_OK;
    degree_delta_close(&delta);
}

static void *writer_run(void *user)
{
    struct writer *writer = user;
    for (uint64_t round = 1; round < ROUNDS; round++) {
        size_t count;
        writer_publish(writer, round);
        (void)degree_table_popular(writer->table, PERIOD * DEGREE_PERIOD_MS, &count);
        writer->wrong +=
            count == 0 || degree_table_items(writer->table, STEADY_ITEM) != THREADS ||
            degree_table_items_at(writer->table, round, 101 + round * 10) < 1;
    }
    return NULL;
}

TEST(degree_readers, never_miss_a_count_while_others_grow_the_table_or_start_over)
{
    struct sharing sharing = {{sharing_lock, sharing_retire},
                              .lock = PTHREAD_MUTEX_INITIALIZER};
    struct writer writers[THREADS];
    struct degree_table *table = degree_table_new();
    for (unsigned i = 0; i < THREADS; i++) {
        writers[i] = (struct writer){.shard_id = i, .table = degree_table_share(table)};
        writer_publish(&writers[i], 0);
    }
    degree_table_set_threads(table, &sharing.threads);
    for (unsigned i = 0; i < THREADS; i++) {
        EXPECT_EQ(pthread_create(&writers[i].thread, NULL, writer_run, &writers[i]), 0);
    }
    for (unsigned i = 0; i < THREADS; i++) {
        pthread_join(writers[i].thread, NULL);
        EXPECT_EQ(writers[i].wrong, 0);
        degree_log_close(&writers[i].log);
        degree_table_free(writers[i].table);
    }
    EXPECT_EQ(degree_table_total(table), THREADS * (1 + INT64_C(10) * ITEMS_PER_ROUND));
    EXPECT(sharing.retired_count > 0);
    for (size_t i = 0; i < sharing.retired_count; i++) {
        free(sharing.retired[i]);
    }
    free((void *)sharing.retired);
    degree_table_free(table);
}
