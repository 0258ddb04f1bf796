/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/paced_scan.h"

#include "server/service/service_state.h"

enum {
    SCAN_PAUSE_FACTOR = 50,
};

static void scan_fire(struct runtime_timer *timer, struct moment now)
{
    struct paced_scan *scan = CONTAINER_OF(timer, struct paced_scan, timer);
    const bool busy = atomic_load(&scan->busy);
    if (!busy) {
        scan->edge.service = service_newest(scan->edge.service);
    }
    if (!busy && scan->kind->begin(scan, now)) {
        atomic_store(&scan->busy, true);
        scan->began_us = now.monotonic_us;
        scan->shard = 0;
        buffer_clear(&scan->cursor);
        paced_scan_next(scan);
    }
    scan->was_busy = busy;
    timer->lazy = scan->tick_us > RUNTIME_LAZY_US;
    runtime_timer_set(scan->edge.service->runtime, scan->loop, timer,
                      now.monotonic_us + scan->tick_us);
}

static void scan_first_tick(struct runtime_task *task, struct moment now)
{
    scan_fire(&CONTAINER_OF(task, struct paced_scan, start)->timer, now);
}

void paced_scan_start(struct paced_scan *scan, const struct paced_scan_kind *kind,
                      struct service *service, unsigned loop)
{
    scan->kind = kind;
    scan->edge = (struct edge){.service = service, .arena = &scan->arena};
    scan->loop = loop;
    scan->tick_us = kind->tick_us;
    scan->start.run = scan_first_tick;
    scan->timer.fire = scan_fire;
    arena_init(&scan->arena, NULL, 0, 0);
    runtime_post(service->runtime, loop, &scan->start);
}

void paced_scan_close(struct paced_scan *scan)
{
    buffer_close(&scan->cursor);
    arena_close(&scan->arena);
}

void paced_scan_renew(struct paced_scan *scan)
{
    scan->edge.deadline_us = service_now().monotonic_us + scan->kind->deadline_us;
}

void paced_scan_seek(struct paced_scan *scan, struct slice cursor)
{
    buffer_clear(&scan->cursor);
    buffer_append_slice(&scan->cursor, cursor);
}

void paced_scan_next(struct paced_scan *scan)
{
    arena_reset(&scan->arena);
    paced_scan_renew(scan);
    scan->kind->page(scan);
}

void paced_scan_end(struct paced_scan *scan, enum status status)
{
    const struct paced_scan_kind *kind = scan->kind;
    const uint64_t now_us = service_now().monotonic_us;
    uint64_t pause_us =
        status == STATUS_OK ? (now_us - scan->began_us) * SCAN_PAUSE_FACTOR : 0;
    pause_us = pause_us < kind->pause_min_us ? kind->pause_min_us : pause_us;
    scan->due_us =
        now_us + (pause_us < kind->pause_max_us ? pause_us : kind->pause_max_us);
    if (kind->end != NULL) {
        kind->end(scan, status);
    }
    arena_reset(&scan->arena);
    atomic_store(&scan->busy, false);
}

struct shard_address paced_scan_sku_shard(const struct paced_scan *scan)
{
    return to_shard(
        shard_map_range(scan->edge.service->map, SHARD_MAP_SKU, scan->shard)->shard_id);
}

struct replica_query paced_scan_sku_query(const struct paced_scan *scan,
                                          uint32_t page_size)
{
    return INVENTORY_READ(SKU_LIST, .page_size = page_size,
                          .page_token = buffer_slice(&scan->cursor));
}

void paced_scan_sku_next(struct paced_scan *scan, struct slice next_token)
{
    paced_scan_seek(scan, next_token);
    scan->shard += next_token.size == 0;
    if (scan->shard < shard_map_count(scan->edge.service->map, SHARD_MAP_SKU)) {
        paced_scan_next(scan);
    } else {
        paced_scan_end(scan, STATUS_OK);
    }
}
