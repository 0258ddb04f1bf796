/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_doubts.h"

#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/import/order_json.h"
#include "client/cli/reader/mapping.h"

enum doubt_verdict {
    DOUBT_NONE,
    DOUBT_WARNS,
    DOUBT_REFUSES
};

struct doubt_case {
    struct row *row;
    const struct order_facts *facts;
    const char *name, *cell;
};

static bool doubt_is_amount(const char *cell)
{
    return strpbrk(cell, "123456789") != NULL &&
           strcspn(cell, "0123456789") <= strlen("-EUR ");
}

bool order_cell_affirms(const char *cell)
{
    return cell != NULL &&
           (doubt_is_amount(cell) || schema_listed("yes|y|true|x|ja", cell));
}

bool order_cell_names_return(const char *cell)
{
    return cell != NULL &&
           schema_listed("return|refund|credit_note|credit_memo|retoure|gutschrift",
                         cell);
}

static enum doubt_verdict doubt_type(const struct doubt_case *at)
{
    return order_cell_names_return(at->cell) && !at->facts->returns &&
                   !at->facts->cancelled && !row_has_column(at->row, "returned")
               ? DOUBT_REFUSES
               : DOUBT_NONE;
}

static bool doubt_priced(const struct doubt_case *at)
{
    return doubt_is_amount(at->cell) && at->facts->amounts.currency[0] != '\0';
}

/* A line's total is after its discount already. */
static enum doubt_verdict doubt_discount(const struct doubt_case *at)
{
    return !doubt_priced(at) || row_has_column(at->row, "order_paid") ? DOUBT_NONE
           : row_value(at->row, "total") != NULL ||
                   row_has_column(at->row, "line_discount") ||
                   row_has_column(at->row, "order_discount")
               ? DOUBT_WARNS
               : DOUBT_REFUSES;
}

static enum doubt_verdict doubt_refund(const struct doubt_case *at)
{
    return !doubt_priced(at) || row_has_column(at->row, "refund") ||
                   row_has_column(at->row, "order_refund")
               ? DOUBT_NONE
           : at->facts->cancelled || row_has_column(at->row, "returned") ? DOUBT_WARNS
                                                                         : DOUBT_REFUSES;
}

/* Without it, the lines are still right. */
static enum doubt_verdict doubt_charge(const struct doubt_case *at)
{
    return doubt_priced(at) && !row_has_column(at->row, "order_paid") ? DOUBT_WARNS
                                                                      : DOUBT_NONE;
}

static enum doubt_verdict doubt_returned(const struct doubt_case *at)
{
    return doubt_is_amount(at->cell) && !row_has_column(at->row, "returned") &&
                   !at->facts->returns && !at->facts->cancelled
               ? DOUBT_REFUSES
               : DOUBT_NONE;
}

static enum doubt_verdict doubt_cancelled(const struct doubt_case *at)
{
    return order_cell_affirms(at->cell) && !at->facts->cancelled &&
                   !row_has_column(at->row, "cancelled")
               ? DOUBT_REFUSES
               : DOUBT_NONE;
}

static enum doubt_verdict doubt_status(const struct doubt_case *at)
{
    const int read = at->facts->cancelled ? ORDER_STATUS_CANCELLED
                     : at->facts->shipped ? ORDER_STATUS_SHIPPED
                                          : ORDER_STATUS_OPEN;
    const int said = order_status_of(at->cell);
    return said < 0 || said == read || at->facts->cancelled || at->facts->returns ||
                   row_value(at->row, "sku_id") == NULL ||
                   row_has_column(at->row, said == ORDER_STATUS_CANCELLED ? "cancelled"
                                                                          : "shipped")
               ? DOUBT_NONE
               : DOUBT_REFUSES;
}

/* A completed payment says nothing of the goods. */
static enum doubt_verdict doubt_payment(const struct doubt_case *at)
{
    return order_status_of(at->cell) == ORDER_STATUS_SHIPPED ? DOUBT_WARNS : DOUBT_NONE;
}

/* With hyphens, it is Amazon's name for the price of all of a line's units. */
static enum doubt_verdict doubt_item_price(const struct doubt_case *at)
{
    const char *quantity = row_value(at->row, "quantity");
    return !doubt_priced(at) || row_value(at->row, "total") != NULL ||
                   strcmp(quantity, "1") == 0
               ? DOUBT_NONE
           : strchr(at->name, '-') != NULL ? DOUBT_REFUSES
                                           : DOUBT_WARNS;
}

#define DOUBT_TEXT " code| name| type| id | reason| method| date| at $| time| rate| note"

/* clang-format off */
static const struct doubt_rule {
    const char *guess;  /* the field that has taken the column for its name; NULL: none has */
    const char *names;  /* for schema_mentions, as is the next */
    const char *except;
    enum doubt_verdict (*judge)(const struct doubt_case *at);
    const char *effect; /* follows "may" */
    const char *field;  /* that should take it; NULL: leave it out */
} doubt_rules[] = {
    {"unit_price", "^ item price $", NULL, doubt_item_price, "be the price of all units, or else needs --map unit_price", "total"},
    {"status", " payment| financial", NULL, doubt_payment, "not mean that the units have shipped", NULL},
        {NULL, " discount percent| discount pct| discount rate| rabatt percent", NULL, doubt_discount, "be a percentage off the line", "line_discount_percent"},
    {NULL, " order discount| cart discount| total discount| discount total", DOUBT_TEXT, doubt_discount, "be an amount off the order", "order_discount"},
    {NULL, " discount|rabatt| coupon amount", " code| name| type| id | reason| ship", doubt_discount, "be an amount off the line", "line_discount"},
    {NULL, " return| qty refund| refund q| refunded q| quantity refund", DOUBT_TEXT "|able| policy| window| days| number| address", doubt_returned, "count returned units", "returned"},
    {NULL, " order refund| total refund| refunded amount", DOUBT_TEXT, doubt_refund, "be the order's refund", "order_refund"},
    {NULL, " refund|erstatt", DOUBT_TEXT "|able| policy", doubt_refund, "be the line's refund", "refund"},
    {NULL, "^ shipping price $| fee $| fees $| gift wrap price", NULL, doubt_charge, "be a charge for the line", "line_fee"},
    {NULL, "^ shipping $| shipping amount| shipping cost| shipping total| postage| freight|versandkosten", DOUBT_TEXT, doubt_charge, "be the order's postage", "order_postage"},
        {NULL, " cancelled q| canceled q| quantity cancel| units cancel", NULL, doubt_cancelled, "count cancelled units", "cancelled"},
    {NULL, " cancelled|  canceled| void| storniert", " by $| reason", doubt_cancelled, "cancel the whole line", "is_cancelled"},
    {NULL, " type $| kind $|belegart", NULL, doubt_type, "mark a return", "is_return"},
    {NULL, " status $| state $", " pay| financial| invoice", doubt_status, "be what has become of the line", "status"},
};
/* clang-format on */

static uint8_t doubt_rule_of(const struct mapping *mapping, size_t column)
{
    const char *use = mapping->uses[column];
    const int field = use != NULL ? schema_find(mapping->schema, use) : -1;
    const bool dropped = use == NULL || strcmp(use, "discount") == 0 ||
                         strcmp(use, "returns") == 0; /* only whole orders have those */
    char words[SCHEMA_WORDS_BYTES], name[SCHEMA_WORDS_BYTES];
    (void)snprintf(name, sizeof name, "%s%s", mapping->names[column],
                   strchr(mapping->names[column], '%') != NULL ? " percent" : "");
    schema_words(name, words);
    for (size_t i = 0; i < sizeof doubt_rules / sizeof *doubt_rules; i++) {
        const struct doubt_rule *rule = &doubt_rules[i];
        if ((rule->guess == NULL ? dropped
                                 : field >= 0 && mapping->fields[field].synonym &&
                                       strcmp(use, rule->guess) == 0) &&
            schema_mentions(words, rule->names) &&
            !(rule->except != NULL && schema_mentions(words, rule->except))) {
            return (uint8_t)(i + 1);
        }
    }
    return 0;
}

static void shell_word(struct buffer *out, const char *before, const char *word)
{
    const bool plain =
        word[0] != '\0' &&
        word[strspn(
            word,
            "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:/=@+")] ==
            '\0';
    order_json_raw(out, before);
    order_json_raw(out, plain ? "" : "'");
    for (; *word != '\0'; word++) {
        order_json_raw(out, *word == '\'' ? "'\\''" : (char[]){*word, '\0'});
    }
    order_json_raw(out, plain ? "" : "'");
}

static void doubt_report(struct order_doubts *doubts, struct row *row,
                         const struct doubt_rule *rule, const struct doubt_case *at,
                         enum doubt_verdict verdict)
{
    char name[TEXT_SHOWN_BYTES], text[WARNING_LIST_BYTES];
    struct buffer option = {0};
    text_show(at->name, name);
    (void)snprintf(text, sizeof text,
                   " --map %s=", rule->field != NULL ? rule->field : "");
    shell_word(&option, rule->field != NULL ? text : " --ignore ", name);
    if (verdict == DOUBT_WARNS) {
        (void)snprintf(text, sizeof text, "'%s' may %s; if so, pass%.*s", name,
                       rule->effect, (int)option.size, (const char *)option.data);
        row_warn(row, text);
    }
    /* A command that is needed anyway also maps the charges. */
    if ((verdict == DOUBT_REFUSES || rule->judge == doubt_charge) &&
        (doubts->options.size == 0 || memmem(doubts->options.data, doubts->options.size,
                                             option.data, option.size) == NULL)) {
        (void)snprintf(text, sizeof text, "'%s' may %s (line %llu). ", name, rule->effect,
                       (unsigned long long)row->line);
        order_json_raw(&doubts->causes, verdict == DOUBT_REFUSES ? text : "");
        buffer_append_slice(&doubts->options, buffer_slice(&option));
    }
    buffer_close(&option);
}

void order_doubts_check(struct order_doubts *doubts, struct row *row,
                        const struct order_facts *facts)
{
    const struct mapping *mapping = row->mapping;
    if (row->bad || !facts->identified || facts->whole || mapping->vendor != NULL) {
        return;
    }
    for (size_t i = 0;
         i < mapping->count && doubts->causes.size < (size_t)16 * WARNING_LIST_BYTES;
         i++) {
        doubts->rules[i] = doubts->known ? doubts->rules[i] : doubt_rule_of(mapping, i);
        const struct doubt_case at = {row, facts, mapping->names[i],
                                      doubts->rules[i] != 0 ? row->source->cells[i]
                                                            : NULL};
        const enum doubt_verdict verdict =
            at.cell != NULL ? doubt_rules[doubts->rules[i] - 1].judge(&at) : DOUBT_NONE;
        if (verdict != DOUBT_NONE) {
            doubt_report(doubts, row, &doubt_rules[doubts->rules[i] - 1], &at, verdict);
        }
    }
    doubts->known = row->source->names == NULL; /* each JSON record has its own columns */
}

void order_doubts_close(struct order_doubts *doubts)
{
    buffer_close(&doubts->causes);
    buffer_close(&doubts->options);
}

void order_command_text(const struct command_line *line, struct buffer *out)
{
    order_json_raw(out, "souk import orders");
    for (size_t i = 0; i < line->argument_count; i++) {
        shell_word(out, " ", line->arguments[i]);
    }
    for (size_t i = 0; i < line->option_count; i++) {
        shell_word(out, " --", line->options[i].name);
        if (line->options[i].value[0] != '\0') {
            shell_word(out, " ", line->options[i].value);
        }
    }
}
