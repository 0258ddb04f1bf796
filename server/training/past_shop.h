/* SPDX-License-Identifier: Apache-2.0 */
/* The shop as it was at some time: indexes of the sample's earlier events, and the recommendation
 * pipeline on top of them. Nothing that happened later can reach a feature. */
#ifndef SOUK_SERVER_TRAINING_PAST_SHOP_H
#define SOUK_SERVER_TRAINING_PAST_SHOP_H

#include "server/pipeline/rerank.h"
#include "server/training/occasions.h"
#include "shard/base/setting.h"
#include "shard/ranker/dataset.h"

struct past_shop;

/* What a request just before an occasion had to choose from, and what the actor chose. */
struct past_request {
    struct feature_rows rows;
    const uint64_t *items; /* of the rows */
    bool chosen[FOREST_ROWS_MAX];
    uint32_t hits;
    uint32_t targets; /* 0: the request excluded all that the actor chose */
    /* Only if the occasion is held out. */
    struct recommend_ranked popular;
    struct list_quality popularity;
};

/* `plan` has the options of the sources. All arguments are borrowed. The shop starts empty. */
struct past_shop *past_shop_new(const struct sample *sample,
                                const struct session_rules *rules,
                                const struct settings *settings,
                                const struct recommend_plan *plan);
void past_shop_free(struct past_shop *shop);

/* Adds the events before `before_ms`, of the actors from `*actor` on. It stops after a few
 * milliseconds, and returns whether it has reached the last. */
bool past_shop_advance(struct past_shop *shop, int64_t before_ms, size_t *actor);
/* The shop has no event at or after the occasion. The rows are valid until the next call. */
MUST_USE enum status past_shop_ask(struct past_shop *shop,
                                   const struct occasion *occasion,
                                   struct past_request *out);

#endif
