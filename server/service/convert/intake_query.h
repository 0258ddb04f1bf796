/* SPDX-License-Identifier: Apache-2.0 */
/* The fields `query` and `query_language` of a request. */
#ifndef SOUK_SERVER_SERVICE_CONVERT_INTAKE_QUERY_H
#define SOUK_SERVER_SERVICE_CONVERT_INTAKE_QUERY_H

#include "shard/inventory/words.h"

struct service;

/* Both forms of the query are in the arena, or empty if `text` is. INVALID, UPGRADE_PENDING, TOO_LARGE. */
struct intake_query {
    struct slice packed;
    struct word_query *parsed;
};

MUST_USE enum status intake_query(const struct service *service, const char *text,
                                  const char *language, struct arena *arena,
                                  struct intake_query *out, struct problem *problem);

#endif
