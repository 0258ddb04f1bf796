/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/merchandising/label_loader.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/service/call/paced_scan.h"
#include "server/service/service_state.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

#define WANTED_US (UINT64_C(10) * 60 * 1000 * 1000)

enum {
    TICK_US = 250 * 1000,
    PAUSE_MIN_US = 1000 * 1000,
    PAUSE_MAX_US = 10 * 60 * 1000 * 1000,
    CALL_DEADLINE_US = 2 * 1000 * 1000,
    PAGE_SKUS = 250,
};

struct label_loader {
    struct label_source source;
    struct paced_scan scan;
    _Atomic(bool) keep;
    _Atomic(uint64_t) wanted_until_us;
    pthread_rwlock_t lock; /* of `current` */
    struct labels *current;
    /* All that follows belongs to the scan's callbacks. */
    struct labels *next;
    uint64_t charged_bytes; /* of both */
    uint64_t left_out;      /* SKUs for which `next` had no room */
    bool warned;
    struct shard_request request;
};

static void loader_replace(struct label_loader *loader, struct labels *labels)
{
    pthread_rwlock_wrlock(&loader->lock);
    struct labels *old = loader->current;
    loader->current = labels;
    pthread_rwlock_unlock(&loader->lock);
    labels_free(old);
}

static void loader_charge(struct label_loader *loader)
{
    runtime_charge_copy(loader->scan.edge.service->runtime, &loader->charged_bytes,
                        labels_bytes(loader->current) + labels_bytes(loader->next));
}

static void loader_warn(struct label_loader *loader)
{
    if (loader->left_out > 0 && !loader->warned) {
        log_event(LOG_WARN,
                  "the table of brands and categories is full, so favourites leave out "
                  "some SKUs; raise memory_budget_bytes",
                  LOG_U64("skus", loader->left_out));
    }
    loader->warned = loader->left_out > 0;
}

/* A listing that fails leaves the older labels in place. */
static void loader_end(struct paced_scan *scan, enum status status)
{
    struct label_loader *loader = CONTAINER_OF(scan, struct label_loader, scan);
    if (status == STATUS_OK) {
        loader_replace(loader, loader->next);
        loader_warn(loader);
    } else {
        labels_free(loader->next);
    }
    loader->next = NULL;
    loader_charge(loader);
}

static void loader_answered(struct shard_request *call)
{
    struct label_loader *loader = CONTAINER_OF(call, struct label_loader, request);
    const struct inventory_answer *page = &call->answer.inventory;
    if (call->status != STATUS_OK) {
        paced_scan_end(&loader->scan, call->status);
        return;
    }
    for (uint32_t i = 0; i < page->sku_count; i++) {
        loader->left_out += !labels_add(loader->next, &page->skus[i]);
    }
    loader_charge(loader);
    paced_scan_sku_next(&loader->scan, page->next_page_token);
}

static void loader_read(struct paced_scan *scan)
{
    struct label_loader *loader = CONTAINER_OF(scan, struct label_loader, scan);
    shard_request_init(&loader->request, &scan->edge, paced_scan_sku_shard(scan));
    loader->request.query = paced_scan_sku_query(scan, PAGE_SKUS);
    shard_request_send(&loader->request, loader_answered);
}

static bool loader_begin(struct paced_scan *scan, struct moment now)
{
    struct label_loader *loader = CONTAINER_OF(scan, struct label_loader, scan);
    if (!atomic_load(&loader->keep) &&
        now.monotonic_us >= atomic_load(&loader->wanted_until_us)) {
        loader_replace(loader, NULL);
        scan->due_us = 0;
        loader_charge(loader);
    } else if (now.monotonic_us >= scan->due_us) {
        loader->next = labels_new(loader->scan.edge.service->options.copy_bytes_max);
        loader->left_out = 0;
        return true;
    }
    return false;
}

static const struct paced_scan_kind label_scan = {
    .tick_us = TICK_US,
    .deadline_us = CALL_DEADLINE_US,
    .pause_min_us = PAUSE_MIN_US,
    .pause_max_us = PAUSE_MAX_US,
    .begin = loader_begin,
    .page = loader_read,
    .end = loader_end,
};

static enum status loader_favourites(struct label_source *source,
                                     const struct facts *facts, struct arena *arena,
                                     struct favourites *out)
{
    struct label_loader *loader = CONTAINER_OF(source, struct label_loader, source);
    *out = (struct favourites){0};
    pthread_rwlock_rdlock(&loader->lock);
    enum status status = loader->current != NULL
                             ? labels_favourites(loader->current, facts, arena, out)
                             : STATUS_OK;
    pthread_rwlock_unlock(&loader->lock);
    return status;
}

struct label_loader *label_loader_start(struct service *service)
{
    struct label_loader *loader = memory_zalloc(sizeof *loader);
    loader->source.favourites = loader_favourites;
    pthread_rwlock_init(&loader->lock, NULL);
    paced_scan_start(&loader->scan, &label_scan, service, 0);
    return loader;
}

void label_loader_free(struct label_loader *loader)
{
    labels_free(loader->current);
    labels_free(loader->next);
    pthread_rwlock_destroy(&loader->lock);
    paced_scan_close(&loader->scan);
    free(loader);
}

struct label_source *label_loader_source(struct label_loader *loader)
{
    return &loader->source;
}

void label_loader_keep(struct label_loader *loader, bool keep)
{
    atomic_store(&loader->keep, keep);
}

bool label_loader_want(struct label_loader *loader)
{
    atomic_store(&loader->wanted_until_us, service_now().monotonic_us + WANTED_US);
    pthread_rwlock_rdlock(&loader->lock);
    bool loaded = loader->current != NULL;
    pthread_rwlock_unlock(&loader->lock);
    return loaded;
}
