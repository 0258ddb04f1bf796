/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/memory_budget.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include "server/node/cgroup.h"

enum {
    SHARE_STATE_PERCENT = 65,
    SHARE_PROCESS_BYTES =
        64 << 20, /* of that: buffers that do not scale with the budget */
    SHARE_REQUESTS_PERCENT = 30,
    SHARE_REQUESTS_LEAST_PERCENT = 12, /* while the process has room */
    SHARE_REQUESTS_LAST_PERCENT = 3,   /* and when it has none */
    SHARE_REQUESTS_CUSTOMER_PARTS = 3,
    SHARE_ENDED_PERCENT = 15,
    SHARE_EVIDENCE_LEAST_PERCENT = 5,
    SHARE_WORKING_PERCENT = 10,
    SHARE_WORKING_LEAST_PERCENT = 2,
    SHARE_WORKING_UP_TO_PERCENT = 95,
    SHARE_CACHE_PARTS = 32,     /* of the budget: each cache or queue gets one */
    SHARE_RETURN_S = 60,        /* for one percent of what was withheld to come back */
    SHARE_CEILING_PERCENT = 97, /* requests pass the ceiling by a step each */
    /* For writes and read steps that are under way. They do not scale with the budget. */
    USE_RESERVE_BYTES = 16 << 20,
    ALLOCATOR_SMALL_BUDGET_BYTES = 1 << 30,
    ALLOCATOR_MAPPED_BYTES_MIN = 128 << 10,
    WATCH_GROWTH_BYTES_PER_US = 500,
    WATCH_INTERVAL_US_MIN = 20 * 1000,
    STORE_WRITE_BUFFERS = 4,
    STORE_WRITE_BUFFER_BYTES_MAX = 16 << 20,
};

static uint64_t least_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t left_of(uint64_t whole, uint64_t taken)
{
    return whole > taken ? whole - taken : 0;
}

/* --- The machine ----------------------------------------------------------------------- */

static uint64_t address_space_limit(void)
{
    struct rlimit space = {.rlim_cur = RLIM_INFINITY}, data = space;
    (void)getrlimit(RLIMIT_AS, &space);
    (void)getrlimit(RLIMIT_DATA, &data);
    return least_of(space.rlim_cur, data.rlim_cur);
}

static void budget_offer(struct memory_budget *budget, uint64_t bytes, const char *source)
{
    if (bytes < budget->bytes) {
        budget->bytes = bytes;
        budget->source = source;
    }
}

static void budget_lower(int64_t *setting, int64_t standard, uint64_t share)
{
    if (*setting == standard) {
        *setting = (int64_t)least_of((uint64_t)standard, share);
    }
}

enum status memory_budget_find(struct settings *settings, struct problem *problem,
                               struct memory_budget *out_budget)
{
    struct memory_budget budget = {.bytes = UINT64_MAX};
    struct settings standard;
    if (settings->memory_budget_bytes == 0) {
        budget_offer(&budget,
                     (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE),
                     "the machine's memory");
        budget_offer(&budget, cgroup_memory_limit("/proc/self/cgroup", "/sys/fs/cgroup"),
                     "the cgroup's limit");
        /* Stacks and the allocator's reserves count against it, too. */
        budget_offer(&budget, address_space_limit() / 2, "half the address space limit");
    } else if (settings->memory_budget_bytes >= MEMORY_BUDGET_BYTES_MIN) {
        budget_offer(&budget, (uint64_t)settings->memory_budget_bytes, "the setting");
    } else {
        return problem_set(
            problem, STATUS_INVALID, "memory_budget_bytes",
            "memory_budget_bytes must be at least %d (256 MiB), or 0 to use "
            "the cgroup's limit",
            MEMORY_BUDGET_BYTES_MIN);
    }
    uint64_t part = budget.bytes / SHARE_CACHE_PARTS;
    settings_init(&standard);
    budget_lower(&settings->walk_kept_max_bytes, standard.walk_kept_max_bytes, part);
    budget_lower(&settings->answers_kept_max_bytes, standard.answers_kept_max_bytes,
                 part);
    budget_lower(&settings->apply_queue_max_bytes, standard.apply_queue_max_bytes, part);
    budget_lower(&settings->proposal_queue_max_bytes, standard.proposal_queue_max_bytes,
                 part);
    budget.store_cache_bytes = budget.copy_bytes = part;
    budget.store_write_buffer_bytes =
        least_of(part / STORE_WRITE_BUFFERS, STORE_WRITE_BUFFER_BYTES_MAX);
    *out_budget = budget;
    return STATUS_OK;
}

void memory_allocator_fit(uint64_t budget_bytes)
{
    /* Fast bins are merged all at once, which stops a loop after a shard was freed. */
    (void)mallopt(M_MXFAST, 0);
    if (budget_bytes < ALLOCATOR_SMALL_BUDGET_BYTES) {
        (void)mallopt(M_MMAP_THRESHOLD, ALLOCATOR_MAPPED_BYTES_MIN);
    }
}

unsigned memory_use_read(uint64_t budget_bytes)
{
    enum {
        SIZE,
        RESIDENT,
        FIELDS
    };
    uint64_t pages[FIELDS], page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
    if (cgroup_read_numbers("/proc/self/statm", pages, FIELDS) != FIELDS) {
        return 0;
    }
    uint64_t resident =
        (pages[RESIDENT] * page_bytes + USE_RESERVE_BYTES) * 100 / budget_bytes;
    struct rlimit space = {.rlim_cur = RLIM_INFINITY};
    (void)getrlimit(RLIMIT_AS, &space);
    uint64_t mapped = pages[SIZE] * page_bytes * 100 / space.rlim_cur;
    return (unsigned)(resident > mapped ? resident : mapped);
}

uint64_t memory_watch_interval_us(uint64_t budget_bytes, unsigned used_percent)
{
    uint64_t room = left_of(MEMORY_FULL_PERCENT, used_percent) * (budget_bytes / 100);
    return WATCH_INTERVAL_US_MIN + room / WATCH_GROWTH_BYTES_PER_US;
}

/* --- The division ---------------------------------------------------------------------- */

uint64_t memory_state_bytes(uint64_t budget_bytes)
{
    return left_of(budget_bytes / 100 * SHARE_STATE_PERCENT, SHARE_PROCESS_BYTES);
}

uint64_t memory_working_limit(uint64_t budget_bytes, unsigned used_percent,
                              uint64_t working_bytes)
{
    uint64_t percent = budget_bytes / 100;
    uint64_t others = left_of(used_percent * percent, working_bytes);
    uint64_t room = left_of(SHARE_WORKING_UP_TO_PERCENT * percent, others) / 2;
    return room < SHARE_WORKING_LEAST_PERCENT * percent
               ? SHARE_WORKING_LEAST_PERCENT * percent
               : least_of(room, SHARE_WORKING_PERCENT * percent);
}

uint64_t memory_working_room(uint64_t budget_bytes, unsigned used_percent,
                             uint64_t working_bytes)
{
    uint64_t percent = budget_bytes / 100;
    return left_of(SHARE_CEILING_PERCENT * percent,
                   left_of(used_percent * percent, working_bytes));
}

static uint64_t share_part(uint64_t pool, unsigned replicas, uint64_t used_by_others)
{
    uint64_t equal = pool / (replicas > 0 ? replicas : 1);
    uint64_t left = left_of(pool, used_by_others);
    return left > equal ? left : equal;
}

static struct customer_limits share_sessions(const struct memory_share *share)
{
    const int64_t *limits = share->limits.values;
    struct customer_limits sessions = share->sessions;
    if (limits[CLUSTER_LIMIT_SESSION_GAP] != 0) {
        sessions.gap_ms = (uint32_t)limits[CLUSTER_LIMIT_SESSION_GAP] * 1000;
    }
    if (limits[CLUSTER_LIMIT_SESSION_ITEMS] != 0) {
        sessions.items_max = (uint32_t)limits[CLUSTER_LIMIT_SESSION_ITEMS];
    }
    if (limits[CLUSTER_LIMIT_BUCKET_SESSIONS] != 0) {
        sessions.sessions_max = (uint32_t)limits[CLUSTER_LIMIT_BUCKET_SESSIONS];
    }
    sessions.opt_in = (uint32_t)limits[CLUSTER_LIMIT_CONSENT_OPT_IN];
    return sessions;
}

/* Customer shards get a part of the pool, and SKU shards what they leave of it. A SKU shard paces its
 * feeds from half of its allowance on, so the use of the others counts twice. */
static uint64_t share_requests(const struct memory_share *share, uint64_t pool,
                               bool of_customers, uint64_t own)
{
    const uint64_t part = pool / SHARE_REQUESTS_CUSTOMER_PARTS;
    if (of_customers) {
        return share_part(part, share->customer_replicas,
                          left_of(share->customer_request_bytes, own));
    }
    return share_part(
        pool - least_of(part, share->customer_request_bytes), share->sku_replicas,
        2 * left_of(share->total.request_bytes, share->customer_request_bytes + own));
}

struct shard_allowance memory_share_of(const struct memory_share *share,
                                       bool of_customers, const struct shard_usage *usage)
{
    const struct shard_usage *total = &share->total;
    const int64_t *limits = share->limits.values;
    uint64_t percent = share->budget_bytes / 100;
    uint64_t least = percent * SHARE_EVIDENCE_LEAST_PERCENT;
    /* What cannot be evicted squeezes evidence first, then ended holds, then request ids. */
    uint64_t room = left_of(percent * SHARE_STATE_PERCENT,
                            SHARE_PROCESS_BYTES + total->fixed_bytes + least);
    uint64_t requests = least_of(percent * SHARE_REQUESTS_PERCENT,
                                 most_of(room, percent * SHARE_REQUESTS_LEAST_PERCENT));
    room = left_of(room, total->request_bytes);
    uint64_t ended = least_of(percent * SHARE_ENDED_PERCENT, room > least ? room : least);
    /* Neither may grow into the memory that open holds need. */
    uint64_t unused = percent * left_of(SHARE_CEILING_PERCENT, share->used_percent);
    requests = least_of(requests, most_of(total->request_bytes + unused,
                                          percent * SHARE_REQUESTS_LAST_PERCENT));
    ended = least_of(ended, most_of(total->ended_bytes + unused / 4, percent));
    uint64_t evidence = least + left_of(room, total->ended_bytes + share->withheld_bytes);
    return (struct shard_allowance){
        .evidence_bytes =
            share_part(evidence, share->customer_replicas,
                       left_of(total->evidence_bytes, usage->evidence_bytes)),
        .request_bytes =
            least_of(share_requests(share, requests, of_customers, usage->request_bytes),
                     limits[CLUSTER_LIMIT_REQUEST_ID_MEMORY] != 0
                         ? (uint64_t)limits[CLUSTER_LIMIT_REQUEST_ID_MEMORY]
                         : share->request_max_bytes),
        .ended_bytes = share_part(ended, share->sku_replicas,
                                  left_of(total->ended_bytes, usage->ended_bytes)),
        .event_retention_ms = limits[CLUSTER_LIMIT_EVENT_RETENTION] * 1000,
        .ledger_retention_ms = limits[CLUSTER_LIMIT_LEDGER_RETENTION] * 1000,
        .full = share->full,
        .spares_holds = share->used_percent < MEMORY_HOLDS_PERCENT,
        /* Shards rebuild at the same time, so none may count on what the others leave. */
        .rebuild_bytes = share_part(evidence, share->customer_replicas, evidence),
        .sessions = share_sessions(share),
    };
}

void memory_share_observe(struct memory_share *share, unsigned used_percent)
{
    uint64_t percent = share->budget_bytes / 100;
    share->used_percent = used_percent;
    share->full =
        used_percent >= (share->full ? MEMORY_ROOM_PERCENT : MEMORY_FULL_PERCENT);
    if (used_percent < MEMORY_TIGHT_PERCENT) {
        share->withheld_bytes = left_of(share->withheld_bytes, percent / SHARE_RETURN_S);
        share->peak_percent = MEMORY_TIGHT_PERCENT;
        return;
    }
    /* Freed memory is reused rather than returned, so only further growth calls for more. */
    uint64_t growth = left_of(used_percent, share->peak_percent > MEMORY_TIGHT_PERCENT
                                                ? share->peak_percent
                                                : MEMORY_TIGHT_PERCENT);
    share->peak_percent = growth > 0 ? used_percent : share->peak_percent;
    share->withheld_bytes =
        least_of(share->withheld_bytes + (2 * growth + share->full) * percent,
                 SHARE_STATE_PERCENT * percent);
}
