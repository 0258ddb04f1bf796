/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/inference.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/core/text.h"

enum {
    INFERENCE_OUTCOMES_MAX = 3,
};

enum inference_action {
    INFERENCE_SET,    /* the field to the text */
    INFERENCE_PASS,   /* the word is known, and says nothing */
    INFERENCE_SKIP,   /* the text is the reason */
    INFERENCE_WARN,   /* with the text */
    INFERENCE_REFUND, /* the purchase came back */
};

struct inference {
    const char *kind;
    const char *field; /* NULL: the outcomes are about the row */
    const char *columns;
    /* Where columns disagree, the first outcome of one of them wins. */
    struct inference_outcome {
        const char *words;
        enum inference_action action;
        const char *text;
    } outcomes[INFERENCE_OUTCOMES_MAX];
    const char *unless; /* a column whose yes voids this one */
};

/* clang-format off */
#define YES "yes|true|1|y|t|on|x|ja|j|oui|si|s\u00ed|sim|wahr|vrai|enabled"
#define NO "no|false|0|n|f|off|nein|non|nee|n\u00e3o|falsch|faux|disabled"
#define GRANTED YES "|subscribed|opted_in|opt_in|granted|accepted|confirmed"
#define REFUSED NO "|unsubscribed|not_subscribed|never_subscribed|non_subscribed|opted_out|opt_out|denied|declined|" \
                "never|withdrawn|revoked|pending|cleaned|suppressed|invalid|redacted"
#define DATED "dated" /* the word for any date */
#define COUNTED "manage_stock|managed_stock|stock_managed|track_stock|track_inventory|track_quantity|" \
                "inventory_tracked|inventory_tracking|tracked|stock_control|is_stock_item|stockable|is_storable"
#define BACKORDERS "Variant Inventory Policy|Inventory policy|Continue selling when out of stock|" \
                   "Backorders allowed?|allow_backorders|allow_backorder"
#define OVERSELLS "continue|allow|notify|2|yes|true|y|1"
#define NO_PROFILING "do_not_track|do_not_profile|profiling_opt_out|personalization_opt_out|" \
                     "personalisation_opt_out|tracking_opt_out"

static const char inference_any[] = "any other word";

static const struct inference inferences[] = {
    {"catalog", "state", "status|product_status|item_status|sku_status|lifecycle|lifecycle_status|statut|estado|stato",
     {{"retired|discontinued|archived|deleted|trash|obsolete|delisted|end_of_life|eol|withdrawn|ausgelistet|archiviert|"
       "eingestellt|archiv\u00e9|arr\u00eat\u00e9|descatalogado|descontinuado", INFERENCE_SET, "retired"},
      {"draft|inactive|unpublished|hidden|private|pending|blocked|not_for_sale|inaktiv|entwurf|gesperrt|inactif|"
       "brouillon|inactivo|borrador|" NO, INFERENCE_SET, "draft"},
      {"active|published|publish|live|for_sale|aktiv|actif|activo|attivo|ativo|" YES, INFERENCE_SET, "active"}}, NULL},
    {"catalog", "state", "active|is_active|enabled|is_enabled|published|is_published|aktiv|actif|activo",
     {{NO "|inactive", INFERENCE_SET, "draft"}, {YES "|active", INFERENCE_SET, "active"}}, NULL},
    {"catalog", "state", "inactive|is_inactive|disabled|is_disabled",
     {{YES, INFERENCE_SET, "draft"}, {NO, INFERENCE_PASS, NULL}}, NULL},
    {"catalog", "state", "sellable|is_sellable|allow_purchases|available_for_order|can_be_sold|sale_ok",
     {{NO, INFERENCE_SET, "draft"}, {YES, INFERENCE_PASS, NULL}}, NULL},
    {"catalog", "state", "discontinued|is_discontinued|archived|is_archived|retired|deleted|is_deleted|obsolete|is_obsolete",
     {{YES "|discontinued", INFERENCE_SET, "retired"}, {NO, INFERENCE_PASS, NULL}}, NULL},
    {"catalog", "state", "discontinued_at|archived_at|deleted_at",
     {{DATED, INFERENCE_SET, "retired"}, {NO, INFERENCE_PASS, NULL}}, NULL},
    {"catalog", "stock_tracking", COUNTED,
     {{NO "|none|untracked", INFERENCE_SET, "untracked"}, {YES "|product|variant|by_product|by_option|tracked", INFERENCE_SET, "tracked"}},
     "use_config_manage_stock"},
    {"catalog", NULL, BACKORDERS,
     {{OVERSELLS, INFERENCE_WARN, "sold when out of stock, which is a level's backorder_limit; import this file as "
                                  "stock too, or the stock with --set backorder_limit=N"}}, "use_config_backorders"},
    {"stock", NULL, COUNTED, {{NO "|none|untracked", INFERENCE_SKIP, "stock not tracked"}}, "use_config_manage_stock"},
    {"stock", "backorder_limit", BACKORDERS,
     {{NO "|deny", INFERENCE_SET, "0"}, {OVERSELLS, INFERENCE_SET, "1000000"}}, "use_config_backorders"},

    {"customers", "marketing_consent",
     "accepts_email_marketing|accepts_marketing|email_marketing_consent.state|email_marketing_consent|"
     "email_marketing_status|email_marketing|email_subscription_status|email_consent|marketing_opt_in|email_opt_in|"
     "newsletter_opt_in|newsletter|newsletter_subscribed|newsletter_subscription|subscribed_to_newsletter|"
     "marketing_allowed|receive_marketing_emails",
     {{REFUSED, INFERENCE_SET, "no"}, {GRANTED, INFERENCE_SET, "yes"}}, NULL},
    /* These may be about something else, so they grant nothing. */
    {"customers", "marketing_consent", "is_subscribed|subscribed|opt_in|opted_in|marketing",
     {{REFUSED, INFERENCE_SET, "no"}, {GRANTED, INFERENCE_PASS, NULL}}, NULL},
    {"customers", "marketing_consent",
     "unsubscribed|is_unsubscribed|email_unsubscribed|opt_out|opted_out|email_opt_out|marketing_opt_out|"
     "has_opted_out_of_email|do_not_email|do_not_contact|no_marketing|unsubscribed_at|unsubscribe_date|opted_out_at|"
     "unsubscribed_from_all_email|is_blacklisted|email_blacklisted",
     {{YES "|unsubscribed|opted_out|" DATED, INFERENCE_SET, "no"}, {NO, INFERENCE_PASS, NULL}}, NULL},
    {"customers", "marketing_consent", "status|subscriber_status|subscription_status|email_status",
     {{"unsubscribed|opted_out", INFERENCE_SET, "no"}, {inference_any, INFERENCE_PASS, NULL}}, NULL},
    {"customers", "personalization_consent", NO_PROFILING, {{YES, INFERENCE_SET, "no"}, {NO, INFERENCE_PASS, NULL}}, NULL},
    {"customers", "evidence_consent", NO_PROFILING, {{YES, INFERENCE_SET, "no"}, {NO, INFERENCE_PASS, NULL}}, NULL},

    {"events", NULL, SCHEMA_ORDER_STATUS "|status",
     {{"refunded|fully_refunded|returned|wc-refunded|charged_back|erstattet|rembours\u00e9|reembolsado",
       INFERENCE_REFUND, NULL},
      {"cancelled|canceled|voided|void|failed|declined|expired|wc-cancelled|wc-failed|storniert|annul\u00e9|cancelado|"
       "cancel|rejected|fraud|trash|abandoned|checkout-draft|wc-checkout-draft",
       INFERENCE_SKIP, ROW_SKIP_CANCELLED},
      {"partially_refunded", INFERENCE_WARN,
       "partly refunded; the file does not say which lines, so all count as purchases"}}, NULL},
    {"events", NULL, "refunded|is_refunded|is_returned", {{YES, INFERENCE_REFUND, NULL}}, NULL},
    {"events", NULL, "refunded_at|returned_at",
     {{DATED, INFERENCE_REFUND, NULL}, {NO, INFERENCE_PASS, NULL},
      {inference_any, INFERENCE_WARN, "the date of the refund is not understood, so the purchase stands"}}, NULL},
    {"events", NULL, "cancelled_at|canceled_at",
     {{DATED, INFERENCE_SKIP, ROW_SKIP_CANCELLED}, {NO, INFERENCE_PASS, NULL},
      {inference_any, INFERENCE_WARN, "the date of the cancellation is not understood, so the purchase stands"}}, NULL},
    {"events", NULL, "returned", {{"yes|true|y", INFERENCE_REFUND, NULL}}, NULL}, /* 1 may be a quantity */
    {"events", NULL, "cancelled|canceled|is_cancelled|is_canceled", {{YES, INFERENCE_SKIP, ROW_SKIP_CANCELLED}}, NULL},
};
/* clang-format on */

/* A name may end in a legend, as "Active (0/1)" does. */
static bool inference_named(const struct mapping *mapping, size_t column,
                            const char *names)
{
    const char *name = mapping->names[column], *legend = strrchr(name, '(');
    char bare[2 * MAPPING_ALIAS_BYTES];
    if (legend != NULL &&
        schema_listed("0/1|1/0|y/n|yes/no|true/false|0=no,1=yes", legend)) {
        snprintf(bare, sizeof bare, "%.*s", (int)(legend - name), name);
        name = bare;
    }
    return mapping->uses[column] != mapping_ignored &&
           (schema_listed(names, name) ||
            (mapping->aliases[column][0] != '\0' &&
             schema_listed(names, mapping->aliases[column])));
}

static void inference_bind_rule(struct mapping *mapping, const struct inference *rule)
{
    for (size_t i = 0;
         i < mapping->count && mapping->inference_count < MAPPING_INFERENCES_MAX; i++) {
        size_t at = mapping->inference_count;
        if (!inference_named(mapping, i, rule->columns)) {
            continue;
        }
        mapping->inferences[at].rule = rule;
        mapping->inferences[at].column = (int)i;
        mapping->inferences[at].unless = mapping_column(mapping, rule->unless);
        mapping->inference_count++;
        if (mapping->uses[i] == NULL) {
            mapping->uses[i] = rule->field != NULL ? rule->field : "consulted";
        }
    }
}

void inference_bind(struct mapping *mapping)
{
    mapping->inference_count = 0;
    mapping->date = strcmp(mapping->schema->kind, "events") == 0 &&
                            mapping_column(mapping, "time") >= 0
                        ? mapping_column(mapping, "date|order_date|day")
                        : -1;
    if (mapping->date >= 0 && mapping->uses[mapping->date] == NULL) {
        mapping->uses[mapping->date] = "consulted";
    }
    for (size_t i = 0; i < sizeof inferences / sizeof inferences[0]; i++) {
        const struct inference *rule = &inferences[i];
        if (strcmp(rule->kind, mapping->schema->kind) == 0 &&
            (rule->field == NULL || !mapping_feeds(mapping, rule->field))) {
            inference_bind_rule(mapping, rule);
        }
    }
}

static void inference_act(const struct inference *rule,
                          const struct inference_outcome *outcome, struct row *row)
{
    switch (outcome->action) {
    case INFERENCE_SET:
        if (outcome == rule->outcomes || row_value(row, rule->field) == NULL) {
            row->inferred_state =
                row->inferred_state || strcmp(rule->field, "state") == 0;
            row_set(row, rule->field, outcome->text);
        }
        break;
    case INFERENCE_SKIP:
        row->skip = outcome->text;
        break;
    case INFERENCE_WARN:
        row_warn(row, outcome->text);
        break;
    case INFERENCE_REFUND:
        row->refunded = true;
        break;
    case INFERENCE_PASS:
        break;
    }
}

static void inference_unknown(const struct mapping *mapping, size_t index,
                              struct row *row)
{
    char name[TEXT_SHOWN_BYTES], text[WARNING_BYTES];
    text_show(mapping->names[mapping->inferences[index].column], name);
    snprintf(text, sizeof text,
             "the value of '%s' is not understood, so it does not set %s", name,
             mapping->inferences[index].rule->field);
    row_warn(row, text);
}

/* Tills write the date and the time of day in two columns. */
static void inference_clock(const struct mapping *mapping, struct row *row)
{
    const char *clock = mapping->date >= 0 ? row_value(row, "time") : NULL;
    if (clock != NULL && strspn(clock, "0123456789") <= 2 &&
        clock[strspn(clock, "0123456789")] == ':') {
        const char *date = row->source->cells[mapping->date];
        size_t size = strlen(date) + strlen(clock) + sizeof " ";
        char *both = arena_alloc(row->scratch, size);
        snprintf(both, size, "%s %s", date, clock);
        row_set(row, "time", both);
        row->revised = true;
    }
}

/* Words match without their punctuation, which a number needs. */
static const char *inference_word(const char *cell)
{
    struct notation notation = {.stated = NOTATION_DAY_FIRST},
                    other = {.stated = NOTATION_MONTH_FIRST};
    int64_t time_ms;
    if (strlen(cell) >= strlen("1/1/25") && strpbrk(cell, "0123456789") != NULL &&
        (notation_time(&notation, cell, &time_ms) == NOTATION_OK ||
         notation_time(&other, cell, &time_ms) == NOTATION_OK)) {
        return time_ms > 0 ? DATED : "0";
    }
    if (strcmp(cell, "0.0") == 0 || strcmp(cell, "1.0") == 0) {
        return cell[0] == '0' ? "0" : "1";
    }
    return cell[0] == '-' ? "" : cell;
}

/* Blank, a database's word or date for none, or a JSON object, whose members are columns too. */
static bool inference_is_silent(const char *cell)
{
    return cell[0] == '\0' || cell[0] == '{' || strcmp(cell, "NULL") == 0 ||
           strcmp(cell, "\\N") == 0 || strncmp(cell, "0000-", strlen("0000-")) == 0 ||
           strncmp(cell, "0001-", strlen("0001-")) == 0;
}

void inference_apply(const struct mapping *mapping, struct row *row)
{
    const char *kind = mapping->inference_count > 0 ? row_value(row, "kind") : NULL;
    inference_clock(mapping, row);
    if (row->skip != NULL || (kind != NULL && !schema_listed(SCHEMA_PURCHASE, kind))) {
        return;
    }
    for (size_t i = 0; i < mapping->inference_count; i++) {
        const struct inference *rule = mapping->inferences[i].rule;
        const char *cell = row->source->cells[mapping->inferences[i].column];
        int unless = mapping->inferences[i].unless;
        size_t found = 0;
        if (inference_is_silent(cell) ||
            (unless >= 0 && schema_listed(YES, row->source->cells[unless]))) {
            continue;
        }
        cell = inference_word(cell);
        while (found < INFERENCE_OUTCOMES_MAX &&
               rule->outcomes[found].words != inference_any &&
               !schema_listed(rule->outcomes[found].words, cell)) {
            found++;
        }
        if (found < INFERENCE_OUTCOMES_MAX) {
            inference_act(rule, &rule->outcomes[found], row);
        } else if (rule->field != NULL) {
            inference_unknown(mapping, i, row);
        }
    }
}

/* --- The time of an event --------------------------------------------------------------- */

static bool inference_mentions(const char *name, const char *parts)
{
    for (struct slice part; schema_next(&parts, '|', &part);) {
        for (const char *at = name; *at != '\0'; at++) {
            if (strncasecmp(at, (const char *)part.data, part.size) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* A bare number could be an id or a phone number, so there the name must agree. A date in a form
 * that is not understood counts too, so that its rows are rejected instead of dated now. */
static bool inference_is_time(const char *name, const char *cell)
{
    static const char dates[] = "date|datum|fecha|_at| at|_on| on";
    struct notation notation = {.stated = 0};
    size_t digits = strspn(cell, "0123456789");
    bool number = cell[strspn(cell, "0123456789.")] == '\0' &&
                  strchr(cell, '.') == strrchr(cell, '.');
    int64_t time_ms;
    if (cell[0] != '\0' && notation_time(&notation, cell, &time_ms) != NOTATION_INVALID) {
        return !number || inference_mentions(name, dates) ||
               inference_mentions(name, "time|day|_ts|epoch|unix|stamp|zeit") ||
               schema_listed("ts_ms|ts_s|ts_sec|when|created", name);
    }
    return number ? digits == 5 && cell[0] == '4' && inference_mentions(name, dates)
                  : (strstr(cell, "19") != NULL || strstr(cell, "20") != NULL) &&
                        (inference_mentions(name, "date|datum|fecha") ||
                         (strchr(cell, ':') != NULL && strstr(cell, " GMT") != NULL));
}

void inference_time(struct mapping *mapping, struct row *row)
{
    static const char others[] =
        "birth|dob|geburt|ship|deliver|liefer|fulfil|expir|updat|modif|regist|sign|join|"
        "due|cancel|refund|return|export|releas|first|last|since|user.|customer.|account."
        "|product.|item.";
    int field = schema_find(mapping->schema, "time"), found = -1, any = -1;
    unsigned count = 0;
    char name[TEXT_SHOWN_BYTES], text[WARNING_BYTES];
    if (field < 0 || mapping_feeds(mapping, "time") ||
        strcmp(mapping->schema->kind, "events") != 0) {
        return;
    }
    for (size_t i = 0; i < mapping->count; i++) {
        if (mapping->uses[i] == NULL &&
            inference_is_time(mapping->names[i], row->source->cells[i])) {
            bool fits = !inference_mentions(mapping->names[i], others);
            any = (int)i;
            found = fits ? (int)i : found;
            count += fits;
        }
    }
    if (any < 0) {
        return;
    }
    text_show(mapping->names[count > 0 ? found : any], name);
    if (count != 1) {
        row->ambiguous = true;
        (void)row_bad(row, "time",
                      "has no column, but '%s' holds dates; pass --map time=COLUMN, or "
                      "--set time= to date the events now",
                      name);
        return;
    }
    mapping->fields[field] =
        (struct mapping_source){.columns = {found}, .column_count = 1, .revised = true};
    mapping->uses[found] = "time";
    snprintf(text, sizeof text,
             "the time is read from '%s'; name another column with --map time=COLUMN",
             name);
    warnings_add(row->warnings, 0, text);
}
