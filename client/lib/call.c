/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/call.h"

#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/souk/json.h"
#include "client/lib/error.h"
#include "client/lib/retry.h"
#include "proto/json/message_json.h"
#include "proto/pack/pack.h"
#include "proto/rpc/rpc_client_call.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    CALL_MAGIC = 0x43414c4c,
    CALL_CAUSE_BYTES = 192,
    CALL_HELD_BACK_MS =
        500, /* the pause after an attempt that was: about what a node has queued */
    CALL_BUDGET_SLACK_MS = 250, /* for connecting, and the way there and back */
    /* A client that waits longer than this for one attempt names no timeout at all. */
    CALL_TIMEOUT_MOST_MS = INT32_MAX,
};

/* Stands right before every reply, so that a reply finds its call. */
struct call_reply_head {
    uint32_t magic;
    struct call *call;
};

/* Where the synchronous form waits. */
struct call_waiter {
    sem_t ready;
    struct call *call;
};

struct call {
    struct souk_client *client;
    const struct call_method *method;
    const struct rpc_method *rpc;
    struct slice request; /* packed, in the arena */
    rpc_function *done;
    void *context;
    struct call_waiter *waiter; /* instead of done and context */

    uint64_t deadline_us;
    uint64_t whole_ms; /* from its start to that deadline */
    int64_t attempt_deadline_ms;
    uint64_t due_ms; /* a sound node answers within so long; 0: not known */
    uint32_t attempts;
    uint32_t attempts_max;
    unsigned channel;
    bool unavailable;   /* the last attempt's address was, or it was silent */
    bool maybe_applied; /* an attempt went out whose end is not known */
    /* QUORUM_LOST or SHARD_MOVING if the last response said so, else OK; and its message. */
    enum status cause;
    char cause_message[CALL_CAUSE_BYTES];
    bool explained;   /* cause_message is that of a node's OUTCOME_UNKNOWN */
    bool unconnected; /* the last attempt reached no node */

    const ProtobufCMessage *response;
    struct rpc_client_call *response_owner;
    struct call_reply_head *reply;
    struct souk_error error;
    char request_id[SOUK_REQUEST_ID_BYTES_MAX + 1];
    struct arena arena;
    _Alignas(16) uint8_t inline_block[CALL_INLINE_BYTES];
};

_Static_assert(sizeof(struct call_reply_head) % _Alignof(max_align_t) == 0,
               "the reply behind the head is aligned");

struct arena *call_arena(struct call *call)
{
    return &call->arena;
}

const struct call_method *call_method(const struct call *call)
{
    return call->method;
}

struct call *call_of_arena(struct arena *arena)
{
    return CONTAINER_OF(arena, struct call, arena);
}

const char *call_request_id(struct call *call, const char *given)
{
    char fresh[UUID_TEXT_BYTES + 1];
    char *text;
    if (given == NULL) {
        client_request_id(call->client, fresh);
        text = arena_alloc(&call->arena, sizeof fresh);
        memcpy(text, fresh, sizeof fresh);
        given = text;
    }
    if (call->request_id[0] == '\0') {
        snprintf(call->request_id, sizeof call->request_id, "%s", given);
    }
    return given;
}

void call_set_budget(struct call *call, int64_t budget_ms)
{
    call->due_ms = budget_ms > 0 ? (uint64_t)budget_ms + CALL_BUDGET_SLACK_MS : 0;
}

static const struct rpc_method *call_rpc_method(const struct call_method *method)
{
    for (unsigned i = 0; i < method->service->method_count; i++) {
        const struct rpc_method *candidate = &method->service->methods[i];
        if (strcmp(strrchr(candidate->path, '/') + 1, method->name) == 0) {
            return candidate;
        }
    }
    UNREACHABLE();
}

static struct call *call_new(struct souk_client *client, const struct call_method *method,
                             const struct souk_call_options *options)
{
    static const struct souk_call_options defaults;
    struct call *call = memory_alloc(sizeof *call);
    int64_t deadline_ms;
    memset(call, 0, offsetof(struct call, arena));
    options = options ? options : &defaults;
    deadline_ms = options->deadline_ms > 0 ? options->deadline_ms : client->deadline_ms;
    call->client = client;
    call->method = method;
    call->rpc = call_rpc_method(method);
    call->deadline_us = client_now(client).monotonic_us + (uint64_t)deadline_ms * 1000;
    call->whole_ms = (uint64_t)deadline_ms;
    call->attempt_deadline_ms = options->attempt_deadline_ms;
    call->attempts_max =
        options->attempts_max ? options->attempts_max : client->attempts_max;
    arena_init(&call->arena, call->inline_block, sizeof call->inline_block, 0);
    return call;
}

static void call_free(struct call *call)
{
    rpc_client_call_unref(call->response_owner);
    souk_error_clear(&call->error);
    arena_close(&call->arena);
    free(call);
}

void souk_reply_free(void *reply)
{
    if (reply != NULL) {
        struct call_reply_head *head = (struct call_reply_head *)reply - 1;
        ASSERT(head->magic == CALL_MAGIC);
        head->magic = 0;
        call_free(head->call);
    }
}

const char *souk_reply_json(const void *reply, unsigned format)
{
    const struct call_reply_head *head = (const struct call_reply_head *)reply - 1;
    struct buffer text = {0};
    ASSERT(head->magic == CALL_MAGIC);
    message_json_write(head->call->response, format, &text);
    buffer_append(&text, "", 1);
    const char *json = arena_copy(&head->call->arena, text.data, text.size);
    buffer_close(&text);
    return json;
}

/* The end. The client is left last: closing it waits for that. */
static void call_deliver(struct call *call)
{
    struct souk_client *client = call->client;
    if (call->waiter != NULL) {
        /* The waiter owns the call from the post on, and may be gone right after. */
        call->waiter->call = call;
        sem_post(&call->waiter->ready);
    } else {
        call->method->deliver(call->done, call->context,
                              call->reply ? call->reply + 1 : NULL,
                              call->reply ? NULL : &call->error);
        call_free(call);
    }
    client_leave(client);
}

static void call_succeed(struct call *call, const struct world_answer *answer)
{
    struct souk_answer *head;
    call->reply = arena_zalloc(&call->arena,
                               sizeof(struct call_reply_head) + call->method->reply_size);
    call->reply->magic = CALL_MAGIC;
    call->reply->call = call;
    call->response = answer->response;
    head = (struct souk_answer *)(void *)(call->reply + 1);
    call->method->decode(call, answer->response, call->reply + 1);
    head->replayed = answer->replayed;
    head->attempts = call->attempts;
    head->session_token = answer->session_token.data;
    head->session_token_size = answer->session_token.size;
    if (answer->call != NULL) {
        call->response_owner = rpc_client_call_ref(answer->call);
    }
    call_deliver(call);
}

/* Deadline and a lost connection tell nothing about what the server did. */
static bool call_end_unknown(const struct rpc_status *status)
{
    return status->status == STATUS_OUTCOME_UNKNOWN ||
           status->code == STATUS_CODE_DEADLINE_EXCEEDED ||
           status->code == STATUS_CODE_CANCELLED ||
           status->code == STATUS_CODE_UNAVAILABLE || status->code == STATUS_CODE_UNKNOWN;
}

static void call_fail(struct call *call, const struct rpc_status *status)
{
    const struct rpc_status cause = {.status = call->cause,
                                     .code = status_code(call->cause),
                                     .message = call->cause_message,
                                     .reason = status_name(call->cause)};
    /* A retry in the last moments of the deadline, or on a node that is down, must not hide the
     * known cause. */
    if (status->code == STATUS_CODE_DEADLINE_EXCEEDED
            ? call->cause == STATUS_QUORUM_LOST
            : call->cause != STATUS_OK && call->unconnected &&
                  status->code == STATUS_CODE_UNAVAILABLE) {
        status = &cause;
    }
    error_from_status(status, &call->error);
    call->error.attempts = call->attempts;
    if (call->explained && status->code == STATUS_CODE_DEADLINE_EXCEEDED &&
        call->error.reason[0] == '\0') {
        snprintf(call->error.message, sizeof call->error.message, "%s",
                 call->cause_message);
    }
    if (call->method->mutating) {
        memcpy(call->error.request_id, call->request_id, sizeof call->request_id);
        /* Nor does a refusal at the door tell what became of an earlier attempt. */
        call->error.outcome_unknown =
            call->maybe_applied &&
            (call_end_unknown(status) || status->status == STATUS_OVERLOADED);
        if (call->error.outcome_unknown && call->error.reason[0] == '\0') {
            snprintf(call->error.reason, sizeof call->error.reason, "%s",
                     status_name(STATUS_OUTCOME_UNKNOWN));
        }
    }
    if (status->status == STATUS_OUTCOME_UNKNOWN && !call->error.outcome_unknown) {
        /* A read, or never sent: late, but nothing is unknown. */
        call->error.reason[0] = '\0';
    }
    call_deliver(call);
}

static void call_retry(void *user);

/* An overloaded node is not asked again for a response that would come after its budget. */
static uint64_t call_last_retry_us(const struct call *call, enum status status)
{
    const uint64_t budget_ms = call->due_ms - CALL_BUDGET_SLACK_MS;
    return status == STATUS_OVERLOADED && call->due_ms > 0 && budget_ms < call->whole_ms
               ? call->deadline_us - (call->whole_ms - budget_ms) * 1000
               : call->deadline_us;
}

/* An attempt has ended: so does the call, or another one follows. */
static void call_go_on(struct call *call, const struct world_answer *answer)
{
    struct retry_attempt attempt = {
        .attempts = call->attempts,
        .attempts_max = call->attempts_max,
        .status = answer->status.status,
        .code = answer->status.code,
        .retry_after_ms = answer->status.retry_after_ms,
        .deadline_us = call_last_retry_us(call, answer->status.status),
    };
    struct rng rng;
    uint64_t start_us = 0;
    if (answer->response != NULL) {
        client_prefer(call->client, call->channel);
        call_succeed(call, answer);
        return;
    }
    /* A server names a field to change only for an attempt that it has not logged. */
    bool refused =
        attempt.status == STATUS_QUORUM_LOST && answer->status.violation_count > 0;
    call->maybe_applied = call->maybe_applied || (!answer->unsent && !refused &&
                                                  call_end_unknown(&answer->status));
    call->unconnected = answer->unsent && attempt.status == STATUS_UNREACHABLE;
    if (attempt.status == STATUS_QUORUM_LOST || attempt.status == STATUS_SHARD_MOVING) {
        call->cause = attempt.status;
        snprintf(call->cause_message, sizeof call->cause_message, "%s",
                 answer->status.message != NULL ? answer->status.message
                                                : status_text(attempt.status));
    } else if (attempt.code != STATUS_CODE_DEADLINE_EXCEEDED && !call->unconnected) {
        call->cause = STATUS_OK;
    }
    if (call->cause != STATUS_OK) {
        call->explained = false;
    } else if (attempt.status == STATUS_OUTCOME_UNKNOWN && call->method->mutating &&
               answer->status.reason != NULL && answer->status.reason[0] != '\0' &&
               answer->status.message != NULL) {
        call->explained = true;
        snprintf(call->cause_message, sizeof call->cause_message, "%s",
                 answer->status.message);
    }
    rng_init(&rng, client_seed(call->client));
    attempt.now_us = client_now(call->client).monotonic_us;
    /* One attempt that ran into its own shorter deadline says nothing about the next. */
    if (attempt.code == STATUS_CODE_DEADLINE_EXCEEDED) {
        attempt.status = STATUS_OUTCOME_UNKNOWN;
    }
    /* Not by this client, which is open: by a server that stops. */
    if (attempt.code == STATUS_CODE_CANCELLED) {
        attempt.code = STATUS_CODE_UNAVAILABLE;
    }
    if (atomic_load(&call->client->closing) || !retry_wanted(&attempt, &rng, &start_us)) {
        call_fail(call, &answer->status);
        return;
    }
    call->unavailable = attempt.code == STATUS_CODE_UNAVAILABLE ||
                        attempt.code == STATUS_CODE_DEADLINE_EXCEEDED;
    call->client->world->operations->alarm(call->client->world, start_us, call_retry,
                                           call);
}

static void call_answered(void *user, const struct world_answer *answer)
{
    struct call *call = user;
    enum balance_end end = BALANCE_ANSWERED;
    if (answer->status.status == STATUS_OVERLOADED) {
        end = BALANCE_OVERLOADED;
    } else if (answer->status.code == STATUS_CODE_DEADLINE_EXCEEDED) {
        end = BALANCE_SILENT;
    } else if (call_end_unknown(&answer->status)) {
        end = BALANCE_UNAVAILABLE;
    }
    client_attempt_end(call->client, call->channel, end);
    call_go_on(call, answer);
}

/* As if its node had refused it. On the timer's thread: a callback that starts the next call
 * would never return if it were called from inside that start. */
static void call_held_back(void *user)
{
    struct call *call = user;
    uint64_t again_us = client_now(call->client).monotonic_us + CALL_HELD_BACK_MS * 1000;
    const struct world_answer answer = {
        .status = {.status = STATUS_OVERLOADED,
                   .code = status_code(STATUS_OVERLOADED),
                   .reason = status_name(STATUS_OVERLOADED),
                   .message =
                       "not sent: the node is overloaded, and has as many calls of "
                       "this client as it takes; send fewer at once",
                   .retry_after_ms = CALL_HELD_BACK_MS},
        .unsent = true};
    /* With less than half its time it would take the place of one that can still make it. */
    if (again_us + call->whole_ms * 1000 / 2 >= call->deadline_us) {
        call_fail(call, &answer.status);
    } else {
        call_go_on(call, &answer);
    }
}

static void call_refuse(struct call *call, enum status status, const char *message)
{
    struct rpc_status refusal = {.status = status,
                                 .code = status_code(status),
                                 .message = message,
                                 .reason = status_name(status)};
    call_fail(call, &refusal);
}

/* A node that hangs or is cut off takes all the time it is given, so some is kept for the
 * others: a half, a quarter and a quarter. Three, because the first may only have waited for
 * the second; no more, because a cluster that is just slow gets each of them. */
static uint64_t call_attempt_ms(const struct call *call, uint64_t left_ms)
{
    uint64_t most_ms = left_ms;
    if (call->attempt_deadline_ms > 0) {
        most_ms = (uint64_t)call->attempt_deadline_ms;
    } else if (call->client->world->address_count > 1 &&
               call->attempts < call->attempts_max) {
        uint64_t quarter_ms = (call->whole_ms + 3) / 4;
        most_ms = left_ms / 2 > quarter_ms ? left_ms / 2 : quarter_ms;
        if (call->attempts == 1 && call->due_ms > 0 && call->due_ms < most_ms) {
            most_ms = call->due_ms;
        }
    }
    return most_ms < left_ms ? most_ms : left_ms;
}

static void call_attempt(struct call *call, struct route_key key)
{
    uint64_t now_us = client_now(call->client).monotonic_us;
    uint64_t left_ms =
        call->deadline_us > now_us ? (call->deadline_us - now_us) / 1000 : 0;
    struct world_attempt attempt = {
        .method = call->rpc,
        .request = call->request,
        .done = call_answered,
        .user = call,
    };
    if (atomic_load(&call->client->closing)) {
        call_refuse(call, STATUS_CANCELLED, "the client was closed");
        return;
    }
    if (left_ms == 0) {
        call_refuse(call, STATUS_OUTCOME_UNKNOWN, "the deadline passed");
        return;
    }
    call->attempts++;
    left_ms = call_attempt_ms(call, left_ms);
    if (!client_attempt_begin(call->client, call->unavailable, key, &call->channel)) {
        call->client->world->operations->alarm(call->client->world, now_us,
                                               call_held_back, call);
        return;
    }
    attempt.channel = call->channel;
    attempt.timeout_ms =
        left_ms > CALL_TIMEOUT_MOST_MS ? CALL_TIMEOUT_MOST_MS : (uint32_t)left_ms;
    call->client->world->operations->unary(call->client->world, &attempt);
}

static void call_retry(void *user)
{
    call_attempt(user, (struct route_key){0});
}

static struct slice call_pack(struct call *call, const ProtobufCMessage *message)
{
    struct packing packing;
    size_t size = pack_begin(&packing, message);
    uint8_t *bytes = arena_alloc(&call->arena, size);
    pack_finish(&packing, bytes);
    return slice_of(bytes, size);
}

static void call_begin(struct call *call, const void *request)
{
    struct souk_client *client = call->client;
    if (!client_enter(client)) {
        pthread_mutex_lock(&client->mutex);
        client->open_calls++; /* call_deliver leaves */
        pthread_mutex_unlock(&client->mutex);
        call_refuse(call, STATUS_CANCELLED, "the client is being closed");
        return;
    }
    /* The message and its routing key point into the caller's memory, which may be freed
     * once this function returns. The call therefore keeps only the packed bytes. */
    const ProtobufCMessage *message = call->method->encode(call, request);
    bool routed = call->method->mutating && client->world->address_count > 1;
    call->request = call_pack(call, message);
    call_attempt(call, routed ? route_key_of(message) : (struct route_key){0});
}

void call_start(struct souk_client *client, const struct call_method *method,
                const void *request, const struct souk_call_options *options,
                rpc_function *done, void *context)
{
    struct call *call = call_new(client, method, options);
    call->done = done;
    call->context = context;
    call_begin(call, request);
}

enum souk_code call_wait(struct souk_client *client, const struct call_method *method,
                         const void *request, const struct souk_call_options *options,
                         void **out_reply, struct souk_error *out_error)
{
    struct call_waiter waiter = {.call = NULL};
    struct call *call = call_new(client, method, options);
    enum souk_code code;
    ASSERT(!client->world->operations->is_callback_thread(client->world));
    sem_init(&waiter.ready, 0, 0);
    call->waiter = &waiter;
    call_begin(call, request);
    while (sem_wait(&waiter.ready) != 0) {
    }
    sem_destroy(&waiter.ready);
    call = waiter.call;
    if (call->reply != NULL) {
        *out_reply = call->reply + 1;
        return SOUK_OK;
    }
    code = call->error.code;
    if (out_error != NULL) {
        *out_error = call->error; /* the copies move over */
        memset(&call->error, 0, sizeof call->error);
    }
    call_free(call);
    return code;
}
