/* SPDX-License-Identifier: Apache-2.0 */
/* The relevance of matches: for each term, its weight times points for where and how the SKU has it. */
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/text/word_search_private.h"

/* In percent of the points of a word in the name. */
enum {
    POINTS_ONE = 100,
    POINTS_RELATED = 65,  /* instead, after "for" or "with" */
    POINTS_IN_ORDER = 30, /* it follows the query's previous word in the name */
    POINTS_ID_PART = 20,
    FURTHER_FIELD_PERCENT = 25, /* of the points of each field but the best */
    NAME_SHARE_PERCENT = 20, /* of a relevance depends on how much of the name matches */
};

static const uint8_t place_points[WORD_PLACES] = {
    [PLACE_NAME] = POINTS_ONE,     [PLACE_LABEL] = 70,   [PLACE_ATTRIBUTE] = 55,
    [PLACE_DESCRIPTION] = 45,      [PLACE_SUBJECT] = 50, [PLACE_NUMBERED] = 37,
    [PLACE_CATEGORY_SUBJECT] = 35,
};
static const uint8_t quality_percent[HIT_QUALITIES] = {100, 92, 55};

enum {
    QUALITY_MASK = (1 << HIT_QUALITIES) - 1,
    MEMO_SLOTS = 61,
    SHARE_BITS = 12,
    NAME_SPLITS_MAX =
        2, /* words that an exact name has more than the query, as "T-shirt" for "tshirt" */
    DIRECT_RATIO = 2, /* a hit with more SKUs per match is intersected first */
    WEIGHT_SUM = 1 << 16,
};

/* Of one match, over the terms so far. */
struct tally {
    uint32_t sum;
    uint8_t words;
    uint8_t required_words;
    uint8_t name_words;
    uint8_t last_in_name; /* 1 + the term */
};

struct scoring {
    const struct word_search *search;
    const struct word_ranking *ranking;
    const roaring_bitmap_t *skus;
    const uint32_t *numbers;
    uint32_t count;
    uint32_t weights[WORD_QUERY_TERMS_MAX]; /* they add up to WEIGHT_SUM */
    /* Of the current term, by SKU number from the first match: a bit for each place and quality. */
    uint32_t *marks;
    uint32_t span;
    uint32_t *listed;    /* room for the numbers of a hit */
    uint8_t *weaknesses; /* beside the tallies; NULL unless they are marked */
    struct tally *tallies;
};

static uint32_t marked_points(uint32_t marks, enum word_place place)
{
    uint32_t qualities = marks >> place * HIT_QUALITIES & QUALITY_MASK;
    return qualities == 0 ? 0
                          : (uint32_t)place_points[place] *
                                quality_percent[__builtin_ctz(qualities)] / 100;
}

/* Being the subject counts `subject_percent`. */
static uint32_t term_points(uint32_t marks, uint32_t subject_percent)
{
    uint32_t best = marked_points(marks, PLACE_NAME),
             subject = marked_points(marks, PLACE_SUBJECT);
    subject = subject > 0 ? subject : marked_points(marks, PLACE_NUMBERED);
    if (subject == 0 && (marks >> PLACE_RELATED * HIT_QUALITIES & QUALITY_MASK) != 0) {
        best = best * POINTS_RELATED / 100;
    }
    uint32_t sum = best;
    for (enum word_place place = PLACE_LABEL; place <= PLACE_DESCRIPTION; place++) {
        uint32_t points = marked_points(marks, place);
        sum += points;
        best = points > best ? points : best;
    }
    return best + (sum - best) * FURTHER_FIELD_PERCENT / 100 +
           subject * subject_percent / 100 + marked_points(marks, PLACE_CATEGORY_SUBJECT);
}

static void scoring_mark(const struct scoring *self, const struct word_hit *hit)
{
    const uint32_t mark = 1U << ((unsigned)hit->place * HIT_QUALITIES + hit->quality),
                   first = self->numbers[0], span = self->span;
    uint64_t count = hit->skus != NULL ? roaring_bitmap_get_cardinality(hit->skus) : 1;
    if (hit->skus == NULL) {
        self->listed[0] = hit->number;
    } else if (count <= (uint64_t)DIRECT_RATIO * self->count) {
        roaring_bitmap_to_uint32_array(hit->skus, self->listed);
    } else {
        roaring_bitmap_t *both = roaring_bitmap_and(hit->skus, self->skus);
        ASSERT(both != NULL);
        count = roaring_bitmap_get_cardinality(both);
        roaring_bitmap_to_uint32_array(both, self->listed);
        roaring_bitmap_free(both);
    }
    for (uint64_t i = 0; i < count; i++) {
        if (self->listed[i] - first < span) {
            self->marks[self->listed[i] - first] |= mark;
        }
    }
}

static bool outline_has_pair(const struct name_outline *name, uint8_t left, uint8_t right)
{
    for (uint32_t i = 1; i < name->word_count && i < NAME_OUTLINE_WORDS; i++) {
        if (name->words[i - 1] == left && name->words[i] == right) {
            return true;
        }
    }
    return false;
}

static uint8_t term_mark(const struct word_query *query, uint32_t term)
{
    return name_word_mark(slice_of(query->words[term].text, query->words[term].size));
}

/* The query's own subject is its last word of letters before a connective. */
static uint32_t subject_percent(const struct word_query *query, uint32_t term)
{
    if (query->subject_first || (query->in_codes >> term & 1) != 0) {
        return 0;
    }
    bool last = term + 1 >= query->count ||
                ((query->connectives | query->in_codes) >> (term + 1) & 1) != 0 ||
                query->words[term + 1].text[0] <= '9';
    return last ? 100 : 30;
}

/* Adds the marks of a term to the tallies, and clears them. `previous` is the word before it, or itself. */
static void scoring_add(const struct scoring *self, uint32_t term, uint32_t previous)
{
    const struct word_query *query = self->search->query;
    const struct name_outline *names = self->search->index->names;
    const uint8_t mark = term_mark(query, term),
                  previous_mark = term_mark(query, previous);
    const bool is_word = term < query->count,
               required = is_word && (self->ranking->optional >> term & 1) == 0;
    const uint32_t name_mask =
        is_word && (query->connectives >> term & 1) == 0 ? QUALITY_MASK : 0;
    const bool leads = term == 0 && query->subject_first;
    const uint32_t weight = self->weights[term],
                   pair_weight = (weight + self->weights[previous]) / 2,
                   percent = subject_percent(query, term);
    struct {
        uint32_t marks, sum;
    } memo[MEMO_SLOTS] = {0};
    for (uint32_t i = 0; i < self->count; i++) {
        uint32_t number = self->numbers[i],
                 marks = self->marks[number - self->numbers[0]],
                 slot = marks % MEMO_SLOTS;
        struct tally *tally = &self->tallies[i];
        if (marks == 0) {
            continue;
        }
        self->marks[number - self->numbers[0]] = 0;
        if (memo[slot].marks != marks) {
            memo[slot].marks = marks;
            memo[slot].sum = weight * term_points(marks, percent);
        }
        tally->sum += memo[slot].sum;
        tally->words = (uint8_t)(tally->words + is_word);
        tally->required_words = (uint8_t)(tally->required_words + required);
        const bool in_name = (marks & name_mask) != 0;
        if (tally->last_in_name == previous + 1 && in_name &&
            outline_has_pair(&names[number], previous_mark, mark)) {
            tally->sum += pair_weight * POINTS_IN_ORDER;
        }
        if (leads && in_name && names[number].words[0] == mark) {
            tally->sum += weight * marked_points(marks, PLACE_NAME) *
                          place_points[PLACE_SUBJECT] / 100;
        }
        tally->name_words = (uint8_t)(tally->name_words + in_name);
        tally->last_in_name =
            (uint8_t)(tally->last_in_name + in_name * (term + 1 - tally->last_in_name));
    }
}

/* Call it for a required word, before scoring_add. */
static void scoring_note_weakness(const struct scoring *self)
{
    uint32_t whole = 0, prominent = 0;
    for (unsigned place = PLACE_NAME; place <= PLACE_DESCRIPTION; place++) {
        whole |= (1U << HIT_SAME | 1U << HIT_NEAR) << place * HIT_QUALITIES;
        prominent |= place != PLACE_DESCRIPTION
                         ? (unsigned)QUALITY_MASK << place * HIT_QUALITIES
                         : 0;
    }
    for (uint32_t i = 0; i < self->count; i++) {
        const uint32_t marks = self->marks[self->numbers[i] - self->numbers[0]];
        const uint32_t best = (marks & prominent) != 0 ? marks & prominent : marks;
        self->weaknesses[i] |= (uint8_t)(((best & whole) == 0 ? WEAK_WORD : 0) |
                                         ((best & prominent) == 0 ? WEAK_FIELD : 0));
    }
}

static void scoring_weigh(struct scoring *self)
{
    const uint32_t count = self->search->query->term_count;
    uint64_t sum = 1;
    for (uint32_t i = 0; i < count; i++) {
        self->weights[i] =
            i < self->ranking->weight_count ? self->ranking->weights[i] : WEIGHT_SUM;
        sum += self->weights[i];
    }
    for (uint32_t i = 0; i < count; i++) {
        self->weights[i] = (uint32_t)((uint64_t)self->weights[i] * WEIGHT_SUM / sum);
    }
}

static uint32_t score_of(uint64_t sum, uint32_t permille)
{
    return 1 + (uint32_t)(sum * permille * RELEVANCE_SCORE_ONE /
                          ((uint64_t)WEIGHT_SUM * POINTS_ONE * 1000));
}

static void scoring_finish(const struct scoring *self, uint32_t *out)
{
    const struct word_search *search = self->search;
    const struct word_query *query = search->query;
    const uint32_t key = (uint32_t)word_id_key(&query->id);
    const int required =
        __builtin_popcountll(word_span(0, query->count) & ~self->ranking->optional);
    const bool by_id = word_search_identifies(search),
               by_part = !roaring_bitmap_is_empty(search->by_id_part);
    /* A long query without spaces may have lost every other word. */
    const uint32_t exact_max =
        query->count >= WORD_QUERY_WORDS_MAX ? UINT8_MAX : query->count + NAME_SPLITS_MAX;
    uint32_t word_shares[UINT8_MAX + 1] = {0};
    for (uint32_t length = 1; length <= UINT8_MAX; length++) {
        word_shares[length] = (10U * NAME_SHARE_PERCENT << SHARE_BITS) / length + 1;
    }
    for (uint32_t i = 0; i < self->count; i++) {
        const struct tally tally = self->tallies[i];
        const uint32_t length = search->index->name_lengths[self->numbers[i]];
        enum match_grade grade =
            tally.required_words == required ? GRADE_ALL_WORDS : GRADE_SOME_WORDS;
        uint32_t permille = 10 * (100 - NAME_SHARE_PERCENT), sum = tally.sum;
        bool partial = tally.words < query->count;
        permille +=
            tally.name_words *
                word_shares[length > tally.name_words ? length : tally.name_words] >>
            SHARE_BITS;
        if (length <= exact_max && !partial &&
            search->index->names[self->numbers[i]].key == key) {
            grade = GRADE_NAME;
        }
        if (by_id && roaring_bitmap_contains(search->identified, self->numbers[i])) {
            grade = GRADE_ID;
            sum = WEIGHT_SUM * POINTS_ONE;
            partial = false;
        } else if (partial && by_part &&
                   roaring_bitmap_contains(search->by_id_part, self->numbers[i])) {
            grade = GRADE_ALL_WORDS;
            sum += WEIGHT_SUM * POINTS_ID_PART;
            partial = false;
        }
        out[i] = relevance_of(grade, score_of(sum, permille), partial);
        if (self->weaknesses != NULL && grade == GRADE_ALL_WORDS) {
            out[i] |= (uint32_t)self->weaknesses[i] << RELEVANCE_WEAKNESS_SHIFT;
        }
    }
}

void word_search_score(const struct word_search *search,
                       const struct word_ranking *ranking, const roaring_bitmap_t *skus,
                       const uint32_t *numbers, uint32_t *out_relevances)
{
    struct scoring self = {.search = search,
                           .ranking = ranking,
                           .skus = skus,
                           .numbers = numbers,
                           .count = (uint32_t)roaring_bitmap_get_cardinality(skus)};
    if (self.count == 0) {
        return;
    }
    self.span = numbers[self.count - 1] - numbers[0] + 1;
    self.marks = memory_zalloc(self.span * sizeof *self.marks);
    self.listed = memory_alloc(sizeof *self.listed * DIRECT_RATIO * self.count);
    self.tallies = memory_zalloc(self.count * sizeof *self.tallies);
    self.weaknesses = ranking->marks_weak ? memory_zalloc(self.count) : NULL;
    scoring_weigh(&self);
    for (uint32_t term = 0, previous = 0; term < search->query->term_count; term++) {
        for (size_t i = 0; i < search->hit_count; i++) {
            if ((search->hits[i].terms >> term & 1) != 0) {
                scoring_mark(&self, &search->hits[i]);
            }
        }
        if (self.weaknesses != NULL && term < search->query->count &&
            (search->query->connectives >> term & 1) == 0) {
            scoring_note_weakness(&self);
        }
        scoring_add(&self, term, previous);
        previous = (search->query->connectives >> term & 1) == 0 ? term : previous;
    }
    scoring_finish(&self, out_relevances);
    free(self.weaknesses);
    free(self.tallies);
    free(self.listed);
    free(self.marks);
}
