/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_overload ADDRESS KEYS BATCH RATE SECONDS
 *
 * Adjusts the stock of `souk-load --setup` through generated stubs, which neither retry nor
 * hold back. It sends RATE requests a second whatever becomes of them; with 0, it keeps
 * STORM_CALLERS requests open instead. Prints the counts as JSON.
 */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/load/key_choice.h"
#include "bench/load/load_clock.h"
#include "proto/rpc/rpc_client_call.h"
#include "proto/souk/v1/stock.grpc-c.h"

enum {
    STORM_CALLERS = 96,
    STORM_CHANNELS = 4,
    STORM_BATCH_MAX = 100,
    STORM_DEADLINE_MS = 2000,
    STORM_STEP_US = 1000,
};

struct storm {
    struct rpc_channel *channels[STORM_CHANNELS];
    uint64_t keys, batch, rate;
    uint64_t start_us, end_us;
    _Atomic(uint64_t) sent, ended, refused, writes;
};

struct storm_item {
    Souk__V1__AdjustStockRequest request;
    Souk__V1__StockAdjustment adjustment;
    char request_id[48];
    char sku_id[KEY_CHOICE_SKU_BYTES];
};

static void storm_send(struct storm *storm);

static void storm_end(struct storm *storm, const struct rpc_client_call *call,
                      uint64_t writes)
{
    storm->writes += writes;
    storm->refused += rpc_client_call_status(call)->status == STATUS_OVERLOADED;
    if (storm->rate == 0 && load_now_us() < storm->end_us) {
        storm_send(storm);
    }
    storm->ended++;
}

static void storm_one_done(struct rpc_client_call *call,
                           const Souk__V1__AdjustStockResponse *response, void *storm)
{
    storm_end(storm, call, response != NULL);
}

static void storm_batch_done(struct rpc_client_call *call,
                             const Souk__V1__BatchAdjustStockResponse *response,
                             void *storm)
{
    uint64_t writes = 0;
    for (size_t i = 0; response != NULL && i < response->n_results; i++) {
        writes += response->results[i]->level != NULL;
    }
    storm_end(storm, call, writes);
}

static void storm_send(struct storm *storm)
{
    static char location[] = "load";
    const struct rpc_call_options options = {.timeout_ms = STORM_DEADLINE_MS};
    struct storm_item items[STORM_BATCH_MAX];
    Souk__V1__AdjustStockRequest *requests[STORM_BATCH_MAX] = {NULL};
    Souk__V1__BatchAdjustStockRequest batch;
    Google__Protobuf__Timestamp now;
    uint64_t number = storm->sent++;
    google__protobuf__timestamp__init(&now);
    now.seconds = load_wall_ms() / 1000;
    for (uint64_t i = 0; i < storm->batch; i++) {
        struct storm_item *item = &items[i];
        uint64_t write = number * storm->batch + i;
        (void)snprintf(item->request_id, sizeof item->request_id, "%llx-%llx",
                       (unsigned long long)storm->start_us, (unsigned long long)write);
        key_choice_sku_id(write % storm->keys, item->sku_id);
        souk__v1__stock_adjustment__init(&item->adjustment);
        item->adjustment.sku_id = item->sku_id;
        item->adjustment.location_id = location;
        item->adjustment.quantity = 1;
        souk__v1__adjust_stock_request__init(&item->request);
        item->request.request_id = item->request_id;
        item->request.request_time = &now;
        item->request.adjustment = &item->adjustment;
        requests[i] = &item->request;
    }
    struct rpc_channel *channel = storm->channels[number % STORM_CHANNELS];
    if (storm->batch == 1) {
        souk__v1__stock_service__adjust_stock__call(channel, requests[0], &options,
                                                    storm_one_done, storm, NULL);
        return;
    }
    souk__v1__batch_adjust_stock_request__init(&batch);
    batch.requests = requests;
    batch.n_requests = storm->batch;
    souk__v1__stock_service__batch_adjust_stock__call(channel, &batch, &options,
                                                      storm_batch_done, storm, NULL);
}

int main(int count, char **words)
{
    static struct storm storm;
    if (count == 6) {
        storm.keys = strtoull(words[2], NULL, 10);
        storm.batch = strtoull(words[3], NULL, 10);
        storm.rate = strtoull(words[4], NULL, 10);
    }
    if (storm.keys == 0 || storm.batch == 0 || storm.batch > STORM_BATCH_MAX) {
        (void)fputs("usage: bench_overload ADDRESS KEYS BATCH(1-100) RATE SECONDS\n",
                    stderr);
        return 2;
    }
    struct rpc_client *client = rpc_client_new();
    for (unsigned i = 0; i < STORM_CHANNELS; i++) {
        storm.channels[i] = rpc_channel_open(client, words[1], NULL);
    }
    storm.start_us = load_now_us();
    storm.end_us = storm.start_us + (uint64_t)(strtod(words[5], NULL) * 1e6);
    for (unsigned i = 0; storm.rate == 0 && i < STORM_CALLERS; i++) {
        storm_send(&storm);
    }
    for (uint64_t now_us = storm.start_us;
         now_us < storm.end_us || storm.ended < storm.sent; now_us = load_now_us()) {
        while (storm.sent < (now_us - storm.start_us) * storm.rate / 1000000 &&
               load_now_us() < storm.end_us) {
            storm_send(&storm);
        }
        load_sleep_until_us(now_us + STORM_STEP_US);
    }
    printf("{\"sent\": %llu, \"refused\": %llu, \"writes\": %llu}\n",
           (unsigned long long)storm.sent, (unsigned long long)storm.refused,
           (unsigned long long)storm.writes);
    for (unsigned i = 0; i < STORM_CHANNELS; i++) {
        rpc_channel_close(storm.channels[i]);
    }
    rpc_client_free(client);
    return 0;
}
