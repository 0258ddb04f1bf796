/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/document.h"

#include <stdlib.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/memory.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/content_slots.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/placements.h"
#include "shard/merchandising/price_lists.h"
#include "shard/merchandising/promotion_codes.h"
#include "shard/merchandising/promotions.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/segment.h"
#include "shard/merchandising/steering.h"
#include "shard/merchandising/synonyms.h"
#include "shard/merchandising/triggers.h"
#include "shard/merchandising/zone.h"

/* A section may refer to those before it. */
static enum status (*const sections[])(struct compiler *compiler) = {
    placements_compile,  steering_compile,    segments_compile,   content_slots_compile,
    triggers_compile,    rules_compile,       promotions_compile, promotion_codes_compile,
    price_lists_compile, experiments_compile, synonyms_compile,
};

static void *document_alloc(void *arena, size_t size)
{
    return arena_alloc(arena, size);
}

static void document_free(void *arena, void *block)
{
    (void)arena;
    (void)block;
}

const void *merchandising_unpack(const struct ProtobufCMessageDescriptor *type,
                                 struct slice bytes, struct arena *arena)
{
    ProtobufCAllocator allocator = {document_alloc, document_free, arena};
    return protobuf_c_message_unpack(type, &allocator, bytes.size, bytes.data);
}

static enum status document_compile(struct merchandising *document,
                                    const struct merchandising_source *source,
                                    struct problem *problem)
{
    struct slice spec = source->spec;
    struct compiler compiler = {.document = document,
                                .arena = &document->arena,
                                .problem = problem,
                                .previous = source->previous,
                                .trigger_since_ms = source->trigger_since_ms,
                                .entry = "spec"};
    if (spec.size > MERCHANDISING_BYTES_MAX) {
        return compiler_fail(&compiler, "", "is %zu bytes when encoded; the limit is %d",
                             spec.size, MERCHANDISING_BYTES_MAX);
    }
    compiler.spec = merchandising_unpack(&souk__v1__merchandising_spec__descriptor, spec,
                                         &document->arena);
    if (compiler.spec == NULL) {
        return compiler_fail(&compiler, "", "is not a MerchandisingSpec");
    }
    document->spec = compiler.spec;
    if (compiler.spec->time_zone[0] != '\0' &&
        !zone_read(source->zone_file, &document->arena, &document->zone)) {
        return compiler_fail(
            &compiler, "time_zone",
            "expected a name of the server's tz database, such as Europe/Berlin");
    }
    if (document->zone != NULL) {
        document->calendar = zone_calendar(document->zone, &document->arena);
    }
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        TRY(sections[i](&compiler));
    }
    if (document->level_3_field == NULL) {
        document->level_3_field = condition_level_3_field(document->facts_used);
    }
    if (document->level_4_field == NULL) {
        document->level_4_field = condition_level_4_field(document->facts_used);
    }
    return STATUS_OK;
}

enum status merchandising_compile(const struct merchandising_source *source,
                                  const struct merchandising **out_document,
                                  struct problem *problem)
{
    struct merchandising *document = memory_zalloc(sizeof *document);
    document->version = source->version;
    document->effective_ms = source->effective_ms;
    document->built_in = source->built_in;
    document->labels = source->labels;
    document->demand = source->demand;
    atomic_init(&document->references, 1);
    arena_init(&document->arena, NULL, 0, 0);
    enum status status = document_compile(document, source, problem);
    if (status == STATUS_OK) {
        *out_document = document;
    } else {
        merchandising_unpin(document);
    }
    return status;
}

/* Only the count of references changes in a compiled document. */
static struct merchandising *document_mutable(const struct merchandising *document)
{
    union {
        const struct merchandising *shared;
        struct merchandising *own;
    } cast = {document};
    return cast.own;
}

const struct merchandising *merchandising_ref(const struct merchandising *document)
{
    if (document != NULL) {
        atomic_fetch_add(&document_mutable(document)->references, 1);
    }
    return document;
}

void merchandising_unpin(const struct merchandising *document)
{
    struct merchandising *own = document_mutable(document);
    if (own != NULL && atomic_fetch_sub(&own->references, 1) == 1) {
        arena_close(&own->arena);
        free(own);
    }
}

int32_t merchandising_offset_minutes(const struct merchandising *document, int64_t now_ms)
{
    return document != NULL && document->zone != NULL
               ? zone_offset_s(document->zone, now_ms / 1000) / 60
               : 0;
}
