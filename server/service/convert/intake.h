/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Messages to plain structs, checked. The structs borrow from the message; arrays lie in
 * the arena. Field paths in problems begin with `prefix`.
 */
#ifndef SOUK_SERVER_SERVICE_INTAKE_H
#define SOUK_SERVER_SERVICE_INTAKE_H

#include "proto/souk/v1/catalog.pb-c.h"
#include "proto/souk/v1/customer.pb-c.h"
#include "proto/souk/v1/event.pb-c.h"
#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/location.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "shard/base/arena.h"
#include "shard/base/setting.h"
#include "shard/base/status.h"
#include "shard/customer/command.h"
#include "shard/inventory/command.h"

struct service;

/* `mask` NULL: all fields; one that names no field to write: SKU_FIELDS_NONE. */
MUST_USE enum status intake_sku(const Souk__V1__Sku *sku,
                                const Google__Protobuf__FieldMask *mask,
                                const struct settings *settings, struct arena *arena,
                                struct inventory_sku_upsert *out,
                                struct problem *problem);
/* The NAME of a mask path "attributes.NAME"; NULL for any other path. */
const char *intake_attribute_path(const char *path);
struct intake_names {
    const struct slice *items;
    uint32_t count;
};
/* The attributes that a mask names singly; none if it also names all of them. `written` are
 * those of the request. */
MUST_USE enum status intake_merged_names(const Google__Protobuf__FieldMask *mask,
                                         const struct intake_names *written,
                                         struct arena *arena, struct intake_names *out,
                                         struct problem *problem);
/* The same, into what intake_customer made. */
MUST_USE enum status intake_customer_merged(const Google__Protobuf__FieldMask *mask,
                                            struct arena *arena,
                                            struct customer_upsert *upsert,
                                            struct problem *problem);
MUST_USE enum status intake_product(const Souk__V1__Product *product,
                                    const Google__Protobuf__FieldMask *mask,
                                    struct arena *arena,
                                    struct inventory_product_upsert *out,
                                    struct problem *problem);
MUST_USE enum status intake_location(const Souk__V1__Location *location,
                                     const Google__Protobuf__FieldMask *mask,
                                     struct arena *arena,
                                     struct inventory_location_upsert *out,
                                     struct problem *problem);
MUST_USE enum status intake_lot_block(const Souk__V1__LotBlock *block,
                                      struct inventory_lot_block *out,
                                      struct problem *problem);
/* These pack a lot_snapshot.h; the check of the command validates it. */
MUST_USE enum status intake_stock_lots(Souk__V1__Lot *const *lots, size_t count,
                                       struct arena *arena, struct slice *out,
                                       struct problem *problem);
MUST_USE enum status intake_counted_lots(const Souk__V1__CountedLine *line,
                                         struct arena *arena, struct slice *out,
                                         struct problem *problem);
/* The expiry of a lot; `time` may be NULL. */
MUST_USE enum status intake_expiry(const char *field,
                                   const Google__Protobuf__Timestamp *time,
                                   int64_t *out_ms, struct problem *problem);
/* Packs a lot and serial numbers; the check of the command validates them. */
MUST_USE enum status intake_trace(const char *lot, char *const *serials, size_t count,
                                  struct arena *arena, struct inventory_trace *out,
                                  struct problem *problem);
MUST_USE enum status intake_adjustment(const Souk__V1__StockAdjustment *adjustment,
                                       struct arena *arena,
                                       struct inventory_stock_adjust *out,
                                       struct problem *problem);
MUST_USE enum status intake_set(const Souk__V1__SetStockRequest *request,
                                struct inventory_stock_set *out, struct problem *problem);
MUST_USE enum status intake_move(const Souk__V1__MoveStockRequest *request,
                                 struct arena *arena, struct inventory_stock_move *out,
                                 struct problem *problem);
/* Lines of a hold, each a SKU with a quantity above 0. */
MUST_USE enum status intake_hold_lines(Souk__V1__HoldLine *const *lines, size_t count,
                                       struct arena *arena,
                                       const struct inventory_hold_line **out_lines,
                                       struct problem *problem);
/* Where something is wanted; `point` may be NULL: it is not known. */
MUST_USE enum status intake_near(const Souk__V1__GeoPoint *point, struct geo_point *out,
                                 struct problem *problem);
/* Lines, owner, time to live. */
MUST_USE enum status intake_hold(const Souk__V1__CreateHoldRequest *request,
                                 const struct settings *settings, struct arena *arena,
                                 struct inventory_hold_create *out,
                                 struct problem *problem);
MUST_USE enum status intake_customer(const struct service *service,
                                     const Souk__V1__Customer *customer,
                                     struct arena *arena, struct customer_upsert *out,
                                     struct problem *problem);
/* Restricts what intake_customer made to the paths of `mask`, which may be NULL. */
MUST_USE enum status intake_customer_mask(const struct service *service,
                                          const Google__Protobuf__FieldMask *mask,
                                          struct arena *arena,
                                          struct customer_upsert *upsert,
                                          struct problem *problem);
/* The pseudonym of who is meant; of the two ids one is set, the other NULL. */
MUST_USE enum status intake_person(const struct service *service, const char *customer_id,
                                   const char *visitor_id, struct hash128 *out,
                                   struct problem *problem);
/* An empty id, or that of a sub-profile in a request that names a customer. */
MUST_USE enum status intake_profile_id(const struct service *service,
                                       const char *profile_id, bool of_customer,
                                       struct slice *out, struct problem *problem);
/* `line` of an import, or 0: then an event_id is required. */
MUST_USE enum status intake_event(const struct service *service,
                                  const Souk__V1__Event *event, uint64_t line,
                                  int64_t now_ms, struct customer_event *out,
                                  struct problem *problem);

/* One as it is set; `path` is the field's, for refusals. */
MUST_USE enum status allot_take(const Souk__V1__StockAllotment *from, const char *path,
                                struct inventory_allotment *out, struct problem *problem);

/* Encodes a hold's buyer (shard/base/sale.h) into the arena; no bytes for NULL. */
MUST_USE enum status intake_buyer(const struct service *service,
                                  const Souk__V1__Buyer *buyer, struct arena *arena,
                                  struct slice *out, struct problem *problem);

MUST_USE enum status intake_attribute(const Souk__V1__Attribute *attribute,
                                      const char *field, struct inventory_attribute *out,
                                      struct problem *problem);
/* The new value of one bucket. */
MUST_USE enum status intake_bucket(struct inventory_stock_set *out,
                                   enum stock_bucket bucket, const char *field,
                                   int64_t value, struct problem *problem);
/* The same for a field that is alone in its oneof, if it is set. */
#define INTAKE_BUCKET(out, BUCKET, prefix, message, field, problem)                      \
    ((message)->field##_change_case == 0                                                 \
         ? STATUS_OK                                                                     \
         : intake_bucket(out, STOCK_BUCKET_##BUCKET, prefix #field, (message)->field,    \
                         problem))

/* intake_person for the oneof `actor` of a message, whose type is named in capitals. */
#define INTAKE_ACTOR(service, message, TYPE, out, problem)                               \
    intake_person(                                                                       \
        service, ACTOR_IS(message, TYPE, CUSTOMER) ? (message)->customer_id : NULL,      \
        ACTOR_IS(message, TYPE, VISITOR) ? (message)->visitor_id : NULL, out, problem)
#define ACTOR_IS(message, TYPE, KIND)                                                    \
    ((message)->actor_case == SOUK__V1__##TYPE##__ACTOR_##KIND##_ID)

#endif
