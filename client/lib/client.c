/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "client/lib/error.h"
#include "client/lib/retry.h"
#include "proto/rpc/rpc_tls.h"
#include "proto/souk/v1/route.grpc-c.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/role.h"

enum {
    CLIENT_DEADLINE_MOST_MS = 24 * 3600 * 1000,
};

const char *souk_version(void)
{
    return SOUK_VERSION;
}

struct souk_client *client_new(struct world *world, int64_t deadline_ms,
                               uint32_t attempts_max, uint64_t seed)
{
    struct souk_client *client = memory_zalloc(sizeof *client);
    client->world = world;
    client->balance.count = world->address_count;
    client->deadline_ms = deadline_ms;
    client->attempts_max = attempts_max;
    pthread_mutex_init(&client->mutex, NULL);
    pthread_cond_init(&client->idle, NULL);
    rng_init(&client->rng, seed);
    return client;
}

/* Splits "a:1,b:2" in place; 0 when one is empty or there are too many. */
static unsigned client_addresses(char *text, const char *out_addresses[])
{
    unsigned count = 0;
    char *rest = text;
    while (rest != NULL) {
        char *address = strsep(&rest, ",");
        address += strspn(address, " ");
        if (*address == '\0' || strlen(address) > WORLD_ADDRESS_BYTES_MAX ||
            count == SOUK_ADDRESSES_MAX) {
            return 0;
        }
        out_addresses[count++] = address;
    }
    return count;
}

static uint64_t client_entropy(void)
{
    uint64_t seed = 0;
    while (getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed) {
        ASSERT(errno == EINTR);
    }
    return seed;
}

static bool client_read_tls(const struct souk_tls *tls, struct rpc_tls **out_tls,
                            struct souk_error *out_error)
{
    const struct rpc_tls_options options = {
        .authority = tls->authority, .certificate = tls->certificate, .key = tls->key};
    struct problem problem;
    if (tls->authority == NULL || tls->authority[0] == '\0') {
        problem_set(&problem, STATUS_INVALID, "tls",
                    "name the authority that signed the servers' certificates");
    } else if (rpc_tls_new(&options, out_tls, &problem) == STATUS_OK) {
        return true;
    }
    error_set(out_error, STATUS_INVALID, "tls", "%s", problem.message);
    return false;
}

static bool client_address_is_loopback(const char *address)
{
    const char *port = address + strspn(address, "0123456789.");
    return (strncmp(address, "127.", 4) == 0 && *port == ':') ||
           strncmp(address, "localhost:", 10) == 0 || strncmp(address, "[::1]:", 6) == 0;
}

/* Why the key cannot be sent, or NULL. */
static const char *client_key_fault(const struct world_rpc_options *wanted)
{
    const char *key = wanted->api_key;
    if (key == NULL) {
        return NULL;
    }
    size_t size = strspn(key, "abcdefghijklmnopqrstuvwxyz0123456789_");
    if (strncmp(key, ROLE_KEY_PREFIX, strlen(ROLE_KEY_PREFIX)) != 0 ||
        key[size] != '\0' || size > WORLD_API_KEY_BYTES_MAX) {
        return "it must be a secret from souk key create, which begins "
               "with " ROLE_KEY_PREFIX;
    }
    for (unsigned i = 0; wanted->tls == NULL && i < wanted->address_count; i++) {
        if (!client_address_is_loopback(wanted->addresses[i])) {
            return "it is sent only over TLS or to a loopback address";
        }
    }
    return NULL;
}

enum souk_code souk_client_open(const struct souk_client_options *options,
                                struct souk_client **out_client,
                                struct souk_error *out_error)
{
    return souk_client_open_with_key(options, NULL, out_client, out_error);
}

enum souk_code souk_client_open_with_key(const struct souk_client_options *options,
                                         const char *api_key,
                                         struct souk_client **out_client,
                                         struct souk_error *out_error)
{
    static const struct souk_client_options defaults;
    const char *addresses[SOUK_ADDRESSES_MAX];
    struct world_rpc_options wanted = {.addresses = addresses, .api_key = api_key};
    char *text;
    options = options ? options : &defaults;
    if (options->deadline_ms < 0 || options->deadline_ms > CLIENT_DEADLINE_MOST_MS) {
        return error_set(out_error, STATUS_INVALID, "deadline_ms", "0 to %d",
                         CLIENT_DEADLINE_MOST_MS);
    }
    if (options->channels_per_address > SOUK_CHANNELS_MAX ||
        options->workers > SOUK_CHANNELS_MAX ||
        options->attempts_max > RETRY_ATTEMPTS_MOST) {
        return error_set(out_error, STATUS_INVALID, "options",
                         "at most %d channels and workers, %d attempts",
                         SOUK_CHANNELS_MAX, RETRY_ATTEMPTS_MOST);
    }
    if (options->tls != NULL && !client_read_tls(options->tls, &wanted.tls, out_error)) {
        return SOUK_INVALID_ARGUMENT;
    }
    text = memory_string(options->addresses ? options->addresses : "127.0.0.1:7400");
    wanted.address_count = client_addresses(text, addresses);
    wanted.channels_per_address =
        options->channels_per_address ? options->channels_per_address : 1;
    wanted.workers = options->workers ? options->workers : 1;
    const char *key_fault = client_key_fault(&wanted);
    if (wanted.address_count > 0 && key_fault == NULL) {
        *out_client = client_new(
            world_rpc_new(&wanted),
            options->deadline_ms ? options->deadline_ms : SOUK_DEADLINE_DEFAULT_MS,
            options->attempts_max ? options->attempts_max : SOUK_ATTEMPTS_DEFAULT,
            client_entropy());
    } else {
        rpc_tls_free(wanted.tls);
    }
    free(text);
    if (key_fault != NULL) {
        return error_set(out_error, STATUS_INVALID, "api_key", "%s", key_fault);
    }
    return wanted.address_count > 0
               ? SOUK_OK
               : error_set(out_error, STATUS_INVALID, "addresses",
                           "1 to %d of HOST:PORT, separated by commas",
                           SOUK_ADDRESSES_MAX);
}

void souk_client_close(struct souk_client *client)
{
    if (client == NULL) {
        return;
    }
    ASSERT(!client->world->operations->is_callback_thread(client->world));
    pthread_mutex_lock(&client->mutex);
    atomic_store(&client->closing, true);
    pthread_mutex_unlock(&client->mutex);
    client->world->operations->hurry(client->world);
    pthread_mutex_lock(&client->mutex);
    while (client->open_calls > 0) {
        pthread_cond_wait(&client->idle, &client->mutex);
    }
    pthread_mutex_unlock(&client->mutex);
    client->world->operations->free(client->world);
    routes_close(&client->routes);
    pthread_cond_destroy(&client->idle);
    pthread_mutex_destroy(&client->mutex);
    free(client);
}

bool client_enter(struct souk_client *client)
{
    bool open;
    pthread_mutex_lock(&client->mutex);
    open = !atomic_load(&client->closing);
    client->open_calls += open;
    pthread_mutex_unlock(&client->mutex);
    return open;
}

void client_leave(struct souk_client *client)
{
    pthread_mutex_lock(&client->mutex);
    ASSERT(client->open_calls > 0);
    client->open_calls--;
    if (client->open_calls == 0) {
        pthread_cond_broadcast(&client->idle);
    }
    pthread_mutex_unlock(&client->mutex);
}

struct moment client_now(struct souk_client *client)
{
    return client->world->operations->now(client->world);
}

void client_request_id(struct souk_client *client, char out_text[UUID_TEXT_BYTES + 1])
{
    int64_t wall_ms = client_now(client).wall_ms;
    pthread_mutex_lock(&client->mutex);
    uuid7_make(&client->rng, wall_ms, out_text);
    pthread_mutex_unlock(&client->mutex);
}

uint64_t client_seed(struct souk_client *client)
{
    uint64_t seed;
    pthread_mutex_lock(&client->mutex);
    seed = rng_next(&client->rng);
    pthread_mutex_unlock(&client->mutex);
    return seed;
}

/* One of the address's channels. */
static unsigned client_turn(struct souk_client *client, unsigned address)
{
    unsigned addresses = client->world->address_count;
    unsigned per_address = client->world->channel_count / addresses;
    unsigned turn =
        per_address == 1
            ? 0
            : atomic_fetch_add_explicit(&client->next_channel[address % addresses], 1,
                                        memory_order_relaxed) %
                  per_address;
    return address % addresses + turn * addresses;
}

unsigned client_channel(struct souk_client *client, unsigned addresses_skipped)
{
    return client_turn(
        client, atomic_load_explicit(&client->preferred_address, memory_order_relaxed) +
                    addresses_skipped);
}

struct client_asking {
    struct souk_client *client;
    unsigned address;
};

static void client_got_routes(void *user, const struct world_answer *answer)
{
    struct client_asking asking = *(struct client_asking *)user;
    free(user);
    pthread_mutex_lock(&asking.client->mutex);
    routes_take(&asking.client->routes, asking.address, (const void *)answer->response);
    pthread_mutex_unlock(&asking.client->mutex);
    client_leave(asking.client);
}

/* Beside the calls, which do not wait for it. */
static void client_ask_routes(struct souk_client *client)
{
    for (unsigned address = 0;
         address < client->world->address_count && client_enter(client); address++) {
        const struct client_asking asking = {client, address};
        client->world->operations->unary(
            client->world, &(const struct world_attempt){
                               .channel = address,
                               .method = &souk__v1__route_service__service.methods[0],
                               .request = {0}, /* an empty GetRoutesRequest */
                               .timeout_ms = ROUTE_REFRESH_US / 1000,
                               .done = client_got_routes,
                               .user = memory_copy(&asking, sizeof asking)});
    }
}

bool client_attempt_begin(struct souk_client *client, bool onwards, struct route_key key,
                          unsigned *channel)
{
    struct balance *balance = &client->balance;
    uint64_t now_us = client_now(client).monotonic_us;
    bool routed = key.sku_id != NULL || key.hold_id != NULL;
    pthread_mutex_lock(&client->mutex);
    unsigned leader =
        routed ? routes_find(&client->routes, balance->count, key) : ROUTE_NONE;
    unsigned address = onwards ? (*channel + 1) % balance->count
                               : balance_pick_preferring(balance, leader, now_us);
    bool goes = balance_begin(balance, address, now_us);
    bool asks = routed && routes_due(&client->routes, now_us);
    pthread_mutex_unlock(&client->mutex);
    *channel = client_turn(client, address);
    if (asks) {
        client_ask_routes(client);
    }
    return goes;
}

void client_attempt_end(struct souk_client *client, unsigned channel,
                        enum balance_end end)
{
    uint64_t now_us = client_now(client).monotonic_us;
    pthread_mutex_lock(&client->mutex);
    balance_end(&client->balance, channel % client->balance.count, end, now_us);
    pthread_mutex_unlock(&client->mutex);
}

void client_prefer(struct souk_client *client, unsigned channel)
{
    unsigned address = channel % client->world->address_count;
    if (atomic_load_explicit(&client->preferred_address, memory_order_relaxed) !=
        address) {
        atomic_store_explicit(&client->preferred_address, address, memory_order_relaxed);
    }
}
