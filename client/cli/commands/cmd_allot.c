/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock allot: what of a level is kept for sales channels. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/text.h"

enum {
    ALLOT_CHANNELS_MAX = 16,
    ALLOT_CHANNEL_BYTES = 129,
};

static const struct output_column allot_columns[] = {
    {"CHANNEL", "channel", false}, {"ALLOTTED", "allotted", false},
    {"LEFT", "left", true},        {"AVAILABLE", "available", true},
    {NULL, NULL, false},
};

static bool allot_parse(struct cli *cli, const char *text,
                        char channel[ALLOT_CHANNEL_BYTES],
                        struct souk_stock_allotment *out)
{
    const char *equals = strrchr(text, '=');
    size_t size = equals != NULL ? (size_t)(equals - text) : 0;
    *out = (struct souk_stock_allotment){.channel = channel};
    if (size == 0 || size >= ALLOT_CHANNEL_BYTES ||
        !text_allotted(equals + 1, &out->units, &out->share)) {
        cli_usage(cli,
                  "'%s' is not CHANNEL=UNITS or CHANNEL=PERCENT%%, as in web=20 or "
                  "web=12.5%%; web=0 takes it away",
                  text);
        return false;
    }
    memcpy(channel, text, size);
    channel[size] = '\0';
    return true;
}

static void allot_show(struct cli *cli, struct souk_stock_level_reply *reply)
{
    json_t *level = output_level(&reply->level);
    json_t *rows, *common;
    if (reply->answer.replayed) {
        json_object_set_new(level, "replayed", json_true());
    }
    if (cli->output.format != OUTPUT_TABLE) {
        output_object(&cli->output, level);
        return;
    }
    rows = json_array();
    for (size_t i = 0; i < reply->level.allotment_count; i++) {
        const struct souk_stock_allotment *from = &reply->level.allotments[i];
        json_t *row = json_object();
        char allotted[TEXT_ALLOTTED_BYTES];
        text_show_allotted(from->units, from->share, allotted);
        output_text(row, "channel", from->channel);
        output_text(row, "allotted", allotted);
        output_number(row, "left", from->left);
        output_number(row, "available", from->available);
        json_array_append_new(rows, row);
    }
    common = json_object();
    output_text(common, "channel", "(every other)");
    output_number(common, "available",
                  reply->level.allotment_count > 0 ? reply->level.common
                                                   : reply->level.available);
    json_array_append_new(rows, common);
    output_rows(&cli->output, "allotments", allot_columns, rows, NULL);
    json_decref(level);
}

enum command_exit cli_stock_allot(struct cli *cli)
{
    char channels[ALLOT_CHANNELS_MAX][ALLOT_CHANNEL_BYTES];
    struct souk_stock_allotment allotments[ALLOT_CHANNELS_MAX];
    struct souk_stock_allot_request request = {
        .request_id = cli_option(cli, "request-id"),
        .request_time_ms = cli->request_time_ms,
        .sku_id = cli_argument(cli, 0),
        .location_id = cli_argument(cli, 1),
        .allotments = allotments,
        .allotment_count = cli->line.argument_count - 2,
        .etag = cli_option(cli, "etag"),
    };
    struct souk_stock_level_reply *reply = NULL;
    for (unsigned i = 0; i < request.allotment_count; i++) {
        if (!allot_parse(cli, cli_argument(cli, i + 2), channels[i], &allotments[i])) {
            return COMMAND_USAGE;
        }
    }
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_stock_allot(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    allot_show(cli, reply);
    souk_reply_free(reply);
    return COMMAND_OK;
}
