/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_spool.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shard/base/memory.h"

enum {
    SPOOL_ORDERS_MAX = 4 * 1000 * 1000,
};

static const char *spool_directory(void)
{
    const char *directory = getenv("TMPDIR");
    return directory != NULL && directory[0] != '\0' ? directory : "/tmp";
}

static enum status spool_failed(struct problem *problem)
{
    return problem_set(problem, STATUS_IO, "",
                       "cannot keep the rows in %s: %s; set TMPDIR to another directory",
                       spool_directory(), strerror(errno));
}

static bool spool_create(struct order_spool *spool)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/souk-orders-XXXXXX", spool_directory());
    const int fd = mkstemp(path);
    if (fd < 0) {
        return false;
    }
    (void)unlink(path);
    spool->file = fdopen(fd, "w+");
    if (spool->file == NULL) {
        (void)close(fd);
    }
    return spool->file != NULL;
}

/* Returns the key that the order has in the table, or a free one. */
static uint64_t spool_key(const struct order_spool *spool, struct hash128 identity)
{
    for (uint64_t key = identity.low | 1;; key += 2) {
        const struct spooled_order *order =
            hash_table_find(&spool->orders, sizeof *order, key);
        if (order == NULL || order->check == identity.high) {
            return key;
        }
    }
}

static void spool_write(struct order_spool *spool, const void *data, size_t size)
{
    spool->size += fwrite_unlocked(data, 1, size, spool->file);
}

enum status order_spool_add(struct order_spool *spool, const struct order_row *row,
                            struct problem *problem)
{
    const uint64_t place = spool->size + 1;
    const struct hash128 identity =
        row->facts.identified
            ? order_identity(row->texts[ORDER_SOURCE], row->texts[ORDER_NUMBER],
                             row->texts[ORDER_HOLD])
            : hash128(slice_of(&place, sizeof place), 1);
    if (spool->file == NULL && !spool_create(spool)) {
        return spool_failed(problem);
    }
    struct spooled_order *order =
        hash_table_add(&spool->orders, sizeof *order, spool_key(spool, identity));
    if (spool->orders.count > SPOOL_ORDERS_MAX) {
        return problem_set(
            problem, STATUS_TOO_LARGE, "",
            "one command takes at most %d orders; import them by year or month",
            SPOOL_ORDERS_MAX);
    }
    spool_write(spool, &order->last_place, sizeof order->last_place);
    spool_write(spool, &row->facts, sizeof row->facts);
    for (unsigned i = 0; i < ORDER_TEXTS; i++) {
        spool_write(spool, row->texts[i], strlen(row->texts[i]) + 1);
    }
    order->check = identity.high;
    order->last_place = place;
    order->waits |= row->facts.waits;
    order->partly_served |= row->facts.partly_served;
    order->order_ms = order->order_ms != 0 ? order->order_ms : row->facts.order_ms;
    return ferror(spool->file) ? spool_failed(problem) : STATUS_OK;
}

/* Orders that had their units come first, so that they get them again; then the oldest.
 * An order without a time is placed when it is recorded, so it is the newest. */
static int spool_compare_turns(const void *left, const void *right)
{
    const struct spooled_order *a = *(const struct spooled_order *const *)left,
                               *b = *(const struct spooled_order *const *)right;
    if (a->waits != b->waits) {
        return a->waits ? 1 : -1;
    }
    if (a->partly_served != b->partly_served) {
        return a->partly_served ? -1 : 1;
    }
    if (a->order_ms != b->order_ms) {
        return b->order_ms == 0 || (a->order_ms != 0 && a->order_ms < b->order_ms) ? -1
                                                                                   : 1;
    }
    return (a->last_place > b->last_place) - (a->last_place < b->last_place);
}

enum status order_spool_finish(struct order_spool *spool, struct problem *problem)
{
    const struct spooled_order *slots = spool->orders.slots;
    if (spool->file == NULL) {
        return STATUS_OK;
    }
    void *bytes = fflush(spool->file) == 0 ? mmap(NULL, spool->size, PROT_READ,
                                                  MAP_SHARED, fileno(spool->file), 0)
                                           : MAP_FAILED;
    if (bytes == MAP_FAILED) {
        return spool_failed(problem);
    }
    spool->bytes = bytes;
    spool->sorted = memory_alloc(spool->orders.count * sizeof(void *));
    for (size_t slot = 0, count = 0; slot < spool->orders.capacity; slot++) {
        if (slots[slot].key != 0) {
            spool->sorted[count++] = &slots[slot];
        }
    }
    qsort(spool->sorted, spool->orders.count, sizeof(void *), spool_compare_turns);
    return STATUS_OK;
}

uint64_t order_spool_read(const struct order_spool *spool, uint64_t place,
                          struct order_row *out)
{
    const char *at = spool->bytes + place - 1;
    uint64_t previous;
    memcpy(&previous, at, sizeof previous);
    memcpy(&out->facts, at + sizeof previous, sizeof out->facts);
    at += sizeof previous + sizeof out->facts;
    for (unsigned i = 0; i < ORDER_TEXTS; i++) {
        out->texts[i] = at;
        at += strlen(at) + 1;
    }
    return previous;
}

bool order_spool_has(const struct order_spool *spool, struct hash128 identity)
{
    return hash_table_find(&spool->orders, sizeof(struct spooled_order),
                           spool_key(spool, identity)) != NULL;
}

void order_spool_close(struct order_spool *spool)
{
    if (spool->bytes != NULL) {
        (void)munmap(spool->bytes, spool->size);
    }
    if (spool->file != NULL) {
        (void)fclose(spool->file);
    }
    hash_table_close(&spool->orders);
    free(spool->sorted);
    *spool = (struct order_spool){0};
}
