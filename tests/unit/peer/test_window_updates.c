/* SPDX-License-Identifier: Apache-2.0 */
/* The override of sendmsg knows gRPC's window updates only by their thread and size, which another
 * version of gRPC or OpenSSL may change. These tests then fail. */
#include <openssl/crypto.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/authority.h"
#include "server/peer/window_updates.h"
#include "tests/lib/test.h"
#include "tests/unit/rpc/echo_world.h"

enum {
    MESSAGES = 200,
    FRAME_BYTES = 13,
    FRAME_TYPE_AT = 3,
    FRAME_TYPE_WINDOW_UPDATE = 8,
};

static atomic_int delayed; /* writes with MSG_MORE */
static atomic_int
    delayed_other; /* those that, read as plain text, are not window updates */

/* gRPC's threads may end during exit, when OpenSSL could no longer free their state. */
__attribute__((constructor)) static void keep_openssl_until_exit(void)
{
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

static bool has_only_window_updates(const struct msghdr *message)
{
    size_t at = 0;
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        const uint8_t *bytes = message->msg_iov[i].iov_base;
        for (size_t k = 0; k < message->msg_iov[i].iov_len; k++, at++) {
            if (at % FRAME_BYTES == FRAME_TYPE_AT &&
                bytes[k] != FRAME_TYPE_WINDOW_UPDATE) {
                return false;
            }
        }
    }
    return true;
}

static ssize_t counting_sendmsg(int fd, const struct msghdr *message, int flags)
{
    if (flags & MSG_MORE) {
        delayed++;
        delayed_other += !has_only_window_updates(message);
    }
    return syscall(SYS_sendmsg, fd, message, flags);
}

/* The linker directs the override's search for libc's sendmsg here. */
void *find_real_symbol(void *handle, const char *name) __asm__("__real_dlsym");
void *find_symbol(void *handle, const char *name) __asm__("__wrap_dlsym");
void *find_symbol(void *handle, const char *name)
{
    return strcmp(name, "sendmsg") == 0 ? __extension__(void *) counting_sendmsg
                                        : find_real_symbol(handle, name);
}

/* Sends messages one at a time, and returns how many writes were delayed. */
static int delayed_in_chat(struct rpc_tls *tls, bool peer_stream)
{
    struct echo_world world;
    struct echo_chat chat = {0};
    Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
    delayed = delayed_other = 0;
    echo_world_init(&world);
    world.server_options.tls = world.channel_options.tls = tls;
    echo_world_open(&world);
    struct rpc_stream *stream = echo_chat_open(&world, &chat);
    if (peer_stream) {
        window_updates_delay(stream);
    }
    request.text = (char[]){"twelve bytes"};
    for (int i = 1; i <= MESSAGES; i++) {
        EXPECT_OK(souk__test__v1__echo_service__chat__send_request(stream, &request));
        echo_await(&chat.messages, i);
    }
    rpc_stream_half_close(stream);
    echo_await(&chat.done, 1);
    EXPECT_OK(chat.status);
    rpc_stream_unref(stream);
    echo_world_close(&world);
    return delayed;
}

TEST(window_updates, those_of_a_peer_stream_are_delayed_and_nothing_else)
{
    EXPECT_EQ(delayed_in_chat(NULL, false), 0);
    EXPECT(delayed_in_chat(NULL, true) >= MESSAGES / 10);
    EXPECT_EQ(delayed_other, 0);
}

TEST(window_updates, are_recognized_under_tls)
{
    const char *dir = test_folder();
    struct authority_issue issue = {.dir = dir,
                                    .name = "authority",
                                    .valid_from_s = time(NULL) - 3600,
                                    .valid_until_s = time(NULL) + 3600};
    char paths[3][256];
    const struct rpc_tls_options options = {.authority = paths[0],
                                            .certificate = paths[1],
                                            .key = paths[2],
                                            .role = "peer.souk",
                                            .reload_s = 60};
    struct rpc_tls *tls = NULL;
    struct problem problem;
    EXPECT(authority_create(&issue));
    issue.name = "node";
    issue.role = "peer.souk";
    EXPECT(authority_sign(&issue));
    snprintf(paths[0], sizeof paths[0], "%s/authority.pem", dir);
    snprintf(paths[1], sizeof paths[1], "%s/node.pem", dir);
    snprintf(paths[2], sizeof paths[2], "%s/node.key", dir);
    EXPECT_OK(rpc_tls_new(&options, &tls, &problem));
    EXPECT(delayed_in_chat(tls, true) >= MESSAGES / 10);
    rpc_tls_free(tls);
}
