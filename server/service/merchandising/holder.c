/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/merchandising/holder.h"

#include <pthread.h>
#include <stdlib.h>

#include "server/runtime/document_watch.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/merchandising/rule_cache.h"
#include "shard/merchandising/segment.h"

struct merchandising_holder {
    struct document_watch watch;
    const struct placement_table *built_in;
    struct label_loader *labels;
    struct demand_source *demand;
    struct rule_cache
        *rule_caches;     /* one per loop; untouched memory while there are no rules */
    pthread_mutex_t lock; /* held from reading `current` until its reference is counted */
    _Atomic(const struct merchandising *) current;
};

static enum status holder_compile(const struct merchandising_holder *holder,
                                  const struct document_row *row,
                                  const struct merchandising **out_document,
                                  struct problem *problem)
{
    struct document_stored stored;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = document_row_decode(buffer_slice(&row->bytes), &arena, &stored);
    ASSERT(status == STATUS_OK); /* as when it was applied or loaded */
    const struct merchandising_source source = {
        .version = stored.version,
        .effective_ms = service_now().wall_ms,
        .spec = stored.spec,
        .zone_file = stored.zone_file,
        .trigger_since_ms = stored.trigger_since_ms,
        .built_in = holder->built_in,
        .demand = holder->demand,
        .labels = label_loader_source(holder->labels)};
    status = merchandising_compile(&source, out_document, problem);
    arena_close(&arena);
    return status;
}

static void holder_changed(struct document_watch *watch, const struct document_row *row)
{
    struct merchandising_holder *holder =
        CONTAINER_OF(watch, struct merchandising_holder, watch);
    const struct merchandising *document;
    struct problem problem;
    if (holder_compile(holder, row, &document, &problem) != STATUS_OK) {
        log_event(LOG_ERROR, "this node cannot use the merchandising document",
                  LOG_U64("version", row->version), LOG_STRING("why", problem.message));
        return;
    }
    label_loader_keep(holder->labels, segments_need_labels(document->facts_used));
    atomic_store(&holder->demand->wanted, ((document->facts_used >> FACT_STOCK_COVER |
                                            document->facts_used >> FACT_PRICE_COVER) &
                                           1) != 0);
    pthread_mutex_lock(&holder->lock);
    document = atomic_exchange(&holder->current, document);
    pthread_mutex_unlock(&holder->lock);
    merchandising_unpin(document);
    log_event(LOG_INFO, "merchandising document in effect",
              LOG_U64("version", row->version));
}

struct merchandising_holder *
merchandising_holder_start(struct runtime *runtime,
                           const struct placement_table *built_in,
                           struct label_loader *labels, struct demand_source *demand)
{
    struct merchandising_holder *holder = memory_zalloc(sizeof *holder);
    holder->built_in = built_in;
    holder->rule_caches =
        memory_zalloc(runtime_loop_count(runtime) * sizeof *holder->rule_caches);
    holder->labels = labels;
    holder->demand = demand;
    holder->watch.document = DOCUMENT_MERCHANDISING;
    holder->watch.changed = holder_changed;
    pthread_mutex_init(&holder->lock, NULL);
    document_watch_start(&holder->watch, runtime);
    return holder;
}

void merchandising_holder_stop(struct merchandising_holder *holder)
{
    (void)document_watch_stop(&holder->watch);
}

void merchandising_holder_free(struct merchandising_holder *holder)
{
    merchandising_unpin(atomic_load(&holder->current));
    pthread_mutex_destroy(&holder->lock);
    free(holder->rule_caches);
    free(holder);
}

const struct merchandising *merchandising_pin(struct merchandising_holder *holder)
{
    if (atomic_load(&holder->current) == NULL) {
        return NULL;
    }
    pthread_mutex_lock(&holder->lock);
    const struct merchandising *document =
        merchandising_ref(atomic_load(&holder->current));
    pthread_mutex_unlock(&holder->lock);
    return document;
}

enum status merchandising_copy_calendar(struct merchandising_holder *holder,
                                        struct arena *arena, struct slice *out_calendar)
{
    const struct merchandising *document = merchandising_pin(holder);
    size_t size = merchandising_calendar(document).size;
    *out_calendar = arena_slice(arena, merchandising_calendar(document));
    merchandising_unpin(document);
    return out_calendar->size == size ? STATUS_OK : STATUS_TOO_LARGE;
}

struct rule_cache *merchandising_rule_cache(struct merchandising_holder *holder,
                                            unsigned loop)
{
    return &holder->rule_caches[loop];
}
