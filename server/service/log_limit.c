/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/log_limit.h"

enum {
    SECOND_US = 1000 * 1000,
};

void log_limit_init(struct log_limit *limit)
{
    *limit = (struct log_limit){0};
    pthread_mutex_init(&limit->lock, NULL);
}

void log_limit_close(struct log_limit *limit)
{
    pthread_mutex_destroy(&limit->lock);
}

bool log_limit_admit(struct log_limit *limit, uint64_t now_us, uint64_t *out_left_out)
{
    bool admitted;
    pthread_mutex_lock(&limit->lock);
    if (now_us >= limit->second_us + SECOND_US) {
        limit->second_us = now_us;
        limit->lines = 0;
    }
    admitted = limit->lines < LOG_LIMIT_LINES_PER_SECOND;
    if (admitted) {
        *out_left_out = limit->left_out;
        limit->left_out = 0;
        limit->lines++;
    } else {
        limit->left_out++;
    }
    pthread_mutex_unlock(&limit->lock);
    return admitted;
}
