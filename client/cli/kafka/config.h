/* SPDX-License-Identifier: Apache-2.0 */
/* The document of `souk kafka`, checked. Pure. Its strings are borrowed from the document or the arena. */
#ifndef SOUK_CLIENT_CLI_KAFKA_CONFIG_H
#define SOUK_CLIENT_CLI_KAFKA_CONFIG_H

#include <jansson.h>

#include "client/include/souk/stock_stream.h"
#include "shard/base/arena.h"
#include "shard/base/status.h"

#define KAFKA_DOCUMENT_KIND "KafkaConnector"

enum {
    KAFKA_ROUTES_MAX = 32, /* inputs, and as many outputs */
    KAFKA_OPTIONS_MAX = 56,
    KAFKA_PARTITIONS_MAX = 1024, /* of one topic */
};

enum kafka_kind {
    KAFKA_IN_CATALOG,
    KAFKA_IN_STOCK,
    KAFKA_IN_EVENTS,
    KAFKA_IN_PRICES,
    KAFKA_IN_ORDERS,
    KAFKA_OUT_STOCK,
    KAFKA_OUT_ORDERS,
    KAFKA_OUT_HOLDS,
    KAFKA_OUT_TRIGGERS,
    KAFKA_KINDS,
};

/* An input or an output. */
struct kafka_route {
    const char *topic;
    enum kafka_kind kind;
    int64_t epoch;
    int64_t since_ms; /* -1: not given */
    enum souk_on_missing on_missing;
    const char **locations; /* of a stock input; none: any */
    size_t location_count;
    bool shared_event_ids;
    /* As options of the command line: those of the file reader, or of the watch. */
    struct {
        const char *name;
        const char *value;
    } options[KAFKA_OPTIONS_MAX];
    size_t option_count;
};

struct kafka_config {
    const char *name;
    const char *brokers;
    const char *dead_letter_topic; /* NULL without inputs */
    const char *state_topic;
    const char *properties_file; /* may be NULL, as may the next two */
    const char *time_zone;
    json_t *properties;
    struct kafka_route inputs[KAFKA_ROUTES_MAX];
    size_t input_count;
    struct kafka_route outputs[KAFKA_ROUTES_MAX];
    size_t output_count;
};

/* INVALID, with a field such as "spec.inputs[1].topic". */
MUST_USE enum status kafka_config_read(json_t *spec, struct arena *arena,
                                       struct kafka_config *out, struct problem *problem);
const char *kafka_kind_name(enum kafka_kind kind);
/* A scalar of the document as text; NULL for anything else. */
const char *kafka_scalar(const json_t *value);

#endif
