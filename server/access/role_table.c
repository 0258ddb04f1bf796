/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/role_table.h"

#include <string.h>

#include "server/access/public_table.h"

#define ROLE_TABLE_PACKAGE "/souk.v1."

enum {
    OPERATOR = RULE_AUDITED, /* and no other role */
    EVERYONE = RULE_STOREFRONT | RULE_WAREHOUSE | RULE_ANALYST | RULE_SUPPORT,
};

/* clang-format off */
static const struct role_rule role_table[] = {
    {"BackupService/BeginBackup",            OPERATOR},
    {"BackupService/ReadBackup",             OPERATOR},
    {"BackupService/RecordBackup",           OPERATOR},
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
    {"ConsoleService/OpenConsole",           OPERATOR},
    {"ConsoleService/GetCaller",             EVERYONE | RULE_AUDITED},
    {"ConsoleService/GetClusterHistory",     RULE_ANALYST},
    {"CustomerService/GetCustomer",          RULE_STOREFRONT | RULE_SUPPORT},
    {"CustomerService/UpsertCustomer",       RULE_STOREFRONT},
    {"CustomerService/ListCustomers",        OPERATOR},
    {"CustomerService/ExportCustomer",       OPERATOR},
    {"CustomerService/EraseCustomer",        OPERATOR},
    {"DeliveryService/ListDeliveries",       RULE_WAREHOUSE | RULE_ANALYST},
    {"DeliveryService/UpsertDelivery",       RULE_LOCATED},
    {"DeliveryService/CancelDelivery",       RULE_LOCATED},
    {"DeliveryService/ReceiveDelivery",      RULE_LOCATED | RULE_URGENT},
    {"LotService/ListLots",                  RULE_WAREHOUSE | RULE_ANALYST},
    {"InsightService/GetInsights",           RULE_STOREFRONT},
    {"SegmentService/GetSegments",           RULE_STOREFRONT},
    {"SegmentService/ListSegmentMembers",    OPERATOR},
    {"TimelineService/ListTimeline",         RULE_SUPPORT | RULE_AUDITED},
    {"TriggerService/WatchTriggers",         OPERATOR},
    {"EventService/RecordEvents",            RULE_STOREFRONT},
    {"EventService/StreamEvents",            RULE_STOREFRONT},
    {"EventService/ListEvents",              OPERATOR},
    {"ExperimentService/GetAssignments",     RULE_STOREFRONT | RULE_ANALYST},
    {"ExperimentService/GetReport",          RULE_ANALYST | RULE_SHEDDABLE},
    {"ForecastService/ForecastStock",        RULE_WAREHOUSE | RULE_ANALYST},
    {"ForecastService/ReviewStock",          RULE_ANALYST | RULE_SHEDDABLE},
    {"HoldService/CreateHold",               RULE_STOREFRONT | RULE_URGENT},
    {"HoldService/BatchCreateHolds",         RULE_STOREFRONT | RULE_URGENT},
    {"HoldService/StreamHolds",              RULE_STOREFRONT},
    {"HoldService/ListHolds",                RULE_STOREFRONT},
    {"HoldService/ExtendHold",               RULE_STOREFRONT | RULE_URGENT},
    {"HoldService/CommitHold",               RULE_STOREFRONT | RULE_FINISHES},
    {"HoldService/ReleaseHold",              RULE_STOREFRONT | RULE_FINISHES},
    {"HoldService/EditHold",                 RULE_STOREFRONT | RULE_URGENT},
    {"HoldService/MergeHolds",               RULE_STOREFRONT | RULE_URGENT},
    {"HoldService/GetHold",                  RULE_STOREFRONT | RULE_WAREHOUSE | RULE_SUPPORT | RULE_URGENT},
    {"HoldService/WatchHolds",               RULE_STOREFRONT | RULE_WAREHOUSE},
    {"HoldService/CancelHold",               RULE_STOREFRONT | RULE_UNBOUND | RULE_FINISHES},
    {"HoldService/FulfilHold",               RULE_LOCATED | RULE_FINISHES},
    {"HoldService/ReturnHold",               RULE_LOCATED | RULE_URGENT},
    {"HoldService/UndoShipment",             RULE_LOCATED | RULE_URGENT},
    {"HoldService/MoveHold",                 RULE_STOREFRONT | RULE_UNBOUND | RULE_URGENT},
    {"HoldService/ListOrders",               RULE_STOREFRONT | RULE_SUPPORT},
    {"HoldService/SearchOrders",             RULE_STOREFRONT | RULE_LOCATED | RULE_ANALYST | RULE_SUPPORT},
    {"HoldService/BatchGetBuyers",           OPERATOR},
    {"HoldService/ListOrphans",              RULE_UNBOUND | RULE_ANALYST},
    {"HoldService/ReleaseOrphans",           OPERATOR},
    {"ImportService/ImportRows",             OPERATOR},
    {"KeyService/CreateKey",                 OPERATOR | RULE_CONFIDENTIAL},
    {"KeyService/ListKeys",                  OPERATOR},
    {"KeyService/RevokeKey",                 OPERATOR},
    {"KeyService/CreateVisitor",             RULE_STOREFRONT},
    {"MerchandisingService/GetMerchandising",   RULE_ANALYST},
    {"MerchandisingService/ApplyMerchandising", OPERATOR},
    {"RouteService/GetRoutes",               RULE_STOREFRONT | RULE_WAREHOUSE},
    {"LimitService/ListLimits",              RULE_ANALYST},
    {"LimitService/SetLimit",                OPERATOR},
    {"LocationService/GetLocation",          EVERYONE},
    {"LocationService/ListLocations",        EVERYONE},
    {"LocationService/UpsertLocation",       RULE_LOCATED},
    {"OutcomeService/GetOutcome",            RULE_STOREFRONT | RULE_WAREHOUSE},
    {"PersonaService/LinkIdentity",           RULE_STOREFRONT},
    {"PersonaService/UnlinkIdentity",         RULE_STOREFRONT},
    {"PersonaService/MergeCustomers",         OPERATOR},
    {"PersonaService/SetVisitorConsent",      RULE_STOREFRONT},
    {"PersonaService/GetPersona",             RULE_STOREFRONT},
    {"PersonaService/SetPreference",          RULE_STOREFRONT},
    {"PersonaService/DeletePreference",       RULE_STOREFRONT},
    {"PersonaService/DeleteSubProfile",       RULE_STOREFRONT},
    {"PurgeService/PurgeErased",             OPERATOR},
    {"ScrubService/Scrub",                   OPERATOR},
    {"EvidenceService/RebuildEvidence",      OPERATOR},
    {"EvidenceService/GetEvidenceStatus",    RULE_ANALYST},
    {"RankerService/TrainRanker",            OPERATOR},
    {"RankerService/GetRanker",              RULE_ANALYST},
    {"RankerService/SetRankerEnabled",       OPERATOR},
    {"PriceService/QuotePrices",             RULE_STOREFRONT | RULE_URGENT},
    {"PriceService/ListRedemptions",         OPERATOR},
    {"PriceService/IssueCodes",              OPERATOR},
    {"PriceService/GetPriceHistory",         RULE_STOREFRONT | RULE_ANALYST},
    {"RecommendService/Recommend",           RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE},
    {"RecommendService/BatchRecommend",      RULE_STOREFRONT | RULE_ANALYST},
    {"RecommendService/RecommendPage",       RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE},
    {"RecommendService/RankItems",           RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE},
    {"RecommendService/FindLikelyBuyers",    OPERATOR},
    {"RecommendService/ExplainAnswer",       RULE_STOREFRONT | RULE_ANALYST | RULE_SHEDDABLE},
    {"SecretService/RotateSecret",           OPERATOR},
    {"ShardService/SplitShard",              OPERATOR},
    {"StockService/GetStockLevel",           EVERYONE},
    {"StockService/BatchGetStockLevels",     EVERYONE},
    {"StockService/ListStockLevels",         EVERYONE},
    {"StockService/CheckAvailability",       EVERYONE},
    {"StockService/WatchStock",              EVERYONE},
    {"StockService/ListMovements",           RULE_WAREHOUSE | RULE_ANALYST},
    {"StockService/GetCount",                RULE_WAREHOUSE | RULE_ANALYST},
    {"StockService/AdjustStock",             RULE_LOCATED | RULE_URGENT},
    {"StockService/BatchAdjustStock",        RULE_LOCATED | RULE_URGENT},
    {"StockService/SetStock",                RULE_LOCATED | RULE_URGENT},
    {"StockService/MoveStock",               RULE_LOCATED | RULE_URGENT},
    {"StockService/AllotStock",              RULE_LOCATED | RULE_URGENT},
    {"StockService/StartCount",              RULE_LOCATED},
    {"StockService/SubmitCount",             RULE_LOCATED},
    {"StockService/CloseCount",              RULE_LOCATED},
    {"StockService/StreamStockUpdates",      RULE_LOCATED},
    {"StockService/ListStreamSources",       RULE_WAREHOUSE | RULE_ANALYST},
    {"StockService/DeleteStreamSource",      OPERATOR},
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
