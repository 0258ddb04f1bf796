/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/change_feed.h"

#include <stdlib.h>
#include <string.h>

#include "proto/pack/pack.h"
#include "proto/souk/internal/v1/subscribe.pb-c.h"
#include "shard/base/memory.h"
#include "shard/query/message.h"

#define PB(name) Souk__Internal__V1__##name

void change_feed_open(struct change_feed *feed, uint64_t id)
{
    *feed = (struct change_feed){.id = id,
                                 .journal_bytes_max = CHANGE_FEED_JOURNAL_BYTES_MAX,
                                 .page_bytes = CHANGE_FEED_PAGE_BYTES};
}

void change_feed_close(struct change_feed *feed)
{
    buffer_close(&feed->journal);
    buffer_close(&feed->snapshot);
    *feed = (struct change_feed){0};
}

void change_feed_drop_snapshot(struct change_feed *feed)
{
    buffer_close(&feed->snapshot);
    buffer_init(&feed->snapshot);
}

static uint64_t feed_end(const struct change_feed *feed)
{
    return feed->start + feed->journal.size;
}

static void changes_append(struct buffer *out, const PB(ShardChanges) * changes)
{
    struct packing packing;
    pack_finish(&packing, buffer_extend(out, pack_begin(&packing, &changes->base)));
}

static void changes_append_degrees(struct buffer *out, enum recommend_degrees kind,
                                   const struct degree_delta *delta)
{
    PB(ShardChanges) changes = SOUK__INTERNAL__V1__SHARD_CHANGES__INIT;
    PB(DegreeChanges) degrees = SOUK__INTERNAL__V1__DEGREE_CHANGES__INIT;
    PB(DegreeChanges) *list = &degrees;
    struct buffer bytes;
    buffer_init(&bytes);
    degree_delta_encode(delta, &bytes);
    degrees.kind = kind;
    degrees.delta = (ProtobufCBinaryData){bytes.size, bytes.data};
    changes.degrees = &list;
    changes.n_degrees = 1;
    changes_append(out, &changes);
    buffer_close(&bytes);
}

static void changes_append_erased(struct buffer *out, const struct hash128 *actor)
{
    PB(ShardChanges) changes = SOUK__INTERNAL__V1__SHARD_CHANGES__INIT;
    uint64_t halves[2];
    changes.erased_unknown = actor == NULL;
    if (actor != NULL) {
        halves[0] = actor->high;
        halves[1] = actor->low;
        changes.erased = halves;
        changes.n_erased = 2;
    }
    changes_append(out, &changes);
}

_Static_assert(sizeof(struct product_record) == 32 &&
                   __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
               "records travel as they are in memory");

static void changes_append_products(struct buffer *out, struct product_records records)
{
    PB(ShardChanges) changes = SOUK__INTERNAL__V1__SHARD_CHANGES__INIT;
    ProtobufCBinaryData bytes = {records.count * sizeof *records.items,
                                 (uint8_t *)records.items};
    changes.products = &bytes;
    changes.n_products = 1;
    if (records.count > 0) {
        changes_append(out, &changes);
    }
}

/* A full journal loses its older half, so that subscribers near its end stay in it. */
static void feed_trim(struct change_feed *feed)
{
    struct buffer *journal = &feed->journal;
    while (journal->size > feed->journal_bytes_max) {
        size_t dropped = feed->middle != 0 ? feed->middle : journal->size;
        memmove(journal->data, journal->data + dropped, journal->size - dropped);
        journal->size -= dropped;
        feed->start += dropped;
        feed->middle = 0;
    }
    if (feed->middle == 0 && journal->size > feed->journal_bytes_max / 2) {
        feed->middle = journal->size;
    }
}

void change_feed_add_degrees(struct change_feed *feed, enum recommend_degrees kind,
                             const struct degree_delta *delta)
{
    if (feed->id != 0) {
        changes_append_degrees(&feed->journal, kind, delta);
        feed_trim(feed);
    }
}

void change_feed_add_products(struct change_feed *feed, struct product_records records)
{
    if (feed->id != 0) {
        changes_append_products(&feed->journal, records);
        feed_trim(feed);
    }
}

void change_feed_add_erased(struct change_feed *feed, const struct hash128 *actor)
{
    if (feed->id != 0) {
        changes_append_erased(&feed->journal, actor);
        feed_trim(feed);
    }
}

enum status change_request_encode(const struct change_request *request,
                                  struct arena *arena, struct slice *out_bytes)
{
    PB(SubscribeRequest) message = SOUK__INTERNAL__V1__SUBSCRIBE_REQUEST__INIT;
    message.feed_id = request->feed_id;
    message.position = request->position;
    message.snapshot_offset = request->snapshot_offset;
    message.applied_index = request->applied_index;
    message.wants_index = request->wants_index;
    return message_pack(&message.base, arena, out_bytes);
}

enum status change_request_decode(struct slice bytes, struct arena *arena,
                                  struct change_request *out_request)
{
    ProtobufCMessage *unpacked;
    TRY(message_unpack(&souk__internal__v1__subscribe_request__descriptor, bytes, arena,
                       &unpacked));
    const PB(SubscribeRequest) *message = (const void *)unpacked;
    *out_request = (struct change_request){.feed_id = message->feed_id,
                                           .position = message->position,
                                           .snapshot_offset = message->snapshot_offset,
                                           .applied_index = message->applied_index,
                                           .wants_index = message->wants_index};
    return STATUS_OK;
}

bool change_feed_needs_snapshot(const struct change_feed *feed,
                                const struct change_request *request)
{
    return request->feed_id != feed->id || request->snapshot_offset != 0 ||
           request->position < feed->start || request->position > feed_end(feed);
}

bool change_feed_has_news(const struct change_feed *feed,
                          const struct change_request *request, uint64_t applied_index)
{
    return change_feed_needs_snapshot(feed, request) ||
           request->position != feed_end(feed) || request->applied_index == 0 ||
           (request->wants_index && request->applied_index != applied_index);
}

static void feed_make_snapshot(struct change_feed *feed,
                               const struct change_source *source)
{
    buffer_clear(&feed->snapshot);
    feed->snapshot_position = feed_end(feed);
    changes_append_erased(&feed->snapshot, NULL);
    if (source->products != NULL) {
        const struct product_records records =
            product_map_export(source->products, source->first_hash, source->last_hash);
        changes_append_products(&feed->snapshot, records);
        free(records.items);
    }
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        struct degree_delta delta;
        degree_table_export(source->degrees[kind], source->shard_id, &delta);
        changes_append_degrees(&feed->snapshot, (enum recommend_degrees)kind, &delta);
        degree_delta_close(&delta);
    }
}

static void feed_snapshot_page(struct change_feed *feed,
                               const struct change_request *request,
                               const struct change_source *source,
                               PB(SubscribeResponse) * response)
{
    bool kept = feed->snapshot.size > 0 && feed->snapshot_position >= feed->start;
    if (!kept) {
        feed_make_snapshot(feed, source);
    }
    bool resumes = kept && request->feed_id == feed->id &&
                   request->position == feed->snapshot_position &&
                   request->snapshot_offset < feed->snapshot.size;
    size_t offset = resumes ? (size_t)request->snapshot_offset : 0;
    size_t left = feed->snapshot.size - offset;
    response->position = feed->snapshot_position;
    response->snapshot_size = feed->snapshot.size;
    response->snapshot_offset = offset;
    response->changes = (ProtobufCBinaryData){
        left < feed->page_bytes ? left : feed->page_bytes, feed->snapshot.data + offset};
}

enum status change_feed_respond(struct change_feed *feed,
                                const struct change_request *request,
                                const struct change_source *source, struct arena *arena,
                                struct slice *out_response)
{
    PB(SubscribeResponse) response = SOUK__INTERNAL__V1__SUBSCRIBE_RESPONSE__INIT;
    response.feed_id = feed->id;
    if (change_feed_needs_snapshot(feed, request)) {
        feed_snapshot_page(feed, request, source, &response);
        return message_pack(&response.base, arena, out_response);
    }
    response.position = feed_end(feed);
    response.applied_index = source->applied_index;
    if (request->position < response.position) {
        response.changes =
            (ProtobufCBinaryData){(size_t)(response.position - request->position),
                                  feed->journal.data + (request->position - feed->start)};
    }
    return message_pack(&response.base, arena, out_response);
}

void change_cursor_reset(struct change_cursor *cursor)
{
    buffer_close(&cursor->snapshot);
    *cursor = (struct change_cursor){0};
}

static enum status changes_tell(struct slice bytes, struct arena *arena,
                                const struct change_sink *sink)
{
    ProtobufCMessage *unpacked;
    TRY(message_unpack(&souk__internal__v1__shard_changes__descriptor, bytes, arena,
                       &unpacked));
    const PB(ShardChanges) *changes = (const void *)unpacked;
    for (size_t i = 0; i < changes->n_degrees; i++) {
        const PB(DegreeChanges) *degrees = changes->degrees[i];
        struct degree_delta delta;
        if (degrees->kind >= RECOMMEND_DEGREES_KINDS) {
            continue; /* a vector of a later release, which nothing here reads */
        }
        TRY(degree_delta_decode(slice_of(degrees->delta.data, degrees->delta.len),
                                &delta));
        TRY(sink->degrees(sink->context, (enum recommend_degrees)degrees->kind, &delta));
    }
    for (size_t i = 0; i < changes->n_products; i++) {
        const ProtobufCBinaryData packed = changes->products[i];
        if (packed.len == 0 || packed.len % sizeof(struct product_record) != 0) {
            return STATUS_CHECKSUM;
        }
        const struct product_records aligned = {memory_copy(packed.data, packed.len),
                                                packed.len / sizeof *aligned.items};
        sink->products(sink->context, aligned);
        free(aligned.items);
    }
    for (size_t i = 0; i + 1 < changes->n_erased; i += 2) {
        sink->erased(sink->context, &(struct hash128){.high = changes->erased[i],
                                                      .low = changes->erased[i + 1]});
    }
    if (changes->erased_unknown) {
        sink->erased(sink->context, NULL);
    }
    return STATUS_OK;
}

static enum status cursor_take(struct change_cursor *cursor, struct slice bytes,
                               struct arena *arena, const struct change_sink *sink)
{
    ProtobufCMessage *unpacked;
    TRY(message_unpack(&souk__internal__v1__subscribe_response__descriptor, bytes, arena,
                       &unpacked));
    const PB(SubscribeResponse) *response = (const void *)unpacked;
    struct slice changes = slice_of(response->changes.data, response->changes.len);
    struct change_request next = {.feed_id = response->feed_id,
                                  .position = response->position,
                                  .applied_index = response->applied_index};
    if (response->snapshot_size > 0) {
        if (response->snapshot_offset == 0) {
            buffer_clear(&cursor->snapshot);
        }
        if (response->snapshot_offset != cursor->snapshot.size) {
            return STATUS_SEQUENCE_GAP;
        }
        buffer_append_slice(&cursor->snapshot, changes);
        changes = buffer_slice(&cursor->snapshot);
        next.snapshot_offset = changes.size < response->snapshot_size ? changes.size : 0;
    }
    if (next.snapshot_offset == 0) {
        TRY(changes_tell(changes, arena, sink));
        change_cursor_reset(cursor);
    }
    cursor->next = next;
    return STATUS_OK;
}

enum status change_cursor_take(struct change_cursor *cursor, struct slice response,
                               struct arena *arena, const struct change_sink *sink)
{
    enum status status = cursor_take(cursor, response, arena, sink);
    if (status != STATUS_OK) {
        change_cursor_reset(cursor);
    }
    return status;
}
