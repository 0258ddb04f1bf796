/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/token.h"

#include <semaphore.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct token_signer {
    struct keyring *keyring;
    struct runtime *runtime;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    struct runtime_watcher watcher;
    sem_t started;
    _Atomic(bool) stopped;
};

static void signer_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct token_signer *signer = CONTAINER_OF(watcher, struct token_signer, watcher);
    const struct replica *replica =
        host_replica(runtime_host(signer->runtime, signer->loop), DIRECTORY_SHARD_ID);
    const struct token_keys *keys = replica != NULL ? token_keys_of(replica) : NULL;
    (void)now;
    if (keys != NULL) {
        keyring_update(signer->keyring, keys);
    }
}

static void signer_watch(struct runtime_task *task, struct moment now)
{
    struct token_signer *signer = CONTAINER_OF(task, struct token_signer, start);
    runtime_watch(signer->runtime, signer->loop, &signer->watcher);
    signer_moved(&signer->watcher, now);
    sem_post(&signer->started);
}

static void signer_unwatch(struct runtime_task *task, struct moment now)
{
    (void)now;
    runtime_unwatch(&CONTAINER_OF(task, struct token_signer, stop)->watcher);
}

struct token_signer *token_signer_start(struct runtime *runtime,
                                        const struct secret *first)
{
    struct token_signer *signer = memory_zalloc(sizeof *signer);
    bool hosted = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &signer->loop);
    ASSERT(hosted);
    signer->keyring = keyring_new(first);
    signer->runtime = runtime;
    signer->start.run = signer_watch;
    signer->stop.run = signer_unwatch;
    signer->watcher.shard_id = DIRECTORY_SHARD_ID;
    signer->watcher.moved = signer_moved;
    sem_init(&signer->started, 0, 0);
    runtime_post(runtime, signer->loop, &signer->start);
    while (sem_wait(&signer->started) != 0) {
    }
    return signer;
}

void token_signer_stop(struct token_signer *signer)
{
    if (!atomic_exchange(&signer->stopped, true)) {
        runtime_post(signer->runtime, signer->loop, &signer->stop);
    }
}

void token_signer_free(struct token_signer *signer)
{
    sem_destroy(&signer->started);
    keyring_free(signer->keyring);
    free(signer);
}

bool token_has_secret(const struct service *service)
{
    return keyring_signs(service->signer->keyring);
}

struct slice token_sign(const struct service *service, enum token_kind kind,
                        struct slice body, struct arena *arena)
{
    return keyring_sign(service->signer->keyring, kind, body, arena);
}

char *token_sign_text(const struct service *service, enum token_kind kind,
                      const char *body, struct arena *arena)
{
    static char none[] = "";
    if (body == NULL || body[0] == '\0') {
        return body != NULL ? none : NULL;
    }
    return (char *)(uintptr_t)token_sign(service, kind, slice_from_string(body), arena)
        .data;
}

static enum status token_refuse(enum token_kind kind, enum status status,
                                struct problem *problem)
{
    const char *field = "page_token", *remedy = "start again without one";
    if (kind == TOKEN_QUOTE) {
        field = "quote_token";
        remedy = "pass the token of QuotePrices unchanged";
    } else if (kind == TOKEN_RESUME) {
        field = "resume_token";
        remedy = "leave it empty to begin with a snapshot";
    } else if (kind == TOKEN_SESSION) {
        field = "read.session_token";
        remedy = "leave it out to read the newest state";
    }
    return status == STATUS_BAD_TOKEN
               ? problem_set(problem, status, field,
                             "%s: not issued by this cluster, or altered; %s", field,
                             remedy)
               : problem_set(problem, status, field,
                             "%s: this node is not ready and may lack the token's key; "
                             "retry, or use another node",
                             field);
}

enum status token_open(const struct service *service, enum token_kind kind,
                       struct slice *token, bool *out_retired, struct problem *problem)
{
    enum token_verdict verdict =
        keyring_check(service->signer->keyring, kind, *token, token);
    if (verdict == TOKEN_UNKNOWN_KEY && !service->options.ready(service->options.user)) {
        return token_refuse(kind, STATUS_SHARD_MOVING, problem);
    }
    if (verdict == TOKEN_UNKNOWN_KEY || verdict == TOKEN_FORGED) {
        return token_refuse(kind, STATUS_BAD_TOKEN, problem);
    }
    if (out_retired != NULL) {
        *out_retired = verdict == TOKEN_RETIRED;
    }
    return STATUS_OK;
}

enum status token_open_text(const struct service *service, enum token_kind kind,
                            const char **token, struct arena *arena,
                            struct problem *problem)
{
    if (*token == NULL || (*token)[0] == '\0') {
        return STATUS_OK;
    }
    struct slice body = slice_from_string(*token);
    TRY(token_open(service, kind, &body, NULL, problem));
    char *text = arena_zalloc(arena, body.size + 1);
    if (text == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    *token = memcpy(text, body.data, body.size);
    return STATUS_OK;
}
