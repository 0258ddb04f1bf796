/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks the owner of the identifier as it was given, for a SKU of this id or an alias row;
 * then, when it is a GTIN written shorter, the owner of its 14 digits; then the SKU that a
 * row names. The row says whose the identifier is, the SKU whether it lists it: a SKU that
 * was never written with it is not found under it.
 */
#include "proto/souk/v1/catalog.grpc-c.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/gtin.h"

enum {
    RESOLVE_READS_MAX = 3,
};

struct resolve {
    struct edge_one *one;
    struct slice asked;
    struct slice canonical;
    struct inventory_alias alias;
    struct replica_stamp stamps[RESOLVE_READS_MAX];
    unsigned reads;
};

static void resolve_reply(struct resolve *resolve, const struct inventory_sku *sku,
                          Souk__V1__IdentifierKind kind, bool retired)
{
    struct edge_one *one = resolve->one;
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__ResolveIdentifierResponse response =
        SOUK__V1__RESOLVE_IDENTIFIER_RESPONSE__INIT;
    response.sku = reply_sku(&reply, sku);
    response.kind = kind;
    response.retired = retired;
    REPLY_EACH(&reply, &response, stamps, resolve->reads,
               reply_stamp(&reply, &resolve->stamps[i]));
    edge_reply_stamped(&one->edge, &reply, &response.base, resolve->stamps,
                       resolve->reads, false);
}

static void resolve_fail(struct resolve *resolve, const char *why, struct slice sku_id)
{
    EDGE_FAIL(&resolve->one->edge, STATUS_NOT_FOUND, "identifier",
              "no SKU is found under '%.*s'%s%.*s", (int)resolve->asked.size,
              (const char *)resolve->asked.data, why, (int)sku_id.size,
              (const char *)sku_id.data);
}

/* Whether the SKU lists the identifier, and as what. */
static bool resolve_listed(const struct resolve *resolve, const struct inventory_sku *sku,
                           Souk__V1__IdentifierKind *out_kind)
{
    struct arena *arena = resolve->one->edge.arena;
    if (slice_equal(inventory_identifier_canonical(sku->sku_id, arena),
                    resolve->alias.identifier)) {
        *out_kind = SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_SKU_ID;
        return true;
    }
    for (uint32_t i = 0; i < sku->gtin_count; i++) {
        if (slice_equal(inventory_identifier_canonical(sku->gtins[i], arena),
                        resolve->alias.identifier)) {
            *out_kind = SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_GTIN;
            return true;
        }
    }
    for (uint32_t i = 0; i < sku->alias_count; i++) {
        if (slice_equal(inventory_identifier_canonical(sku->aliases[i], arena),
                        resolve->alias.identifier)) {
            *out_kind = SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_ALIAS;
            return true;
        }
    }
    *out_kind = gtin_valid(resolve->alias.identifier)
                    ? SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_GTIN
                    : SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_ALIAS;
    return false;
}

static void resolve_got_sku(struct edge_one *one)
{
    struct resolve *resolve = one->user;
    const struct inventory_answer *answer = &one->answer.inventory;
    Souk__V1__IdentifierKind kind;
    resolve->stamps[resolve->reads++] = one->call.stamp;
    bool found = answer->sku_count > 0;
    bool listed = found && resolve_listed(resolve, &answer->skus[0], &kind);
    if (!found || (!listed && resolve->alias.state != INVENTORY_ALIAS_BOUND)) {
        resolve_fail(resolve, "; it is kept for the SKU ", resolve->alias.sku_id);
        return;
    }
    resolve_reply(resolve, &answer->skus[0], kind, !listed);
}

static void resolve_ask_sku(struct resolve *resolve)
{
    struct edge_one *one = resolve->one;
    one->query =
        INVENTORY_READ(SKU_BATCH, .sku_ids = &resolve->alias.sku_id, .sku_count = 1);
    edge_ask_owner(one, resolve->alias.sku_id, resolve_got_sku);
}

static void resolve_ask(struct resolve *resolve, struct slice identifier,
                        edge_finish *finish)
{
    struct edge_one *one = resolve->one;
    one->query = INVENTORY_READ(IDENTIFIER, .identifier = identifier);
    edge_ask_owner(one, identifier, finish);
}

static void resolve_found(struct edge_one *one)
{
    struct resolve *resolve = one->user;
    const struct inventory_answer *answer = &one->answer.inventory;
    bool again = resolve->reads == 0 && !slice_equal(resolve->asked, resolve->canonical);
    resolve->stamps[resolve->reads++] = one->call.stamp;
    if (answer->sku_count > 0 && resolve->reads == 1) {
        resolve_reply(resolve, &answer->skus[0],
                      SOUK__V1__IDENTIFIER_KIND__IDENTIFIER_KIND_SKU_ID, false);
    } else if (answer->has_alias) {
        resolve->alias = answer->alias;
        resolve_ask_sku(resolve);
    } else if (again) {
        resolve_ask(resolve, resolve->canonical, resolve_found);
    } else {
        resolve_fail(resolve, "", slice_of(NULL, 0));
    }
}

RPC_INTAKE(ResolveIdentifier, edge_one, one)
{
    struct resolve *resolve = arena_zalloc(edge->arena, sizeof *resolve);
    TRY(edge_allocated(resolve, problem));
    TRY(check_id("identifier", request->identifier, &resolve->asked, problem));
    TRY(edge_read_options(edge, request->read, problem));
    resolve->one = one;
    resolve->canonical = inventory_identifier_canonical(resolve->asked, edge->arena);
    one->user = resolve;
    resolve_ask(resolve, resolve->asked, resolve_found);
    return STATUS_OK;
}

/* --- All of them --------------------------------------------------------------------- */

/* clang-format off */
static REPLY_FIELDS(identifier_reply, inventory_alias, Identifier, identifier,
    (TEXT, identifier)
    (TEXT, sku_id))
    /* clang-format on */

    EDGE_LIST_ITEM(resolve_item, aliases, identifier_reply)

        RPC_INTAKE(ListIdentifiers, edge_list, list)
{
    const struct edge_listing listing = {.list = PAGE_LIST_IDENTIFIERS,
                                         EDGE_LIST_REQUEST(request),
                                         .query = {.kind = INVENTORY_QUERY_ALIAS_LIST},
                                         .count_offset = EDGE_LIST_COUNT(alias_count),
                                         .item = resolve_item};
    return edge_list_start(list, &listing, problem);
}
