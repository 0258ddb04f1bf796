/* SPDX-License-Identifier: Apache-2.0 */
#include "bench/load/cart_set.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/test.h"

static bool read_carts(struct cart_set *set, const char *text, bool once)
{
    char path[] = "/tmp/souk-cart-set-XXXXXX";
    int fd = mkstemp(path);
    EXPECT(write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    close(fd);
    bool valid = cart_set_read(set, path, once, 1);
    unlink(path);
    return valid;
}

TEST(cart_set, plays_each_cart_once)
{
    struct cart_set set;
    struct cart cart;
    EXPECT(read_carts(&set, "ann 7:2 0:1\r\n\nbob 12:30", true));
    EXPECT(cart_set_next(&set, &cart));
    EXPECT_STRING(cart.buyer, "ann");
    EXPECT(cart.line_count == 2 && cart.lines[0].key == 7 && cart.lines[1].quantity == 1);
    EXPECT(cart_set_next(&set, &cart));
    EXPECT(cart.line_count == 1 && cart.lines[0].quantity == 30);
    EXPECT(!cart_set_next(&set, &cart));
    cart_set_close(&set);
}

TEST(cart_set, otherwise_repeats_them)
{
    struct cart_set set;
    struct cart cart;
    size_t lines = 0;
    EXPECT(read_carts(&set, "ann 7:2 0:1\nbob 12:30\n", false));
    for (int i = 0; i < 6; i++) {
        EXPECT(cart_set_next(&set, &cart));
        lines += cart.line_count;
    }
    EXPECT_EQ(lines, 9);
    cart_set_close(&set);
}

TEST(cart_set, refuses_malformed_carts)
{
    static const char *const texts[] = {"ann", "ann 7", "ann 7:0", "ann :1", "ann 7:1x"};
    struct cart_set set;
    EXPECT(freopen("/dev/null", "w", stderr) != NULL);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT(!read_carts(&set, texts[i], false));
    }
}
