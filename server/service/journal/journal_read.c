/* SPDX-License-Identifier: Apache-2.0 */
/* ReadJournal reads a page from one shard. It then adds the buyers of orders, which only customer shards know. */
#include "proto/mapping/mapping.h"
#include "proto/souk/v1/backup.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/reply.h"
#include "server/service/journal/journal_buyer.h"
#include "shard/base/journal_page.h"
#include "shard/inventory/order_restate.h"
#include "shard/query/orders.h"
#include "shard/replica/command.h"

struct journal_read {
    struct edge edge;
    struct scatter scatter;
    const Souk__V1__JournalPosition *from;
    int64_t start_ms;
    bool renewed;
    struct journal_page page;
    uint64_t applied_index;
    struct order_places holds; /* one for each change */
};

static void read_ask(struct journal_read *read);

static void read_reply(struct journal_read *read)
{
    Souk__V1__ReadJournalResponse response = SOUK__V1__READ_JOURNAL_RESPONSE__INIT;
    Souk__V1__JournalPosition next = *read->from, rest = *read->from;
    struct reply reply = {.arena = read->scatter.arena};
    const struct journal_page *page = &read->page;
    next.last_hash = page->last_hash;
    next.log_index = page->next_index != 0 ? page->next_index : read->applied_index + 1;
    next.log_sub = page->next_sub;
    rest.first_hash = page->last_hash + 1;
    response.next = &next;
    response.rest = page->last_hash < rest.last_hash ? &rest : NULL;
    if (page->next_index == 0 || page->waiting_ms != 0) {
        response.complete_time =
            reply_time(&reply, page->waiting_ms != 0 && page->waiting_ms < read->start_ms
                                   ? page->waiting_ms
                                   : read->start_ms);
    }
    REPLY_ROOM(&reply, response.sku_ids, page->sku_count);
    for (uint32_t i = 0; i < page->sku_count; i++) {
        response.sku_ids[response.n_sku_ids++] = reply_text(&reply, page->sku_ids[i]);
    }
    for (uint32_t i = 0; i < page->change_count; i++) {
        struct journal_change *change = &page->changes[i];
        response.changes += change->kind != JOURNAL_SOURCE;
        if (page->feed == JOURNAL_PRIVACY && change->body.size > 0) {
            uint8_t *id = arena_copy(reply.arena, change->body.data, change->body.size);
            service_seal(read->edge.service, change->id.low, id, change->body.size);
            change->body.data = id;
        }
    }
    if (page->change_count > 0) {
        const struct journal_page stored = {.feed = page->feed,
                                            .changes = page->changes,
                                            .change_count = page->change_count};
        response.page = mapping_bytes(journal_page_pack(&stored, reply.arena));
    }
    edge_reply(&read->edge, &reply, &response.base);
}

static enum status read_add_buyer(struct journal_read *read,
                                  const struct order_buyer *found)
{
    struct arena *arena = read->scatter.arena;
    struct order_statement statement;
    if (found->index >= read->page.change_count || found->sealed_id.size == 0 ||
        read->page.changes[found->index].kind != JOURNAL_ORDER) {
        return STATUS_OK;
    }
    struct slice *body = &read->page.changes[found->index].body;
    TRY(order_journal_decode(*body, arena, &statement));
    uint8_t *id = arena_copy(arena, found->sealed_id.data, found->sealed_id.size);
    service_seal(read->edge.service, found->actor.high, id, found->sealed_id.size);
    const struct sale_buyer buyer = {
        .actor = service_pseudonym(read->edge.service, (enum service_actor)id[0],
                                   slice_of(id + 1, found->sealed_id.size - 1)),
        .sealed_id = found->sealed_id,
        .profile_id = found->profile_id};
    struct buffer bytes = {0};
    sale_buyer_encode(&bytes, &buyer);
    statement.buyer =
        journal_buyer_seal(read->edge.service, &read->page.changes[found->index],
                           buffer_slice(&bytes), arena);
    *body = order_statement_pack(&statement, arena);
    buffer_close(&bytes);
    return STATUS_OK;
}

static void read_got_buyers(struct scatter *scatter)
{
    struct journal_read *read = CONTAINER_OF(scatter, struct journal_read, scatter);
    enum status status = scatter_status(scatter);
    for (unsigned p = 0; status == STATUS_OK && p < scatter->part_count; p++) {
        const struct order_buyers *found = scatter->parts[p]->response;
        for (uint32_t i = 0; status == STATUS_OK && i < found->count; i++) {
            status = read_add_buyer(read, &found->buyers[i]);
        }
    }
    if (!edge_failed(&read->edge, status)) {
        read_reply(read);
    }
}

static enum status read_fill_buyers(struct shard_request *part, void *holds)
{
    SHARD_QUERY(part, ORDER_BUYERS, holds);
    return STATUS_OK;
}

static void read_ask_buyers(struct journal_read *read)
{
    struct order_place *places =
        arena_zalloc(read->scatter.arena, read->page.change_count * sizeof *places);
    for (uint32_t i = 0; i < read->page.change_count; i++) {
        places[i].hold_id = read->page.changes[i].id;
    }
    read->holds = (struct order_places){places, read->page.change_count};
    (void)scatter_all(&read->scatter, SHARD_MAP_CUSTOMER, read_fill_buyers, &read->holds);
    scatter_run(&read->scatter, read_got_buyers);
}

static void read_renewed(struct scatter *scatter)
{
    struct journal_read *read = CONTAINER_OF(scatter, struct journal_read, scatter);
    if (!edge_failed(&read->edge, scatter_status(scatter))) {
        read_ask(read);
    }
}

static void read_renew(struct journal_read *read)
{
    const uint64_t key = read->from->first_hash;
    const struct customer_command command = {
        .kind = CUSTOMER_PERSONA,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .anchor = key,
                     .request_id = {service_nonce(), service_nonce()},
                     .request_ms = read->start_ms},
        .persona = {.op = PERSONA_FEED_RENEW, .actor.high = key}};
    struct shard_request *part =
        scatter_add(&read->scatter, to_key(SHARD_MAP_CUSTOMER, key));
    part->status =
        command_encode_customer(&command, part->arena, shard_request_commands(part, 1));
    read->renewed = true;
    scatter_run(&read->scatter, read_renewed);
}

static void read_got_page(struct scatter *scatter)
{
    struct journal_read *read = CONTAINER_OF(scatter, struct journal_read, scatter);
    const struct shard_request *part = scatter->parts[0];
    if (edge_failed(&read->edge, part->status) ||
        edge_failed(&read->edge,
                    journal_page_decode(*(const struct slice *)part->response,
                                        scatter->arena, &read->page))) {
        return;
    }
    read->applied_index = part->call.stamp.log_index;
    if (read->from->log_index > read->applied_index + 1) {
        EDGE_FAIL(&read->edge, STATUS_BAD_TOKEN, "position",
                  "position: is ahead of this cluster; begin a new journal");
    } else if (read->page.needs_renewal && !read->renewed) {
        read_renew(read);
    } else if (read->page.feed == JOURNAL_ORDERS && read->page.change_count > 0) {
        read_ask_buyers(read);
    } else {
        read_reply(read);
    }
}

static void read_ask(struct journal_read *read)
{
    const struct journal_page asked = {.feed = (enum journal_feed)read->from->feed,
                                       .next_index = read->from->log_index,
                                       .next_sub = read->from->log_sub};
    const struct slice bytes = journal_page_pack(&asked, read->scatter.arena);
    if (asked.feed == JOURNAL_PRIVACY) {
        SHARD_QUERY(scatter_add(&read->scatter,
                                to_key(SHARD_MAP_CUSTOMER, read->from->first_hash)),
                    PRIVACY_JOURNAL, &bytes);
    } else {
        SHARD_QUERY(
            scatter_add(&read->scatter, to_key(SHARD_MAP_SKU, read->from->first_hash)),
            SKU_JOURNAL, &bytes);
    }
    scatter_run(&read->scatter, read_got_page);
}

RPC_INTAKE(ReadJournal, journal_read, read)
{
    const Souk__V1__JournalPosition *from = request->position;
    REJECT_IF(from == NULL || (int)from->feed < JOURNAL_PRIVACY ||
                  (int)from->feed > JOURNAL_STOCK,
              "position.feed", "is required");
    REJECT_IF(from->last_hash < from->first_hash, "position.last_hash",
              "must not be below first_hash");
    read->from = from;
    read->start_ms = service_now().wall_ms;
    scatter_init(&read->scatter, edge);
    read_ask(read);
    return STATUS_OK;
}
