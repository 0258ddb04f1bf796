/* SPDX-License-Identifier: Apache-2.0 */
/* Which sampled offers count in a shopper's price history. In doubt they do, so that the prior price errs low. */
#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/inventory/price_book.h"

enum {
    AUDIENCE_NAME_BYTES = 1 + 4 * (1 + AUDIENCE_FIELDS),
};

uint32_t price_audience_tag(struct slice text)
{
    return text.size > 0 ? (uint32_t)hash64(text, 0) | 1 : 0;
}

struct slice price_audience_name(struct price_audience audience, struct arena *arena)
{
    uint8_t name[AUDIENCE_NAME_BYTES] = {audience.conditional ? 2 : 1};
    store_le32(name + 1, audience.series);
    for (size_t i = 0; i < AUDIENCE_FIELDS; i++) {
        store_le32(name + 5 + 4 * i, audience.tags[i]);
    }
    return arena_slice(arena, slice_of(name, sizeof name));
}

static struct price_audience audience_of(struct slice name)
{
    struct price_audience audience = {.series = price_audience_tag(name)};
    const uint8_t *newline = name.size > 0 ? memchr(name.data, '\n', name.size) : NULL;
    if (name.size == AUDIENCE_NAME_BYTES && name.data[0] <= 2) {
        audience.conditional = name.data[0] == 2;
        audience.series = load_le32(name.data + 1);
        for (size_t i = 0; i < AUDIENCE_FIELDS; i++) {
            audience.tags[i] = load_le32(name.data + 5 + 4 * i);
        }
    } else if (newline != NULL) {
        const size_t size = (size_t)(newline - name.data);
        audience.tags[AUDIENCE_MARKET] = price_audience_tag(slice_of(name.data, size));
        audience.tags[AUDIENCE_CHANNEL] =
            price_audience_tag(slice_of(newline + 1, name.size - size - 1));
    }
    return audience;
}

enum audience_match price_audience_match(const struct price_audience *shopper,
                                         struct slice offer_name)
{
    const struct price_audience offer = audience_of(offer_name);
    const bool other_lists = offer.series != shopper->series;
    bool same = !offer.conditional && !other_lists;
    for (unsigned i = 0; i < AUDIENCE_FIELDS; i++) {
        if (offer.tags[i] == 0 || offer.tags[i] == shopper->tags[i]) {
            continue;
        }
        /* Anybody can use another device, and a request that names no place may be from any. */
        if ((shopper->tags[i] != 0 && i != AUDIENCE_DEVICE) ||
            (other_lists && offer.series != 0 && i <= AUDIENCE_CHANNEL)) {
            return AUDIENCE_OTHER;
        }
        same = false;
    }
    return same ? AUDIENCE_SAME
           : other_lists && offer.series == 0 && offer.tags[AUDIENCE_MARKET] == 0
               ? AUDIENCE_UNLISTED
               : AUDIENCE_POSSIBLE;
}
