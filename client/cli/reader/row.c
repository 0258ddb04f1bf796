/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/row.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/assert.h"
#include "shard/base/identifier.h"
#include "shard/base/utf8.h"

static const char row_digits[] = "0123456789";

/* This runs many times for each row. Most fields have no column, and equal literals mostly share an address. */
static const char *row_cell(const struct row *row, const char *field)
{
    const struct schema_field *fields = row->schema->fields;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        if (fields[i].name == field ||
            (row->values[i] != NULL && fields[i].name[0] == field[0] &&
             fields[i].name[1] == field[1] && strcmp(fields[i].name, field) == 0)) {
            return row->values[i];
        }
    }
    return NULL;
}

bool row_is_cancelled(const struct row *row)
{
    return row->skip != NULL && strcmp(row->skip, ROW_SKIP_CANCELLED) == 0;
}

bool row_has_column(const struct row *row, const char *field)
{
    return row_cell(row, field) != NULL;
}

void row_set(struct row *row, const char *field, const char *value)
{
    int index = schema_find(row->schema, field);
    ASSERT(index >= 0);
    row->values[index] = value;
}

static bool row_is_space(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static struct slice row_trimmed(struct slice text)
{
    while (text.size > 0) {
        const uint8_t *end = text.data + text.size;
        if (row_is_space(text.data[0])) {
            text = slice_of(text.data + 1, text.size - 1);
        } else if (row_is_space(end[-1])) {
            text.size--;
        } else if (text.size > 1 && text.data[0] == 0xc2 && text.data[1] == 0xa0) {
            text = slice_of(text.data + 2, text.size - 2);
        } else if (text.size > 1 && end[-2] == 0xc2 && end[-1] == 0xa0) {
            text.size -= 2;
        } else {
            break;
        }
    }
    return text;
}

const char *row_trim(struct arena *arena, struct slice text)
{
    struct slice trimmed = row_trimmed(text);
    char *copy = arena_zalloc(arena, trimmed.size + 1);
    if (trimmed.size > 0) {
        memcpy(copy, trimmed.data, trimmed.size);
    }
    return copy;
}

const char *row_value(struct row *row, const char *field)
{
    const char *text = row_cell(row, field);
    struct slice whole;
    if (text == NULL || text[0] == '\0') {
        return NULL;
    }
    whole = slice_from_string(text);
    if (row_trimmed(whole).size != whole.size) {
        text = row_trim(row->scratch, whole);
    }
    return text[0] != '\0' ? text : NULL;
}

bool row_bad(struct row *row, const char *field, const char *format, ...)
{
    va_list arguments;
    int size = snprintf(row->message, sizeof row->message, "%.128s: ", field);
    va_start(arguments, format);
    vsnprintf(row->message + size, sizeof row->message - (size_t)size, format, arguments);
    va_end(arguments);
    utf8_repair(row->message);
    row->bad = true;
    return false;
}

bool row_unwanted(struct row *row, const char *field, const char *wanted)
{
    const char *value = row_value(row, field);
    char shown[TEXT_SHOWN_BYTES];
    text_show(value != NULL ? value : "", shown);
    return row_bad(row, field, "%s, not '%s'", wanted, shown);
}

void row_warn(struct row *row, const char *text)
{
    warnings_add(row->warnings, row->line, text);
}

/* --- Ids and text ----------------------------------------------------------------------- */

/* "4.00638E+12": a long code that a spreadsheet has rounded. */
static bool row_is_rounded(const char *id)
{
    size_t size = strspn(id, "0123456789.,");
    return size > 2 && strspn(id, row_digits) == 1 && strncmp(id + size, "E+", 2) == 0 &&
           strlen(id + size + 2) == 2 && strspn(id + size + 2, row_digits) == 2;
}

bool row_check_id(struct row *row, const char *field, const char *id)
{
    struct slice whole = slice_from_string(id);
    if (identifier_plain(whole)) {
        if (whole.size > 2 && id[whole.size - 2] == '.' && id[whole.size - 1] == '0' &&
            strspn(id, row_digits) == whole.size - 2) {
            row_warn(row,
                     "an id ends in '.0' and is kept so, although a program may have "
                     "turned it into a decimal number");
        }
        return true;
    }
    if (!identifier_valid(whole)) {
        return row_bad(row, field, "an id is " IDENTIFIER_RULE);
    }
    if (id[0] == '#' && !row->former && schema_listed(ROW_SPREADSHEET_ERRORS, id)) {
        return row_bad(row, field, "is the spreadsheet error %s; correct the formula",
                       id);
    }
    row->wide = true;
    return !row_is_rounded(id) ||
           row_bad(row, field,
                   "a spreadsheet has rounded this code to %s; format the column as "
                   "text and enter the code again",
                   id);
}

bool row_id(struct row *row, const char *field, bool required, const char **out_id)
{
    const char *id = row_value(row, field);
    if (id == NULL) {
        return !required || row_bad(row, field, "is missing");
    }
    row->tolerated = row->tolerated || id != row_cell(row, field);
    *out_id = arena_string(row->arena, id);
    return row_check_id(row, field, id);
}

bool row_check_text(struct row *row, const char *field, const char *text,
                    const char **out_text)
{
    char *kept, *to;
    if (text == NULL || text[0] == '\0') {
        return true;
    }
    *out_text = to = kept = arena_string(row->arena, text);
    if (strpbrk(text, "\t\r\n") != NULL) {
        row->tolerated = true;
        for (const char *from = row_trim(row->scratch, slice_from_string(text));
             *from != '\0';) {
            size_t gap = strchr("\t\r\n", *from) != NULL ? strspn(from, " \t\r\n") : 0;
            *to++ = (char)(gap > 0 ? ' ' : *from);
            from += gap > 0 ? gap : 1;
        }
        *to = '\0';
    }
    if (strlen(kept) > ROW_TEXT_BYTES_MAX) {
        return row_bad(
            row, field,
            "at most 4096 bytes; shorten it, or leave the column out with --ignore");
    }
    return text_clean(slice_from_string(kept)) ||
           row_bad(row, field, "contains a control character");
}

bool row_text(struct row *row, const char *field, const char **out_text)
{
    return row_check_text(row, field, row_cell(row, field), out_text);
}

/* --- Numbers and times ------------------------------------------------------------------ */

static bool row_ambiguous(struct row *row, const char *field, const char *question)
{
    row->ambiguous = true;
    return row_bad(row, field, "'%s' is ambiguous: %s", row_value(row, field), question);
}

static const char row_decimal_question[] = "it may have three decimals or a thousands "
                                           "separator; say which with --decimal point or "
                                           "--decimal comma";

/* Whether JSON, a workbook or a formula has typed the cell as a number. */
static bool row_is_numeric(const struct row *row, const char *text)
{
    const struct table_row *source = row->source;
    for (size_t i = 0; row->computed >> i != 0; i++) {
        if ((row->computed >> i & 1) != 0 && row->values[i] == text) {
            return true;
        }
    }
    for (size_t i = 0; source != NULL && source->numeric != NULL && i < source->count;
         i++) {
        if (source->cells[i] == text) {
            return source->numeric[i];
        }
    }
    return false;
}

enum notation_result row_notation(struct row *row, const char *text, bool whole,
                                  struct souk_money *out)
{
    struct notation typed = {.stated = NOTATION_POINT};
    struct notation *notation = row_is_numeric(row, text) ? &typed : row->notation;
    enum notation_result result;
    notation->whole = whole && !row->former;
    notation->grouped = false;
    result = notation_amount(notation, text, out);
    notation->whole = false;
    row->regrouped = row->regrouped || notation->grouped;
    return result;
}

bool row_number(struct row *row, const char *field, int64_t least, int64_t *out_number)
{
    const char *text = row_value(row, field);
    struct souk_money number = {.units = 0};
    enum notation_result result = NOTATION_OK;
    char wanted[96];
    if (text == NULL) {
        return true;
    }
    if (!text_number(row_cell(row, field), &number.units)) {
        row->tolerated = true;
        result = row_notation(row, text, true, &number);
    }
    if (result == NOTATION_AMBIGUOUS) {
        return row_ambiguous(row, field, row_decimal_question);
    }
    if (result == NOTATION_OK && number.nanos == 0 && number.currency[0] == '\0' &&
        number.units >= least) {
        *out_number = number.units;
        return true;
    }
    snprintf(wanted, sizeof wanted, "a whole number from %lld to %lld", (long long)least,
             (long long)INT64_MAX);
    return row_unwanted(row, field, least == INT64_MIN ? "a whole number" : wanted);
}

/* ISO 4217 gives most of these no minor unit; in the others, prices do without it. */
bool row_has_no_cents(const char *currency)
{
    return currency[0] != '\0' &&
           strstr(
               "ARS BIF CLP COP CRC DJF GNF HUF IDR IRR ISK JPY KMF KRW LAK LBP MMK PYG "
               "RWF UGX UZS VND VUV XAF XOF XPF",
               currency) != NULL;
}

bool row_has_mills(const char *currency)
{
    return currency[0] != '\0' && strstr("BHD IQD JOD KWD LYD OMR TND", currency) != NULL;
}

bool row_amount(struct row *row, const char *field, struct souk_money *out)
{
    return row_price(row, field, NULL, out);
}

bool row_price(struct row *row, const char *field, const char *currency,
               struct souk_money *out)
{
    const char *text = row_value(row, field);
    enum notation_result result;
    if (text == NULL) {
        return true;
    }
    row->tolerated = row->tolerated || !text_money(row_cell(row, field), out);
    row->notation->has_cents =
        currency != NULL && !row->former && !row_has_mills(currency);
    row->notation->euro_sign = strstr(text, "\u20ac") != NULL;
    result = row_notation(row, text, false, out);
    row->notation->has_cents = false;
    if (result == NOTATION_AMBIGUOUS && row_has_mills(out->currency)) {
        result = row_notation(row, text, false, out);
    }
    if (result == NOTATION_OK &&
        row_has_no_cents(out->currency[0] != '\0' || currency == NULL ? out->currency
                                                                      : currency)) {
        row->notation->centless = !row->former;
        result = row_notation(row, text, true, out);
        row->notation->centless = false;
    }
    if (result == NOTATION_AMBIGUOUS) {
        return row_ambiguous(row, field, row_decimal_question);
    }
    return result == NOTATION_OK ||
           row_unwanted(row, field,
                        row->notation->stated & NOTATION_COMMA ? "an amount like 2,55"
                                                               : "an amount like 2.55");
}

bool row_time(struct row *row, const char *field, int64_t *out_time_ms)
{
    const char *text = row_value(row, field);
    enum notation_result result;
    if (text == NULL) {
        return true;
    }
    if (!text_time_ms(row_cell(row, field), out_time_ms)) {
        row->tolerated = true;
    } else if (!row->notation->local_time) {
        return true;
    }
    result = notation_time(row->notation, text, out_time_ms);
    if (result == NOTATION_AMBIGUOUS) {
        return row_ambiguous(row, field,
                             "the day or the month may come first; say which with "
                             "--date-order dmy or --date-order mdy");
    }
    if (result == NOTATION_INVALID && strspn(text, row_digits) == 5) {
        return row_unwanted(row, field,
                            "a date (format the spreadsheet's column as one)");
    }
    return result == NOTATION_OK ||
           row_unwanted(
               row, field,
               "a time like 2025-11-30T08:26:00Z, with any offset, or Unix seconds");
}

bool row_expiry(struct row *row, int64_t *out_time_ms)
{
    const char *text = row_value(row, "expire_time");
    if (text != NULL && notation_month_end(row->notation, text, out_time_ms)) {
        row->tolerated = true;
        return true;
    }
    return row_time(row, "expire_time", out_time_ms);
}

/* --- Words ------------------------------------------------------------------------------ */

bool row_choice(struct row *row, const char *field, const char *const *choices,
                unsigned *out_choice)
{
    const char *text = row_cell(row, field);
    char wanted[192] = "one of";
    size_t size;
    if (row_value(row, field) == NULL) {
        return true;
    }
    size = strlen(text);
    for (unsigned i = 0; choices[i] != NULL; i++) {
        if (strncmp(choices[i], text, size) == 0 && strcspn(choices[i], "|") == size) {
            *out_choice = i;
            return true;
        }
    }
    row->tolerated = true;
    for (unsigned i = 0; choices[i] != NULL; i++) {
        if (schema_listed(choices[i], text)) {
            *out_choice = i;
            return true;
        }
    }
    for (unsigned i = 0; choices[i] != NULL; i++) {
        size = strlen(wanted);
        snprintf(wanted + size, sizeof wanted - size, " %.*s",
                 (int)strcspn(choices[i], "|"), choices[i]);
    }
    (void)row_unwanted(row, field, wanted);
    size = strlen(row->message);
    snprintf(row->message + size, sizeof row->message - size,
             "; see --replace and --skip");
    return false;
}

bool row_flag(struct row *row, const char *field, bool *out_flag)
{
    static const char *const words[] = {"no|false|0|n", "yes|true|1|y", NULL};
    unsigned word = *out_flag;
    if (!row_choice(row, field, words, &word)) {
        return row_unwanted(row, field, "yes or no");
    }
    *out_flag = word == 1;
    return true;
}
