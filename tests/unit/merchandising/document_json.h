/* SPDX-License-Identifier: Apache-2.0 */
/* A merchandising document from the JSON of its spec, in which ' stands for ". */
#ifndef SOUK_TESTS_UNIT_MERCHANDISING_DOCUMENT_JSON_H
#define SOUK_TESTS_UNIT_MERCHANDISING_DOCUMENT_JSON_H

#include "shard/merchandising/document.h"

/* Version 1. NULL, with the problem, if it is refused. */
const struct merchandising *document_from_json(const char *json, struct problem *problem);

/* The same, with a source of demand that outlives the document. */
const struct merchandising *document_with_demand(const char *json,
                                                 struct demand_source *demand,
                                                 struct problem *problem);

#endif
