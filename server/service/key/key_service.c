/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.KeyService. */
#include <stdlib.h>
#include <sys/random.h>

#include "proto/souk/v1/key.grpc-c.h"
#include "server/access/key_cache.h"
#include "server/access/key_text.h"
#include "server/service/call/confirm.h"
#include "server/service/call/document_change.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

enum {
    KEY_DOMAIN = 'k',
    KEY_REQUEST_ID_BYTES_MIN = 32,
    KEY_REQUEST_ID_BYTES_MAX = 128,
    KEY_REPEAT_S = 600,
};

struct key_call {
    struct edge edge;
    struct document_change change;
    struct confirm confirm;
    struct problem problem; /* of an edit */
    key_set *set;
    api_key *key; /* created or revoked */
    /* Of a creation. */
    api_key wanted;
    stored_key stored;
    uint8_t hash[KEY_HASH_BYTES];
    char text[KEY_TEXT_BYTES + 1];
    struct secret visitor_secret;
    /* Of a revocation. */
    const char *key_id;
    Google__Protobuf__Timestamp *now;
};

static void key_draw(void *out, size_t size)
{
    ssize_t drawn = getrandom(out, size, 0);
    ASSERT(drawn == (ssize_t)size);
}

static struct key_call *key_call_of(struct document_change *change)
{
    return CONTAINER_OF(change, struct key_call, change);
}

static enum status key_call_init(struct key_call *call, struct problem *problem)
{
    call->change.edge = &call->edge;
    call->change.document = DOCUMENT_API_KEYS;
    call->now =
        reply_time(&(struct reply){.arena = call->edge.arena}, service_now().wall_ms);
    return call->now != NULL ? STATUS_OK : check_failed(problem, "", STATUS_TOO_LARGE);
}

/* Responds once the nodes have the change, so that it holds on whichever the caller uses next. */
static void key_changed(struct document_change *change)
{
    struct key_call *call = key_call_of(change);
    if (call->problem.status != STATUS_OK) {
        edge_fail(&call->edge, &call->problem);
    } else if (!edge_failed(&call->edge, change->status)) {
        log_event(LOG_INFO,
                  call->key->revoke_time != NULL ? "API key revoked" : "API key created",
                  LOG_STRING("key_id", call->key->key_id),
                  LOG_STRING("role", call->key->role));
        confirm_metadata(&call->confirm, &call->edge, change->log_index,
                         call->confirm.done);
    }
}

/* --- CreateKey -------------------------------------------------------------------------- */

static enum status create_edit(struct document_change *change, struct slice spec,
                               const ProtobufCMessage **out_next)
{
    struct key_call *call = key_call_of(change);
    TRY(key_set_decode(spec, call->edge.arena, &call->set));
    const stored_key *earlier = key_set_find(call->set, call->key->key_id);
    if (earlier == NULL) {
        TRY(key_set_add(call->set, &call->stored, &call->visitor_secret, call->edge.arena,
                        &call->problem));
    } else if (earlier->key->revoke_time != NULL ||
               call->now->seconds - earlier->key->create_time->seconds > KEY_REPEAT_S) {
        return problem_set(&call->problem, STATUS_ALREADY_EXISTS, "request_id",
                           "request_id: it has created the key %s, whose secret cannot "
                           "be read again; use a new one",
                           earlier->key->key_id);
    } else {
        call->key = earlier->key;
    }
    *out_next = &call->set->base;
    return STATUS_OK;
}

static void create_confirmed(struct confirm *confirm)
{
    struct key_call *call = CONTAINER_OF(confirm, struct key_call, confirm);
    Souk__V1__CreateKeyResponse response = SOUK__V1__CREATE_KEY_RESPONSE__INIT;
    response.key = call->key;
    response.secret = call->text;
    edge_reply(&call->edge, NULL, &response.base);
}

/* Every node derives the same key from the same request, so a retry needs no stored secret. */
static void key_derive(const struct service *service,
                       const Souk__V1__CreateKeyRequest *request, struct key_random *out)
{
    uint8_t *packed =
        memory_alloc(1 + protobuf_c_message_get_packed_size(&request->base));
    const size_t size = 1 + protobuf_c_message_pack(&request->base, packed + 1);
    uint8_t blocks[2][MAC_BYTES];
    _Static_assert(sizeof *out <= sizeof blocks, "two blocks are enough");
    for (packed[0] = 0; packed[0] < 2; packed[0]++) {
        mac_compute(&service->pseudonym_key, KEY_DOMAIN, slice_of(packed, size),
                    blocks[packed[0]]);
    }
    memcpy(out, blocks, sizeof *out);
    free(packed);
}

RPC_INTAKE(CreateKey, key_call, call)
{
    TRY(key_call_init(call, problem));
    struct key_random random;
    call->key = &call->wanted;
    call->wanted =
        request->key != NULL ? *request->key : (api_key)SOUK__V1__API_KEY__INIT;
    TRY(api_key_complete(call->key, problem));
    const size_t id_size = strlen(request->request_id);
    REJECT_IF(id_size > KEY_REQUEST_ID_BYTES_MAX ||
                  (id_size > 0 && id_size < KEY_REQUEST_ID_BYTES_MIN),
              "request_id", "expected %d to %d random characters, such as a UUID",
              KEY_REQUEST_ID_BYTES_MIN, KEY_REQUEST_ID_BYTES_MAX);
    if (id_size > 0) {
        key_derive(service, request, &random);
    } else {
        key_draw(&random, sizeof random);
    }
    key_draw(&call->visitor_secret, sizeof call->visitor_secret);
    key_text_make(&random, api_key_role(call->key) == ROLE_PUBLISHABLE, call->text);
    key_text_hash(slice_from_string(call->text), call->hash);
    struct reply reply = {.arena = edge->arena};
    call->key->key_id = reply_text(&reply, key_text_id(slice_from_string(call->text)));
    call->key->create_time = call->now;
    if (reply.failed) {
        return edge_no_memory(problem);
    }
    souk__internal__v1__stored_key__init(&call->stored);
    call->stored.key = call->key;
    call->stored.hash = (ProtobufCBinaryData){KEY_HASH_BYTES, call->hash};
    call->change.edit = create_edit;
    call->change.done = key_changed;
    call->confirm.done = create_confirmed;
    document_change_start(&call->change);
    return STATUS_OK;
}

/* --- RevokeKey -------------------------------------------------------------------------- */

static enum status revoke_edit(struct document_change *change, struct slice spec,
                               const ProtobufCMessage **out_next)
{
    struct key_call *call = key_call_of(change);
    TRY(key_set_decode(spec, call->edge.arena, &call->set));
    const stored_key *stored = key_set_find(call->set, call->key_id);
    if (stored ==
        NULL) { /* the id is not repeated, since it may be a secret by mistake */
        return problem_set(&call->problem, STATUS_NOT_FOUND, "key_id",
                           "there is no key with this id; souk key list shows the ids");
    }
    call->key = stored->key;
    if (call->key->revoke_time == NULL) {
        call->key->revoke_time = call->now;
    }
    *out_next =
        &call->set->base; /* also if unchanged, for an entry that nodes can confirm */
    return STATUS_OK;
}

static void revoke_confirmed(struct confirm *confirm)
{
    struct key_call *call = CONTAINER_OF(confirm, struct key_call, confirm);
    Souk__V1__RevokeKeyResponse response = SOUK__V1__REVOKE_KEY_RESPONSE__INIT;
    response.key = call->key;
    response.confirmed_node_ids = confirm->node_ids;
    response.n_confirmed_node_ids = confirm->node_count;
    edge_reply(&call->edge, NULL, &response.base);
}

RPC_INTAKE(RevokeKey, key_call, call)
{
    TRY(key_call_init(call, problem));
    call->key_id = request->key_id;
    call->change.edit = revoke_edit;
    call->change.done = key_changed;
    call->confirm.done = revoke_confirmed;
    document_change_start(&call->change);
    return STATUS_OK;
}

/* --- ListKeys and CreateVisitor --------------------------------------------------------- */

static enum status list_read(struct document_change *change, struct slice spec,
                             const ProtobufCMessage **out_next)
{
    (void)out_next;
    return key_set_decode(spec, change->edge->arena, &key_call_of(change)->set);
}

static void list_done(struct document_change *change)
{
    struct key_call *call = key_call_of(change);
    Souk__V1__ListKeysResponse response = SOUK__V1__LIST_KEYS_RESPONSE__INIT;
    if (edge_failed(&call->edge, change->status)) {
        return;
    }
    struct reply reply = {.arena = call->edge.arena};
    REPLY_EACH(&reply, &response, keys, call->set->n_keys, call->set->keys[i]->key);
    edge_reply(&call->edge, &reply, &response.base);
}

RPC_INTAKE(ListKeys, key_call, call)
{
    TRY(key_call_init(call, problem));
    call->change.edit = list_read;
    call->change.done = list_done;
    document_change_start(&call->change);
    return STATUS_OK;
}

RPC_INTAKE(CreateVisitor, edge_local, local)
{
    Souk__V1__CreateVisitorResponse response = SOUK__V1__CREATE_VISITOR_RESPONSE__INIT;
    char id[KEY_VISITOR_BYTES + 1];
    struct secret random;
    struct key_version *keys = key_cache_pin(service->options.keys);
    if (key_version_visitor_secret(keys).size == 0) {
        key_version_unpin(keys);
        return problem_set(
            problem, STATUS_NOT_FOUND, "",
            "visitor ids are signed once there is an API key; see souk key create");
    }
    key_draw(&random, sizeof random);
    key_visitor_make(key_version_visitor_secret(keys), &random, id);
    response.visitor_id = id;
    edge_reply(edge, NULL, &response.base);
    key_version_unpin(keys);
    return STATUS_OK;
}
