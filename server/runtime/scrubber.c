/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/scrubber.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    SCRUBBER_SETTLE_S = 300, /* a node that has just started has other work */
    SCRUBBER_IDLE_MS = 3600 * 1000,
    SCRUBBER_PATH_BYTES = SETTING_STRING_BYTES_MAX + sizeof "/scrub",
    US_PER_S = 1000 * 1000,
};

struct scrubber {
    const struct settings *settings;
    struct store *store;
    struct log_store *log;
    char mark[SCRUBBER_PATH_BYTES];
    pthread_t thread;
    sem_t wake;
    _Atomic(bool) stopping;
    pthread_mutex_t lock; /* of the next two */
    bool requested;
    struct scrubber_state shown;
    /* The thread's own. */
    struct scrubber_state pass;
    uint64_t file_end_bytes; /* of pass.read_bytes, when the current file is done */
    uint64_t paced_us;       /* no read before this */
    uint64_t due_us;
};

static void scrubber_mark(const struct scrubber *scrubber, int64_t time_ms)
{
    const struct timespec time = {.tv_sec = time_ms / 1000};
    int file = open(scrubber->mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file >= 0) { /* without it, the next start scrubs early */
        (void)futimens(file, (const struct timespec[]){time, time});
        close(file);
    }
}

/* Earlier findings stay until the pass is complete, or has found more. */
static void scrubber_publish(struct scrubber *scrubber)
{
    struct scrubber_state *shown = &scrubber->shown;
    const struct scrubber_state *pass = &scrubber->pass;
    pthread_mutex_lock(&scrubber->lock);
    if (!pass->running || pass->damaged_count > shown->damaged_count) {
        *shown = *pass;
    }
    shown->read_bytes = pass->read_bytes;
    shown->total_bytes = pass->total_bytes;
    metric_gauge_set(METRIC_SCRUB_DAMAGED, shown->damaged_count);
    metric_gauge_set(METRIC_SCRUB_COMPLETED, shown->completed_ms / 1000);
    pthread_mutex_unlock(&scrubber->lock);
}

static bool scrubber_pace(void *context, size_t bytes)
{
    struct scrubber *scrubber = context;
    uint64_t now_us = system_clock_monotonic_us();
    uint64_t read = scrubber->pass.read_bytes + bytes;
    metric_add(METRIC_SCRUB_BYTES, bytes);
    scrubber->pass.read_bytes =
        read < scrubber->file_end_bytes ? read : scrubber->file_end_bytes;
    scrubber_publish(scrubber);
    scrubber->paced_us +=
        bytes * US_PER_S / (uint64_t)scrubber->settings->scrub_bytes_per_s;
    if (scrubber->paced_us < now_us) { /* a slow read earns no burst */
        scrubber->paced_us = now_us;
    }
    while (!atomic_load(&scrubber->stopping) && scrubber->paced_us >= now_us + 1000) {
        (void)thread_wait(&scrubber->wake,
                          (unsigned)((scrubber->paced_us - now_us) / 1000));
        now_us = system_clock_monotonic_us();
    }
    return !atomic_load(&scrubber->stopping);
}

/* The caller closes `files`. */
static const struct scrub_file *scrubber_list(const struct scrubber *scrubber,
                                              struct buffer *files, size_t *out_count)
{
    char directory[SCRUBBER_PATH_BYTES];
    (void)snprintf(directory, sizeof directory, "%s/state", scrubber->settings->dir);
    scrub_list_segments(scrubber->log, files);
    scrub_list_manifest(directory, files);
    scrub_list_tables(scrubber->store, files);
    *out_count = files->size / sizeof(struct scrub_file);
    return (const void *)files->data;
}

static bool scrubber_still_listed(const struct scrubber *scrubber, const char *name)
{
    struct buffer list = {0};
    size_t count;
    bool listed = false;
    const struct scrub_file *files = scrubber_list(scrubber, &list, &count);
    for (size_t i = 0; i < count && !listed; i++) {
        listed = strcmp(files[i].name, name) == 0;
    }
    buffer_close(&list);
    return listed;
}

static void scrubber_check(struct scrubber *scrubber, const struct scrub_file *file)
{
    struct scrubber_state *pass = &scrubber->pass;
    const char *part = file->kind == SCRUB_SEGMENT ? "log" : "state";
    char directory[SCRUBBER_PATH_BYTES], name[sizeof pass->names[0]];
    (void)snprintf(directory, sizeof directory, "%s/%s", scrubber->settings->dir, part);
    (void)snprintf(name, sizeof name, "%s/%s", part, file->name);
    scrubber->file_end_bytes = pass->read_bytes + file->bytes;
    enum status status = scrub_check(directory, file, scrubber_pace, scrubber);
    pass->read_bytes = scrubber->file_end_bytes;
    if (status == STATUS_OK || status == STATUS_CANCELLED ||
        !scrubber_still_listed(scrubber, file->name)) {
        return;
    }
    if (status == STATUS_IO) {
        pass->unchecked_count++;
        log_event(LOG_WARN, "the scrub cannot open a file", LOG_STRING("file", name));
        return;
    }
    if (pass->name_count < SCRUBBER_NAMES_MAX) {
        memcpy(pass->names[pass->name_count++], name, sizeof name);
    }
    pass->damaged_count++;
    log_event(LOG_ERROR, "the scrub found a damaged file", LOG_STRING("file", name),
              LOG_STRING("next", SCRUBBER_REMEDY));
    scrubber_mark(scrubber, 0);
    scrubber_publish(scrubber);
}

static uint64_t scrubber_due_in(const struct scrubber *scrubber, int64_t wait_s)
{
    return scrubber->settings->scrub_interval_s == 0
               ? UINT64_MAX
               : system_clock_monotonic_us() + (uint64_t)wait_s * US_PER_S;
}

static void scrubber_pass(struct scrubber *scrubber)
{
    struct scrubber_state *pass = &scrubber->pass;
    struct buffer list = {0};
    size_t count;
    const struct scrub_file *files = scrubber_list(scrubber, &list, &count);
    *pass = (struct scrubber_state){
        .running = true, .passes = pass->passes, .completed_ms = pass->completed_ms};
    for (size_t i = 0; i < count; i++) {
        pass->total_bytes += files[i].bytes;
    }
    scrubber->paced_us = system_clock_monotonic_us();
    for (size_t i = 0; i < count && !atomic_load(&scrubber->stopping); i++) {
        scrubber_check(scrubber, &files[i]);
    }
    buffer_close(&list);
    if (atomic_load(&scrubber->stopping)) {
        return;
    }
    pass->running = false;
    pass->passes++;
    pass->completed_ms =
        pass->unchecked_count == 0 ? system_clock_wall_ms() : pass->completed_ms;
    scrubber->due_us = scrubber_due_in(scrubber, scrubber->settings->scrub_interval_s);
    scrubber_publish(scrubber);
    if (pass->damaged_count == 0 && pass->unchecked_count == 0) {
        scrubber_mark(scrubber, pass->completed_ms);
    }
    log_event(LOG_INFO, "scrub ended", LOG_U64("files", count),
              LOG_U64("bytes", pass->total_bytes),
              LOG_U64("damaged", pass->damaged_count));
}

static void *scrubber_run(void *context)
{
    struct scrubber *scrubber = context;
    while (!atomic_load(&scrubber->stopping)) {
        uint64_t now_us = system_clock_monotonic_us();
        pthread_mutex_lock(&scrubber->lock);
        bool begins = scrubber->shown.running =
            scrubber->requested || now_us >= scrubber->due_us;
        scrubber->requested = false;
        pthread_mutex_unlock(&scrubber->lock);
        if (begins) {
            scrubber_pass(scrubber);
        } else {
            uint64_t wait_ms = (scrubber->due_us - now_us) / 1000 + 1;
            (void)thread_wait(&scrubber->wake, wait_ms < SCRUBBER_IDLE_MS
                                                   ? (unsigned)wait_ms
                                                   : SCRUBBER_IDLE_MS);
        }
    }
    return NULL;
}

static void scrubber_schedule_first(struct scrubber *scrubber)
{
    int64_t interval_s = scrubber->settings->scrub_interval_s;
    int64_t wait_s = interval_s < SCRUBBER_SETTLE_S ? interval_s : SCRUBBER_SETTLE_S;
    struct stat mark;
    if (stat(scrubber->mark, &mark) == 0) {
        int64_t left_s = mark.st_mtime + interval_s - system_clock_wall_ms() / 1000;
        wait_s = left_s > wait_s && left_s <= interval_s ? left_s : wait_s;
        scrubber->requested = mark.st_mtime == 0;
        scrubber->pass.completed_ms = mark.st_mtime * 1000;
    }
    scrubber->due_us = scrubber_due_in(scrubber, wait_s);
}

struct scrubber *scrubber_start(const struct settings *settings, struct store *store,
                                struct log_store *log)
{
    struct scrubber *scrubber = memory_zalloc(sizeof *scrubber);
    scrubber->settings = settings;
    scrubber->store = store;
    scrubber->log = log;
    (void)snprintf(scrubber->mark, sizeof scrubber->mark, "%s/scrub", settings->dir);
    pthread_mutex_init(&scrubber->lock, NULL);
    sem_init(&scrubber->wake, 0, 0);
    scrubber_schedule_first(scrubber);
    scrubber_publish(scrubber);
    thread_start(&scrubber->thread, "souk-scrub", scrubber_run, scrubber);
    return scrubber;
}

void scrubber_stop(struct scrubber *scrubber)
{
    if (scrubber != NULL) {
        atomic_store(&scrubber->stopping, true);
        sem_post(&scrubber->wake);
        pthread_join(scrubber->thread, NULL);
        sem_destroy(&scrubber->wake);
        pthread_mutex_destroy(&scrubber->lock);
        free(scrubber);
    }
}

void scrubber_request(struct scrubber *scrubber)
{
    pthread_mutex_lock(&scrubber->lock);
    if (!scrubber->requested) {
        scrubber->requested = true;
        sem_post(&scrubber->wake);
    }
    pthread_mutex_unlock(&scrubber->lock);
}

void scrubber_look(struct scrubber *scrubber, struct scrubber_state *out_state)
{
    pthread_mutex_lock(&scrubber->lock);
    *out_state = scrubber->shown;
    out_state->running = out_state->running || scrubber->requested;
    pthread_mutex_unlock(&scrubber->lock);
}
