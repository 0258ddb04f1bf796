/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/notation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"

enum {
    NOTATION_BYTES_MAX = 48,
    NOTATION_GROUP_DIGITS = 3,
    NOTATION_MARKS = NOTATION_POINT | NOTATION_COMMA,
};

static const char notation_digits[] = "0123456789";

bool notation_learn(struct notation *notation)
{
    bool learnt = notation->doubted && notation->noticed != notation->seen;
    notation->seen = notation->noticed;
    notation->doubted = false;
    return learnt;
}

static bool notation_skip(const char **text, const char *word)
{
    size_t size = strlen(word);
    bool found = strncmp(*text, word, size) == 0;
    *text += found ? size : 0;
    return found;
}

static bool notation_skip_space(const char **text)
{
    return notation_skip(text, " ") || notation_skip(text, "\u00a0") ||
           notation_skip(text, "\u202f") || notation_skip(text, "\u2009");
}

/* Passes over a currency and the spaces around it. A sign that many currencies share names
 * none of them. */
static void notation_currency(const char **text, char out[4])
{
    static const char *const signs[][2] = {
        {"\u20ac", "EUR"}, {"\u00a3", "GBP"}, {"\u20b9", "INR"}, {"US$", "USD"},
        {"eur", "EUR"},    {"usd", "USD"},    {"gbp", "GBP"},    {"chf", "CHF"},
        {"$", ""},         {"\u00a5", ""}};
    (void)notation_skip_space(text);
    if (strspn(*text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == 3) {
        snprintf(out, 4, "%.3s", *text);
        *text += 3;
    }
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (notation_skip(text, signs[i][0]) && signs[i][1][0] != '\0') {
            memcpy(out, signs[i][1], 4);
        }
    }
    (void)notation_skip_space(text);
}

/* Copies digits, points and commas; a space or an apostrophe between digits becomes '_'. */
static bool notation_copy(const char **text, char out[NOTATION_BYTES_MAX])
{
    size_t size = 0;
    while (size + 1 < NOTATION_BYTES_MAX) {
        const char *after = *text;
        if (**text != '\0' && strchr("0123456789.,", **text) != NULL) {
            out[size++] = *(*text)++;
        } else if (size > 0 &&
                   (notation_skip_space(&after) || notation_skip(&after, "'") ||
                    notation_skip(&after, "\u2019")) &&
                   strspn(after, notation_digits) > 0) {
            out[size++] = '_';
            *text = after;
        } else {
            break;
        }
    }
    out[size] = '\0';
    return strpbrk(out, notation_digits) != NULL;
}

static unsigned notation_habit_of(char mark)
{
    return mark == '.' ? NOTATION_POINT : NOTATION_COMMA;
}

/* The decimal mark of a number whose only mark has three digits after it; 0: not known. */
static unsigned notation_settle(struct notation *notation, char mark)
{
    unsigned seen = notation->seen & NOTATION_MARKS;
    if (notation->stated & NOTATION_MARKS) {
        notation->grouped =
            notation->point_usual && mark == '.' && (notation->stated & NOTATION_COMMA);
        return notation->stated & NOTATION_MARKS;
    }
    notation->doubted = true;
    if (notation->point_usual && mark == '.' && !notation->whole) {
        /* Beside a price of 45, 1.150 may well be a round price too. */
        unsigned known = notation->seen | notation->noticed;
        bool may_group =
            notation->has_cents && !(known & NOTATION_POINT) &&
            (notation->euro_sign || (known & (NOTATION_ROUND_PRICES | NOTATION_COMMA)));
        return seen == NOTATION_COMMA || may_group ? 0 : NOTATION_POINT;
    }
    if (notation->centless && seen == notation_habit_of(mark) &&
        !(notation->seen & NOTATION_FRACTIONS)) {
        return 0;
    }
    return seen != NOTATION_MARKS ? seen : 0;
}

/* Writes the number with a decimal point and without grouping. */
static bool notation_ungroup(const char *number, char decimal,
                             char out[NOTATION_BYTES_MAX + 1])
{
    size_t size = 0, lead = strspn(number, notation_digits);
    const char *at = number + lead;
    char group = *at;
    if (group != '\0' && group != decimal &&
        (lead == 0 || lead > NOTATION_GROUP_DIGITS || number[0] == '0')) {
        return false;
    }
    while (*at != '\0' && *at != decimal) {
        if (*at != group || strspn(at + 1, notation_digits) != NOTATION_GROUP_DIGITS) {
            return false;
        }
        at += 1 + NOTATION_GROUP_DIGITS;
    }
    if (lead == 0) {
        out[size++] = '0';
    }
    for (const char *from = number; *from != '\0'; from++) {
        if (from == at) {
            out[size++] = '.';
        } else if (from > at || *from != group) {
            out[size++] = *from;
        }
    }
    out[size] = '\0';
    return true;
}

static enum notation_result notation_number(struct notation *notation, const char *number,
                                            bool exponent,
                                            char out[NOTATION_BYTES_MAX + 1])
{
    const char *point = strrchr(number, '.'), *comma = strrchr(number, ',');
    const char *last = point == NULL || (comma != NULL && comma > point) ? comma : point;
    size_t lead = strspn(number, notation_digits);
    unsigned habit = last != NULL ? notation_habit_of(*last) : 0;
    bool telling = true;
    if (last != NULL && strchr(number, *last) != last) {
        habit ^= NOTATION_MARKS; /* a mark that is repeated groups */
    } else if (last == number + lead && lead >= 1 && lead <= NOTATION_GROUP_DIGITS &&
               number[0] != '0' && strlen(last + 1) == NOTATION_GROUP_DIGITS &&
               !exponent) {
        habit = notation_settle(notation, *last);
        telling = false;
        if (habit == 0) {
            return NOTATION_AMBIGUOUS;
        }
    }
    if (((habit | notation->stated) & NOTATION_MARKS) == NOTATION_MARKS ||
        !notation_ungroup(number, habit == NOTATION_COMMA ? ',' : '.', out)) {
        return NOTATION_INVALID;
    }
    notation->noticed |= telling ? habit : 0;
    if (notation->has_cents && last == NULL && number[0] != '0') {
        notation->noticed |= NOTATION_ROUND_PRICES;
    }
    if (telling && notation->centless && last != NULL &&
        habit == notation_habit_of(*last)) {
        notation->noticed |= NOTATION_FRACTIONS;
    }
    return NOTATION_OK;
}

/* A double is exact enough for the 15 digits of a spreadsheet. */
static bool notation_scale(const char *digits, long exponent, struct souk_money *out)
{
    char text[2 * NOTATION_BYTES_MAX];
    double value;
    snprintf(text, sizeof text, "%se%ld", digits, exponent);
    value = strtod(text, NULL);
    if (!(value < 1e15)) {
        return false;
    }
    snprintf(text, sizeof text, "%.*f", value < 1e6 ? 9 : 2, value);
    return text_money(text, out);
}

enum notation_result notation_amount(struct notation *notation, const char *text,
                                     struct souk_money *out)
{
    char number[NOTATION_BYTES_MAX], digits[NOTATION_BYTES_MAX + 1];
    bool negative = notation_skip(&text, "-") || notation_skip(&text, "\u2212");
    bool scaled;
    long exponent = 0;
    enum notation_result result;
    if (strspn(text, notation_digits) == 0) {
        notation_currency(&text, out->currency);
        negative = negative || (!notation_skip(&text, "+") && notation_skip(&text, "-"));
    }
    if (!notation_copy(&text, number)) {
        return NOTATION_INVALID;
    }
    scaled = (*text == 'e' || *text == 'E') && strspn(text + 1, "+-0123456789") > 0;
    if (scaled) {
        char *end = NULL;
        exponent = strtol(text + 1, &end, 10);
        text = end;
    }
    if (*text != '\0') {
        notation_currency(&text, out->currency);
    }
    result = *text != '\0' ? NOTATION_INVALID
                           : notation_number(notation, number, scaled, digits);
    if (result != NOTATION_OK) {
        return result;
    }
    if (!text_money(digits, out) || scaled) {
        /* More than nine decimals are a float's noise, as in 19.989999999999998. */
        const char *point = strchr(digits, '.');
        bool numeric =
            point == NULL ||
            (point[1] != '\0' && point[1 + strspn(point + 1, notation_digits)] == '\0');
        if (!numeric || !notation_scale(digits, exponent, out)) {
            return NOTATION_INVALID;
        }
    }
    out->units = negative ? -out->units : out->units;
    out->nanos = negative ? -out->nanos : out->nanos;
    return NOTATION_OK;
}
