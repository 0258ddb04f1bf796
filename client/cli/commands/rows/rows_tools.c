/* SPDX-License-Identifier: Apache-2.0 */
/* The generic commands: call, bench and help. */
#include "client/cli/commands/cmd_outcome.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"call", "[SERVICE/METHOD [JSON|-]]", 0, 2, "call any RPC with a JSON request",
     "Without a method, lists the methods; with a service, lists its methods. JSON follows the proto3\n"
     "mapping, with field names in either spelling; - reads it from stdin. A write without a\n"
     "request_id gets one and is retried with it.\n"
     "\n"
     "A streaming method prints one response per line and has no deadline unless --deadline is given.\n"
     "If the client streams, each line of JSON, or of stdin, is one request. Streams are not resumed.\n",
     "  souk call\n"
     "  souk call StockService/GetStockLevel '{\"sku_id\": \"MUG-RED\", \"location_id\": \"berlin\"}'\n"
     "  souk call CreateHold '{\"lines\": [{\"sku_id\": \"MUG-RED\", \"quantity\": 2}], \"ttl\": \"600s\"}'\n"
     "  souk call StreamHolds < requests.jsonl\n",
     {{"defaults", NULL, "also print fields that are 0, false or empty"},
      {"proto-names", NULL, "print field names as in the .proto files: sku_id, not skuId"},
      {"limit", "N", "end a stream after N responses"}, OPTION_REQUEST_ID}, cli_call},
    {"outcome", "REQUEST_ID", 1, 1, "find out whether a write with a lost response was applied",
     "The outcome is final: a request that has not arrived yet will never be applied, so repeat it\n"
     "with a new --request-id. For hold create, pass the SKU of the first line, or with\n"
     "--replaces the first replaced hold.\n"
     "\n"
     "It covers stock, catalogue and hold writes, not customers. For writes that go shard by shard\n"
     "(counts, whole deliveries, generated SKUs), it shows may_be_partial: run those again.\n",
     "  souk outcome 01a22192-d331-7b39-94b9-0d8edb6a4a52 --sku MUG-RED\n"
     "  souk outcome order-7 --sku MUG-RED --request-time 2026-12-01T08:26:00Z\n",
     {{"sku", "SKU", "the SKU that the request wrote", BIND("sku_id")},
      {"location", "LOCATION", "the location that the request created or updated", BIND("location_id")},
      {"hold", "HOLD", "the hold that the request changed or replaced", BIND("hold_id")},
      {"warehouse", "NAME", "ask about a key of the bound warehouse with this certificate name, not your own", BIND("warehouse")},
      {"request-time", "TIME", "time of the first attempt; required unless the id is a UUIDv7", BIND("request_time", bind_time)}},
     RPC("OutcomeService/GetOutcome", NULL, &outcome_view, .arguments = {{"request_id"}}, .strict_text = true,
         .check = outcome_check, .show = outcome_show)},
    {"bench", "[ARGUMENT...]", 0, COMMAND_ARGUMENTS_MAX, "run the load generator (souk-load)",
     "Passes the arguments to souk-load, which is installed beside souk. Put its options after --.\n",
     "  souk bench -- --help\n", {{NULL, NULL, NULL}}, cli_bench},
    {"completion", "[bash|zsh]", 0, 1, "print the completion script for a shell (bash)", NULL,
     "  source <(souk completion)\n  source <(souk completion zsh)     after compinit\n", {{NULL, NULL, NULL}}, cli_completion},
    {"manual", "", 0, 0, "print the man page", NULL, "  souk manual | man -l -\n",
     {{"markdown", NULL, "print the reference as Markdown instead"}}, cli_manual},
    {"version", "", 0, 0, "print the version", NULL, NULL, {{NULL, NULL, NULL}}, cli_version},
    {"help", "[COMMAND...]", 0, 4, "show help for a command", NULL,
     "  souk help\n  souk help stock adjust\n", {{NULL, NULL, NULL}}, cli_help},
};
/* clang-format on */

COMMAND_ROWS(tools, rows);
