/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_hold.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    HOLD_STATES_MAX = 8,
};

static bool hold_line_append(const struct binding_input *input, int sign)
{
    char *copy = memory_string(input->text);
    struct text_line line;
    bool parsed = text_line_parse(copy, &line);
    bool valid = parsed && line.quantity > 0;
    if (valid) {
        binding_append(input, json_pack("{s:s,s:s*,s:I}", "sku_id", line.sku_id,
                                        "location_id", line.location_id, "quantity",
                                        sign * (json_int_t)line.quantity));
    } else {
        cli_usage(input->cli,
                  parsed ? "QTY of '%s' is a whole number from 1, as in MUG-RED:2"
                         : "a line is SKU[:QTY][@LOCATION], not '%s'",
                  input->text);
    }
    free(copy);
    return valid;
}

bool bind_hold_line(const struct binding_input *input)
{
    return hold_line_append(input, 1);
}

bool bind_edit_line(const struct binding_input *input)
{
    for (size_t i = input->index; i > 0; i--) {
        const char *word = cli_argument(input->cli, i);
        if (text_is_one_of(word, "add or remove")) {
            return i == input->index || hold_line_append(input, word[0] == 'a' ? 1 : -1);
        }
    }
    cli_usage(input->cli, "say add or remove before '%s'", input->text);
    return false;
}

bool bind_order_states(const struct binding_input *input)
{
    char *copy = memory_string(input->text);
    bool valid = true;
    for (char *rest = copy; valid && rest != NULL;) {
        char *name = text_next(&rest, ',');
        valid = text_is_one_of(name, "committed, fulfilled or cancelled");
        for (char *at = name; valid && *at != '\0'; at++) {
            *at = (char)(*at - 'a' + 'A');
        }
        if (valid) {
            binding_append(input, json_sprintf("HOLD_STATE_%s", name));
        }
    }
    free(copy);
    if (!valid) {
        cli_usage(input->cli,
                  "--state lists committed, fulfilled or cancelled, not '%s'; souk hold "
                  "list has other holds",
                  input->text);
    }
    return valid;
}

bool bind_ttl(const struct binding_input *input)
{
    int64_t ms = 0;
    if (!text_duration_ms(input->text, &ms)) {
        cli_usage(input->cli, "TTL is a duration like 90s, 15m or 1h30m, not '%s'",
                  input->text);
        return false;
    }
    return binding_set(input, binding_duration(ms));
}

bool hold_check_buyer(struct cli *cli, json_t *request)
{
    if (json_object_get(request, "buyer") != NULL &&
        cli_switch(cli, "customer") == cli_switch(cli, "visitor")) {
        cli_usage(cli, "a buyer is either --customer or --visitor");
        return false;
    }
    return true;
}

bool hold_check_quote(struct cli *cli, json_t *request)
{
    if (cli_switch(cli, "quote") && field_is(request, "quote_token", "")) {
        cli_usage(cli, "--quote is the token that souk price quote --for-hold prints");
        return false;
    }
    return true;
}

bool hold_check_create(struct cli *cli, json_t *request)
{
    if (json_array_size(json_object_get(request, "replaces")) > SOUK_HOLD_REPLACES_MAX) {
        cli_usage(cli, "--replaces is up to %d ids of holds with commas between",
                  SOUK_HOLD_REPLACES_MAX);
        return false;
    }
    return hold_check_quote(cli, request) && hold_check_buyer(cli, request);
}

bool hold_check_extend(struct cli *cli, json_t *request)
{
    (void)request;
    if ((cli_argument(cli, 1) != NULL) == cli_switch(cli, "ttl")) {
        cli_usage(cli, "give the TTL once, as an argument or as --ttl DURATION");
        return false;
    }
    return true;
}

/* The options that describe a line are bound to "line", which is copied into each. */
bool hold_check_lines(struct cli *cli, json_t *request)
{
    json_t *lines = json_object_get(request, "lines");
    if ((cli_switch(cli, "lot") || cli_switch(cli, "serials")) &&
        json_array_size(lines) != 1) {
        cli_usage(cli, "--lot and --serials need exactly one line: list it as SKU:QTY");
        return false;
    }
    if (cli_switch(cli, "line") && json_array_size(lines) != 1) {
        cli_usage(cli, "--line needs exactly one line: list it as SKU:QTY");
        return false;
    }
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_object_update(json_array_get(lines, i), json_object_get(request, "line"));
    }
    json_object_del(request, "line");
    return hold_check_quote(cli, request);
}

bool hold_check_list(struct cli *cli, json_t *request)
{
    const char *given = cli_option(cli, "state"), *states[HOLD_STATES_MAX];
    size_t count = 0;
    if (json_object_get(request, "owner") == NULL) {
        cli_usage(cli, "--owner OWNER is required");
        return false;
    }
    if (given == NULL || strcmp(given, "all") == 0) {
        return true;
    }
    char *copy = memory_string(given);
    bool valid = text_split(copy, states, HOLD_STATES_MAX, &count);
    for (size_t i = 0; i < count && valid; i++) {
        valid = text_is_one_of(
            states[i], "held, committed, fulfilled, released, expired or cancelled");
    }
    free(copy);
    if (!valid) {
        cli_usage(cli,
                  "--state is all, or some of held, committed, fulfilled, released, "
                  "expired and cancelled with commas, not '%s'",
                  given);
    }
    return valid;
}

/* The server lists an owner's holds in every state. */
bool hold_has_state(const struct cli *cli, const json_t *row)
{
    const char *states =
        cli_switch(cli, "state") ? cli_option(cli, "state") : "held,committed";
    return strcmp(states, "all") == 0 || text_is_one_of(field_text(row, "state"), states);
}

static void hold_explain_quantity(const char *line, const char *quantity)
{
    int size = (int)strcspn(line, "@");
    if (strchr(line, ':') == NULL) {
        (void)fprintf(
            stderr, "souk: '%s' was read as a SKU id; for a quantity, write %.*s:%s%s\n",
            quantity, size, line, quantity, line + size);
    }
}

/* An unknown SKU may be a quantity in the wrong form. Digits are a valid SKU id, so only the
 * server can tell. */
void hold_explain_create(const struct cli *cli)
{
    for (size_t i = 0; cli->error.code == SOUK_NOT_FOUND && i < cli->line.argument_count;
         i++) {
        const char *word = cli_argument(cli, i);
        char *copy = memory_string(word);
        struct text_line line;
        if (text_line_parse(copy, &line) && strchr(line.sku_id, ':') != NULL) {
            (void)fprintf(
                stderr,
                "souk: '%s' was taken for a SKU id whole: QTY behind a ':' is digits "
                "alone, as in MUG-RED:2\n",
                line.sku_id);
        }
        free(copy);
        if (i > 0 && word[strspn(word, "0123456789")] == '\0') {
            hold_explain_quantity(cli_argument(cli, i - 1), word);
        }
    }
}

/* The first line of a best-effort hold needs a shard that is up, and the error names such a line.
 * Starting with it is safe only for a key that nobody has sent before, or will repeat. */
bool hold_amend_create(const struct cli *cli, json_t *request)
{
    const struct souk_error *error = &cli->error;
    const char *bracket =
        error->violation_count > 0 ? strchr(error->violations[0].field, '[') : NULL;
    json_t *lines = json_object_get(request, "lines");
    if (bracket == NULL || strcmp(error->reason, "QUORUM_LOST") != 0 ||
        error->outcome_unknown || cli_option(cli, "request-id") != NULL) {
        return false;
    }
    size_t first = strtoul(bracket + 1, NULL, 10);
    return json_array_insert(lines, 0, json_array_get(lines, first)) == 0 &&
           json_array_remove(lines, first + 1) == 0;
}
