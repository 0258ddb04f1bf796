/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of SKUs, products and locations. */
#ifndef SOUK_CLIENT_LIB_FIELDS_CATALOG_H
#define SOUK_CLIENT_LIB_FIELDS_CATALOG_H

#include <string.h>

#include "client/include/souk/catalog.h"
#include "client/include/souk/import.h"
#include "client/include/souk/location.h"
#include "client/lib/rows.h"
#include "proto/souk/v1/catalog.pb-c.h"
#include "proto/souk/v1/location.pb-c.h"

/* clang-format off */
API(attribute, Attribute, souk_attribute,
    (TEXT, name)
    (DECODED, VALUE, text, "")
    (CHOICE, in->kind == SOUK_ATTRIBUTE_NUMBER, NUMBER, number)
    (CHOICE, in->kind == SOUK_ATTRIBUTE_FLAG, NUMBER, flag)
    (CHOICE, true, TEXT, text)
    (DECODED, IF, in->value_case == SOUK__V1__ATTRIBUTE__VALUE_NUMBER, VALUE, kind, SOUK_ATTRIBUTE_NUMBER)
    (DECODED, IF, in->value_case == SOUK__V1__ATTRIBUTE__VALUE_FLAG, VALUE, kind, SOUK_ATTRIBUTE_FLAG))

API(sku, Sku, souk_sku,
    (EACH, attributes, attributes, attribute_count, attribute)
    (EACH, options, options, option_count, attribute)
    (TEXTS, category_path, category_path, category_count)
    (TEXTS, gtins, gtins, gtin_count)
    (TEXTS, aliases, aliases, alias_count)
    (NUMBERS, embedding, embedding, embedding_count, UINT32_MAX)
    (TEXT, sku_id) (TEXT, product_id) (TEXT, name) (ENUM, state) (TEXT, brand) (MONEY, price)
    (MONEY, cost) (TEXT, unit) (NUMBER, unit_exponent) (TEXT, etag) TIMES_ROWS)

API(identifier, Identifier, souk_identifier, (TEXT, identifier) (TEXT, sku_id))

API(option_axis, OptionAxis, souk_option_axis, (TEXT, name) (TEXTS, values, values, value_count))

API(product, Product, souk_product,
    (TEXTS, category_path, category_path, category_count)
    (EACH, axes, axes, axis_count, option_axis)
    (TEXT, product_id) (TEXT, name) (TEXT, brand) (TEXT, etag) TIMES_ROWS)

API(location, Location, souk_location,
    (TEXTS, channels, channels, channel_count)
    (TEXT, location_id) (TEXT, name) (ENUM, type) (TEXT, address) (NUMBER, latitude_e7)
    (NUMBER, longitude_e7) (TEXT, time_zone) (TEXT, etag) TIMES_ROWS)

API_ENCODER(list_price, ListPrice, souk_import_list_price,
    (TEXT, price_list) (TEXT, competitor) (MONEY, price) (MONEY, cost) (NUMBER, min_quantity)
    (TIME, start_time) (TIME, end_time) (NUMBER, remove))
/* clang-format on */

/* A write of one list price to a SKU that exists. */
static inline Souk__V1__Sku *sku_price_message(struct arena *arena,
                                               const struct souk_import_list_price *price,
                                               Google__Protobuf__FieldMask **out_mask)
{
    static const char *const mask[] = {"list_prices.entries"};
    Souk__V1__Sku *out =
        sku_message(arena, &(struct souk_sku){.sku_id = price->sku_id, .etag = "*"});
    out->list_prices = arena_alloc(arena, sizeof(void *));
    out->list_prices[out->n_list_prices++] = list_price_message(arena, price);
    *out_mask = convert_mask(arena, mask, 1);
    return out;
}

/* The message of an import row or a stream update. See souk_sku.create_time_ms. */
static inline Souk__V1__Sku *sku_tracked_message(struct arena *arena,
                                                 const struct souk_sku *sku,
                                                 enum souk_import_kind kind,
                                                 const char *const *mask,
                                                 size_t mask_count)
{
    Souk__V1__Sku *out = sku_message(arena, sku);
    for (size_t i = 0; i < mask_count; i++) {
        if (mask[i] != NULL && strcmp(mask[i], "release_time") == 0) {
            out->release_time = convert_time(arena, sku->create_time_ms);
        }
    }
    if (kind != SOUK_IMPORT_SKU && kind != 0) {
        out->tracking = kind == SOUK_IMPORT_UNTRACKED_SKU
                            ? SOUK__V1__SKU_TRACKING__SKU_TRACKING_UNTRACKED
                            : SOUK__V1__SKU_TRACKING__SKU_TRACKING_TRACKED;
    }
    if (kind == SOUK_IMPORT_SKU_BY_LOT) {
        out->lot_tracking = SOUK__V1__LOT_TRACKING__LOT_TRACKING_LOTS;
    } else if (kind == SOUK_IMPORT_SKU_BY_SERIAL) {
        out->lot_tracking = SOUK__V1__LOT_TRACKING__LOT_TRACKING_SERIALS;
    }
    return out;
}

#endif
