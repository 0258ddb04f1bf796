/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/fields_customer.h"
#include "tests/lib/test.h"

/* Batches are converted through one temporary copy of each event. */
TEST(convert, a_price_keeps_its_currency_when_the_event_is_reused)
{
    struct arena arena;
    struct souk_event event = {.price = {.currency = "EUR", .units = 2}};
    arena_init(&arena, NULL, 0, 0);
    const Souk__V1__Event *message = event_message(&arena, &event);
    event.price = (struct souk_money){.currency = "GBP"};
    EXPECT_STRING(message->price->currency, "EUR");
    arena_close(&arena);
}
