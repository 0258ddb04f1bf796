/* SPDX-License-Identifier: Apache-2.0 */
/* souk_json_call for programs of this project, without the text of the response. */
#ifndef SOUK_CLIENT_LIB_CALL_JSON_H
#define SOUK_CLIENT_LIB_CALL_JSON_H

#include "client/include/souk/json.h"
#include "proto/json/message_json.h"

struct call_json_tree {
    const struct message_json_rows
        *rows;               /* set by the caller; runs on a thread of the library */
    struct json_t *response; /* a new jansson value; NULL if a string is not UTF-8 */
    bool replayed;
};

enum souk_code call_json_tree(struct souk_client *client,
                              const struct souk_json_request *request,
                              const struct souk_call_options *options,
                              struct call_json_tree *tree, struct souk_error *out_error);

/* As souk_json_call_start, but the reply leaves out the singular message field `omitted`, which may be NULL. The
 * name must have static storage. */
void call_json_start_without(struct souk_client *client,
                             const struct souk_json_request *request,
                             const struct souk_call_options *options, const char *omitted,
                             souk_json_call_done *done, void *context);

#endif
