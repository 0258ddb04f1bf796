/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of the rules of totals. Amounts are in cents. */
#include "shard/price/cart.h"
#include "tests/lib/test.h"

#define CENT INT64_C(10000000)
#define EURO (100 * CENT)

enum {
    LINES_MAX = 3,
    OFFERS_MAX = 3,
    ALL = 7,
};

struct example_line {
    int64_t quantity;
    int64_t cents;
    int64_t cost;
};

struct example_offer {
    struct cart_terms terms; /* with a stacking, it is a cart promotion */
    uint32_t percent;
    unsigned discounted; /* bit i: line i */
    unsigned qualifying; /* 0: the same */
    int64_t units_max;   /* 0: unlimited */
};

struct example {
    struct example_line lines[LINES_MAX];
    struct example_offer offers[OFFERS_MAX];
    int64_t totals[LINES_MAX];
};

static void expect_totals(struct example example)
{
    struct cart_line lines[LINES_MAX];
    struct cart_offer offers[OFFERS_MAX];
    uint16_t marks[OFFERS_MAX][LINES_MAX];
    int64_t totals[LINES_MAX] = {0};
    uint32_t line_count = 0, offer_count = 0;
    struct arena arena;
    for (; line_count < LINES_MAX && example.lines[line_count].quantity > 0;
         line_count++) {
        const struct example_line *line = &example.lines[line_count];
        const struct inventory_money list =
            money_of("EUR", (wide_money)line->cents * CENT);
        const struct inventory_money cost =
            money_of("EUR", (wide_money)line->cost * CENT);
        lines[line_count] =
            (struct cart_line){line->quantity, unit_price_of(&list, &cost, 0), 0, false};
    }
    for (; offer_count < OFFERS_MAX && example.offers[offer_count].discounted != 0;
         offer_count++) {
        struct example_offer *offer = &example.offers[offer_count];
        unsigned qualifying =
            offer->qualifying != 0 ? offer->qualifying : offer->discounted;
        offer->terms.of_cart = offer->terms.stacking != 0;
        for (unsigned i = 0; i < LINES_MAX; i++) {
            marks[offer_count][i] =
                (uint16_t)((offer->discounted >> i & 1
                                ? CART_MARK_DISCOUNTED | offer->percent * 100
                                : 0) |
                           (qualifying >> i & 1 ? CART_MARK_QUALIFIES : 0));
        }
        offers[offer_count] = (struct cart_offer){
            .terms = &offer->terms,
            .marks = marks[offer_count],
            .units_max = offer->units_max != 0 ? offer->units_max : INT64_MAX,
            .id = offer_count};
    }
    arena_init(&arena, NULL, 0, 0);
    const struct cart cart = cart_total(lines, line_count, offers, offer_count, &arena);
    for (uint32_t i = 0; i < cart.piece_count; i++) {
        totals[cart.pieces[i].line] += cart.pieces[i].total;
    }
    arena_close(&arena);
    for (unsigned i = 0; i < LINES_MAX; i++) {
        EXPECT_EQ(totals[i], example.totals[i]);
    }
}

#define EXAMPLE(...) expect_totals((struct example){__VA_ARGS__})
#define LINE(units, price)                                                               \
    {                                                                                    \
        .quantity = (units), .cents = (price)                                            \
    }
#define BEST  .stacking = CART_BEST
#define STACK .stacking = CART_STACK

TEST(cart, a_discount_is_rounded_once_per_line)
{
    EXAMPLE(.lines = {LINE(1000, 4)}, .offers = {{.percent = 10, .discounted = ALL}},
            .totals = {3600});
    EXAMPLE(.lines = {LINE(2, 999), LINE(1, 999)},
            .offers = {{.percent = 50, .discounted = ALL}}, .totals = {999, 499});
}

TEST(cart, a_limit_in_units_leaves_the_rest_to_the_next_promotion)
{
    EXAMPLE(.lines = {LINE(500, 40000)},
            .offers =
                {{.percent = 5, .discounted = ALL},
                 {.terms = {BEST}, .percent = 50, .discounted = ALL, .units_max = 10}},
            .totals = {10 * 20000 + 490 * 38000});
    EXAMPLE(.lines = {LINE(2, 1000), LINE(2, 3000)},
            .offers =
                {{.terms = {BEST}, .percent = 50, .discounted = ALL, .units_max = 3}},
            .totals = {1500, 3000});
}

TEST(cart, an_order_amount_is_allocated_by_value_and_adds_up)
{
    const struct example_offer ten = {
        .terms = {BEST, .order_amount = 10 * EURO, .min_subtotal = 30 * EURO},
        .discounted = ALL};
    EXAMPLE(.lines = {LINE(1, 1000), LINE(1, 1000), LINE(1, 1000)}, .offers = {ten},
            .totals = {667, 667, 666});
    EXAMPLE(.lines = {LINE(1, 1000), LINE(1, 1999)}, .offers = {ten},
            .totals = {1000, 1999});
    /* The threshold counts what is left after other discounts, and the sale line keeps its own. */
    EXAMPLE(.lines = {LINE(1, 4000), LINE(1, 2000)},
            .offers = {{.percent = 50, .discounted = 1}, ten}, .totals = {2000, 1000});
    EXAMPLE(.lines = {LINE(1, 4000)}, .offers = {{.percent = 50, .discounted = 1}, ten},
            .totals = {2000});
}

TEST(cart, the_larger_saving_wins_among_equal_priorities)
{
    struct example_offer small = {.terms = {BEST, .order_amount = 10 * EURO},
                                  .discounted = ALL};
    const struct example_offer large = {.terms = {BEST, .order_amount = 25 * EURO},
                                        .discounted = ALL};
    EXAMPLE(.lines = {LINE(1, 10000)}, .offers = {small, large}, .totals = {7500});
    small.terms.priority = 1;
    EXAMPLE(.lines = {LINE(1, 10000)}, .offers = {small, large}, .totals = {9000});
}

TEST(cart, buy_and_get_discounts_the_cheapest_of_a_group_and_spreads_it_over_that)
{
    const struct example_offer third_free = {
        .terms = {BEST, .buy = 2, .get = 1}, .percent = 100, .discounted = ALL};
    EXAMPLE(.lines = {LINE(2, 600)}, .offers = {third_free}, .totals = {1200});
    EXAMPLE(.lines = {LINE(7, 600)}, .offers = {third_free}, .totals = {3000});
    EXAMPLE(.lines = {LINE(2, 2000), LINE(1, 1000), LINE(1, 1500)},
            .offers = {third_free}, .totals = {2909, 1000, 1091});
    const struct example_offer bag = {.terms = {BEST, .buy = 1, .get = 1},
                                      .percent = 100,
                                      .discounted = 2,
                                      .qualifying = 1};
    EXAMPLE(.lines = {LINE(1, 9000), LINE(2, 1000)}, .offers = {bag},
            .totals = {8100, 1900});
}

TEST(cart, a_cheap_item_does_not_take_the_discount_of_a_dear_one)
{
    struct example_offer offer = {
        .terms = {BEST, .buy = 1, .get = 1}, .percent = 100, .discounted = ALL};
    EXAMPLE(.lines = {LINE(2, 10000), LINE(1, 4)}, .offers = {offer},
            .totals = {10000, 4});
    EXAMPLE(.lines = {LINE(2, 10000), LINE(2, 4)}, .offers = {offer},
            .totals = {10000, 4});
    offer.qualifying = 1;
    EXAMPLE(.lines = {LINE(2, 10000), LINE(2, 4)}, .offers = {offer},
            .totals = {10000, 8});
    offer.discounted = 6;
    EXAMPLE(.lines = {LINE(1, 9000), LINE(1, 1000), LINE(1, 4)}, .offers = {offer},
            .totals = {8100, 900, 4});
}

TEST(cart, stacking_is_explicit_and_keeps_an_earlier_floor)
{
    const struct example_offer sale = {
        .terms.discount.floor_is_cost = true, .percent = 20, .discounted = 1};
    const struct example_line mug = {.quantity = 1, .cents = 1000, .cost = 750};
    EXAMPLE(.lines = {mug, LINE(1, 1000)},
            .offers = {sale, {.terms = {BEST}, .percent = 10, .discounted = ALL}},
            .totals = {800, 900});
    EXAMPLE(.lines = {mug, LINE(1, 1000)},
            .offers = {sale, {.terms = {STACK}, .percent = 10, .discounted = ALL}},
            .totals = {750, 900});
    EXAMPLE(.lines = {mug, LINE(1, 1000)},
            .offers = {sale,
                       {.terms.stacking = CART_EXCLUSIVE, .percent = 30, .discounted = 2},
                       {.terms = {STACK}, .percent = 10, .discounted = ALL}},
            .totals = {750, 900});
    EXAMPLE(.lines = {mug, LINE(1, 1000)},
            .offers = {sale,
                       {.terms = {.stacking = CART_EXCLUSIVE, .priority = 1},
                        .percent = 30,
                        .discounted = 2},
                       {.terms = {STACK}, .percent = 10, .discounted = ALL}},
            .totals = {1000, 700});
    EXAMPLE(.lines = {mug, LINE(1, 1000)},
            .offers = {sale,
                       {.terms.stacking = CART_EXCLUSIVE,
                        .percent = 10,
                        .discounted = 2}},
            .totals = {800, 1000});
}

TEST(cart, amounts_beyond_the_limit_do_not_fit)
{
    const struct inventory_money dear = {"EUR", INT64_MAX, 0}, cheap = {"EUR", 0, 1};
    struct cart_line line = {INT64_C(1000000000000), unit_price_of(&cheap, &cheap, 0), 0,
                             false};
    EXPECT(cart_fits(&line, 1));
    line.quantity++;
    EXPECT(!cart_fits(&line, 1));
    line =
        (struct cart_line){line.quantity - 1, unit_price_of(&dear, &dear, 0), 0, false};
    EXPECT(!cart_fits(&line, 1));
}

TEST(cart, a_promotion_gives_way_if_the_order_is_cheaper_without_it)
{
    const struct cart_terms second_free = {BEST, .buy = 1, .get = 1};
    struct example_offer tenth = {
        .terms = {BEST, .min_subtotal = 100 * EURO}, .percent = 10, .discounted = ALL};
    struct example example = {
        .lines = {LINE(2, 3000), LINE(2, 3000), LINE(1, 20000)},
        .offers = {{.terms = second_free, .percent = 100, .discounted = 1},
                   {.terms = second_free, .percent = 100, .discounted = 2},
                   tenth},
        .totals = {3000, 3000, 20000}};
    expect_totals(example);
    tenth.terms.priority = 1;
    EXAMPLE(.lines = {LINE(2, 3000), LINE(2, 3000), LINE(1, 20000)},
            .offers = {example.offers[0], example.offers[1], tenth},
            .totals = {5400, 5400, 18000});
    EXAMPLE(.lines = {LINE(1, 5200)},
            .offers = {{.percent = 5, .discounted = ALL},
                       {.terms = {STACK, .order_amount = 10 * EURO,
                                  .min_subtotal = 50 * EURO},
                        .discounted = ALL}},
            .totals = {4200});
}
