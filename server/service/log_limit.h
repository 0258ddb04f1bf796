/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits a kind of line that every call of a storm would leave: writing them all takes the
 * time that the node lacks, and fills its disk. Any thread.
 */
#ifndef SOUK_SERVER_SERVICE_LOG_LIMIT_H
#define SOUK_SERVER_SERVICE_LOG_LIMIT_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    LOG_LIMIT_LINES_PER_SECOND = 10,
};

struct log_limit {
    pthread_mutex_t lock; /* of the rest */
    uint64_t second_us;   /* when the second began that `lines` were written in */
    uint32_t lines;
    uint64_t left_out; /* since the last line */
};

void log_limit_init(struct log_limit *limit);
void log_limit_close(struct log_limit *limit);
/* True: the line may be written, and says how many before it were not. Time is monotonic. */
bool log_limit_admit(struct log_limit *limit, uint64_t now_us, uint64_t *out_left_out);

#endif
