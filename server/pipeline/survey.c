/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/survey.h"

#include <math.h>
#include <stdlib.h>

#include "shard/merchandising/document.h"
#include "shard/merchandising/synonyms.h"

enum {
    WEIGHT_ONE = 1024,
    CONNECTIVE_DIVISOR = 8,
    CORRECTED_DIVISOR = 2,
    SPELLINGS_USED = 3,      /* of one word */
    SPELLING_RARITY_MAX = 4, /* times rarer than the most common */
    /* The rarest terms make partial matches until they have the least, and then while they stay below the most. */
    PARTIAL_SKUS_MIN = 200,
    PARTIAL_SKUS_MAX = 8000,
};

enum status listing_ask_all(struct stage_env *env, const struct listing_query *query,
                            struct hash_list favoured, struct listing_replies *replies)
{
    unsigned shards = shard_map_count(env->plan->map, SHARD_MAP_SKU);
    replies->count = 0;
    TRY(STAGE_NEW(env, replies->pages, shards));
    TRY(stage_round_open(env, shards));
    for (unsigned i = 0; i < shards; i++) {
        if (stage_shard_failed(env, SHARD_MAP_SKU, i)) {
            continue;
        }
        struct listing_query *own = arena_copy(env->arena, query, sizeof *own);
        TRY(stage_allocated(own));
        TRY(matches_narrow(env, i, favoured, &own->eligible));
        stage_ask(env, RECOMMEND_LOOKUP, SHARD_MAP_SKU, i)->listing = own;
    }
    return STATUS_OK;
}

void listing_replies_add(struct listing_replies *replies,
                         const struct recommend_reply *reply)
{
    if (reply->status == STATUS_OK) {
        replies->pages[replies->count++] = *reply->listing;
    }
}

enum status listing_exclude(struct listing_query *query, struct hash_list hashes,
                            const struct stage_env *env)
{
    uint32_t before = query->excluded_count,
             count = stage_min(before + hashes.count, LISTING_EXCLUDED_MAX);
    uint64_t *all;
    if (count == before) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW(env, all, count));
    for (uint32_t i = 0; i < count; i++) {
        all[i] = i < before ? query->excluded[i] : hashes.hashes[i - before];
    }
    query->excluded = all;
    query->excluded_count = count;
    return STATUS_OK;
}

/* --- Sums ------------------------------------------------------------------------------ */

struct survey_sums {
    uint64_t sku_count;
    uint64_t known;
    uint64_t frequencies[WORD_QUERY_TERMS_MAX];
    uint64_t groups[LISTING_ENOUGH];
    uint32_t group_count;
    uint32_t spelling_count;
    bool identifies;
};

static void survey_add(struct survey_sums *sums, const struct listing_survey *part)
{
    sums->sku_count += part->sku_count;
    sums->known |= part->known;
    sums->identifies |= part->identifies;
    sums->spelling_count += part->spelling_count;
    for (uint32_t i = 0; i < part->term_count; i++) {
        sums->frequencies[i] += part->frequencies[i];
    }
    for (uint32_t i = 0; i < part->group_count && sums->group_count < LISTING_ENOUGH;
         i++) {
        if (!hash_list_has((struct hash_list){sums->groups, sums->group_count},
                           part->groups[i])) {
            sums->groups[sums->group_count++] = part->groups[i];
        }
    }
}

/* --- Corrections ----------------------------------------------------------------------- */

static uint64_t survey_misspelled(const struct word_query *words,
                                  const struct survey_sums *sums)
{
    uint64_t found = 0;
    for (uint32_t i = 0;
         i < words->count && __builtin_popcountll(found) < SURVEY_CORRECTIONS_MAX; i++) {
        found |= (uint64_t)((sums->known >> i & 1) == 0 && word_typos_max(words, i) > 0)
                 << i;
    }
    /* Matches without some word are by a part of their id. */
    for (uint32_t i = 0; sums->group_count > 0 && i < words->count; i++) {
        found = (found >> i & 1) != 0 && sums->frequencies[i] == 0 ? 0 : found;
    }
    return sums->identifies || sums->group_count >= LISTING_ENOUGH ? 0 : found;
}

static int spelling_by_count(const void *left, const void *right)
{
    const struct word_spelling *a = left, *b = right;
    return a->sku_count != b->sku_count
               ? (a->sku_count < b->sku_count) - (a->sku_count > b->sku_count)
               : word_spelling_compare(a, b);
}

static const struct synonyms *survey_synonyms(const struct stage_env *env)
{
    return env->plan->merchandising != NULL ? env->plan->merchandising->synonyms : NULL;
}

/* Whether a word that has matches may still be this one, with a letter lost or two swapped. */
static bool spelling_is_plausible(const struct query_word *typed,
                                  const struct word_spelling *spelling)
{
    const struct slice text = spelling->text;
    unsigned differences = 0;
    if (spelling->typos != 1 || text.size < typed->size ||
        text.data[0] != typed->text[0]) {
        return false;
    }
    for (size_t i = 0; i < typed->size; i++) {
        differences += text.data[i] != typed->text[i];
    }
    return text.size > typed->size ? differences > 0 || !typed->is_prefix
                                   : differences == 2;
}

/* Of the spellings with the fewest typos, the common ones are used. Each shard sent its first in one order, so
 * the first of the union have complete counts. A word that has `matches` only gets a
 * spelling that has as many. */
static enum status survey_correct(struct stage_survey *self, const struct stage_env *env,
                                  uint32_t word, uint64_t matches,
                                  struct word_spelling *all)
{
    const struct query_word *typed = &self->words->words[word];
    uint32_t count = matches == 0 && survey_synonyms(env) != NULL &&
                     synonyms_spelling(survey_synonyms(env), self->words, word, all),
             kept = 0;
    for (uint32_t p = 0; p < self->replies.count; p++) {
        const struct listing_survey *part = &self->replies.pages[p].survey;
        for (uint32_t i = 0; i < part->spelling_count; i++) {
            all[count] = part->spellings[i];
            count += all[count].word == word &&
                     (matches == 0 || spelling_is_plausible(typed, &all[count]));
        }
    }
    qsort(all, count, sizeof *all, word_spelling_compare);
    for (uint32_t i = 0; i < count && all[i].typos == all[0].typos; i++) {
        if (kept > 0 && slice_equal(all[kept - 1].text, all[i].text)) {
            all[kept - 1].sku_count += all[i].sku_count;
        } else if (kept < LISTING_SPELLINGS_MAX) {
            all[kept++] = all[i];
        }
    }
    qsort(all, kept, sizeof *all, spelling_by_count);
    kept = kept > 0 && all[0].sku_count >= matches ? kept : 0;
    for (uint32_t i = 0; i < stage_min(kept, SPELLINGS_USED) &&
                         all[i].sku_count * SPELLING_RARITY_MAX > all[0].sku_count;
         i++) {
        TRY(word_query_add_form(&self->query.eligible.words, word_span(word, 1),
                                all[i].text, env->arena));
    }
    if (kept > 0) {
        self->corrections[self->correction_count++] = all[0];
    }
    return STATUS_OK;
}

static enum status survey_expand_corrections(struct stage_survey *self,
                                             const struct stage_env *env)
{
    if (survey_synonyms(env) == NULL) {
        return STATUS_OK;
    }
    struct word_query *corrected = arena_copy(env->arena, self->words, sizeof *corrected);
    struct word_stemmer stemmer = {.language = self->words->language};
    uint64_t words = 0;
    TRY(stage_allocated(corrected));
    for (uint32_t i = 0; i < self->correction_count; i++) {
        const struct word_spelling *each = &self->corrections[i];
        query_word_init(&corrected->words[each->word], each->text, false, &stemmer);
        words |= word_span(each->word, 1);
    }
    word_stemmer_close(&stemmer);
    return synonyms_expand(survey_synonyms(env), corrected, words,
                           &self->query.eligible.words, env->arena);
}

/* --- The ranking ----------------------------------------------------------------------- */

static uint64_t rarest_terms(uint64_t terms, const uint64_t *frequencies)
{
    uint64_t chosen = 0;
    for (uint64_t skus = 0; chosen != terms;) {
        int rarest = __builtin_ctzll(terms & ~chosen);
        for (uint64_t left = terms & ~chosen; left != 0; left &= left - 1) {
            rarest = frequencies[__builtin_ctzll(left)] < frequencies[rarest]
                         ? __builtin_ctzll(left)
                         : rarest;
        }
        if (skus >= PARTIAL_SKUS_MIN && skus + frequencies[rarest] > PARTIAL_SKUS_MAX) {
            break;
        }
        skus += frequencies[rarest];
        chosen |= UINT64_C(1) << rarest;
    }
    return chosen;
}

/* A weight is BM25's inverse document frequency. */
static enum status survey_rank(struct stage_survey *self, const struct stage_env *env,
                               const struct survey_sums *sums)
{
    const struct word_query *words = self->words;
    uint32_t *weights;
    TRY(STAGE_NEW(env, weights, words->term_count + 1));
    for (uint32_t i = 0; i < words->term_count; i++) {
        bool connective = (words->connectives >> i & 1) != 0;
        double rarity = fmax(
            0, log(((double)sums->sku_count + 1) / ((double)sums->frequencies[i] + 0.5)));
        weights[i] = sums->frequencies[i] == 0
                         ? 0
                         : WEIGHT_ONE / 100 + (uint32_t)(rarity * WEIGHT_ONE) /
                                                  (connective ? CONNECTIVE_DIVISOR : 1);
        self->sufficient |=
            (uint64_t)(weights[i] > 0 && !connective && words->words[i].size > 1 &&
                       !word_is_article(words, i))
            << i;
    }
    for (uint32_t i = 0; i < self->correction_count; i++) {
        weights[self->corrections[i].word] /= CORRECTED_DIVISOR;
    }
    if (env->plan->listing.all_words || sums->identifies || words->count < 2) {
        self->sufficient = 0;
    }
    self->query.ranking.weights = weights;
    self->query.ranking.weight_count = words->term_count;
    self->query.ranking.sufficient =
        sums->group_count < LISTING_ENOUGH
            ? rarest_terms(self->sufficient, sums->frequencies)
            : 0;
    return STATUS_OK;
}

/* --- The stage ------------------------------------------------------------------------- */

static enum status survey_ask(struct stage_survey *self, struct stage_env *env,
                              uint64_t misspelled)
{
    struct listing_query query = self->query;
    query.survey = true;
    query.misspelled = misspelled;
    query.excluded_count =
        self->rounds++ == 0 ? stage_min(query.excluded_count, ELIGIBILITY_LOOKUP_MAX) : 0;
    return listing_ask_all(env, &query, (struct hash_list){0}, &self->replies);
}

static enum status survey_start(void *stage, struct stage_env *env)
{
    struct stage_survey *self = stage;
    const struct recommend_plan *plan = env->plan;
    struct problem problem;
    if (!stage_lists_matches(plan) || self->rounds > 0) {
        return STATUS_OK;
    }
    self->query = (struct listing_query){.eligible.words = plan->query,
                                         .separate_variants = plan->separate_variants};
    TRY(listing_exclude(&self->query, self->exclusions->skus, env));
    if (plan->query.size > 0) {
        TRY(STAGE_NEW(env, self->words, 1));
        TRY(word_query_parse(plan->query, self->words, &problem));
        self->query.ranking.optional =
            plan->listing.all_words ? 0 : self->words->connectives;
    }
    return self->words != NULL || self->query.excluded_count > 0
               ? survey_ask(self, env, 0)
               : STATUS_OK;
}

static enum status survey_reply(void *stage, struct stage_env *env,
                                const struct recommend_ask *ask,
                                const struct recommend_reply *reply,
                                struct coverage_range *effect)
{
    struct stage_survey *self = stage;
    (void)env;
    (void)ask;
    (void)effect;
    listing_replies_add(&self->replies, reply);
    return STATUS_OK;
}

/* A word that no SKU has gets a second round, as the end of a compound and for its corrections. A third counts
 * what those match. */
static enum status survey_resume(void *stage, struct stage_env *env)
{
    struct stage_survey *self = stage;
    struct survey_sums sums = {0};
    for (uint32_t i = 0; i < self->replies.count; i++) {
        const struct listing_survey *part = &self->replies.pages[i].survey;
        survey_add(&sums, part);
        TRY(listing_exclude(
            &self->query,
            (struct hash_list){part->excluded_products, part->excluded_product_count},
            env));
    }
    if (self->words == NULL) {
        return STATUS_OK;
    }
    uint64_t misspelled = survey_misspelled(self->words, &sums);
    if (misspelled != 0 && self->rounds == 1) {
        TRY(word_query_loosen(&self->query.eligible.words, misspelled, env->arena));
        return survey_ask(self, env, misspelled);
    }
    for (; self->rounds == 2 && misspelled != 0; misspelled &= misspelled - 1) {
        struct word_spelling *room;
        const uint32_t word = (uint32_t)__builtin_ctzll(misspelled);
        TRY(STAGE_NEW(env, room, sums.spelling_count + 2));
        TRY(survey_correct(self, env, word, sums.frequencies[word], room));
    }
    if (self->rounds != 2 || self->correction_count == 0) {
        return survey_rank(self, env, &sums);
    }
    TRY(survey_expand_corrections(self, env));
    return survey_ask(self, env, 0);
}

const struct stage_ops stage_survey_ops = {
    .start = survey_start, .reply = survey_reply, .resume = survey_resume};
