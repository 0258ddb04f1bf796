/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock block: reports what the block covers. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/commands/cmd_stock.h"
#include "client/cli/core/field.h"

static const char *block_skip_punctuation(const char *text)
{
    while (ispunct((unsigned char)*text) || isspace((unsigned char)*text)) {
        text++;
    }
    return text;
}

static bool block_names_alike(const char *a, const char *b)
{
    for (;; a++, b++) {
        a = block_skip_punctuation(a);
        b = block_skip_punctuation(b);
        if (*a == '\0' || tolower((unsigned char)*a) != tolower((unsigned char)*b)) {
            return *a == *b;
        }
    }
}

static int64_t block_sum(int64_t a, int64_t b)
{
    return b > INT64_MAX - a ? INT64_MAX : a + b;
}

/* Returns the lot's units, on hand and incoming. */
static int64_t block_survey(const json_t *lots, const char *name)
{
    int64_t blocked = 0, unnamed = 0;
    json_t *alike = json_object();
    for (size_t i = 0; i < json_array_size(lots); i++) {
        const json_t *row = json_array_get(lots, i);
        const char *lot = field_text(row, "lot");
        const int64_t on_hand = field_number(row, "on_hand");
        if (strcasecmp(lot, name) == 0) {
            if (strcmp(lot, name) != 0) {
                json_object_set_new(alike, lot, json_false());
            }
            blocked =
                block_sum(blocked, block_sum(on_hand, field_number(row, "incoming")));
        } else if (lot[0] == '\0') {
            unnamed = block_sum(unnamed, on_hand - field_number(row, "damaged") -
                                             field_number(row, "quality_control"));
        } else if (field_text(row, "block_reason")[0] == '\0' &&
                   block_names_alike(lot, name)) {
            json_object_set_new(alike, lot, json_true());
        }
    }
    if (blocked == 0) {
        (void)fprintf(stderr,
                      "souk: warning: no units of the lot '%s' are in stock; check its "
                      "spelling with souk stock lots\n",
                      name);
    }
    for (void *at = json_object_iter(alike); at != NULL;
         at = json_object_iter_next(alike, at)) {
        (void)fprintf(
            stderr, "souk: warning: the similar lot '%s' is in stock and is %s\n",
            json_object_iter_key(at),
            json_is_true(json_object_iter_value(at)) ? "not blocked" : "blocked too");
    }
    if (unnamed > 0) {
        (void)fprintf(
            stderr,
            "souk: warning: sellable units without a lot: %" PRId64
            ". The block does not cover them; name them with souk import lots\n",
            unnamed);
    }
    json_decref(alike);
    return blocked;
}

enum command_exit stock_show_block(struct cli *cli, json_t *shown, const json_t *response)
{
    json_t *lots = json_array();
    (void)response;
    output_text(shown, "lot", cli_argument(cli, 1));
    if (cli_rpc_pages(cli, "LotService/ListLots",
                      json_pack("{s:s,s:i}", "sku_id", cli_argument(cli, 0), "page_size",
                                CLI_PAGE_ROWS),
                      "lots", lots) == COMMAND_OK) {
        output_number(shown, "blocked", block_survey(lots, cli_argument(cli, 1)));
    } else {
        (void)fputs("souk: warning: the lot is blocked, but its units could not be "
                    "listed; run souk stock lots --blocked\n",
                    stderr);
    }
    json_decref(lots);
    output_object(&cli->output, json_incref(shown));
    return COMMAND_OK;
}
