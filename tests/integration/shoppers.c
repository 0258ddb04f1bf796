/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shoppers who compete for too few units, whatever befalls the nodes. Their history goes to
 * standard output, for souk-check.
 *
 *     shoppers run NAME ADDRESSES SEED RATE   calls a second, over all nodes
 *     shoppers audit NAME ADDRESSES           the end of that history: ledger and levels
 *
 * `run` fails when a call does after libsouk's own attempts. It says "under way", and then
 * "heard N" to the Nth of these signals:
 *     HUP         nodes that failed are called again
 *     USR1, USR2  between them no node need answer: what fails is asked again
 *     TERM        a few more calls each, and the end
 */
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/client.h"
#include "shard/base/assert.h"
#include "shard/base/rng.h"
#include "tests/integration/shop.h"

enum {
    SHOPPERS = 24,
    AISLES = 4, /* each keeps to the SKUs of one: six at a SKU can still be searched */
    CALM_TURNS = 15, /* of each before a fault, and behind it */
    PAST_MAX = 256,
    UNITS_MAX = 3,
    HOLD_TTL_MS = 1000,
    LIFE_S = 240, /* should nobody end it */
};

struct tally {
    uint64_t held, short_of, replayed, asked_again, failed;
    uint64_t attempts[SHOP_ATTEMPTS_MAX + 1]; /* calls that took so many */
    uint64_t longest_us;
};

struct crowd {
    struct shop shop;
    struct souk_client *client;
    uint64_t beat_us; /* all call at the same moments, so that they meet */
    pthread_barrier_t under_way;
    atomic_bool closing;
    pthread_mutex_t mutex;
    struct tally tally; /* under the mutex */
};

struct shopper {
    struct crowd *crowd;
    uint32_t number;
    struct rng rng;
    pthread_t thread;
    struct shop_answer cart;             /* the last word on its hold */
    struct shop_question past[PAST_MAX]; /* its last writes, a ring */
    uint64_t past_count;
};

static bool shopper_one_in(struct shopper *shopper, uint64_t count)
{
    return rng_below(&shopper->rng, count) == 0;
}

/* Mostly what a shop would do next; now and then what has to be refused. */
static struct shop_question shopper_choose_end(struct shopper *shopper)
{
    static const enum history_op next[2][4] = {
        {HISTORY_OP_HOLD_COMMIT, HISTORY_OP_HOLD_COMMIT, HISTORY_OP_HOLD_RELEASE,
         HISTORY_OP_READ_HOLD},
        {HISTORY_OP_HOLD_FULFIL, HISTORY_OP_HOLD_FULFIL, HISTORY_OP_HOLD_CANCEL,
         HISTORY_OP_HOLD_RELEASE}};
    const struct history_call *cart = &shopper->cart.call;
    bool committed = cart->hold_state == HISTORY_HOLD_COMMITTED;
    struct shop_question question = {
        .call = {.op = next[committed][rng_below(&shopper->rng, 4)],
                 .sku = cart->sku,
                 .hold = cart->hold}};
    memcpy(question.hold_id, shopper->cart.hold_id, sizeof question.hold_id);
    return question;
}

/* Less comes in than shoppers would take, so shelves stay nearly empty. */
static struct shop_question shopper_choose(struct shopper *shopper)
{
    enum history_hold_state cart = shopper->cart.call.hold_state;
    uint32_t shelf = (uint32_t)rng_below(&shopper->rng, SHOP_SKUS / AISLES);
    int64_t units = 1 + (int64_t)rng_below(&shopper->rng, UNITS_MAX);
    struct history_call call = {.sku = shelf * AISLES + shopper->number % AISLES};
    if (shopper_one_in(shopper, 4)) {
        call.op = HISTORY_OP_READ_LEVEL;
    } else if (shopper_one_in(shopper, 5)) {
        call.op = HISTORY_OP_ADJUST;
        call.quantity = shopper_one_in(shopper, 3) ? -units : units;
    } else if (cart == HISTORY_HOLD_COMMITTED ||
               (cart == HISTORY_HOLD_HELD && !shopper_one_in(shopper, 20))) {
        return shopper_choose_end(shopper);
    } else { /* a hold that it still has is left to expire */
        call.op = HISTORY_OP_HOLD_CREATE;
        call.lines[0] = (struct history_hold_line){.sku = call.sku, .quantity = units};
        call.line_count = 1;
        call.ttl_ms = HOLD_TTL_MS;
    }
    return (struct shop_question){.call = call};
}

static void crowd_count(struct crowd *crowd, const struct shop_answer *answer)
{
    const struct history_call *call = &answer->call;
    struct tally *tally = &crowd->tally;
    ASSERT(answer->attempts <= SHOP_ATTEMPTS_MAX);
    pthread_mutex_lock(&crowd->mutex);
    tally->attempts[answer->attempts]++;
    tally->held += call->op == HISTORY_OP_HOLD_CREATE && call->has_hold;
    tally->short_of += call->status == STATUS_INSUFFICIENT_STOCK;
    tally->replayed += call->replayed;
    tally->asked_again += answer->sent_again;
    if (answer->took_us > tally->longest_us) {
        tally->longest_us = answer->took_us;
    }
    if (answer->failure[0] != '\0' && tally->failed++ < SHOPPERS) {
        fprintf(stderr,
                "operation %" PRIu64 " of %u, %u attempts in %" PRIu64 " ms: %s\n",
                call->number, call->client, answer->attempts, answer->took_us / 1000,
                answer->failure);
    }
    pthread_mutex_unlock(&crowd->mutex);
}

static struct shop_answer shopper_ask(struct shopper *shopper,
                                      struct shop_question *question)
{
    struct crowd *crowd = shopper->crowd;
    struct shop_answer answer;
    question->call.client = shopper->number;
    usleep((useconds_t)(crowd->beat_us - shop_now_us() % crowd->beat_us));
    shop_ask(&crowd->shop, crowd->client, question, &answer);
    crowd_count(crowd, &answer);
    return answer;
}

static void shopper_turn(struct shopper *shopper)
{
    if (shopper->past_count > 0 && shopper_one_in(shopper, 10)) {
        uint64_t which = rng_below(&shopper->rng, shopper->past_count) % PAST_MAX;
        shopper_ask(shopper, &shopper->past[which]);
        return;
    }
    struct shop_question question = shopper_choose(shopper);
    struct shop_answer answer = shopper_ask(shopper, &question);
    if (question.call.request != 0) {
        shopper->past[shopper->past_count++ % PAST_MAX] = question;
    }
    if (answer.call.has_hold || answer.call.status == STATUS_HOLD_EXPIRED) {
        shopper->cart = answer;
    }
}

static void *shopper_run(void *context)
{
    struct shopper *shopper = context;
    for (unsigned i = 0; i < CALM_TURNS; i++) {
        shopper_turn(shopper);
    }
    pthread_barrier_wait(&shopper->crowd->under_way);
    for (unsigned i = 0; i < CALM_TURNS; i += shopper->crowd->closing) {
        shopper_turn(shopper);
    }
    return NULL;
}

/* libsouk keeps away from a node that failed for longer than a test lasts. */
static void crowd_spread(struct crowd *crowd)
{
    struct souk_client *client = crowd->client;
    pthread_mutex_lock(&client->mutex);
    for (unsigned i = 0; i < client->balance.count; i++) {
        client->balance.addresses[i].avoid_until_us = 0;
    }
    pthread_mutex_unlock(&client->mutex);
}

static void crowd_listen(struct crowd *crowd, const sigset_t *signals)
{
    pthread_barrier_wait(&crowd->under_way);
    fprintf(stderr, "under way\n");
    for (unsigned heard = 1; !crowd->closing; heard++) {
        int which;
        ASSERT(sigwait(signals, &which) == 0);
        crowd->shop.outage = which == SIGUSR1;
        crowd->closing = which == SIGTERM;
        if (which == SIGHUP) {
            crowd_spread(crowd);
        }
        fprintf(stderr, "heard %u\n", heard);
    }
}

/* False also when stock was never at stake. */
static bool tally_tell(const struct tally *tally)
{
    fprintf(stderr, "calls by attempts");
    for (unsigned i = 1; i <= SHOP_ATTEMPTS_MAX; i++) {
        fprintf(stderr, "%c%" PRIu64, i == 1 ? ' ' : '/', tally->attempts[i]);
    }
    fprintf(stderr,
            ", longest %" PRIu64 " ms; %" PRIu64 " held, %" PRIu64 " short, %" PRIu64
            " replayed, %" PRIu64 " failed",
            tally->longest_us / 1000, tally->held, tally->short_of, tally->replayed,
            tally->failed);
    if (tally->asked_again > 0) {
        fprintf(stderr, ", %" PRIu64 " asked again in an outage", tally->asked_again);
    }
    fputc('\n', stderr);
    return tally->failed == 0 && tally->held > 0 && tally->short_of > 0;
}

static bool crowd_run(struct crowd *crowd, const char *addresses, uint64_t seed)
{
    static struct shopper shoppers[SHOPPERS];
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGUSR2);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    pthread_barrier_init(&crowd->under_way, NULL, SHOPPERS + 1);
    crowd->client = shop_connect(addresses);
    shop_stock(&crowd->shop, crowd->client);
    for (unsigned i = 0; i < SHOPPERS; i++) {
        shoppers[i].crowd = crowd;
        shoppers[i].number = i;
        rng_init(&shoppers[i].rng, seed * SHOPPERS + i);
        ASSERT(pthread_create(&shoppers[i].thread, NULL, shopper_run, &shoppers[i]) == 0);
    }
    crowd_listen(crowd, &signals);
    for (unsigned i = 0; i < SHOPPERS; i++) {
        pthread_join(shoppers[i].thread, NULL);
    }
    return tally_tell(&crowd->tally);
}

int main(int argc, char **argv)
{
    static struct crowd crowd = {.mutex = PTHREAD_MUTEX_INITIALIZER};
    bool runs = argc == 6 && strcmp(argv[1], "run") == 0 && atoi(argv[5]) > 0;
    bool passed = true;
    if (!runs && (argc != 4 || strcmp(argv[1], "audit") != 0)) {
        fprintf(stderr,
                "usage: shoppers run NAME ADDRESSES SEED RATE | audit NAME ADDRESSES\n");
        return 2;
    }
    alarm(LIFE_S);
    crowd.shop.name = argv[2];
    crowd.shop.history = stdout;
    if (runs) {
        crowd.beat_us = 1 + (uint64_t)(SHOPPERS * 1000000 / atoi(argv[5]));
        passed = crowd_run(&crowd, argv[3], strtoull(argv[4], NULL, 10));
    } else {
        crowd.client = shop_connect(argv[3]);
        shop_audit(&crowd.shop, crowd.client);
    }
    souk_client_close(crowd.client);
    return fflush(stdout) == 0 && passed ? 0 : 1;
}
