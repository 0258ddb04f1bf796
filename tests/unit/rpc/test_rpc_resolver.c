/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_resolver.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/lib/test.h"

static bool suffices(const char *addresses)
{
    static const char hosts[] = "127.0.0.1 localhost\n\n"
                                "10.0.0.1\tshop1.example  Shop1 # shop4\r\n"
                                "#10.0.0.3 shop3\n"
                                "10.0.0.53 dns\n"
                                "fd00::2 shop2";
    char path[64];
    int fd = memfd_create("hosts", MFD_CLOEXEC);
    EXPECT(write(fd, hosts, strlen(hosts)) == (ssize_t)strlen(hosts));
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    bool result = rpc_resolver_file_suffices(path, addresses);
    close(fd);
    return result;
}

TEST(rpc_resolver, the_file_suffices_if_it_lists_every_name)
{
    EXPECT(suffices("shop1.example:7400"));
    EXPECT(suffices("shop1:7401, dns:///shop2:7401,shop1"));
    EXPECT(suffices("10.0.0.9:7401,[::1]:7401,fd00::1,shop2:7401,"));
}

TEST(rpc_resolver, any_other_name_needs_dns)
{
    EXPECT(!suffices("shop1:7401,shop3:7401"));
    EXPECT(!suffices("shop4:7401"));
    EXPECT(!suffices("shop:7401"));
    EXPECT(!suffices("dns://10.0.0.53/shop1:7401"));
    EXPECT(!rpc_resolver_file_suffices("/nonexistent", "shop1:7401"));
}

TEST(rpc_resolver, addresses_without_names_keep_the_default)
{
    EXPECT(!suffices(","));
    EXPECT(!suffices("localhost:7400,10.0.0.1:7400"));
}
