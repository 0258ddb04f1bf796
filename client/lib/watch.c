/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/watch.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "client/lib/client.h"
#include "client/lib/error.h"
#include "client/lib/retry.h"
#include "shard/base/assert.h"

enum {
    WATCH_OUTAGE_DEFAULT_MS = 60000,
    WATCH_PAUSE_MS = 100, /* between two calls of on_pause */
};

/* --- Callbacks ------------------------------------------------------------------------ */

bool watch_heard(struct watch *watch)
{
    watch->heard = true;
    return !atomic_load(&watch->stopped);
}

void watch_took(struct watch *watch, struct rpc_stream *stream, bool more,
                const char *token)
{
    if (!more) {
        atomic_store(&watch->stopped, true);
        rpc_stream_cancel(stream);
    } else if (token[0] != '\0') {
        /* Only what was taken is passed: the rest comes again. */
        buffer_clear(&watch->token);
        buffer_append(&watch->token, token, strlen(token) + 1);
    }
}

void watch_done(struct rpc_stream *stream, const struct rpc_status *status, void *user)
{
    struct watch *watch = user;
    (void)stream;
    watch->status = status->status;
    if (atomic_load(&watch->stopped)) {
        watch->code =
            error_set(&watch->error, STATUS_CANCELLED, "", "the reader ended it");
    } else {
        error_from_status(status, &watch->error);
        watch->code = watch->error.code;
    }
    sem_post(&watch->ended);
}

/* --- One attempt after the other ------------------------------------------------------- */

/* True: the semaphore; false: the time is over, and the reader has been asked. */
static bool watch_wait(struct watch *watch, struct rpc_stream *stream)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += WATCH_PAUSE_MS * 1000000L;
    if (until.tv_nsec >= 1000000000L) {
        until.tv_sec++;
        until.tv_nsec -= 1000000000L;
    }
    while (sem_clockwait(&watch->ended, CLOCK_MONOTONIC, &until) != 0) {
        if (errno != EINTR) {
            if (watch->on_pause != NULL && !watch->on_pause(watch->context)) {
                atomic_store(&watch->stopped, true);
                if (stream != NULL) {
                    rpc_stream_cancel(stream);
                }
            }
            return false;
        }
    }
    return true;
}

static void watch_try(struct watch *watch, unsigned skipped)
{
    struct souk_client *client = watch->client;
    unsigned channel = client_channel(client, skipped);
    struct rpc_stream *stream;
    souk_error_clear(&watch->error);
    watch->heard = false;
    stream =
        watch->open(watch, client->world->operations->channel(client->world, channel));
    while (!watch_wait(watch, stream)) {
    }
    rpc_stream_unref(stream);
    if (watch->heard) {
        client_prefer(client, channel);
    }
}

static bool watch_goes_on(const struct watch *watch)
{
    return !atomic_load(&watch->stopped) &&
           (watch->code == SOUK_OK || watch->code == SOUK_UNAVAILABLE ||
            watch->status == STATUS_WATCH_TOO_SLOW || watch->status == STATUS_OVERLOADED);
}

static void watch_attempts(struct watch *watch, int64_t outage_max_ms)
{
    uint64_t heard_us = client_now(watch->client).monotonic_us;
    uint32_t failures = 0;
    unsigned skipped = 0;
    struct rng rng;
    rng_init(&rng, client_seed(watch->client));
    for (;;) {
        uint64_t pause_ms, now_us;
        watch_try(watch, skipped);
        now_us = client_now(watch->client).monotonic_us;
        /* The other shards may still be heard while one has no quorum. */
        failures = watch->heard && watch->status != STATUS_QUORUM_LOST ? 1 : failures + 1;
        heard_us = watch->heard ? now_us : heard_us;
        watch->error.attempts = failures;
        if (!watch_goes_on(watch) ||
            now_us - heard_us > (uint64_t)outage_max_ms * UINT64_C(1000)) {
            return;
        }
        if (watch->client->on_watch_wait != NULL && watch->code == SOUK_UNAVAILABLE &&
            (failures > 1 || watch->status == STATUS_QUORUM_LOST)) {
            watch->client->on_watch_wait(&watch->error,
                                         watch->client->watch_wait_context);
        }
        skipped += watch->code == SOUK_UNAVAILABLE;
        for (pause_ms = retry_pause_ms(failures, &rng); pause_ms > 0;
             pause_ms -= pause_ms < WATCH_PAUSE_MS ? pause_ms : WATCH_PAUSE_MS) {
            if (!watch_wait(watch, NULL) && atomic_load(&watch->stopped)) {
                watch->code =
                    error_set(&watch->error, STATUS_CANCELLED, "", "the reader ended it");
                return;
            }
        }
    }
}

enum souk_code watch_run(struct watch *watch, int64_t outage_max_ms,
                         struct souk_error *out_error)
{
    if (!client_enter(watch->client)) {
        return error_set(out_error, STATUS_CANCELLED, "", "the client is being closed");
    }
    ASSERT(!watch->client->world->operations->is_callback_thread(watch->client->world));
    buffer_init(&watch->token);
    sem_init(&watch->ended, 0, 0);
    watch_attempts(watch, outage_max_ms > 0 ? outage_max_ms : WATCH_OUTAGE_DEFAULT_MS);
    sem_destroy(&watch->ended);
    buffer_close(&watch->token);
    client_leave(watch->client);
    if (watch->code != SOUK_OK && out_error != NULL) {
        *out_error = watch->error;
    } else {
        souk_error_clear(&watch->error);
    }
    return watch->code;
}

void souk_client_on_watch_wait(struct souk_client *client, souk_on_watch_wait *on_wait,
                               void *context)
{
    client->on_watch_wait = on_wait;
    client->watch_wait_context = context;
}
