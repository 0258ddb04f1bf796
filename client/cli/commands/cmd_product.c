/* SPDX-License-Identifier: Apache-2.0 */
/* souk product. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    PRODUCT_AXES_MAX = 16,
    PRODUCT_VALUES_MAX = 1000, /* of all axes */
    PRODUCT_MASK_MAX = 6,
};

enum command_exit cli_product_get(struct cli *cli)
{
    struct souk_product_get_request request = {.product_id = cli_argument(cli, 0)};
    struct souk_product_get_reply *reply = NULL;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_product_get(cli->client, &request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    output_object(&cli->output, output_product(&reply->product));
    souk_reply_free(reply);
    return COMMAND_OK;
}

static bool product_collect(struct cli *cli, int64_t limit, json_t *rows)
{
    char token[1024] = "";
    do {
        struct souk_product_list_request request = {.page_token = token};
        struct souk_product_list_reply *reply = NULL;
        int64_t left = limit - (int64_t)json_array_size(rows);
        request.page_size = left < CLI_PAGE_ROWS ? (int32_t)left : CLI_PAGE_ROWS;
        if (souk_product_list(cli->client, &request, NULL, &reply, &cli->error) !=
            SOUK_OK) {
            return false;
        }
        for (size_t i = 0; i < reply->product_count; i++) {
            json_array_append_new(rows, output_product(&reply->products[i]));
        }
        snprintf(token, sizeof token, "%s", reply->next_page_token);
        souk_reply_free(reply);
    } while (token[0] != '\0' && (int64_t)json_array_size(rows) < limit);
    return true;
}

enum command_exit cli_product_list(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"PRODUCT", "product_id", false}, {"NAME", "name", false},
        {"BRAND", "brand", false},        {"CATEGORY", "category_path", false},
        {"AXES", "axes", false},          {NULL, NULL, false},
    };
    int64_t limit = INT64_MAX;
    json_t *rows;
    if (!cli_option_number(cli, "limit", 1, INT64_MAX, &limit) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    rows = json_array();
    if (!product_collect(cli, limit, rows)) {
        json_decref(rows);
        return cli_failed(cli);
    }
    output_rows(&cli->output, "products", columns, rows, NULL);
    return COMMAND_OK;
}

/* AXIS=VALUE,... behind the first argument. */
struct product_axes {
    struct souk_option_axis list[PRODUCT_AXES_MAX];
    const char *values[PRODUCT_VALUES_MAX];
    char *copies[PRODUCT_AXES_MAX];
    size_t count;
};

/* False: said what is wrong. To be freed in any case. */
static bool product_axes_read(struct cli *cli, struct product_axes *axes)
{
    size_t used = 0;
    axes->count = cli->line.argument_count - 1;
    for (size_t i = 0; i < axes->count; i++) {
        char *copy = memory_string(cli_argument(cli, i + 1));
        char *equals = strchr(copy, '=');
        size_t values = 0;
        axes->copies[i] = copy;
        if (equals != NULL) {
            *equals = '\0';
        }
        if (equals == NULL || copy[0] == '\0' ||
            !text_split(equals + 1, axes->values + used, PRODUCT_VALUES_MAX - used,
                        &values)) {
            axes->count = i + 1;
            cli_usage(cli, "an axis is NAME=VALUE,VALUE..., not '%s'",
                      cli_argument(cli, i + 1));
            return false;
        }
        axes->list[i] = (struct souk_option_axis){copy, axes->values + used, values};
        used += values;
    }
    return true;
}

static void product_axes_free(struct product_axes *axes)
{
    for (size_t i = 0; i < axes->count; i++) {
        free(axes->copies[i]);
    }
    free(axes);
}

/* The id is always named: no mask at all would mean all fields. */
static size_t product_mask(const struct cli *cli, const char *mask[PRODUCT_MASK_MAX])
{
    static const char *const fields[][2] = {
        {"name", "name"}, {"brand", "brand"}, {"category", "category_path"}};
    size_t count = 0;
    mask[count++] = "product_id";
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (cli_switch(cli, fields[i][0])) {
            mask[count++] = fields[i][1];
        }
    }
    if (cli->line.argument_count > 1) {
        mask[count++] = "axes";
    }
    return count;
}

static enum command_exit product_put(struct cli *cli,
                                     const struct souk_product_upsert_request *request)
{
    struct souk_product_upsert_reply *reply = NULL;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_product_upsert(cli->client, request, NULL, &reply, &cli->error) != SOUK_OK) {
        return cli_failed(cli);
    }
    output_object(&cli->output, output_product(&reply->product));
    souk_reply_free(reply);
    return COMMAND_OK;
}

enum command_exit cli_product_put(struct cli *cli)
{
    const char *mask[PRODUCT_MASK_MAX], *path[CLI_CATEGORY_MAX];
    struct product_axes *axes = memory_zalloc(sizeof *axes);
    struct souk_product_upsert_request request = {
        .request_id = cli_option(cli, "request-id"),
        .request_time_ms = cli->request_time_ms,
        .update_mask = mask,
        .update_mask_count = product_mask(cli, mask),
        .product = {.product_id = cli_argument(cli, 0),
                    .name = cli_option(cli, "name"),
                    .brand = cli_option(cli, "brand"),
                    .etag = cli_option(cli, "etag"),
                    .category_path = path,
                    .axes = axes->list}};
    char *category = NULL;
    enum command_exit result = COMMAND_USAGE;
    if (product_axes_read(cli, axes)) {
        request.product.axis_count = axes->count;
        if (cli_switch(cli, "category")) {
            category = memory_string(cli_option(cli, "category"));
            request.product.category_count = cli_category_path(category, path);
        }
        result = product_put(cli, &request);
    }
    free(category);
    product_axes_free(axes);
    return result;
}

enum command_exit cli_product_delete(struct cli *cli)
{
    struct souk_product_delete_request request = {.request_id =
                                                      cli_option(cli, "request-id"),
                                                  .request_time_ms = cli->request_time_ms,
                                                  .product_id = cli_argument(cli, 0),
                                                  .etag = cli_option(cli, "etag")};
    struct souk_product_delete_reply *reply = NULL;
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (souk_product_delete(cli->client, &request, NULL, &reply, &cli->error) !=
        SOUK_OK) {
        return cli_failed(cli);
    }
    souk_reply_free(reply);
    output_object(&cli->output, json_pack("{s:s}", "deleted", request.product_id));
    return COMMAND_OK;
}
