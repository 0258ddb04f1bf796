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

/* The answer ids follow the events, whose struct cannot grow. */
static const struct souk_event *events_back(Souk__V1__Event *const *in, size_t count,
                                            struct arena *arena)
{
    struct souk_event *events =
        arena_zalloc(arena, count * (sizeof *events + sizeof(char *)));
    const char **answer_ids = (void *)(events + count);
    for (size_t i = 0; i < count; i++) {
        (void)event_decode(in[i], &events[i], arena);
        answer_ids[i] = in[i]->answer_id;
    }
    return events;
}

const char *souk_event_list_answer_id(const struct souk_event_list_reply *reply,
                                      size_t index)
{
    const char *const *answer_ids = (const void *)(reply->events + reply->event_count);
    return index < reply->event_count ? answer_ids[index] : "";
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

CALL(event_list, event, ListEvents, list_events,
    souk_event_list_request, PAGE_ROWS,
    souk_event_list_reply,
    (VALUE, events, events_back(in->events, in->n_events, arena)) (NUMBER, n_events, event_count)
    (TEXT, next_page_token) STAMPS_ROW);
/* clang-format on */
