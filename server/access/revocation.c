/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/revocation.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

enum {
    REVOCATION_LOOK_US = 1000000,
};

struct revocation {
    const char *path;
    STACK_OF(X509_CRL) * lists;
    struct stat seen; /* of the last attempt to load; zero if the file was missing */
    uint64_t version;
    int64_t next_look_us;
};

/* True if the file is not the one seen last. */
static bool revocation_look(struct revocation *revocation)
{
    struct stat now;
    const struct stat before = revocation->seen;
    if (stat(revocation->path, &now) != 0) {
        memset(&now, 0, sizeof now);
    }
    revocation->seen = now;
    return now.st_ino != before.st_ino || now.st_size != before.st_size ||
           now.st_ctim.tv_sec != before.st_ctim.tv_sec ||
           now.st_ctim.tv_nsec != before.st_ctim.tv_nsec;
}

static enum status revocation_load(struct revocation *revocation, struct problem *problem)
{
    FILE *file = fopen(revocation->path, "re");
    if (file == NULL) {
        revocation->seen.st_size +=
            revocation->seen.st_ino != 0; /* if it exists, retry */
        return problem_set(
            problem, STATUS_NOT_FOUND, "tls_client_crl", "%.150s cannot be read: %s; %s",
            revocation->path, strerror(errno),
            errno == EACCES
                ? "let the node's user read it, with chmod a+r"
                : "copy the CA's revoked.pem there; souk cert revoke DIR creates a list");
    }
    STACK_OF(X509_CRL) *lists = sk_X509_CRL_new_null();
    uint64_t count = 0;
    ERR_clear_error();
    for (X509_CRL *list; (list = PEM_read_X509_CRL(file, NULL, NULL, NULL)) != NULL;) {
        int entries = sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list));
        count += entries > 0 ? (uint64_t)entries : 0;
        ASSERT(sk_X509_CRL_push(lists, list) > 0);
    }
    bool whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    (void)fclose(file);
    if (!whole || sk_X509_CRL_num(lists) <= 0) {
        sk_X509_CRL_pop_free(lists, X509_CRL_free);
        return problem_set(problem, STATUS_INVALID, "tls_client_crl",
                           "%.150s is not a certificate revocation list in PEM",
                           revocation->path);
    }
    sk_X509_CRL_pop_free(revocation->lists, X509_CRL_free);
    revocation->lists = lists;
    revocation->version++;
    log_event(LOG_INFO, "revocation list loaded", LOG_STRING("file", revocation->path),
              LOG_U64("revoked", count));
    return STATUS_OK;
}

enum status revocation_open(const char *path, struct revocation **out_revocation,
                            struct problem *problem)
{
    struct revocation revocation = {.path = path};
    (void)revocation_look(&revocation);
    TRY(revocation_load(&revocation, problem));
    *out_revocation = memory_copy(&revocation, sizeof revocation);
    return STATUS_OK;
}

void revocation_close(struct revocation *revocation)
{
    if (revocation != NULL) {
        sk_X509_CRL_pop_free(revocation->lists, X509_CRL_free);
        free(revocation);
    }
}

uint64_t revocation_refresh(struct revocation *revocation, int64_t now_us)
{
    struct problem problem;
    if (now_us >= revocation->next_look_us) {
        revocation->next_look_us = now_us + REVOCATION_LOOK_US;
        if (revocation_look(revocation) &&
            revocation_load(revocation, &problem) != STATUS_OK) {
            log_event(LOG_ERROR, "keeping the previous revocation list",
                      LOG_STRING("why", problem.message));
        }
    }
    return revocation->version;
}

bool revocation_lists(const struct revocation *revocation,
                      const struct credential *credential)
{
    X509_REVOKED *entry = NULL;
    for (int i = 0;
         credential->certificate != NULL && i < sk_X509_CRL_num(revocation->lists); i++) {
        if (X509_CRL_get0_by_cert(sk_X509_CRL_value(revocation->lists, i), &entry,
                                  credential->certificate) == 1) {
            return true;
        }
    }
    return false;
}
