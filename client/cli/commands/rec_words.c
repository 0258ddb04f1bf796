/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rec_words.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "shard/base/utf8.h"

static void rec_add(char out[REC_WORDS_BYTES], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Appends; what does not fit is left out. */
static void rec_add(char out[REC_WORDS_BYTES], const char *format, ...)
{
    size_t size = strlen(out);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(out + size, REC_WORDS_BYTES - size, format, arguments);
    va_end(arguments);
}

/* --- Reasons ----------------------------------------------------------------------- */

static void rec_count(char out[REC_WORDS_BYTES], const json_t *reason, const char *one,
                      const char *many)
{
    long long total = field_number(reason, "evidence_total");
    long long count = total > 0 ? total : field_number(reason, "evidence_count");
    rec_add(out, "%s%lld %s",
            field_flag(reason, "at_least") && total == 0 ? "at least " : "", count,
            count == 1 ? one : many);
}

/* "rising of late (9 sessions)", "popular at rotterdam (40 sessions in all)": trends count
 * what is new, the popular all there was. */
static void rec_crowd_words(const json_t *reason, char out[REC_WORDS_BYTES])
{
    bool late = field_is(reason, "kind", "trending");
    if (!field_is(reason, "location_id", "")) {
        rec_add(out, "%s at %s (", late ? "trending" : "popular",
                field_text(reason, "location_id"));
    } else {
        rec_add(out, "%s (", late ? "rising of late" : "popular");
    }
    rec_count(out, reason, "session", "sessions");
    rec_add(out, late ? ")" : " in all)");
}

/* The sentences of the form "BEFORE 3 MANY BETWEEN Green tea AFTER". */
static const struct {
    const char *kind, *before, *one, *many, *between, *after;
} rec_sentences[] = {
    {"session_neighbours", "seen in ", "session", "sessions", " with ", ""},
    {"also_bought", "", "person", "people", " who bought ", " also bought this"},
    {"then_bought", "", "person", "people", " bought this with ", " or soon after"},
    {"buy_again", "you bought it ", "time", "times", NULL, NULL},
    {"recently_viewed", "you looked at it or put it aside ", "time", "times", NULL, NULL},
    {"similar", "", "attribute", "attributes", " in common with ", ""},
    {"similar_words", "", "word", "words", " in common with ", ""},
};

static void rec_reason_words(const json_t *reason, const json_t *names,
                             char out[REC_WORDS_BYTES])
{
    const char *id = field_text(reason, "related_sku_id"), *name = field_text(names, id);
    const char *product = field_text(reason, "related_product_id");
    const char *related = name[0] != '\0'      ? name
                          : product[0] != '\0' ? product
                          : id[0] != '\0'      ? id
                                               : "another item";
    for (size_t i = 0; i < sizeof rec_sentences / sizeof rec_sentences[0]; i++) {
        if (field_is(reason, "kind", rec_sentences[i].kind)) {
            rec_add(out, "%s", rec_sentences[i].before);
            rec_count(out, reason, rec_sentences[i].one, rec_sentences[i].many);
            if (id[0] == '\0' && field_is(reason, "kind", "session_neighbours")) {
                rec_add(out, " like this one");
            } else if (rec_sentences[i].between != NULL) {
                rec_add(out, "%s%s%s", rec_sentences[i].between, related,
                        rec_sentences[i].after);
            }
            return;
        }
    }
    if (field_is(reason, "kind", "popular") &&
        field_number(reason, "evidence_count") == 0) {
        rec_add(out, "in stock");
    } else if (field_is(reason, "kind", "popular") ||
               field_is(reason, "kind", "trending")) {
        rec_crowd_words(reason, out);
    } else if (field_is(reason, "kind", "matches_query")) {
        rec_add(out, "matches the query");
    } else if (field_is(reason, "kind", "new")) {
        rec_add(out, "new");
    } else if (field_is(reason, "kind", "preferred")) {
        rec_add(out, "a preference");
    } else if (field_is(reason, "kind", "?") || field_is(reason, "kind", "unspecified")) {
        rec_add(out, "for a reason that this souk does not know");
    } else {
        rec_add(out, "a merchandising rule");
    }
}

const json_t *rec_best_reason(const json_t *item)
{
    const json_t *best = NULL, *reason;
    size_t index;
    json_array_foreach(json_object_get(item, "reasons"), index, reason)
    {
        if (best == NULL || json_number_value(json_object_get(reason, "weight")) >
                                json_number_value(json_object_get(best, "weight"))) {
            best = reason;
        }
    }
    return best;
}

const json_t *rec_reason_after_query(const json_t *item)
{
    const json_t *next = json_array_get(json_object_get(item, "reasons"), 1);
    return field_is(rec_best_reason(item), "kind", "matches_query") &&
                   json_number_value(json_object_get(next, "weight")) > 0
               ? next
               : NULL;
}

/* A rule that is the first reason replaces the words; the others follow them. */
static void rec_word_rules(json_t *item)
{
    const json_t *reason, *offer = json_object_get(item, "offer");
    size_t index;
    json_array_foreach(json_object_get(item, "reasons"), index, reason)
    {
        const char *move =
            field_is(reason, "kind", "overstocked")   ? "moved up: overstocked"
            : field_is(reason, "kind", "selling_out") ? "moved down: selling out"
            : field_is(reason, "kind", "exploration") ? "exploration slot"
                                                      : NULL;
        if (move != NULL) {
            json_object_set_new(item, "because",
                                json_sprintf("%s%s%s",
                                             index > 0 ? field_text(item, "because") : "",
                                             index > 0 ? "; " : "", move));
        } else if (!field_is(reason, "rule", "")) {
            json_object_set_new(
                item, "because",
                json_sprintf("%s%s%s%s %s", index > 0 ? field_text(item, "because") : "",
                             index > 0 ? "; " : "", field_text(reason, "kind"),
                             field_is(reason, "kind", "preferred") ? ":" : " by",
                             field_text(reason, "rule")));
        }
    }
    if (offer != NULL) {
        json_object_set_new(
            item, "because",
            json_sprintf("%s; offered at %s by %s%s", field_text(item, "because"),
                         field_text(offer, "offered_price"),
                         field_text(offer, field_is(offer, "promotion", "")
                                               ? "price_list"
                                               : "promotion"),
                         field_flag(offer, "personalized") ? " (personalized)" : ""));
    }
}

void rec_word_item(json_t *item, const json_t *names, const json_t *why)
{
    const json_t *best = rec_best_reason(item);
    char words[REC_WORDS_BYTES] = "";
    if (field_flag(item, "unanswered")) {
        output_text(item, "because", "its shard did not respond");
        return;
    }
    if (json_is_false(json_object_get(item, "found"))) {
        rec_add(words, "there is no such SKU");
    } else if (field_flag(item, "partial_match") &&
               field_is(best, "kind", "matches_query")) {
        rec_add(words, "matches part of the query");
    } else if (best != NULL) {
        rec_add(words, "%s",
                field_flag(item, "partial_match") ? "matches part of the query; " : "");
        rec_reason_words(best, names, words);
    }
    if (rec_reason_after_query(item) != NULL) {
        rec_add(words, "; ");
        rec_reason_words(rec_reason_after_query(item), names, words);
    }
    if (field_flag(best, "fallback")) {
        rec_add(words, "; %s",
                field_is(why, "personal", "withdrawn")
                    ? "without their history, whose use is not consented to"
                    : "nothing closer was found");
    }
    utf8_repair(words);
    output_text(item, "because", words);
    rec_word_rules(item);
}

bool rec_shard_responded(const json_t *coverage, uint64_t key)
{
    const json_t *range;
    size_t index;
    json_array_foreach(json_object_get(coverage, "ranges"), index, range)
    {
        if (field_is(range, "table", "SHARD_TABLE_SKU") &&
            key >= field_unsigned(range, "start_key") &&
            key <= field_unsigned(range, "end_key") - 1) {
            return field_is(range, "outcome", "COVERAGE_OUTCOME_COMPLETE");
        }
    }
    return field_flag(coverage, "missing_only");
}

/* --- Explanations ------------------------------------------------------------------ */

const char *rec_personal_words(const json_t *why)
{
    static const char *const words[][2] = {
        {"used", "used"},
        {"anonymous", "none: the call named nobody"},
        {"unknown", "none: nothing is known of who asked"},
        {"withdrawn", "none: who asked has withdrawn consent"},
        {"refused", "none: the call asked for none"},
        {"late", "none: consent could not be read"},
        {"not_needed", "not needed for this question"},
    };
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (field_is(why, "personal", words[i][0])) {
            return words[i][1];
        }
    }
    return "?";
}

void rec_dropped_words(const json_t *why, char out[REC_WORDS_BYTES])
{
    static const char *const causes[][2] = {
        {"not_sellable", "not in stock as asked"},
        {"filtered", "filtered out"},
        {"not_diverse", "too many of a kind"},
        {"not_listed", "not active in the catalogue"},
        {"unanswered", "whose shard did not respond"},
        {"excluded", "in the cart, at hand or seen"},
    };
    out[0] = '\0';
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        long long count = field_number(json_object_get(why, "dropped"), causes[i][0]);
        if (count > 0) {
            rec_add(out, "%s%lld %s", out[0] ? ", " : "", count, causes[i][1]);
        }
    }
    if (out[0] == '\0') {
        rec_add(out, "nothing");
    }
}

void rec_seed_words(const json_t *why, char out[REC_WORDS_BYTES])
{
    const json_t *seeds = json_object_get(why, "seeds");
    out[0] = '\0';
    for (size_t i = 0; i < json_array_size(seeds); i++) {
        const char *id = field_text(json_array_get(seeds, i), "sku_id");
        if (strlen(out) + strlen(id) + 64 > REC_WORDS_BYTES) {
            rec_add(out, ", ...");
            return;
        }
        rec_add(out, "%s%s (%s)", i > 0 ? ", " : "", id[0] ? id : "an unknown SKU",
                field_text(json_array_get(seeds, i), "origin"));
    }
    if (json_array_size(seeds) == 0) {
        rec_add(out, "none");
    }
}
