/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/merchandising/document_json.h"

#include "proto/json/message_json.h"
#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/query/message.h"
#include "shard/recommend/placement.h"

const struct merchandising *document_from_json(const char *json, struct problem *problem)
{
    return document_with_demand(json, NULL, problem);
}

const struct merchandising *document_with_demand(const char *json,
                                                 struct demand_source *demand,
                                                 struct problem *problem)
{
    static struct placement_table built_in;
    struct merchandising_source source = {
        .version = 1, .built_in = &built_in, .demand = demand};
    const struct merchandising *document = NULL;
    ProtobufCMessage *spec;
    struct arena arena;
    placement_table_init(&built_in);
    arena_init(&arena, NULL, 0, 0);
    char *text = arena_string(&arena, json);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    bool good =
        message_json_read(&souk__v1__merchandising_spec__descriptor,
                          slice_from_string(text), &arena, &spec, problem) == STATUS_OK &&
        message_pack(spec, &arena, &source.spec) == STATUS_OK &&
        merchandising_compile(&source, &document, problem) == STATUS_OK;
    arena_close(&arena);
    return good ? document : NULL;
}
