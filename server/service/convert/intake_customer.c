/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <string.h>

#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/service_state.h"
#include "shard/base/identifier.h"
#include "shard/base/sale.h"
#include "shard/base/uuid.h"

enum {
    INTAKE_FIELD_BYTES = 96,
};
#define INTAKE_BEHIND_MS ((int64_t)CUSTOMER_CLOCK_BEHIND_DAYS * 24 * 60 * 60 * 1000)

_Static_assert((int)CUSTOMER_ATTRIBUTE_TEXT == INVENTORY_ATTRIBUTE_TEXT &&
                   (int)CUSTOMER_ATTRIBUTE_NUMBER == INVENTORY_ATTRIBUTE_NUMBER &&
                   (int)CUSTOMER_ATTRIBUTE_FLAG == INVENTORY_ATTRIBUTE_FLAG &&
                   (int)CUSTOMER_TEXT_BYTES_MAX == INVENTORY_TEXT_BYTES_MAX,
               "customers and SKUs share the conversions of attributes");

static enum status intake_customer_attributes(const Souk__V1__Customer *customer,
                                              size_t count_max, struct arena *arena,
                                              struct customer_profile *out,
                                              struct problem *problem)
{
    size_t count = customer->n_attributes;
    char field[INTAKE_FIELD_BYTES];
    TRY(check_count("customer.attributes", count, 0, count_max, problem));
    struct customer_attribute *items = arena_alloc(arena, (count + 1) * sizeof *items);
    TRY(check_allocated("", items, problem));
    for (size_t i = 0; i < count; i++) {
        snprintf(field, sizeof field, "customer.attributes[%zu]", i);
        struct inventory_attribute taken;
        TRY(intake_attribute(customer->attributes[i], field, &taken, problem));
        items[i] =
            (struct customer_attribute){.name = taken.name,
                                        .kind = (enum customer_attribute_kind)taken.kind,
                                        .text = taken.text,
                                        .number = taken.number};
        for (size_t j = 0; j < i; j++) {
            REJECT_IF(slice_equal(items[j].name, items[i].name), field,
                      "duplicates the name at index %zu", j);
        }
    }
    out->attributes = items;
    out->attribute_count = (uint32_t)count;
    return STATUS_OK;
}

/* Below level 2 nobody has granted it, so a withdrawal has nothing to write. */
static enum status intake_marketing(const struct service *service,
                                    const Souk__V1__Consent *consent,
                                    struct customer_upsert *out, struct problem *problem)
{
    out->marketing_written = consent->_marketing_granted_case != 0;
    out->profile.marketing_granted = out->marketing_written && consent->marketing_granted;
    if (out->profile.marketing_granted) {
        return service_require_level(service, FEATURE_LEVEL_2, "marketing consent",
                                     problem);
    }
    out->marketing_written &= service_cluster_level(service) >= FEATURE_LEVEL_2;
    return STATUS_OK;
}

enum status intake_customer(const struct service *service,
                            const Souk__V1__Customer *customer, struct arena *arena,
                            struct customer_upsert *out, struct problem *problem)
{
    size_t attributes_max = (size_t)service->settings->attributes_max;
    *out = (struct customer_upsert){.attributes_max = (uint32_t)attributes_max};
    REJECT_IF(customer == NULL, "customer", "missing");
    TRY(check_id("customer.customer_id", customer->customer_id, &out->profile.customer_id,
                 problem));
    TRY(service_require_id(service, "customer.customer_id", out->profile.customer_id,
                           problem));
    TRY(intake_customer_attributes(customer, attributes_max, arena, &out->profile,
                                   problem));
    out->consent_kept = customer->consent == NULL;
    if (customer->consent != NULL) {
        out->profile.personalization_withdrawn =
            customer->consent->personalization_withdrawn;
        out->profile.evidence_withdrawn = customer->consent->evidence_withdrawn;
        TRY(intake_marketing(service, customer->consent, out, problem));
    }
    TRY(check_etag("customer.etag", customer->etag, &out->etag, problem));
    out->customer =
        service_pseudonym(service, SERVICE_ACTOR_CUSTOMER, out->profile.customer_id);
    return STATUS_OK;
}

enum {
    CUSTOMER_PATH_ATTRIBUTES = 1,
    CUSTOMER_PATH_PERSONALIZATION = 2,
    CUSTOMER_PATH_EVIDENCE = 4,
    CUSTOMER_PATH_MARKETING = 16,
    CUSTOMER_PATH_MARKETING_IF_SET = 32,
    CUSTOMER_PATH_CONSENT = CUSTOMER_PATH_PERSONALIZATION | CUSTOMER_PATH_EVIDENCE |
                            CUSTOMER_PATH_MARKETING_IF_SET,
    CUSTOMER_PATH_ALL = 8,
};

static enum status intake_customer_path(const char *path, unsigned *fields,
                                        struct problem *problem)
{
    static const struct {
        const char *path;
        unsigned fields;
    } known[] = {
        {"*", CUSTOMER_PATH_ALL},
        {"customer_id", 0},
        {"attributes", CUSTOMER_PATH_ATTRIBUTES},
        {"consent", CUSTOMER_PATH_CONSENT},
        {"consent.personalization_withdrawn", CUSTOMER_PATH_PERSONALIZATION},
        {"consent.evidence_withdrawn", CUSTOMER_PATH_EVIDENCE},
        {"consent.marketing_granted", CUSTOMER_PATH_MARKETING},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(path, known[i].path) == 0) {
            *fields |= known[i].fields;
            return STATUS_OK;
        }
    }
    return intake_attribute_path(path) != NULL
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "update_mask",
                             "update_mask: '%.40s' is not a field that can be written",
                             path);
}

enum status intake_customer_merged(const Google__Protobuf__FieldMask *mask,
                                   struct arena *arena, struct customer_upsert *upsert,
                                   struct problem *problem)
{
    struct slice items[CUSTOMER_ATTRIBUTES_MAX];
    struct intake_names written = {items, upsert->profile.attribute_count}, merged = {0};
    for (uint32_t i = 0; i < written.count; i++) {
        items[i] = upsert->profile.attributes[i].name;
    }
    TRY(intake_merged_names(mask, &written, arena, &merged, problem));
    upsert->merged_names = merged.items;
    upsert->merged_count = merged.count;
    return STATUS_OK;
}

enum status intake_customer_mask(const struct service *service,
                                 const Google__Protobuf__FieldMask *mask,
                                 struct arena *arena, struct customer_upsert *upsert,
                                 struct problem *problem)
{
    unsigned fields = 0;
    for (size_t i = 0; mask != NULL && i < mask->n_paths; i++) {
        TRY(intake_customer_path(mask->paths[i], &fields, problem));
    }
    if (mask == NULL || (fields & CUSTOMER_PATH_ALL) != 0) {
        return STATUS_OK;
    }
    /* Elsewhere a missing value clears its field, which here would grant consent by omission. */
    REJECT_IF((fields & (CUSTOMER_PATH_CONSENT | CUSTOMER_PATH_MARKETING)) != 0 &&
                  upsert->consent_kept,
              "customer.consent", "required when update_mask names it");
    upsert->merges = (fields & CUSTOMER_PATH_ATTRIBUTES) == 0;
    upsert->personalization_kept = (fields & CUSTOMER_PATH_PERSONALIZATION) == 0;
    upsert->evidence_kept = (fields & CUSTOMER_PATH_EVIDENCE) == 0;
    upsert->marketing_written =
        (fields & CUSTOMER_PATH_MARKETING) != 0 ||
        ((fields & CUSTOMER_PATH_MARKETING_IF_SET) != 0 && upsert->marketing_written);
    TRY(intake_customer_merged(mask, arena, upsert, problem));
    return service_require_level(service, FEATURE_LEVEL_2, "update_mask", problem);
}

enum status intake_person(const struct service *service, const char *customer_id,
                          const char *visitor_id, struct hash128 *out,
                          struct problem *problem)
{
    struct slice id;
    if (customer_id != NULL) {
        TRY(check_id("customer_id", customer_id, &id, problem));
        *out = service_pseudonym(service, SERVICE_ACTOR_CUSTOMER, id);
        return STATUS_OK;
    }
    if (visitor_id != NULL) {
        TRY(check_id("visitor_id", visitor_id, &id, problem));
        *out = service_pseudonym(service, SERVICE_ACTOR_VISITOR, id);
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_INVALID, "customer_id",
                       "customer_id or visitor_id is required");
}

enum status intake_profile_id(const struct service *service, const char *profile_id,
                              bool of_customer, struct slice *out,
                              struct problem *problem)
{
    TRY(check_id_or_empty("profile_id", profile_id, out, problem));
    REJECT_IF(out->size > 0 && !of_customer, "profile_id", "needs a customer_id");
    return out->size > 0
               ? service_require_level(service, FEATURE_LEVEL_2, "profile_id", problem)
               : STATUS_OK;
}

static enum status intake_actor(const struct service *service,
                                const Souk__V1__Event *event, struct customer_event *out,
                                struct problem *problem)
{
    switch (event->actor_case) {
    case SOUK__V1__EVENT__ACTOR_CUSTOMER_ID:
        TRY(intake_person(service, event->customer_id, NULL, &out->customer, problem));
        return service_require_id(service, "customer_id",
                                  slice_from_string(event->customer_id), problem);
    case SOUK__V1__EVENT__ACTOR_VISITOR_ID:
        TRY(intake_person(service, NULL, event->visitor_id, &out->customer, problem));
        return service_require_id(service, "visitor_id",
                                  slice_from_string(event->visitor_id), problem);
    case SOUK__V1__EVENT__ACTOR__NOT_SET:
        break;
    }
    return problem_set(problem, STATUS_INVALID, "customer_id",
                       "an event needs a customer_id or a visitor_id");
}

static enum status intake_event_id(const Souk__V1__Event *event, uint64_t line,
                                   struct customer_event *out, struct problem *problem)
{
    out->event_id = slice_from_string(event->event_id);
    REJECT_IF((line == 0 || out->event_id.size > 0) && !request_id_valid(out->event_id),
              "event_id",
              "must be a unique id of 1 to %d printable ASCII characters without spaces",
              REQUEST_ID_BYTES_MAX);
    out->line = line;
    return STATUS_OK;
}

/* The shard would move an older time to the oldest that it takes of clocks. */
static enum status intake_occurred(const Souk__V1__Event *event, uint64_t line,
                                   int64_t now_ms, int64_t *out_ms,
                                   struct problem *problem)
{
    if (event->occurred_time == NULL) {
        return STATUS_OK;
    }
    TRY(check_time("occurred_time", event->occurred_time, out_ms, problem));
    REJECT_IF(
        line == 0 && *out_ms < now_ms - INTAKE_BEHIND_MS, "occurred_time",
        "more than 10 years ago; load old events with ImportRows (souk import events)");
    return STATUS_OK;
}

static enum status intake_answer_id(const struct service *service, const char *text,
                                    struct hash128 *out_id, struct problem *problem)
{
    if (text[0] == '\0') {
        return STATUS_OK;
    }
    REJECT_IF(!uuid_parse(slice_from_string(text), out_id) || uuid_is_nil(*out_id),
              "answer_id", "must be the UUID that a recommendation returned");
    return service_require_level(service, FEATURE_LEVEL_2, "answer_id", problem);
}

static enum status intake_order(const struct service *service,
                                const Souk__V1__Event *event, struct customer_event *out,
                                struct problem *problem)
{
    struct inventory_hold_id id;
    if (out->kind == CUSTOMER_EVENT_ADJUSTMENT) {
        TRY(service_require_level(service, FEATURE_LEVEL_4, "the kind ADJUSTMENT",
                                  problem));
    }
    if (out->kind == CUSTOMER_EVENT_CANCEL) {
        TRY(service_require_level(service, FEATURE_LEVEL_3, "the kind CANCEL", problem));
    }
    if (event->hold_id[0] == '\0') {
        return STATUS_OK;
    }
    REJECT_IF(inventory_hold_id_parse(slice_from_string(event->hold_id), &id) !=
                      STATUS_OK ||
                  (id.anchor | id.unique) == 0,
              "hold_id", "must be an id that CreateHold returned");
    out->hold_id = (struct hash128){id.anchor, id.unique};
    return service_require_level(service, FEATURE_LEVEL_3, "hold_id", problem);
}

static enum status intake_buyer_fields(const struct service *service,
                                       const Souk__V1__Buyer *buyer,
                                       struct sale_buyer *out, struct problem *problem)
{
    bool customer = buyer->actor_case == SOUK__V1__BUYER__ACTOR_CUSTOMER_ID;
    struct customer_event probe = {.event_id = slice_from_string("buyer"),
                                   .kind = CUSTOMER_EVENT_SEARCH};
    struct problem refusal;
    TRY(INTAKE_ACTOR(service, buyer, BUYER, &out->actor, problem));
    TRY(intake_profile_id(service, buyer->profile_id, customer, &out->profile_id,
                          problem));
    TRY(intake_answer_id(service, buyer->answer_id, &out->answer_id, problem));
    /* The purchase must not be refused once the order stands. */
    probe.session_id = out->session_id = slice_from_string(buyer->session_id);
    return customer_event_check(&probe, &refusal) == STATUS_OK
               ? STATUS_OK
               : problem_set(problem, refusal.status, refusal.field, "%s: %s",
                             refusal.field, refusal.message);
}

enum status intake_buyer(const struct service *service, const Souk__V1__Buyer *buyer,
                         struct arena *arena, struct slice *out, struct problem *problem)
{
    struct sale_buyer plain = {0};
    struct problem inner;
    *out = slice_of(NULL, 0);
    if (buyer == NULL) {
        return STATUS_OK;
    }
    TRY(service_require_level(service, FEATURE_LEVEL_3, "buyer", problem));
    if (intake_buyer_fields(service, buyer, &plain, &inner) != STATUS_OK) {
        return problem_set(problem, inner.status, FIELD_PATH("buyer.%s", inner.field),
                           "buyer: %s", inner.message);
    }
    bool customer = buyer->actor_case == SOUK__V1__BUYER__ACTOR_CUSTOMER_ID;
    struct buffer id = {0}, bytes = {0};
    encode_u8(&id, customer ? SERVICE_ACTOR_CUSTOMER : SERVICE_ACTOR_VISITOR);
    buffer_append_slice(
        &id, slice_from_string(customer ? buyer->customer_id : buyer->visitor_id));
    service_seal(service, customer_hash(plain.actor), id.data, id.size);
    plain.sealed_id = buffer_slice(&id);
    sale_buyer_encode(&bytes, &plain);
    *out = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&id);
    buffer_close(&bytes);
    return out->size > 0 ? STATUS_OK : check_failed(problem, "buyer", STATUS_TOO_LARGE);
}

enum status intake_event(const struct service *service, const Souk__V1__Event *event,
                         uint64_t line, int64_t now_ms, struct customer_event *out,
                         struct problem *problem)
{
    struct check_money price;
    struct problem refusal;
    *out = (struct customer_event){.kind = (enum customer_event_kind)event->kind,
                                   .quantity = event->quantity,
                                   .occurred_ms = now_ms};
    TRY(intake_event_id(event, line, out, problem));
    TRY(intake_actor(service, event, out, problem));
    TRY(intake_profile_id(service, event->profile_id,
                          event->actor_case == SOUK__V1__EVENT__ACTOR_CUSTOMER_ID,
                          &out->profile_id, problem));
    REJECT_IF(out->kind < CUSTOMER_EVENT_VIEW || out->kind >= CUSTOMER_EVENT_KINDS,
              "kind", "missing or unknown");
    TRY(check_id_or_empty("sku_id", event->sku_id, &out->sku_id, problem));
    if (out->sku_id.size > 0) {
        out->sku_hash = hash64(out->sku_id, service->map->hash_seed);
    }
    TRY(check_text("session_id", event->session_id, CUSTOMER_SESSION_ID_BYTES_MAX,
                   &out->session_id, problem));
    TRY(check_text("detail", event->detail, CUSTOMER_DETAIL_BYTES_MAX, &out->detail,
                   problem));
    TRY(check_id_or_empty("location_id", event->location_id, &out->location_id, problem));
    TRY(service_require_id(service, "sku_id", out->sku_id, problem));
    TRY(service_require_id(service, "location_id", out->location_id, problem));
    TRY(intake_answer_id(service, event->answer_id, &out->answer_id, problem));
    TRY(intake_order(service, event, out, problem));
    if (customer_event_is_of_content(out)) {
        TRY(service_require_level(service, FEATURE_LEVEL_3,
                                  "an impression or click without sku_id", problem));
    }
    REJECT_IF(event->quantity < 0, "quantity",
              "must not be negative; record a return with the kind RETURN");
    TRY(check_money("price", event->price, true, &price, problem));
    memcpy(out->price.currency, price.currency, sizeof out->price.currency);
    out->price.units = price.units;
    out->price.nanos = price.nanos;
    TRY(intake_occurred(event, line, now_ms, &out->occurred_ms, problem));
    if (customer_event_check(out, &refusal) == STATUS_OK) {
        return STATUS_OK;
    }
    if (out->sku_id.size == 0 && strcmp(refusal.field, "sku_id") == 0) {
        return problem_set(problem, refusal.status, "sku_id",
                           "sku_id is required except for a search or a store visit, and "
                           "for an impression or click with an answer_id");
    }
    return problem_set(problem, refusal.status, refusal.field, "%s: %s", refusal.field,
                       refusal.message);
}
