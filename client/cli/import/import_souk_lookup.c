/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the locations, currency, SKUs and events that an import depends on from the cluster. */
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/import_souk_private.h"
#include "shard/base/feature_level.h"

enum {
    IMPORT_UNIT_PAGES_MAX = 10, /* of the catalogue, read only to warn of weighed goods */
};

enum command_exit import_unanswered(struct import *import)
{
    if (!import->dry_run) {
        return cli_failed(import->job->cli);
    }
    import->rules.offline = true;
    warnings_add(&import->job->warnings, 0,
                 "no server responded, so its locations and catalogue are not known");
    souk_error_clear(&import->job->cli->error);
    return COMMAND_OK;
}

/* A store's only location is the default. */
enum command_exit import_find_locations(struct import *import)
{
    struct cli *cli = import->job->cli;
    struct souk_location_list_reply *reply = NULL, *before;
    do {
        const struct souk_location_list_request request = {
            .page_size = CLI_PAGE_ROWS,
            .page_token = reply != NULL ? reply->next_page_token : NULL};
        bool first = reply == NULL;
        enum souk_code code;
        before = reply;
        code = souk_location_list(cli->client, &request, NULL, &reply, &cli->error);
        souk_reply_free(before);
        if (code != SOUK_OK) {
            return import_unanswered(import);
        }
        for (size_t i = 0; i < reply->location_count; i++) {
            import_rules_locate(&import->rules, &reply->locations[i]);
        }
        if (first && reply->location_count == 1 && reply->next_page_token[0] == '\0') {
            file_reader_default(import->reader, "location_id",
                                reply->locations[0].location_id);
        }
    } while (reply->next_page_token[0] != '\0');
    souk_reply_free(reply);
    return COMMAND_OK;
}

/* The one currency of the catalogue's first page. A shop system's export never names its
 * currency, so it can start a catalogue without one. */
enum command_exit import_find_currency(struct import *import)
{
    const struct souk_sku_list_request request = {.page_size = CLI_PAGE_ROWS};
    struct cli *cli = import->job->cli;
    struct souk_sku_list_reply *reply = NULL;
    char *currency = import->rules.currency;
    bool priced = false;
    if (souk_sku_list(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return import_unanswered(import);
    }
    for (size_t i = 0; i < reply->sku_count; i++) {
        const char *other = reply->skus[i].price.currency;
        if (other[0] != '\0' && !priced) {
            memcpy(currency, other, sizeof import->rules.currency);
            priced = true;
        } else if (other[0] != '\0' && strcmp(other, currency) != 0) {
            currency[0] = '\0';
        }
    }
    if (!priced && !import->vendor) {
        currency[0] = '\0';
    }
    souk_reply_free(reply);
    return COMMAND_OK;
}

enum command_exit import_find_skus(struct import *import)
{
    struct cli *cli = import->job->cli;
    struct souk_sku_list_reply *reply = NULL, *before;
    bool all = import->rules.units_wanted || import->rules.items != NULL;
    unsigned pages = 0;
    do {
        const struct souk_sku_list_request request = {
            .page_size = CLI_PAGE_ROWS,
            .page_token = reply != NULL ? reply->next_page_token : NULL};
        before = reply;
        enum souk_code code =
            souk_sku_list(cli->client, &request, NULL, &reply, &cli->error);
        souk_reply_free(before);
        if (code != SOUK_OK) {
            return import_unanswered(import);
        }
        for (size_t i = 0; i < reply->sku_count; i++) {
            import_catalog_note(&import->rules, &reply->skus[i]);
        }
    } while (reply->next_page_token[0] != '\0' &&
             (all || ++pages < IMPORT_UNIT_PAGES_MAX));
    souk_reply_free(reply);
    return COMMAND_OK;
}

/* Lists `rows` of a paged RPC, and keeps their keys other than 0. */
static enum command_exit import_find_keys(struct import *import, const char *method,
                                          const char *rows,
                                          uint64_t (*key_of)(const json_t *),
                                          struct hash_table *keys)
{
    struct cli_pager pager = {.cli = import->job->cli,
                              .method = method,
                              .request = json_pack("{s:i}", "page_size", CLI_PAGE_ROWS)};
    while (!import->rules.offline && cli_pager_next(&pager)) {
        const json_t *page = json_object_get(pager.response, rows);
        for (size_t i = 0; i < json_array_size(page); i++) {
            uint64_t key = key_of(json_array_get(page, i));
            if (key != 0) {
                hash_table_add(keys, sizeof key, key);
            }
        }
    }
    enum command_exit result =
        pager.result == COMMAND_OK ? COMMAND_OK : import_unanswered(import);
    cli_pager_close(&pager);
    return result;
}

static uint64_t import_lot_sku_key(const json_t *sku)
{
    return field_is(sku, "lot_tracking", "LOT_TRACKING_UNSPECIFIED")
               ? 0
               : import_key(0, field_text(sku, "sku_id"));
}

enum command_exit import_find_lot_skus(struct import *import)
{
    struct cli *cli = import->job->cli;
    uint32_t level = FEATURE_LEVEL_4;
    if (!import->dry_run &&
        !import_feature_level(cli->client, import->job->outage_ms, &level, &cli->error)) {
        return cli_failed(cli);
    }
    if (level < FEATURE_LEVEL_4) {
        return COMMAND_OK;
    }
    return import_find_keys(import, "CatalogService/ListSkus", "skus", import_lot_sku_key,
                            &import->rules.lot_skus);
}

static uint64_t import_delivery_key(const json_t *delivery)
{
    const struct souk_import_row record = {
        .kind = SOUK_IMPORT_DELIVERY,
        .record.delivery = {.sku_id = field_text(delivery, "sku_id"),
                            .location_id = field_text(delivery, "location_id"),
                            .reference = field_text(delivery, "reference")}};
    return import_identity_key(&record);
}

enum command_exit import_find_deliveries(struct import *import)
{
    return import_find_keys(import, "DeliveryService/ListDeliveries", "deliveries",
                            import_delivery_key, &import->deliveries);
}

bool import_find_events(struct import *import)
{
    struct cli *cli = import->job->cli;
    uint32_t level = 0;
    if (import->cancelled > 0 &&
        !import_feature_level(cli->client, import->job->outage_ms, &level, &cli->error)) {
        return false;
    }
    import->stored.cancelling = level >= FEATURE_LEVEL_3;
    uint64_t rows = import->asks + (import->stored.cancelling ? import->cancelled : 0);
    return rows == 0 ||
           import_stored_list(&import->stored, cli->client, rows, &cli->error);
}

enum command_exit import_find_committed(struct import *import)
{
    struct cli *cli = import->job->cli;
    if (import->rules.summed) {
        return cli_usage(
            cli,
            "--net-of-orders needs one row for each level; leave out --repeated sum");
    }
    struct cli_pager pager = {.cli = cli,
                              .method = "StockService/ListStockLevels",
                              .request = json_pack("{s:i}", "page_size", CLI_PAGE_ROWS)};
    while (cli_pager_next(&pager)) {
        const json_t *levels = json_object_get(pager.response, "levels");
        for (size_t i = 0; i < json_array_size(levels); i++) {
            const json_t *level = json_array_get(levels, i);
            if (field_number(level, "committed") > 0) {
                struct import_committed *entry =
                    hash_table_add(&import->rules.committed, sizeof *entry,
                                   import_key(import_key(0, field_text(level, "sku_id")),
                                              field_text(level, "location_id")));
                entry->units = field_number(level, "committed");
            }
        }
    }
    cli_pager_close(&pager);
    return pager.result == COMMAND_FAILED ? cli_failed(cli) : pager.result;
}
