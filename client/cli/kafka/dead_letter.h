/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes rejected records to the dead-letter topic. A letter that the topic refuses is written in a
 * shorter form, and at last only logged. Functions that return false have ended the task's attempt.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_DEAD_LETTER_H
#define SOUK_CLIENT_CLI_KAFKA_DEAD_LETTER_H

#include "client/cli/kafka/handle.h"

/* Everything is borrowed. */
struct dead_letter {
    const char *topic;
    int32_t partition;
    int64_t offset; /* below 0 for the record of an output */
    struct slice key, value;
    const rd_kafka_headers_t *headers; /* may be NULL */
    const char *reason, *why;
    const char *items; /* the rejected ones of its list, as "1,3"; may be NULL */
};

/* Queues the letter. If the next flush sets `*refusal`, pass the letter to dead_letter_deliver. */
bool dead_letter_queue(struct kafka_handle *producer, const struct dead_letter *letter,
                       rd_kafka_resp_err_t *refusal);
/* Writes the letter by itself, and waits for the result. */
bool dead_letter_deliver(struct kafka_handle *producer, const struct dead_letter *letter);

#endif
