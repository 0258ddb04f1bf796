/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the kits among a search's matches that lack parts, so that no total or facet counts them. */
#ifndef SOUK_SERVER_PIPELINE_LISTING_KITS_H
#define SOUK_SERVER_PIPELINE_LISTING_KITS_H

#include "server/pipeline/survey.h"

struct listing_kits {
    struct hash_index index;                     /* of the parts */
    const struct inventory_availability **parts; /* NULL until they are asked for */
    uint32_t count;
    bool incomplete; /* some kits were not judged */
};

/* Opens a round if there are kits. */
MUST_USE enum status listing_kits_ask(struct listing_kits *kits,
                                      const struct listing_replies *replies,
                                      struct stage_env *env);
void listing_kits_reply(struct listing_kits *kits, const struct recommend_ask *ask,
                        const struct recommend_reply *reply);
MUST_USE enum status listing_kits_sold_out(struct listing_kits *kits,
                                           const struct listing_replies *replies,
                                           const struct stage_env *env,
                                           struct hash_list *out_list);

#endif
