/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import_identity.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    BUCKETS = 16384,
    BUCKET_ENTRIES = 8, /* the newest first */
};

struct kafka_event_id {
    uint64_t key;     /* of the actor and the id; 0: free */
    uint64_t content; /* of the first event that had them */
};

/* The last part of the path that the input reads the id from. */
static const char *key_member(const struct kafka_route *route)
{
    static const char start[] = "sku_id=";
    for (size_t i = 0; i < route->option_count; i++) {
        const char *rule = route->options[i].value;
        if (strcmp(route->options[i].name, "map") == 0 &&
            strncmp(rule, start, sizeof start - 1) == 0) {
            const char *dot = strrchr(rule, '.');
            return dot != NULL ? dot + 1 : rule + sizeof start - 1;
        }
    }
    return "sku_id";
}

static json_t *key_usual_member(json_t *key)
{
    const char *name;
    json_t *value, *found = NULL;
    json_object_foreach(key, name, value)
    {
        if (schema_listed(found == NULL ? "sku_id|sku" : "sku_id", name)) {
            found = value;
        }
    }
    return found;
}

const char *kafka_key_sku_id(const struct kafka_route *route, struct slice key,
                             struct arena *arena)
{
    const char *text = (const char *)key.data;
    json_t *root = key.size > 0 && (text[0] == '{' || text[0] == '"')
                       ? json_loadb(text, key.size, JSON_DECODE_ANY, NULL)
                       : NULL;
    char number[24], *id = NULL;
    if (root != NULL) {
        /* Kafka Connect's JSON converter may wrap the key with its schema. */
        json_t *value = json_object_get(root, "payload");
        value = value != NULL ? value : root;
        if (json_is_object(value)) {
            json_t *member = json_object_get(value, key_member(route));
            value = member != NULL ? member : key_usual_member(value);
        }
        (void)snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT,
                       json_integer_value(value));
        key = slice_from_string(json_is_integer(value)  ? number
                                : json_is_string(value) ? json_string_value(value)
                                                        : "");
    }
    if (key.size > 0 && identifier_valid(key)) {
        id = arena_zalloc(arena, key.size + 1);
        memcpy(id, key.data, key.size);
    }
    json_decref(root);
    return id;
}

static uint64_t event_key(const struct souk_event *event)
{
    bool customer = event->customer_id != NULL;
    const char *actor = customer ? event->customer_id : event->visitor_id;
    return hash64(slice_from_string(event->event_id),
                  hash64(slice_from_string(actor != NULL ? actor : ""), customer)) |
           UINT64_C(1) << 63;
}

bool kafka_event_ids_clash(struct kafka_event_ids *ids, const struct souk_event *event)
{
    char derived[REQUEST_ID_BYTES_MAX + 1];
    if (event->event_id == NULL) {
        return false;
    }
    if (ids->entries == NULL) {
        ids->entries = memory_zalloc(sizeof *ids->entries * BUCKETS * BUCKET_ENTRIES);
    }
    import_identity_first_id(&(struct import_identity){0}, event, derived);
    const struct kafka_event_id own = {event_key(event),
                                       hash64(slice_from_string(derived), 0)};
    struct kafka_event_id *bucket = &ids->entries[own.key % BUCKETS * BUCKET_ENTRIES];
    size_t at = 0;
    while (at < BUCKET_ENTRIES && bucket[at].key != own.key) {
        at++;
    }
    if (at == BUCKET_ENTRIES) {
        memmove(bucket + 1, bucket, (BUCKET_ENTRIES - 1) * sizeof *bucket);
        bucket[0] = own;
        return false;
    }
    return bucket[at].content != own.content;
}

void kafka_event_id_extend(struct souk_event *event, struct arena *arena)
{
    char derived[REQUEST_ID_BYTES_MAX + 1], id[REQUEST_ID_BYTES_MAX + 1];
    if (event->event_id != NULL) {
        import_identity_first_id(&(struct import_identity){0}, event, derived);
        (void)snprintf(id, sizeof id, "%.47s~%.16s", event->event_id,
                       derived + strlen("row:"));
        event->event_id = arena_string(arena, id);
    }
}

void kafka_event_ids_close(struct kafka_event_ids *ids)
{
    free(ids->entries);
    ids->entries = NULL;
}
