/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/role_table.h"

#include <string.h>

#include "server/access/public_table.h"
#include "server/access/rpc_table.h"

#define ROLE_TABLE_PACKAGE "/souk.v1."

enum {
    OPERATOR = RULE_AUDITED, /* and no other role */
    EVERYONE = RULE_STOREFRONT | RULE_WAREHOUSE | RULE_ANALYST | RULE_SUPPORT,
};

#define RULE(Service, Method, method, roles) {#Service "Service/" #Method, roles},
#define UNARY_RULE(Service, Method, method, roles, level)                                \
    RULE(Service, Method, method, roles)

/* clang-format off */
static const struct role_rule role_table[] = {
    RPC_TABLE(RPC_TABLE_SKIP, UNARY_RULE, RULE)
    {"/grpc.health.v1.Health/Check",        RULE_HEALTH},
    {"/grpc.health.v1.Health/Watch",        RULE_HEALTH},
    {"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",      EVERYONE},
    {"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", EVERYONE},
};
/* clang-format on */

const struct role_rule *role_table_find(const char *path)
{
    size_t package = strlen(ROLE_TABLE_PACKAGE);
    const char *method =
        strncmp(path, ROLE_TABLE_PACKAGE, package) == 0 ? path + package : path;
    for (size_t i = 0; i < sizeof role_table / sizeof role_table[0]; i++) {
        if (strcmp(role_table[i].method, method) == 0) {
            return &role_table[i];
        }
    }
    return NULL;
}

bool role_table_allows(const struct role_rule *rule, const struct credential *credential)
{
    unsigned flags = RULE_HEALTH;
    if (rule == NULL) {
        return false;
    }
    switch (credential->role) {
    case ROLE_OPERATOR:
        return true;
    case ROLE_STOREFRONT:
        flags |= RULE_STOREFRONT;
        break;
    case ROLE_ANALYST:
        flags |= RULE_ANALYST;
        break;
    case ROLE_SUPPORT:
        flags |= RULE_SUPPORT;
        break;
    case ROLE_WAREHOUSE:
        flags |= RULE_WAREHOUSE | RULE_LOCATED;
        flags |= credential->locations.size == 0 ? RULE_UNBOUND : 0;
        break;
    case ROLE_PUBLISHABLE:
        return public_table_find(rule->method) != NULL;
    case ROLE_NONE:
    case ROLE_INVALID:
        break;
    }
    return (rule->flags & flags) != 0;
}

bool role_table_precedes_replay(const struct role_rule *rule)
{
    static const char *const prefixes[] = {
        "/", /* health and reflection */
        "ClusterService/",
        "ConsoleService/",
        "RouteService/",
        "UpgradeService/",
        "LimitService/",
        "LocationService/",
        "BackupService/RecordJournal",
        "BackupService/ReplayJournal",
        "CatalogService/BatchGetSkus",
        "CatalogService/UpsertSku",
        "KeyService/ListKeys",
        "KeyService/RevokeKey",
    };
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncmp(rule->method, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}
