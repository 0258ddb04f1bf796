/* SPDX-License-Identifier: Apache-2.0 */
/* A page of profiles as they are stored, and of persona records. */

#include <string.h>

#include "proto/souk/internal/v1/profiles.pb-c.h"
#include "shard/base/encode.h"
#include "shard/customer/persona_records.h"
#include "shard/customer/row.h"
#include "shard/query/customer_types.h"
#include "shard/query/serve.h"

enum {
    PROFILE_PAGE_PLACE_BYTES = 16, /* one more marks a place among the personas */
    /* A page ends with the actor who reaches one of these. */
    PAGE_RECORDS = 2048,
    PAGE_RECORD_BYTES = 256 * 1024,
    PAGE_PERSONAS = 1024,
};

/* clang-format off */
QUERY_CODEC(profiles_request, ProfilesRequest, profiles_query, (BYTES, after) (NUMBER, count) (NUMBER, personas))
QUERY_MESSAGE(profiles_response, ProfilesResponse)
/* clang-format on */

struct page {
    PB(ProfilesResponse) * response;
    struct arena *arena;
    struct arena *scratch;
    size_t record_bytes;
    struct hash128 place; /* the last actor that was listed */
    bool consents;        /* the profiles are done */
    bool complete;
};

static char *page_text(struct page *page, struct slice text)
{
    char *out = arena_zalloc(page->scratch, text.size + 1);
    page->record_bytes += text.size;
    return text.size > 0 ? memcpy(out, text.data, text.size) : out;
}

static void page_add_record(void *context, const struct persona_record *record)
{
    struct page *page = context;
    Souk__V1__PersonaRecord *out = QUERY_ADD(page->scratch, page->response, records);
    souk__v1__persona_record__init(out);
    out->customer_id = page_text(page, record->name.customer_id);
    out->profile_id = page_text(page, record->name.profile_id);
    out->visitor_id = page_text(page, record->name.visitor_id);
    out->merged_customer_id = page_text(page, record->merged_id);
    if (record->preference != NULL) {
        Souk__V1__Preference *preference = out->preference =
            arena_alloc(page->scratch, sizeof *preference);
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
}

static bool page_is_full(const struct page *page)
{
    return page->response->n_records >= PAGE_RECORDS ||
           page->record_bytes >= PAGE_RECORD_BYTES;
}

static enum status page_profiles(const struct customer_shard *shard,
                                 const struct profiles_query *in, struct page *page)
{
    struct customer_profiles found;
    TRY(customer_profiles(shard, page->place, in->count, page->arena, &found));
    for (uint32_t i = 0; i < found.count; i++) {
        struct customer_profile profile;
        if (page_is_full(page)) {
            return STATUS_OK;
        }
        PB(StoredProfile) *item = QUERY_ADD(page->scratch, page->response, profiles);
        souk__internal__v1__stored_profile__init(item);
        item->row = mapping_bytes(found.profiles[i].row);
        item->event_count = found.profiles[i].event_count;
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

enum status serve_profiles(struct query_context *context,
                           const struct profiles_query *request,
                           PB(ProfilesResponse) * response)
{
    const struct slice after = request->after;
    struct page page = {.response = response,
                        .arena = context->result.arena,
                        .scratch = context->scratch,
                        .consents = after.size == PROFILE_PAGE_PLACE_BYTES + 1};
    if (after.size >= PROFILE_PAGE_PLACE_BYTES) {
        page.place = (struct hash128){load_be64(after.data), load_be64(after.data + 8)};
    }
    TRY(page.consents ? page_others(context->customers, &page)
                      : page_profiles(context->customers, request, &page));
    response->next.data = arena_zalloc(context->scratch, PROFILE_PAGE_PLACE_BYTES + 1);
    response->next.len =
        page.complete ? 0 : (size_t)PROFILE_PAGE_PLACE_BYTES + page.consents;
    store_be64(response->next.data, page.place.high);
    store_be64(response->next.data + 8, page.place.low);
    return STATUS_OK;
}
