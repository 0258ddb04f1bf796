/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_sender.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/import/order_json.h"
#include "client/lib/call_json.h"
#include "shard/base/memory.h"

enum {
    SENDER_CALLS = 64, /* the bits of a set of calls */
    SENDER_CLAIMS = 1 << 16,
};

struct order_call {
    struct order_sender *sender;
    uint64_t tag;
    uint64_t number;    /* counts the sender's calls from 1 */
    uint64_t waits_for; /* the set of calls that must end before it starts */
    char *order;
    int64_t version;
    bool checks;      /* it now compares an order that was ignored */
    bool duplicate;   /* so its lines differ only by what others have done since */
    json_t *response; /* the library's thread sets this and the next */
    struct souk_error error;
};

struct order_sender {
    struct order_sender_options options;
    struct order_call calls[SENDER_CALLS];
    uint64_t used; /* a set of calls */
    uint64_t added;
    /* The last call with an order or an open SKU of each hash, as its number * SENDER_CALLS + its slot. A
     * collision only makes a call wait. */
    uint64_t claims[SENDER_CLAIMS];
    struct souk_error failure;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    uint64_t answered; /* a set of calls; under the mutex */
};

static uint64_t sender_bit(const struct order_call *call)
{
    return UINT64_C(1) << (call - call->sender->calls);
}

struct order_sender *order_sender_new(const struct order_sender_options *options)
{
    struct order_sender *sender = memory_zalloc(sizeof *sender);
    sender->options = *options;
    pthread_mutex_init(&sender->mutex, NULL);
    pthread_cond_init(&sender->changed, NULL);
    return sender;
}

static void sender_answered(void *context, const struct souk_json_reply *reply,
                            const struct souk_error *error)
{
    struct order_call *call = context;
    struct order_sender *sender = call->sender;
    if (reply != NULL) {
        call->response = json_loads(reply->json, 0, NULL);
    } else {
        call->error =
            (struct souk_error){.code = error->code, .attempts = error->attempts};
        memcpy(call->error.reason, error->reason, sizeof error->reason);
        memcpy(call->error.message, error->message, sizeof error->message);
    }
    pthread_mutex_lock(&sender->mutex);
    sender->answered |= sender_bit(call);
    pthread_cond_signal(&sender->changed);
    pthread_mutex_unlock(&sender->mutex);
}

static void sender_start(struct order_call *call)
{
    const struct order_sender_options *options = &call->sender->options;
    const struct souk_call_options retries = {.deadline_ms = options->outage_ms,
                                              .attempt_deadline_ms = CLI_DEADLINE_MS,
                                              .attempts_max = UINT32_MAX};
    struct buffer json = {0};
    json_decref(call->response);
    call->response = NULL;
    order_json_raw(&json, "{");
    order_json_member(&json, "order", call->order);
    order_json_member(&json, "compare_only",
                      options->compare_only || call->checks ? "true" : "false");
    order_json_member(&json, "overwrite",
                      options->overwrite || call->checks ? "true" : "false");
    order_json_member(&json, "stock_included",
                      options->stock_included ? "true" : "false");
    order_json_member(&json, "compare_stock", options->compare_stock ? "true" : "false");
    buffer_append(&json, "}", sizeof "}");
    const struct souk_json_request request = {.method = "OrderService/RecordOrder",
                                              .json = (const char *)json.data,
                                              .format = CLI_JSON_FORMAT};
    call_json_start_without(options->client, &request, &retries, "order", sender_answered,
                            call);
    buffer_close(&json);
}

static bool sender_order_is_at_fault(const struct souk_error *error)
{
    return error->code == SOUK_INVALID_ARGUMENT || error->code == SOUK_NOT_FOUND ||
           error->code == SOUK_ALREADY_EXISTS || error->code == SOUK_OUT_OF_RANGE ||
           strcmp(error->reason, "TOO_LARGE") == 0 ||
           (error->code == SOUK_FAILED_PRECONDITION &&
            strcmp(error->reason, "UPGRADE_PENDING") != 0);
}

static enum order_outcome sender_outcome(const struct order_call *call)
{
    if (call->error.code != SOUK_OK) {
        return ORDER_REJECTED;
    }
    if (field_is(call->response, "outcome", "RECORD_OUTCOME_CREATED")) {
        return ORDER_CREATED;
    }
    return field_is(call->response, "outcome", "RECORD_OUTCOME_UPDATED") ? ORDER_UPDATED
                                                                         : ORDER_IGNORED;
}

/* The check asks what overwriting would do, and that updates only an order of the same version. */
static void sender_judge_check(struct order_call *call, struct order_result *result)
{
    const json_t *differences = json_object_get(call->response, "differences");
    const json_t *first = json_array_get(
        differences, call->duplicate ? json_array_size(differences) - 1 : 0);
    first = call->duplicate && !field_is(first, "field", "buyer") ? NULL : first;
    result->outcome = result->outcome == ORDER_UPDATED && first != NULL ? ORDER_REJECTED
                                                                        : ORDER_IGNORED;
    result->reason = "VERSION_CONFLICT";
    (void)snprintf(
        call->error.message, sizeof call->error.message,
        "Souk has version %lld already, but %s of '%s' is '%s' there and '%s' here; if "
        "these rows are the whole order, raise the version or pass --overwrite",
        (long long)call->version, field_text(first, "field"), field_text(first, "sku_id"),
        field_text(first, "stored"), field_text(first, "stated"));
}

/* Returns false if the call must be made again. */
static bool sender_settle(struct order_call *call)
{
    struct order_sender *sender = call->sender;
    const struct order_sender_options *options = &sender->options;
    struct order_result result = {call->tag, sender_outcome(call), call->response,
                                  call->error.reason, call->error.message};
    if (result.outcome == ORDER_REJECTED && !sender_order_is_at_fault(&call->error)) {
        sender->failure = call->error;
        return true;
    }
    if (result.outcome == ORDER_IGNORED && options->reject_conflicts && !call->checks) {
        call->checks = true;
        call->duplicate = field_flag(call->response, "duplicate");
        return false;
    }
    if (call->checks && result.outcome != ORDER_REJECTED) {
        sender_judge_check(call, &result);
    }
    options->on_result(options->context, &result);
    return true;
}

static void sender_release(struct order_call *call)
{
    call->sender->used &= ~sender_bit(call);
    json_decref(call->response);
    free(call->order);
    *call = (struct order_call){0};
}

/* Waits for at least one response. After a failure, the calls that have not started are dropped. */
static void sender_collect(struct order_sender *sender)
{
    pthread_mutex_lock(&sender->mutex);
    while (sender->answered == 0) {
        pthread_cond_wait(&sender->changed, &sender->mutex);
    }
    uint64_t answered = sender->answered;
    sender->answered = 0;
    pthread_mutex_unlock(&sender->mutex);
    for (; answered != 0; answered &= answered - 1) {
        struct order_call *call = &sender->calls[__builtin_ctzll(answered)];
        (sender_settle(call) ? sender_release : sender_start)(call);
    }
    for (struct order_call *call = sender->calls; call < sender->calls + SENDER_CALLS;
         call++) {
        if (call->waits_for == 0) {
            continue;
        }
        call->waits_for &= sender->used;
        if (sender->failure.code != SOUK_OK) {
            sender_release(call);
        } else if (call->waits_for == 0) {
            sender_start(call);
        }
    }
}

static void sender_claim(struct order_call *call, uint64_t hash)
{
    struct order_sender *sender = call->sender;
    uint64_t *claim = &sender->claims[hash % SENDER_CLAIMS];
    const struct order_call *earlier = &sender->calls[*claim % SENDER_CALLS];
    if (*claim != 0 && earlier != call && earlier->number == *claim / SENDER_CALLS) {
        call->waits_for |= sender_bit(earlier);
    }
    *claim = call->number * SENDER_CALLS + (uint64_t)(call - sender->calls);
}

bool order_sender_add(struct order_sender *sender, const struct joined_order *order,
                      uint64_t tag)
{
    while (sender->used == UINT64_MAX) {
        sender_collect(sender);
    }
    if (sender->failure.code != SOUK_OK) {
        return false;
    }
    struct order_call *call = &sender->calls[__builtin_ctzll(~sender->used)];
    *call = (struct order_call){.sender = sender,
                                .tag = tag,
                                .number = ++sender->added,
                                .order = memory_string(order->json),
                                .version = order->version};
    sender->used |= sender_bit(call);
    sender_claim(call, order->identity.low);
    const char *skus = sender->options.ordered ? order->open_skus : NULL;
    for (struct slice sku; schema_next(&skus, '\n', &sku);) {
        if (sku.size > 0) {
            sender_claim(call, hash64(sku, 0));
        }
    }
    if (call->waits_for == 0) {
        sender_start(call);
    }
    return true;
}

enum souk_code order_sender_finish(struct order_sender *sender,
                                   struct souk_error *out_error)
{
    while (sender->used != 0) {
        sender_collect(sender);
    }
    const enum souk_code code = sender->failure.code;
    if (code != SOUK_OK) {
        souk_error_clear(out_error);
        *out_error = sender->failure;
    }
    pthread_cond_destroy(&sender->changed);
    pthread_mutex_destroy(&sender->mutex);
    free(sender);
    return code;
}
