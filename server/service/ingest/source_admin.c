/* SPDX-License-Identifier: Apache-2.0 */
/* Every SKU shard has a row of each source, so both calls ask all of them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/souk/internal/v1/source.pb-c.h"
#include "proto/souk/v1/stock.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/replica/command.h"

enum {
    SOURCE_KEY_DIGITS = 32,
};

struct source_admin {
    struct edge edge;
    struct scatter scatter;
    struct pager pager;
    Souk__Internal__V1__SourcePage page;
    struct inventory_command command;
};

static void admin_fail(struct source_admin *admin, enum status status)
{
    /* A node of an earlier release does not know the read. */
    edge_fail_status(&admin->edge,
                     status == STATUS_UNIMPLEMENTED ? STATUS_UPGRADE_PENDING : status);
}

/* --- Listing ------------------------------------------------------------------------------- */

/* The rows of all shards. */
struct source_rows {
    Souk__Internal__V1__ListedSource **rows;
    size_t count;
    uint64_t end_rank; /* where the shortest of the shards' pages ends; 0: none does */
};

/* By source, and for each the row that knows most first. */
static int source_row_order(const void *left, const void *right)
{
    const Souk__Internal__V1__ListedSource *a = *(const void *const *)left;
    const Souk__Internal__V1__ListedSource *b = *(const void *const *)right;
    const uint64_t x[] = {a->id_high, a->id_low, a->epoch, a->through, a->name.len};
    const uint64_t y[] = {b->id_high, b->id_low, b->epoch, b->through, b->name.len};
    for (size_t i = 0; i < sizeof x / sizeof x[0]; i++) {
        if (x[i] != y[i]) {
            return x[i] > y[i] ? -1 : 1;
        }
    }
    return 0;
}

static enum status source_rows_gather(struct scatter *scatter, struct source_rows *out)
{
    struct buffer rows = {0};
    enum status status = STATUS_OK;
    for (unsigned p = 0; p < scatter->part_count && status == STATUS_OK; p++) {
        const struct shard_request *call = scatter->parts[p];
        status = call->status;
        if (status == STATUS_OK) {
            const Souk__Internal__V1__SourcePage *page = call->response;
            buffer_append(&rows, page->sources, page->n_sources * sizeof(void *));
            if (page->rank != 0 && (out->end_rank == 0 || page->rank < out->end_rank)) {
                out->end_rank = page->rank;
            }
        }
    }
    out->count = rows.size / sizeof(void *);
    if (out->count > 0) {
        out->rows = arena_copy(scatter->arena, rows.data, rows.size);
        qsort(out->rows, out->count, sizeof(void *), source_row_order);
    }
    buffer_close(&rows);
    return status;
}

static Souk__V1__StreamSource *source_reply(struct reply *reply,
                                            const Souk__Internal__V1__ListedSource *row)
{
    struct slice name = slice_of(row->name.data, row->name.len);
    char key[SOURCE_KEY_DIGITS + 1];
    REPLY_BEGIN(reply, source, StreamSource, stream_source);
    snprintf(key, sizeof key, "%016" PRIx64 "%016" PRIx64, row->id_high, row->id_low);
    source->source_id = reply_text(reply, name);
    source->key = reply_string(reply, key);
    source->catalog = hash128(name, INVENTORY_CATALOG_SOURCE_SEED).high == row->id_high;
    source->source_epoch = row->epoch;
    source->last_sequence = row->through;
    source->warehouse =
        reply_text(reply, slice_of(row->warehouse.data, row->warehouse.len));
    source->open_time = reply_time(reply, row->open_ms);
    return source;
}

/* A bound warehouse sees those that count against its quota. */
static bool source_visible(const struct warehouse *warehouse,
                           const Souk__V1__StreamSource *source)
{
    return warehouse == NULL ||
           slice_equal(slice_from_string(source->warehouse), warehouse->name);
}

static void admin_listed(struct scatter *scatter)
{
    struct source_admin *admin = CONTAINER_OF(scatter, struct source_admin, scatter);
    struct source_rows all = {0};
    enum status status = source_rows_gather(scatter, &all);
    if (status != STATUS_OK) {
        admin_fail(admin, status);
        return;
    }
    for (size_t i = 0; i < all.count; i++) {
        const Souk__Internal__V1__ListedSource *row = all.rows[i];
        bool repeated = i > 0 && all.rows[i - 1]->id_high == row->id_high &&
                        all.rows[i - 1]->id_low == row->id_low;
        if (repeated || (all.end_rank != 0 && map_rank(row->id_low) >= all.end_rank)) {
            continue;
        }
        Souk__V1__StreamSource *source = source_reply(&admin->pager.reply, row);
        if (source != NULL && source_visible(warehouse_of(admin->edge.rpc), source)) {
            pager_add(&admin->pager, source);
        }
    }
    if (all.end_rank != 0) {
        pager_continue_numbers(&admin->pager, &all.end_rank, 1);
    }
    pager_reply(&admin->pager);
}

static enum status admin_fill_list(struct shard_request *part, void *user)
{
    const struct source_admin *admin = user;
    SHARD_QUERY(part, SOURCES, &admin->page);
    return STATUS_OK;
}

RPC_INTAKE(ListStreamSources, source_admin, admin)
{
    scatter_init(&admin->scatter, edge);
    souk__internal__v1__source_page__init(&admin->page);
    TRY(pager_open(&admin->pager, edge, PAGE_LIST_SOURCES, 0, request->page_token,
                   problem));
    (void)pager_read_numbers(&admin->pager, &admin->page.rank, 1);
    (void)scatter_all(&admin->scatter, SHARD_MAP_SKU, admin_fill_list, admin);
    scatter_run(&admin->scatter, admin_listed);
    return STATUS_OK;
}

/* --- Deleting ------------------------------------------------------------------------------ */

static void admin_deleted(struct scatter *scatter)
{
    struct source_admin *admin = CONTAINER_OF(scatter, struct source_admin, scatter);
    Souk__V1__DeleteStreamSourceResponse response =
        SOUK__V1__DELETE_STREAM_SOURCE_RESPONSE__INIT;
    bool found = false;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        enum status status = call->status;
        if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
            admin_fail(admin, status);
            return;
        }
        found = found || status == STATUS_OK;
    }
    if (!found) {
        EDGE_FAIL(
            &admin->edge, STATUS_NOT_FOUND, "source_id",
            "there is no such source; stock and catalogue streams have separate ones");
        return;
    }
    edge_reply(&admin->edge, NULL, &response.base);
}

static enum status admin_take_source(const Souk__V1__DeleteStreamSourceRequest *request,
                                     struct hash128 *out_id, struct problem *problem)
{
    char half[SOURCE_KEY_DIGITS / 2 + 1] = "";
    struct slice name;
    if (request->key[0] == '\0') {
        TRY(check_plain_id("source_id", request->source_id, &name, problem));
        *out_id = hash128(name, request->catalog ? INVENTORY_CATALOG_SOURCE_SEED : 0);
        return STATUS_OK;
    }
    REJECT_IF(request->source_id[0] != '\0' || request->catalog ||
                  strlen(request->key) != SOURCE_KEY_DIGITS ||
                  strspn(request->key, "0123456789abcdef") != SOURCE_KEY_DIGITS,
              "key",
              "must be the 32 hexadecimal digits that the list of sources shows, with "
              "nothing else to name the source");
    memcpy(half, request->key, sizeof half - 1);
    out_id->high = strtoull(half, NULL, 16);
    out_id->low = strtoull(request->key + sizeof half - 1, NULL, 16);
    return STATUS_OK;
}

static enum status admin_fill_delete(struct shard_request *part, void *user)
{
    const struct source_admin *admin = user;
    return command_encode_sku(&admin->command, part->arena,
                              shard_request_commands(part, 1));
}

RPC_INTAKE(DeleteStreamSource, source_admin, admin)
{
    scatter_init(&admin->scatter, edge);
    TRY(admin_take_source(request, &admin->command.source_delete.id, problem));
    admin->command.kind = INVENTORY_SOURCE_DELETE;
    (void)scatter_all(&admin->scatter, SHARD_MAP_SKU, admin_fill_delete, admin);
    scatter_run(&admin->scatter, admin_deleted);
    return STATUS_OK;
}
