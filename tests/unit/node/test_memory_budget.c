/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/node/cgroup.h"
#include "server/node/memory_budget.h"
#include "server/node/thread_counts.h"
#include "tests/lib/test.h"

#define MIB (UINT64_C(1) << 20)

/* A file, or a directory where there is no text. */
struct entry {
    const char *path;
    const char *text;
};

/* The first entry stands for /proc/self/cgroup. */
static uint64_t limit_of(uint64_t (*read_limit)(const char *, const char *),
                         const struct entry *entries, size_t count)
{
    char root[] = "/tmp/souk-cgroup-XXXXXX", path[128];
    EXPECT(mkdtemp(root) != NULL);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", root, entries[i].path);
        FILE *file = entries[i].text != NULL ? fopen(path, "w") : NULL;
        EXPECT(file != NULL ? fputs(entries[i].text, file) >= 0 && fclose(file) == 0
                            : mkdir(path, 0700) == 0);
    }
    (void)snprintf(path, sizeof path, "%s/%s", root, entries[0].path);
    uint64_t limit = read_limit(path, root);
    while (count-- > 0) {
        (void)snprintf(path, sizeof path, "%s/%s", root, entries[count].path);
        EXPECT(remove(path) == 0);
    }
    EXPECT(rmdir(root) == 0);
    return limit;
}

TEST(memory_budget, the_lowest_limit_of_a_cgroup_and_its_ancestors_counts)
{
    const struct entry nested[] = {{"self", "0::/pod/app\n"},
                                   {"pod", NULL},
                                   {"pod/memory.max", "2147483648\n"},
                                   {"pod/app", NULL},
                                   {"pod/app/memory.max", "max\n"}};
    const struct entry container_v1[] = {
        {"self", "5:cpu:/\n4:memory:/docker/abc\n0::/\n"},
        {"memory", NULL},
        {"memory/memory.limit_in_bytes", "536870912\n"}};
    const struct entry unlimited[] = {{"self", "nonsense\n0::/\n"},
                                      {"memory.max", "max\n"}};
    EXPECT_EQ(limit_of(cgroup_memory_limit, nested, 5), 2048 * MIB);
    EXPECT_EQ(limit_of(cgroup_memory_limit, container_v1, 3), 512 * MIB);
    EXPECT(limit_of(cgroup_memory_limit, unlimited, 2) == UINT64_MAX);
}

TEST(thread_counts, the_lowest_cpu_quota_counts_rounded_up)
{
    const struct entry nested[] = {{"self", "0::/pod/app\n"},
                                   {"pod", NULL},
                                   {"pod/cpu.max", "250000 100000\n"},
                                   {"pod/app", NULL},
                                   {"pod/app/cpu.max", "max 100000\n"}};
    struct entry container_v1[] = {{"self", "6:cpuset:/\n5:cpuacct,cpu:/docker/abc\n"},
                                   {"cpu", NULL},
                                   {"cpu/cpu.cfs_period_us", "100000\n"},
                                   {"cpu/cpu.cfs_quota_us", "50000\n"}};
    EXPECT_EQ(limit_of(cgroup_core_limit, nested, 5), 3);
    EXPECT_EQ(limit_of(cgroup_core_limit, container_v1, 4), 1);
    container_v1[3].text = "-1\n";
    EXPECT(limit_of(cgroup_core_limit, container_v1, 4) == UINT64_MAX);
}

TEST(thread_counts, follow_cores_and_memory_unless_they_are_set)
{
    static const struct {
        unsigned cores, gib, rpc, loops, searches;
    } cases[] = {{1, 64, 1, 1, 1},     {2, 64, 1, 1, 1}, {4, 64, 2, 1, 1},
                 {8, 64, 3, 2, 2},     {16, 2, 6, 2, 4}, {16, 0, 6, 1, 4},
                 {256, 512, 16, 8, 16}};
    struct settings settings;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        settings_init(&settings);
        thread_counts_derive(&settings, cases[i].cores, 1024 * MIB * cases[i].gib);
        EXPECT_EQ(settings.rpc_workers, cases[i].rpc);
        EXPECT_EQ(settings.shard_loops, cases[i].loops);
        EXPECT_EQ(settings.search_workers, cases[i].searches);
    }
    settings.rpc_workers = settings.shard_loops = 1;
    settings.search_workers = 0;
    thread_counts_derive(&settings, 64, 65536 * MIB);
    EXPECT(settings.rpc_workers == 1 && settings.shard_loops == 1 &&
           settings.search_workers == 0);
}

TEST(memory_budget, it_sizes_the_caches_that_were_left_at_their_default)
{
    struct settings settings;
    struct memory_budget budget;
    struct problem problem;
    settings_init(&settings);
    settings.memory_budget_bytes = 1;
    EXPECT_STATUS(memory_budget_find(&settings, &problem, &budget), STATUS_INVALID);
    settings.memory_budget_bytes = 512 * MIB;
    settings.answers_kept_max_bytes = 100 * MIB;
    EXPECT_OK(memory_budget_find(&settings, &problem, &budget));
    EXPECT_EQ(budget.store_cache_bytes, 16 * MIB);
    EXPECT_EQ(settings.walk_kept_max_bytes, 16 * MIB);
    EXPECT_EQ(settings.answers_kept_max_bytes, 100 * MIB);
    settings.memory_budget_bytes = 65536 * MIB;
    EXPECT_OK(memory_budget_find(&settings, &problem, &budget));
    EXPECT_EQ(budget.store_cache_bytes, 2048 * MIB);
}

TEST(memory_budget, evidence_yields_first_and_a_busy_shard_takes_what_others_leave)
{
    struct memory_share share = {.budget_bytes = 1000 * MIB,
                                 .request_max_bytes = 1024 * MIB,
                                 .sku_replicas = 4,
                                 .customer_replicas = 1};
    const struct shard_usage idle = {0}, busy = {.request_bytes = 280 * MIB};
    EXPECT_EQ(memory_share_of(&share, false, &idle).evidence_bytes, 586 * MIB);
    share.total = (struct shard_usage){
        .fixed_bytes = 70 * MIB, .request_bytes = 280 * MIB, .ended_bytes = 100 * MIB};
    EXPECT_EQ(memory_share_of(&share, false, &idle).evidence_bytes, 136 * MIB);
    EXPECT_EQ(memory_share_of(&share, false, &busy).request_bytes, 300 * MIB);
    EXPECT_EQ(memory_share_of(&share, false, &idle).request_bytes, 75 * MIB);
    EXPECT_EQ(memory_share_of(&share, true, &idle).request_bytes, 100 * MIB);
    share.limits.values[CLUSTER_LIMIT_REQUEST_ID_MEMORY] = 2 * MIB;
    EXPECT_EQ(memory_share_of(&share, false, &busy).request_bytes, 2 * MIB);
    share.total.fixed_bytes = 900 * MIB;
    EXPECT_EQ(memory_share_of(&share, false, &idle).evidence_bytes, 50 * MIB);
}

TEST(memory_budget, a_full_node_stays_full_until_it_has_real_room)
{
    static const struct {
        unsigned percent;
        bool full;
    } steps[] = {{92, false}, {93, true}, {90, true}, {89, false}};
    struct memory_share share = {.budget_bytes = 1000 * MIB};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        memory_share_observe(&share, steps[i].percent);
        EXPECT_EQ(share.full, steps[i].full);
    }
    uint64_t withheld = share.withheld_bytes;
    EXPECT(withheld > 0);
    memory_share_observe(&share, 89); /* high, but not growing */
    EXPECT_EQ(share.withheld_bytes, withheld);
    memory_share_observe(&share, 50);
    EXPECT(share.withheld_bytes < withheld);
}

TEST(memory_budget, working_memory_gets_a_tenth_unless_the_rest_leaves_less_room)
{
    const uint64_t budget = 1000 * MIB;
    EXPECT_EQ(memory_working_limit(budget, 50, 0), 100 * MIB);
    EXPECT_EQ(memory_working_limit(budget, 85, 100 * MIB), 100 * MIB);
    EXPECT_EQ(memory_working_limit(budget, 85, 0), 50 * MIB);
    EXPECT_EQ(memory_working_limit(budget, 99, 0), 20 * MIB);
}

TEST(memory_budget, requests_and_measurements_follow_the_room_that_is_left)
{
    const uint64_t budget = 1000 * MIB;
    EXPECT_EQ(memory_working_room(budget, 85, 0), 120 * MIB);
    EXPECT_EQ(memory_working_room(budget, 85, 50 * MIB), 170 * MIB);
    EXPECT_EQ(memory_working_room(budget, 99, 0), 0);
    EXPECT(memory_watch_interval_us(budget, 40) > 1000000);
    EXPECT(memory_watch_interval_us(budget, 90) < 130000);
    EXPECT_EQ(memory_watch_interval_us(budget, 99), 20 * 1000);
}

TEST(memory_budget, holds_outlast_other_writes_and_profiles_leave_them_request_ids)
{
    struct memory_share share = {
        .budget_bytes = 1000 * MIB,
        .request_max_bytes = 1024 * MIB,
        .total = {.fixed_bytes = 700 * MIB, .request_bytes = 200 * MIB},
        .customer_request_bytes = 200 * MIB,
        .sku_replicas = 1,
        .customer_replicas = 1};
    const struct shard_usage idle = {0};
    memory_share_observe(&share, 96);
    struct shard_allowance allowance = memory_share_of(&share, false, &idle);
    EXPECT(allowance.full && allowance.spares_holds);
    EXPECT_EQ(allowance.request_bytes, 80 * MIB);
    memory_share_observe(&share, 100);
    EXPECT(!memory_share_of(&share, false, &idle).spares_holds);
}
