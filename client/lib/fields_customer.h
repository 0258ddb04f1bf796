/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of customers and events. */
#ifndef SOUK_CLIENT_LIB_FIELDS_CUSTOMER_H
#define SOUK_CLIENT_LIB_FIELDS_CUSTOMER_H

#include "client/include/souk/customer.h"
#include "client/include/souk/event.h"
#include "client/lib/fields_catalog.h"
#include "proto/souk/v1/customer.pb-c.h"
#include "proto/souk/v1/event.pb-c.h"

/* Marketing consent follows the attributes, because struct souk_customer cannot grow. */
static inline enum status marketing_decode(const Souk__V1__Customer *in,
                                           struct souk_customer *out, struct arena *arena)
{
    size_t size = out->attribute_count * sizeof *out->attributes;
    uint8_t *block = arena_alloc(arena, size + 1);
    memcpy(block, out->attributes, size);
    block[size] = in->consent != NULL && in->consent->marketing_granted;
    out->attributes = (const void *)block;
    return STATUS_OK;
}

/* clang-format off */
API(consent, Consent, souk_customer, (NUMBER, personalization_withdrawn) (NUMBER, evidence_withdrawn))

API(customer, Customer, souk_customer,
    (EACH, attributes, attributes, attribute_count, attribute) (DECODED, CUSTOM, marketing)
    (ENCODED, IF, in->consent_given || in->personalization_withdrawn || in->evidence_withdrawn,
        FLAT, consent, consent)
    (DECODED, FLAT, consent, consent) (DECODED, VALUE, consent_given, in->consent != NULL)
    (TEXT, customer_id) (TEXT, etag) (DECODED, NUMBER, event_count) TIMES_ROWS)

API(event, Event, souk_event,
    (TEXT, event_id) ACTOR_ROWS (ENUM, kind) (TEXT, sku_id) (TEXT, session_id) (NUMBER, quantity)
    (MONEY, price) (TIME, occurred_time) (TEXT, detail) (TEXT, location_id))

API(preference, Preference, souk_persona_record, (TEXT, name, preference_name) (ENUM, effect) (TEXT, filter))

API(persona_record, PersonaRecord, souk_persona_record,
    (TEXT, customer_id) (TEXT, profile_id) (TEXT, visitor_id) (TEXT, merged_customer_id)
    (ENCODED, IF, in->effect != SOUK_PREFERENCE_UNSPECIFIED || convert_text(in->preference_name)[0] != '\0',
        FLAT, preference, preference)
    (DECODED, FLAT, preference, preference)
    (CHOICE, in->set_personalization, NUMBER, personalization_withdrawn)
    (CHOICE, in->set_evidence, NUMBER, evidence_withdrawn)
    (DECODED, VALUE, set_personalization, in->_personalization_withdrawn_case != 0)
    (DECODED, VALUE, set_evidence, in->_evidence_withdrawn_case != 0))

API_DECODER(event_failure, EventFailure, souk_event_failure, (NUMBER, index) STATUS_ROW)

#define RECORDED_ROWS \
    (NUMBER, stored) (NUMBER, duplicates) (EACH, failures, failures, failure_count, event_failure)
/* clang-format on */

#endif
