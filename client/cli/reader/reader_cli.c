/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/reader_cli.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "client/cli/core/text.h"
#include "shard/base/hash.h"

enum {
    PREVIEW_ROWS_MAX = 5,
    PREVIEW_PROBLEMS_MAX = 20,
};

/* --- Options ---------------------------------------------------------------------------- */

static const struct {
    const char *option;
    const char *form;
} reader_verbs[] = {
    [MAPPING_MAP] = {"map", "FIELD=COLUMN"},
    [MAPPING_SET] = {"set", "FIELD=VALUE"},
    [MAPPING_DEFAULT] = {"", ""},
    [MAPPING_IGNORE] = {"ignore", "COLUMN"},
    [MAPPING_REPLACE] = {"replace", "FIELD:OLD=NEW"},
    [MAPPING_SKIP] = {"skip", "FIELD=VALUE"},
};

static bool reader_field(struct cli *cli, const struct schema *schema,
                         struct mapping_rule *rule)
{
    static const char prefix[] = "attributes.";
    char known[512] = "";
    bool attributes =
        schema->attributes && (rule->verb == MAPPING_MAP || rule->verb == MAPPING_SET);
    if (attributes && strncmp(rule->field, prefix, sizeof prefix - 1) == 0 &&
        rule->field[sizeof prefix - 1] != '\0') {
        return true;
    }
    for (const struct schema_field *field = schema->fields; field->name != NULL;
         field++) {
        size_t size = strlen(known);
        if (schema_listed(field->name, rule->field) ||
            schema_listed(field->synonyms, rule->field)) {
            rule->field = field->name;
            return true;
        }
        snprintf(known + size, sizeof known - size, " %s", field->name);
    }
    cli_usage(cli, "--%s: no field is called '%s'; the fields are%s%s",
              reader_verbs[rule->verb].option, rule->field, known,
              attributes ? " attributes.NAME" : "");
    return false;
}

static bool reader_rule(struct cli *cli, struct file_reader *reader,
                        enum mapping_verb verb, const char *value)
{
    struct mapping_rule *rule = &reader->options.rules[reader->mapping.rule_count++];
    char *text = arena_string(&reader->parents.arena, value);
    *rule = (struct mapping_rule){.verb = verb};
    if (verb != MAPPING_IGNORE) {
        rule->field = strsep(&text, verb == MAPPING_REPLACE ? ":" : "=");
    }
    rule->text = verb == MAPPING_REPLACE ? strsep(&text, "=") : text;
    rule->replacement = text;
    if (text == NULL || !text_clean(slice_from_string(value))) {
        cli_usage(cli, "--%s is %s, not '%s'", reader_verbs[verb].option,
                  reader_verbs[verb].form, value);
        return false;
    }
    return verb == MAPPING_IGNORE || reader_field(cli, reader->mapping.schema, rule);
}

/* An option with two values, each given as a list of names. */
static bool reader_habit(struct cli *cli, const char *option, const char *const words[2],
                         unsigned first, unsigned *habits)
{
    const char *value = cli_option(cli, option);
    for (unsigned i = 0; value != NULL && i < 2; i++) {
        const char *list = words[i];
        for (struct slice word; schema_next(&list, '|', &word);) {
            if (slice_equal(word, slice_from_string(value))) {
                *habits |= first << i;
                return true;
            }
        }
    }
    if (value != NULL) {
        cli_usage(cli, "--%s is %.*s or %.*s, not '%s'", option,
                  (int)strcspn(words[0], "|"), words[0], (int)strcspn(words[1], "|"),
                  words[1], value);
    }
    return value == NULL;
}

/* The C library would take an unknown zone for UTC. Before any thread is started. */
static bool reader_time_zone(struct cli *cli, const char *zone)
{
    const char *directory = getenv("TZDIR");
    char path[512];
    struct stat there;
    snprintf(path, sizeof path, "%s/%s",
             directory != NULL ? directory : "/usr/share/zoneinfo", zone);
    if (strchr(zone, '.') != NULL || stat(path, &there) != 0 || !S_ISREG(there.st_mode) ||
        setenv("TZ", zone, 1) != 0) {
        cli_usage(
            cli,
            "--time-zone is a name of the tz database, such as Europe/Berlin, not '%s'",
            zone);
        return false;
    }
    tzset();
    return true;
}

struct file_reader *file_reader_open(struct cli *cli, const struct schema *schema)
{
    static const char *const marks[] = {"point|.", "comma|,"}, *const orders[] = {"dmy",
                                                                                  "mdy"};
    const char *zone = cli_option(cli, "time-zone");
    struct reader_options options = {.encoding = cli_option(cli, "encoding"),
                                     .sheet = cli_option(cli, "sheet"),
                                     .local_time = zone != NULL};
    const char *vendor = cli_option(cli, "vendor");
    if (vendor != NULL && strcmp(vendor, "auto") != 0 && strcmp(vendor, "none") != 0) {
        cli_usage(cli, "--vendor is auto or none, not '%s'", vendor);
        return NULL;
    }
    options.no_vendor = vendor != NULL && strcmp(vendor, "none") == 0;
    struct file_reader *reader;
    if (!reader_habit(cli, "decimal", marks, NOTATION_POINT, &options.habits) ||
        !reader_habit(cli, "date-order", orders, NOTATION_DAY_FIRST, &options.habits) ||
        (zone != NULL && !reader_time_zone(cli, zone))) {
        return NULL;
    }
    _Static_assert(MAPPING_RULES_MAX >=
                       sizeof cli->line.options / sizeof cli->line.options[0],
                   "every option may be a rule");
    reader = file_reader_new(schema, &options);
    for (size_t i = 0; i < cli->line.option_count; i++) {
        const char *form = transform_option(reader->transform, cli->line.options[i].name,
                                            cli->line.options[i].value);
        if (form != NULL) {
            cli_usage(cli, "--%s is %s, not '%s'", cli->line.options[i].name, form,
                      cli->line.options[i].value);
            file_reader_free(reader);
            return NULL;
        }
        for (unsigned verb = 0; verb < sizeof reader_verbs / sizeof reader_verbs[0];
             verb++) {
            if (strcmp(cli->line.options[i].name, reader_verbs[verb].option) == 0 &&
                !reader_rule(cli, reader, (enum mapping_verb)verb,
                             cli->line.options[i].value)) {
                file_reader_free(reader);
                return NULL;
            }
        }
    }
    return reader;
}

void file_reader_default(struct file_reader *reader, const char *field, const char *value)
{
    reader->options.rules[reader->mapping.rule_count++] = (struct mapping_rule){
        MAPPING_DEFAULT, field, arena_string(&reader->parents.arena, value), NULL};
}

uint64_t reader_options_hash(const struct cli *cli, const char *list, uint64_t hash)
{
    /* A sum, so that the order of the options does not matter. */
    for (size_t i = 0; i < cli->line.option_count; i++) {
        if (schema_listed(list, cli->line.options[i].name)) {
            hash += hash64(slice_from_string(cli->line.options[i].value),
                           hash64(slice_from_string(cli->line.options[i].name), 0));
        }
    }
    return hash;
}

/* --- The dry run ------------------------------------------------------------------------ */

static void preview_columns(struct preview *preview, const struct mapping *mapping)
{
    preview->format = mapping->vendor != NULL ? mapping->vendor->name : "Souk";
    for (size_t i = 0;
         i < mapping->count && json_object_size(preview->columns) < CSV_FIELDS_MAX; i++) {
        if (mapping->names[i][0] != '\0' && mapping->uses[i] != mapping_member) {
            json_object_set_new(
                preview->columns, mapping->names[i],
                json_string(mapping->uses[i] != NULL ? mapping->uses[i] : "ignored"));
        }
    }
}

static void preview_pairs(json_t *object, const char *key, const struct row_pair *pairs,
                          size_t count)
{
    json_t *all = count > 0 ? json_object() : NULL;
    for (size_t i = 0; i < count; i++) {
        output_text(all, pairs[i].name, pairs[i].text);
    }
    if (all != NULL) {
        json_object_set_new(object, key, all);
    }
}

/* The fields, with amounts and times as they were understood. */
static json_t *preview_sample(struct row *row)
{
    json_t *object = json_object();
    output_number(object, "line", (int64_t)row->line);
    for (const struct schema_field *field = row->schema->fields; field->name != NULL;
         field++) {
        const char *text = row_value(row, field->name);
        struct souk_money money = {.currency = "XXX"};
        char understood[TEXT_MONEY_BYTES];
        int64_t time_ms;
        if (text != NULL &&
            schema_listed("price|cost|unit_price|total|refund|unit_list_price|unit_cost",
                          field->name) &&
            row_notation(row, text, false, &money) == NOTATION_OK) {
            text_money_format(&money, understood);
            text = understood;
        } else if (text != NULL && schema_listed("on_hand|quantity|delta", field->name) &&
                   row_notation(row, text, false, &money) == NOTATION_OK) {
            snprintf(understood, sizeof understood, "%lld", (long long)money.units);
            text = understood;
        } else if (text != NULL &&
                   schema_listed("time|order_time|update_time|ship_time|return_time",
                                 field->name) &&
                   notation_time(row->notation, text, &time_ms) == NOTATION_OK) {
            text_time_format(time_ms, understood);
            text = understood;
        }
        output_text(object, field->name, text);
    }
    preview_pairs(object, "attributes", row->attributes, row->attribute_count);
    preview_pairs(object, "options", row->options, row->option_count);
    return object;
}

static void preview_open(struct preview *preview)
{
    if (preview->columns == NULL) {
        preview->columns = json_object();
        preview->skipped = json_object();
        preview->sample = json_array();
        preview->problems = json_array();
    }
}

void preview_reject(struct preview *preview, uint64_t line, const char *message)
{
    if (preview->rejected++ < PREVIEW_PROBLEMS_MAX) {
        json_array_append_new(
            preview->problems,
            json_pack("{s:I,s:s}", "line", (json_int_t)line, "message", message));
    }
}

void preview_row(struct preview *preview, struct row *row)
{
    preview_open(preview);
    if (row->source->names != NULL) {
        preview_columns(preview, row->mapping);
    }
    if (row->bad) {
        preview_reject(preview, row->line, row->message);
    } else if (row->skip != NULL) {
        output_number(preview->skipped, row->skip,
                      json_integer_value(json_object_get(preview->skipped, row->skip)) +
                          1);
    } else if (preview->accepted++ < PREVIEW_ROWS_MAX) {
        json_array_append_new(preview->sample, preview_sample(row));
    }
}

static void preview_print(const struct preview *preview, const struct file_reader *reader,
                          FILE *out)
{
    const struct table_shape *shape = table_shape(reader->table);
    const char *key;
    json_t *value;
    size_t i, ignored = 0;
    fprintf(out, "format: %s, as %s", preview->format,
            shape->json       ? "JSON"
            : shape->workbook ? "a workbook"
                              : "CSV");
    if (shape->workbook) {
        fprintf(out, ", with the header in row %llu of the sheet '%s'",
                (unsigned long long)shape->header_line, reader->sheet);
    } else if (!shape->json) {
        fprintf(out, " separated by '%s', with the header on line %llu",
                shape->separator == '\t' ? "\\t" : (char[]){shape->separator, '\0'},
                (unsigned long long)shape->header_line);
    }
    fprintf(out, "%s%s\n\ncolumns:\n", shape->encoding != NULL ? ", in " : "",
            shape->encoding != NULL ? shape->encoding : "");
    json_object_foreach(preview->columns, key, value)
    {
        char shown[TEXT_SHOWN_BYTES];
        text_show(key, shown);
        if (strcmp(json_string_value(value), "ignored") != 0) {
            fprintf(out, "  %-32s %s\n", shown, json_string_value(value));
        }
    }
    json_object_foreach(preview->columns, key, value)
    {
        char shown[TEXT_SHOWN_BYTES];
        text_show(key, shown);
        if (strcmp(json_string_value(value), "ignored") == 0) {
            fprintf(out, "%s%s", ignored++ == 0 ? "  ignored: " : ", ", shown);
        }
    }
    fprintf(out, "%s\nfirst rows:\n", ignored > 0 ? "\n" : "");
    json_array_foreach(preview->sample, i, value)
    {
        fputs("  ", out);
        json_dumpf(value, out, 0);
        fputc('\n', out);
    }
    fprintf(out, "\n%llu to send, %llu rejected\n", (unsigned long long)preview->accepted,
            (unsigned long long)preview->rejected);
    json_object_foreach(preview->skipped, key, value)
    {
        fprintf(out, "%lld skipped: %s\n", (long long)json_integer_value(value), key);
    }
    json_array_foreach(preview->problems, i, value)
    {
        fprintf(out, "line %lld: %s\n",
                (long long)json_integer_value(json_object_get(value, "line")),
                json_string_value(json_object_get(value, "message")));
    }
}

enum command_exit preview_report(struct preview *preview, struct cli *cli,
                                 const struct file_reader *reader,
                                 struct warnings *warnings)
{
    const struct table_shape *shape = table_shape(reader->table);
    enum command_exit result = preview->rejected > 0 ? COMMAND_FAILED : COMMAND_OK;
    preview_open(preview);
    preview->format = preview->format != NULL ? preview->format : "Souk";
    if (!shape->json) {
        preview_columns(preview, &reader->mapping);
    }
    if (cli->output.format == OUTPUT_TABLE) {
        preview_print(preview, reader, cli->output.data);
        (void)output_flush(&cli->output);
    } else {
        json_t *report = json_pack(
            "{s:b,s:s,s:O,s:O,s:I,s:I,s:O,s:O}", "dry_run", 1, "format", preview->format,
            "columns", preview->columns, "sample", preview->sample, "accepted",
            (json_int_t)preview->accepted, "rejected", (json_int_t)preview->rejected,
            "skipped", preview->skipped, "problems", preview->problems);
        output_text(report, "encoding", shape->encoding);
        output_text(report, "sheet", reader->sheet);
        if (!shape->json) {
            output_text(report, "separator", (char[]){shape->separator, '\0'});
            output_number(report, "header_line", (int64_t)shape->header_line);
        }
        if (preview->difference != NULL) {
            json_object_set(report, "difference", preview->difference);
        }
        warnings_output(warnings, report);
        output_object(&cli->output, report);
    }
    warnings_print(warnings, true);
    fputs("dry run: nothing was sent, and the server has not checked the rows\n", stderr);
    preview_close(preview);
    return result;
}

void preview_close(struct preview *preview)
{
    json_decref(preview->columns);
    json_decref(preview->difference);
    json_decref(preview->sample);
    json_decref(preview->problems);
    json_decref(preview->skipped);
    *preview = (struct preview){.accepted = 0};
}
