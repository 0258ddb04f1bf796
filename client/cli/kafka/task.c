/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/task.h"

#include <poll.h>
#include <stdarg.h>
#include <string.h>

#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"

enum {
    PAUSE_MS = 100,
    PAUSES_PER_RETRY = 10,
    REPEAT_US = 30 * 1000 * 1000,
};

void kafka_task_init(struct kafka_task *task, struct kafka_run *run,
                     const struct cli *cli, const char *name)
{
    memset(task, 0, sizeof *task);
    task->run = run;
    task->cli = *cli;
    task->cli.client = NULL;
    task->name = name;
    task->worked_us = progress_now_us();
}

void kafka_task_close(struct kafka_task *task)
{
    souk_client_close(task->cli.client);
    souk_error_clear(&task->cli.error);
}

void kafka_task_set_options(struct kafka_task *task, const struct kafka_route *route)
{
    struct command_line *line = &task->cli.line;
    _Static_assert(KAFKA_OPTIONS_MAX + 2 <=
                       sizeof line->options / sizeof line->options[0],
                   "room for a task's own");
    line->argument_count = 0;
    for (line->option_count = 0; line->option_count < route->option_count;
         line->option_count++) {
        line->options[line->option_count].name = route->options[line->option_count].name;
        line->options[line->option_count].value =
            route->options[line->option_count].value;
    }
}

bool kafka_stopping(const struct kafka_task *task)
{
    return cli_interrupted() || atomic_load(&task->run->stop);
}

void kafka_task_works(struct kafka_task *task)
{
    task->started = true;
    task->worked_us = progress_now_us();
}

void kafka_say(struct kafka_task *task, const char *format, ...)
{
    char line[KAFKA_PROBLEM_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (strcmp(line, task->told) != 0 || progress_now_us() - task->told_us >= REPEAT_US) {
        memcpy(task->told, line, sizeof line);
        task->told_us = progress_now_us();
        (void)fprintf(stderr, "souk: %s: %s\n", task->name, line);
    }
}

bool kafka_fail(struct kafka_task *task, bool fatal, const char *format, ...)
{
    va_list arguments;
    if (task->problem[0] == '\0') {
        task->fatal = fatal;
        va_start(arguments, format);
        (void)vsnprintf(task->problem, sizeof task->problem, format, arguments);
        va_end(arguments);
    }
    return false;
}

bool kafka_souk_failed(struct kafka_task *task, const char *what)
{
    const struct souk_error *error = &task->cli.error;
    char advice[TEXT_ADVICE_BYTES];
    if (strcmp(error->reason, "SOURCE_SUPERSEDED") == 0) {
        return kafka_fail(
            task, true,
            "%s: SOURCE_SUPERSEDED: another connector of this name has taken over, the "
            "epoch is too "
            "low, or the source was deleted; run one connector for each name",
            what);
    }
    bool passes = error->code == SOUK_UNAVAILABLE ||
                  error->code == SOUK_DEADLINE_EXCEEDED ||
                  error->code == SOUK_RESOURCE_EXHAUSTED || error->code == SOUK_ABORTED ||
                  strcmp(error->reason, "SEQUENCE_GAP") ==
                      0; /* a restore: the next attempt rewinds */
    text_advice(error->message, advice);
    return kafka_fail(
        task, !passes, "%s: %s: %s", what,
        error->reason[0] != '\0' ? error->reason : souk_code_name(error->code), advice);
}

void kafka_task_run(struct kafka_task *task, bool (*attempt)(struct kafka_task *task))
{
    const int64_t outage_ms = task->run->outage_ms;
    while (!kafka_stopping(task) && !attempt(task) && !task->fatal &&
           !kafka_stopping(task)) {
        if (outage_ms > 0 &&
            (progress_now_us() - task->worked_us) / 1000 >= (uint64_t)outage_ms) {
            task->fatal = true;
            break;
        }
        kafka_say(task, "%s; trying again", task->problem);
        task->problem[0] = '\0';
        for (unsigned i = 0; i < PAUSES_PER_RETRY && !kafka_stopping(task); i++) {
            (void)poll(NULL, 0, PAUSE_MS);
        }
    }
    atomic_store(&task->run->stop, true);
}
