/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/profile_page.h"

#include "proto/souk/internal/v1/profiles.pb-c.h"
#include "shard/base/encode.h"
#include "shard/customer/row.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum {
    PROFILE_PAGE_PLACE_BYTES = 16,
};

enum status profile_page_request(struct slice after, uint32_t count, struct arena *arena,
                                 struct slice *out_request)
{
    PB(ProfilesRequest) request = SOUK__INTERNAL__V1__PROFILES_REQUEST__INIT;
    request.after = mapping_bytes(after);
    request.count = count;
    return message_pack(&request.base, arena, out_request);
}

enum status profile_page_serve(const struct customer_shard *shard, struct slice request,
                               struct arena *arena, struct slice *out_response)
{
    PB(ProfilesResponse) response = SOUK__INTERNAL__V1__PROFILES_RESPONSE__INIT;
    uint8_t next[PROFILE_PAGE_PLACE_BYTES];
    struct hash128 after = {0};
    struct customer_profiles found;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__profiles_request__descriptor, request, arena,
                       &message));
    const PB(ProfilesRequest) *in = (const void *)message;
    if (in->after.len == PROFILE_PAGE_PLACE_BYTES) {
        after =
            (struct hash128){load_be64(in->after.data), load_be64(in->after.data + 8)};
    }
    TRY(customer_profiles(shard, after, in->count, arena, &found));
    PB(StoredProfile) *items = mapping_array(arena, found.count, sizeof *items);
    response.profiles = mapping_array(arena, found.count, sizeof(void *));
    if (items == NULL || response.profiles == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < found.count; i++) {
        souk__internal__v1__stored_profile__init(&items[i]);
        items[i].row = mapping_bytes(found.profiles[i].row);
        items[i].event_count = found.profiles[i].event_count;
        response.profiles[response.n_profiles++] = &items[i];
    }
    store_be64(next, found.last.high);
    store_be64(next + 8, found.last.low);
    response.next = mapping_bytes(slice_of(next, found.complete ? 0 : sizeof next));
    return message_pack(&response.base, arena, out_response);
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
    *out_page = (struct profile_page){profiles, (uint32_t)in->n_profiles,
                                      mapping_slice(in->next)};
    return STATUS_OK;
}
