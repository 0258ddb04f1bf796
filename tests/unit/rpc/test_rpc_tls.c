/* SPDX-License-Identifier: Apache-2.0 */
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/authority.h"
#include "tests/lib/test.h"
#include "tests/unit/rpc/echo_world.h"

/* gRPC's own threads may end during exit. OpenSSL could not free their state after its own
 * cleanup, and the leak check would report that. */
__attribute__((constructor)) static void keep_openssl_until_exit(void)
{
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

/* Two authorities, and certificates of each kind that a connection may meet. */
struct tls_world {
    char dir[64];
    char foreign[96];
    struct echo_world echo;
    struct rpc_tls *server;
    struct rpc_tls *client;
};

static void tls_sign(const char *dir, const char *name, const char *role, int64_t days)
{
    int64_t now_s = time(NULL);
    struct authority_issue issue = {
        .dir = dir,
        .name = name,
        .role = role,
        .valid_from_s = now_s - 10 * 24 * 3600,
        .valid_until_s = now_s + days * 24 * 3600,
        .replace = true,
    };
    EXPECT(strcmp(name, "authority") == 0 ? authority_create(&issue)
                                          : authority_sign(&issue));
}

static void tls_world_init(struct tls_world *world)
{
    memset(world, 0, sizeof *world);
    snprintf(world->dir, sizeof world->dir, "/tmp/souk-test-tls-XXXXXX");
    EXPECT(mkdtemp(world->dir) != NULL);
    snprintf(world->foreign, sizeof world->foreign, "%s/foreign", world->dir);
    tls_sign(world->dir, "authority", NULL, 10);
    tls_sign(world->dir, "node1", "peer.souk", 10);
    tls_sign(world->dir, "node2", "peer.souk", 10);
    tls_sign(world->dir, "shop", "storefront.souk", 10);
    tls_sign(world->dir, "old", "peer.souk", -1);
    tls_sign(world->foreign, "authority", NULL, 10);
    tls_sign(world->foreign, "node1", "peer.souk", 10);
    echo_world_init(&world->echo);
}

static enum status tls_open(const char *dir, const char *name, const char *role,
                            const char *other_role, struct rpc_tls **out,
                            struct problem *problem)
{
    char paths[3][160];
    const struct rpc_tls_options options = {.authority = paths[0],
                                            .certificate = paths[1],
                                            .key = paths[2],
                                            .role = role,
                                            .other_role = other_role,
                                            .reload_s = 1};
    snprintf(paths[0], sizeof paths[0], "%s/authority.pem", dir);
    snprintf(paths[1], sizeof paths[1], "%s/%s.pem", dir, name);
    snprintf(paths[2], sizeof paths[2], "%s/%s.key", dir, name);
    return rpc_tls_new(&options, out, problem);
}

/* The server is node1; the client whoever is named, or nobody. */
static void tls_world_open(struct tls_world *world, const char *dir, const char *name,
                           const char *role, const char *other_role)
{
    struct problem problem;
    EXPECT_OK(tls_open(world->dir, "node1", "peer.souk", NULL, &world->server, &problem));
    world->echo.server_options.tls = world->server;
    if (name != NULL) {
        EXPECT_OK(tls_open(dir, name, role, other_role, &world->client, &problem));
        world->echo.channel_options.tls = world->client;
    }
    echo_world_open(&world->echo);
}

static void tls_remove(const char *dir)
{
    static const char *const names[] = {"authority", "node1", "node2",
                                        "shop",      "old",   "web"};
    char path[160];
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s.pem", dir, names[i]);
        unlink(path);
        snprintf(path, sizeof path, "%s/%s.key", dir, names[i]);
        unlink(path);
    }
    rmdir(dir);
}

static void tls_world_close(struct tls_world *world)
{
    if (world->echo.server != NULL) {
        echo_world_close(&world->echo);
    } else {
        echo_service_close(&world->echo.echo);
    }
    rpc_tls_free(world->server);
    rpc_tls_free(world->client);
    tls_remove(world->foreign);
    tls_remove(world->dir);
}

static enum status tls_ask(struct tls_world *world, char *message, size_t size)
{
    Souk__Test__V1__EchoRequest request = SOUK__TEST__V1__ECHO_REQUEST__INIT;
    const struct rpc_call_options options = {.timeout_ms = 10000};
    const Souk__Test__V1__EchoResponse *response;
    struct rpc_client_call *call;
    request.text = (char[]){"hello"};
    enum status status = souk__test__v1__echo_service__echo__wait(
        world->echo.channel, &request, &options, &response, &call);
    if (status == STATUS_OK) {
        EXPECT_STRING(response->text, "hello");
    }
    snprintf(message, size, "%s", rpc_client_call_status(call)->message);
    rpc_client_call_unref(call);
    return status;
}

TEST(rpc_tls, two_of_one_authority_and_role_talk)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_world_open(&world, world.dir, "node2", "peer.souk", NULL);
    EXPECT_OK(tls_ask(&world, message, sizeof message));
    tls_world_close(&world);
}

TEST(rpc_tls, a_caller_without_a_certificate_gets_no_connection)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_world_open(&world, NULL, NULL, NULL, NULL);
    EXPECT_STATUS(tls_ask(&world, message, sizeof message), STATUS_UNREACHABLE);
    tls_world_close(&world);
}

TEST(rpc_tls, a_caller_of_another_authority_gets_no_connection)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_world_open(&world, world.foreign, "node1", "peer.souk", NULL);
    EXPECT_STATUS(tls_ask(&world, message, sizeof message), STATUS_UNREACHABLE);
    tls_world_close(&world);
}

TEST(rpc_tls, a_server_of_another_role_is_not_talked_to)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_world_open(&world, world.dir, "shop", "storefront.souk", "storefront.souk");
    EXPECT_STATUS(tls_ask(&world, message, sizeof message), STATUS_UNREACHABLE);
    tls_world_close(&world);
}

TEST(rpc_tls, a_caller_of_another_role_is_refused_and_told_why)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_world_open(&world, world.dir, "shop", "storefront.souk", "peer.souk");
    EXPECT_STATUS(tls_ask(&world, message, sizeof message), STATUS_PERMISSION_DENIED);
    EXPECT_STRING(message, "the caller's certificate is for another role");
    tls_world_close(&world);
}

/* The caller's file is replaced by one that the server refuses: once it is read again, new
 * connections are made with it. Read between the replacing of the key and that of the
 * certificate, the pair opens nothing until the next time. */
TEST(rpc_tls, a_certificate_is_renewed_by_replacing_its_file)
{
    struct tls_world world;
    char message[256];
    enum status status = STATUS_OK;
    tls_world_init(&world);
    tls_world_open(&world, world.dir, "node2", "peer.souk", "peer.souk");
    EXPECT_OK(tls_ask(&world, message, sizeof message));
    tls_sign(world.dir, "node2", "storefront.souk", 10);
    for (int i = 0; i < 20000 && (status == STATUS_OK || status == STATUS_UNREACHABLE);
         i++) {
        rpc_channel_close(world.echo.channel);
        world.echo.channel = rpc_channel_open(world.echo.client, world.echo.target,
                                              &world.echo.channel_options);
        status = tls_ask(&world, message, sizeof message);
    }
    EXPECT_STATUS(status, STATUS_PERMISSION_DENIED);
    tls_world_close(&world);
}

/* As on the web: the server's certificate is for its address; the client has one, or none. */
static void tls_web_open(struct tls_world *world, bool server_asks,
                         const char *client_name)
{
    char paths[5][160];
    struct problem problem;
    struct rpc_tls_options server = {.certificate = paths[1], .key = paths[2]};
    struct rpc_tls_options client = {.authority = paths[0]};
    snprintf(paths[0], sizeof paths[0], "%s/authority.pem", world->dir);
    snprintf(paths[1], sizeof paths[1], "%s/web.pem", world->dir);
    snprintf(paths[2], sizeof paths[2], "%s/web.key", world->dir);
    server.authority = server_asks ? paths[0] : NULL;
    if (client_name != NULL) {
        snprintf(paths[3], sizeof paths[3], "%s/%s.pem", world->dir, client_name);
        snprintf(paths[4], sizeof paths[4], "%s/%s.key", world->dir, client_name);
        client.certificate = paths[3];
        client.key = paths[4];
    }
    EXPECT_OK(rpc_tls_new(&server, &world->server, &problem));
    EXPECT_OK(rpc_tls_new(&client, &world->client, &problem));
    world->echo.server_options.tls = world->server;
    world->echo.channel_options.tls = world->client;
    echo_world_open(&world->echo);
}

static void tls_web_sign(const struct tls_world *world, const char *hosts)
{
    struct authority_issue issue = {.dir = world->dir,
                                    .name = "web",
                                    .hosts = hosts,
                                    .valid_from_s = time(NULL) - 3600,
                                    .valid_until_s = time(NULL) + 3600};
    EXPECT(authority_sign(&issue));
}

TEST(rpc_tls, a_server_is_known_by_its_address_and_a_client_needs_no_certificate)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_web_sign(&world, "shop.example,127.0.0.1");
    tls_web_open(&world, false, NULL);
    EXPECT_OK(tls_ask(&world, message, sizeof message));
    tls_world_close(&world);
}

TEST(rpc_tls, a_certificate_for_another_host_is_not_believed)
{
    struct tls_world world;
    char message[256];
    tls_world_init(&world);
    tls_web_sign(&world, "shop.example,10.0.0.1");
    tls_web_open(&world, false, NULL);
    EXPECT_STATUS(tls_ask(&world, message, sizeof message), STATUS_UNREACHABLE);
    tls_world_close(&world);
}

TEST(rpc_tls, a_server_that_asks_for_certificates_serves_who_shows_one)
{
    for (int shown = 0; shown < 2; shown++) {
        struct tls_world world;
        char message[256];
        tls_world_init(&world);
        tls_web_sign(&world, "127.0.0.1");
        tls_web_open(&world, true, shown ? "shop" : NULL);
        EXPECT_STATUS(tls_ask(&world, message, sizeof message),
                      shown ? STATUS_OK : STATUS_UNREACHABLE);
        tls_world_close(&world);
    }
}

TEST(rpc_tls, files_that_could_not_work_are_named_at_the_start)
{
    struct tls_world world;
    struct rpc_tls *tls = NULL;
    struct problem problem;
    char path[160];
    tls_world_init(&world);
    EXPECT_STATUS(tls_open(world.dir, "nobody", "peer.souk", NULL, &tls, &problem),
                  STATUS_NOT_FOUND);
    EXPECT(strstr(problem.message, "nobody.pem cannot be read") != NULL);
    EXPECT_STATUS(tls_open(world.dir, "old", "peer.souk", NULL, &tls, &problem),
                  STATUS_INVALID);
    EXPECT(strstr(problem.message, "expired") != NULL);
    EXPECT_STATUS(tls_open(world.dir, "shop", "peer.souk", NULL, &tls, &problem),
                  STATUS_INVALID);
    EXPECT(strstr(problem.message, "lacks the DNS name peer.souk") != NULL);
    snprintf(path, sizeof path, "%s/node2.key", world.dir);
    FILE *file = fopen(path, "w");
    EXPECT(file != NULL);
    fputs("no key\n", file);
    fclose(file);
    EXPECT_STATUS(tls_open(world.dir, "node2", "peer.souk", NULL, &tls, &problem),
                  STATUS_INVALID);
    EXPECT(strstr(problem.message, "holds no private key") != NULL);
    EXPECT(tls == NULL);
    tls_world_close(&world);
}
