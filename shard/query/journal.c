/* SPDX-License-Identifier: Apache-2.0 */
/* Pages of the journal between backups. A request and its response are both a packed journal_page. */
#include "shard/inventory/journal.h"

#include "shard/customer/privacy_feed.h"
#include "shard/query/serve.h"

static enum status journal_serve(struct query_context *context, bool customers,
                                 struct slice request, struct slice *response)
{
    struct arena *scratch = context->scratch;
    struct journal_page asked;
    TRY(journal_page_decode(request, scratch, &asked));
    struct journal_page page = {
        .feed = asked.feed, .next_index = asked.next_index, .next_sub = asked.next_sub};
    if (customers) {
        TRY(privacy_feed_read(context->customers, context->now_ms, scratch, &page));
    } else if (page.feed == JOURNAL_ORDERS) {
        TRY(order_journal_read(context->inventory, scratch, &page));
    } else {
        TRY(stock_journal_read(context->inventory, scratch, &page));
    }
    *response = arena_slice(context->result.arena, journal_page_pack(&page, scratch));
    return response->size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status serve_sku_journal(struct query_context *context, const struct slice *request,
                              struct slice *response)
{
    return journal_serve(context, false, *request, response);
}

enum status serve_privacy_journal(struct query_context *context,
                                  const struct slice *request, struct slice *response)
{
    return journal_serve(context, true, *request, response);
}
