/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/fallback.h"

#include "shard/customer/persona_context.h"
#include "shard/insight/facts.h"

static struct recommend_ask *fallback_ask(struct stage_env *env)
{
    struct recommend_ask *ask = stage_ask(env, RECOMMEND_CONTEXT, SHARD_MAP_CUSTOMER,
                                          context_shard(env->plan, env->plan->actor));
    ask->stale = true;
    return ask;
}

static enum status fallback_start(void *stage, struct stage_env *env)
{
    struct stage_fallback *self = stage;
    const struct recommend_plan *plan = env->plan;
    const struct customer_context *customer = self->context->customer;
    uint32_t facts = self->context->facts == NULL ? context_facts_wanted(plan) : 0;
    if (!plan->has_actor || plan->no_personalization ||
        (customer != NULL && (facts == 0 || customer->personalization_withdrawn))) {
        return STATUS_OK;
    }
    TRY(stage_round_open(env, 3));
    if (customer == NULL) {
        struct recommend_ask *ask = fallback_ask(env);
        self->profile = context_actor(plan);
        ask->member = plan->profile_id.size > 0 ? &self->profile : NULL;
        ask->actions = plan->exclude_purchased ? RECOMMEND_ACTIONS_AND_OLDER
                                               : RECOMMEND_ACTIONS_NONE;
    }
    if (customer == NULL && context_cap_window_ms(plan) > 0) {
        fallback_ask(env)->impressions_after_ms =
            env->wall_ms - context_cap_window_ms(plan);
    }
    if (facts != 0) {
        struct recommend_ask *ask = fallback_ask(env);
        ask->facts_wants = facts | FACTS_LINKED;
        ask->facts_now_ms = env->wall_ms;
    }
    return STATUS_OK;
}

static enum status fallback_reply(void *stage, struct stage_env *env,
                                  const struct recommend_ask *ask,
                                  const struct recommend_reply *reply,
                                  struct coverage_range *effect)
{
    struct stage_fallback *self = stage;
    (void)env;
    effect->outcome = COVERAGE_NONE; /* `history` reports the gap either way */
    if (reply->status == STATUS_OK && ask->facts_wants != 0) {
        self->facts = reply->facts;
    } else if (reply->status == STATUS_OK && ask->impressions_after_ms != 0) {
        self->impressions =
            (struct impression_list){reply->impressions, reply->impression_count};
    } else if (reply->status == STATUS_OK) {
        self->customer = reply->context;
        self->actions = ask->actions != RECOMMEND_ACTIONS_NONE ? reply->actions : NULL;
    }
    return STATUS_OK;
}

/* Under the id of a merged account, the restrictions are those of the account that remains. */
static enum status fallback_resume(void *stage, struct stage_env *env)
{
    struct stage_fallback *self = stage;
    struct recommend_plan *plan = self->context->plan;
    struct persona persona;
    if (self->customer == NULL || self->owner_asked || self->context->owner_asked ||
        persona_context_read(self->customer, &persona) != STATUS_OK ||
        !context_names_owner(plan, &persona)) {
        return STATUS_OK;
    }
    plan->actor = plan->profile_id.size > 0
                      ? persona_profile_actor(persona.owner, plan->profile_id)
                      : persona.owner;
    self->owner_asked = true;
    self->facts = NULL;
    return fallback_start(self, env);
}

const struct stage_ops stage_fallback_ops = {
    .start = fallback_start, .resume = fallback_resume, .reply = fallback_reply};
