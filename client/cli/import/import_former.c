/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_former.h"

#include <string.h>

enum {
    IMPORT_STORED_MAX = 32 * 1000 * 1000, /* 8 bytes each */
    IMPORT_LISTED_LEAST = 100 * 1000,
    IMPORT_LISTED_MAX = 8 * 1000 * 1000,
    IMPORT_LISTED_PER_ROW = 100, /* events listed in the time of one export */
    IMPORT_PAGE_EVENTS = 1000,
};

static bool former_same(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

bool import_same_actor(const struct souk_event *a, const struct souk_event *b)
{
    return former_same(a->customer_id, b->customer_id) &&
           former_same(a->visitor_id, b->visitor_id);
}

static enum import_former_use former_use(const struct row *row,
                                         const struct souk_event *event,
                                         const struct souk_event *former)
{
    bool ordered =
        former->session_id != NULL && event->session_id != NULL &&
        (former->kind == SOUK_EVENT_PURCHASE || former->kind == SOUK_EVENT_RETURN);
    if (former->sku_id == NULL && event->sku_id != NULL &&
        former->kind != SOUK_EVENT_SEARCH && former->kind != SOUK_EVENT_STORE_VISIT) {
        return IMPORT_FORMER_NONE;
    }
    /* Only their places in the file tell such events apart, and those shift as it grows. */
    if (row_is_cancelled(row) && former->event_id == NULL && former->session_id == NULL &&
        (former->occurred_time_ms != event->occurred_time_ms ||
         (former->occurred_time_ms == 0 && event->session_id != NULL))) {
        return IMPORT_FORMER_NONE;
    }
    if (!import_same_actor(event, former) ||
        !former_same(event->event_id, former->event_id)) {
        return IMPORT_FORMER_ASKED;
    }
    if (event->event_id != NULL) {
        return IMPORT_FORMER_ID;
    }
    return row->regrouped ||
                   (former->occurred_time_ms != event->occurred_time_ms && !ordered) ||
                   (former->occurred_time_ms == 0 && former->session_id == NULL &&
                    event->session_id != NULL)
               ? IMPORT_FORMER_ASKED
               : IMPORT_FORMER_ID;
}

void import_former_read(struct file_reader *reader, struct import_rules *rules,
                        const struct souk_event *event, struct import_former *out)
{
    const struct row *row = &reader->row;
    if (row->refund || row->item_name != NULL || row->record.listed ||
        (!row->record.names_event && (row->record.wrapped || row->record.id != NULL))) {
        out->use = IMPORT_FORMER_NONE;
    } else if (row->record.names_event) {
        /* An import that did not read the record's id derived one from the event's values. */
        out->row = *row;
        out->row.warnings = NULL;
        row_set(&out->row, "event_id", NULL);
        out->use = import_record_convert(rules, &out->row, &out->record)
                       ? IMPORT_FORMER_ASKED
                       : IMPORT_FORMER_NONE;
    } else if (!row->revised && !row->regrouped) {
        out->use = IMPORT_FORMER_SAME;
    } else {
        file_reader_former(reader, &out->notation, &out->row);
        out->use = (out->row.skip == NULL || row_is_cancelled(&out->row)) &&
                           import_record_convert(rules, &out->row, &out->record)
                       ? former_use(row, event, &out->record.record.event)
                       : IMPORT_FORMER_NONE;
    }
}

/* --- What the store has ----------------------------------------------------------------- */

/* Of an actor's event; with an id of "", of the actor. */
static uint64_t stored_key(const struct souk_event *actor, const char *event_id)
{
    uint64_t hash = actor->customer_id != NULL
                        ? hash64(slice_from_string(actor->customer_id), 1)
                        : hash64(slice_from_string(actor->visitor_id), 2);
    return hash64(slice_from_string(event_id), hash) | 1;
}

/* With the SKU, because the lines of an order may share an id. */
static uint64_t stored_purchase_key(const struct souk_event *actor,
                                    const struct souk_event *event)
{
    return hash64(slice_from_string(event->sku_id != NULL ? event->sku_id : ""),
                  stored_key(actor, event->event_id)) |
           1;
}

struct stored_purchase {
    uint64_t key;
    int64_t time_ms;
    int64_t quantity;
};

struct stored_fetch {
    struct import_stored *stored;
    const struct souk_event *actor;
};

static bool stored_part(void *context, const struct souk_customer_export_part *part)
{
    const struct stored_fetch *fetch = context;
    for (size_t i = 0; i < part->events_here; i++) {
        const struct souk_event *event = &part->events[i].event;
        if (part->events[i].import_line == 0) {
            continue;
        }
        uint64_t key = stored_key(fetch->actor, event->event_id);
        hash_table_add(&fetch->stored->keys, sizeof key, key);
        if (fetch->stored->cancelling && event->kind == SOUK_EVENT_PURCHASE) {
            key = stored_purchase_key(fetch->actor, event);
            struct stored_purchase *purchase =
                hash_table_add(&fetch->stored->purchases, sizeof *purchase, key);
            *purchase =
                (struct stored_purchase){key, event->occurred_time_ms, event->quantity};
        }
    }
    return true;
}

static uint64_t stored_id(const char *event_id)
{
    return hash64(slice_from_string(event_id), 0) | 1;
}

bool import_stored_list(struct import_stored *stored, struct souk_client *client,
                        uint64_t rows, struct souk_error *error)
{
    struct souk_event_list_reply *reply = NULL, *before;
    uint64_t count = 0, most = IMPORT_LISTED_LEAST + rows * IMPORT_LISTED_PER_ROW;
    do {
        const struct souk_event_list_request request = {
            .page_size = IMPORT_PAGE_EVENTS,
            .page_token = reply != NULL ? reply->next_page_token : NULL};
        before = reply;
        enum souk_code code = souk_event_list(client, &request, NULL, &reply, error);
        souk_reply_free(before);
        if (code != SOUK_OK) {
            return false;
        }
        for (size_t i = 0; i < reply->event_count; i++) {
            hash_table_add(&stored->ids, sizeof(uint64_t),
                           stored_id(reply->events[i].event_id));
        }
        count += reply->event_count;
        stored->listed = reply->next_page_token[0] == '\0';
    } while (!stored->listed && count < most && count < IMPORT_LISTED_MAX);
    souk_reply_free(reply);
    return true;
}

bool import_stored_may_have(const struct import_stored *stored, const char *event_id)
{
    return !stored->listed ||
           hash_table_find(&stored->ids, sizeof(uint64_t), stored_id(event_id)) != NULL;
}

bool import_stored_fetch(struct import_stored *stored, struct souk_client *client,
                         const struct souk_event *former, bool stray,
                         struct souk_error *error)
{
    const struct souk_customer_export_request request = {
        .customer_id = former->customer_id, .visitor_id = former->visitor_id};
    struct stored_fetch fetch = {stored, former};
    uint64_t key = stored_key(former, "");
    if (hash_table_find(&stored->keys, sizeof key, key) != NULL) {
        return true;
    }
    if (stored->keys.count > IMPORT_STORED_MAX) {
        *error = (struct souk_error){
            .code = SOUK_RESOURCE_EXHAUSTED,
            .message =
                "the people in the file have too many events to compare; split it"};
        return false;
    }
    hash_table_add(&stored->keys, sizeof key, key);
    uint32_t before = stored->keys.count;
    enum souk_code code =
        souk_customer_export(client, &request, NULL, stored_part, &fetch, error);
    stored->strays += stray ? stored->keys.count - before : 0;
    if (code == SOUK_NOT_FOUND) {
        souk_error_clear(error);
    }
    return code == SOUK_OK || code == SOUK_NOT_FOUND;
}

bool import_stored_has(const struct import_stored *stored,
                       const struct souk_event *former)
{
    return hash_table_find(&stored->keys, sizeof(uint64_t),
                           stored_key(former, former->event_id)) != NULL;
}

bool import_stored_cancel(const struct import_stored *stored, struct souk_event *event)
{
    const struct stored_purchase *purchase = hash_table_find(
        &stored->purchases, sizeof *purchase, stored_purchase_key(event, event));
    if (purchase != NULL) {
        event->kind = SOUK_EVENT_CANCEL;
        event->occurred_time_ms = purchase->time_ms;
        event->quantity = purchase->quantity;
    }
    return purchase != NULL;
}
