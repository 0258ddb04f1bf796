/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/credential.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

static X509 *credential_decode(struct slice bytes)
{
    if (bytes.size == 0 || bytes.size > INT_MAX) {
        return NULL;
    }
    BIO *pem = BIO_new_mem_buf(bytes.data, (int)bytes.size);
    X509 *certificate = pem != NULL ? PEM_read_bio_X509(pem, NULL, NULL, NULL) : NULL;
    BIO_free(pem);
    return certificate;
}

static void credential_read_names(struct credential *credential)
{
    const X509_NAME *subject = X509_get_subject_name(credential->certificate);
    int place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    unsigned char *name = NULL;
    if (place >= 0 &&
        ASN1_STRING_to_UTF8(
            &name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place))) >= 0) {
        (void)snprintf(credential->name, sizeof credential->name, "%s", name);
    }
    OPENSSL_free(name);
    BIGNUM *number =
        ASN1_INTEGER_to_BN(X509_get0_serialNumber(credential->certificate), NULL);
    char *hex = number != NULL ? BN_bn2hex(number) : NULL;
    (void)snprintf(credential->serial, sizeof credential->serial, "%s",
                   hex != NULL ? hex : "");
    OPENSSL_free(hex);
    BN_free(number);
}

static bool credential_strip(struct slice *uri, const char *prefix)
{
    size_t size = strlen(prefix);
    if (uri->size < size || strncasecmp((const char *)uri->data, prefix, size) != 0) {
        return false;
    }
    *uri = slice_of(uri->data + size, uri->size - size);
    return true;
}

/* False for a souk: URI that is not understood: it may be a restriction. */
static bool credential_read_uri(struct credential *credential, struct slice uri)
{
    if (credential_strip(&uri, ROLE_URI)) {
        bool first = credential->role == ROLE_NONE;
        credential->role = role_from_name(uri);
        return first;
    }
    if (credential_strip(&uri, ROLE_LOCATION_URI)) {
        bool valid = role_location_decode(uri, &credential->locations);
        buffer_append(&credential->locations, "", 1);
        return valid;
    }
    return !credential_strip(&uri, ROLE_SCHEME);
}

static bool credential_read_uris(struct credential *credential)
{
    int found = 0;
    GENERAL_NAMES *names =
        X509_get_ext_d2i(credential->certificate, NID_subject_alt_name, &found, NULL);
    bool valid = names != NULL || found == -1; /* -1: there is no such extension */
    for (int i = 0; valid && i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_URI) {
            const ASN1_STRING *uri = name->d.uniformResourceIdentifier;
            valid = credential_read_uri(
                credential,
                slice_of(ASN1_STRING_get0_data(uri), (size_t)ASN1_STRING_length(uri)));
        }
    }
    GENERAL_NAMES_free(names);
    return valid &&
           (credential->locations.size == 0 || credential->role == ROLE_WAREHOUSE);
}

void credential_init(struct credential *credential, struct slice bytes)
{
    struct tm end;
    *credential = (struct credential){.certificate = credential_decode(bytes)};
    buffer_init(&credential->locations);
    if (credential->certificate != NULL) {
        credential_read_names(credential);
    }
    if (credential->certificate != NULL && credential_read_uris(credential) &&
        ASN1_TIME_to_tm(X509_get0_notAfter(credential->certificate), &end) == 1) {
        credential->expires_s = timegm(&end);
    } else {
        credential->role = ROLE_INVALID;
        credential->expires_s = INT64_MAX;
    }
    ERR_clear_error();
}

void credential_init_key(struct credential *credential, const api_key *key)
{
    *credential = (struct credential){.role = api_key_role(key), .expires_s = INT64_MAX};
    (void)snprintf(credential->name, sizeof credential->name, "%s", key->name);
    (void)snprintf(credential->key_id, sizeof credential->key_id, "%s", key->key_id);
    for (size_t i = 0; i < key->n_location_ids; i++) {
        buffer_append(&credential->locations, key->location_ids[i],
                      strlen(key->location_ids[i]) + 1);
    }
}

void credential_close(struct credential *credential)
{
    X509_free(credential->certificate);
    buffer_close(&credential->locations);
}
