/* SPDX-License-Identifier: Apache-2.0 */
/* Defines a public call from the rows of its request and of its reply. */
#ifndef SOUK_CLIENT_LIB_CALL_ROWS_H
#define SOUK_CLIENT_LIB_CALL_ROWS_H

#include "client/lib/call.h"
#include "client/lib/rows.h"

/* clang-format off */
/* (KEY, field): the caller's id, or a fresh one that every attempt of the call repeats. */
#define MAPPING_ENCODE_KEY(field) \
    out->field = convert_text(call_request_id(call_of_arena(arena), in->field));

/* Its mappings are name_input and name_output. `Message` and `message` are the names of its two
 * messages, less Request and Response. */
#define MAPPED_CALL(name, service, method, mutating, Message, message, Input, inputs, Output, outputs) \
    MAPPING_ENCODER(name##_input, struct Input, Message##Request, message##_request, inputs) \
    MAPPING_DECODER(name##_output, struct Output, Message##Response, message##_response, outputs) \
    static ProtobufCMessage *name##_encode(struct call *call, const void *request) \
    { \
        Message##Request *out = arena_alloc(call_arena(call), sizeof *out); \
        (void)name##_input_encode(request, out, call_arena(call)); \
        return &out->base; \
    } \
    static void name##_decode(struct call *call, const ProtobufCMessage *response, void *out_reply) \
    { \
        (void)name##_output_decode((const void *)response, out_reply, call_arena(call)); \
    } \
    CALL_DEFINE(name, service, method, mutating, Input, Output)

#define API_CALL(name, service, Method, method, mutating, ...) \
    MAPPED_CALL(name, souk__v1__##service##_service__service, #Method, mutating, \
        Souk__V1__##Method, souk__v1__##method, __VA_ARGS__)

/* A call that may be repeated freely, a write with a request id, and a write whose rows place the ids. */
#define CALL(name, service, Method, method, ...) API_CALL(name, service, Method, method, false, __VA_ARGS__)
#define WRITE_CALL(name, service, Method, method, Input, inputs, ...) \
    API_CALL(name, service, Method, method, true, Input, (KEY, request_id) (TIME, request_time) inputs, \
        __VA_ARGS__)
#define KEYED_CALL(name, service, Method, method, ...) \
    API_CALL(name, service, Method, method, true, __VA_ARGS__)
/* clang-format on */

#endif
