/* SPDX-License-Identifier: Apache-2.0 */
/* Merges linked visitors into one history and applies consent to it. Without consent, or if it could
 * not be read, no click, session item or past action is used to find or rank items. */
#ifndef SOUK_SERVER_PIPELINE_HISTORY_H
#define SOUK_SERVER_PIPELINE_HISTORY_H

#include "server/pipeline/fallback.h"
#include "server/pipeline/hashes.h"
#include "shard/recommend/personal.h"

/* Numbered as souk.v1.AnswerPersonal. */
enum recommend_personal {
    RECOMMEND_PERSONAL_USED = 1,
    RECOMMEND_PERSONAL_ANONYMOUS = 2, /* the request named nobody */
    RECOMMEND_PERSONAL_UNKNOWN = 3,   /* nothing usable is known */
    RECOMMEND_PERSONAL_WITHDRAWN = 4,
    RECOMMEND_PERSONAL_REFUSED = 5, /* by the request */
    RECOMMEND_PERSONAL_LATE = 6,    /* consent could not be read in time */
    RECOMMEND_PERSONAL_NOT_NEEDED =
        7, /* the placement or the request's seeds did without */
};

struct stage_history {
    const struct stage_context *context;
    const struct stage_fallback *fallback;

    enum recommend_personal personal;
    bool read;     /* the actor's shard replied */
    bool consents; /* and personalization is not withdrawn */
    uint64_t session_hash;
    struct hash_list clicks;          /* oldest first */
    struct histories_action *actions; /* oldest first */
    uint32_t action_count;
    bool actions_truncated;
    struct customer_actions
        consented; /* all that were read, even if no source uses them */
    struct hash_list dismissed;
    uint32_t returned_count;    /* as in struct customer_context */
    struct hash_list purchased; /* sorted; only with plan.exclude_purchased */
    const struct facts *facts;  /* NULL, or with a digest: incomplete */
    struct impression_list impressions;
    uint64_t
        missing_shards; /* bit i: customer shard i did not reply for a linked visitor */
};

#endif
