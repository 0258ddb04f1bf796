/* SPDX-License-Identifier: Apache-2.0 */
/* Decides how to take back one change of an undo file, from what the store says now. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_UNDO_PLAN_H
#define SOUK_CLIENT_CLI_IMPORT_UNDO_PLAN_H

#include <jansson.h>
#include <stdbool.h>

/* Begins the reference of the movement that undoes an import. */
#define UNDO_REFERENCE "undo-import:"

/* With neither a request nor a conflict, the change was never applied or is undone already. */
struct undo_plan {
    json_t *
        request; /* the caller's; its etag makes it fail if the store changes meanwhile */
    const char *conflict; /* why the value is left alone; a literal */
    bool oversold;        /* more units have left than the level had without the import */
};

/* Whether undo_plan_level needs this movement. Sales, receipts and the like are simply kept. */
bool undo_plan_needs(const json_t *movement);
/* Returns an array of a SetStockRequest, an AdjustStockRequest or both. `movements` are those of the level since the change was planned, newest first. */
struct undo_plan undo_plan_level(const json_t *change, const json_t *level,
                                 const json_t *movements, const char *reference);
/* For a change with `lots`: returns an array of AdjustStockRequest. `stored` are the level's lots. */
struct undo_plan undo_plan_lots(const json_t *change, const json_t *level,
                                const json_t *stored, const json_t *movements,
                                const char *reference);
/* Returns an UpsertSkuRequest for a list price, or else for the SKU's own. */
struct undo_plan undo_plan_price(const json_t *change, const json_t *sku, bool listed);

#endif
