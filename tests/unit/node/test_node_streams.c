/* SPDX-License-Identifier: Apache-2.0 */
/* A whole node in the test's process, so that ThreadSanitizer sees its workers and loops together. */
#include <pthread.h>

#include "client/include/souk/souk.h"
#include "server/node/node.h"
#include "tests/lib/test.h"

enum {
    OPENERS = 6,
    OPENS = 60,
};

struct opener {
    pthread_t thread;
    char address[32];
    char source_id[16];
    unsigned opened;
};

static void *open_streams(void *context)
{
    struct opener *opener = context;
    const struct souk_stock_stream_options options = {.source_id = opener->source_id};
    struct souk_client *client = NULL;
    if (souk_client_open(&(struct souk_client_options){.addresses = opener->address},
                         &client, NULL) != SOUK_OK) {
        return NULL;
    }
    for (unsigned i = 0; i < OPENS; i++) {
        struct souk_stock_stream *stream = NULL;
        uint64_t last_sequence;
        if (souk_stock_stream_open(client, &options, &stream, &last_sequence, NULL) ==
            SOUK_OK) {
            opener->opened++;
            souk_stock_stream_close(stream);
        }
    }
    souk_client_close(client);
    return NULL;
}

static void set(struct settings *settings, const char *name, const char *value)
{
    struct problem problem;
    EXPECT_OK(settings_set(settings, slice_from_string(name), slice_from_string(value),
                           &problem));
}

TEST(node_streams, streams_open_while_their_loop_is_busy)
{
    static struct settings settings;
    struct opener openers[OPENERS] = {0};
    struct problem problem;
    struct node *node = NULL;
    settings_init(&settings);
    set(&settings, "dir", test_folder());
    set(&settings, "port", "0");
    set(&settings, "log_level", "error");
    node_setup_log(&settings);
    EXPECT_OK(node_start(&settings, &problem, &node));
    for (unsigned i = 0; i < OPENERS; i++) {
        snprintf(openers[i].address, sizeof openers[i].address, "127.0.0.1:%u",
                 node_client_port(node));
        snprintf(openers[i].source_id, sizeof openers[i].source_id, "source-%u", i);
        EXPECT_EQ(pthread_create(&openers[i].thread, NULL, open_streams, &openers[i]), 0);
    }
    for (unsigned i = 0; i < OPENERS; i++) {
        pthread_join(openers[i].thread, NULL);
        EXPECT_EQ(openers[i].opened, OPENS);
    }
    node_stop(node);
}
