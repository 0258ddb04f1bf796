/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/stock_json.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/memory.h"

const char *field_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

int64_t field_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

int64_t field_time_ms(const json_t *object, const char *key)
{
    int64_t time_ms = 0;
    return text_time_ms(field_text(object, key), &time_ms) ? time_ms : 0;
}

json_t *field_word(const json_t *object, const char *key, const char *prefix)
{
    const char *name = field_text(object, key);
    char *word = memory_string(
        strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : "?");
    for (char *at = word; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    json_t *value = json_string(word);
    free(word);
    return value;
}

void field_copy(json_t *to, const json_t *from, const char *key)
{
    json_t *value = json_object_get(from, key);
    if (json_is_true(value) || json_integer_value(value) != 0 ||
        json_string_length(value) > 0 || json_array_size(value) > 0) {
        json_object_set(to, key, value);
    }
}

struct souk_stock_level field_level(const json_t *level)
{
    struct souk_stock_level out = {.sku_id = field_text(level, "sku_id"),
                                   .location_id = field_text(level, "location_id"),
                                   .available = field_number(level, "available"),
                                   .shortfall = field_number(level, "shortfall"),
                                   .update_time_ms = field_time_ms(level, "update_time"),
                                   .etag = field_text(level, "etag")};
    for (size_t i = 0; i < OUTPUT_BUCKETS; i++) {
        int64_t units = field_number(level, output_buckets[i].name);
        memcpy((char *)&out + output_buckets[i].offset, &units, sizeof units);
    }
    return out;
}

bool option_time(struct cli *cli, const char *name, json_t *request, const char *key)
{
    const char *text = cli_option(cli, name);
    int64_t time_ms = 0;
    if (text != NULL && !text_time_ms(text, &time_ms)) {
        cli_usage(cli, "--%s is UTC like 2026-11-30 or 2026-11-30T08:26:00Z, not '%s'",
                  name, text);
        return false;
    }
    output_time(request, key, time_ms);
    return true;
}

bool option_near(struct cli *cli, json_t *request)
{
    int32_t latitude_e7 = 0, longitude_e7 = 0;
    bool given = false;
    if (!cli_option_place(cli, "near", &given, &latitude_e7, &longitude_e7)) {
        return false;
    }
    if (given) {
        json_object_set_new(request, "near",
                            json_pack("{s:i,s:i}", "latitude_e7", latitude_e7,
                                      "longitude_e7", longitude_e7));
    }
    return true;
}

bool option_texts(struct cli *cli, const char *const names[], json_t *request)
{
    for (; *names != NULL; names++) {
        const char *text = cli_option(cli, *names);
        if (text != NULL &&
            json_object_set_new(request, *names, json_string(text)) != 0) {
            cli_usage(cli, "--%s is not valid UTF-8", *names);
            return false;
        }
    }
    return true;
}

bool option_list(struct cli *cli, const char *name, json_t *request)
{
    if (!cli_switch(cli, name) || cli_option(cli, name)[0] == '\0') {
        return true;
    }
    char *copy = memory_string(cli_option(cli, name));
    json_t *items = json_array();
    bool fine = true;
    for (char *rest = copy; fine && rest != NULL;) {
        const char *item = text_next(&rest, ',');
        fine = item[0] != '\0' && json_array_append_new(items, json_string(item)) == 0;
    }
    json_object_set_new(request, name, items);
    free(copy);
    if (!fine) {
        cli_usage(cli, "--%s is a list with commas between its items", name);
    }
    return fine;
}

bool option_trace(struct cli *cli, json_t *request)
{
    return option_texts(cli, (const char *const[]){"lot", NULL}, request) &&
           option_list(cli, "serials", request);
}

enum command_exit option_refused(json_t *request)
{
    json_decref(request);
    return COMMAND_USAGE;
}
