/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/edge_list.h"

#include <string.h>

#include "proto/pack/pack.h"
#include "server/service/service_state.h"
#include "server/service/token.h"
#include "shard/base/encode.h"

enum {
    PAGER_PACKED_BYTES = 2 << 20, /* a page ends after the large item that passes it */
    /* A page asks no further shard past this. With that shard's part, whose last item may have
     * 1 MiB, it stays below the 4 MiB that gRPC clients accept by default. */
    LIST_PAGE_BYTES = 5 << 18,
    /* A shard scans in short slices. A page ends after so many without a match. */
    LIST_EMPTY_SLICES_MAX = 64,
};

/* --- The pager ------------------------------------------------------------------------- */

enum status pager_open(struct pager *pager, struct edge *edge, uint32_t list,
                       uint64_t fingerprint, const char *token, struct problem *problem)
{
    *pager = (struct pager){.edge = edge,
                            .query = {list, fingerprint, edge->service->map->hash_seed},
                            .resumed = token[0] != '\0',
                            .reply.arena = edge->arena};
    if (!pager->resumed) {
        return STATUS_OK;
    }
    TRY(token_open_text(edge->service, TOKEN_PAGE, &token, edge->arena, problem));
    return page_token_read(&pager->query, token, edge->arena, &pager->cursor, problem);
}

void pager_add(struct pager *pager, void *item)
{
    if (item != NULL && pager->count == pager->capacity) {
        const size_t capacity = 2 * (pager->count + 1);
        void **items = (void **)reply_alloc(&pager->reply, capacity * sizeof *items);
        if (items == NULL) {
            return;
        }
        for (size_t i = 0; i < pager->count; i++) {
            items[i] = pager->items[i];
        }
        pager->items = items;
        pager->capacity = capacity;
    }
    if (item != NULL) {
        pager->items[pager->count++] = item;
    }
}

bool pager_add_large(struct pager *pager, void *message)
{
    pager_add(pager, message);
    if (pager->reply.failed) {
        return false;
    }
    pager->packed_bytes += pack_size(message);
    return pager->packed_bytes < PAGER_PACKED_BYTES;
}

void pager_continue(struct pager *pager, struct slice cursor)
{
    struct arena *arena = pager->reply.arena;
    pager->next_token =
        token_sign_text(pager->edge->service, TOKEN_PAGE,
                        page_token_make(&pager->query, cursor, arena), arena);
    pager->reply.failed |= pager->next_token == NULL;
}

bool pager_read_numbers(const struct pager *pager, uint64_t *numbers, size_t count)
{
    const bool fits = pager->cursor.size == count * sizeof *numbers;
    for (size_t i = 0; fits && i < count; i++) {
        numbers[i] = load_be64(pager->cursor.data + i * sizeof *numbers);
    }
    return fits;
}

void pager_continue_numbers(struct pager *pager, const uint64_t *numbers, size_t count)
{
    struct buffer cursor = {0};
    for (size_t i = 0; i < count; i++) {
        encode_be64(&cursor, numbers[i]);
    }
    pager_continue(pager, buffer_slice(&cursor));
    buffer_close(&cursor);
}

void *pager_response(struct pager *pager)
{
    ProtobufCMessage *response = edge_response(pager->edge, &pager->reply);
    if (pager->reply.failed) {
        edge_fail_memory(pager->edge);
        return NULL;
    }
    edge_response_set(response, response->descriptor->fields[0].name,
                      (void *)pager->items, pager->count);
    if (pager->next_token != NULL) {
        edge_response_set(response, "next_page_token", pager->next_token, 1);
    }
    return response;
}

void pager_reply(struct pager *pager)
{
    const ProtobufCMessage *response = pager_response(pager);
    if (response != NULL) {
        edge_reply(pager->edge, NULL, response);
    }
}

/* --- The response ---------------------------------------------------------------------- */

char *edge_list_token(const struct edge_list *list, struct reply *reply)
{
    const char *token = token_sign_text(list->edge.service, TOKEN_PAGE,
                                        list_walk_token(&list->walk), list->walk.arena);
    reply->failed = reply->failed || token == NULL;
    return reply_string(reply, token != NULL ? token : "");
}

void edge_list_reply(struct edge_list *list)
{
    struct pager pager = {.edge = &list->edge, .reply.arena = list->edge.arena};
    struct reply *reply = &pager.reply;
    void **stamps = (void **)reply_alloc(reply, (list->page_count + 1) * sizeof *stamps);
    struct replica_stamp seen[SESSION_TOKEN_SHARDS_MAX];
    unsigned stamp_count = 0, seen_count = 0;
    for (const struct edge_page *page = list->first; page != NULL && !reply->failed;
         page = page->next) {
        for (uint32_t i = 0; i < page->count && !reply->failed; i++) {
            pager_add(&pager, list->listing.item(list, reply, page, i));
        }
        /* A shard may have been read in several slices. The last has its newest stamp. */
        if (page->next == NULL || page->next->stamp.shard_id != page->stamp.shard_id) {
            stamps[stamp_count++] = reply_stamp(reply, &page->stamp);
            if (seen_count < SESSION_TOKEN_SHARDS_MAX) {
                seen[seen_count++] = page->stamp;
            }
        }
    }
    pager.next_token = edge_list_token(list, reply);
    ProtobufCMessage *response = pager_response(&pager);
    if (response == NULL) {
        return;
    }
    edge_response_set(response, "stamps", (void *)stamps, stamp_count);
    edge_response_set(response, "stamp", stamp_count > 0 ? stamps[stamp_count - 1] : NULL,
                      1);
    if (list->listing.amend != NULL) {
        list->listing.amend(list, reply, response);
    }
    edge_reply_stamped(&list->edge, reply, response, seen, seen_count, false);
}

static void list_finish(void *user)
{
    struct edge_list *list = user;
    (list->listing.finish != NULL ? list->listing.finish : edge_list_reply)(list);
}

/* --- Inventory lists ------------------------------------------------------------------- */

static enum status inventory_ask(struct edge_list *list, const struct list_ask *ask,
                                 struct replica_query *out_query)
{
    out_query->kind = REPLICA_QUERY_INVENTORY;
    out_query->inventory = list->listing.query;
    out_query->inventory.page_size = ask->page_size;
    out_query->inventory.page_token = ask->page_token;
    return STATUS_OK;
}

static enum status inventory_take(struct edge_list *list, struct edge_page *page)
{
    memcpy(&page->count,
           (const char *)&page->answer.inventory + list->listing.count_offset,
           sizeof page->count);
    page->next_token = page->answer.inventory.next_page_token;
    return STATUS_OK;
}

/* --- The walk -------------------------------------------------------------------------- */

static void list_ask(struct edge_list *list);

static enum status list_take(struct edge_list *list)
{
    struct edge_page page = {.stamp = list->request.call.stamp,
                             .answer = list->request.answer};
    TRY(list->request.status);
    TRY(list->listing.take(list, &page));
    if (page.count == 0 && page.next_token.size > 0 &&
        (list->listing.query.kind == INVENTORY_QUERY_MOVEMENTS ||
         list->listing.query.kind == INVENTORY_QUERY_SKU_LIST ||
         list->listing.query.kind == INVENTORY_QUERY_ORDER_SEARCH) &&
        ++list->empty_slices < LIST_EMPTY_SLICES_MAX) {
        list->walk.inner = page.next_token;
        return STATUS_OK;
    }
    struct edge_page *kept = arena_copy(list->edge.arena, &page, sizeof page);
    if (kept == NULL) {
        return STATUS_TOO_LARGE;
    }
    *(list->last != NULL ? &list->last->next : &list->first) = kept;
    list->last = kept;
    list->page_count++;
    list->item_count += page.count;
    list_walk_answered(&list->walk, page.count, page.next_token);
    return STATUS_OK;
}

bool edge_list_failed(struct edge_list *list, const struct shard_request *request,
                      enum status status)
{
    const struct inventory_query *query = &list->listing.query;
    struct problem problem;
    if (status == STATUS_NOT_FOUND && query->locations_known &&
        request->answer.inventory.missing_count > 0) {
        edge_fail_not_found(&list->edge, "location_id", "location",
                            request->answer.inventory.missing[0], "UpsertLocation");
    } else if (status == STATUS_NOT_FOUND && query->sku_count == 1) {
        edge_fail_not_found(&list->edge, "sku_id", "SKU", query->sku_ids[0], "UpsertSku");
    } else if (status != STATUS_OK) {
        edge_fail_status(&list->edge, status);
    } else if (edge_check_seen(&list->edge, &request->call.stamp, &problem) !=
               STATUS_OK) {
        edge_fail(&list->edge, &problem);
    } else {
        return false;
    }
    return true;
}

static void list_answered(struct shard_request *request)
{
    struct edge_list *list = CONTAINER_OF(request, struct edge_list, request);
    if (!edge_list_failed(list, request, list_take(list))) {
        list_ask(list);
    }
}

static void list_ask(struct edge_list *list)
{
    struct shard_request *request = &list->request;
    size_t bytes = list->edge.arena->used_bytes - list->bytes_before;
    struct list_ask ask;
    if (!list_walk_next(&list->walk, &ask) ||
        (list->listing.one_shard && list->page_count > 0) ||
        (list->item_count > 0 && bytes > LIST_PAGE_BYTES)) {
        edge_continue(&list->edge, list->listing.costly || bytes > EDGE_ON_LOOP_BYTES_MAX,
                      list_finish, list);
        return;
    }
    /* By id, since the walk follows the call's map. After a split the call runs again. */
    shard_request_init(request, &list->edge, to_shard(ask.range->shard_id));
    request->status = list->listing.ask(list, &ask, &request->query);
    shard_request_send(request, list_answered);
}

enum status edge_list_start(struct edge_list *list, const struct edge_listing *listing,
                            struct problem *problem)
{
    const struct service *service = list->edge.service;
    struct list_question question = {.query = {.list = listing->list,
                                               .fingerprint = listing->fingerprint,
                                               .secret = service->map->hash_seed},
                                     .table = listing->table,
                                     .only = listing->only,
                                     .page_token = listing->page_token};
    TRY(edge_read_options(&list->edge, listing->read, problem));
    TRY(check_page_size(listing->page_size, &question.page_size, problem));
    TRY(token_open_text(service, TOKEN_PAGE, &question.page_token, list->edge.arena,
                        problem));
    TRY(list_walk_begin(&list->walk, service->map, &question, list->edge.arena, problem));
    list->listing = *listing;
    if (listing->ask == NULL) {
        list->listing.ask = inventory_ask;
        list->listing.take = inventory_take;
    }
    list->bytes_before = list->edge.arena->used_bytes;
    list_ask(list);
    return STATUS_OK;
}
