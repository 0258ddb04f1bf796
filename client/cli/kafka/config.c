/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/config.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/buffer.h"
#include "shard/base/identifier.h"

enum {
    NAME_BYTES_MAX = 48,
    TOPIC_BYTES_MAX = 249,
    SOURCE_OTHER_BYTES = sizeof "::1023" - 1, /* beside the name and the topic */
};

#define KIND(NAME) (1U << KAFKA_##NAME)
#define INPUTS                                                                           \
    (KIND(IN_CATALOG) | KIND(IN_STOCK) | KIND(IN_EVENTS) | KIND(IN_PRICES) |             \
     KIND(IN_ORDERS))
/* An order is one record, and has a version in place of an id. */
#define ROW_INPUTS (INPUTS & ~KIND(IN_ORDERS))
#define HOLDS      (KIND(OUT_ORDERS) | KIND(OUT_HOLDS))
#define OUTPUTS    (KIND(OUT_STOCK) | HOLDS | KIND(OUT_TRIGGERS))

/* Where the reading is. */
struct cursor {
    struct arena *arena;
    struct problem *problem;
    char parent[32]; /* "spec.inputs[1]" */
    const char *key;
    struct kafka_route *route;
};

static enum status refuse(struct cursor *at, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static enum status refuse(struct cursor *at, const char *format, ...)
{
    char path[96], why[256];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(why, sizeof why, format, arguments);
    va_end(arguments);
    (void)snprintf(path, sizeof path, "%s.%.60s", at->parent, at->key);
    return problem_set(at->problem, STATUS_INVALID, path, "%s: %s", path, why);
}

const char *kafka_kind_name(enum kafka_kind kind)
{
    static const char *const names[KAFKA_KINDS] = {"catalog", "stock",  "events",
                                                   "prices",  "orders", "stock",
                                                   "orders",  "holds",  "triggers"};
    return names[kind];
}

const char *kafka_scalar(const json_t *value)
{
    return json_is_boolean(value) ? (json_is_true(value) ? "true" : "false")
                                  : json_string_value(value);
}

/* --- Values ---------------------------------------------------------------------------- */

static enum status read_text(struct cursor *at, const json_t *value, const char **out)
{
    *out = kafka_scalar(value);
    return *out != NULL && **out != '\0' ? STATUS_OK : refuse(at, "give one value");
}

static enum status read_name(struct cursor *at, const json_t *value, size_t most,
                             const char **out)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    TRY(read_text(at, value, out));
    size_t size = strspn(*out, allowed);
    return (*out)[size] == '\0' && size <= most
               ? STATUS_OK
               : refuse(at, "up to %zu letters, digits, '.', '_' and '-'", most);
}

/* One value, or a list of them with `separator` between. */
static enum status read_list(struct cursor *at, const json_t *value, char separator,
                             const char **out)
{
    struct buffer joined = {0};
    enum status status = STATUS_OK;
    if (json_array_size(value) == 0) {
        return read_text(at, value, out);
    }
    for (size_t i = 0; status == STATUS_OK && i < json_array_size(value); i++) {
        status = read_text(at, json_array_get(value, i), out);
        if (status == STATUS_OK) {
            buffer_append(&joined, *out, strlen(*out));
            buffer_append(&joined, i + 1 < json_array_size(value) ? &separator : "", 1);
        }
    }
    *out =
        status == STATUS_OK ? arena_string(at->arena, (const char *)joined.data) : NULL;
    buffer_close(&joined);
    return status;
}

/* --- The keys of a route --------------------------------------------------------------- */

static enum status option_add(struct cursor *at, const char *option, const char *value)
{
    struct kafka_route *route = at->route;
    if (route->option_count == KAFKA_OPTIONS_MAX) {
        return refuse(at, "a topic has at most %d rules", KAFKA_OPTIONS_MAX);
    }
    route->options[route->option_count].name = option;
    route->options[route->option_count++].value = value;
    return STATUS_OK;
}

static enum status take_text(struct cursor *at, const char *option, json_t *value)
{
    const char *text;
    TRY(read_text(at, value, &text));
    return option_add(at, option, text);
}

static enum status take_list(struct cursor *at, const char *option, json_t *value)
{
    const char *text;
    TRY(read_list(at, value, at->route->kind < KAFKA_OUT_STOCK ? '|' : ',', &text));
    return option_add(at, option, text);
}

static enum status take_locations(struct cursor *at, const char *option, json_t *value)
{
    struct kafka_route *route = at->route;
    size_t count = json_array_size(value);
    (void)option;
    route->location_count = count > 0 ? count : 1;
    route->locations =
        arena_alloc(at->arena, route->location_count * sizeof *route->locations);
    for (size_t i = 0; i < route->location_count; i++) {
        TRY(read_text(at, count > 0 ? json_array_get(value, i) : value,
                      &route->locations[i]));
    }
    return STATUS_OK;
}

static enum status take_switch(struct cursor *at, const char *option, json_t *value)
{
    if (!json_is_boolean(value)) {
        return refuse(at, "give true or false");
    }
    return json_is_true(value) ? option_add(at, option, "") : STATUS_OK;
}

static enum status take_shared_ids(struct cursor *at, const char *option, json_t *value)
{
    (void)option;
    at->route->shared_event_ids = json_is_true(value);
    return json_is_boolean(value) ? STATUS_OK : refuse(at, "give true or false");
}

/* {a: b} as "a=b", after `field` and a colon if that is given. */
static enum status take_pairs_of(struct cursor *at, const char *option, const char *field,
                                 json_t *pairs)
{
    const char *name;
    json_t *value;
    if (!json_is_object(pairs)) {
        return refuse(at, "give pairs of 'name: value'");
    }
    json_object_foreach(pairs, name, value)
    {
        const char *text = kafka_scalar(value);
        if (text == NULL) {
            return refuse(at, "give one value for '%.64s'", name);
        }
        size_t size = strlen(field) + strlen(name) + strlen(text) + sizeof ":=";
        char *rule = arena_alloc(at->arena, size);
        (void)snprintf(rule, size, "%s%s%s=%s", field, field[0] != '\0' ? ":" : "", name,
                       text);
        TRY(option_add(at, option, rule));
    }
    return STATUS_OK;
}

static enum status take_pairs(struct cursor *at, const char *option, json_t *value)
{
    return take_pairs_of(at, option, "", value);
}

/* Takes {a: b}, or one or more conditions as the command line writes them. */
static enum status take_conditions(struct cursor *at, const char *option, json_t *value)
{
    if (json_array_size(value) == 0) {
        return json_is_object(value) ? take_pairs(at, option, value)
                                     : take_text(at, option, value);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        TRY(take_text(at, option, json_array_get(value, i)));
    }
    return STATUS_OK;
}

static enum status take_replacements(struct cursor *at, const char *option,
                                     json_t *fields)
{
    const char *field;
    json_t *pairs;
    if (!json_is_object(fields)) {
        return refuse(at, "give 'field: {old: new}'");
    }
    json_object_foreach(fields, field, pairs)
    {
        TRY(take_pairs_of(at, option, field, pairs));
    }
    return STATUS_OK;
}

static enum status take_epoch(struct cursor *at, const char *option, json_t *value)
{
    const char *text;
    (void)option;
    TRY(read_text(at, value, &text));
    return text_number(text, &at->route->epoch) && at->route->epoch > 0
               ? STATUS_OK
               : refuse(at, "give a whole number from 1");
}

static enum status take_since(struct cursor *at, const char *option, json_t *value)
{
    const char *text;
    (void)option;
    TRY(read_text(at, value, &text));
    if (strcmp(text, "earliest") == 0) {
        at->route->since_ms = 0;
        return STATUS_OK;
    }
    return text_time_ms(text, &at->route->since_ms) && at->route->since_ms >= 0
               ? STATUS_OK
               : refuse(at, "give earliest, or a time such as 2026-11-30T08:00:00Z");
}

static enum status take_on_missing(struct cursor *at, const char *option, json_t *value)
{
    static const char *const names[] = {"refuse", "skip", "create"};
    const char *text;
    (void)option;
    TRY(read_text(at, value, &text));
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(names[i], text) == 0) {
            at->route->on_missing = (enum souk_on_missing)(SOUK_ON_MISSING_REFUSE + i);
            return STATUS_OK;
        }
    }
    return refuse(at, "give refuse, skip or create");
}

/* clang-format off */
static const struct route_key {
    const char *key;
    unsigned kinds;
    enum status (*take)(struct cursor *at, const char *option, json_t *value); /* NULL: read first */
    const char *option;
} route_keys[] = {
    {"topic",          INPUTS | OUTPUTS,   NULL,              NULL},
    {"kind",           INPUTS | OUTPUTS,   NULL,              NULL},
    {"epoch",          INPUTS | OUTPUTS,   take_epoch,        NULL},
    {"since",          INPUTS,             take_since,        NULL},
    {"onMissing",      KIND(IN_STOCK),     take_on_missing,   NULL},
    {"locations",      KIND(IN_STOCK),     take_locations,    NULL},
    {"sharedEventIds", KIND(IN_EVENTS),    take_shared_ids,   NULL},
    {"map",            INPUTS,             take_pairs,        "map"},
    {"set",            INPUTS,             take_pairs,        "set"},
    {"skip",           INPUTS,             take_pairs,        "skip"},
    {"ignore",         INPUTS,             take_list,         "ignore"},
    {"replace",        INPUTS,             take_replacements, "replace"},
    {"where",          INPUTS,             take_conditions,   "where"},
    {"unwrap",         INPUTS,             take_text,         "unwrap"},
    {"expand",         ROW_INPUTS,         take_text,         "expand"},
    {"recordId",       ROW_INPUTS,         take_text,         "record-id"},
    {"binaryDecimal",  INPUTS,             take_pairs,        "binary-decimal"},
    {"negative",       KIND(IN_STOCK),     take_text,         "negative"},
    {"vendor",         INPUTS,             take_text,         "vendor"},
    {"decimal",        INPUTS,             take_text,         "decimal"},
    {"dateOrder",      INPUTS,             take_text,         "date-order"},
    {"changesOnly",    OUTPUTS,            take_switch,       "changes-only"},
    {"locations",      KIND(OUT_STOCK),    take_list,         "location"},
    {"alerts",         KIND(OUT_STOCK),    take_list,         "alerts"},
    {"lowStock",       KIND(OUT_STOCK),    take_text,         "low-stock"},
    {"reorderPoint",   KIND(OUT_STOCK),    take_text,         "reorder-point"},
    {"owner",          HOLDS,              take_text,         "owner"},
    {"includeHoldout", KIND(OUT_TRIGGERS), take_switch,       "include-holdout"},
};
/* clang-format on */

static enum status read_route_key(struct cursor *at, json_t *value)
{
    char known[224] = "";
    for (size_t i = 0; i < sizeof route_keys / sizeof route_keys[0]; i++) {
        const struct route_key *each = &route_keys[i];
        size_t size = strlen(known);
        if ((each->kinds & 1U << at->route->kind) == 0) {
            continue;
        }
        if (strcmp(each->key, at->key) == 0) {
            return each->take != NULL ? each->take(at, each->option, value) : STATUS_OK;
        }
        (void)snprintf(known + size, sizeof known - size, " %s", each->key);
    }
    return refuse(at, "unknown key; this kind takes%s", known);
}

static enum status read_route(struct cursor *at, json_t *object, unsigned kinds)
{
    struct kafka_route *route = at->route;
    const char *kind = kafka_scalar(json_object_get(object, "kind"));
    json_t *value;
    *route = (struct kafka_route){.epoch = 1, .since_ms = -1};
    at->key = "topic";
    TRY(read_name(at, json_object_get(object, "topic"), TOPIC_BYTES_MAX, &route->topic));
    while (route->kind < KAFKA_KINDS &&
           (kind == NULL || (kinds & 1U << route->kind) == 0 ||
            strcmp(kind, kafka_kind_name(route->kind)) != 0)) {
        route->kind++;
    }
    if (route->kind == KAFKA_KINDS) {
        at->key = "kind";
        return refuse(at, "give %s",
                      kinds == INPUTS ? "stock, catalog, prices, orders or events"
                                      : "stock, orders, holds or triggers");
    }
    /* A deletion may be repeated. */
    route->on_missing =
        route->kind == KAFKA_IN_CATALOG ? SOUK_ON_MISSING_SKIP : SOUK_ON_MISSING_REFUSE;
    json_object_foreach(object, at->key, value)
    {
        TRY(read_route_key(at, value));
    }
    return STATUS_OK;
}

/* --- The document ---------------------------------------------------------------------- */

static enum status read_routes(struct cursor *at, json_t *list, unsigned kinds,
                               struct kafka_route *routes, size_t *out_count)
{
    if (!json_is_array(list) || json_array_size(list) > KAFKA_ROUTES_MAX) {
        return refuse(at, "give a list of up to %d topics", KAFKA_ROUTES_MAX);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct cursor inner = {
            .arena = at->arena, .problem = at->problem, .route = &routes[i]};
        (void)snprintf(inner.parent, sizeof inner.parent, "spec.%.8s[%u]", at->key,
                       (unsigned)i);
        TRY(read_route(&inner, json_array_get(list, i), kinds));
    }
    *out_count = json_array_size(list);
    return STATUS_OK;
}

static enum status read_key(struct cursor *at, json_t *value, struct kafka_config *out)
{
    const struct {
        const char *key;
        const char **text;
        size_t name_bytes; /* 0: any text */
    } texts[] = {{"name", &out->name, NAME_BYTES_MAX},
                 {"deadLetterTopic", &out->dead_letter_topic, TOPIC_BYTES_MAX},
                 {"stateTopic", &out->state_topic, TOPIC_BYTES_MAX},
                 {"propertiesFile", &out->properties_file, 0},
                 {"timeZone", &out->time_zone, 0}};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (strcmp(at->key, texts[i].key) == 0) {
            return texts[i].name_bytes > 0
                       ? read_name(at, value, texts[i].name_bytes, texts[i].text)
                       : read_text(at, value, texts[i].text);
        }
    }
    if (strcmp(at->key, "brokers") == 0) {
        return read_list(at, value, ',', &out->brokers);
    }
    if (strcmp(at->key, "properties") == 0) {
        out->properties = value;
        return json_is_object(value) ? STATUS_OK
                                     : refuse(at, "give pairs of 'name: value'");
    }
    if (strcmp(at->key, "inputs") == 0) {
        return read_routes(at, value, INPUTS, out->inputs, &out->input_count);
    }
    if (strcmp(at->key, "outputs") == 0) {
        return read_routes(at, value, OUTPUTS, out->outputs, &out->output_count);
    }
    return refuse(at, "unknown key; use name brokers inputs outputs deadLetterTopic "
                      "stateTopic properties "
                      "propertiesFile timeZone");
}

/* A topic with two uses would feed the connector its own records, or share a position. */
static enum status check_topics(struct cursor *at, const struct kafka_config *config)
{
    const char *topics[2 * KAFKA_ROUTES_MAX + 2] = {config->state_topic,
                                                    config->dead_letter_topic};
    size_t count = config->dead_letter_topic != NULL ? 2 : 1;
    if (count == 2 && strcmp(topics[0], topics[1]) == 0) {
        at->key = "deadLetterTopic";
        return refuse(at, "this is the stateTopic; name another");
    }
    at->key = "topic";
    for (size_t i = 0; i < config->input_count + config->output_count; i++) {
        bool input = i < config->input_count;
        size_t place = input ? i : i - config->input_count;
        const char *topic = (input ? config->inputs : config->outputs)[place].topic;
        (void)snprintf(at->parent, sizeof at->parent, "spec.%s[%u]",
                       input ? "inputs" : "outputs", (unsigned)place);
        for (size_t k = 0; k < count; k++) {
            if (strcmp(topics[k], topic) == 0) {
                return refuse(at, "the document already uses this topic; name another");
            }
        }
        if (input && strlen(config->name) + strlen(topic) + SOURCE_OTHER_BYTES >
                         IDENTIFIER_BYTES_MAX) {
            return refuse(at, "with spec.name it may have %d characters",
                          IDENTIFIER_BYTES_MAX - SOURCE_OTHER_BYTES);
        }
        topics[count++] = topic;
    }
    return STATUS_OK;
}

enum status kafka_config_read(json_t *spec, struct arena *arena, struct kafka_config *out,
                              struct problem *problem)
{
    struct cursor at = {.arena = arena, .problem = problem, .parent = "spec"};
    json_t *value;
    memset(out, 0, sizeof *out);
    out->state_topic = "souk-connector-state";
    json_object_foreach(spec, at.key, value)
    {
        TRY(read_key(&at, value, out));
    }
    at.key = out->name == NULL                                        ? "name"
             : out->brokers == NULL                                   ? "brokers"
             : out->input_count + out->output_count == 0              ? "inputs"
             : out->input_count > 0 && out->dead_letter_topic == NULL ? "deadLetterTopic"
                                                                      : NULL;
    return at.key != NULL ? refuse(&at, "is missing") : check_topics(&at, out);
}
