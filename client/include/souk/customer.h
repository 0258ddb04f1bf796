/* SPDX-License-Identifier: Apache-2.0 */
/* Who the shop knows: souk.v1.CustomerService. */
#ifndef SOUK_CUSTOMER_H
#define SOUK_CUSTOMER_H

#include <souk/common.h>
#include <souk/event.h>

#ifdef __cplusplus
extern "C" {
#endif

struct souk_customer {
    const char *customer_id;
    const struct souk_attribute *attributes;
    size_t attribute_count;
    /* In a write: false, and neither flag set, leaves the consent as it stands. */
    bool consent_given;
    bool personalization_withdrawn;
    bool evidence_withdrawn;
    const char *etag;
    int64_t create_time_ms;
    int64_t update_time_ms;
    uint64_t event_count;
};

/* Whether the customer has granted marketing consent. `customer` must come from a reply or an
 * export part. To write it, see souk_import_customer, or use <souk/json.h>. */
SOUK_API bool souk_customer_marketing_granted(const struct souk_customer *customer);

struct souk_customer_upsert_request {
    const char *request_id;
    int64_t request_time_ms;
    struct souk_customer customer;
};

struct souk_customer_upsert_reply {
    struct souk_answer answer;
    struct souk_customer customer; /* empty id: a replay, and erased since */
    bool created;
    struct souk_stamp stamp;
};

struct souk_customer_get_request {
    const char *customer_id;
    struct souk_read read;
};

struct souk_customer_get_reply {
    struct souk_answer answer;
    struct souk_customer customer;
    struct souk_stamp stamp;
};

/* All profiles with their consent, page by page, in no particular order. */
struct souk_customer_list_request {
    int32_t page_size;
    const char *page_token;
    struct souk_read read;
};

struct souk_customer_list_reply {
    struct souk_answer answer;
    const struct souk_customer *customers; /* may be empty although a page follows */
    size_t customer_count;
    const char *next_page_token; /* empty on the last page */
    struct souk_stamp stamp;
};

enum souk_preference_effect {
    SOUK_PREFERENCE_UNSPECIFIED = 0,
    SOUK_PREFERENCE_PREFER = 1,
    SOUK_PREFERENCE_ONLY = 2,
    SOUK_PREFERENCE_NEVER = 3,
};

/* One fact of a persona; souk.v1.PersonaRecord lists the forms. Unused texts are NULL or empty. */
struct souk_persona_record {
    const char *customer_id;
    const char *profile_id;
    const char *visitor_id;
    const char *merged_customer_id;
    const char *preference_name;
    enum souk_preference_effect effect;
    const char *filter;
    bool set_personalization;
    bool personalization_withdrawn;
    bool set_evidence;
    bool evidence_withdrawn;
};

/* A page of souk_customer_list with the personas of its customers, in their order, or with the
 * consent of visitors; feature level 3. */
struct souk_customer_list_personas_reply {
    struct souk_answer answer;
    const struct souk_customer *customers;
    size_t customer_count;
    const struct souk_persona_record *records;
    size_t record_count;
    const char *next_page_token; /* empty on the last page */
    struct souk_stamp stamp;
};

/* Erases one customer or visitor, and what follows from their history; souk.v1 says what
 * is left and until when. OK for somebody nobody knows. */
struct souk_customer_erase_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *customer_id; /* either this ... */
    const char *visitor_id;  /* ... or this */
};

struct souk_erasure_confirmation {
    uint64_t node_id;
    uint64_t log_index; /* at or past the erasure */
};

/* The proof. All counts 0: nothing was there. */
struct souk_customer_erase_reply {
    struct souk_answer answer;
    struct souk_stamp stamp; /* of the log entry that erased */
    uint64_t events_removed;
    uint64_t sessions_removed;
    bool profile_removed;
    const struct souk_erasure_confirmation *confirmations;
    size_t confirmation_count;
};

/*
 * Everything stored of one customer or visitor, part by part: the profile first, then the
 * events, newest recorded first. `on_part` runs on a thread of the library, in order; the
 * next part is read when it returns, so memory stays bounded; false ends the export with
 * SOUK_CANCELLED. Waits until the export has ended. A lost connection ends it, too: begin
 * anew. Without a deadline in the options there is none. Not on a callback thread.
 */
struct souk_customer_export_request {
    const char *customer_id; /* either this ... */
    const char *visitor_id;  /* ... or this */
    struct souk_read read;
};

struct souk_exported_event {
    struct souk_event event;
    int64_t record_time_ms;
    uint64_t import_line; /* 0: no import brought it */
};

/* Borrowed until on_part returns. */
struct souk_customer_export_part {
    bool first;
    const struct souk_customer *customer; /* of the first part; NULL: no profile */
    uint64_t event_count;                 /* of the first part: how many will follow */
    const struct souk_exported_event *events;
    size_t events_here;
    struct souk_stamp stamp;
};

/* The answer_id of part->events[index], or "". It is borrowed like the part. */
SOUK_API const char *
souk_customer_export_answer_id(const struct souk_customer_export_part *part,
                               size_t index);

/* Likewise the profile_id of a sub-profile's event. */
SOUK_API const char *
souk_customer_export_profile_id(const struct souk_customer_export_part *part,
                                size_t index);
/* The whole response behind a part, borrowed likewise. `format` is a sum of the SOUK_JSON_ flags. */
SOUK_API const char *
souk_customer_export_json(const struct souk_customer_export_part *part, unsigned format);
/* Of the first part: a souk.v1.Persona with snake_case keys, borrowed likewise; or NULL. */
SOUK_API const char *
souk_customer_export_persona_json(const struct souk_customer_export_part *part);
/* Likewise an array of souk.v1.Trigger; NULL if there are none. */
SOUK_API const char *
souk_customer_export_triggers_json(const struct souk_customer_export_part *part);
/* Of the parts after the events: an array of souk.v1.Redemption. Otherwise NULL. */
SOUK_API const char *
souk_customer_export_redemptions_json(const struct souk_customer_export_part *part);
/* Of the first part: whether the exported visitor is linked to a customer. */
SOUK_API bool souk_customer_export_linked(const struct souk_customer_export_part *part);

typedef bool souk_customer_on_part(void *context,
                                   const struct souk_customer_export_part *part);
SOUK_API enum souk_code souk_customer_export(
    struct souk_client *client, const struct souk_customer_export_request *request,
    const struct souk_call_options *options, souk_customer_on_part *on_part,
    void *context, struct souk_error *out_error);

SOUK_CALL(customer_upsert, souk_customer_upsert_request, souk_customer_upsert_reply);
SOUK_CALL(customer_get, souk_customer_get_request, souk_customer_get_reply);
SOUK_CALL(customer_list_personas, souk_customer_list_request,
          souk_customer_list_personas_reply);
SOUK_CALL(customer_list, souk_customer_list_request, souk_customer_list_reply);
SOUK_CALL(customer_erase, souk_customer_erase_request, souk_customer_erase_reply);

#ifdef __cplusplus
}
#endif

#endif
