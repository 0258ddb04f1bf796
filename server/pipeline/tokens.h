/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the tokens of the seeds, before the first tier that searches by CONTENT or WORDS. */
#ifndef SOUK_SERVER_PIPELINE_TOKENS_H
#define SOUK_SERVER_PIPELINE_TOKENS_H

#include "server/pipeline/seeds.h"
#include "server/pipeline/tier.h"

enum {
    TOKENS_SEEDS_MAX = 32
};

struct stage_tokens {
    const struct tier *tier;
    const struct stage_seeds *seeds;

    struct recommend_tokens of_seed[TOKENS_SEEDS_MAX];
    struct recommend_tokens words_of_seed[TOKENS_SEEDS_MAX];
    uint32_t count;      /* as many as one search takes; 0: not read */
    uint32_t read_count; /* with the older seeds, among which a series is looked for */
};

#endif
