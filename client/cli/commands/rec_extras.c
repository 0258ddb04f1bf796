/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rec_extras.h"

#include <ctype.h>
#include <string.h>

#include "client/cli/views/views.h"
#include "client/include/souk/json.h"

bool rec_extras_options(struct cli *cli, struct souk_recommend_extras *out_extras)
{
    const char *offset = cli_option(cli, "utc-offset");
    *out_extras =
        (struct souk_recommend_extras){.device = cli_option(cli, "device"),
                                       .channel = cli_option(cli, "context-channel"),
                                       .location_id = cli_option(cli, "context-location"),
                                       .profile_id = cli_option(cli, "profile"),
                                       .has_utc_offset = offset != NULL};
    if (offset == NULL) {
        return true;
    }
    if (strlen(offset) != strlen("+00:00") || strchr("+-", offset[0]) == NULL ||
        strspn(offset + 1, "0123456789") != 2 || offset[3] != ':' ||
        strspn(offset + 4, "0123456789") != 2 || offset[4] > '5') {
        cli_usage(cli, "--utc-offset is like +01:00 or -05:30");
        return false;
    }
    int minutes = ((offset[1] - '0') * 10 + offset[2] - '0') * 60 +
                  (offset[4] - '0') * 10 + offset[5] - '0';
    out_extras->utc_offset_minutes = offset[0] == '-' ? -minutes : minutes;
    return true;
}

static json_t *reply_json(const void *reply)
{
    return json_loads(souk_reply_json(reply, SOUK_JSON_PROTO_NAMES | SOUK_JSON_NUMBERS),
                      0, NULL);
}

/* "boosted" for REASON_KIND_BOOSTED. */
static json_t *kind_word(const json_t *object)
{
    const char *name = strrchr(field_text(object, "kind"), '_');
    char word[32] = "?";
    for (size_t i = 0; name != NULL && name[i + 1] != '\0' && i + 1 < sizeof word; i++) {
        word[i] = (char)tolower((unsigned char)name[i + 1]);
    }
    return json_string(word);
}

static void item_offer(json_t *row, const json_t *item)
{
    if (json_object_get(item, "offer") == NULL) {
        return;
    }
    json_t *offer = view_render(&(struct output){.format = OUTPUT_JSON}, &price_view,
                                json_object_get(item, "offer"));
    json_object_set_new(row, "offer", offer);
    json_object_set_new(
        row, "because",
        json_sprintf("%s; offered at %s by %s%s", field_text(row, "because"),
                     field_text(offer, "offered_price"), field_text(offer, "promotion"),
                     json_object_get(offer, "personalized") != NULL ? " (personalized)"
                                                                    : ""));
}

static void item_extend(json_t *row, const json_t *item)
{
    const json_t *reason;
    size_t index;
    json_array_foreach(json_object_get(item, "reasons"), index, reason)
    {
        json_t *shown = json_array_get(json_object_get(row, "reasons"), index);
        const char *rule = field_text(reason, "rule");
        if (rule[0] == '\0') {
            continue;
        }
        json_object_set_new(shown, "kind", kind_word(reason));
        output_text(shown, "rule", rule);
        bool preferred = strcmp(field_text(shown, "kind"), "preferred") == 0;
        json_object_set_new(row, "because",
                            json_sprintf("%s%s%s%s %s",
                                         index > 0 ? field_text(row, "because") : "",
                                         index > 0 ? "; " : "", field_text(shown, "kind"),
                                         preferred ? ":" : " by", rule));
    }
}

static json_t *rules_of(const json_t *response)
{
    json_t *rules = json_object_get(response, "rules"), *rule;
    size_t index;
    json_array_foreach(rules, index, rule)
    {
        json_object_set_new(rule, "kind", kind_word(rule));
    }
    return rules;
}

void rec_extras_add(const void *reply, json_t *rows, json_t *members)
{
    json_t *response = reply_json(reply), *item;
    json_t *version = json_object_get(response, "merchandising_version");
    json_t *rules = rules_of(response);
    size_t index;
    json_array_foreach(json_object_get(response, "items"), index, item)
    {
        const json_t *ranked = json_object_get(item, "item");
        item_extend(json_array_get(rows, index), ranked != NULL ? ranked : item);
        item_offer(json_array_get(rows, index), ranked != NULL ? ranked : item);
    }
    if (json_object_get(response, "experiment") != NULL) {
        json_object_update_new(members,
                               json_deep_copy(json_object_get(response, "experiment")));
    }
    if (version != NULL) {
        json_object_set(members, "merchandising_version", version);
        json_object_set_new(members, "rules",
                            rules != NULL ? json_incref(rules) : json_array());
    }
    json_decref(response);
}

void rec_extras_show_rules(FILE *out, const void *reply)
{
    json_t *response = reply_json(reply), *rules = rules_of(response), *rule;
    size_t index;
    json_array_foreach(rules, index, rule)
    {
        (void)fprintf(out, "%s%s %s %lld", index == 0 ? "rules       " : ", ",
                      field_text(rule, "rule"), field_text(rule, "kind"),
                      json_integer_value(json_object_get(rule, "item_count")));
    }
    if (json_array_size(rules) > 0) {
        (void)fprintf(
            out, " (version %lld)\n",
            json_integer_value(json_object_get(response, "merchandising_version")));
    }
    json_decref(response);
}

bool rec_extras_say_experiment(const void *reply)
{
    json_t *response = reply_json(reply);
    const json_t *assignment = json_object_get(response, "experiment");
    bool holdout = strcmp(field_text(assignment, "variant"), "holdout") == 0;
    if (assignment != NULL) {
        (void)fprintf(stderr, "experiment %s: %s%s\n",
                      field_text(assignment, "experiment"),
                      field_text(assignment, "variant"),
                      holdout ? ", which gets no recommendations" : "");
    }
    json_decref(response);
    return holdout;
}
