/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/tokens.h"

static enum status tokens_start(void *stage, struct stage_env *env)
{
    struct stage_tokens *self = stage;
    if (self->count > 0 || (self->tier->sources & SOURCES_BY_TOKENS) == 0) {
        return STATUS_OK;
    }
    self->count = stage_min(self->seeds->count, CONTENT_SEEDS_MAX);
    self->read_count =
        env->plan->placement->adaptive && self->tier->sources & SOURCE_BIT(WORDS)
            ? stage_min(self->seeds->count, TOKENS_SEEDS_MAX)
            : self->count;
    return stage_ask_owners(env, RECOMMEND_TOKENS, self->seeds->skus, self->read_count,
                            0);
}

static enum status tokens_reply(void *stage, struct stage_env *env,
                                const struct recommend_ask *ask,
                                const struct recommend_reply *reply,
                                struct coverage_range *effect)
{
    struct stage_tokens *self = stage;
    (void)env;
    if (reply->status != STATUS_OK) {
        return STATUS_OK;
    }
    if (reply->tokens == NULL || reply->tokens_count != ask->sku_hash_count) {
        effect->outcome = COVERAGE_PARTIAL;
        return STATUS_OK;
    }
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        recommend_tokens_split(reply->tokens[i], &self->of_seed[ask->indexes[i]],
                               &self->words_of_seed[ask->indexes[i]]);
    }
    return STATUS_OK;
}

const struct stage_ops stage_tokens_ops = {.start = tokens_start, .reply = tokens_reply};
