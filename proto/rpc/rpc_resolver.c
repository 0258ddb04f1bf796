/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_resolver.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shard/base/memory.h"

static bool resolver_file_lists(const char *path, const char *name)
{
    static const char blanks[] = " \t\r";
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t capacity = 0;
    bool listed = false;
    if (file == NULL) {
        return false;
    }
    while (!listed && getline(&line, &capacity, file) >= 0) {
        char *rest = NULL;
        line[strcspn(line, "#\n")] = '\0';
        const char *word = strtok_r(line, blanks, &rest); /* the IP address */
        while (!listed && word != NULL) {
            word = strtok_r(NULL, blanks, &rest);
            listed = word != NULL && strcasecmp(word, name) == 0;
        }
    }
    free(line);
    (void)fclose(file);
    return listed;
}

/* Cuts the host out of an address. NULL: it needs no lookup. Of dns://SERVER/HOST, which only
 * c-ares supports, the result is "dns". */
static const char *resolver_name(char *address)
{
    static const char scheme[] = "dns:///";
    unsigned char number[sizeof(struct in6_addr)];
    if (strncmp(address, scheme, strlen(scheme)) == 0) {
        address += strlen(scheme);
    }
    if (address[0] == '[' || inet_pton(AF_INET6, address, number) == 1) {
        return NULL;
    }
    address[strcspn(address, ":")] = '\0';
    return address[0] == '\0' || inet_pton(AF_INET, address, number) == 1 ||
                   strcasecmp(address, "localhost") == 0
               ? NULL
               : address;
}

bool rpc_resolver_file_suffices(const char *path, const char *addresses)
{
    char *copy = memory_string(addresses), *rest = copy;
    bool named = false, listed = true;
    while (listed && rest != NULL) {
        const char *name = resolver_name(strsep(&rest, ", "));
        if (name != NULL) {
            named = true;
            listed = strcmp(name, "dns") != 0 && resolver_file_lists(path, name);
        }
    }
    free(copy);
    return named && listed;
}

void rpc_resolver_choose(const char *addresses)
{
    if (rpc_resolver_file_suffices("/etc/hosts", addresses)) {
        (void)setenv("GRPC_DNS_RESOLVER", "native", 0);
    }
}
