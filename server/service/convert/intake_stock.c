/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of levels, and holds. */
#include "server/service/convert/intake.h"

#include <string.h>

#include "server/service/convert/check.h"
#include "server/service/convert/intake_private.h"
#include "server/service/convert/refusal.h"
#include "server/service/service_state.h"
#include "shard/base/identifier.h"

/* --- Stock ------------------------------------------------------------------------- */

enum status intake_trace(const char *lot, char *const *serials, size_t count,
                         struct arena *arena, struct inventory_trace *out,
                         struct problem *problem)
{
    size_t size = 0;
    *out = (struct inventory_trace){.lot = slice_from_string(lot)};
    if (count == 0) {
        return STATUS_OK;
    }
    for (size_t i = 0; i < count; i++) {
        size += strlen(serials[i]) + 1;
    }
    char *list = arena_alloc(arena, size);
    TRY(intake_allocated(list, problem));
    out->serials = slice_of(list, size);
    for (size_t i = 0; i < count; i++) {
        size = strlen(serials[i]) + 1;
        memcpy(list, serials[i], size);
        list += size;
    }
    return STATUS_OK;
}

enum status intake_expiry(const char *field, const Google__Protobuf__Timestamp *time,
                          int64_t *out_ms, struct problem *problem)
{
    if (time == NULL) {
        return STATUS_OK;
    }
    TRY(check_time(field, time, out_ms, problem));
    return *out_ms > 0 ? STATUS_OK
                       : problem_set(problem, STATUS_INVALID, field,
                                     "%s: must be after 1970", field);
}

enum status intake_adjustment(const Souk__V1__StockAdjustment *adjustment,
                              struct arena *arena, struct inventory_stock_adjust *out,
                              struct problem *problem)
{
    *out = (struct inventory_stock_adjust){0};
    REJECT_IF(adjustment == NULL, "adjustment", "missing");
    TRY(check_id("adjustment.sku_id", adjustment->sku_id, &out->sku_id, problem));
    TRY(check_id("adjustment.location_id", adjustment->location_id, &out->location_id,
                 problem));
    TRY(check_text("adjustment.reference", adjustment->reference,
                   INVENTORY_REFERENCE_BYTES_MAX, &out->reference, problem));
    TRY(check_time("adjustment.occurred_time", adjustment->occurred_time,
                   &out->occurred_ms, problem));
    REJECT_IF(adjustment->quantity == 0, "adjustment.quantity",
              "0 changes nothing; give the difference");
    REJECT_IF((unsigned)adjustment->reason >= STOCK_REASON_HOLD, "adjustment.reason",
              "only the server may use this reason");
    out->bucket = adjustment->bucket == 0 ? STOCK_BUCKET_ON_HAND
                                          : (enum stock_bucket)adjustment->bucket;
    if (adjustment->quantity == INT64_MIN) {
        /* No level holds so much, and its amount has no place in an answer. */
        return problem_set(problem, STATUS_INVALID, "adjustment.quantity",
                           "adjustment.quantity: not below -9223372036854775807");
    }
    out->delta = adjustment->quantity;
    out->reason = (enum stock_reason)adjustment->reason;
    TRY(intake_expiry("adjustment.expire_time", adjustment->expire_time, &out->expire_ms,
                      problem));
    REJECT_IF(out->expire_ms != 0 && (out->delta < 0 || adjustment->lot[0] == '\0'),
              "adjustment.expire_time", "needs a lot and a positive quantity");
    return intake_trace(adjustment->lot, adjustment->serials, adjustment->n_serials,
                        arena, &out->trace, problem);
}

enum status intake_bucket(struct inventory_stock_set *out, enum stock_bucket bucket,
                          const char *field, int64_t value, struct problem *problem)
{
    REJECT_IF(value < 0, field, "must not be negative");
    out->mask |= 1u << bucket;
    out->buckets[bucket] = value;
    return STATUS_OK;
}

static enum status intake_set_buckets(const Souk__V1__SetStockRequest *request,
                                      struct inventory_stock_set *out,
                                      struct problem *problem)
{
    if (request->on_hand_change_case ==
        SOUK__V1__SET_STOCK_REQUEST__ON_HAND_CHANGE_ON_HAND) {
        TRY(intake_bucket(out, STOCK_BUCKET_ON_HAND, "on_hand", request->on_hand,
                          problem));
    }
    TRY(INTAKE_BUCKET(out, SAFETY_STOCK, "", request, safety_stock, problem));
    TRY(INTAKE_BUCKET(out, BACKORDER_LIMIT, "", request, backorder_limit, problem));
    TRY(INTAKE_BUCKET(out, DAMAGED, "", request, damaged, problem));
    TRY(INTAKE_BUCKET(out, QUALITY_CONTROL, "", request, quality_control, problem));
    TRY(INTAKE_BUCKET(out, INCOMING, "", request, incoming, problem));
    if (out->mask == 0) {
        return problem_set(problem, STATUS_INVALID, "on_hand",
                           "nothing to write: give on_hand, damaged, quality_control, "
                           "incoming, safety_stock or backorder_limit");
    }
    return STATUS_OK;
}

enum status intake_move(const Souk__V1__MoveStockRequest *request, struct arena *arena,
                        struct inventory_stock_move *out, struct problem *problem)
{
    *out = (struct inventory_stock_move){.quantity = request->quantity};
    TRY(check_id("sku_id", request->sku_id, &out->sku_id, problem));
    TRY(check_id("from_location_id", request->from_location_id, &out->location_id,
                 problem));
    TRY(check_id_or_empty("to_location_id", request->to_location_id, &out->to_location_id,
                          problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(check_time("occurred_time", request->occurred_time, &out->occurred_ms, problem));
    REJECT_IF((unsigned)request->reason >= STOCK_REASON_HOLD, "reason",
              "only the server may use this reason");
    if (out->to_location_id.size == 0) {
        out->to_location_id = out->location_id;
    }
    out->bucket = request->from_bucket == 0 ? STOCK_BUCKET_ON_HAND
                                            : (enum stock_bucket)request->from_bucket;
    out->to_bucket = request->to_bucket == 0 ? STOCK_BUCKET_ON_HAND
                                             : (enum stock_bucket)request->to_bucket;
    out->reason = (enum stock_reason)request->reason;
    TRY(intake_expiry("expire_time", request->expire_time, &out->expire_ms, problem));
    return intake_trace(request->lot, request->serials, request->n_serials, arena,
                        &out->trace, problem);
}

enum status intake_set(const Souk__V1__SetStockRequest *request,
                       struct inventory_stock_set *out, struct problem *problem)
{
    *out = (struct inventory_stock_set){0};
    TRY(check_id("sku_id", request->sku_id, &out->sku_id, problem));
    TRY(check_id("location_id", request->location_id, &out->location_id, problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(check_time("occurred_time", request->occurred_time, &out->occurred_ms, problem));
    REJECT_IF((unsigned)request->reason >= STOCK_REASON_HOLD, "reason",
              "only the server may use this reason");
    TRY(intake_set_buckets(request, out, problem));
    out->reason = (enum stock_reason)request->reason;
    if (request->condition_case ==
        SOUK__V1__SET_STOCK_REQUEST__CONDITION_EXPECTED_ON_HAND) {
        out->has_expected_on_hand = true;
        out->expected_on_hand = request->expected_on_hand;
    } else if (request->condition_case == SOUK__V1__SET_STOCK_REQUEST__CONDITION_ETAG) {
        return check_etag("etag", request->etag, &out->etag, problem);
    }
    return STATUS_OK;
}

/* --- Holds ------------------------------------------------------------------------- */

static enum status intake_line(const Souk__V1__HoldLine *line, size_t index,
                               struct inventory_hold_line *out, struct problem *problem)
{
    *out = (struct inventory_hold_line){.quantity = line->quantity};
    TRY(check_id_at((struct check_place){"lines", index, ".sku_id"}, line->sku_id,
                    &out->sku_id, problem));
    if (line->location_id[0] != '\0') {
        TRY(check_id_at((struct check_place){"lines", index, ".location_id"},
                        line->location_id, &out->location_id, problem));
    }
    REJECT_IF(line->quantity <= 0, FIELD_PATH("lines[%zu].quantity", index),
              "must be greater than 0");
    return STATUS_OK;
}

enum status intake_hold_lines(Souk__V1__HoldLine *const *lines, size_t count,
                              struct arena *arena,
                              const struct inventory_hold_line **out_lines,
                              struct problem *problem)
{
    struct inventory_hold_line *taken = arena_alloc(arena, (count + 1) * sizeof *taken);
    TRY(intake_allocated(taken, problem));
    for (size_t i = 0; i < count; i++) {
        TRY(intake_line(lines[i], i, &taken[i], problem));
    }
    *out_lines = taken;
    return STATUS_OK;
}

static enum status intake_replaces(const Souk__V1__CreateHoldRequest *request,
                                   struct arena *arena, struct inventory_hold_create *out,
                                   struct problem *problem)
{
    TRY(check_count("replaces", request->n_replaces, 0, INVENTORY_REPLACES_MAX, problem));
    struct inventory_hold_id *ids =
        arena_alloc(arena, (request->n_replaces + 1) * sizeof *ids);
    TRY(intake_allocated(ids, problem));
    for (size_t i = 0; i < request->n_replaces; i++) {
        struct slice id;
        TRY(check_id_at((struct check_place){"replaces", i, ""}, request->replaces[i],
                        &id, problem));
        if (inventory_hold_id_parse(id, &ids[i]) != STATUS_OK) {
            return refusal_missing(problem, FIELD_PATH("replaces[%zu]", i), "hold", id,
                                   NULL);
        }
    }
    out->replaces = ids;
    out->replace_count = (uint32_t)request->n_replaces;
    return STATUS_OK;
}

enum status intake_near(const Souk__V1__GeoPoint *point, struct geo_point *out,
                        struct problem *problem)
{
    *out = (struct geo_point){0, 0};
    if (point != NULL) {
        *out = (struct geo_point){point->latitude_e7, point->longitude_e7};
    }
    return geo_on_globe(*out) ? STATUS_OK
                              : problem_set(problem, STATUS_INVALID, "near",
                                            "near: out of range; degrees times 10^7, "
                                            "latitude within 90, longitude within 180");
}

enum status intake_hold(const Souk__V1__CreateHoldRequest *request,
                        const struct settings *settings, struct arena *arena,
                        struct inventory_hold_create *out, struct problem *problem)
{
    int64_t life_max_ms = settings->hold_ttl_max_s * 1000;
    *out = (struct inventory_hold_create){
        .mode = request->mode == SOUK__V1__HOLD_MODE__HOLD_MODE_BEST_EFFORT
                    ? HOLD_MODE_BEST_EFFORT
                    : HOLD_MODE_ALL_OR_NOTHING,
        .allow_backorder = request->allow_backorder || request->allow_preorder,
        .allow_preorder = request->allow_preorder,
        .allow_split = request->allow_split,
        .fewest_parcels = request->fewest_parcels,
        .ttl_ms = settings->hold_ttl_default_s * 1000,
        .life_max_ms = life_max_ms,
        .owner_holds_max = (uint32_t)settings->owner_holds_max,
        .unowned_holds_max = (uint32_t)settings->unowned_holds_max,
        .lines_max = (uint32_t)settings->hold_lines_max,
    };
    TRY(check_count("lines", request->n_lines, 1, out->lines_max, problem));
    TRY(intake_hold_lines(request->lines, request->n_lines, arena, &out->lines, problem));
    out->line_count = (uint32_t)request->n_lines;
    TRY(check_text("owner", request->owner, INVENTORY_ID_BYTES_MAX, &out->owner,
                   problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(check_text("channel", request->channel, INVENTORY_ID_BYTES_MAX, &out->channel,
                   problem));
    if (request->ttl != NULL) {
        TRY(check_ttl("ttl", request->ttl, life_max_ms, &out->ttl_ms, problem));
        out->ttl_kind = HOLD_TTL_DURATION;
    } else if (out->ttl_ms > life_max_ms) {
        out->ttl_ms = life_max_ms;
    }
    TRY(intake_replaces(request, arena, out, problem));
    TRY(intake_near(request->near, &out->near, problem));
    out->nonce = service_nonce();
    out->prepare_ms = settings->hold_prepare_ms;
    out->best_effort_spans = true;
    out->uncountable_is_short = true;
    return STATUS_OK;
}

enum status allot_take(const Souk__V1__StockAllotment *from, const char *path,
                       struct inventory_allotment *out, struct problem *problem)
{
    TRY(check_text(FIELD_PATH("%s.channel", path), from->channel, INVENTORY_ID_BYTES_MAX,
                   &out->channel, problem));
    if (from->amount_case == SOUK__V1__STOCK_ALLOTMENT__AMOUNT_UNITS) {
        out->units = from->units;
    } else if (from->amount_case == SOUK__V1__STOCK_ALLOTMENT__AMOUNT_SHARE) {
        out->share = from->share;
    }
    return STATUS_OK;
}
