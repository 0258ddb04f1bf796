/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a SKU that give its stock a meaning. The journal follows their changes. */
#ifndef SOUK_CLIENT_CLI_CORE_SKU_TRACKING_H
#define SOUK_CLIENT_CLI_CORE_SKU_TRACKING_H

#include "client/cli/core/field.h"

#define SKU_TRACKING_MASK "tracking,kit,lotTracking,unit,unitExponent"

/* Returns a new SKU with only those fields. Defaults are explicit where a write would take them for "unchanged". */
static inline json_t *sku_tracking_of(const json_t *sku)
{
    static const char *const fields[] = {"tracking", "kit", "lot_tracking", "unit",
                                         "unit_exponent"};
    json_t *tracking = json_pack("{s:s, s:s}", "tracking", "SKU_TRACKING_TRACKED",
                                 "lot_tracking", "LOT_TRACKING_NONE");
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        field_copy(tracking, sku, fields[i]);
    }
    return tracking;
}

static inline bool sku_tracking_has_stock(const json_t *sku)
{
    return !field_is(sku, "tracking", "SKU_TRACKING_UNTRACKED") &&
           json_object_get(sku, "kit") == NULL;
}

#endif
