/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A thread of the connector: that of all inputs, or of one output. It works in attempts, each of which starts
 * from what is durable, so every failure that may pass is handled by closing everything and trying again.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_TASK_H
#define SOUK_CLIENT_CLI_KAFKA_TASK_H

#include <stdatomic.h>

#include "client/cli/core/cli.h"
#include "client/cli/kafka/config.h"

enum {
    KAFKA_PROBLEM_BYTES = 768,
    KAFKA_ATTEMPT_OUTAGE_MS = 10000, /* without a response from Souk */
    KAFKA_REPORT_US = 10 * 1000 * 1000,
};

/* What the tasks share. */
struct kafka_run {
    struct kafka_config config;
    json_t *properties; /* of librdkafka, from the document and its file */
    bool once;
    bool skip_deleted;
    int64_t outage_ms; /* 0: no limit */
    atomic_bool stop;
};

struct kafka_task {
    struct kafka_run *run;
    struct cli cli; /* with a client of its own */
    const char *name;
    bool started; /* an attempt has got going, so the document is right */
    bool fatal;
    char problem[KAFKA_PROBLEM_BYTES]; /* of the attempt that failed */
    char told[KAFKA_PROBLEM_BYTES];
    uint64_t told_us;
    uint64_t worked_us;
};

void kafka_task_init(struct kafka_task *task, struct kafka_run *run,
                     const struct cli *cli, const char *name);
void kafka_task_close(struct kafka_task *task);
/* Gives task->cli the options of a route, in place of its own. */
void kafka_task_set_options(struct kafka_task *task, const struct kafka_route *route);
/* Until an attempt returns true, one fails for good, or the run stops. It then stops the run. */
void kafka_task_run(struct kafka_task *task, bool (*attempt)(struct kafka_task *task));
bool kafka_stopping(const struct kafka_task *task);
/* Both Kafka and Souk have responded. */
void kafka_task_works(struct kafka_task *task);
/* Writes a line to stderr, unless it repeats the last one within half a minute. */
void kafka_say(struct kafka_task *task, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* These end the attempt, and return false. */
bool kafka_fail(struct kafka_task *task, bool fatal, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* For task->cli.error. */
bool kafka_souk_failed(struct kafka_task *task, const char *what);

#endif
