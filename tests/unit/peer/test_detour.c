/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/detour.h"

#include "shard/base/rng.h"
#include "tests/lib/test.h"

enum {
    TICK_US = 50 * 1000,
    SECOND_TICKS = 20,
};

/* The relays are nodes 3, 4 and 5. One that does not reach the target refuses, or is silent. */
struct network {
    struct detour detour;
    uint64_t now_us;
    bool direct_works;
    uint64_t good_relay; /* 0: none */
    bool silent;
    unsigned redirects;
    unsigned reconnects;
    unsigned direct_greetings;
};

static void run(struct network *network, unsigned ticks)
{
    static const uint64_t relays[] = {5, 3, 4};
    for (unsigned i = 0; i < ticks; i++) {
        uint64_t relay = network->detour.relay_node_id;
        bool good = relay != 0 && relay == network->good_relay;
        const struct detour_view view = {.direct_works = network->direct_works,
                                         .relay_works = good,
                                         .relay_failed = !good && !network->silent,
                                         .relays = relays,
                                         .relay_count = 3};
        network->now_us += TICK_US;
        struct detour_step step = detour_next(&network->detour, &view, network->now_us);
        network->redirects += step.redirect;
        network->reconnects += step.reconnect;
        network->direct_greetings += step.greet && !network->detour.diverted;
        EXPECT(!step.reconnect || good);
    }
}

TEST(detour, a_short_interruption_tries_no_relay)
{
    struct network network = {.direct_works = true, .good_relay = 3};
    run(&network, SECOND_TICKS);
    network.direct_works = false;
    run(&network, 3);
    network.direct_works = true;
    run(&network, SECOND_TICKS);
    EXPECT_EQ(network.redirects, 0);
    EXPECT(!detour_is_busy(&network.detour));
}

TEST(detour, the_only_relay_that_reaches_the_node_is_found_and_replaced)
{
    struct network network = {.good_relay = 5};
    run(&network, SECOND_TICKS);
    EXPECT(network.detour.diverted);
    EXPECT_EQ(network.detour.relay_node_id, 5);
    EXPECT_EQ(network.reconnects, 1);
    network.good_relay = 4;
    run(&network, SECOND_TICKS);
    EXPECT(network.detour.diverted);
    EXPECT_EQ(network.detour.relay_node_id, 4);
}

TEST(detour, a_busy_relay_is_kept_and_a_lost_one_is_not)
{
    struct network network = {.good_relay = 3, .silent = true};
    run(&network, SECOND_TICKS);
    network.good_relay = 0;
    run(&network, 2 * SECOND_TICKS);
    network.good_relay = 3;
    run(&network, 2 * SECOND_TICKS);
    EXPECT_EQ(network.redirects, 1);
    network.good_relay = 4;
    run(&network, 4 * SECOND_TICKS);
    EXPECT(network.detour.diverted);
    EXPECT_EQ(network.detour.relay_node_id, 4);
}

TEST(detour, a_node_that_is_down_diverts_nothing_and_is_tried_seldom)
{
    struct network network = {0};
    run(&network, 60 * SECOND_TICKS);
    EXPECT_EQ(network.reconnects, 0);
    EXPECT(network.redirects > 15 && network.redirects < 30);
}

TEST(detour, a_flapping_link_is_not_used_until_it_is_steady)
{
    struct network network = {.good_relay = 3};
    run(&network, SECOND_TICKS);
    for (unsigned i = 0; i < 20; i++) {
        network.direct_works = !network.direct_works;
        run(&network, 2 * SECOND_TICKS);
    }
    EXPECT_EQ(network.redirects, 1);
    network.direct_works = true;
    run(&network, 5 * SECOND_TICKS);
    EXPECT(!network.detour.diverted);
    EXPECT_EQ(network.direct_greetings, 1);
    EXPECT(!detour_is_busy(&network.detour));
}

TEST(detour, after_any_history_a_working_path_is_in_use)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct network network = {0};
        struct rng rng;
        rng_init(&rng, seed);
        for (unsigned i = 0; i < 30; i++) {
            network.direct_works = rng_below(&rng, 2) == 0;
            network.silent = rng_below(&rng, 2) == 0;
            network.good_relay = rng_below(&rng, 4) == 0 ? 0 : 3 + rng_below(&rng, 3);
            run(&network, (unsigned)rng_below(&rng, (uint64_t)4 * SECOND_TICKS));
        }
        run(&network, 14 * SECOND_TICKS);
        if (network.detour.diverted !=
            (!network.direct_works && network.good_relay != 0)) {
            test_fail(__FILE__, __LINE__, "seed %" PRIu64, seed);
        }
    }
}
