/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_orphan.h"

#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"

/* `line` may be NULL. */
static json_t *orphan_row(const json_t *orphan, const json_t *line)
{
    json_t *row = json_object();
    json_t *state = field_word(orphan, "hold_state", "HOLD_STATE_");
    if (strcmp(json_string_value(state), "unspecified") == 0) {
        json_string_set(state, "lost");
    }
    field_copy(row, orphan, "hold_id");
    field_copy(row, orphan, "reference");
    json_object_set_new(row, "hold_state", state);
    json_object_set_new(row, "kind", field_word(orphan, "kind", "ORPHAN_KIND_"));
    field_copy(row, orphan, "sku_id");
    field_copy(row, orphan, "promotion");
    field_copy(row, line, "location_id");
    output_number(row, "quantity", field_number(line, "quantity"));
    output_number(row, "shipped", field_number(line, "shipped"));
    return row;
}

static enum command_exit orphans_call(struct cli *cli, const char *method,
                                      json_t *request, json_t *rows)
{
    json_t *orphans = json_array();
    enum command_exit result = cli_rpc_pages(cli, method, request, "orphans", orphans);
    for (size_t i = 0; i < json_array_size(orphans); i++) {
        const json_t *orphan = json_array_get(orphans, i);
        const json_t *lines = json_object_get(orphan, "lines");
        for (size_t k = 0; k == 0 || k < json_array_size(lines); k++) {
            json_array_append_new(rows, orphan_row(orphan, json_array_get(lines, k)));
        }
    }
    json_decref(orphans);
    return result;
}

enum command_exit orphans_list(struct cli *cli, json_t *rows)
{
    return orphans_call(cli, "HoldService/ListOrphans", json_object(), rows);
}

void orphans_show(struct cli *cli, json_t *rows)
{
    static const struct output_column columns[] = {{"HOLD", "hold_id", false},
                                                   {"REFERENCE", "reference", false},
                                                   {"HOLD STATE", "hold_state", false},
                                                   {"KIND", "kind", false},
                                                   {"SKU", "sku_id", false},
                                                   {"LOCATION", "location_id", false},
                                                   {"UNITS", "quantity", true},
                                                   {"SHIPPED", "shipped", true},
                                                   {"PROMOTION", "promotion", false},
                                                   {0}};
    output_rows(&cli->output, "orphans", columns, rows, NULL);
}

/* What earlier pages did is shown even if a later one failed. */
static enum command_exit orphans_end(struct cli *cli, enum command_exit result,
                                     json_t *rows)
{
    if (result == COMMAND_OK || json_array_size(rows) > 0) {
        orphans_show(cli, rows);
    } else {
        json_decref(rows);
    }
    return result == COMMAND_FAILED ? cli_failed(cli) : result;
}

enum command_exit cli_hold_orphans(struct cli *cli)
{
    json_t *rows = json_array();
    return orphans_end(cli, orphans_list(cli, rows), rows);
}

enum command_exit cli_hold_release_orphans(struct cli *cli)
{
    bool all = cli_switch(cli, "all"), shipped = cli_switch(cli, "shipped");
    if (all == (cli->line.argument_count > 0) || (all && shipped)) {
        return cli_usage(cli, "name the holds or pass --all; --shipped needs holds");
    }
    json_t *ids = json_array();
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        if (json_array_append_new(ids, json_string(cli_argument(cli, i))) != 0) {
            json_decref(ids);
            return cli_usage(cli, "HOLD is not valid UTF-8");
        }
    }
    json_t *request =
        json_pack("{s:o, s:b, s:b}", "hold_ids", ids, "all", all, "shipped", shipped);
    json_t *rows = json_array();
    return orphans_end(
        cli, orphans_call(cli, "HoldService/ReleaseOrphans", request, rows), rows);
}
