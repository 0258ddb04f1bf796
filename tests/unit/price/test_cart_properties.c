/* SPDX-License-Identifier: Apache-2.0 */
/* Random carts under random promotions, stored as a hold stores them, and then returned unit by unit. */
#include "shard/base/rng.h"
#include "shard/inventory/prices.h"
#include "shard/price/cart.h"
#include "tests/lib/test.h"

#define CENT INT64_C(10000000)

enum {
    LINES_MAX = 6,
    OFFERS_MAX = 24,
};

static const char sku_ids[] = "ABCDEF";

static unsigned seed_now;

#define CHECK(condition)                                                                 \
    do {                                                                                 \
        if (!(condition)) {                                                              \
            test_fail(__FILE__, __LINE__, "seed %u: %s", seed_now, #condition);          \
        }                                                                                \
    } while (0)

struct scene {
    struct rng rng;
    struct arena arena;
    struct cart_line lines[LINES_MAX];
    uint32_t line_count;
    struct cart_terms terms[OFFERS_MAX];
    uint16_t marks[OFFERS_MAX][LINES_MAX];
    struct cart_offer offers[OFFERS_MAX];
    uint32_t offer_count;
    struct cart cart;
};

static int64_t up_to(struct scene *scene, int64_t most)
{
    return 1 + (int64_t)rng_below(&scene->rng, (uint64_t)most);
}

static bool one_in(struct scene *scene, int64_t count)
{
    return up_to(scene, count) == 1;
}

static struct cart_line random_line(struct scene *scene)
{
    bool weighed = one_in(scene, 4);
    int64_t nanos = weighed ? up_to(scene, 3 * CENT) : up_to(scene, 5000) * CENT;
    const struct inventory_money list = money_of("EUR", nanos);
    const struct inventory_money cost =
        money_of(one_in(scene, 6) ? "USD" : "EUR", up_to(scene, nanos + nanos / 8));
    return (struct cart_line){
        up_to(scene, weighed ? 3000 : 9),
        unit_price_of(&list, &cost, one_in(scene, 2) ? up_to(scene, 2 * nanos) : 0), 0,
        false};
}

static struct cart_terms random_terms(struct scene *scene, uint32_t *out_points)
{
    struct cart_terms terms = {.of_cart = !one_in(scene, 4), .stacking = CART_BEST};
    terms.discount.floor_is_cost = one_in(scene, 3);
    terms.discount.floor = one_in(scene, 4) ? up_to(scene, 1500 * CENT) : 0;
    *out_points = 0;
    if (terms.of_cart && one_in(scene, 4)) {
        terms.order_amount = up_to(scene, 6000) * CENT;
    } else if (one_in(scene, 4)) {
        terms.discount.amount = up_to(scene, 900 * CENT);
    } else {
        *out_points = one_in(scene, 6) ? DISCOUNT_WHOLE : (uint32_t)up_to(scene, 6000);
        terms.discount.matches_competitor = one_in(scene, 6);
    }
    if (terms.of_cart) {
        terms.stacking =
            one_in(scene, 12) ? CART_EXCLUSIVE : (enum cart_stacking)up_to(scene, 2);
        terms.priority = (int32_t)up_to(scene, 3);
        terms.min_subtotal = one_in(scene, 3) ? up_to(scene, 20000) * CENT : 0;
        terms.min_quantity = one_in(scene, 5) ? up_to(scene, 9) : 0;
        terms.buy = terms.order_amount == 0 && one_in(scene, 3) ? up_to(scene, 3) : 0;
        terms.get = terms.buy != 0 ? up_to(scene, 2) : 0;
        terms.group = one_in(scene, 4) ? (uint32_t)up_to(scene, 2) : 0;
        terms.max_discount =
            terms.order_amount == 0 && one_in(scene, 4) ? up_to(scene, 3000) * CENT : 0;
    }
    return terms;
}

static void scene_open(struct scene *scene, uint64_t seed)
{
    rng_init(&scene->rng, seed);
    arena_init(&scene->arena, NULL, 0, 0);
    scene->line_count = (uint32_t)up_to(scene, LINES_MAX);
    scene->offer_count = (uint32_t)up_to(scene, one_in(scene, 3) ? OFFERS_MAX : 4);
    for (uint32_t i = 0; i < scene->line_count; i++) {
        scene->lines[i] = random_line(scene);
    }
    for (uint32_t k = 0; k < scene->offer_count; k++) {
        uint32_t points;
        const struct cart_terms *terms = &scene->terms[k];
        scene->terms[k] = random_terms(scene, &points);
        for (uint32_t i = 0; i < scene->line_count; i++) {
            bool discounted = !one_in(scene, 3) &&
                              discount_fits(&terms->discount, &scene->lines[i].unit);
            scene->marks[k][i] =
                (uint16_t)((discounted ? CART_MARK_DISCOUNTED | points : 0) |
                           (one_in(scene, 3) ? 0 : CART_MARK_QUALIFIES));
        }
        bool capped = terms->of_cart && terms->order_amount == 0 && one_in(scene, 2);
        scene->offers[k] = (struct cart_offer){
            terms, scene->marks[k], capped ? up_to(scene, 7) : INT64_MAX, k, false, false,
            false};
    }
    scene->cart = cart_total(scene->lines, scene->line_count, scene->offers,
                             scene->offer_count, &scene->arena);
}

/* Runs the check on each scene; a failure names its seed. */
static void for_scenes(void (*check)(struct scene *scene))
{
    unsigned discounted = 0, rounds = test_rounds(6000);
    for (unsigned seed = 1; seed <= rounds; seed++) {
        struct scene scene;
        seed_now = seed;
        scene_open(&scene, seed);
        check(&scene);
        discounted += scene.cart.piece_count > scene.line_count;
        arena_close(&scene.arena);
    }
    EXPECT(discounted > rounds / 10);
}

static void check_sums(struct scene *scene)
{
    int64_t units[LINES_MAX] = {0}, subtotals[LINES_MAX] = {0};
    int64_t counted[OFFERS_MAX] = {0}, amounts[OFFERS_MAX] = {0};
    for (uint32_t i = 0; i < scene->cart.piece_count; i++) {
        const struct cart_piece *piece = &scene->cart.pieces[i];
        int64_t total = piece->subtotal;
        for (uint32_t k = 0; k < piece->share_count; k++) {
            const struct cart_share *share = &piece->shares[k];
            CHECK(share->amount >= 0 && share->counted >= 0 &&
                  share->counted <= piece->quantity);
            CHECK(k == 0 || scene->terms[share->id].stacking == CART_STACK);
            total -= share->amount;
            counted[share->id] += share->counted;
            amounts[share->id] += share->amount;
        }
        CHECK(piece->quantity > 0 && total >= 0);
        CHECK(piece->total == total);
        units[piece->line] += piece->quantity;
        subtotals[piece->line] += piece->subtotal;
    }
    for (uint32_t i = 0; i < scene->line_count; i++) {
        const struct cart_line *line = &scene->lines[i];
        CHECK(units[i] == line->quantity);
        CHECK(subtotals[i] ==
              (int64_t)((line->unit.list * line->quantity + CENT / 2 - 1) / CENT));
    }
    for (uint32_t k = 0; k < scene->offer_count; k++) {
        CHECK(counted[k] <= scene->offers[k].units_max);
        CHECK(scene->terms[k].max_discount == 0 ||
              amounts[k] * CENT <= scene->terms[k].max_discount);
        for (uint32_t other = 0; other < k && scene->terms[k].group != 0; other++) {
            CHECK(scene->terms[other].group != scene->terms[k].group ||
                  amounts[other] == 0 || amounts[k] == 0);
        }
        CHECK(scene->terms[k].order_amount == 0 ||
              amounts[k] * CENT <= scene->terms[k].order_amount);
    }
}

TEST(cart_properties, pieces_add_up_to_their_lines_and_keep_within_limits)
{
    for_scenes(check_sums);
}

/* From each promotion on, the piece stays at that promotion's floor, or at what it cost before. */
static void check_floors(struct scene *scene)
{
    for (uint32_t i = 0; i < scene->cart.piece_count; i++) {
        const struct cart_piece *piece = &scene->cart.pieces[i];
        const struct unit_price *unit = &scene->lines[piece->line].unit;
        int64_t before = piece->subtotal;
        for (uint32_t k = 0; k < piece->share_count; k++) {
            const struct discount *discount = &scene->terms[piece->shares[k].id].discount;
            wide_money floor = !discount->floor_is_cost ? discount->floor
                               : unit->cost >= 0        ? unit->cost
                                                        : unit->list;
            floor = floor < unit->list ? floor : unit->list;
            bool lowered = piece->shares[k].amount > 0;
            CHECK((wide_money)piece->total * CENT >= floor * piece->quantity ||
                  (!lowered && piece->total >= before - (int64_t)piece->share_count));
            before -= piece->shares[k].amount;
        }
    }
}

TEST(cart_properties, no_floor_is_crossed)
{
    for_scenes(check_floors);
}

static int64_t scene_cost(struct scene *scene, const struct cart_offer *offers,
                          uint32_t count)
{
    const struct cart cart =
        cart_total(scene->lines, scene->line_count, offers, count, &scene->arena);
    int64_t total = 0;
    for (uint32_t i = 0; i < cart.piece_count; i++) {
        total += cart.pieces[i].total;
    }
    return total;
}

static void check_code(struct scene *scene)
{
    if (scene->offer_count > 0) {
        scene->offers[0].coded = true;
        CHECK(scene_cost(scene, scene->offers, scene->offer_count) <=
              scene_cost(scene, scene->offers + 1, scene->offer_count - 1));
    }
}

TEST(cart_properties, a_code_never_raises_the_total)
{
    for_scenes(check_code);
}

static void check_voucher(struct scene *scene)
{
    scene->offers[0].coded = scene->offers[0].voucher = true;
    const struct cart cart = cart_total(scene->lines, scene->line_count, scene->offers,
                                        scene->offer_count, &scene->arena);
    const int64_t saving =
        scene_cost(scene, scene->offers + 1, scene->offer_count - 1) - cart_cost(&cart);
    int64_t spent = 0;
    for (uint32_t i = 0; i < cart.piece_count; i++) {
        for (uint32_t k = 0; k < cart.pieces[i].share_count; k++) {
            spent +=
                cart.pieces[i].shares[k].id == 0 ? cart.pieces[i].shares[k].amount : 0;
        }
    }
    const bool fixed =
        (scene->terms[0].order_amount | scene->terms[0].discount.amount) != 0;
    CHECK((fixed ? 2 : 10) * saving >= spent);
    CHECK(saving == 0 ||
          money_nanos(&cart.effects[0].saving) == (wide_money)saving * CENT);
}

TEST(cart_properties, a_voucher_saves_enough_of_what_it_takes_off_and_reports_its_saving)
{
    for_scenes(check_voucher);
}

/* The comparison tries every combination of up to six promotions. */
static void check_further_promotion(struct scene *scene)
{
    const uint32_t count = scene->offer_count < 6 ? scene->offer_count : 6;
    for (uint32_t k = 0; k < count; k++) {
        scene->terms[k].priority = 0;
    }
    const int64_t total = scene_cost(scene, scene->offers, count);
    CHECK(total <= scene_cost(scene, scene->offers + 1, count - 1));
    CHECK(total <= scene_cost(scene, scene->offers, count - 1));
}

TEST(cart_properties, a_further_promotion_of_equal_priority_never_raises_the_total)
{
    for_scenes(check_further_promotion);
}

static void check_line_order(struct scene *scene)
{
    const struct scene before = *scene;
    const uint32_t last = scene->line_count - 1;
    for (uint32_t i = 0; i <= last; i++) {
        scene->lines[i].key = i;
    }
    int64_t total = scene_cost(scene, scene->offers, scene->offer_count);
    for (uint32_t i = 0; i <= last; i++) {
        scene->lines[i] = before.lines[last - i];
        scene->lines[i].key = last - i;
        for (uint32_t k = 0; k < scene->offer_count; k++) {
            scene->marks[k][i] = before.marks[k][last - i];
        }
    }
    CHECK(scene_cost(scene, scene->offers, scene->offer_count) == total);
}

TEST(cart_properties, the_order_of_the_lines_does_not_matter)
{
    for_scenes(check_line_order);
}

static struct slice scene_prices(struct scene *scene)
{
    struct buffer out = {0};
    prices_begin_version_2(&out, (struct hash128){0});
    for (uint32_t i = 0; i < scene->cart.piece_count; i++) {
        const struct cart_piece *piece = &scene->cart.pieces[i];
        const struct cart_line *line = &scene->lines[piece->line];
        struct price_item item = {.kind = PRICE_LINE,
                                  .sku_id = slice_of(&sku_ids[piece->line], 1),
                                  .quantity = line->quantity,
                                  .list = money_of("EUR", line->unit.list),
                                  .offered = money_of("EUR", line->unit.list),
                                  .minor_unit = CENT};
        if (i == 0 || piece[-1].line != piece->line) {
            prices_append(&out, &item);
        }
        item = (struct price_item){.kind = PRICE_PIECE,
                                   .quantity = piece->quantity,
                                   .subtotal = piece->subtotal};
        prices_append(&out, &item);
        for (uint32_t k = 0; k < piece->share_count; k++) {
            item = (struct price_item){.kind = PRICE_USE,
                                       .promotion = slice_from_string("p"),
                                       .amount = piece->shares[k].amount,
                                       .counted = piece->shares[k].counted};
            prices_append(&out, &item);
        }
    }
    struct slice prices = arena_slice(&scene->arena, buffer_slice(&out));
    buffer_close(&out);
    return prices;
}

static int64_t kept_cents(const struct inventory_hold *hold)
{
    const struct inventory_money value = hold_kept_value(hold);
    CHECK(money_nanos(&value) % CENT == 0);
    return (int64_t)(money_nanos(&value) / CENT);
}

static void check_refunds(struct scene *scene)
{
    struct inventory_hold_line lines[LINES_MAX];
    const struct inventory_hold hold = {.state = HOLD_STATE_COMMITTED,
                                        .lines = lines,
                                        .line_count = scene->line_count,
                                        .prices = scene_prices(scene)};
    int64_t paid = 0, units = 0;
    for (uint32_t i = 0; i < scene->line_count; i++) {
        int64_t quantity = scene->lines[i].quantity;
        lines[i] = (struct inventory_hold_line){.sku_id = slice_of(&sku_ids[i], 1),
                                                .quantity = quantity,
                                                .granted = quantity};
        units += quantity;
    }
    for (uint32_t i = 0; i < scene->cart.piece_count; i++) {
        paid += scene->cart.pieces[i].total;
    }
    CHECK(prices_valid(hold.prices) && prices_cover(hold.prices, lines, hold.line_count));
    CHECK(kept_cents(&hold) == paid);
    while (units > 0) {
        struct inventory_hold_line *line = &lines[up_to(scene, scene->line_count) - 1];
        int64_t left = line->granted - line->cancelled - line->returned;
        int64_t back = left > 0 ? up_to(scene, left) : 0;
        *(one_in(scene, 2) ? &line->returned : &line->cancelled) += back;
        units -= back;
        int64_t kept = kept_cents(&hold);
        CHECK(kept >= 0 && kept <= paid);
        paid = kept;
    }
    CHECK(paid == 0);
}

TEST(cart_properties, refunds_are_never_negative_and_add_up_to_what_was_paid)
{
    for_scenes(check_refunds);
}
