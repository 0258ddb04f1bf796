/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/profile_page.h"

#include <stdlib.h>
#include <string.h>

#include "proto/souk/internal/v1/profiles.pb-c.h"
#include "shard/base/encode.h"
#include "shard/base/memory.h"
#include "shard/customer/persona_records.h"
#include "shard/customer/row.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum {
    PROFILE_PAGE_PLACE_BYTES = 16, /* one more marks a place among the personas */
    /* A page ends with the actor who reaches one of these. */
    PAGE_RECORDS = 2048,
    PAGE_RECORD_BYTES = 256 * 1024,
    PAGE_PERSONAS = 1024,
};

enum status profile_page_request(struct slice after, uint32_t count, bool personas,
                                 struct arena *arena, struct slice *out_request)
{
    PB(ProfilesRequest) request = SOUK__INTERNAL__V1__PROFILES_REQUEST__INIT;
    request.after = mapping_bytes(after);
    request.count = count;
    request.personas = personas;
    return message_pack(&request.base, arena, out_request);
}

struct page {
    PB(ProfilesResponse) response;
    struct arena *arena;
    size_t record_capacity;
    size_t record_bytes;
    bool failed;          /* the arena is full */
    struct hash128 place; /* the last actor that was listed */
    bool consents;        /* the profiles are done */
    bool complete;
};

static char *page_text(struct page *page, struct slice text)
{
    char *out = arena_zalloc(page->arena, text.size + 1);
    page->failed |= out == NULL;
    page->record_bytes += text.size;
    return out != NULL && text.size > 0 ? memcpy(out, text.data, text.size) : out;
}

static void page_add_record(void *context, const struct persona_record *record)
{
    struct page *page = context;
    Souk__V1__PersonaRecord *out = arena_alloc(page->arena, sizeof *out);
    Souk__V1__Preference *preference =
        record->preference != NULL ? arena_alloc(page->arena, sizeof *preference) : NULL;
    if (out == NULL || (record->preference != NULL && preference == NULL)) {
        page->failed = true;
        return;
    }
    souk__v1__persona_record__init(out);
    out->customer_id = page_text(page, record->name.customer_id);
    out->profile_id = page_text(page, record->name.profile_id);
    out->visitor_id = page_text(page, record->name.visitor_id);
    out->merged_customer_id = page_text(page, record->merged_id);
    out->preference = preference;
    if (preference != NULL) {
        souk__v1__preference__init(preference);
        preference->name = page_text(page, record->preference->name);
        preference->effect = (Souk__V1__PreferenceEffect)record->preference->effect;
        preference->filter = page_text(page, record->preference->filter);
    }
    if (record->purposes & PERSONA_NO_PERSONALIZATION) {
        out->_personalization_withdrawn_case =
            SOUK__V1__PERSONA_RECORD___PERSONALIZATION_WITHDRAWN_PERSONALIZATION_WITHDRAWN;
        out->personalization_withdrawn =
            (record->withdrawn & PERSONA_NO_PERSONALIZATION) != 0;
    }
    if (record->purposes & PERSONA_NO_EVIDENCE) {
        out->_evidence_withdrawn_case =
            SOUK__V1__PERSONA_RECORD___EVIDENCE_WITHDRAWN_EVIDENCE_WITHDRAWN;
        out->evidence_withdrawn = (record->withdrawn & PERSONA_NO_EVIDENCE) != 0;
    }
    memory_reserve((void **)&page->response.records, &page->record_capacity,
                   page->response.n_records + 1, sizeof(void *));
    page->response.records[page->response.n_records++] = out;
}

static bool page_is_full(const struct page *page)
{
    return page->response.n_records >= PAGE_RECORDS ||
           page->record_bytes >= PAGE_RECORD_BYTES;
}

static enum status page_profiles(const struct customer_shard *shard,
                                 const PB(ProfilesRequest) * in, struct page *page)
{
    PB(ProfilesResponse) *response = &page->response;
    struct customer_profiles found;
    TRY(customer_profiles(shard, page->place, in->count, page->arena, &found));
    PB(StoredProfile) *items = mapping_array(page->arena, found.count, sizeof *items);
    response->profiles = mapping_array(page->arena, found.count, sizeof(void *));
    if (items == NULL || response->profiles == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < found.count; i++) {
        struct customer_profile profile;
        if (page_is_full(page)) {
            return STATUS_OK;
        }
        souk__internal__v1__stored_profile__init(&items[i]);
        items[i].row = mapping_bytes(found.profiles[i].row);
        items[i].event_count = found.profiles[i].event_count;
        response->profiles[response->n_profiles++] = &items[i];
        page->place = found.profiles[i].customer;
        if (in->personas && persona_row(shard, page->place).size > 0) {
            TRY(row_profile_decode(found.profiles[i].row, page->arena, &profile));
            persona_records_of(shard, page->place, profile.customer_id, page_add_record,
                               page);
        }
    }
    page->consents = found.complete && in->personas;
    page->complete = found.complete && !in->personas;
    page->place = page->consents ? (struct hash128){0} : found.last;
    return STATUS_OK;
}

static enum status page_others(const struct customer_shard *shard, struct page *page)
{
    for (unsigned i = 0; i < PAGE_PERSONAS && !page->complete && !page_is_full(page);
         i++) {
        page->complete = !customer_next_persona(shard, &page->place);
        if (!page->complete) {
            TRY(persona_other_records(shard, page->place, page->arena, page_add_record,
                                      page));
        }
    }
    return STATUS_OK;
}

enum status profile_page_serve(const struct customer_shard *shard, struct slice request,
                               struct arena *arena, struct slice *out_response)
{
    struct page page = {.response = SOUK__INTERNAL__V1__PROFILES_RESPONSE__INIT,
                        .arena = arena};
    uint8_t next[PROFILE_PAGE_PLACE_BYTES + 1] = {0};
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__profiles_request__descriptor, request, arena,
                       &message));
    const PB(ProfilesRequest) *in = (const void *)message;
    page.consents = in->after.len == sizeof next;
    if (in->after.len >= PROFILE_PAGE_PLACE_BYTES) {
        page.place =
            (struct hash128){load_be64(in->after.data), load_be64(in->after.data + 8)};
    }
    enum status status =
        page.consents ? page_others(shard, &page) : page_profiles(shard, in, &page);
    store_be64(next, page.place.high);
    store_be64(next + 8, page.place.low);
    page.response.next = mapping_bytes(slice_of(
        next, page.complete ? 0 : (size_t)PROFILE_PAGE_PLACE_BYTES + page.consents));
    if (status == STATUS_OK) {
        status = page.failed ? STATUS_TOO_LARGE
                             : message_pack(&page.response.base, arena, out_response);
    }
    free(page.response.records);
    return status;
}

enum status profile_page_read(struct slice response, struct arena *arena,
                              struct profile_page *out_page)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__profiles_response__descriptor, response,
                       arena, &message));
    const PB(ProfilesResponse) *in = (const void *)message;
    struct customer_profile *profiles =
        mapping_array(arena, in->n_profiles, sizeof *profiles);
    if (profiles == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_profiles; i++) {
        TRY(row_profile_decode(mapping_slice(in->profiles[i]->row), arena, &profiles[i]));
        profiles[i].event_count = in->profiles[i]->event_count;
    }
    *out_page =
        (struct profile_page){profiles, (uint32_t)in->n_profiles, mapping_slice(in->next),
                              in->records, in->n_records};
    return STATUS_OK;
}
