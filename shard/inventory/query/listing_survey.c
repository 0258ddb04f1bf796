/* SPDX-License-Identifier: Apache-2.0 */
/* What the coordinator must know of all shards before any can rank. */
#include <roaring/roaring.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/listing.h"
#include "shard/inventory/word_index.h"

/* Frees `skus`. */
static uint32_t survey_groups(const struct sku_index *index, roaring_bitmap_t *skus,
                              bool separate_variants, uint64_t out[static LISTING_ENOUGH])
{
    uint32_t count = 0;
    while (count < LISTING_ENOUGH && !roaring_bitmap_is_empty(skus)) {
        uint32_t number = roaring_bitmap_minimum(skus);
        const struct sku_summary *sku = &sku_index_summaries(index)[number];
        bool grouped = sku->product != 0 && !separate_variants;
        out[count++] = grouped ? sku->product : sku->hash;
        roaring_bitmap_remove(skus, number);
        if (grouped) {
            sku_index_subtract(index, sku->product, skus);
        }
    }
    roaring_bitmap_free(skus);
    return count;
}

static enum status survey_words(const struct inventory *inventory,
                                const struct listing_query *query, struct arena *arena,
                                struct listing_page *out)
{
    struct listing_survey *survey = &out->survey;
    struct word_query words;
    struct problem problem;
    TRY(word_query_parse(query->eligible.words, &words, &problem));
    uint64_t misspelled = query->misspelled & word_span(0, words.count);
    uint64_t *groups =
        arena_alloc(arena, (LISTING_ENOUGH + words.term_count) * sizeof *groups);
    struct word_spelling *spellings =
        arena_alloc(arena, sizeof *spellings * LISTING_SPELLINGS_MAX *
                                   (size_t)__builtin_popcountll(misspelled) +
                               1);
    if (groups == NULL || spellings == NULL) {
        return STATUS_TOO_LARGE;
    }
    struct word_search *search =
        word_search_open(sku_index_words(inventory->index), &words);
    roaring_bitmap_t *skus =
        eligibility_stocked(inventory, &query->eligible, &out->eligible);
    *survey = (struct listing_survey){.sku_count = roaring_bitmap_get_cardinality(skus) +
                                                   out->eligible.not_sellable,
                                      .frequencies = groups + LISTING_ENOUGH,
                                      .term_count = words.term_count,
                                      .known = word_search_known(search),
                                      .groups = groups,
                                      .identifies = word_search_identifies(search),
                                      .spellings = spellings};
    word_search_select(search, &query->ranking, skus);
    survey->group_count =
        survey_groups(inventory->index, skus, query->separate_variants, groups);
    for (uint32_t i = 0; i < words.term_count; i++) {
        groups[LISTING_ENOUGH + i] = word_search_frequency(search, i);
        if ((misspelled >> i & 1) != 0) {
            survey->spelling_count +=
                word_search_spellings(search, i, spellings + survey->spelling_count);
        }
    }
    word_search_close(search);
    return STATUS_OK;
}

enum status inventory_survey(const struct inventory *inventory,
                             const struct listing_query *query, struct arena *arena,
                             struct listing_page *out)
{
    uint64_t *products = arena_alloc(arena, query->excluded_count * sizeof *products + 1);
    *out = (struct listing_page){0};
    if (products == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (query->eligible.words.size > 0) {
        TRY(survey_words(inventory, query, arena, out));
    }
    out->survey.excluded_products = products;
    for (uint32_t i = 0; i < query->excluded_count; i++) {
        uint64_t product = inventory_identify(inventory, query->excluded[i]).product;
        products[out->survey.excluded_product_count] = product;
        out->survey.excluded_product_count += product != 0;
    }
    return STATUS_OK;
}
