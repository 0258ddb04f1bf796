/* SPDX-License-Identifier: Apache-2.0 */
/* The CA's certificate revocation list (RFC 5280, section 5). */
#include <errno.h>
#include <fcntl.h>
#include <openssl/pem.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/authority_private.h"
#include "shard/base/assert.h"

/* Sets issue->serial from the named certificate, which this CA must have signed. */
static bool revoke_find(struct authority_issue *issue, const struct authority *by)
{
    if (!authority_paths(issue, issue->name)) {
        return false;
    }
    FILE *file = fopen(issue->certificate, "re");
    if (file == NULL) {
        return authority_fail(issue, "%.300s cannot be read: %s; revoke it with --serial",
                              issue->certificate, strerror(errno));
    }
    X509 *certificate = PEM_read_X509(file, NULL, NULL, NULL);
    (void)fclose(file);
    bool ours = certificate != NULL && X509_verify(certificate, by->key) == 1 &&
                X509_cmp(certificate, by->certificate) != 0;
    if (ours) {
        authority_note_serial(issue, X509_get0_serialNumber(certificate));
    }
    X509_free(certificate);
    return ours ||
           authority_fail(issue, "%.300s is not a certificate that this CA issued",
                          issue->certificate);
}

/* The existing list, or a new one. A damaged list is never replaced: that would restore
 * every certificate on it. */
static X509_CRL *revoke_read(struct authority_issue *issue)
{
    FILE *file = fopen(issue->certificate, "re");
    if (file == NULL && errno == ENOENT) {
        return X509_CRL_new();
    }
    X509_CRL *list = file != NULL ? PEM_read_X509_CRL(file, NULL, NULL, NULL) : NULL;
    if (file != NULL) {
        (void)fclose(file);
    }
    if (list == NULL) {
        authority_fail(issue,
                       "%.300s is not a readable revocation list; restore it from a node",
                       issue->certificate);
    }
    return list;
}

static void revoke_add(X509_CRL *list, const char *hex, ASN1_TIME *now)
{
    BIGNUM *number = NULL;
    X509_REVOKED *entry = NULL;
    ASSERT(BN_hex2bn(&number, hex) > 0);
    ASN1_INTEGER *serial = BN_to_ASN1_INTEGER(number, NULL);
    ASSERT(serial != NULL);
    if (X509_CRL_get0_by_serial(list, &entry, serial) == 0) {
        entry = X509_REVOKED_new();
        ASSERT(entry != NULL && X509_REVOKED_set_serialNumber(entry, serial) == 1 &&
               X509_REVOKED_set_revocationDate(entry, now) == 1 &&
               X509_CRL_add0_revoked(list, entry) == 1);
    }
    ASN1_INTEGER_free(serial);
    BN_free(number);
}

static int revoke_put(FILE *file, const void *list)
{
    return PEM_write_X509_CRL(file, list);
}

static bool revoke_update(struct authority_issue *issue, const struct authority *by)
{
    X509_CRL *list =
        authority_paths(issue, AUTHORITY_LIST_NAME) ? revoke_read(issue) : NULL;
    if (list == NULL) {
        return false;
    }
    ASN1_TIME *now = ASN1_TIME_set(NULL, time(NULL));
    if (issue->serial[0] != '\0') {
        revoke_add(list, issue->serial, now);
    }
    bool made =
        X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1 &&
        X509_CRL_set_issuer_name(list, X509_get_subject_name(by->certificate)) == 1 &&
        X509_CRL_set1_lastUpdate(list, now) == 1 &&
        X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(by->certificate)) == 1 &&
        X509_CRL_sort(list) == 1 && X509_CRL_sign(list, by->key, EVP_sha256()) > 0;
    bool kept =
        made ? authority_write(issue, issue->certificate, 0644, revoke_put, list) &&
                   authority_place(issue, issue->certificate)
             : authority_fail(issue, "OpenSSL could not sign the revocation list");
    ASN1_TIME_free(now);
    X509_CRL_free(list);
    return kept;
}

bool authority_revoke(struct authority_issue *issue)
{
    struct authority authority;
    if (!authority_load(issue, &authority)) {
        return false;
    }
    /* Concurrent revocations must not overwrite each other. */
    int lock = open(issue->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool kept =
        (lock >= 0 && flock(lock, LOCK_EX) == 0) ||
        authority_fail(issue, "%.300s cannot be locked: %s", issue->dir, strerror(errno));
    kept = kept && (issue->name == NULL || revoke_find(issue, &authority)) &&
           revoke_update(issue, &authority);
    if (lock >= 0) {
        close(lock);
    }
    authority_close(&authority);
    return kept;
}
