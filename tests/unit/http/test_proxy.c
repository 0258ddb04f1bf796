/* SPDX-License-Identifier: Apache-2.0 */
#include <arpa/inet.h>

#include "server/http/http_proxy.h"
#include "tests/lib/test.h"

TEST(proxy, finds_the_last_address_that_is_not_trusted)
{
    static const struct {
        const char *peer, *first_header, *second_header, *client;
    } cases[] = {
        {"::ffff:192.0.2.9", "192.0.2.1", "", "ipv4:192.0.2.9:0"},
        {"::ffff:127.0.0.1", "", "", "ipv4:127.0.0.1:0"},
        {"::ffff:127.0.0.1", "192.0.2.1", "", "ipv4:192.0.2.1:0"},
        {"::ffff:127.0.0.2", "192.0.2.1", "", "ipv4:127.0.0.2:0"},
        {"::ffff:127.0.0.1", "192.0.2.7, 192.0.2.1,172.31.255.1", "", "ipv4:192.0.2.1:0"},
        {"::ffff:127.0.0.1", "192.0.2.1, 172.32.0.1", "", "ipv4:172.32.0.1:0"},
        {"::ffff:127.0.0.1", "192.0.2.7", "192.0.2.1:4711", "ipv4:192.0.2.1:0"},
        {"::ffff:127.0.0.1", "192.0.2.7", "172.16.0.1", "ipv4:192.0.2.7:0"},
        {"::ffff:127.0.0.1", "192.0.2.7, unknown", "", "ipv4:127.0.0.1:0"},
        {"fd00::5", "[2001:DB8::1]:4711", "", "ipv6:%5B2001:db8::1%5D:0"},
        {"fd00::5", "2001:db8::1, fd12::1", "", "ipv6:%5B2001:db8::1%5D:0"},
    };
    struct http_proxies proxies;
    struct problem problem;
    EXPECT_OK(
        http_proxies_parse("127.0.0.1, 172.16.0.0/12,fd00::/8", &proxies, &problem));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct slice key = slice_from_string("x-forwarded-for");
        const struct rpc_metadatum headers[] = {
            {key, slice_from_string(cases[i].first_header)},
            {key, slice_from_string(cases[i].second_header)},
            {slice_from_string("x-real-ip"), slice_from_string("192.0.2.99")}};
        struct in6_addr address;
        char text[HTTP_PEER_BYTES];
        EXPECT_EQ(inet_pton(AF_INET6, cases[i].peer, &address), 1);
        address = http_proxies_client(&proxies, address, headers, 3);
        http_peer_format(&address, 0, text);
        EXPECT_STRING(text, cases[i].client);
    }
}

TEST(proxy, names_an_invalid_entry)
{
    static const char *const invalid[] = {"nginx",       "10.0.0.0/33", "10.0.0.0/",
                                          "10.0.0.0/8x", "::/129",      "10.0.0",
                                          "10.0.0.1:80", "/0"};
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        struct http_proxies proxies;
        struct problem problem;
        EXPECT_STATUS(http_proxies_parse(invalid[i], &proxies, &problem), STATUS_INVALID);
        EXPECT(strstr(problem.message, invalid[i]) != NULL);
    }
}
