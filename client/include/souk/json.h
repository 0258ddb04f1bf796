/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls any RPC of souk.v1 by name, with the request and the response as JSON in the
 * canonical proto3 mapping. It covers every RPC and field, including those that have no
 * struct in the other headers.
 *
 *     struct souk_json_request request = {
 *         .method = "StockService/GetStockLevel",
 *         .json = "{\"sku_id\": \"MUG-RED\", \"location_id\": \"berlin\"}"};
 *     struct souk_json_reply *reply = NULL;
 *     if (souk_json_call(client, &request, NULL, &reply, &error) == SOUK_OK) {
 *         puts(reply->json);
 *         souk_reply_free(reply);
 *     }
 */
#ifndef SOUK_JSON_H
#define SOUK_JSON_H

#include <souk/common.h>

#ifdef __cplusplus
extern "C" {
#endif

/* One RPC. The strings have static storage. */
struct souk_method {
    const char *name;          /* "souk.v1.StockService/AdjustStock" */
    const char *request_type;  /* "souk.v1.AdjustStockRequest" */
    const char *response_type; /* "souk.v1.AdjustStockResponse" */
    bool client_streaming;
    bool server_streaming;
};

/* Lists the RPCs, from index 0. Returns false after the last one. */
SOUK_API bool souk_method_at(size_t index, struct souk_method *out_method);
/* Finds an RPC by its full name, by "StockService/AdjustStock", or by "AdjustStock" if only
 * one service has that method. A dot may replace the slash. */
SOUK_API enum souk_code souk_method_find(const char *name, struct souk_method *out_method,
                                         struct souk_error *out_error);

/* Options for the JSON of responses; add them up. Requests may use any of these forms. */
enum souk_json_format {
    SOUK_JSON_PROTO_NAMES = 1, /* sku_id, not skuId */
    SOUK_JSON_DEFAULTS = 2,    /* include fields that are 0, "", false or empty */
    SOUK_JSON_NUMBERS = 4,     /* 64-bit integers up to 2^63 - 1 without quotes */
    SOUK_JSON_INDENT = 8,      /* one line per field */
};

struct souk_json_request {
    const char *method; /* as for souk_method_find */
    const char *json;   /* NULL: an empty request */
    unsigned format;    /* 0: canonical, on one line */
    /* The idempotency key for a write whose JSON has no request_id; NULL: a new UUIDv7. In a
     * batch, the further items without one get this key followed by ".1", ".2" and so on, so
     * the one key repeats the whole batch safely. */
    const char *request_id;
    /* For a write whose JSON has no request_time. 0: the time in a UUIDv7 key, else now. */
    int64_t request_time_ms;
};

struct souk_json_reply {
    struct souk_answer answer;
    const char *json;
};

/* A unary RPC, with the retries and failover of every other call. Invalid JSON fails with
 * SOUK_INVALID_ARGUMENT before anything is sent; the error then has no attempts. */
SOUK_CALL(json_call, souk_json_request, souk_json_reply);

/* The whole response behind the reply of any synchronous unary call, with the fields that its
 * struct lacks. Valid until souk_reply_free. Not for two threads on one reply. */
SOUK_API const char *souk_reply_json(const void *reply, unsigned format);

/*
 * A streaming RPC. It is opened on a node that responds, but it is not resumed after a
 * failure: the protocol of each stream says how to continue. One thread at a time may use
 * a stream. Close it before the client, and call none of these functions from a callback.
 */
struct souk_json_stream;

/* Receives one response on a thread of the library; `json` is valid until it returns. The
 * client's other callbacks wait meanwhile. Returning false cancels the stream. */
typedef bool souk_json_on_response(void *context, const char *json);

struct souk_json_stream_options {
    souk_json_on_response *on_response;
    void *context;
    int64_t deadline_ms; /* for the whole stream; 0: none */
};

/* If the client streams, `request` has only `method` and `format`, and the messages follow
 * with souk_json_stream_send. */
SOUK_API enum souk_code
souk_json_stream_open(struct souk_client *client, const struct souk_json_request *request,
                      const struct souk_json_stream_options *options,
                      struct souk_json_stream **out_stream, struct souk_error *out_error);
/* Sends one message, with new idempotency keys where it lacks them; waits while the server
 * is behind. SOUK_INVALID_ARGUMENT leaves the stream usable. SOUK_CANCELLED means that the
 * stream has ended, and souk_json_stream_close returns why. */
SOUK_API enum souk_code souk_json_stream_send(struct souk_json_stream *stream,
                                              const char *json,
                                              struct souk_error *out_error);
/* Tells the server that no more messages follow. */
SOUK_API void souk_json_stream_finish(struct souk_json_stream *stream);
/* Waits up to `timeout_ms` for the server to end the stream; returns whether it has. */
SOUK_API bool souk_json_stream_wait(struct souk_json_stream *stream, int64_t timeout_ms);
/* Cancels the stream if it has not ended, frees it and returns its final status. */
SOUK_API enum souk_code souk_json_stream_close(struct souk_json_stream *stream,
                                               struct souk_error *out_error);

#ifdef __cplusplus
}
#endif

#endif
