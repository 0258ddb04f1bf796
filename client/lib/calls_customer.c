/* SPDX-License-Identifier: Apache-2.0 */
/* The unary calls of souk.v1.CustomerService and souk.v1.EventService. */
#include "client/lib/call_rows.h"
#include "client/lib/fields_customer.h"
#include "proto/souk/v1/customer.grpc-c.h"
#include "proto/souk/v1/event.grpc-c.h"

bool souk_customer_marketing_granted(const struct souk_customer *customer)
{
    return customer->attributes != NULL &&
           *(const uint8_t *)(customer->attributes + customer->attribute_count) != 0;
}

/* These follow the events, whose struct cannot grow. */
struct event_ids {
    const char *answer_id;
    const char *profile_id;
    const char *hold_id;
};

static const struct souk_event *events_back(Souk__V1__Event *const *in, size_t count,
                                            struct arena *arena)
{
    struct souk_event *events =
        arena_zalloc(arena, count * (sizeof *events + sizeof(struct event_ids)));
    struct event_ids *ids = (void *)(events + count);
    for (size_t i = 0; i < count; i++) {
        (void)event_decode(in[i], &events[i], arena);
        ids[i] = (struct event_ids){in[i]->answer_id, in[i]->profile_id, in[i]->hold_id};
    }
    return events;
}

static struct event_ids event_ids_at(const struct souk_event_list_reply *reply,
                                     size_t index)
{
    const struct event_ids *ids = (const void *)(reply->events + reply->event_count);
    return index < reply->event_count ? ids[index] : (struct event_ids){"", "", ""};
}

const char *souk_event_list_answer_id(const struct souk_event_list_reply *reply,
                                      size_t index)
{
    return event_ids_at(reply, index).answer_id;
}

const char *souk_event_list_profile_id(const struct souk_event_list_reply *reply,
                                       size_t index)
{
    return event_ids_at(reply, index).profile_id;
}

const char *souk_event_list_hold_id(const struct souk_event_list_reply *reply,
                                    size_t index)
{
    return event_ids_at(reply, index).hold_id;
}

static enum status
attribution_encode(const struct souk_event_record_attributed_request *in,
                   Souk__V1__RecordEventsRequest *out, struct arena *arena)
{
    (void)arena;
    for (size_t i = 0; i < out->n_events; i++) {
        out->events[i]->answer_id =
            convert_text(in->answer_ids != NULL ? in->answer_ids[i] : NULL);
        out->events[i]->profile_id =
            convert_text(in->profile_ids != NULL ? in->profile_ids[i] : NULL);
    }
    return STATUS_OK;
}

/* clang-format off */
WRITE_CALL(customer_upsert, customer, UpsertCustomer, upsert_customer,
    souk_customer_upsert_request, (MESSAGE, customer, customer, customer),
    souk_customer_upsert_reply, (MESSAGE, customer, customer, customer) (NUMBER, created) STAMP_ROW);

CALL(customer_get, customer, GetCustomer, get_customer,
    souk_customer_get_request, (TEXT, customer_id) (READ, read),
    souk_customer_get_reply, (MESSAGE, customer, customer, customer) STAMP_ROW);

CALL(customer_list, customer, ListCustomers, list_customers,
    souk_customer_list_request, PAGE_ROWS,
    souk_customer_list_reply,
    (EACH, customers, customers, customer_count, customer) (TEXT, next_page_token) STAMP_ROW);

CALL(customer_list_personas, customer, ListCustomers, list_customers,
    souk_customer_list_request, PAGE_ROWS (VALUE, with_personas, true),
    souk_customer_list_personas_reply,
    (EACH, customers, customers, customer_count, customer) (TEXT, next_page_token) STAMP_ROW
    (EACH, persona_records, records, record_count, persona_record));

API_DECODER(erasure_confirmation, ErasureConfirmation, souk_erasure_confirmation,
    (NUMBER, node_id) (NUMBER, log_index))

API_DECODER(erasure_proof, ErasureProof, souk_customer_erase_reply,
    (EACH, confirmations, confirmations, confirmation_count, erasure_confirmation)
    STAMP_ROW (NUMBER, events_removed) (NUMBER, sessions_removed) (NUMBER, profile_removed))

WRITE_CALL(customer_erase, customer, EraseCustomer, erase_customer,
    souk_customer_erase_request, ACTOR_ROWS,
    souk_customer_erase_reply, (FLAT, proof, erasure_proof));

/* Every event gets its id before the first attempt, so that a repeat is a duplicate. */
MAPPING_ENCODER(keyed_event, struct souk_event, Souk__V1__Event, souk__v1__event,
    (CUSTOM, event) (KEY, event_id))

KEYED_CALL(event_record, event, RecordEvents, record_events,
    souk_event_record_request, (EACH, events, events, event_count, keyed_event),
    souk_event_record_reply, RECORDED_ROWS);

KEYED_CALL(event_record_attributed, event, RecordEvents, record_events,
    souk_event_record_attributed_request,
    (EACH, events, record.events, record.event_count, keyed_event) (CUSTOM, attribution),
    souk_event_record_reply, RECORDED_ROWS);

#define EVENT_PAGE_ROWS \
    (VALUE, events, events_back(in->events, in->n_events, arena)) (NUMBER, n_events, event_count) \
    (TEXT, next_page_token) STAMPS_ROW

CALL(event_list, event, ListEvents, list_events,
    souk_event_list_request, PAGE_ROWS,
    souk_event_list_reply, EVENT_PAGE_ROWS);

CALL(event_list_identified, event, ListEvents, list_events,
    souk_event_list_request, PAGE_ROWS (VALUE, identify, true),
    souk_event_list_reply, EVENT_PAGE_ROWS);
/* clang-format on */
