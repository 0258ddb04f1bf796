/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_endurance ADDRESS SKUS ROUNDS: a shop's traffic, as fast as the node takes it.
 *
 * A round is 16,000 events and 4,000 holds. Events come in sessions of five, one in ten from a
 * returning customer. Each of 1,000 carts is replaced three times; then 60% expire, 20% are
 * released, and 20% are committed and fulfilled. A refused request is repeated with its id. After
 * each round it prints: rounds done, refusals so far, and the longest wait for room in seconds.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bench/load/key_choice.h"
#include "bench/load/load_clock.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"
#include "souk/souk.h"

enum {
    THREADS = 4,
    BATCH = 1000,
    EVENT_BATCHES = 4, /* per version of the carts */
    CART_VERSIONS = 4,
    SESSION_EVENTS = 5,
    CUSTOMERS = 50000,
    CART_TTL_MS = 20 * 60 * 1000,
    ABANDONED_TTL_MS = 1000,
    PAUSE_MS = 200,
    /* Longer than the ten minutes for which request ids must stay. */
    PERMANENT_MS = 12 * 60 * 1000,
    TEXT_BYTES = 72,
};

enum ending {
    RELEASE,
    COMMIT,
    FULFIL
};

struct run {
    struct souk_client *client;
    struct key_choice choice;
    uint64_t rounds;
    _Atomic uint64_t begun;
    _Atomic uint64_t done;
    _Atomic uint64_t refusals;
    _Atomic int64_t longest_wait_ms;
};

struct cart {
    struct worker *worker;
    char owner[TEXT_BYTES];
    char sku_id[TEXT_BYTES];
    char hold_id[TEXT_BYTES];
    char request_id[TEXT_BYTES];
    const char *replaces;
    struct souk_hold_line line;
    bool pending;
};

struct worker {
    struct run *run;
    struct rng rng;
    pthread_mutex_t lock;
    pthread_cond_t idle;
    unsigned calls; /* in flight */
    struct cart carts[BATCH];
    struct souk_hold_create_request holds[BATCH];
    struct souk_event events[BATCH];
    char texts[BATCH][3][TEXT_BYTES];
};

static _Noreturn void fail(const char *reason, const char *message)
{
    (void)fprintf(stderr, "bench_endurance: %s: %s\n", reason, message);
    _Exit(EXIT_FAILURE);
}

/* True for success, false for a refusal that a retry may get past. */
static bool accepted(struct run *run, enum souk_code code, const char *reason,
                     const char *message)
{
    if (code != SOUK_OK && code != SOUK_RESOURCE_EXHAUSTED &&
        code != SOUK_DEADLINE_EXCEEDED) {
        fail(reason, message);
    }
    atomic_fetch_add(&run->refusals, code != SOUK_OK);
    return code == SOUK_OK;
}

static void wait_for_room(struct run *run, int64_t since_ms)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
    int64_t waited_ms = load_wall_ms() - since_ms;
    if (waited_ms > PERMANENT_MS) {
        fail("permanent refusal", "a request has been refused for 12 minutes");
    }
    if (waited_ms > atomic_load(&run->longest_wait_ms)) {
        atomic_store(&run->longest_wait_ms, waited_ms);
    }
}

/* The library does not retry, so that every refusal is counted here. */
static const struct souk_call_options once = {.deadline_ms = 60000, .attempts_max = 1};

static void record_events(struct worker *worker)
{
    struct run *run = worker->run;
    int64_t since_ms = load_wall_ms();
    uint64_t actor = 0;
    for (unsigned i = 0; i < BATCH; i++) {
        char(*text)[TEXT_BYTES] = worker->texts[i];
        actor = i % SESSION_EVENTS == 0 ? rng_next(&worker->rng) : actor;
        bool returning = actor % 10 == 0;
        bool buys = i % SESSION_EVENTS == SESSION_EVENTS - 1 && actor / 10 % 10 == 0;
        uuid7_make(&worker->rng, since_ms, text[0]);
        (void)snprintf(text[1], TEXT_BYTES, "%" PRIu64,
                       returning ? actor / 100 % CUSTOMERS : actor);
        key_choice_sku_id(key_choice_next(&run->choice, &worker->rng), text[2]);
        worker->events[i] =
            (struct souk_event){.event_id = text[0],
                                .customer_id = returning ? text[1] : NULL,
                                .visitor_id = returning ? NULL : text[1],
                                .kind = buys ? SOUK_EVENT_PURCHASE : SOUK_EVENT_VIEW,
                                .sku_id = text[2]};
    }
    for (bool whole = false; !whole;) {
        struct souk_event_record_reply *reply = NULL;
        struct souk_error error = SOUK_ERROR_INIT;
        enum souk_code code = souk_event_record(
            run->client, &(struct souk_event_record_request){worker->events, BATCH},
            &once, &reply, &error);
        whole = accepted(run, code, error.reason, error.message);
        for (size_t i = 0; reply != NULL && i < reply->failure_count; i++) {
            const struct souk_item_status *status = &reply->failures[i].status;
            whole = accepted(run, status->code, status->reason, status->message);
        }
        souk_reply_free(reply);
        souk_error_clear(&error);
        if (!whole) {
            wait_for_room(run, since_ms);
        }
    }
}

static bool cart_abandoned(size_t place)
{
    return place % 5 < 3;
}

/* Sends the pending carts' holds; returns how many stay pending. */
static size_t send_holds(struct worker *worker, unsigned version)
{
    struct souk_hold_batch_create_reply *reply = NULL;
    struct souk_error error = SOUK_ERROR_INIT;
    struct cart *sent[BATCH];
    size_t count = 0;
    for (size_t i = 0; i < BATCH; i++) {
        struct cart *cart = &worker->carts[i];
        bool last = version == CART_VERSIONS - 1;
        if (cart->pending) {
            sent[count] = cart;
            worker->holds[count++] = (struct souk_hold_create_request){
                .request_id = cart->request_id,
                .lines = &cart->line,
                .line_count = 1,
                .owner = cart->owner,
                .ttl_ms = last && cart_abandoned(i) ? ABANDONED_TTL_MS : CART_TTL_MS,
                .replaces = &cart->replaces,
                .replace_count = version > 0};
        }
    }
    enum souk_code code = souk_hold_batch_create(
        worker->run->client,
        &(struct souk_hold_batch_create_request){worker->holds, count}, &once, &reply,
        &error);
    size_t results = accepted(worker->run, code, error.reason, error.message) ? count : 0;
    for (size_t i = 0; i < results; i++) {
        const struct souk_item_status *status = &reply->results[i].status;
        if (accepted(worker->run, status->code, status->reason, status->message)) {
            (void)snprintf(sent[i]->hold_id, TEXT_BYTES, "%s", reply->results[i].hold_id);
            sent[i]->pending = false;
            count--;
        }
    }
    souk_reply_free(reply);
    souk_error_clear(&error);
    return count;
}

static void change_carts(struct worker *worker, unsigned version)
{
    int64_t since_ms = load_wall_ms();
    for (size_t i = 0; i < BATCH; i++) {
        struct cart *cart = &worker->carts[i];
        if (version == 0) {
            (void)snprintf(cart->owner, TEXT_BYTES, "%" PRIx64, rng_next(&worker->rng));
            key_choice_sku_id(key_choice_next(&worker->run->choice, &worker->rng),
                              cart->sku_id);
        }
        uuid7_make(&worker->rng, since_ms, cart->request_id);
        cart->worker = worker;
        cart->replaces = cart->hold_id;
        cart->line =
            (struct souk_hold_line){.sku_id = cart->sku_id, .quantity = version + 1};
        cart->pending = true;
    }
    while (send_holds(worker, version) > 0) {
        wait_for_room(worker->run, since_ms);
    }
}

static void cart_ended(void *context, const struct souk_hold_reply *reply,
                       const struct souk_error *error)
{
    struct cart *cart = context;
    struct worker *worker = cart->worker;
    bool done = reply != NULL ||
                accepted(worker->run, error->code, error->reason, error->message);
    pthread_mutex_lock(&worker->lock);
    cart->pending = !done;
    worker->calls--;
    pthread_cond_signal(&worker->idle);
    pthread_mutex_unlock(&worker->lock);
}

static void cart_end(struct cart *cart, enum ending ending)
{
    struct souk_client *client = cart->worker->run->client;
    const struct souk_hold_end_request request = {.request_id = cart->request_id,
                                                  .hold_id = cart->hold_id};
    if (ending == RELEASE) {
        souk_hold_release_start(client, &request, &once, cart_ended, cart);
    } else if (ending == COMMIT) {
        souk_hold_commit_start(client, &request, &once, cart_ended, cart);
    } else {
        souk_hold_fulfil_start(client, &request, &once, cart_ended, cart);
    }
}

static void end_carts(struct worker *worker, enum ending ending)
{
    int64_t since_ms = load_wall_ms();
    struct cart *waiting[BATCH];
    unsigned count = 0;
    for (size_t i = ending == RELEASE ? 3 : 4; i < BATCH; i += 5) {
        waiting[count++] = &worker->carts[i];
        uuid7_make(&worker->rng, since_ms, worker->carts[i].request_id);
    }
    while (count > 0) {
        unsigned sent = count;
        worker->calls = sent;
        for (unsigned i = 0; i < sent; i++) {
            cart_end(waiting[i], ending);
        }
        pthread_mutex_lock(&worker->lock);
        while (worker->calls > 0) {
            pthread_cond_wait(&worker->idle, &worker->lock);
        }
        pthread_mutex_unlock(&worker->lock);
        count = 0;
        for (unsigned i = 0; i < sent; i++) {
            waiting[count] = waiting[i];
            count += waiting[i]->pending;
        }
        if (count > 0) {
            wait_for_room(worker->run, since_ms);
        }
    }
}

static void *work(void *argument)
{
    struct worker *worker = argument;
    struct run *run = worker->run;
    while (atomic_fetch_add(&run->begun, 1) < run->rounds) {
        for (unsigned version = 0; version < CART_VERSIONS; version++) {
            for (unsigned i = 0; i < EVENT_BATCHES; i++) {
                record_events(worker);
            }
            change_carts(worker, version);
        }
        end_carts(worker, RELEASE);
        end_carts(worker, COMMIT);
        end_carts(worker, FULFIL);
        printf("%" PRIu64 " %" PRIu64 " %.1f\n", atomic_fetch_add(&run->done, 1) + 1,
               atomic_load(&run->refusals),
               (double)atomic_load(&run->longest_wait_ms) / 1000);
        (void)fflush(stdout);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    static struct run run;
    struct souk_client_options options = {0};
    struct souk_error error = SOUK_ERROR_INIT;
    pthread_t threads[THREADS];
    uint64_t skus = argc == 4 ? strtoull(argv[2], NULL, 10) : 0;
    if (skus == 0) {
        fail("usage", "bench_endurance ADDRESS SKUS ROUNDS");
    }
    options.addresses = argv[1];
    run.rounds = strtoull(argv[3], NULL, 10);
    key_choice_init(&run.choice, KEY_CHOICE_ZIPF, skus, 0.8);
    if (souk_client_open(&options, &run.client, &error) != SOUK_OK) {
        fail(error.reason, error.message);
    }
    struct worker *workers = memory_zalloc(THREADS * sizeof *workers);
    for (unsigned i = 0; i < THREADS; i++) {
        workers[i].run = &run;
        rng_init(&workers[i].rng, i + 1);
        pthread_mutex_init(&workers[i].lock, NULL);
        pthread_cond_init(&workers[i].idle, NULL);
        if (pthread_create(&threads[i], NULL, work, &workers[i]) != 0) {
            fail("start", "cannot create a thread");
        }
    }
    for (unsigned i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
    }
    souk_client_close(run.client);
    free(workers);
    return EXIT_SUCCESS;
}
