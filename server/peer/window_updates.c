/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/window_updates.h"

#include <dlfcn.h>
#include <pthread.h>
#include <sys/socket.h>

#include "shard/base/assert.h"

enum {
    /* One frame for the stream and one for the connection, and what a record adds to them. */
    UPDATE_BYTES = 2 * 13,
    TLS_1_3_BYTES = 22,
    TLS_1_2_BYTES = 29,
};

static union {
    void *found;
    ssize_t (*call)(int, const struct msghdr *, int);
} next_sendmsg;

static void find_next_sendmsg(void)
{
    next_sendmsg.found = dlsym(RTLD_NEXT, "sendmsg");
    ASSERT(next_sendmsg.found != NULL);
}

void window_updates_delay(struct rpc_stream *stream)
{
    rpc_stream_set_frequent(stream);
}

/* C-core may write another thread's message along with the update, and that must not wait. */
static bool is_update_alone(const struct msghdr *message)
{
    size_t bytes = 0;
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        bytes += message->msg_iov[i].iov_len;
    }
    return bytes == UPDATE_BYTES || bytes == UPDATE_BYTES + TLS_1_3_BYTES ||
           bytes == UPDATE_BYTES + TLS_1_2_BYTES;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
__attribute__((visibility("default"))) ssize_t
sendmsg(int fd, const struct msghdr *message, int flags)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, find_next_sendmsg);
    if (rpc_stream_take_window_mark() && is_update_alone(message)) {
        flags |= MSG_MORE;
    }
    return next_sendmsg.call(fd, message, flags);
}
