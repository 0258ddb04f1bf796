/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the recommendation flow share; stays in this folder. */
#ifndef SOUK_SERVER_COORDINATOR_RECOMMEND_FLOW_PRIVATE_H
#define SOUK_SERVER_COORDINATOR_RECOMMEND_FLOW_PRIVATE_H

#include "server/coordinator/recommend_flow.h"
#include "shard/base/feature_level.h"

/* Sources that are asked of shards; the others are answered at home. */
#define RECOMMEND_SOURCE_BIT(source) (1u << (source))
#define RECOMMEND_CUSTOMER_SOURCES                                                       \
    (RECOMMEND_SOURCE_BIT(RECOMMEND_SOURCE_NEIGHBOURS) |                                 \
     RECOMMEND_SOURCE_BIT(RECOMMEND_SOURCE_WALK) |                                       \
     RECOMMEND_SOURCE_BIT(RECOMMEND_SOURCE_WALK_THEN))
#define RECOMMEND_SKU_SOURCES                                                            \
    (RECOMMEND_SOURCE_BIT(RECOMMEND_SOURCE_CONTENT) |                                    \
     RECOMMEND_SOURCE_BIT(RECOMMEND_SOURCE_ARRIVALS))

enum {
    RECOMMEND_ACTOR_ASKS_MAX = 3, /* of CONTEXT, to the actor's shard */
};

/* One frame that came back; sources that do not fit the question are left out. */
struct recommend_heard {
    const struct recommend_customer_found *customer; /* or */
    const struct recommend_sku_found *sku;
    uint32_t sources;
};

/* What all shards said, source by source. Unset where a source was not asked. */
struct recommend_merged {
    struct recommend_partial neighbours;
    struct walk_partial walk;
    struct walk_partial walk_then;
    struct recommend_partial content;
    struct arrivals_list arrivals;
};

/* --- recommend_flow.c: the state table ----------------------------------------------- */

void recommend_move(struct recommend_flow *flow, enum recommend_state to);
void recommend_fail(struct recommend_flow *flow, enum status status);
/* Room for the stage's asks; the flow fails past the arena's limit. */
bool recommend_asks_reserve(struct recommend_flow *flow, uint32_t count);
struct recommend_ask *recommend_ask_add(struct recommend_flow *flow,
                                        enum shard_map_table table, unsigned shard);
/* When everything ends. */
uint64_t recommend_limit_us(const struct recommend_flow *flow);
/* When a stage of the first tier ends: at this part of the whole time. */
uint64_t recommend_part_first(const struct recommend_flow *flow, uint64_t percent);
/* When a stage ends that begins now and may use this part of the time left. */
uint64_t recommend_part_left(const struct recommend_flow *flow, uint64_t percent);

/* Whether the SKU shards know the queries of eligibility.proto. */
static inline bool recommend_pushes_down(const struct recommend_flow *flow)
{
    return flow->plan.feature_level >= FEATURE_LEVEL_2;
}

/* --- recommend_context.c: consent, session, seeds ------------------------------------ */

/* Whether there is an actor, and they may be asked for. */
bool recommend_context_wanted(const struct recommend_flow *flow);
enum recommend_actions recommend_actions_wanted(const struct recommend_flow *flow);
/* False past the arena's limit. */
bool recommend_context_take(struct recommend_flow *flow,
                            const struct recommend_reply *reply);
/* CONTEXT is over: what was used and why not, and the seeds. */
void recommend_context_seed(struct recommend_flow *flow);
/* Then, what is never shown. False past the arena's limit. */
bool recommend_context_close(struct recommend_flow *flow);

enum recommend_seed_origin recommend_clicks_origin(const struct recommend_flow *flow);

/* The answer is done: counts what it was found from. */
void recommend_found_from_close(struct recommend_flow *flow);
/* What the placement alone leaves out, and nobody asked to: newest first, each once. False
 * past the arena's limit. */
bool recommend_withheld_make(struct recommend_flow *flow, const uint64_t **out_hashes,
                             uint32_t *out_count);

/* --- recommend_seeds.c: what the sources start from ---------------------------------- */

/* Sets the seeds and walk_customers. `blend`: from all origins, not just the first. */
void recommend_seeds_make(struct recommend_flow *flow, bool blend);
uint32_t recommend_seeds_count(const struct recommend_flow *flow,
                               enum recommend_seed_origin origin);
/* One weight per seed. Each origin starts at RECOMMEND_FLOW_SEED_WEIGHT and decays. */
void recommend_seeds_weights(const struct recommend_flow *flow, uint32_t decay_percent,
                             uint32_t out_weights[static RECOMMEND_FLOW_SEEDS_MAX]);

/* --- recommend_stages.c: what is asked of whom --------------------------------------- */

/* Whether the shard has failed this answer once; it is not waited for again. */
bool recommend_shard_lost(const struct recommend_flow *flow, enum shard_map_table table,
                          unsigned shard);
/* Asks the owners of `count` SKUs, `hashes[i]` standing for the place first + i. Leaves room
 * for RECOMMEND_ACTOR_ASKS_MAX more asks. */
void recommend_owners_ask(struct recommend_flow *flow, const uint64_t *hashes,
                          uint32_t first, uint32_t count);
/* Whether nothing of tier `tier` has to be asked of a shard. */
bool recommend_tier_local(const struct recommend_flow *flow, uint32_t tier);
/* Begins the next tier (with given items: all of them): TOKENS, SEARCH or MERGE. */
void recommend_tier_enter(struct recommend_flow *flow);
/* With given items, whose tiers were all searched at once: only tier `tier` is at hand. */
void recommend_tier_narrow(struct recommend_flow *flow, uint32_t tier);
/* Begins SEARCH, or MERGE where there is nothing to search. */
void recommend_search_enter(struct recommend_flow *flow);
/* Begins a SEARCH of CONTENT alone, at the tier's present depth. */
void recommend_content_enter(struct recommend_flow *flow);
/* Answers of TOKENS and SEARCH; false when something that was asked is not in it. */
bool recommend_tokens_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply);
bool recommend_search_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply);
/* How many a frame names, before anything is merged: for the coverage. */
uint64_t recommend_search_candidates(const struct recommend_ask *ask,
                                     const struct recommend_reply *reply);
/* Begins a round of RANK over the next `count` candidates. */
void recommend_rank_enter(struct recommend_flow *flow, uint32_t count);
/* The answer to an ask of RANK was too large: asks for its SKUs in pieces. */
void recommend_rank_split(struct recommend_flow *flow, const struct recommend_ask *ask);
bool recommend_stock_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                          const struct recommend_reply *reply);

/* --- recommend_eligible.c: eligibility, pushed down ---------------------------------- */

/* Adds an ask for a slice; the caller sets its cursor and limit. NULL: the flow has failed. */
struct eligibility_query *recommend_slice_ask(struct recommend_flow *flow, unsigned shard,
                                              bool scans);
/* Whether the time or the number of slices is used up. */
bool recommend_slices_spent(const struct recommend_flow *flow);
/* Notes what a slice says about the request's locations and channel. */
void recommend_slice_note(struct recommend_flow *flow,
                          const struct eligibility_slice *slice);
/* Begins ELIGIBLE: a probe or the scan. */
void recommend_eligible_enter(struct recommend_flow *flow, bool scan);
bool recommend_eligible_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                             const struct recommend_reply *reply);
/* A round of ELIGIBLE is over. True: the next has begun. False: the pass is over. */
bool recommend_eligible_continue(struct recommend_flow *flow);
/* Whether every eligible SKU is known to be among the candidates. */
bool recommend_eligible_exhausted(struct recommend_flow *flow);
/* Adds a page of the known eligible SKUs to the candidates. False past the arena's limit. */
bool recommend_eligible_list(struct recommend_flow *flow);
/* Sets the depth at which a new tier begins. TOO_LARGE. */
MUST_USE enum status recommend_eligible_tier_begin(struct recommend_flow *flow);
/* All candidates are judged, and the tier's lists were cut: adds candidates, or begins a
 * stage and sets *out_entered. TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status recommend_widen(struct recommend_flow *flow, bool *out_entered);

/* --- recommend_lookup.c: aliases, GTINs, products ------------------------------------ */

/* Makes room for `count` hashes. False past the arena's limit. */
bool recommend_lookup_reserve(struct recommend_flow *flow, uint32_t count);
void recommend_lookup_add(struct recommend_flow *flow, uint64_t hash, uint64_t *target);
void recommend_lookup_ask(struct recommend_flow *flow);
bool recommend_lookup_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply);
/* Writes what was found to the targets: in CONTEXT the SKUs' hashes, else their products. */
void recommend_lookup_close(struct recommend_flow *flow);
/* Prepares the lookup of the ids that may be aliases or GTINs. False past the arena's limit. */
bool recommend_aliases_collect(struct recommend_flow *flow);
/* Whether one of the ask's ids is likely to be an alias, so that a failure costs coverage. */
bool recommend_lookup_mattered(const struct recommend_flow *flow,
                               const struct recommend_ask *ask);

/* --- recommend_variants.c: products and diversity groups ----------------------------- */

/* Terms; 0 for none. */
uint64_t recommend_product_of(const struct recommend_flow *flow,
                              const struct inventory_sku *sku);
uint64_t recommend_group_of(const struct recommend_flow *flow,
                            const struct inventory_sku *sku);
bool recommend_group_full(const struct recommend_flow *flow, uint64_t group);
/* False if the request separates variants. */
bool recommend_product_shown(const struct recommend_flow *flow, uint64_t product);
bool recommend_product_excluded(const struct recommend_flow *flow, uint64_t product);
/* Finds the products of the excluded SKUs, if the candidates to be judged need them. True:
 * LOOKUP has begun (or the flow has failed), and recommend_products_close follows it. */
bool recommend_products_enter(struct recommend_flow *flow);
void recommend_products_close(struct recommend_flow *flow);
/* These SKUs no longer exclude their products. */
void recommend_products_release(struct recommend_flow *flow, const uint64_t *sku_hashes,
                                uint32_t count);
/* Brings flow->variants.closed up to date. False past the arena's limit. */
bool recommend_closed_terms_update(struct recommend_flow *flow);

/* --- recommend_rules.c: merchandising rules ------------------------------------------ */
/* Functions that return bool return false past the arena's limit, unless they are questions. */

/* Selects the rules. The visit, the placement and the request's filter must be final. */
void recommend_rules_begin(struct recommend_flow *flow);
/* Has the SKUs that pins name read with the names. */
bool recommend_pins_name(struct recommend_flow *flow);
/* Applies the rules to the candidates that were read since the last call. */
bool recommend_rules_apply(struct recommend_flow *flow);
bool recommend_is_pinned(const struct recommend_flow *flow, uint64_t sku_hash);
/* Counts an excluded candidate for its rule. */
void recommend_rules_note_dropped(struct recommend_flow *flow,
                                  const struct recommend_verdict *verdict);
/* Moves the pins to their positions, and sorts the scores. */
bool recommend_rules_close(struct recommend_flow *flow);

/* --- recommend_work.c ---------------------------------------------------------------- */

/* Does the work, or pauses the flow for it. The flow's next step follows it either way. */
void recommend_work_begin(struct recommend_flow *flow, enum recommend_work work);
/* Whether a filter, preference, rule, promotion or diversity group may read attributes. */
bool recommend_reads_attributes(const struct recommend_flow *flow);
/* Begins MATCH if candidates await it. */
bool recommend_match_begin(struct recommend_flow *flow);

/* --- recommend_segments.c ------------------------------------------------------------ */

/* Adds an ask to CONTEXT if facts are needed. */
void recommend_segments_ask(struct recommend_flow *flow, unsigned shard);
/* Completes flow->facts with those of all linked visitors. False past the arena's limit. */
bool recommend_segments_merge(struct recommend_flow *flow,
                              const struct facts *const *linked);
/* Fills the visit, once consent is known. False past the arena's limit. */
bool recommend_segments_close(struct recommend_flow *flow);

/* --- recommend_caps.c, recommend_narrow.c -------------------------------------------- */

/* How far back CONTEXT reads impressions; 0: not at all. */
int64_t recommend_caps_window_ms(const struct recommend_flow *flow);
/* Adds a linked visitor's impressions to the actor's. False past the arena's limit. */
bool recommend_impressions_add(struct recommend_flow *flow,
                               const struct customer_impression *more, uint32_t count);
uint32_t recommend_impressions(const struct recommend_flow *flow, uint64_t sku_hash,
                               int64_t after_ms);
/* For an upsell, once the seed has been read. False past the arena's limit. */
bool recommend_upgrade_make(struct recommend_flow *flow);
/* The request's filter, narrowed by what else the SKU shards can evaluate. */
struct slice recommend_shard_filter(struct recommend_flow *flow);

/* --- recommend_catalogue.c: the last fallback ---------------------------------------- */

/* Begins CATALOGUE; false when every SKU shard has been listed, or as much as may be. */
bool recommend_catalogue_enter(struct recommend_flow *flow);
void recommend_catalogue_take(struct recommend_flow *flow,
                              const struct recommend_reply *reply);
/* The shard that is being listed does not answer: the next one. */
void recommend_catalogue_skip(struct recommend_flow *flow);

/* --- recommend_sources.c: the coordinator's half of each source ---------------------- */

/* How much of CONTENT is searched for; all that it will ever have. */
uint32_t recommend_content_length(const struct recommend_flow *flow);
/* What TRENDING or POPULAR counts: at the request's locations, or everywhere. */
struct trending_query recommend_trending_query(const struct recommend_flow *flow,
                                               bool here, bool popular);
/* SKUs created earlier are no arrivals. */
int64_t recommend_arrivals_from_ms(const struct recommend_flow *flow);
/* Adds up what was heard into flow->merged. TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status recommend_sources_merge(struct recommend_flow *flow);
/* The blended list of the tiers at hand, cut at first or long; says whether it was cut.
 * TOO_LARGE, QUANTITY_OVERFLOW. */
MUST_USE enum status recommend_sources_rank(struct recommend_flow *flow, bool whole,
                                            struct recommend_ranked *out_ranked);

/* --- recommend_candidates.c: the list that is shown from ----------------------------- */

/* Asks for the names of what reasons may relate to, once. False past the arena's limit. */
bool recommend_names_add(struct recommend_flow *flow);
bool recommend_name_add(struct recommend_flow *flow, uint64_t sku_hash);
/* Whether it is ACTIVE and in stock. Its SKU must have been read. */
bool recommend_candidate_offered(const struct recommend_flow *flow,
                                 const struct recommend_candidate *candidate);
/* Whether it is in stock and passes the filters, whatever the rules say. */
bool recommend_candidate_eligible(struct recommend_flow *flow,
                                  const struct recommend_candidate *candidate);
/* Shows it now, unless its product or its group forbids that. */
bool recommend_candidate_pin(struct recommend_flow *flow,
                             const struct recommend_candidate *candidate);
/* Adds the tiers' candidates: the short lists, or what the long ones add to them. */
MUST_USE enum status recommend_candidates_add(struct recommend_flow *flow, bool whole);
/* Whether the SKU is neither a candidate nor excluded. */
bool recommend_candidate_fresh(const struct recommend_flow *flow, uint64_t sku_hash);
/* Adds a SKU that no source names, if it is fresh. False past the arena's limit. */
bool recommend_candidate_list(struct recommend_flow *flow, uint64_t sku_hash);
/* Adds what the placement alone leaves out. False past the arena's limit. */
bool recommend_candidates_withheld(struct recommend_flow *flow);
/* Decides about the candidates that have been asked for, in order. */
void recommend_candidates_judge(struct recommend_flow *flow);
/* Fills the answer with the variants that were put aside. */
void recommend_candidates_fill(struct recommend_flow *flow);
/* The same for good: their scores are lowered to their places. False past the arena's limit. */
bool recommend_candidates_close(struct recommend_flow *flow);

/* --- recommend_hashes.c -------------------------------------------------------------- */

bool recommend_hashes_find(const struct recommend_hash_set *set, uint64_t hash,
                           uint32_t *out_value);
/* The hash must be absent. False past the arena's limit. */
bool recommend_hashes_add(struct recommend_hash_set *set, uint64_t hash, uint32_t value,
                          struct arena *arena);
/* The hash must be present. */
void recommend_hashes_set(struct recommend_hash_set *set, uint64_t hash, uint32_t value);
/* Ascending. */
void recommend_hashes_sort(uint64_t *hashes, uint32_t count);
bool recommend_hashes_has(const uint64_t *sorted, uint32_t count, uint64_t hash);

#endif
