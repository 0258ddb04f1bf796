/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of souk.v1.CatalogService and souk.v1.LocationService. */
#include "client/lib/call_rows.h"
#include "client/lib/fields_catalog.h"
#include "client/lib/named_field.h"
#include "proto/souk/v1/catalog.grpc-c.h"
#include "proto/souk/v1/location.grpc-c.h"

/* The SKUs of a list are followed by one of these each, for which their struct has no room. */
struct sku_extra {
    const Souk__V1__Sku *message;
};

static const struct souk_sku *skus_back(Souk__V1__Sku *const *skus, size_t count,
                                        struct arena *arena)
{
    struct souk_sku *out =
        arena_zalloc(arena, count * (sizeof *out + sizeof(struct sku_extra)));
    for (size_t i = 0; i < count; i++) {
        (void)sku_decode(skus[i], &out[i], arena);
        ((struct sku_extra *)(out + count))[i].message = skus[i];
    }
    return out;
}

static const Souk__V1__Sku *sku_listed(const struct souk_sku_list_reply *reply,
                                       size_t index)
{
    static const Souk__V1__Sku none = SOUK__V1__SKU__INIT;
    return index < reply->sku_count
               ? ((const struct sku_extra *)(reply->skus + reply->sku_count))[index]
                     .message
               : &none;
}

char *souk_sku_list_field_json(const struct souk_sku_list_reply *reply, size_t index,
                               const char *field)
{
    return named_field_json(&sku_listed(reply, index)->base, field);
}

bool souk_sku_list_untracked(const struct souk_sku_list_reply *reply, size_t index)
{
    return sku_listed(reply, index)->tracking ==
           SOUK__V1__SKU_TRACKING__SKU_TRACKING_UNTRACKED;
}

enum souk_lot_tracking souk_sku_list_lot_tracking(const struct souk_sku_list_reply *reply,
                                                  size_t index)
{
    return (enum souk_lot_tracking)sku_listed(reply, index)->lot_tracking;
}

int64_t souk_sku_list_release_time_ms(const struct souk_sku_list_reply *reply,
                                      size_t index)
{
    return convert_time_back(sku_listed(reply, index)->release_time);
}

/* Likewise, the locations are followed by their routing. */
static const struct souk_location *locations_back(Souk__V1__Location *const *locations,
                                                  size_t count, struct arena *arena)
{
    struct souk_location *out =
        arena_zalloc(arena, count * (sizeof *out + sizeof(struct souk_location_routing)));
    struct souk_location_routing *routings = (void *)(out + count);
    for (size_t i = 0; i < count; i++) {
        const Souk__V1__LocationRouting *routing = locations[i]->routing;
        (void)location_decode(locations[i], &out[i], arena);
        routings[i] =
            routing != NULL
                ? (struct souk_location_routing){routing->priority, routing->disabled,
                                                 routing->supplied_by}
                : (struct souk_location_routing){.supplied_by = ""};
    }
    return out;
}

struct souk_location_routing
souk_location_list_routing(const struct souk_location_list_reply *reply, size_t index)
{
    const struct souk_location_routing *routings =
        (const void *)(reply->locations + reply->location_count);
    return index < reply->location_count
               ? routings[index]
               : (struct souk_location_routing){.supplied_by = ""};
}

/* clang-format off */
#define SKUS_ROWS (VALUE, skus, skus_back(in->skus, in->n_skus, arena)) (NUMBER, n_skus, sku_count)

/* The calls that a SKU, a product and a location have alike. */
#define RESOURCE_CALLS(service, name, Name) \
    WRITE_CALL(name##_upsert, service, Upsert##Name, upsert_##name, \
        souk_##name##_upsert_request, \
        (MESSAGE, name, name, name) (MASK, update_mask) (NUMBER, validate_only), \
        souk_##name##_upsert_reply, (MESSAGE, name, name, name) (NUMBER, created) STAMP_ROW); \
    CALL(name##_get, service, Get##Name, get_##name, \
        souk_##name##_get_request, (TEXT, name##_id) (READ, read), \
        souk_##name##_get_reply, (MESSAGE, name, name, name) STAMP_ROW)

RESOURCE_CALLS(catalog, sku, Sku);
RESOURCE_CALLS(catalog, product, Product);
RESOURCE_CALLS(location, location, Location);

CALL(sku_batch_get, catalog, BatchGetSkus, batch_get_skus,
    souk_sku_batch_get_request, (TEXTS, sku_ids, sku_ids, sku_id_count) (READ, read),
    souk_sku_batch_get_reply, SKUS_ROWS (TEXTS, missing_sku_ids, missing_sku_ids, missing_count));

CALL(sku_list, catalog, ListSkus, list_skus,
    souk_sku_list_request, PAGE_ROWS,
    souk_sku_list_reply, SKUS_ROWS (TEXT, next_page_token) STAMPS_ROW);

CALL(sku_find, catalog, ListSkus, list_skus,
    souk_sku_find_request, (BASE, list, sku_list_input) (TEXT, filter) (TEXT, query) (TEXT, query_language),
    souk_sku_list_reply, (CUSTOM, sku_list_output));

WRITE_CALL(sku_delete, catalog, DeleteSku, delete_sku,
    souk_sku_delete_request, (TEXT, sku_id) (TEXT, etag),
    souk_sku_delete_reply, STAMP_ROW);

CALL(identifier_resolve, catalog, ResolveIdentifier, resolve_identifier,
    souk_identifier_resolve_request, (TEXT, identifier) (READ, read),
    souk_identifier_resolve_reply, (MESSAGE, sku, sku, sku) (ENUM, kind) (NUMBER, retired));

CALL(identifier_list, catalog, ListIdentifiers, list_identifiers,
    souk_identifier_list_request, PAGE_ROWS,
    souk_identifier_list_reply,
    (EACH, identifiers, identifiers, identifier_count, identifier) (TEXT, next_page_token) STAMPS_ROW);

CALL(product_list, catalog, ListProducts, list_products,
    souk_product_list_request, PAGE_ROWS,
    souk_product_list_reply,
    (EACH, products, products, product_count, product) (TEXT, next_page_token) STAMPS_ROW);

WRITE_CALL(product_delete, catalog, DeleteProduct, delete_product,
    souk_product_delete_request, (TEXT, product_id) (TEXT, etag),
    souk_product_delete_reply, STAMP_ROW);

API_DECODER(generated_sku, GeneratedSku, souk_generated_sku,
    (MESSAGE, sku, sku, sku) (NUMBER, created) STATUS_ROW)

WRITE_CALL(sku_generate, catalog, GenerateSkus, generate_skus,
    souk_sku_generate_request,
    (TEXT, product_id) (TEXT, code_template) (MESSAGE, base_sku, base, sku) (NUMBER, validate_only),
    souk_sku_generate_reply, (EACH, skus, skus, sku_count, generated_sku));

CALL(location_list, location, ListLocations, list_locations,
    souk_location_list_request, PAGE_ROWS,
    souk_location_list_reply,
    (VALUE, locations, locations_back(in->locations, in->n_locations, arena))
    (NUMBER, n_locations, location_count) (TEXT, next_page_token) STAMPS_ROW);
/* clang-format on */
