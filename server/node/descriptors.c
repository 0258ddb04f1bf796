/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/descriptors.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/base/metric.h"

enum {
    DESCRIPTORS_WANTED = 4096,  /* a lower limit is logged */
    DESCRIPTORS_RESERVE = 1024, /* or half the limit; RocksDB alone may open 512 files */
    DESCRIPTORS_LOG_GAP_US = 10 * 1000 * 1000,
};

static _Atomic int descriptors_first_reserved = INT_MAX;
static _Atomic uint16_t descriptors_exempt_ports[DESCRIPTORS_LISTENERS];
static _Atomic uint64_t descriptors_next_log_us;

void descriptors_init(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    if (limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
        (void)getrlimit(RLIMIT_NOFILE, &limit);
    }
    int allowed = limit.rlim_cur < INT_MAX ? (int)limit.rlim_cur : INT_MAX;
    int reserve = allowed / 2 < DESCRIPTORS_RESERVE ? allowed / 2 : DESCRIPTORS_RESERVE;
    descriptors_first_reserved = allowed - reserve;
    if (allowed < DESCRIPTORS_WANTED) {
        log_event(LOG_WARN, "few open files allowed; raise the limit (ulimit -n)",
                  LOG_U64("allowed", (uint64_t)allowed),
                  LOG_U64("wanted", DESCRIPTORS_WANTED));
    }
}

void descriptors_exempt(enum descriptors_listener listener, uint16_t port)
{
    descriptors_exempt_ports[listener] = port;
}

bool descriptors_exhausted(void)
{
    int lowest_free = eventfd(0, EFD_CLOEXEC);
    if (lowest_free >= 0) {
        close(lowest_free);
    }
    return lowest_free < 0 || lowest_free >= descriptors_first_reserved;
}

static bool descriptors_is_exempt(int listener)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } name = {0};
    socklen_t size = sizeof name;
    if (getsockname(listener, &name.any, &size) != 0 || name.any.sa_family == AF_UNIX) {
        return false;
    }
    uint16_t port =
        ntohs(name.any.sa_family == AF_INET ? name.v4.sin_port : name.v6.sin6_port);
    return port == descriptors_exempt_ports[DESCRIPTORS_ADMIN] ||
           port == descriptors_exempt_ports[DESCRIPTORS_PEER];
}

static void descriptors_refuse(int connection)
{
    uint64_t now_us = system_clock_monotonic_us();
    close(connection);
    metric_add(METRIC_CONNECTIONS_REFUSED, 1);
    if (now_us >= descriptors_next_log_us) {
        descriptors_next_log_us = now_us + DESCRIPTORS_LOG_GAP_US;
        log_event(LOG_WARN,
                  "too many client connections; new ones are closed. Raise the limit on "
                  "open files (ulimit -n)",
                  LOG_U64("descriptors_in_use", (uint64_t)connection));
    }
}

/* Takes the place of the C library's function. EAGAIN makes a listener wait for the next
 * connection, where a shortage would end it. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
__extension__ __attribute__((visibility("default"))) int
accept4(int listener, __SOCKADDR_ARG address, socklen_t *size, int flags)
{
    for (;;) {
        int connection = (int)syscall(SYS_accept4, listener, address, size, flags);
        if (connection < 0 &&
            (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) {
            errno = EAGAIN;
        }
        if (connection < descriptors_first_reserved || descriptors_is_exempt(listener)) {
            return connection;
        }
        descriptors_refuse(connection);
    }
}
