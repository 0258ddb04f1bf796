/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/price/redemption_read.h"

#include <stdlib.h>
#include <string.h>

#include "server/service/convert/reply_price.h"
#include "server/service/service_state.h"

static int read_compare(const void *a, const void *b)
{
    return redemption_id_compare(&((const struct redemption *)a)->id,
                                 &((const struct redemption *)b)->id);
}

/* The merged page ends no later than the page of any shard that has more. */
static enum status read_merge(struct redemption_read *read)
{
    struct scatter *scatter = &read->scatter;
    struct redemption_page *page = &read->page;
    struct redemption_id end = {0};
    size_t room = (size_t)scatter->part_count * read->query.count + 1, count = 0;
    page->found = arena_alloc(scatter->arena, room * sizeof *page->found);
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *call = scatter->parts[p];
        struct redemption_page part;
        TRY(call->status);
        TRY(QUERY_UNPACK(REDEMPTIONS, call->answer.response, scatter->arena, &part));
        if (part.count > read->query.count) {
            return STATUS_CHECKSUM;
        }
        memcpy(page->found + count, part.found, part.count * sizeof *part.found);
        count += part.count;
        if (part.more &&
            redemption_id_compare(&part.found[part.count - 1].id, &end) < 0) {
            end = part.found[part.count - 1].id;
        }
        page->more = page->more || part.more;
        page->total_uses += call->user == read->asking ? part.total_uses : 0;
        page->total_units += call->user == read->asking ? part.total_units : 0;
    }
    qsort(page->found, count, sizeof *page->found, read_compare);
    for (size_t bytes = 0; page->count < count && page->count < read->query.count &&
                           bytes < REDEMPTION_PAGE_BYTES &&
                           redemption_id_compare(&page->found[page->count].id, &end) <= 0;
         page->count++) {
        bytes += page->found[page->count].prices.size;
    }
    page->more = page->more || page->count < count;
    return STATUS_OK;
}

static void read_got_pages(struct scatter *scatter)
{
    struct redemption_read *read = CONTAINER_OF(scatter, struct redemption_read, scatter);
    read->status = read_merge(read);
    read->done(read);
}

static enum status read_fill(struct shard_request *part, void *user)
{
    const struct redemption_asking *asking = user;
    struct redemption_query query = asking->read->query;
    query.buyer = asking->buyer;
    part->user = user;
    part->fresh = (struct call_freshness){0};
    return QUERY_PACK(REDEMPTIONS, part->arena, &part->query, &query);
}

void redemption_read_start(struct redemption_read *read,
                           void (*done)(struct redemption_read *read))
{
    struct scatter *scatter = &read->scatter;
    read->done = done;
    read->page = (struct redemption_page){0};
    for (uint32_t i = 0; i <= read->keys.merged_count; i++) {
        struct redemption_asking *asking = &read->asking[i];
        *asking = (struct redemption_asking){read, i == 0 ? read->query.buyer
                                                          : read->keys.merged[i - 1]};
        (void)scatter_all(scatter, SHARD_MAP_SKU, read_fill, asking);
    }
    scatter_run(scatter, read_got_pages);
}

Souk__V1__Redemption *redemption_reply(struct reply *reply,
                                       const struct redemption *found,
                                       struct slice customer_id)
{
    struct price_reader reader;
    struct price_item item = {0};
    REPLY_BEGIN(reply, message, Redemption, redemption);
    prices_open(&reader, found->prices);
    (void)prices_next_of(&reader, PRICE_USE, &item);
    message->promotion = reply_text(reply, item.promotion);
    message->hold_id = reply_hold_id(reply, found->id.hold_id);
    message->reference = reply_text(reply, found->reference);
    message->customer_id = reply_text(reply, customer_id);
    message->customer_erased = buyer_known(reader.buyer) && customer_id.size == 0;
    message->state = (Souk__V1__HoldState)found->state;
    message->given_back = found->given_back;
    const struct reply_prices uses = reply_uses(reply, found->prices);
    message->prices = uses.lines;
    message->n_prices = uses.count;
    message->code = reply_text(reply, item.code);
    message->create_time = reply_time(reply, found->id.create_ms);
    return message;
}
