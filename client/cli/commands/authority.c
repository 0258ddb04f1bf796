/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/authority.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/authority_private.h"

bool authority_fail(struct authority_issue *issue, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(issue->why, sizeof issue->why, format, arguments);
    va_end(arguments);
    ERR_clear_error();
    return false;
}

/* --- Certificates ---------------------------------------------------------------------- */

static bool authority_extend(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    bool added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return added;
}

static bool authority_number(X509 *certificate)
{
    uint8_t random[16];
    BIGNUM *number = NULL;
    if (RAND_bytes(random, sizeof random) != 1) {
        return false;
    }
    random[0] &= 0x7f; /* positive */
    random[0] |= 0x40;
    number = BN_bin2bn(random, sizeof random, NULL);
    bool set = number != NULL &&
               BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return set;
}

void authority_note_serial(struct authority_issue *issue, const ASN1_INTEGER *serial)
{
    BIGNUM *number = ASN1_INTEGER_to_BN(serial, NULL);
    char *text = number != NULL ? BN_bn2hex(number) : NULL;
    snprintf(issue->serial, sizeof issue->serial, "%s", text != NULL ? text : "");
    OPENSSL_free(text);
    BN_free(number);
}

static bool authority_times(X509 *certificate, const struct authority_issue *issue)
{
    return ASN1_TIME_set(X509_getm_notBefore(certificate), (time_t)issue->valid_from_s) !=
               NULL &&
           ASN1_TIME_set(X509_getm_notAfter(certificate), (time_t)issue->valid_until_s) !=
               NULL;
}

static bool authority_subject(X509 *certificate, const char *name)
{
    X509_NAME *subject = X509_get_subject_name(certificate);
    return X509_NAME_add_entry_by_txt(subject, "O", MBSTRING_ASC,
                                      (const unsigned char *)"Souk", -1, -1, 0) == 1 &&
           X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                                      (const unsigned char *)name, -1, -1, 0) == 1;
}

static bool authority_is_host(const char *host, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!isalnum((unsigned char)host[i]) && strchr(".-*", host[i]) == NULL) {
            return false;
        }
    }
    return size > 0;
}

/* "DNS:peer.souk,DNS:shop.example,IP:10.0.0.1"; empty: there are none. */
static bool authority_names(const struct authority_issue *issue, char *out, size_t size)
{
    unsigned char address[sizeof(struct in6_addr)];
    const char *host = issue->hosts != NULL ? issue->hosts : "";
    size_t used = (size_t)snprintf(out, size, "%s%s", issue->role != NULL ? "DNS:" : "",
                                   issue->role != NULL ? issue->role : "");
    while (*host != '\0') {
        char one[256];
        size_t length = strcspn(host, ",");
        if (length >= sizeof one) {
            return false;
        }
        snprintf(one, sizeof one, "%.*s", (int)length, host);
        bool is_address = inet_pton(AF_INET, one, address) == 1 ||
                          inet_pton(AF_INET6, one, address) == 1;
        if (!is_address && !authority_is_host(host, length)) {
            return false;
        }
        used += (size_t)snprintf(out + used, size - used, "%s%s:%s", used > 0 ? "," : "",
                                 is_address ? "IP" : "DNS", one);
        if (used >= size) {
            return false;
        }
        host += length + (host[length] == ',');
    }
    if (issue->uris != NULL) {
        used += (size_t)snprintf(out + used, size - used, "%s%s", used > 0 ? "," : "",
                                 issue->uris);
    }
    return used < size;
}

/* Commands on a node's own machine call 127.0.0.1 by default. Names that do not fit are left out. */
static void authority_add_loopback(char *names, size_t size)
{
    static const char *const loopback[] = {",DNS:localhost", ",IP:127.0.0.1"};
    for (size_t i = 0; i < sizeof loopback / sizeof loopback[0]; i++) {
        size_t used = strlen(names), length = strlen(loopback[i]);
        const char *found = strstr(names, loopback[i]);
        bool listed = found != NULL && (found[length] == ',' || found[length] == '\0');
        if (!listed && used + length < size) {
            memcpy(names + used, loopback[i], length + 1);
        }
    }
}

static bool authority_describe_leaf(X509 *certificate, X509 *issuer, const char *names)
{
    return authority_extend(certificate, issuer, NID_basic_constraints,
                            "critical,CA:FALSE") &&
           authority_extend(certificate, issuer, NID_key_usage,
                            "critical,digitalSignature") &&
           authority_extend(certificate, issuer, NID_ext_key_usage,
                            "serverAuth,clientAuth") &&
           authority_extend(certificate, issuer, NID_authority_key_identifier,
                            "keyid:always") &&
           (names[0] == '\0' ||
            authority_extend(certificate, issuer, NID_subject_alt_name, names));
}

static bool authority_describe_root(X509 *certificate)
{
    return authority_extend(certificate, certificate, NID_basic_constraints,
                            "critical,CA:TRUE,pathlen:0") &&
           authority_extend(certificate, certificate, NID_key_usage,
                            "critical,keyCertSign,cRLSign");
}

/* `by` NULL: signs itself. */
static bool authority_make(struct authority_issue *issue, const struct authority *by,
                           struct authority *out_made)
{
    X509 *certificate = X509_new();
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *issuer = by != NULL ? by->certificate : certificate;
    char names[AUTHORITY_HOSTS_BYTES_MAX];
    if (!authority_names(issue, names, sizeof names)) {
        X509_free(certificate);
        EVP_PKEY_free(key);
        return authority_fail(issue,
                              "'%.300s' is not a list of host names and IP addresses; "
                              "leave out ports and brackets",
                              issue->hosts != NULL ? issue->hosts : "");
    }
    if (issue->loopback) {
        authority_add_loopback(names, sizeof names);
    }
    bool made =
        certificate != NULL && key != NULL && X509_set_version(certificate, 2) &&
        authority_number(certificate) && authority_times(certificate, issue) &&
        authority_subject(certificate, issue->name) &&
        X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
        X509_set_pubkey(certificate, key) &&
        authority_extend(certificate, issuer, NID_subject_key_identifier, "hash") &&
        (by != NULL ? authority_describe_leaf(certificate, issuer, names)
                    : authority_describe_root(certificate)) &&
        X509_sign(certificate, by != NULL ? by->key : key, EVP_sha256()) > 0;
    if (!made) {
        X509_free(certificate);
        EVP_PKEY_free(key);
        return authority_fail(issue, "OpenSSL made no certificate: %s",
                              ERR_reason_error_string(ERR_peek_last_error()));
    }
    authority_note_serial(issue, X509_get0_serialNumber(certificate));
    *out_made = (struct authority){certificate, key};
    return true;
}

void authority_close(struct authority *authority)
{
    X509_free(authority->certificate);
    EVP_PKEY_free(authority->key);
}

/* --- Files ----------------------------------------------------------------------------- */

bool authority_paths(struct authority_issue *issue, const char *name)
{
    int certificate = snprintf(issue->certificate, sizeof issue->certificate, "%s/%s.pem",
                               issue->dir, name);
    int key = snprintf(issue->key, sizeof issue->key, "%s/%s.key", issue->dir, name);
    return (certificate >= 0 && (size_t)certificate < sizeof issue->certificate &&
            key >= 0 && (size_t)key < sizeof issue->key) ||
           authority_fail(issue, "the folder's name is too long");
}

/* A node that runs as another user must be able to read the replacement of a file that it could
 * read. Only root may give a file away, so this is a best effort. */
static void authority_inherit_access(int fd, const char *path, mode_t mode)
{
    struct stat old, made;
    if (stat(path, &old) == 0 && fstat(fd, &made) == 0 &&
        (fchown(fd, old.st_uid, old.st_gid) == 0 ||
         fchown(fd, (uid_t)-1, old.st_gid) == 0)) {
        (void)fchmod(fd, (made.st_mode & mode) | (old.st_mode & (mode | S_IRGRP)));
    }
}

/* Written beside; authority_keep moves it into place. */
bool authority_write(struct authority_issue *issue, const char *path, mode_t mode,
                     int (*put)(FILE *file, const void *what), const void *what)
{
    char part[AUTHORITY_PATH_BYTES + 8];
    snprintf(part, sizeof part, "%s.part", path);
    (void)unlink(part);
    int fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (file == NULL) {
        int reason = errno;
        if (fd >= 0) {
            close(fd);
        }
        return authority_fail(issue, "%.300s cannot be written: %s", part,
                              strerror(reason));
    }
    authority_inherit_access(fd, path, mode);
    bool kept = put(file, what) == 1 && fflush(file) == 0 && fsync(fd) == 0;
    kept = fclose(file) == 0 && kept;
    if (!kept) {
        int reason = errno;
        (void)unlink(part);
        return authority_fail(issue, "%.300s cannot be written: %s", path,
                              strerror(reason));
    }
    return true;
}

bool authority_place(struct authority_issue *issue, const char *path)
{
    char part[AUTHORITY_PATH_BYTES + 8];
    snprintf(part, sizeof part, "%s.part", path);
    return rename(part, path) == 0 ||
           authority_fail(issue, "%.300s cannot be written: %s", path, strerror(errno));
}

static int authority_put_key(FILE *file, const void *key)
{
    return PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL);
}

static int authority_put_certificate(FILE *file, const void *certificate)
{
    return PEM_write_X509(file, certificate);
}

/* Both are whole on the disk before either takes the place of an old one: a node that reads
 * them again must not find the key of another certificate because the disk was full. */
static bool authority_keep(struct authority_issue *issue, const struct authority *made)
{
    if (!issue->replace &&
        (access(issue->certificate, F_OK) == 0 || access(issue->key, F_OK) == 0)) {
        return authority_fail(issue, "%.300s is there already", issue->certificate);
    }
    return authority_write(issue, issue->key, 0600, authority_put_key, made->key) &&
           authority_write(issue, issue->certificate, 0644, authority_put_certificate,
                           made->certificate) &&
           authority_place(issue, issue->key) &&
           authority_place(issue, issue->certificate);
}

bool authority_load(struct authority_issue *issue, struct authority *out_authority)
{
    static char no_password[] = "";
    *out_authority = (struct authority){0};
    if (!authority_paths(issue, AUTHORITY_FILE_NAME)) {
        return false;
    }
    FILE *certificate = fopen(issue->certificate, "re");
    FILE *key = fopen(issue->key, "re");
    bool denied = key == NULL && errno == EACCES;
    if (certificate != NULL && key != NULL) {
        out_authority->certificate = PEM_read_X509(certificate, NULL, NULL, NULL);
        out_authority->key = PEM_read_PrivateKey(key, NULL, NULL, no_password);
    }
    if (certificate != NULL) {
        fclose(certificate);
    }
    if (key != NULL) {
        fclose(key);
    }
    if (out_authority->certificate == NULL || out_authority->key == NULL) {
        authority_close(out_authority);
        return denied
                   ? authority_fail(issue,
                                    "%.300s cannot be read: %s; run this as its owner",
                                    issue->key, strerror(EACCES))
                   : authority_fail(issue,
                                    "%.300s has no authority.pem with its authority.key; "
                                    "run this on the machine that has the CA",
                                    issue->dir);
    }
    return true;
}

bool authority_create(struct authority_issue *issue)
{
    struct authority made;
    if (mkdir(issue->dir, 0700) != 0 && errno != EEXIST) {
        return authority_fail(issue, "%.300s cannot be made: %s", issue->dir,
                              strerror(errno));
    }
    if (!authority_paths(issue, AUTHORITY_FILE_NAME) ||
        !authority_make(issue, NULL, &made)) {
        return false;
    }
    bool kept = authority_keep(issue, &made);
    authority_close(&made);
    return kept;
}

/* A certificate stops working when its CA expires, so it must not claim a later date. */
static bool authority_limit(struct authority_issue *issue, const struct authority *by)
{
    struct tm end;
    if (ASN1_TIME_to_tm(X509_get0_notAfter(by->certificate), &end) != 1 ||
        X509_cmp_current_time(X509_get0_notAfter(by->certificate)) <= 0) {
        return authority_fail(issue,
                              "the CA in %.300s has expired; create a new one with souk "
                              "cert authority",
                              issue->dir);
    }
    int64_t end_s = timegm(&end);
    issue->valid_until_s = end_s < issue->valid_until_s ? end_s : issue->valid_until_s;
    return true;
}

/* Copying another machine's authority.pem leaves this machine's key beside it. */
static bool authority_check_key(struct authority_issue *issue, const struct authority *by)
{
    return X509_check_private_key(by->certificate, by->key) == 1 ||
           authority_fail(issue,
                          "%.300s is not the key of the authority.pem beside it; run "
                          "this on the machine that has the CA",
                          issue->key);
}

bool authority_sign(struct authority_issue *issue)
{
    struct authority authority, made;
    if (strcmp(issue->name, AUTHORITY_FILE_NAME) == 0) {
        return authority_fail(issue,
                              "authority is the name of the authority's own files");
    }
    if (strcmp(issue->name, AUTHORITY_LIST_NAME) == 0) {
        return authority_fail(issue, "revoked is the name of the revocation list");
    }
    if (!authority_load(issue, &authority)) {
        return false;
    }
    bool kept =
        authority_check_key(issue, &authority) && authority_limit(issue, &authority) &&
        authority_paths(issue, issue->name) && authority_make(issue, &authority, &made);
    if (kept) {
        kept = authority_keep(issue, &made);
        authority_close(&made);
    }
    authority_close(&authority);
    return kept;
}
