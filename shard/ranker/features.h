/* SPDX-License-Identifier: Apache-2.0 */
/* What the ranker knows about a candidate. No feature names a person or an item. */
#ifndef SOUK_SHARD_RANKER_FEATURES_H
#define SOUK_SHARD_RANKER_FEATURES_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* X(NAME, "name in explanations"). Stored models refer to the positions, so rows are only appended.
 * A feature of the request has one value for all candidates, and no name. */
#define FEATURE_TABLE(X)                                                                 \
    X(BLEND_SCORE, "blend-score")                                                        \
    X(BLEND_RANK, "blend-score")                                                         \
    X(NEIGHBOURS, "similar-sessions")                                                    \
    X(WALK, "also-bought")                                                               \
    X(WALK_THEN, "bought-next")                                                          \
    X(CONTENT, "shared-attributes")                                                      \
    X(WORDS, "shared-words")                                                             \
    X(BUY_AGAIN, "buy-again")                                                            \
    X(WALK_LAST, "also-bought-with-last")                                                \
    X(WALK_THEN_LAST, "bought-after-last")                                               \
    X(CONTENT_LAST, "attributes-of-last")                                                \
    X(WALK_EVIDENCE, "also-bought")                                                      \
    X(WALK_THEN_EVIDENCE, "bought-next")                                                 \
    X(WALK_SEEDS, "also-bought")                                                         \
    X(WALK_LIFT, "also-bought")                                                          \
    X(NEXT_COUNT, "clicked-next")                                                        \
    X(NEXT_SHARE, "clicked-next")                                                        \
    X(LAST_SHARE, "seen-with-last")                                                      \
    X(LAST_VOTES, "seen-with-last")                                                      \
    X(LAST_LIFT, "seen-with-last")                                                       \
    X(EARLIER_SHARE, "seen-with-session")                                                \
    X(CLICKS_SHARED, "seen-with-session")                                                \
    X(CLICKED_COUNT, "clicks-in-session")                                                \
    X(CLICKED_AGO, "click-recency")                                                      \
    X(BOUGHT_COUNT, "times-bought")                                                      \
    X(BOUGHT_SHARE, "share-of-orders")                                                   \
    X(BOUGHT_AGO, "purchase-recency")                                                    \
    X(BOUGHT_DAYS_AGO, "purchase-recency")                                               \
    X(BOUGHT_RECENT, "recent-orders")                                                    \
    X(VIEWED_COUNT, "times-viewed")                                                      \
    X(VIEWED_AGO, "view-recency")                                                        \
    X(POPULARITY, "popularity")                                                          \
    X(RECENT, "recent-popularity")                                                       \
    X(LATEST, "recent-popularity")                                                       \
    X(TREND, "trend")                                                                    \
    X(REPEAT_RATE, "repeat-rate")                                                        \
    X(SESSION_LENGTH, NULL)                                                              \
    X(SESSION_REVISITS, NULL)                                                            \
    X(LAST_SESSIONS, NULL)                                                               \
    X(HISTORY_ORDERS, NULL)                                                              \
    X(HISTORY_LENGTH, NULL)                                                              \
    X(HISTORY_REPEATS, NULL)                                                             \
    X(AFFINITY, "also-bought")                                                           \
    X(AFFINITY_TREND, "also-bought-and-rising")                                          \
    X(WALK_TREND, "also-bought-and-rising")                                              \
    /* From here on, feature level 4. */                                                 \
    X(CLOSENESS, "closely-related")                                                      \
    X(CLOSENESS_TREND, "closely-related")

enum feature {
#define FEATURE_ENUM(name, text) FEATURE_##name,
    FEATURE_TABLE(FEATURE_ENUM)
#undef FEATURE_ENUM
    FEATURES,
};

enum {
    FEATURE_BINS = 256,
    FEATURE_LANES = 16, /* rows that are scored at once */
};

/* The features of some candidates, one column per feature. A column can be read up to the next
 * multiple of FEATURE_LANES rows. */
struct feature_rows {
    uint8_t *bins;
    size_t stride; /* from one column to the next */
    uint32_t count;
};

static inline uint8_t *feature_column(const struct feature_rows *rows, unsigned feature)
{
    return rows->bins + feature * rows->stride;
}

/* Trees need only the order of values, so each becomes a byte: eight steps per doubling, from 2^-18
 * to 2^14. Anything lower, 0 included, is bin 0. */
static inline uint8_t feature_bin(double value)
{
    enum {
        DROPPED_BITS = 20,
        FIRST = (127 - 18) * 8,
    };
    float single = (float)value;
    int32_t bits;
    memcpy(&bits, &single, sizeof bits);
    int32_t bin = bits > 0 ? (bits >> DROPPED_BITS) - FIRST : 0;
    return bin < 0 ? 0 : bin < FEATURE_BINS ? (uint8_t)bin : FEATURE_BINS - 1;
}

static inline const char *feature_name(enum feature feature)
{
    static const char *const names[] = {
#define FEATURE_NAME(name, text) text,
        FEATURE_TABLE(FEATURE_NAME)
#undef FEATURE_NAME
    };
    return names[feature];
}

#endif
