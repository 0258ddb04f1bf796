/* SPDX-License-Identifier: Apache-2.0 */
/* souk events record. */
#include "client/cli/commands/cmd_customer.h"
#include "client/cli/reader/notation.h"
#include "client/lib/client.h"

bool bind_event_kind(const struct binding_input *input)
{
    enum souk_event_kind kind;
    if (!output_event_parse(input->text, &kind)) {
        cli_usage(input->cli, "no kind of event is called '%s'", input->text);
        return false;
    }
    return binding_set(input, json_integer(kind));
}

bool bind_event_time(const struct binding_input *input)
{
    int64_t time_ms = 0;
    if (notation_time(&(struct notation){.stated = 0}, input->text, &time_ms) !=
        NOTATION_OK) {
        cli_usage(input->cli, "--time is UTC like 2025-11-30T08:26:00Z, not '%s'",
                  input->text);
        return false;
    }
    output_time(input->message, input->key, time_ms);
    return true;
}

bool events_check(struct cli *cli, json_t *request)
{
    json_t *common = json_object_get(request, "events");
    const json_t *skus = json_object_get(common, "sku_id");
    if (cli_switch(cli, "customer") == cli_switch(cli, "visitor")) {
        cli_usage(cli, "--customer or --visitor is required");
        return false;
    }
    if (cli_switch(cli, "event-id") && json_array_size(skus) > 1) {
        cli_usage(cli, "--event-id names a single event");
        return false;
    }
    if (cli_client(cli) == NULL) {
        return false;
    }
    if (!cli_switch(cli, "quantity") &&
        json_integer_value(json_object_get(common, "kind")) == SOUK_EVENT_CART_REMOVE) {
        json_object_del(common, "quantity"); /* it undoes the latest addition */
    }
    json_t *events = json_array();
    for (size_t i = 0; i == 0 || i < json_array_size(skus); i++) {
        char id[UUID_TEXT_BYTES + 1];
        client_request_id(cli->client, id);
        json_t *event = json_pack("{s:s}", "event_id", id);
        json_object_update(event, common);
        json_object_set(event, "sku_id", json_array_get(skus, i));
        json_array_append_new(events, event);
    }
    json_object_set_new(request, "events", events);
    return true;
}

enum command_exit events_show(struct cli *cli, json_t *shown, const json_t *response)
{
    const json_t *failures = json_object_get(shown, "failures");
    (void)response;
    for (size_t i = 0; i < json_array_size(failures); i++) {
        const json_t *failure = json_array_get(failures, i);
        fprintf(stderr, "souk: event %lld: %s: %s\n",
                (long long)field_number(failure, "index"), field_text(failure, "reason"),
                field_text(failure, "message"));
    }
    output_object(&cli->output, json_incref(shown));
    return json_array_size(failures) > 0 ? COMMAND_FAILED : COMMAND_OK;
}
