/* SPDX-License-Identifier: Apache-2.0 */
/* One version of the merchandising document, compiled. Immutable, so any thread may read it. */
#ifndef SOUK_SHARD_MERCHANDISING_DOCUMENT_H
#define SOUK_SHARD_MERCHANDISING_DOCUMENT_H

#include <stdatomic.h>

#include "shard/merchandising/condition.h"

struct Souk__V1__MerchandisingSpec;
struct ProtobufCMessageDescriptor;
struct placement_table;

enum {
    MERCHANDISING_BYTES_MAX = 512 << 10, /* of the encoded spec */
    MERCHANDISING_NAME_BYTES_MAX = 64,
};

struct merchandising {
    uint64_t version;
    int64_t effective_ms; /* when this node began to use it */
    const struct Souk__V1__MerchandisingSpec *spec;

    /* The sections; each belongs to the file that compiles it. */
    const struct placements *placements;
    const struct steering
        *steering;             /* one per placement of the spec; NULL: none steers */
    const struct rules *rules; /* NULL: none */
    const struct experiments *experiments;
    const struct promotions *promotions; /* NULL: none */
    const struct promotion_codes *codes;
    const struct price_lists *price_lists; /* NULL: none */
    const struct zone *zone;               /* NULL: UTC */
    struct slice calendar;                 /* of the zone; shard/insight/calendar.h */

    const struct triggers *triggers; /* NULL: none are made */
    const struct synonyms *synonyms; /* NULL: none */

    const char *const *segment_names;
    const struct filter *const *segment_conditions;
    uint32_t segment_count;

    const char
        *level_3_field; /* one of those that need feature level 3; NULL: none does */
    const char *level_4_field; /* likewise */

    /* What the document reads, so that a request gathers no more. */
    uint64_t facts_used;                  /* bit i: enum fact i, in any condition */
    struct segment_set segments_used;     /* by any targeting */
    struct segment_set contract_segments; /* by contract price lists */
    bool has_contracts;
    bool personal;                   /* some targeting asks about the shopper */
    struct filter_cost item_cost;    /* of the conditions on items */
    struct filter_cost shopper_cost; /* of all others */

    const struct placement_table *built_in;
    struct label_source *labels;  /* NULL: nobody has favourites */
    struct demand_source *demand; /* NULL: none is known */
    struct arena arena;
    _Atomic(uint32_t) references;
};

struct merchandising_source {
    uint64_t version;
    int64_t effective_ms;
    struct slice spec;                      /* an encoded souk.v1.MerchandisingSpec */
    struct slice zone_file;                 /* of the spec's time zone, if it names one */
    const struct placement_table *built_in; /* must outlive the document */
    struct label_source *labels;            /* likewise; may be NULL */
    struct demand_source *demand;           /* likewise */
    const struct Souk__V1__MerchandisingSpec *previous; /* see compiler.h */
    const int64_t *trigger_since_ms; /* by enum trigger_kind; may be NULL */
};

/* The caller gets one reference. INVALID names the first bad field. */
MUST_USE enum status merchandising_compile(const struct merchandising_source *source,
                                           const struct merchandising **out_document,
                                           struct problem *problem);
/* A message in the arena; NULL if it is malformed. */
const void *merchandising_unpack(const struct ProtobufCMessageDescriptor *type,
                                 struct slice bytes, struct arena *arena);
/* Another reference. Both accept NULL; the last unpin frees the document. */
const struct merchandising *merchandising_ref(const struct merchandising *document);
void merchandising_unpin(const struct merchandising *document);

/* Borrowed from the document, which may be NULL. */
static inline struct slice merchandising_calendar(const struct merchandising *document)
{
    return document != NULL ? document->calendar : (struct slice){0};
}

/* Local time minus UTC in the document's time zone. `document` may be NULL. */
int32_t merchandising_offset_minutes(const struct merchandising *document,
                                     int64_t now_ms);

#endif
