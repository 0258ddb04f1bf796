/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the sections of the document use to compile their entries. Every failure is INVALID, with
 * a path such as "spec.rules[2].when" that the CLI turns into a line and column.
 */
#ifndef SOUK_SHARD_MERCHANDISING_COMPILER_H
#define SOUK_SHARD_MERCHANDISING_COMPILER_H

#include "shard/merchandising/document.h"
#include "shard/merchandising/targeting.h"

struct Google__Protobuf__Timestamp;
struct Souk__V1__Schedule;

enum {
    COMPILER_PATH_BYTES = 64,
};

struct compiler {
    const struct Souk__V1__MerchandisingSpec *spec; /* lives as long as the document */
    struct merchandising *document;                 /* with the earlier sections */
    struct arena *arena; /* the document's; never returns NULL */
    struct problem *problem;
    /* The document that this one is about to replace. NULL if there is none, and when a node
     * compiles what is stored. */
    const struct Souk__V1__MerchandisingSpec *previous;
    const int64_t *trigger_since_ms;     /* as in struct merchandising_source */
    char entry[2 * COMPILER_PATH_BYTES]; /* a section's path and an index */
    char element[COMPILER_PATH_BYTES];
};

/* Checks the size of a list of messages, and that their `name` fields are valid and distinct.
 * `section` is its path below "spec.". */
MUST_USE enum status compiler_section(struct compiler *compiler, const char *section,
                                      const void *entries, size_t count,
                                      size_t count_max);
/* Later fields are those of this entry. */
void compiler_at(struct compiler *compiler, const char *section, size_t index);
/* "field[index]", valid until the next call. */
const char *compiler_element(struct compiler *compiler, const char *field, size_t index);
/* `field` is a path within the entry; "" is the entry itself. */
enum status compiler_fail(struct compiler *compiler, const char *field,
                          const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Unix milliseconds. An absent time leaves `*out_ms` as it is. */
MUST_USE enum status compiler_time(struct compiler *compiler, const char *field,
                                   const struct Google__Protobuf__Timestamp *time,
                                   int64_t *out_ms);

/* The entry's field `currency`. */
MUST_USE enum status compiler_currency(struct compiler *compiler, const char *text,
                                       char out_currency[static 4]);

/* `scopes` is a sum of enum condition_scope. An empty text gives NULL, which always holds. */
MUST_USE enum status compiler_condition(struct compiler *compiler, const char *field,
                                        const char *text, unsigned scopes,
                                        const struct filter **out_condition);

/* An absent schedule always holds. */
MUST_USE enum status compiler_schedule(struct compiler *compiler, const char *field,
                                       const struct Souk__V1__Schedule *spec,
                                       struct schedule *out);

/* The entry's fields `segments`, `when` and `schedule`. */
struct targeting_spec {
    char *const *segments;
    size_t segment_count;
    const char *when;
    const struct Souk__V1__Schedule *schedule;
    bool reads_query;
};
MUST_USE enum status compiler_targeting(struct compiler *compiler,
                                        const struct targeting_spec *spec,
                                        struct targeting *out);

#endif
