/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/description.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <utf8proc.h>

#include "client/cli/reader/schema.h"

#define DESCRIPTION_NAMES                                                                \
    "description|short_description|long_description|product_description|description_"    \
    "html|body_html"
#define INLINE_TAGS "a|b|i|u|s|em|strong|span|font|sub|sup|small|mark|abbr|wbr"

enum {
    NO_BREAK_SPACE = 0xa0,
    SOFT_HYPHEN = 0xad,
    MARKUP_NAME_BYTES = 16,
};

/* From U+00A0 on. */
static const char latin_entities[] =
    "nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg "
    "macr deg plusmn sup2 sup3 acute micro para middot cedil sup1 ordm raquo frac14 "
    "frac12 frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil Egrave "
    "Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde "
    "Ouml times Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute "
    "acirc atilde auml aring aelig ccedil egrave eacute ecirc euml igrave iacute "
    "icirc iuml eth ntilde ograve oacute ocirc otilde ouml divide oslash ugrave "
    "uacute ucirc uuml yacute thorn yuml ";

static const struct {
    const char *name;
    int32_t code;
} other_entities[] = {
    {"quot", 0x22},    {"amp", 0x26},     {"apos", 0x27},     {"lt", 0x3c},
    {"gt", 0x3e},      {"OElig", 0x152},  {"oelig", 0x153},   {"Scaron", 0x160},
    {"scaron", 0x161}, {"ndash", 0x2013}, {"mdash", 0x2014},  {"lsquo", 0x2018},
    {"rsquo", 0x2019}, {"sbquo", 0x201a}, {"ldquo", 0x201c},  {"rdquo", 0x201d},
    {"bdquo", 0x201e}, {"bull", 0x2022},  {"hellip", 0x2026}, {"prime", 0x2032},
    {"Prime", 0x2033}, {"euro", 0x20ac},  {"trade", 0x2122},  {"minus", 0x2212},
    {"le", 0x2264},    {"ge", 0x2265},    {"rarr", 0x2192},   {"Omega", 0x3a9},
    {"mu", 0x3bc},     {"ensp", 0x20},    {"emsp", 0x20},     {"thinsp", 0x20}};

/* Returns the size, which is 0 for a name that is too long. */
static size_t markup_name(const char *at, char out[static MARKUP_NAME_BYTES])
{
    size_t size = 0;
    for (; size < MARKUP_NAME_BYTES && isalnum((unsigned char)at[size]); size++) {
        out[size] = at[size];
    }
    size = size < MARKUP_NAME_BYTES ? size : 0;
    out[size] = '\0';
    return size;
}

/* 0: it is unknown. */
static int32_t entity_code(const char *name, bool numeric)
{
    const char *list = latin_entities;
    int32_t code = NO_BREAK_SPACE;
    if (numeric) {
        bool hex = tolower((unsigned char)name[0]) == 'x';
        long long number = strtoll(name + hex, NULL, hex ? 16 : 10);
        return number <= INT32_MAX && utf8proc_codepoint_valid((int32_t)number)
                   ? (int32_t)number
                   : 0;
    }
    for (struct slice each; schema_next(&list, ' ', &each); code++) {
        if (slice_equal(each, slice_from_string(name))) {
            return code;
        }
    }
    for (size_t i = 0; i < sizeof other_entities / sizeof other_entities[0]; i++) {
        if (strcmp(other_entities[i].name, name) == 0) {
            return other_entities[i].code;
        }
    }
    return 0;
}

/* These two return what follows the markup at `at`, or NULL if there is none. It stands for `out_code`, or for
 * nothing if that is 0. */
static const char *entity_read(const char *at, int32_t *out_code)
{
    char name[MARKUP_NAME_BYTES];
    bool numeric = at[1] == '#';
    const char *end = at + 1 + numeric + markup_name(at + 1 + numeric, name);
    int32_t code = *end == ';' && name[0] != '\0' ? entity_code(name, numeric) : 0;
    *out_code = code == SOFT_HYPHEN                    ? 0
                : code == NO_BREAK_SPACE || code < ' ' ? ' '
                                                       : code;
    return code != 0 ? end + 1 : NULL;
}

static const char *tag_read(const char *at, int32_t *out_code)
{
    char closing[MARKUP_NAME_BYTES + 2] = "</", *name = closing + 2;
    const char *end = at + 1 + (at[1] == '/' || at[1] == '!' || at[1] == '?');
    *out_code = ' ';
    if (strncmp(at, "<!--", strlen("<!--")) == 0) {
        end = strstr(at, "-->");
        return end != NULL ? end + strlen("-->") : at + strlen(at);
    }
    if (!isalpha((unsigned char)*end)) {
        return NULL;
    }
    end += markup_name(end, name);
    *out_code = schema_listed(INLINE_TAGS, name) ? 0 : ' ';
    if (at[1] != '/' && schema_listed("script|style", name) &&
        (end = strcasestr(end, closing)) == NULL) {
        return at + strlen(at);
    }
    for (end += *end == '<'; *end != '\0' && *end != '<' && *end != '>'; end++) {
        const char *quote = end[-1] == '=' && (*end == '"' || *end == '\'')
                                ? strchr(end + 1, *end)
                                : NULL;
        end = quote != NULL ? quote : end;
    }
    return *end == '>' ? end + 1 : NULL;
}

/* No entity is shorter than its character. */
const char *description_plain(const char *html, struct arena *arena)
{
    char *text = arena_alloc(arena, strlen(html) + 1), *to = text;
    bool marked = false;
    for (const char *at = html; *at != '\0';) {
        int32_t code = 0;
        const char *end = *at == '<'   ? tag_read(at, &code)
                          : *at == '&' ? entity_read(at, &code)
                                       : NULL;
        if (end != NULL ? code == ' ' : isspace((unsigned char)*at) != 0) {
            *to = ' ';
            to += to > text && to[-1] != ' ';
        } else if (end == NULL) {
            *to++ = *at;
        } else if (code != 0) {
            to += utf8proc_encode_char(code, (uint8_t *)to);
        }
        marked |= end != NULL;
        at = end != NULL ? end : at + 1;
    }
    to -= to > text && to[-1] == ' ';
    *to = '\0';
    return marked ? text : html;
}

/* After a word, or without spaces after a character. */
static const char *description_cut(const char *text, struct arena *arena)
{
    const char *space =
        memrchr(text + ROW_TEXT_BYTES_MAX / 2, ' ', ROW_TEXT_BYTES_MAX / 2 + 1);
    size_t size = space != NULL ? (size_t)(space - text) : ROW_TEXT_BYTES_MAX;
    while (size > 0 && (text[size] & 0xc0) == 0x80) {
        size--;
    }
    return row_trim(arena, slice_of(text, size));
}

void description_clean_row(struct row *row)
{
    for (size_t i = 0; i < row->attribute_count; i++) {
        struct row_pair *each = &row->attributes[i];
        if ((strpbrk(each->text, "<&") == NULL &&
             strlen(each->text) <= ROW_TEXT_BYTES_MAX) ||
            !schema_listed(DESCRIPTION_NAMES, each->name)) {
            continue;
        }
        each->text = description_plain(each->text, row->scratch);
        if (strlen(each->text) > ROW_TEXT_BYTES_MAX) {
            each->text = description_cut(each->text, row->scratch);
            row_warn(row, "the description is cut to 4096 bytes");
        }
    }
}
