/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/next_step.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"

#define NEXT_SKU "SKU" /* where none is known */

/* What fills the gaps of a step; the name of the thing when it is not known. */
struct next_words {
    char sku_id[SOUK_ID_BYTES_MAX + 1];
    char location_id[SOUK_ID_BYTES_MAX + 1];
    const char *hold_id;
    const char *path;
};

static const char *next_argument(const struct command_line *line, size_t index)
{
    return index < line->argument_count ? line->arguments[index] : NULL;
}

static bool next_path_begins(const char *path, const char *prefix)
{
    return strncmp(path, prefix, strlen(prefix)) == 0;
}

static const char *next_field(const struct souk_error *error)
{
    return error->violation_count > 0 ? error->violations[0].field : "";
}

/* "location_id" of "lines[3].location_id". */
static bool next_field_is(const char *field, const char *name)
{
    const char *dot = strrchr(field, '.');
    return strcmp(dot != NULL ? dot + 1 : field, name) == 0;
}

/* The line of a hold that the refusal is about, by "lines[i]" of its first field or key. */
static size_t next_hold_line(const struct souk_error *error)
{
    const char *named = error->violation_count > 0  ? error->violations[0].field
                        : error->metadata_count > 0 ? error->metadata[0].key
                                                    : "";
    unsigned index = 0;
    return sscanf(named, "lines[%u]", &index) == 1 ? index : 0;
}

/* The SKU of the counted line that the refusal is about: SKU=UNITS behind the count. */
static void next_fill_counted(const struct command_line *line,
                              const struct souk_error *error, struct next_words *words)
{
    const char *typed = next_argument(line, next_hold_line(error) + 1);
    const char *equals = typed != NULL ? strrchr(typed, '=') : NULL;
    size_t size = equals != NULL ? (size_t)(equals - typed) : 0;
    if (size > 0 && size <= SOUK_ID_BYTES_MAX) {
        snprintf(words->sku_id, sizeof words->sku_id, "%.*s", (int)size, typed);
    }
}

static void next_fill_id(char out[SOUK_ID_BYTES_MAX + 1], const char *id)
{
    if (id != NULL && id[0] != '\0' && strlen(id) <= SOUK_ID_BYTES_MAX) {
        strcpy(out, id);
    }
}

/* SKU[:QTY][@LOCATION] */
static void next_fill_line(const char *typed, struct next_words *words)
{
    char *copy = memory_string(typed != NULL ? typed : "");
    struct text_line parts;
    if (text_line_parse(copy, &parts)) {
        next_fill_id(words->sku_id, parts.sku_id);
        next_fill_id(words->location_id, parts.location_id);
    }
    free(copy);
}

static void next_fill(const struct command_line *line, const struct souk_error *error,
                      struct next_words *words)
{
    const char *first = next_argument(line, 0);
    *words = (struct next_words){.sku_id = NEXT_SKU, .location_id = "LOCATION"};
    words->path = line->command != NULL ? line->command->path : "";
    words->hold_id = next_path_begins(words->path, "hold ") && first != NULL &&
                             strcmp(words->path, "hold create") != 0
                         ? first
                         : "HOLD";
    if (strcmp(words->path, "hold create") == 0) {
        next_fill_line(next_argument(line, next_hold_line(error)), words);
    } else if (strcmp(words->path, "hold move") == 0) {
        next_fill_id(words->location_id, command_option(line, "to"));
    } else if (strcmp(words->path, "hold commit") == 0 ||
               (next_path_begins(words->path, "hold ") &&
                next_field_is(next_field(error), "serials"))) {
        next_fill_line(next_argument(line, next_hold_line(error) + 1), words);
    } else if (next_path_begins(words->path, "stock count ")) {
        next_fill_counted(line, error, words);
    } else if ((next_path_begins(words->path, "stock ") &&
                strcmp(words->path, "stock stream") != 0) || /* of a file */
               next_path_begins(words->path, "sku ")) {
        next_fill_id(words->sku_id, first);
        next_fill_id(words->location_id, next_argument(line, 1));
    }
}

/* By reason; %S, %L, %H become the SKU, the location, the hold, %P the command. */
static const char *next_by_reason(const char *reason)
{
    static const struct {
        const char *reason;
        const char *step;
    } steps[] = {
        {"INSUFFICIENT_STOCK", "souk stock list --sku %S   shows where units are"},
        {"PROMOTION_EXHAUSTED",
         "souk price quote ... --for-hold   gives the present price"},
        {"QUOTE_EXPIRED", "souk price quote ... --for-hold   gives the present price"},
        {"HOLD_EXPIRED", "souk hold create ...   reserves the units again"},
        {"HOLD_ALREADY_COMMITTED", "souk hold cancel %H   returns its units to stock"},
        {"HOLD_ALREADY_RELEASED", "souk hold create ...   reserves the units again"},
        {"HOLD_NOT_COMMITTED", "souk hold commit %H   comes first"},
        {"SKU_NOT_ACTIVE", "souk sku put %S --state active"},
        {"SKU_IN_USE", "souk sku put %S --state retired   keeps its history"},
        {"STOCK_COMPARE_FAILED", "souk stock get %S %L   reads the level as it is now"},
        {"STOCK_CONTENDED",
         "try again; if it persists, souk status shows whether a shard is down"},
        {"ETAG_MISMATCH", "read it again; it changed meanwhile"},
        {"REQUEST_ID_REUSED", "leave --request-id out, or use a new one"},
        {"REQUEST_ID_EXPIRED",
         "souk stock movements, or get: see whether it was applied; "
         "then a new --request-id"},
        {"REQUEST_MEMORY_FULL",
         "soukd --request-id-memory-max-bytes BYTES   with more than now; nothing was "
         "applied"},
        {"PERMISSION_DENIED", "use a certificate or API key that allows this call; see "
                              "souk cert client --help or souk key create --help"},
        {"OVERLOADED", "try again in a moment; nothing was applied"},
        {"BAD_FILTER", "souk rec --help   shows what a filter looks like"},
        {"COVERAGE_BELOW_MINIMUM", "souk status   shows which shard does not respond"},
        {"SHARD_MOVING",
         "souk status   shows the change in progress, and any node that it "
         "waits for; try again when it is over"},
        {"DRAINING", "the node is stopping, or was removed: --address of another"},
    };
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (strcmp(reason, steps[i].reason) == 0) {
            return steps[i].step;
        }
    }
    return NULL;
}

static const char *next_when_missing(const char *path, const char *field)
{
    return next_field_is(field, "count_id") ? "souk stock count start COUNT LOCATION"
           : strstr(field, "location_id") != NULL   ? "souk location list"
           : next_field_is(field, "hold_id")        ? "souk hold list --owner OWNER"
           : next_field_is(field, "serials")        ? "souk stock lots %S --serials"
           : next_field_is(field, "product_id")     ? "souk product list"
           : next_field_is(field, "experiment")     ? "souk merchandising get"
           : next_field_is(field, "segment")        ? "souk merchandising get"
           : strstr(field, "content_slots") != NULL ? "souk merchandising get"
           : next_field_is(field, "placement")      ? "souk rec --help   lists placements"
           : next_path_begins(path, "delivery ") && next_field_is(field, "reference")
               ? "souk delivery list"
           : next_field_is(field, "answer_id")
               ? "souk rec ... --explain   explains an answer as it is given"
           : next_path_begins(path, "hold ") && !next_field_is(field, "sku_id")
               ? "souk hold list --owner OWNER"
           : next_path_begins(path, "customer un") ||
                   strcmp(path, "customer delete-profile") == 0
               ? "souk customer persona CUSTOMER   lists links, sub-profiles and "
                 "preferences"
           : next_field_is(field, "visitor_id")
               ? "leave --visitor out if it is a customer's id"
           : strcmp(path, "customer export") == 0
               ? "souk customer export ID --visitor   if it is a visitor's id; souk "
                 "status counts the customers there are"
           : next_field_is(field, "identifier") ? "souk sku list   shows what there is"
           : next_field_is(field, "lot")
               ? "souk stock lots %S   shows its lots and blocks"
           : strcmp(path, "stock movements") == 0
               ? "souk stock movements %S --deleted   if it was deleted"
           : strcmp(path, "apply") == 0 || strcmp(path, "diff") == 0 ? "souk cluster init"
           : next_path_begins(path, "cluster") || next_path_begins(path, "shard")
               ? "souk cluster status   lists nodes and shards"
           : next_path_begins(path, "customer")
               ? "souk status   counts the customers there are; ids are those of the "
                 "import, or of souk customer put CUSTOMER"
               : "souk sku list   shows what there is; souk sku put %S makes one";
}

bool next_is_settled(const struct souk_error *error)
{
    return error->code == SOUK_CANCELLED && error->request_id[0] != '\0' &&
           strcmp(error->reason, "CANCELLED") == 0;
}

bool next_node_answered(const struct souk_error *error)
{
    return error->reason[0] != '\0' && strcmp(error->reason, "UNREACHABLE") != 0;
}

static const char *next_by_code(const struct souk_error *error, const char *path)
{
    if (next_path_begins(path, "import") && error->code == SOUK_UNAVAILABLE &&
        next_node_answered(error)) {
        return "souk status   shows which nodes are down; then run it again: no row is "
               "applied twice; --outage 10m waits longer";
    }
    if (next_path_begins(path, "import") &&
        (error->code == SOUK_UNAVAILABLE || error->code == SOUK_DEADLINE_EXCEEDED)) {
        return "start the server, or point --address at one, and run it again: no row is "
               "applied twice; --outage 10m waits longer for a server";
    }
    if (error->code == SOUK_UNAVAILABLE && strstr(error->message, "Hostname") != NULL) {
        return "set --address (SOUK_ADDRESS) to a host that the node's certificate "
               "lists, or reissue it: souk cert node DIR NAME --host HOST --replace";
    }
    if (error->code == SOUK_UNAVAILABLE && strstr(error->message, "handshake") != NULL) {
        return "--tls-authority FILE   names the CA of the node's certificate, which "
               "must match the host of --address: souk cert node DIR NAME --host HOST";
    }
    if (error->code == SOUK_UNAVAILABLE &&
        strstr(error->message, "DNS resolution failed") != NULL) {
        return "correct --address (SOUK_ADDRESS), or add the name to DNS or /etc/hosts";
    }
    if (error->code == SOUK_UNAVAILABLE &&
        strstr(error->message, "Socket closed") != NULL) {
        return "--tls-authority FILE   if the node speaks TLS; --tls-certificate and "
               "--tls-key, "
               "too, if it asks for a certificate";
    }
    if (strcmp(error->reason, "QUORUM_LOST") == 0) {
        return "souk status   shows which nodes are down; a shard needs a majority of "
               "its replicas. If they are lost for good, see soukd --recover";
    }
    if (strcmp(path, "shard split") == 0 && error->code == SOUK_DEADLINE_EXCEEDED) {
        return "souk status   shows whether the shard has split, which it still may; a "
               "split "
               "needs every replica to be up";
    }
    if (error->code == SOUK_UNAVAILABLE) {
        return next_node_answered(error) ? "souk status   shows which nodes and shards "
                                           "are not ready; then try again"
                                         : "souk demo   starts a node; or point "
                                           "--address (SOUK_ADDRESS) at one";
    }
    if (error->code == SOUK_DEADLINE_EXCEEDED) {
        return "--deadline 30s   waits longer; souk status shows whether the node is "
               "well";
    }
    return error->code == SOUK_NOT_FOUND ? next_when_missing(path, next_field(error))
                                         : "souk %P --help   shows the usage";
}

/* Of a hold that is held: the server asks for a commit, which is not what was wanted. */
static bool next_is_cancel_of_held(const char *path, const struct souk_error *error)
{
    return strcmp(path, "hold cancel") == 0 &&
           strcmp(error->reason, "HOLD_NOT_COMMITTED") == 0;
}

const char *next_sentence(const struct command_line *line, const struct souk_error *error)
{
    if (next_is_settled(error) && strstr(error->message, "partly applied") == NULL) {
        return "this request was not applied and never will be: souk outcome settled it";
    }
    return line->command != NULL && next_is_cancel_of_held(line->command->path, error)
               ? "only what is committed can be cancelled; this hold is not"
               : error->message;
}

/* Lines of a commit that the hold does not have, or not so many units of. */
static bool next_is_beyond_hold(const struct command_line *line,
                                const struct souk_error *error)
{
    if (error->code == SOUK_NOT_FOUND) {
        return next_field_is(next_field(error), "sku_id");
    }
    return line->argument_count > 1 && command_option(line, "retake") == NULL &&
           strcmp(error->reason, "INSUFFICIENT_STOCK") == 0;
}

/* Errors about a stream source itself, not about one of its rows. NULL: it is none. */
static const char *next_for_source(const char *path, const struct souk_error *error)
{
    static const struct {
        const char *reason, *step;
    } steps[] = {
        {"NOT_FOUND", "the same command with only the new rows and a higher --epoch"},
        {"QUANTITY_LIMIT", "souk source list   shows the sources in use"},
        {"BAD_TOKEN", "the same command if the new store lacks these rows; else only the "
                      "later rows, under a new --source"},
    };
    bool opens = (strcmp(path, "stock stream") == 0 || strcmp(path, "sku stream") == 0) &&
                 !next_path_begins(error->message, "update ");
    for (size_t i = 0; opens && i < sizeof steps / sizeof steps[0]; i++) {
        if (strcmp(error->reason, steps[i].reason) == 0) {
            return steps[i].step;
        }
    }
    return strcmp(path, "source delete") == 0 && error->code == SOUK_NOT_FOUND
               ? "souk source list   shows what there is; one of souk sku stream needs "
                 "--catalog"
               : NULL;
}

/* Causes that only the message tells apart. NULL: it has none of them. */
static const char *next_by_message(const struct souk_error *error)
{
    static const struct {
        const char *reason, *words, *step;
    } steps[] = {
        {"INSUFFICIENT_STOCK", " of kit '",
         "souk stock check %S:QUANTITY ...   with all lines of the cart, names the short "
         "part"},
        {"NOT_FOUND", "a part of the kit", "souk stock check %S   names the part"},
        {"SKU_NOT_ACTIVE", "a part of the kit", "souk stock check %S   names the part"},
        {"INSUFFICIENT_STOCK", "if it is disabled",
         "souk location get %L   shows whether it is disabled, and its channels"},
        {"EXCEEDS_ORDER", "CancelHold without lines",
         "souk hold cancel %H   cancels all open units of the order"},
    };
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (strcmp(error->reason, steps[i].reason) == 0 &&
            strstr(error->message, steps[i].words) != NULL) {
            return steps[i].step;
        }
    }
    return NULL;
}

/* Where the command says more than the reason; NULL: it does not. */
static const char *next_by_command(const struct command_line *line,
                                   const struct souk_error *error,
                                   const struct next_words *words)
{
    if (next_is_settled(error)) {
        return "the same command with a new --request-id, or with none";
    }
    if (next_is_cancel_of_held(words->path, error)) {
        return "souk hold release %H   gives its units back";
    }
    if (strcmp(words->path, "hold commit") == 0) {
        if (strcmp(error->reason, "HOLD_EXPIRED") == 0) {
            return "souk hold commit %H --retake   reserves its units again, if they are "
                   "available";
        }
        if (next_is_beyond_hold(line, error)) {
            return "souk hold get %H   shows what it holds";
        }
    }
    if (strcmp(words->path, "stock stream") == 0 &&
        next_path_begins(error->message, "update ")) {
        return "correct that row; the same command resumes at it";
    }
    const char *of_source = next_for_source(words->path, error);
    if (of_source != NULL) {
        return of_source;
    }
    return strcmp(error->reason, "INSUFFICIENT_STOCK") == 0 &&
                   strcmp(words->sku_id, NEXT_SKU) == 0
               ? "souk stock list   shows where units are"
               : NULL;
}

/* Quotes an id for a shell; one that would not fit becomes `fallback`. */
static void next_quote(char id[SOUK_ID_BYTES_MAX + 1], const char *fallback)
{
    size_t size = strlen(id);
    if (identifier_plain(slice_of(id, size))) {
        return;
    }
    if (size + 2 > SOUK_ID_BYTES_MAX || strchr(id, '\'') != NULL) {
        snprintf(id, SOUK_ID_BYTES_MAX + 1, "%s", fallback);
        return;
    }
    memmove(id + 1, id, size);
    id[0] = '\'';
    memcpy(id + size + 1, "'", 2);
}

void next_step(const struct command_line *line, const struct souk_error *error,
               char out[NEXT_STEP_BYTES])
{
    struct next_words words;
    const char *step;
    size_t size = 0;
    next_fill(line, error, &words);
    next_quote(words.sku_id, NEXT_SKU);
    next_quote(words.location_id, "LOCATION");
    step = next_by_message(error);
    step = step != NULL ? step : next_by_command(line, error, &words);
    step = step != NULL ? step : next_by_reason(error->reason);
    step = step != NULL ? step : next_by_code(error, words.path);
    for (out[0] = '\0'; *step != '\0' && size + 1 < NEXT_STEP_BYTES; step++) {
        const char *word = NULL;
        if (*step == '%') {
            step++;
            word = *step == 'S'   ? words.sku_id
                   : *step == 'L' ? words.location_id
                   : *step == 'H' ? words.hold_id
                                  : words.path;
        }
        size += (size_t)snprintf(out + size, NEXT_STEP_BYTES - size, "%.*s",
                                 word != NULL ? SOUK_ID_BYTES_MAX : 1,
                                 word != NULL ? word : step);
    }
}
