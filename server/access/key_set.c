/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/key_set.h"

#include <stdlib.h>

#include "proto/rpc/rpc_message.h"
#include "server/access/key_text.h"
#include "shard/base/identifier.h"

#define ORIGIN_HOST_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789.-_"

enum {
    KEY_LIST_ITEMS_MAX = 64,
    KEY_ORIGIN_BYTES_MAX = 300,
    KEY_REQUESTS_PER_S = 1000,
    KEY_ADDRESS_REQUESTS_PER_S = 10,
    KEY_REQUESTS_PER_S_MAX = 1000000,
};

enum role api_key_role(const api_key *key)
{
    return strcmp(key->role, role_name(ROLE_PUBLISHABLE)) == 0
               ? ROLE_PUBLISHABLE
               : role_from_name(slice_from_string(key->role));
}

bool api_key_allows_origin(const api_key *key, struct slice origin)
{
    for (size_t i = 0; i < key->n_origins; i++) {
        if (slice_equal(origin, slice_from_string(key->origins[i]))) {
            return true;
        }
    }
    return false;
}

/* Only the form that a browser sends (RFC 6454), since any other would never match. */
static bool origin_valid(struct slice origin)
{
    const char *text = (const char *)origin.data;
    bool secure = strncmp(text, "https://", 8) == 0;
    if (origin.size > KEY_ORIGIN_BYTES_MAX ||
        (!secure && strncmp(text, "http://", 7) != 0)) {
        return false;
    }
    const char *host = text + (secure ? 8 : 7);
    size_t size = strspn(host, ORIGIN_HOST_LETTERS);
    if (host[0] == '[') {
        size = 1 + strspn(host + 1, "0123456789abcdef:");
        size = host[size] == ']' ? size + 1 : 0;
    }
    if (size == 0 || host[size] != ':') {
        return size > 0 && host[size] == '\0';
    }
    char *end = NULL;
    long port = strtol(host + size + 1, &end, 10);
    return host[size + 1] >= '1' && host[size + 1] <= '9' && *end == '\0' &&
           port <= UINT16_MAX && port != (secure ? 443 : 80);
}

static enum status check_lists(const api_key *key, enum role role,
                               struct problem *problem)
{
    const struct {
        const char *field;
        char **items;
        size_t count;
        enum role role;
        bool (*valid)(struct slice item);
        const char *rule;
    } lists[] = {
        {"key.location_ids", key->location_ids, key->n_location_ids, ROLE_WAREHOUSE,
         identifier_valid, IDENTIFIER_RULE},
        {"key.attributes", key->attributes, key->n_attributes, ROLE_PUBLISHABLE,
         identifier_valid, IDENTIFIER_RULE},
        {"key.origins", key->origins, key->n_origins, ROLE_PUBLISHABLE, origin_valid,
         "like https://shop.example or http://localhost:3000: in lower case, without a "
         "path, wildcard or default port"},
    };
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const char *field = lists[i].field;
        if (lists[i].count > 0 && role != lists[i].role) {
            return problem_set(problem, STATUS_INVALID, field, "%s: only for the role %s",
                               field, role_name(lists[i].role));
        }
        if (lists[i].count > KEY_LIST_ITEMS_MAX) {
            return problem_set(problem, STATUS_INVALID, field, "%s: at most %d", field,
                               KEY_LIST_ITEMS_MAX);
        }
        for (size_t item = 0; item < lists[i].count; item++) {
            if (!lists[i].valid(slice_from_string(lists[i].items[item]))) {
                return problem_set(problem, STATUS_INVALID, field, "%s[%zu] must be %s",
                                   field, item, lists[i].rule);
            }
        }
    }
    return STATUS_OK;
}

static enum status complete_rate(const char *field, uint32_t *per_s, uint32_t usual,
                                 enum role role, struct problem *problem)
{
    if (*per_s > (role == ROLE_PUBLISHABLE ? KEY_REQUESTS_PER_S_MAX : 0)) {
        return problem_set(problem, STATUS_INVALID, field,
                           "%s: only for the role publishable, and at most %d", field,
                           KEY_REQUESTS_PER_S_MAX);
    }
    if (role == ROLE_PUBLISHABLE && *per_s == 0) {
        *per_s = usual;
    }
    return STATUS_OK;
}

enum status api_key_complete(api_key *key, struct problem *problem)
{
    enum role role = api_key_role(key);
    if (role == ROLE_INVALID) {
        return problem_set(problem, STATUS_INVALID, "key.role",
                           "key.role must be storefront, warehouse, analyst, support, "
                           "operator or publishable");
    }
    if (key->key_id[0] != '\0' || key->create_time != NULL || key->revoke_time != NULL) {
        return problem_set(
            problem, STATUS_INVALID, "key",
            "key_id, create_time and revoke_time are output only; leave them unset");
    }
    if (key->name[0] != '\0' && !identifier_valid(slice_from_string(key->name))) {
        return problem_set(problem, STATUS_INVALID, "key.name",
                           "key.name must be " IDENTIFIER_RULE);
    }
    if (role == ROLE_PUBLISHABLE && key->n_origins == 0) {
        return problem_set(problem, STATUS_INVALID, "key.origins",
                           "key.origins: a publishable key needs the origin of its "
                           "pages, such as https://shop.example");
    }
    TRY(check_lists(key, role, problem));
    TRY(complete_rate("key.requests_per_s", &key->requests_per_s, KEY_REQUESTS_PER_S,
                      role, problem));
    return complete_rate("key.address_requests_per_s", &key->address_requests_per_s,
                         KEY_ADDRESS_REQUESTS_PER_S, role, problem);
}

static bool stored_key_valid(const stored_key *stored)
{
    return stored->key != NULL && stored->hash.len == KEY_HASH_BYTES &&
           strlen(stored->key->key_id) == KEY_ID_BYTES &&
           (api_key_role(stored->key) != ROLE_PUBLISHABLE ||
            (stored->key->requests_per_s > 0 && stored->key->address_requests_per_s > 0));
}

enum status key_set_decode(struct slice bytes, struct arena *arena, key_set **out_set)
{
    ProtobufCMessage *message;
    enum status status = rpc_message_unpack(&souk__internal__v1__key_set__descriptor,
                                            bytes, false, arena, &message, NULL);
    if (status != STATUS_OK) {
        return status == STATUS_TOO_LARGE ? status : STATUS_CHECKSUM;
    }
    key_set *set = (void *)message;
    for (size_t i = 0; i < set->n_keys; i++) {
        if (!stored_key_valid(set->keys[i]) || set->visitor_secret.len != SECRET_BYTES) {
            return STATUS_CHECKSUM;
        }
    }
    *out_set = set;
    return STATUS_OK;
}

stored_key *key_set_find(const key_set *set, const char *key_id)
{
    for (size_t i = 0; i < set->n_keys; i++) {
        if (strcmp(set->keys[i]->key->key_id, key_id) == 0) {
            return set->keys[i];
        }
    }
    return NULL;
}

enum status key_set_add(key_set *set, stored_key *key, struct secret *visitor_secret,
                        struct arena *arena, struct problem *problem)
{
    stored_key **keys = arena_alloc(arena, (set->n_keys + 1) * sizeof(stored_key *));
    size_t count = set->n_keys + 1, kept = 0;
    size_t bytes = protobuf_c_message_get_packed_size(&set->base) +
                   protobuf_c_message_get_packed_size(&key->base);
    for (size_t i = 0; keys != NULL && i < set->n_keys; i++) {
        if ((count > KEY_SET_KEYS_MAX || bytes > KEY_SET_BYTES_MAX) &&
            set->keys[i]->key->revoke_time != NULL) {
            count--;
            bytes -= protobuf_c_message_get_packed_size(&set->keys[i]->base);
        } else {
            keys[kept++] = set->keys[i];
        }
    }
    if (keys == NULL || count > KEY_SET_KEYS_MAX || bytes > KEY_SET_BYTES_MAX) {
        return problem_set(
            problem, STATUS_TOO_LARGE, "",
            "a cluster has at most %d active keys of %d KiB in all; revoke some",
            KEY_SET_KEYS_MAX, KEY_SET_BYTES_MAX >> 10);
    }
    keys[kept] = key;
    set->keys = keys;
    set->n_keys = count;
    if (set->visitor_secret.len == 0) {
        set->visitor_secret = (ProtobufCBinaryData){SECRET_BYTES, visitor_secret->bytes};
    }
    return STATUS_OK;
}
