/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/issuer.h"

#include <openssl/err.h>
#include <openssl/pem.h>

bool issuer_differs(const char *authority, const char *certificate)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    BIO *file = BIO_new_file(certificate, "r");
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    for (X509 *one;
         file != NULL && (one = PEM_read_bio_X509(file, NULL, NULL, NULL)) != NULL;) {
        if (sk_X509_push(chain, one) <= 0) {
            X509_free(one);
        }
    }
    bool differs =
        sk_X509_num(chain) > 0 && store != NULL && context != NULL &&
        X509_STORE_load_file(store, authority) == 1 &&
        X509_STORE_set_flags(store, X509_V_FLAG_NO_CHECK_TIME) == 1 &&
        X509_STORE_CTX_init(context, store, sk_X509_value(chain, 0), chain) == 1 &&
        X509_verify_cert(context) == 0;
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    BIO_free(file);
    sk_X509_pop_free(chain, X509_free);
    ERR_clear_error();
    return differs;
}
