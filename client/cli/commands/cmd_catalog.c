/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_catalog.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/formats/sku_lists.h"
#include "shard/base/memory.h"

enum {
    CATEGORY_DEPTH_MAX = 32,
    AXIS_VALUES_MAX = 1000,
};

bool bind_attribute(const struct binding_input *input)
{
    const char *equals = strchr(input->text, '=');
    if (equals == NULL || equals == input->text) {
        cli_usage(input->cli, "an attribute is NAME=VALUE, not '%s'", input->text);
        return false;
    }
    return binding_append(input,
                          json_pack("{s:s%,s:s}", "name", input->text,
                                    (size_t)(equals - input->text), "text", equals + 1));
}

bool bind_axis(const struct binding_input *input)
{
    const char *values[AXIS_VALUES_MAX];
    char *copy = memory_string(input->text), *rest = copy;
    const char *name = strsep(&rest, "=");
    size_t count = 0;
    bool valid = rest != NULL && name[0] != '\0' &&
                 text_split(rest, values, AXIS_VALUES_MAX, &count);
    if (valid) {
        json_t *list = json_array();
        for (size_t i = 0; i < count; i++) {
            json_array_append_new(list, json_string(values[i]));
        }
        binding_append(input, json_pack("{s:s,s:o}", "name", name, "values", list));
    } else {
        cli_usage(input->cli, "an axis is NAME=VALUE,VALUE..., not '%s'", input->text);
    }
    free(copy);
    return valid;
}

bool bind_category(const struct binding_input *input)
{
    char *copy = memory_string(input->text);
    json_t *path = json_array();
    for (char *rest = copy; rest != NULL && json_array_size(path) < CATEGORY_DEPTH_MAX;) {
        const char *part = strsep(&rest, "/");
        if (*part != '\0') {
            json_array_append_new(path, json_string(part));
        }
    }
    free(copy);
    return binding_set(input, path);
}

bool bind_categories(const struct binding_input *input)
{
    json_t *paths = category_paths_parse(input->text);
    if (paths == NULL) {
        cli_usage(input->cli, "--categories takes paths like 'Men/Tops;Sale', not '%s'",
                  input->text);
        return false;
    }
    return binding_set(input, paths);
}

bool bind_lists(const struct binding_input *input)
{
    json_t *given = list_split(input->text, ';');
    bool valid = true;
    for (size_t i = 0; valid && i < json_array_size(given); i++) {
        const char *text = json_string_value(json_array_get(given, i)),
                   *equals = strchr(text, '=');
        valid = equals != NULL && equals != text &&
                binding_append(input, json_pack("{s:s%,s:o}", "name", text,
                                                (size_t)(equals - text), "values",
                                                list_split(equals + 1, ',')));
    }
    if (!valid) {
        cli_usage(input->cli,
                  "--lists takes lists like 'tags=a,b;season=spring', not '%s'",
                  input->text);
    }
    json_decref(given);
    return valid;
}

bool bind_coordinates(const struct binding_input *input)
{
    const char *latitude = cli_option(input->cli, "latitude");
    const char *longitude = cli_option(input->cli, "longitude");
    int32_t latitude_e7 = 0, longitude_e7 = 0;
    if (latitude == NULL || longitude == NULL) {
        cli_usage(input->cli, "--latitude and --longitude go together");
        return false;
    }
    if (!text_degrees(latitude, TEXT_LATITUDE_MAX, &latitude_e7) ||
        !text_degrees(longitude, TEXT_LONGITUDE_MAX, &longitude_e7)) {
        cli_usage(input->cli,
                  "degrees are decimal, within -90..90 and -180..180, with at most "
                  "seven decimals: --latitude 52.5208 --longitude 13.4094");
        return false;
    }
    output_number(input->message, "longitude_e7", longitude_e7);
    return binding_set(input, json_integer(latitude_e7));
}

/* An empty Consent withdraws nothing. */
bool bind_consent(const struct binding_input *input)
{
    return json_object_get(input->message, input->key) != NULL ||
           binding_set(input, json_object());
}

static enum command_exit sku_show_batch(struct cli *cli, json_t *rows,
                                        const json_t *response)
{
    json_t *missing = json_object_get(response, "missing_sku_ids");
    for (size_t i = 0; i < json_array_size(missing); i++) {
        (void)fprintf(stderr, "souk: NOT_FOUND: no SKU '%s'\n",
                      json_string_value(json_array_get(missing, i)));
    }
    if (json_array_size(missing) > 0) {
        (void)fprintf(stderr, "  try: souk sku list   shows what there is\n");
    }
    view_print_rows(&cli->output, &sku_view, "skus", json_incref(rows),
                    json_pack("{s:O}", "missing", missing));
    return json_array_size(missing) > 0 ? COMMAND_FAILED : COMMAND_OK;
}

enum command_exit cli_sku_get(struct cli *cli)
{
    static const struct rpc_command batch = {"CatalogService/BatchGetSkus",
                                             "skus",
                                             &sku_view,
                                             "skus",
                                             .rest = {"sku_ids", bind_each},
                                             .show = sku_show_batch};
    return cli->line.argument_count > 1 ? rpc_command_run(cli, &batch)
                                        : rpc_command_main(cli);
}

bool bind_kit(const struct binding_input *input)
{
    char *copy = memory_string(input->text);
    json_t *parts = json_array();
    bool valid = true;
    for (char *rest = copy[0] != '\0' ? copy : NULL; valid && rest != NULL;) {
        struct text_line line;
        valid = text_line_parse(text_next(&rest, ','), &line) && line.quantity > 0 &&
                line.location_id == NULL;
        if (valid) {
            json_array_append_new(parts,
                                  json_pack("{s:s,s:I}", "sku_id", line.sku_id,
                                            "quantity", (json_int_t)line.quantity));
        }
    }
    free(copy);
    if (!valid) {
        cli_usage(input->cli, "--kit is a list such as MUG:2,TEA, not '%s'", input->text);
    }
    return binding_set(input, json_pack("{s:o}", "parts", parts)) && valid;
}

enum command_exit cli_sku_tracking(struct cli *cli)
{
    const char *sku_id = cli_argument(cli, 0), *wanted = cli_argument(cli, 1);
    enum command_exit result;
    json_t *response;
    if (wanted == NULL) {
        result = cli_rpc(cli, "CatalogService/GetSku",
                         json_pack("{s:s}", "sku_id", sku_id), &response);
    } else if (strcmp(wanted, "tracked") == 0 || strcmp(wanted, "untracked") == 0) {
        result = cli_rpc(cli, "CatalogService/UpsertSku",
                         json_pack("{s:{s:s,s:s,s:s},s:s}", "sku", "sku_id", sku_id,
                                   "etag", "*", "tracking",
                                   wanted[0] == 'u' ? "SKU_TRACKING_UNTRACKED"
                                                    : "SKU_TRACKING_TRACKED",
                                   "update_mask", "tracking"),
                         &response);
    } else {
        return cli_usage(cli, "say tracked or untracked, not '%s'", wanted);
    }
    if (result == COMMAND_OK) {
        bool untracked = strcmp(field_text(json_object_get(response, "sku"), "tracking"),
                                "SKU_TRACKING_UNTRACKED") == 0;
        output_object(&cli->output, json_pack("{s:s,s:s}", "sku_id", sku_id, "tracking",
                                              untracked ? "untracked" : "tracked"));
        json_decref(response);
    }
    return result;
}

enum command_exit sku_show_generated(struct cli *cli, json_t *rows,
                                     const json_t *response)
{
    size_t count = json_array_size(rows), made = 0, refused = 0;
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(rows, i);
        const json_t *status = json_object_get(
            json_array_get(json_object_get(response, "skus"), i), "status");
        made += field_flag(row, "created");
        if (field_number(status, "code") != 0) {
            refused++;
            (void)fprintf(stderr, "souk: %s: %s: %s\n", field_text(row, "sku_id"),
                          field_text(status, "reason"), field_text(status, "message"));
        }
    }
    (void)fprintf(stderr, "%zu SKUs: %zu %s, %zu there before, %zu refused\n", count,
                  made, cli_switch(cli, "dry-run") ? "would be made" : "made",
                  count - made - refused, refused);
    view_print_rows(&cli->output, &generated_sku_view, "skus", json_incref(rows), NULL);
    return refused == 0 ? COMMAND_OK : COMMAND_FAILED;
}

static enum command_exit visitor_consent(struct cli *cli, const char *field,
                                         bool withdrawn)
{
    json_t *response;
    enum command_exit result = cli_rpc(
        cli, "PersonaService/SetVisitorConsent",
        json_pack("{s:s,s:b}", "visitor_id", cli_argument(cli, 0), field, withdrawn),
        &response);
    if (result == COMMAND_OK) {
        output_object(
            &cli->output,
            json_pack(
                "{s:s,s:b,s:b}", "visitor_id", cli_argument(cli, 0),
                "personalization_withdrawn",
                json_is_true(json_object_get(response, "personalization_withdrawn")),
                "evidence_withdrawn",
                json_is_true(json_object_get(response, "evidence_withdrawn"))));
        json_decref(response);
    }
    return result;
}

enum command_exit cli_customer_consent(struct cli *cli)
{
    static const struct {
        const char *name, *field, *path;
        bool opt_in;
    } purposes[] = {
        {"personalization", "personalization_withdrawn",
         "consent.personalizationWithdrawn", false},
        {"evidence", "evidence_withdrawn", "consent.evidenceWithdrawn", false},
        {"marketing", "marketing_granted", "consent.marketingGranted", true},
    };
    const char *answer = cli_argument(cli, 2);
    bool granted = strcmp(answer, "granted") == 0;
    size_t i = 0, count = sizeof purposes / sizeof purposes[0];
    json_t *response;
    while (i < count && strcmp(cli_argument(cli, 1), purposes[i].name) != 0) {
        i++;
    }
    if (i == count || (!granted && strcmp(answer, "withdrawn") != 0)) {
        return cli_usage(
            cli, "say personalization, evidence or marketing, then granted or withdrawn");
    }
    if (cli_switch(cli, "visitor")) {
        return purposes[i].opt_in ? cli_usage(cli, "triggers name only customers, so a "
                                                   "visitor has no marketing consent")
                                  : visitor_consent(cli, purposes[i].field, !granted);
    }
    enum command_exit result =
        cli_rpc(cli, "CustomerService/UpsertCustomer",
                json_pack("{s:{s:s,s:{s:b}},s:s}", "customer", "customer_id",
                          cli_argument(cli, 0), "consent", purposes[i].field,
                          granted == purposes[i].opt_in, "update_mask", purposes[i].path),
                &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_decref(response);
    return rpc_command_main(cli);
}
