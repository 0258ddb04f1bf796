/* SPDX-License-Identifier: Apache-2.0 */
/* souk customer link, unlink, merge, persona, prefer, unprefer and delete-profile. */
#include "client/cli/commands/persona.h"

#include <string.h>

#include "client/cli/core/cli_rpc.h"

static void persona_add_preferences(json_t *rows, const json_t *holder)
{
    const json_t *preferences = json_object_get(holder, "preferences");
    for (size_t i = 0; i < json_array_size(preferences); i++) {
        json_t *each = json_array_get(preferences, i);
        const char *effect = json_string_value(json_object_get(each, "effect"));
        const char *word = effect != NULL ? strrchr(effect, '_') : NULL;
        json_array_append_new(rows, json_pack("{s:s,s:O*,s:O*,s:O*}", "kind",
                                              word != NULL ? word + 1 : "", "profile",
                                              json_object_get(holder, "profile_id"),
                                              "name", json_object_get(each, "name"),
                                              "detail", json_object_get(each, "filter")));
    }
}

void persona_print(struct cli *cli, const json_t *persona)
{
    static const struct output_column columns[] = {{"KIND", "kind", false},
                                                   {"PROFILE", "profile", false},
                                                   {"NAME", "name", false},
                                                   {"DETAIL", "detail", false},
                                                   {NULL, NULL, false}};
    const json_t *links = json_object_get(persona, "links");
    const json_t *profiles = json_object_get(persona, "profiles");
    const json_t *merged = json_object_get(persona, "merged_customer_ids");
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(links); i++) {
        json_t *link = json_array_get(links, i);
        json_array_append_new(rows,
                              json_pack("{s:s,s:O*,s:O*}", "kind", "LINK", "name",
                                        json_object_get(link, "visitor_id"), "detail",
                                        json_object_get(link, "link_time")));
    }
    for (size_t i = 0; i < json_array_size(merged); i++) {
        json_array_append_new(rows, json_pack("{s:s,s:O}", "kind", "MERGED", "name",
                                              json_array_get(merged, i)));
    }
    persona_add_preferences(rows, persona);
    for (size_t i = 0; i < json_array_size(profiles); i++) {
        json_t *profile = json_array_get(profiles, i);
        json_array_append_new(rows, json_pack("{s:s,s:O*}", "kind", "PROFILE", "profile",
                                              json_object_get(profile, "profile_id")));
        persona_add_preferences(rows, profile);
    }
    if (json_array_size(rows) == 0) {
        fputs("no links, sub-profiles or preferences\n", stderr);
        json_decref(rows);
        return;
    }
    output_rows(&cli->output, "persona", columns, rows, NULL);
}

/* Takes `request`, and adds the customer to it. */
static enum command_exit persona_call(struct cli *cli, const char *method,
                                      json_t *request)
{
    json_t *response;
    if (json_object_set_new(request, "customer_id", json_string(cli_argument(cli, 0))) !=
        0) {
        json_decref(request);
        return cli_usage(cli, "an argument is not valid UTF-8");
    }
    enum command_exit result = cli_rpc(cli, method, request, &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_t *persona = json_object_get(response, "persona");
    if (cli->output.format == OUTPUT_TABLE) {
        persona_print(cli, persona);
    } else {
        output_object(&cli->output, json_incref(persona));
    }
    json_decref(response);
    return COMMAND_OK;
}

enum command_exit cli_persona_get(struct cli *cli)
{
    return persona_call(cli, "PersonaService/GetPersona", json_object());
}

enum command_exit cli_persona_link(struct cli *cli)
{
    return persona_call(cli, "PersonaService/LinkIdentity",
                        json_pack("{s:s}", "visitor_id", cli_argument(cli, 1)));
}

enum command_exit cli_persona_unlink(struct cli *cli)
{
    return persona_call(cli, "PersonaService/UnlinkIdentity",
                        json_pack("{s:s}", "visitor_id", cli_argument(cli, 1)));
}

enum command_exit cli_persona_merge(struct cli *cli)
{
    if (!cli_switch(cli, "yes")) {
        return cli_usage(
            cli, "nothing was merged: a merge cannot be undone; add --yes to confirm");
    }
    return persona_call(cli, "PersonaService/MergeCustomers",
                        json_pack("{s:s}", "merged_customer_id", cli_argument(cli, 1)));
}

enum command_exit cli_persona_prefer(struct cli *cli)
{
    bool only = cli_switch(cli, "only");
    bool never = cli_switch(cli, "never");
    if (only && never) {
        return cli_usage(cli, "either --only or --never");
    }
    const char *effect = only    ? "PREFERENCE_EFFECT_ONLY"
                         : never ? "PREFERENCE_EFFECT_NEVER"
                                 : "PREFERENCE_EFFECT_PREFER";
    const char *profile = cli_option(cli, "profile");
    return persona_call(cli, "PersonaService/SetPreference",
                        json_pack("{s:s,s:{s:s,s:s,s:s}}", "profile_id",
                                  profile != NULL ? profile : "", "preference", "name",
                                  cli_argument(cli, 1), "effect", effect, "filter",
                                  cli_argument(cli, 2)));
}

enum command_exit cli_persona_unprefer(struct cli *cli)
{
    const char *profile = cli_option(cli, "profile");
    return persona_call(cli, "PersonaService/DeletePreference",
                        json_pack("{s:s,s:s}", "profile_id",
                                  profile != NULL ? profile : "", "name",
                                  cli_argument(cli, 1)));
}

enum command_exit cli_persona_delete_profile(struct cli *cli)
{
    if (!cli_switch(cli, "yes")) {
        return cli_usage(cli,
                         "nothing was deleted: this erases the sub-profile's history "
                         "for good; add --yes to confirm");
    }
    return persona_call(cli, "PersonaService/DeleteSubProfile",
                        json_pack("{s:s}", "profile_id", cli_argument(cli, 1)));
}
