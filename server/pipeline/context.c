/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/context.h"

#include "server/pipeline/tier.h"
#include "shard/customer/persona_context.h"
#include "shard/insight/facts.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/segment.h"

enum {
    ACTOR_ASKS_MAX = 3, /* context, facts, impressions */
};

struct hash128 context_actor(const struct recommend_plan *plan)
{
    return plan->profile_id.size > 0
               ? persona_profile_actor(plan->actor, plan->profile_id)
               : plan->actor;
}

unsigned context_shard(const struct recommend_plan *plan, struct hash128 actor)
{
    return shard_map_find(plan->map, SHARD_MAP_CUSTOMER, customer_hash(actor));
}

bool context_names_owner(const struct recommend_plan *plan, const struct persona *persona)
{
    return plan->is_customer && persona->owned && !persona->leaving &&
           persona->owner.high != plan->actor.high;
}

bool context_needs(const struct recommend_plan *plan, enum recommend_needs needs)
{
    for (uint32_t i = 0; i < plan->placement->source_count; i++) {
        if (recommend_source_needs(plan->placement->sources[i].source) == needs) {
            return true;
        }
    }
    return needs == RECOMMEND_NEEDS_SEEDS && plan->placement->explored_count > 0;
}

enum recommend_actions context_actions_used(const struct recommend_plan *plan)
{
    bool lists_seen =
        plan->exclude_seen ||
        (plan->placement->exclusions & PLACEMENT_EXCLUDE_SEEN) != 0 ||
        (tier_sources(plan->placement, 0, UINT32_MAX) & SOURCE_BIT(RECENTLY_VIEWED)) != 0;
    if (plan->degraded && !lists_seen) {
        return RECOMMEND_ACTIONS_NONE;
    }
    if (context_needs(plan, RECOMMEND_NEEDS_HISTORY)) {
        return RECOMMEND_ACTIONS_ALWAYS;
    }
    return plan->seed_count == 0 && plan->session_item_count == 0 &&
                   context_needs(plan, RECOMMEND_NEEDS_SEEDS)
               ? RECOMMEND_ACTIONS_WITHOUT_CLICKS
               : RECOMMEND_ACTIONS_NONE;
}

uint32_t context_facts_wanted(const struct recommend_plan *plan)
{
    const struct merchandising *document = plan->merchandising;
    return document != NULL && document->personal ? segments_wants(document) : 0;
}

const struct experiment *context_experiment(const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    return plan->merchandising != NULL && !plan->only_exclusions && plan->has_actor &&
                   !plan->no_personalization
               ? experiments_on(plan->merchandising, plan->placement->name, env->wall_ms)
               : NULL;
}

/* In an experiment the placement is not known yet. Any placement needs the shopper's size. */
static enum recommend_actions actions_wanted(const struct stage_env *env)
{
    if (env->plan->exclude_purchased) {
        return RECOMMEND_ACTIONS_AND_OLDER;
    }
    return context_experiment(env) != NULL ||
                   (stage_may_pool(env) && !env->plan->degraded)
               ? RECOMMEND_ACTIONS_ALWAYS
               : context_actions_used(env->plan);
}

int64_t context_cap_window_ms(const struct recommend_plan *plan)
{
    const struct merchandising *document = plan->merchandising;
    return document != NULL && document->rules != NULL && !plan->is_search
               ? document->rules->cap_window_ms
               : 0;
}

/* `member` is NULL for the actor. */
static struct recommend_ask *context_ask(struct stage_env *env,
                                         const struct hash128 *member)
{
    unsigned shard =
        context_shard(env->plan, member != NULL ? *member : env->plan->actor);
    struct recommend_ask *ask =
        stage_ask(env, RECOMMEND_CONTEXT, SHARD_MAP_CUSTOMER, shard);
    ask->member = member;
    return ask;
}

/* Every placement reads the actor's context, because it lists what was dismissed. */
static void context_ask_actor(struct stage_context *self, struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    uint32_t facts = context_facts_wanted(plan);
    const enum recommend_actions actions = actions_wanted(env);
    if (plan->page != NULL && plan->page->reads.context != NULL &&
        actions == RECOMMEND_ACTIONS_NONE && !self->owner_asked) {
        self->customer = plan->page->reads.context;
    } else {
        context_ask(env, NULL)->actions = actions;
    }
    if (facts != 0) {
        struct recommend_ask *ask = context_ask(env, NULL);
        ask->facts_wants = facts | FACTS_LINKED;
        ask->facts_now_ms = env->wall_ms;
    }
    if (context_cap_window_ms(plan) > 0) {
        context_ask(env, NULL)->impressions_after_ms =
            env->wall_ms - context_cap_window_ms(plan);
    }
}

static enum status context_start(void *stage, struct stage_env *env)
{
    struct stage_context *self = stage;
    const struct recommend_plan *plan = env->plan;
    bool personal = plan->has_actor && !plan->no_personalization;
    self->variant_key = customer_hash(plan->actor);
    TRY(aliases_collect(&self->aliases, self->plan, env));
    if (self->aliases.count > 0) {
        TRY(stage_ask_owners(env, RECOMMEND_LOOKUP, self->aliases.hashes,
                             self->aliases.count, ACTOR_ASKS_MAX));
    } else if (personal) {
        TRY(stage_round_open(env, ACTOR_ASKS_MAX));
    }
    if (personal) {
        context_ask_actor(self, env);
    }
    return STATUS_OK;
}

/* The merged id keeps its variants, because reports count its events under them. */
static enum status owner_ask(struct stage_context *self, struct stage_env *env)
{
    self->plan->actor = self->owner;
    self->owner_asked = true;
    self->facts = NULL;
    self->impressions = (struct impression_list){0};
    TRY(stage_round_open(env, ACTOR_ASKS_MAX));
    context_ask_actor(self, env);
    return STATUS_OK;
}

static enum status members_list(struct stage_context *self, struct stage_env *env,
                                const struct persona *persona)
{
    TRY(STAGE_NEW_ZEROED(env, self->members, CONTEXT_LINKS_MAX));
    if (env->plan->profile_id.size > 0) {
        self->members[self->member_count++].actor = context_actor(env->plan);
        return STATUS_OK;
    }
    for (uint32_t i = persona->link_count;
         i-- > 0 && self->member_count < CONTEXT_LINKS_MAX;) {
        if (persona_link_active(&persona->links[i])) {
            self->members[self->member_count++].actor = persona->links[i].visitor;
        }
    }
    return STATUS_OK;
}

/* Of a sub-profile's customer only the consent is used. */
static enum status context_take(struct stage_context *self, struct stage_env *env,
                                const struct recommend_ask *ask,
                                const struct recommend_reply *reply)
{
    static const struct customer_context unlinked;
    const struct customer_context *context = reply->context;
    bool profile = env->plan->profile_id.size > 0, member = ask->member != NULL;
    struct persona persona;
    if (context->persona.size == 0 && !member &&
        (!profile || context->personalization_withdrawn)) {
        self->customer = context;
        self->actions = reply->actions;
        return STATUS_OK;
    }
    if (persona_context_read(context, &persona) != STATUS_OK) {
        return STATUS_OK; /* as if the shard had not replied */
    }
    if (!member && !self->owner_asked) {
        self->variant_key = persona_variant_key(&persona, env->plan->actor);
        /* The customer stays in a page's evidence. Otherwise the results with and without the visitor id
         * would differ by exactly what the customer did. */
        if (!env->plan->is_customer && persona.owned && !env->plan->is_public) {
            self->linked_to = persona.owner;
        }
        if (!env->plan->is_customer && persona.owned) {
            self->account = persona.owner;
        }
        if (context_names_owner(env->plan, &persona)) {
            self->owner = persona.owner;
            return STATUS_OK;
        }
    }
    if (member == profile) {
        self->customer = context;
        self->actions = reply->actions;
        self->with_preferences = persona.preference_count > 0 ? context : NULL;
    } else if (member) {
        /* A visitor that was unlinked or erased since the first round adds nothing. */
        bool linked = persona.owned && persona_same(persona.owner, env->plan->actor);
        self->members[ask->slot].context = linked ? context : &unlinked;
    }
    return member ? STATUS_OK : members_list(self, env, &persona);
}

static enum status context_reply(void *stage, struct stage_env *env,
                                 const struct recommend_ask *ask,
                                 const struct recommend_reply *reply,
                                 struct coverage_range *effect)
{
    struct stage_context *self = stage;
    const struct impression_list impressions = {reply->impressions,
                                                reply->impression_count};
    /* These reads are no part of what is searched, and a shard that misses one is asked again. */
    effect->outcome = COVERAGE_NONE;
    if (ask->kind == RECOMMEND_LOOKUP) {
        if (!sku_lookup_reply(&self->aliases, ask, reply) && aliases_likely(env, ask)) {
            effect->outcome = COVERAGE_PARTIAL;
        }
    } else if (reply->status != STATUS_OK) {
        return STATUS_OK;
    } else if (ask->member == &self->account) {
        struct facts *guest;
        TRY(STAGE_NEW_ZEROED(env, guest, 1));
        *guest = *self->facts;
        facts_take_account(guest, reply->facts);
        self->facts = guest;
    } else if (ask->facts_wants != 0 && ask->member != NULL) {
        self->linked_facts[ask->member - self->facts->digest->links] = reply->facts;
    } else if (ask->facts_wants != 0) {
        self->facts = reply->facts;
    } else if (ask->impressions_after_ms != 0 && ask->member != NULL) {
        struct context_member *member = &self->members[ask->slot - self->member_count];
        member->impressions = impressions;
        member->impressions_missing = false;
    } else if (ask->impressions_after_ms != 0) {
        self->impressions = impressions;
    } else if (reply->context != NULL) {
        return context_take(self, env, ask, reply);
    }
    return STATUS_OK;
}

/* The round holds the members' contexts, then their impressions, then the links' facts. */
static enum status members_ask(struct stage_context *self, struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const struct facts_digest *digest = self->facts != NULL ? self->facts->digest : NULL;
    uint32_t links = digest != NULL ? digest->link_count : 0;
    bool profile = plan->profile_id.size > 0;
    self->members_asked = true;
    if (links > 0) {
        TRY(STAGE_NEW_ZEROED(env, self->linked_facts, links));
    }
    TRY(stage_round_open(env, 2 * self->member_count + links));
    for (uint32_t i = 0; i < self->member_count; i++) {
        context_ask(env, &self->members[i].actor)->actions =
            profile ? actions_wanted(env) : RECOMMEND_ACTIONS_NONE;
    }
    for (uint32_t i = 0;
         i < self->member_count && !profile && context_cap_window_ms(plan) > 0; i++) {
        context_ask(env, &self->members[i].actor)->impressions_after_ms =
            env->wall_ms - context_cap_window_ms(plan);
        self->members[i].impressions_missing = true;
    }
    for (uint32_t i = 0; i < links; i++) {
        context_ask(env, &digest->links[i])->facts_wants =
            facts_link_query(self->facts, i).wants;
    }
    return STATUS_OK;
}

/* A page shows the price that a quote gives. */
static enum status account_ask(struct stage_context *self, struct stage_env *env)
{
    self->account_asked = true;
    TRY(stage_round_open(env, 1));
    struct recommend_ask *ask = context_ask(env, &self->account);
    ask->facts_wants = context_facts_wanted(env->plan) & (FACTS_ACTIVITY | FACTS_YEAR);
    ask->facts_now_ms = env->wall_ms;
    return STATUS_OK;
}

static enum status context_resume(void *stage, struct stage_env *env)
{
    struct stage_context *self = stage;
    if (!persona_same(self->owner, (struct hash128){0}) && !self->owner_asked) {
        return owner_ask(self, env);
    }
    if (self->member_count > 0 && !self->members_asked) {
        return members_ask(self, env);
    }
    if (!persona_same(self->account, (struct hash128){0}) && !self->account_asked &&
        self->facts != NULL && !self->facts->withdrawn &&
        (context_facts_wanted(env->plan) & FACTS_ACTIVITY) != 0) {
        return account_ask(self, env);
    }
    sku_lookup_store(&self->aliases, false);
    return STATUS_OK;
}

const struct stage_ops stage_context_ops = {
    .start = context_start, .reply = context_reply, .resume = context_resume};
