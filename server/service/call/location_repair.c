/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/location_repair.h"

#include <stdlib.h>

#include "server/service/call/paced_scan.h"
#include "server/service/call/scatter.h"
#include "server/service/service_state.h"
#include "shard/base/buffer.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

enum {
    TICK_US = 2 * 1000 * 1000,
    ROUND_DEADLINE_US = 2 * 1000 * 1000,
    /* In a row: a shard that comes back may apply a delayed write after the first has read it. */
    PASSES = 2,
    PAGE_LOCATIONS = 50,
    /* One round makes the pages agree, unless a recovery has left a copy without its home. */
    PAGE_ROUNDS_MAX = 4,
};

struct location_repair {
    /* All shards list locations in the same order, so its cursor pages through all of them. */
    struct paced_scan scan;
    _Atomic(bool) scheduled;
    /* All that follows belongs to the scan's callbacks. */
    unsigned passes_due;
    /* Reads one location fewer. A token names the next location, and so this one names the last
     * of the page, which all shards have; they may lack the one after it. */
    struct shard_request *cursor;
    unsigned page_rounds;
    struct scatter scatter;
};

static void pass_end(struct paced_scan *scan, enum status status)
{
    struct location_repair *repair = CONTAINER_OF(scan, struct location_repair, scan);
    repair->passes_due = status == STATUS_OK ? repair->passes_due - 1 : PASSES;
    repair->page_rounds = 0;
}

static void page_written(struct scatter *scatter)
{
    struct location_repair *repair =
        CONTAINER_OF(scatter, struct location_repair, scatter);
    struct slice next = repair->cursor->answer.inventory.next_page_token;
    if (scatter_status(scatter) != STATUS_OK) {
        paced_scan_end(&repair->scan, scatter_status(scatter));
    } else if (scatter->part_count > 0 && ++repair->page_rounds < PAGE_ROUNDS_MAX) {
        /* The pages differed, so the cursor may be too far. */
        paced_scan_next(&repair->scan);
    } else if (next.size > 0) {
        repair->page_rounds = 0;
        paced_scan_seek(&repair->scan, next);
        paced_scan_next(&repair->scan);
    } else {
        paced_scan_end(&repair->scan, STATUS_OK);
    }
}

static bool page_has(const struct inventory_answer *page,
                     const struct inventory_location *location)
{
    for (uint32_t i = 0; i < page->location_count; i++) {
        if (slice_equal(page->locations[i].location_id, location->location_id)) {
            return page->locations[i].version >= location->version;
        }
    }
    return false;
}

/* Appends the locations of a page whose home is its own shard. */
static void page_collect(const struct shard_request *read, uint64_t hash_seed,
                         struct buffer *originals)
{
    const struct inventory_answer *page = &read->answer.inventory;
    const struct key_range range = {read->range->start, read->range->end};
    for (uint32_t i = 0; i < page->location_count; i++) {
        if (key_range_contains(range,
                               hash64(page->locations[i].location_id, hash_seed))) {
            buffer_append(originals, &page->locations[i], sizeof page->locations[i]);
        }
    }
}

/* Adds a proposal with the copies that a shard's page lacks, if there are any. */
static void page_send(struct scatter *scatter, const struct shard_request *read,
                      const struct inventory_location *originals, size_t count)
{
    struct shard_request *part = NULL;
    for (size_t i = 0; i < count && (part == NULL || part->status == STATUS_OK); i++) {
        const struct inventory_command copy = {.kind = INVENTORY_LOCATION_COPY,
                                               .location_upsert.location = originals[i]};
        if (page_has(&read->answer.inventory, &originals[i])) {
            continue;
        }
        if (part == NULL) {
            part = scatter_add(scatter, to_shard(read->range->shard_id));
            (void)shard_request_commands(part, count);
            part->command_count = 0;
        }
        part->status = command_encode_sku(&copy, part->arena,
                                          &part->commands[part->command_count++]);
    }
}

static void page_compare(struct scatter *scatter)
{
    struct location_repair *repair =
        CONTAINER_OF(scatter, struct location_repair, scatter);
    struct shard_request **reads = scatter->parts;
    unsigned count = scatter->part_count - 1; /* without the cursor */
    struct buffer originals = {0};
    if (scatter_status(scatter) != STATUS_OK) {
        paced_scan_end(&repair->scan, scatter_status(scatter));
        return;
    }
    paced_scan_renew(&repair->scan);
    for (unsigned p = 0; p < count; p++) {
        page_collect(reads[p], repair->scan.edge.service->map->hash_seed, &originals);
    }
    for (unsigned p = 0; p < count; p++) {
        page_send(scatter, reads[p], (const void *)originals.data,
                  originals.size / sizeof(struct inventory_location));
    }
    buffer_close(&originals);
    scatter_run(scatter, page_written);
}

static enum status page_fill(struct shard_request *part, void *user)
{
    const struct location_repair *repair = user;
    part->query = INVENTORY_READ(LOCATION_LIST, .page_size = PAGE_LOCATIONS,
                                 .page_token = buffer_slice(&repair->scan.cursor));
    return STATUS_OK;
}

static void page_read(struct paced_scan *scan)
{
    struct location_repair *repair = CONTAINER_OF(scan, struct location_repair, scan);
    scatter_init(&repair->scatter, &repair->scan.edge);
    (void)scatter_all(&repair->scatter, SHARD_MAP_SKU, page_fill, repair);
    repair->cursor = scatter_add(&repair->scatter, to_key(SHARD_MAP_SKU, 0));
    (void)page_fill(repair->cursor, repair);
    repair->cursor->query.inventory.page_size--;
    scatter_run(&repair->scatter, page_compare);
}

static bool pass_begin(struct paced_scan *scan, struct moment now)
{
    struct location_repair *repair = CONTAINER_OF(scan, struct location_repair, scan);
    (void)now;
    if (scan->was_busy) { /* so that a whole tick lies between two passes */
        return false;
    }
    if (repair->passes_due > 0) {
        return true;
    }
    /* The passes begin at the next tick, because the write sends copies itself. */
    repair->passes_due = atomic_exchange(&repair->scheduled, false) ? PASSES : 0;
    return false;
}

static const struct paced_scan_kind repair_scan = {
    .tick_us = TICK_US,
    .deadline_us = ROUND_DEADLINE_US,
    .begin = pass_begin,
    .page = page_read,
    .end = pass_end,
};

struct location_repair *location_repair_start(struct service *service)
{
    struct location_repair *repair = memory_zalloc(sizeof *repair);
    location_repair_schedule(repair);
    paced_scan_start(&repair->scan, &repair_scan, service, 0);
    return repair;
}

void location_repair_schedule(struct location_repair *repair)
{
    atomic_store(&repair->scheduled, true);
}

void location_repair_free(struct location_repair *repair)
{
    paced_scan_close(&repair->scan);
    free(repair);
}
