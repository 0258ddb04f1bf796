/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/edge_list.h"

#include <string.h>

#include "server/service/service_state.h"
#include "server/service/token.h"

enum {
    /* A page asks no further shard past this. With that shard's part, whose last item may have
     * 1 MiB, it stays below the 4 MiB that gRPC clients accept by default. */
    LIST_PAGE_BYTES = 5 << 18,
    /* A shard scans in short slices. A page ends after so many without a match. */
    LIST_EMPTY_SLICES_MAX = 64,
};

/* --- The response ---------------------------------------------------------------------- */

char *edge_list_token(const struct edge_list *list, struct reply *reply)
{
    const char *token = token_walk_next(list->edge.service, &list->walk);
    reply->failed = reply->failed || token == NULL;
    return reply_text(reply, slice_from_string(token != NULL ? token : ""));
}

/* Sets a string, a message or a repeated field of them, if the response has that field. */
static void response_set(ProtobufCMessage *response, const char *name, void *value,
                         size_t count)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(response->descriptor, name);
    if (field == NULL) {
        return;
    }
    memcpy((char *)response + field->offset, (const void *)&value, sizeof value);
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        memcpy((char *)response + field->quantifier_offset, &count, sizeof count);
    }
}

void edge_list_reply(struct edge_list *list)
{
    const ProtobufCMessageDescriptor *type = rpc_call_method(list->edge.rpc)->response;
    struct reply reply = {.arena = list->edge.arena};
    ProtobufCMessage *response = reply_alloc(&reply, type->sizeof_message);
    void **items = (void **)reply_alloc(&reply, (list->item_count + 1) * sizeof *items);
    void **stamps = (void **)reply_alloc(&reply, (list->page_count + 1) * sizeof *stamps);
    struct replica_stamp seen[SESSION_TOKEN_SHARDS_MAX];
    unsigned item_count = 0, stamp_count = 0, seen_count = 0;
    for (const struct edge_page *page = list->first; page != NULL && !reply.failed;
         page = page->next) {
        for (uint32_t i = 0; i < page->count && !reply.failed; i++) {
            items[item_count] = list->listing.item(list, &reply, page, i);
            item_count += items[item_count] != NULL;
        }
        /* A shard may have been read in several slices. The last has its newest stamp. */
        if (page->next == NULL || page->next->stamp.shard_id != page->stamp.shard_id) {
            stamps[stamp_count++] = reply_stamp(&reply, &page->stamp);
            if (seen_count < SESSION_TOKEN_SHARDS_MAX) {
                seen[seen_count++] = page->stamp;
            }
        }
    }
    if (!reply.failed) {
        protobuf_c_message_init(type, response);
        response_set(response, type->fields[0].name, (void *)items, item_count);
        response_set(response, "stamps", (void *)stamps, stamp_count);
        response_set(response, "stamp", stamp_count > 0 ? stamps[stamp_count - 1] : NULL,
                     1);
        response_set(response, "next_page_token", edge_list_token(list, &reply), 1);
    }
    if (!reply.failed && list->listing.amend != NULL) {
        list->listing.amend(list, &reply, response);
    }
    if (reply.failed) {
        edge_fail_memory(&list->edge);
        return;
    }
    edge_trailers(&list->edge, seen, seen_count, false);
    rpc_call_reply(list->edge.rpc, response);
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

static void list_answered(struct shard_request *request)
{
    struct edge_list *list = CONTAINER_OF(request, struct edge_list, request);
    const struct inventory_query *query = &list->listing.query;
    struct problem problem;
    enum status status = list_take(list);
    if (status == STATUS_NOT_FOUND && query->locations_known &&
        request->answer.inventory.missing_count > 0) {
        refusal_missing(&problem, "location_id", "location",
                        request->answer.inventory.missing[0], "UpsertLocation");
        edge_fail(&list->edge, &problem);
    } else if (status == STATUS_NOT_FOUND && query->sku_count == 1) {
        refusal_missing(&problem, "sku_id", "SKU", query->sku_ids[0], "UpsertSku");
        edge_fail(&list->edge, &problem);
    } else if (status != STATUS_OK) {
        edge_fail_status(&list->edge, status);
    } else if (edge_check_seen(&list->edge, &request->call.stamp, &problem) !=
               STATUS_OK) {
        edge_fail(&list->edge, &problem);
    } else {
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

struct edge_list *edge_list_new(struct service *service, struct rpc_call *rpc)
{
    return edge_new(service, rpc, sizeof(struct edge_list));
}

void edge_list_start(struct edge_list *list, const struct edge_listing *listing)
{
    struct list_question question = {
        .query = {.list = listing->list, .fingerprint = listing->fingerprint},
        .table = listing->table,
        .only = listing->only,
        .page_token = listing->page_token};
    struct problem problem;
    if (edge_read_options(&list->edge, listing->read, &problem) != STATUS_OK ||
        check_page_size(listing->page_size, &question.page_size, &problem) != STATUS_OK ||
        token_walk_begin(list->edge.service, &list->walk, question, list->edge.arena,
                         &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    list->listing = *listing;
    if (listing->ask == NULL) {
        list->listing.ask = inventory_ask;
        list->listing.take = inventory_take;
    }
    list->bytes_before = list->edge.arena->used_bytes;
    list_ask(list);
}

void edge_list_serve(struct service *service, struct rpc_call *rpc,
                     const struct edge_listing *listing)
{
    struct edge_list *list = edge_list_new(service, rpc);
    if (list != NULL) {
        edge_list_start(list, listing);
    }
}
