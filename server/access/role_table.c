/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/role_table.h"

#include <string.h>

#define ROLE_TABLE_PACKAGE "/souk.v1."

enum {
    OPERATOR = RULE_AUDITED, /* and no other role */
    EVERYONE = RULE_STOREFRONT | RULE_WAREHOUSE | RULE_ANALYST,
};

/* clang-format off */
static const struct role_rule role_table[] = {
    {"BackupService/BeginBackup",            OPERATOR},
    {"BackupService/ReadBackup",             OPERATOR},
    {"CatalogService/GetSku",                EVERYONE},
    {"CatalogService/BatchGetSkus",          EVERYONE},
    {"CatalogService/ListSkus",              EVERYONE},
    {"CatalogService/GetProduct",            EVERYONE},
    {"CatalogService/ListProducts",          EVERYONE},
    {"CatalogService/ResolveIdentifier",     EVERYONE},
    {"CatalogService/ListIdentifiers",       EVERYONE},
    {"CatalogService/UpsertSku",             RULE_UNBOUND},
    {"CatalogService/DeleteSku",             RULE_UNBOUND},
    {"CatalogService/UpsertProduct",         RULE_UNBOUND},
    {"CatalogService/DeleteProduct",         RULE_UNBOUND},
    {"CatalogService/GenerateSkus",          RULE_UNBOUND},
    {"CatalogService/StreamCatalog",         RULE_UNBOUND},
    {"ClusterService/GetCluster",            RULE_ANALYST},
    {"ClusterService/GetNodeActivity",       RULE_ANALYST},
    {"ClusterService/GetPlacement",          RULE_ANALYST},
    {"ClusterService/InitCluster",           OPERATOR},
    {"ClusterService/RemoveNode",            OPERATOR},
    {"ClusterService/AddReplica",            OPERATOR},
    {"ClusterService/RemoveReplica",         OPERATOR},
    {"ClusterService/TransferLeader",        OPERATOR},
    {"ClusterService/VerifyShard",           OPERATOR},
    {"ClusterService/ApplyClusterSpec",      OPERATOR},
    {"CustomerService/GetCustomer",          RULE_STOREFRONT},
    {"CustomerService/UpsertCustomer",       RULE_STOREFRONT},
    {"CustomerService/ListCustomers",        OPERATOR},
    {"CustomerService/ExportCustomer",       OPERATOR},
    {"CustomerService/EraseCustomer",        OPERATOR},
    {"EventService/RecordEvents",            RULE_STOREFRONT},
    {"EventService/StreamEvents",            RULE_STOREFRONT},
    {"EventService/ListEvents",              OPERATOR},
    {"HoldService/CreateHold",               RULE_STOREFRONT},
    {"HoldService/BatchCreateHolds",         RULE_STOREFRONT},
    {"HoldService/StreamHolds",              RULE_STOREFRONT},
    {"HoldService/ListHolds",                RULE_STOREFRONT},
    {"HoldService/ExtendHold",               RULE_STOREFRONT},
    {"HoldService/CommitHold",               RULE_STOREFRONT},
    {"HoldService/ReleaseHold",              RULE_STOREFRONT},
    {"HoldService/EditHold",                 RULE_STOREFRONT},
    {"HoldService/MergeHolds",               RULE_STOREFRONT},
    {"HoldService/GetHold",                  RULE_STOREFRONT | RULE_WAREHOUSE},
    {"HoldService/WatchHolds",               RULE_STOREFRONT | RULE_WAREHOUSE},
    {"HoldService/CancelHold",               RULE_STOREFRONT | RULE_UNBOUND},
    {"HoldService/FulfilHold",               RULE_LOCATED},
    {"HoldService/ReturnHold",               RULE_LOCATED},
    {"ImportService/ImportRows",             OPERATOR},
    {"LimitService/ListLimits",              RULE_ANALYST},
    {"LimitService/SetLimit",                OPERATOR},
    {"LocationService/GetLocation",          EVERYONE},
    {"LocationService/ListLocations",        EVERYONE},
    {"LocationService/UpsertLocation",       RULE_LOCATED},
    {"OutcomeService/GetOutcome",            RULE_STOREFRONT | RULE_WAREHOUSE},
    {"PurgeService/PurgeErased",             OPERATOR},
    {"RecommendService/Recommend",           RULE_STOREFRONT | RULE_ANALYST},
    {"RecommendService/BatchRecommend",      RULE_STOREFRONT | RULE_ANALYST},
    {"RecommendService/RankItems",           RULE_STOREFRONT | RULE_ANALYST},
    {"RecommendService/ExplainAnswer",       RULE_STOREFRONT | RULE_ANALYST},
    {"StockService/GetStockLevel",           EVERYONE},
    {"StockService/BatchGetStockLevels",     EVERYONE},
    {"StockService/ListStockLevels",         EVERYONE},
    {"StockService/CheckAvailability",       EVERYONE},
    {"StockService/WatchStock",              EVERYONE},
    {"StockService/ListMovements",           RULE_WAREHOUSE | RULE_ANALYST},
    {"StockService/GetCount",                RULE_WAREHOUSE | RULE_ANALYST},
    {"StockService/AdjustStock",             RULE_LOCATED},
    {"StockService/BatchAdjustStock",        RULE_LOCATED},
    {"StockService/SetStock",                RULE_LOCATED},
    {"StockService/MoveStock",               RULE_LOCATED},
    {"StockService/AllotStock",              RULE_LOCATED},
    {"StockService/StartCount",              RULE_LOCATED},
    {"StockService/SubmitCount",             RULE_LOCATED},
    {"StockService/CloseCount",              RULE_LOCATED},
    {"StockService/StreamStockUpdates",      RULE_LOCATED},
    {"UpgradeService/FinalizeUpgrade",       OPERATOR},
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
    case ROLE_WAREHOUSE:
        flags |= RULE_WAREHOUSE | RULE_LOCATED;
        flags |= credential->locations.size == 0 ? RULE_UNBOUND : 0;
        break;
    case ROLE_NONE:
    case ROLE_INVALID:
        break;
    }
    return (rule->flags & flags) != 0;
}
