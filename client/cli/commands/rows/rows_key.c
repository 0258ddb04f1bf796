/* SPDX-License-Identifier: Apache-2.0 */
/* The commands for API keys. */
#include <inttypes.h>
#include <sys/random.h>

#include "client/cli/commands/rows/rows.h"
#include "shard/base/assert.h"

static bool prepare_create(struct cli *cli, json_t *request)
{
    /* With it a retry makes no second key. It must be as hard to guess as the key. */
    uint64_t id[2];
    const ssize_t drawn = getrandom(id, sizeof id, 0);
    ASSERT(drawn == (ssize_t)sizeof id);
    json_object_set_new(request, "request_id",
                        json_sprintf("%016" PRIx64 "%016" PRIx64, id[0], id[1]));
    if (cli_option(cli, "role") == NULL) {
        cli_usage(cli, "--role is required: storefront, warehouse, analyst, support, "
                       "operator or publishable");
    }
    return cli_option(cli, "role") != NULL;
}

static enum command_exit show_created(struct cli *cli, json_t *shown,
                                      const json_t *response)
{
    (void)response;
    output_object(&cli->output, json_incref(shown));
    (void)fputs("Store the secret now; it is not shown again.\n", stderr);
    if (cli_tls(cli) == NULL) {
        (void)fputs(
            "Without a client CA, the gRPC port still accepts calls that have no key.\n",
            stderr);
    }
    return COMMAND_OK;
}

/* clang-format off */
static const struct command rows[] = {
    {"key", "", 0, 0, "create, list and revoke API keys", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"key create", "", 0, 0, "create an API key and print its secret once",
     "Callers send it as Authorization: Bearer KEY, over TLS or loopback. From the first key on, the\n"
     "HTTP port denies calls without a key or a client certificate. A publishable key is safe in a web\n"
     "page: it gets recommendations, search and in-stock flags, and records browsing events.\n",
     "  souk key create --role storefront --name shop\n"
     "  souk key create --role warehouse --name wms --location berlin,hamburg\n"
     "  souk key create --role publishable --origin https://shop.example --attribute colour,size\n",
     {{"role", "ROLE", "storefront, warehouse, analyst, support, operator or publishable", BIND("key.role")},
      {"name", "NAME", "the caller's name in the audit log; it also identifies a warehouse", BIND("key.name")},
      {"location", "ID,ID...", "the only locations at which a warehouse may change stock", BIND("key.location_ids", bind_ids, 1, 64)},
      {"origin", "URL,URL...", "publishable: the origins of the pages that may use it", BIND("key.origins", bind_items)},
      {"attribute", "NAME,...", "publishable: the attributes that it may search, filter and read (none)", BIND("key.attributes", bind_ids, 1, 64)},
      {"rate", "N", "publishable: requests a second on each node (1000)", BIND("key.requests_per_s", bind_number, 1, 1000000)},
      {"address-rate", "N", "publishable: those from one client address (10)", BIND("key.address_requests_per_s", bind_number, 1, 1000000)}},
     RPC("KeyService/CreateKey", NULL, &key_created_view, .check = prepare_create, .show = show_created)},
    {"key list", "", 0, 0, "list the API keys, without their secrets", NULL, "  souk key list\n", {{NULL, NULL, NULL}},
     RPC("KeyService/ListKeys", "keys", &key_view, "keys")},
    {"key revoke", "ID", 1, 1, "revoke an API key on every node",
     "Its open streams end too. A node that is missing from confirmed_node_ids was silent, and denies\n"
     "the key once it catches up. It is safe to repeat.\n",
     "  souk key revoke 5f0c2a9e71b3d846\n", {{NULL, NULL, NULL}},
     RPC("KeyService/RevokeKey", NULL, &key_revoked_view, .arguments = {{"key_id"}})},
};
/* clang-format on */

COMMAND_ROWS(key, rows);
