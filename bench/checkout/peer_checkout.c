/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The PostgreSQL side of `bench/run checkout`. Each step is one prepared call of a server-side
 * function, and so one transaction. One thread drives all connections.
 *
 *     peer_checkout CONNINFO CARTS CONNECTIONS SECONDS SEED
 *
 * With 0 seconds, every cart is played once. Prints {"sold","refused","seconds"}.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include <libpq-fe.h>

#include "bench/load/cart_set.h"
#include "bench/load/load_clock.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"

enum step {
    STEP_HOLD,
    STEP_COMMIT,
    STEP_FULFIL,
    STEP_COUNT
};

enum {
    ARRAY_BYTES = CART_LINES_MAX * 21 + 2,
    POLL_MS = 1000,
};

static const struct {
    const char *name;
    const char *text;
} steps[STEP_COUNT] = {
    {"hold", "SELECT hold($1::uuid, $2::text, $3::int[], $4::bigint[])"},
    {"commit", "SELECT commit_hold($1::uuid)"},
    {"fulfil", "SELECT fulfil_hold($1::uuid)"},
};

struct shopper {
    PGconn *connection;
    enum step step;
    char hold_id[UUID_TEXT_BYTES + 1];
};

struct run {
    struct cart_set carts;
    struct rng rng;
    uint64_t end_us;
    uint64_t sold;
    uint64_t refused;
};

static void require(bool condition, const struct shopper *shopper)
{
    if (!condition) {
        (void)fprintf(stderr, "peer_checkout: %s", PQerrorMessage(shopper->connection));
        _Exit(1);
    }
}

static void shopper_connect(struct shopper *shopper, const char *conninfo)
{
    shopper->connection = PQconnectdb(conninfo);
    for (size_t i = 0; i < STEP_COUNT; i++) {
        PGresult *result =
            PQprepare(shopper->connection, steps[i].name, steps[i].text, 0, NULL);
        require(PQresultStatus(result) == PGRES_COMMAND_OK, shopper);
        PQclear(result);
    }
}

static void shopper_send(struct shopper *shopper, enum step step,
                         const char *const *values, int count)
{
    shopper->step = step;
    require(PQsendQueryPrepared(shopper->connection, steps[step].name, count, values,
                                NULL, NULL, 0) == 1,
            shopper);
}

/* Returns false if the run is over. */
static bool shopper_begin(struct shopper *shopper, struct run *run)
{
    char keys[ARRAY_BYTES] = "{";
    char quantities[ARRAY_BYTES] = "{";
    char *key = keys + 1;
    char *quantity = quantities + 1;
    struct cart cart;
    if (load_now_us() >= run->end_us || !cart_set_next(&run->carts, &cart)) {
        return false;
    }
    for (size_t i = 0; i < cart.line_count; i++) {
        char after = i + 1 < cart.line_count ? ',' : '}';
        key += sprintf(key, "%" PRIu64 "%c", cart.lines[i].key, after);
        quantity += sprintf(quantity, "%" PRId64 "%c", cart.lines[i].quantity, after);
    }
    uuid7_make(&run->rng, load_wall_ms(), shopper->hold_id);
    const char *values[] = {shopper->hold_id, cart.buyer, keys, quantities};
    shopper_send(shopper, STEP_HOLD, values, 4);
    return true;
}

/* Takes a response if there is one, and sends the next step. Returns false if the run is over. */
static bool shopper_advance(struct shopper *shopper, struct run *run)
{
    require(PQconsumeInput(shopper->connection) == 1, shopper);
    if (PQisBusy(shopper->connection) != 0) {
        return true;
    }
    PGresult *result = PQgetResult(shopper->connection);
    require(PQresultStatus(result) == PGRES_TUPLES_OK, shopper);
    bool succeeded = PQgetvalue(result, 0, 0)[0] == 't';
    PQclear(result);
    require(PQgetResult(shopper->connection) == NULL, shopper);
    if (succeeded && shopper->step != STEP_FULFIL) {
        const char *values[] = {shopper->hold_id};
        shopper_send(shopper, shopper->step == STEP_HOLD ? STEP_COMMIT : STEP_FULFIL,
                     values, 1);
        return true;
    }
    run->sold += succeeded;
    run->refused += !succeeded;
    return shopper_begin(shopper, run);
}

static void run_all(struct run *run, struct shopper *shoppers, size_t count)
{
    struct pollfd *polls = memory_zalloc(count * sizeof *polls);
    size_t active = 0;
    for (size_t i = 0; i < count; i++) {
        bool began = shopper_begin(&shoppers[i], run);
        polls[i].fd = began ? PQsocket(shoppers[i].connection) : -1;
        polls[i].events = POLLIN;
        active += began;
    }
    while (active > 0) {
        int ready = poll(polls, count, POLL_MS);
        for (size_t i = 0; ready > 0 && i < count; i++) {
            if (polls[i].revents != 0 && !shopper_advance(&shoppers[i], run)) {
                polls[i].fd = -1;
                active--;
            }
        }
    }
    free(polls);
}

int main(int argc, char **argv)
{
    static struct run run;
    if (argc != 6) {
        (void)fputs("usage: peer_checkout CONNINFO CARTS CONNECTIONS SECONDS SEED\n",
                    stderr);
        return 2;
    }
    size_t count = strtoul(argv[3], NULL, 10);
    double seconds = strtod(argv[4], NULL);
    uint64_t seed = strtoull(argv[5], NULL, 10);
    if (!cart_set_read(&run.carts, argv[2], seconds <= 0, seed)) {
        return 2;
    }
    struct shopper *shoppers = memory_zalloc(count * sizeof *shoppers);
    for (size_t i = 0; i < count; i++) {
        shopper_connect(&shoppers[i], argv[1]);
    }
    rng_init(&run.rng, seed);
    uint64_t start_us = load_now_us();
    run.end_us = seconds > 0 ? start_us + (uint64_t)(seconds * 1e6) : UINT64_MAX;
    run_all(&run, shoppers, count);
    printf("{\"sold\":%" PRIu64 ",\"refused\":%" PRIu64 ",\"seconds\":%.3f}\n", run.sold,
           run.refused, (double)(load_now_us() - start_us) / 1e6);
    for (size_t i = 0; i < count; i++) {
        PQfinish(shoppers[i].connection);
    }
    free(shoppers);
    cart_set_close(&run.carts);
    return 0;
}
