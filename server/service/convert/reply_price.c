/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply_price.h"

Souk__V1__ItemPrice *reply_price(struct reply *reply, const struct price_item *item)
{
    Souk__V1__ItemPrice *message = reply_alloc(reply, sizeof *message);
    if (message != NULL) {
        souk__v1__item_price__init(message);
        message->sku_id = reply_text(reply, item->sku_id);
        message->quantity = item->quantity;
        message->list_price = reply_money(reply, &item->list);
        message->offered_price = reply_money(reply, &item->offered);
        message->promotion = reply_text(reply, item->promotion);
        message->personalized = item->personalized;
    }
    return message;
}

Souk__V1__ItemPrice **reply_prices(struct reply *reply, struct slice prices,
                                   size_t *out_count)
{
    struct price_reader reader;
    struct price_item item;
    size_t count = 0;
    *out_count = 0;
    if (prices.size == 0) {
        return NULL;
    }
    for (prices_open(&reader, prices); prices_next(&reader, &item);) {
        count++;
    }
    Souk__V1__ItemPrice **messages = reply_alloc(reply, (count + 1) * sizeof(void *));
    for (prices_open(&reader, prices); !reply->failed && prices_next(&reader, &item);) {
        messages[(*out_count)++] = reply_price(reply, &item);
    }
    return messages;
}
