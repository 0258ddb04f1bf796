/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that a `_start` function uses none of its input after it returns. start_cases.py
 * generates one case per function from the public headers.
 */
#ifndef SOUK_TESTS_UNIT_CLIENT_START_CHECK_H
#define SOUK_TESTS_UNIT_CLIENT_START_CHECK_H

#include "client/include/souk/json.h"
#include "shard/base/rng.h"

enum {
    START_ITEMS = 2, /* in every array of a request */
    START_BLOCKS_MAX = 256,
};

/* One call, with the memory of its input. */
struct start_run {
    struct souk_client *client;
    struct souk_call_options *options;
    unsigned seed;
    struct rng rng;
    struct {
        void *data;
        size_t size;
    } blocks[START_BLOCKS_MAX];
    unsigned block_count;
    unsigned done_count;
    char request_id[SOUK_REQUEST_ID_BYTES_MAX + 1]; /* from the error */
};

/* Builds a request and starts its call. */
typedef void start_case(struct start_run *run);
void start_check(start_case *call);
void start_done(struct start_run *run, const void *reply, const struct souk_error *error);

/* Whether to set an optional member: always with seed 0, otherwise at random, so that every
 * case of a oneof is sent. */
bool start_chosen(struct start_run *run);

/* These return memory that is overwritten and freed as soon as the call has started. */
void *start_alloc(struct start_run *run, size_t size);
const char *start_text(struct start_run *run);
const char *const *start_texts(struct start_run *run);

void fill_souk_json_request(struct start_run *run, struct souk_json_request *out);
void fill_souk_money(struct start_run *run, struct souk_money *out);

#endif
