/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/filter.h"

#include <stdio.h>

#include "shard/base/assert.h"
#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/words.h"

/* --- Words ------------------------------------------------------------------------- */

enum filter_token_kind {
    FILTER_END,
    FILTER_WORD,   /* bare text, keywords and numbers too */
    FILTER_QUOTED, /* `text` is unescaped */
    FILTER_SIGN,   /* ( ) * - and the comparators */
};

struct filter_token {
    enum filter_token_kind kind;
    struct slice text;
    size_t at; /* byte offset */
};

struct filter_parser {
    struct slice text;
    const struct filter_vocabulary *vocabulary;
    struct arena *arena;
    struct problem *problem;
    size_t next;
    struct filter_token token; /* the one to be looked at */
    unsigned depth;
};

static bool filter_word_byte(uint8_t byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '_' || byte == '.' || byte == '~' ||
           byte == '-' || byte >= 0x80;
}

static bool filter_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n' || byte == '\r';
}

static enum status filter_fail(struct filter_parser *parser, size_t at,
                               const char *expected)
{
    size_t column = 1;
    for (size_t i = 0; i < at && i < parser->text.size; i++) {
        column += (parser->text.data[i] & 0xc0) != 0x80;
    }
    return problem_set(parser->problem, STATUS_BAD_FILTER, "filter",
                       "filter, column %zu: expected %s", column, expected);
}

static enum status filter_memory(struct filter_parser *parser)
{
    return problem_set(parser->problem, STATUS_TOO_LARGE, "filter", "%s",
                       status_text(STATUS_TOO_LARGE));
}

/* From the opening quote on. */
static enum status filter_read_quoted(struct filter_parser *parser)
{
    const uint8_t *data = parser->text.data;
    size_t at = parser->next;
    uint8_t quote = data[at++];
    size_t size = 0, end = at;
    while (end < parser->text.size && data[end] != quote) {
        end += data[end] == '\\' ? 2 : 1;
    }
    uint8_t *plain = arena_alloc(parser->arena, end - at + 1);
    if (plain == NULL) {
        return filter_memory(parser);
    }
    for (; at < parser->text.size && data[at] != quote; at++) {
        uint8_t byte = data[at];
        if (byte == '\\') {
            const char *escapes = "\\\"'nt", *values = "\\\"'\n\t";
            const char *found =
                ++at < parser->text.size && data[at] ? strchr(escapes, data[at]) : NULL;
            if (found == NULL) {
                return filter_fail(parser, at, "one of \\ \" ' n t after a backslash");
            }
            byte = (uint8_t)values[found - escapes];
        }
        plain[size++] = byte;
    }
    if (at >= parser->text.size) {
        return filter_fail(parser, at, quote == '"' ? "a closing \"" : "a closing '");
    }
    parser->next = at + 1;
    parser->token.kind = FILTER_QUOTED;
    parser->token.text = slice_of(plain, size);
    return STATUS_OK;
}

static void filter_read_sign(struct filter_parser *parser)
{
    const uint8_t *data = parser->text.data + parser->next;
    bool equals = parser->next + 1 < parser->text.size && data[1] == '=';
    size_t size = equals && (*data == '<' || *data == '>' || *data == '!') ? 2 : 1;
    parser->token.kind = FILTER_SIGN;
    parser->token.text = slice_of(data, size);
    parser->next += size;
}

/* Looks at the next token. */
static enum status filter_advance(struct filter_parser *parser)
{
    const uint8_t *data = parser->text.data;
    size_t start;
    while (parser->next < parser->text.size && filter_blank(data[parser->next])) {
        parser->next++;
    }
    start = parser->next;
    parser->token = (struct filter_token){.kind = FILTER_END, .at = start};
    if (start == parser->text.size) {
        return STATUS_OK;
    }
    if (data[start] == '"' || data[start] == '\'') {
        return filter_read_quoted(parser);
    }
    if (!filter_word_byte(data[start])) {
        filter_read_sign(parser);
        return STATUS_OK;
    }
    while (parser->next < parser->text.size && filter_word_byte(data[parser->next])) {
        parser->next++;
    }
    parser->token.kind = FILTER_WORD;
    parser->token.text = slice_of(data + start, parser->next - start);
    return STATUS_OK;
}

static bool filter_is(const struct filter_parser *parser, enum filter_token_kind kind,
                      const char *text)
{
    return parser->token.kind == kind &&
           slice_equal(parser->token.text, slice_from_string(text));
}

static bool filter_is_keyword(const struct filter_parser *parser)
{
    return filter_is(parser, FILTER_WORD, "AND") ||
           filter_is(parser, FILTER_WORD, "OR") || filter_is(parser, FILTER_WORD, "NOT");
}

/* --- Parts ------------------------------------------------------------------------- */

bool filter_number_read(struct slice text, struct filter_number *out)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t i = negative, digits = 0, decimals = 0;
    int64_t units = 0;
    int32_t nanos = 0;
    for (; i < text.size && text.data[i] >= '0' && text.data[i] <= '9'; i++, digits++) {
        if (__builtin_mul_overflow(units, (int64_t)10, &units) ||
            __builtin_add_overflow(units, (int64_t)(text.data[i] - '0'), &units)) {
            return false;
        }
    }
    if (digits > 0 && i < text.size && text.data[i] == '.') {
        for (i++; i < text.size && text.data[i] >= '0' && text.data[i] <= '9'; i++) {
            if (++decimals > FILTER_DECIMALS_MAX) {
                return false;
            }
            nanos = nanos * 10 + (text.data[i] - '0');
        }
        if (decimals == 0) {
            return false;
        }
    }
    for (; decimals < FILTER_DECIMALS_MAX; decimals++) {
        nanos *= 10;
    }
    *out = (struct filter_number){negative ? -units : units, negative ? -nanos : nanos};
    return digits > 0 && i == text.size;
}

bool filter_prefixed(struct slice field, const char *prefix, struct slice *out_name)
{
    size_t size = strlen(prefix);
    if (field.size < size || memcmp(field.data, prefix, size) != 0) {
        return false;
    }
    *out_name = slice_of(field.data + size, field.size - size);
    return true;
}

static bool filter_find_sku_field(struct slice word, struct filter *test)
{
    static const char *const names[] = {
        "sku_id", "product_id", "name", "brand", "category", "price", "price.currency"};
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (slice_equal(word, slice_from_string(names[i]))) {
            test->field = (enum filter_field)i;
            return true;
        }
    }
    bool option = filter_prefixed(word, "options.", &test->name);
    test->field = option ? FILTER_OPTION : FILTER_ATTRIBUTE;
    return option || filter_prefixed(word, "attributes.", &test->name);
}

static bool filter_find_fact(const struct filter_vocabulary *vocabulary,
                             struct slice word, struct filter *test)
{
    for (uint64_t left = vocabulary->facts; left != 0; left &= left - 1) {
        uint32_t fact = (uint32_t)__builtin_ctzll(left);
        const struct filter_fact_name *name = &vocabulary->names[fact];
        if (name->kind == FILTER_FACT_ATTRIBUTES || name->kind == FILTER_FACT_MONEY
                ? filter_prefixed(word, name->field, &test->name)
                : slice_equal(word, slice_from_string(name->field))) {
            test->field = FILTER_FACT;
            test->fact = fact;
            test->fact_kind = name->kind;
            return true;
        }
    }
    return false;
}

/* The facts among `facts` whose field begins with `size` bytes of the word. */
static uint64_t filter_facts_like(const struct filter_vocabulary *vocabulary,
                                  uint64_t facts, struct slice word, size_t size)
{
    uint64_t similar = 0;
    for (uint64_t left = facts; left != 0 && word.size >= size; left &= left - 1) {
        const char *field = vocabulary->names[__builtin_ctzll(left)].field;
        if (strncmp((const char *)word.data, field, size) == 0) {
            similar |= left & -left;
        }
    }
    return similar;
}

/* Lists the allowed fields; of many, those that begin like the word. */
static enum status filter_fail_field(struct filter_parser *parser)
{
    enum {
        PREFIX_BYTES = 3,
        LISTED_MAX = 6,
    };
    const struct filter_vocabulary *vocabulary = parser->vocabulary;
    struct slice word = parser->token.text;
    uint64_t similar =
        filter_facts_like(vocabulary, vocabulary->facts, word, PREFIX_BYTES);
    char expected[sizeof parser->problem->message];
    for (size_t size = PREFIX_BYTES;
         __builtin_popcountll(similar) > LISTED_MAX &&
         filter_facts_like(vocabulary, similar, word, size) != 0;
         size++) {
        similar = filter_facts_like(vocabulary, similar, word, size);
    }
    bool sku = vocabulary->sku && similar == 0;
    const char *between = sku ? ", or " : "";
    (void)snprintf(expected, sizeof expected, "one of %s%s",
                   sku ? "sku_id, product_id, name, brand, category, price, "
                         "price.currency, options.NAME and attributes.NAME"
                       : "",
                   sku && vocabulary->now_ms != 0 ? ", or age_days" : "");
    for (uint64_t left = similar != 0 ? similar : vocabulary->facts; left != 0;
         left &= left - 1) {
        const struct filter_fact_name *name = &vocabulary->names[__builtin_ctzll(left)];
        size_t size = strlen(expected);
        (void)snprintf(expected + size, sizeof expected - size, "%s%s%s", between,
                       name->field,
                       name->kind == FILTER_FACT_ATTRIBUTES ? "NAME"
                       : name->kind == FILTER_FACT_MONEY    ? "CURRENCY"
                                                            : "");
        between = ", ";
    }
    return filter_fail(parser, parser->token.at, expected);
}

static bool filter_is_currency(struct slice name)
{
    size_t capitals = 0;
    while (capitals < name.size && name.data[capitals] >= 'A' &&
           name.data[capitals] <= 'Z') {
        capitals++;
    }
    return name.size == 3 && capitals == 3;
}

static bool filter_is_choice(const char *choices, struct slice text)
{
    while (*choices != '\0') {
        size_t size = strcspn(choices, ",");
        if (slice_equal(text, slice_of(choices, size))) {
            return true;
        }
        choices += size + strspn(choices + size, ", ");
    }
    return false;
}

static enum status filter_read_field(struct filter_parser *parser, struct filter *test)
{
    struct slice word = parser->token.text;
    if (parser->token.kind != FILTER_WORD) {
        return filter_fail(parser, parser->token.at,
                           parser->vocabulary->sku
                               ? "a field such as price or attributes.colour, NOT or ("
                               : "a field, NOT or (");
    }
    test->now_ms = parser->vocabulary->now_ms;
    if (test->now_ms != 0 && filter_is(parser, FILTER_WORD, "age_days")) {
        test->field = FILTER_AGE;
    } else if (!(parser->vocabulary->sku && filter_find_sku_field(word, test)) &&
               !filter_find_fact(parser->vocabulary, word, test)) {
        return filter_fail_field(parser);
    }
    if (test->field == FILTER_FACT && test->fact_kind == FILTER_FACT_MONEY &&
        !filter_is_currency(test->name)) {
        return filter_fail(parser, parser->token.at,
                           "a currency such as EUR after the field");
    }
    TRY(filter_advance(parser));
    if (test->name.data == NULL || test->name.size > 0) {
        return STATUS_OK;
    }
    if (parser->token.kind != FILTER_QUOTED || parser->token.text.size == 0) {
        return filter_fail(parser, parser->token.at,
                           test->field == FILTER_OPTION
                               ? "the option's name after \"options.\""
                               : "the attribute's name after \"attributes.\"");
    }
    test->name = parser->token.text;
    return filter_advance(parser);
}

static enum status filter_read_compare(struct filter_parser *parser, struct filter *test)
{
    static const char *const signs[] = {"=", "!=", "<", "<=", ">", ">=", ":"};
    for (unsigned i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (filter_is(parser, FILTER_SIGN, signs[i])) {
            test->compare = (enum filter_compare)i;
            return filter_advance(parser);
        }
    }
    return filter_fail(parser, parser->token.at, "one of = != < <= > >= :");
}

static enum status filter_read_value(struct filter_parser *parser, struct filter *test)
{
    struct filter_value *value = &test->value;
    size_t at = parser->token.at;
    if (test->compare == FILTER_HAS && filter_is(parser, FILTER_SIGN, "*")) {
        test->compare = FILTER_PRESENT;
        return filter_advance(parser);
    }
    value->text = parser->token.text;
    if (parser->token.kind == FILTER_WORD) {
        value->is_number = filter_number_read(value->text, &value->number);
        value->flag = filter_is(parser, FILTER_WORD, "true");
        value->is_flag = value->flag || filter_is(parser, FILTER_WORD, "false");
    }
    if (filter_is_keyword(parser) ||
        (parser->token.kind != FILTER_WORD && parser->token.kind != FILTER_QUOTED)) {
        return filter_fail(parser, at, "a value: \"text\", a number, true or false");
    }
    bool fact = test->field == FILTER_FACT;
    const char *choices = fact ? parser->vocabulary->names[test->fact].choices : NULL;
    if (choices != NULL && !filter_is_choice(choices, value->text)) {
        return filter_fail(parser, at, choices);
    }
    if (fact && parser->vocabulary->names[test->fact].is_words) {
        value->text = words_normalize(value->text, arena_child(parser->arena, 0));
    }
    if (fact && test->fact_kind == FILTER_FACT_FLAG && !value->is_flag) {
        return filter_fail(parser, at, "true or false");
    }
    if ((test->field == FILTER_PRICE || test->field == FILTER_AGE ||
         (fact && (test->fact_kind == FILTER_FACT_NUMBER ||
                   test->fact_kind == FILTER_FACT_MONEY))) &&
        !value->is_number) {
        return filter_fail(parser, at, "a number with up to 9 decimals, such as 19.90");
    }
    return filter_advance(parser);
}

static enum status filter_read_expression(struct filter_parser *parser,
                                          struct filter **out);

static enum status filter_read_simple(struct filter_parser *parser, struct filter **out)
{
    if (filter_is(parser, FILTER_SIGN, "(")) {
        if (parser->depth == FILTER_DEPTH_MAX) {
            return filter_fail(parser, parser->token.at,
                               "at most 16 parentheses in each other");
        }
        parser->depth++;
        TRY(filter_advance(parser));
        TRY(filter_read_expression(parser, out));
        if (!filter_is(parser, FILTER_SIGN, ")")) {
            return filter_fail(parser, parser->token.at, "AND, OR or )");
        }
        parser->depth--;
        return filter_advance(parser);
    }
    *out = arena_zalloc(parser->arena, sizeof **out);
    if (*out == NULL) {
        return filter_memory(parser);
    }
    (*out)->kind = FILTER_TEST;
    TRY(filter_read_field(parser, *out));
    TRY(filter_read_compare(parser, *out));
    return filter_read_value(parser, *out);
}

/* "-price < 3" comes as one word: the minus is taken off it. */
static bool filter_take_minus(struct filter_parser *parser)
{
    if (parser->token.kind != FILTER_WORD || parser->token.text.data[0] != '-') {
        return false;
    }
    parser->next = parser->token.at + 1;
    return true;
}

static enum status filter_read_term(struct filter_parser *parser, struct filter **out)
{
    bool negated = filter_is(parser, FILTER_WORD, "NOT") || filter_take_minus(parser);
    if (negated) {
        TRY(filter_advance(parser));
    }
    TRY(filter_read_simple(parser, out));
    (*out)->negated ^= negated;
    return STATUS_OK;
}

/* Parts with a word between them; one part alone stands for itself. */
static enum status filter_read_list(struct filter_parser *parser, enum filter_kind kind,
                                    struct filter **out)
{
    const char *between = kind == FILTER_AND ? "AND" : "OR";
    struct filter *list = arena_zalloc(parser->arena, sizeof *list);
    struct filter **last;
    if (list == NULL) {
        return filter_memory(parser);
    }
    list->kind = kind;
    last = &list->parts;
    for (;;) {
        TRY(kind == FILTER_AND ? filter_read_list(parser, FILTER_OR, last)
                               : filter_read_term(parser, last));
        last = &(*last)->next;
        if (!filter_is(parser, FILTER_WORD, between)) {
            break;
        }
        TRY(filter_advance(parser));
    }
    *out = list->parts->next == NULL ? list->parts : list;
    return STATUS_OK;
}

static enum status filter_read_expression(struct filter_parser *parser,
                                          struct filter **out)
{
    return filter_read_list(parser, FILTER_AND, out);
}

enum status filter_parse(struct slice text, struct arena *arena,
                         const struct filter **out_filter, struct problem *problem)
{
    return filter_parse_at(text, 0, arena, out_filter, problem);
}

enum status filter_parse_at(struct slice text, int64_t now_ms, struct arena *arena,
                            const struct filter **out_filter, struct problem *problem)
{
    const struct filter_vocabulary of_skus = {.sku = true, .now_ms = now_ms};
    return filter_parse_facts(text, &of_skus, arena, out_filter, problem);
}

enum status filter_parse_facts(struct slice text,
                               const struct filter_vocabulary *vocabulary,
                               struct arena *arena, const struct filter **out_filter,
                               struct problem *problem)
{
    struct filter_parser parser = {
        .text = text, .vocabulary = vocabulary, .arena = arena, .problem = problem};
    struct filter *filter;
    if (text.size > FILTER_BYTES_MAX) {
        return problem_set(problem, STATUS_BAD_FILTER, "filter",
                           "filter: at most %d bytes, this one has %zu", FILTER_BYTES_MAX,
                           text.size);
    }
    TRY(filter_advance(&parser));
    if (parser.token.kind == FILTER_END) {
        *out_filter = NULL;
        return STATUS_OK;
    }
    TRY(filter_read_expression(&parser, &filter));
    if (parser.token.kind != FILTER_END) {
        return filter_fail(&parser, parser.token.at, "AND, OR or the end");
    }
    *out_filter = filter;
    return STATUS_OK;
}
