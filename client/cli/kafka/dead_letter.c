/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/dead_letter.h"

#include <inttypes.h>
#include <string.h>

enum {
    DEAD_LETTER_BYTES_MAX = 900 * 1000, /* below Kafka's default limit */
};

enum letter_form {
    LETTER_WHOLE,
    LETTER_KEYED,   /* its origin replaces a missing key, which a compacted topic needs */
    LETTER_HEADERS, /* only that key and Souk's headers */
    LETTER_ORIGIN,  /* not even the message */
    LETTER_FORMS,
};

static size_t letter_bytes(const struct dead_letter *letter)
{
    const char *name;
    const void *value;
    size_t size, sum = letter->key.size + letter->value.size;
    for (size_t i = 0; letter->headers != NULL &&
                       rd_kafka_header_get_all(letter->headers, i, &name, &value,
                                               &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
         i++) {
        sum += strlen(name) + size + sizeof(uint64_t);
    }
    return sum;
}

static bool letter_produce(struct kafka_handle *producer,
                           const struct dead_letter *letter, enum letter_form form,
                           rd_kafka_resp_err_t *refusal)
{
    const bool whole =
        form < LETTER_HEADERS && letter_bytes(letter) <= DEAD_LETTER_BYTES_MAX;
    rd_kafka_headers_t *headers = whole && letter->headers != NULL
                                      ? rd_kafka_headers_copy(letter->headers)
                                      : rd_kafka_headers_new(7);
    char partition[16], offset[24], origin[320];
    (void)snprintf(partition, sizeof partition, "%" PRId32, letter->partition);
    (void)snprintf(offset, sizeof offset, "%" PRId64, letter->offset);
    (void)snprintf(origin, sizeof origin, "%s:%s:%s", letter->topic, partition, offset);
    const char *const added[][2] = {
        {"souk-topic", letter->topic},
        {"souk-partition", letter->offset >= 0 ? partition : NULL},
        {"souk-offset", letter->offset >= 0 ? offset : NULL},
        {"souk-reason", letter->reason},
        {"souk-message", form < LETTER_ORIGIN ? letter->why : NULL},
        {"souk-items", form < LETTER_ORIGIN ? letter->items : NULL},
        {"souk-too-large", whole ? NULL : "true"}};
    for (size_t i = 0; i < sizeof added / sizeof added[0]; i++) {
        (void)rd_kafka_header_remove(headers, added[i][0]);
        if (added[i][1] != NULL) {
            (void)rd_kafka_header_add(headers, added[i][0], -1, added[i][1], -1);
        }
    }
    const struct slice none = slice_of(NULL, 0), key = whole ? letter->key : none;
    *refusal = RD_KAFKA_RESP_ERR_NO_ERROR;
    return kafka_produce(
        producer,
        (struct kafka_outgoing){.topic = producer->task->run->config.dead_letter_topic,
                                .key = key.size == 0 && form != LETTER_WHOLE
                                           ? slice_from_string(origin)
                                           : key,
                                .value = whole ? letter->value : none,
                                .headers = headers,
                                .refusal = refusal});
}

bool dead_letter_queue(struct kafka_handle *producer, const struct dead_letter *letter,
                       rd_kafka_resp_err_t *refusal)
{
    return letter_produce(producer, letter, LETTER_WHOLE, refusal);
}

bool dead_letter_deliver(struct kafka_handle *producer, const struct dead_letter *letter)
{
    const char *topic = producer->task->run->config.dead_letter_topic;
    for (enum letter_form form = LETTER_WHOLE; form < LETTER_FORMS; form++) {
        if (!letter_produce(producer, letter, form, &producer->refusal) ||
            !kafka_flush(producer, topic)) {
            return false;
        }
        if (producer->refusal == RD_KAFKA_RESP_ERR_NO_ERROR) {
            return true;
        }
    }
    kafka_say(producer->task,
              "%s refuses the dead letter of %s:%" PRId32 ", offset %" PRId64
              " (%s). The record was rejected with %s: %s",
              topic, letter->topic, letter->partition, letter->offset,
              rd_kafka_err2str(producer->refusal), letter->reason, letter->why);
    return true;
}
