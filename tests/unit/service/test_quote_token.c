/* SPDX-License-Identifier: Apache-2.0 */
/* The signed bytes of a quote token, which nodes of different releases must agree on. */
#include "server/service/price/quote_accounts.h"
#include "server/service/price/quote_token.h"
#include "tests/lib/test.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)
#define TIME        "\x00\x00\x01\x02\x03\x04\x05\x06"
#define PLACES      "\xff\x05\x04MILK\x04\x01x\x01y"
#define ACCOUNTS                                                                         \
    "\xfe\x18"                                                                           \
    "\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x0f"
#define PRICES "\x02prices"

static void expect_bytes(struct quote_token token, struct slice golden)
{
    struct buffer bytes = {0};
    quote_token_encode(&token, &bytes);
    EXPECT_SLICE(buffer_slice(&bytes), golden);
    buffer_close(&bytes);
    const struct quote_token read = quote_token_decode(golden);
    EXPECT_EQ(read.expire_ms, token.expire_ms);
    EXPECT_SLICE(read.places.sku_ids, token.places.sku_ids);
    EXPECT_SLICE(read.places.location_ids, token.places.location_ids);
    EXPECT_SLICE(read.accounts, token.accounts);
    EXPECT_SLICE(read.prices, token.prices);
}

TEST(quote_token, each_optional_part_has_its_golden_bytes)
{
    const struct buyer_keys keys = {.merged_count = 2, .merged = {{1, 2}, {4, 8}}};
    uint8_t accounts[QUOTE_ACCOUNTS_BYTES];
    quote_accounts_encode((struct hash128){.high = 1, .low = 2}, &keys, accounts);
    struct quote_token token = {.expire_ms = 0x010203040506, .prices = BYTES(PRICES)};
    expect_bytes(token, BYTES(TIME PRICES));
    token.accounts = slice_of(accounts, sizeof accounts);
    expect_bytes(token, BYTES(TIME ACCOUNTS PRICES));
    token.places = (struct quote_places){BYTES("\x04MILK"), BYTES("\x01x\x01y")};
    expect_bytes(token, BYTES(TIME PLACES ACCOUNTS PRICES));
    token.accounts.size = 0;
    expect_bytes(token, BYTES(TIME PLACES PRICES));
}
