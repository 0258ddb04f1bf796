/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/binding.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "shard/base/memory.h"

bool binding_apply(struct binding_input input, json_t *request)
{
    input.message = request;
    input.key = input.binding->field;
    for (const char *dot; (dot = strchr(input.key, '.')) != NULL; input.key = dot + 1) {
        size_t size = (size_t)(dot - input.key);
        if (json_object_getn(input.message, input.key, size) == NULL) {
            json_object_setn_new(input.message, input.key, size, json_object());
        }
        input.message = json_object_getn(input.message, input.key, size);
    }
    return input.binding->read != NULL ? input.binding->read(&input)
                                       : binding_set(&input, json_string(input.text));
}

bool binding_set(const struct binding_input *input, json_t *value)
{
    json_object_set_new(input->message, input->key, value);
    return true;
}

bool binding_append(const struct binding_input *input, json_t *value)
{
    if (json_object_get(input->message, input->key) == NULL) {
        binding_set(input, json_array());
    }
    json_array_append_new(json_object_get(input->message, input->key), value);
    return true;
}

json_t *binding_duration(int64_t ms)
{
    return json_sprintf("%lld.%03llds", (long long)ms / 1000, (long long)ms % 1000);
}

bool bind_switch(const struct binding_input *input)
{
    const char *value = input->binding->words;
    return binding_set(input, value != NULL ? json_string(value) : json_true());
}

bool bind_yes_no(const struct binding_input *input)
{
    if (!text_is_one_of(input->text, "yes or no")) {
        cli_usage(input->cli, "--%s is yes or no, not '%s'", input->option, input->text);
        return false;
    }
    return binding_set(input, json_boolean(input->text[0] == 'y'));
}

bool bind_number(const struct binding_input *input)
{
    int64_t number = 0;
    return cli_option_number(input->cli, input->option, input->binding->least,
                             input->binding->most, &number) &&
           binding_set(input, json_integer(number));
}

bool bind_enum(const struct binding_input *input)
{
    const char *words = input->binding->words;
    if (!text_is_one_of(input->text, words)) {
        cli_usage(input->cli, "--%s is %s, not '%s'", input->option, words, input->text);
        return false;
    }
    char name[TEXT_SHOWN_BYTES];
    (void)snprintf(name, sizeof name, "%s%s", input->binding->prefix, input->text);
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)toupper((unsigned char)*at);
    }
    return binding_set(input, json_string(name));
}

bool bind_duration(const struct binding_input *input)
{
    int64_t ms = 0;
    return cli_option_duration(input->cli, input->option, &ms) &&
           binding_set(input, binding_duration(ms));
}

bool bind_time(const struct binding_input *input)
{
    int64_t time_ms = 0;
    if (!text_time_ms(input->text, &time_ms)) {
        cli_usage(input->cli,
                  "--%s is UTC like 2026-11-30 or 2026-11-30T08:26:00Z, from 1970 on, "
                  "not '%s'",
                  input->option, input->text);
        return false;
    }
    /* 0 would mean that the option was not given. */
    output_time(input->message, input->key, time_ms + (time_ms == 0));
    return true;
}

bool bind_time_or_none(const struct binding_input *input)
{
    return input->text[0] == '\0' ? binding_set(input, json_null()) : bind_time(input);
}

bool bind_money(const struct binding_input *input)
{
    struct souk_money money = {0};
    const char *currency = strchr(input->text, ' ');
    char number[TEXT_MONEY_BYTES];
    (void)snprintf(number, sizeof number, "%.*s", (int)strcspn(input->text, " "),
                   input->text);
    if (currency == NULL || strlen(++currency) != sizeof money.currency - 1 ||
        !text_money(number, &money)) {
        cli_usage(input->cli,
                  "%s%s wants an amount and its currency, like '2.55 EUR', not '%s'",
                  input->option != NULL ? "--" : "",
                  input->option != NULL ? input->option : input->key, input->text);
        return false;
    }
    return binding_set(input, json_pack("{s:s,s:I,s:i}", "currency", currency, "units",
                                        (json_int_t)money.units, "nanos", money.nanos));
}

bool bind_utc_offset(const struct binding_input *input)
{
    const char *offset = input->text;
    if (strlen(offset) != strlen("+00:00") || strchr("+-", offset[0]) == NULL ||
        strspn(offset + 1, "0123456789") != 2 || offset[3] != ':' ||
        strspn(offset + 4, "0123456789") != 2 || offset[4] > '5') {
        cli_usage(input->cli, "--%s is like +01:00 or -05:30", input->option);
        return false;
    }
    long minutes = strtol(offset + 1, NULL, 10) * 60 + strtol(offset + 4, NULL, 10);
    return binding_set(input, json_integer(offset[0] == '-' ? -minutes : minutes));
}

bool bind_place(const struct binding_input *input)
{
    int32_t latitude_e7 = 0, longitude_e7 = 0;
    bool given = false;
    return cli_option_place(input->cli, input->option, &given, &latitude_e7,
                            &longitude_e7) &&
           binding_set(input, json_pack("{s:i,s:i}", "latitude_e7", latitude_e7,
                                        "longitude_e7", longitude_e7));
}

bool bind_ids(const struct binding_input *input)
{
    struct cli_list list;
    bool valid = cli_option_list(input->cli, input->option, (size_t)input->binding->least,
                                 (size_t)input->binding->most, &list);
    for (size_t i = 0; valid && i < list.count; i++) {
        binding_append(input, json_string(list.items[i]));
    }
    free(list.copy);
    return valid;
}

bool bind_items(const struct binding_input *input)
{
    char *copy = memory_string(input->text);
    bool valid = true;
    for (char *rest = copy[0] != '\0' ? copy : NULL; valid && rest != NULL;) {
        json_t *item = json_string(text_next(&rest, ','));
        valid = json_string_length(item) > 0;
        binding_append(input, item);
    }
    free(copy);
    if (!valid) {
        cli_usage(input->cli, "--%s is a list with commas between its items",
                  input->option);
    }
    return valid;
}

bool bind_each(const struct binding_input *input)
{
    return binding_append(input, json_string(input->text));
}
