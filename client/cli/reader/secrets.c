/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/secrets.h"

#include <ctype.h>

#include "client/cli/reader/schema.h"
#include "shard/base/identifier.h"

/* These may stand anywhere in a name that is reduced to its ASCII letters. */
static const char *const secrets_parts[] = {
    "password",       "passwd",           "passphrase",     "passcode",
    "passhash",       "passwort",         "kennwort",       "motdepasse",
    "contrasea",      "contrasena",       "wachtwoord",     "userpass",
    "apikey",         "accesskey",        "activationkey",  "authkey",
    "privatekey",     "resetkey",         "secretkey",      "securekey",
    "sessionkey",     "sessiontoken",     "accesstoken",    "refreshtoken",
    "authtoken",      "resettoken",       "resetcode",      "recoverycode",
    "backupcode",     "verificationcode", "activationcode", "securitystamp",
    "securityanswer", "secretanswer",     "cardnumber",     "ccnumber",
    "credential"};
/* These count as the last word alone: "rp_token" is a secret, and "token_balance" is none. */
static const char secrets_last_words[] =
    "token|secret|salt|hash|digest|pwd|pw|otp|totp|jwt|cvv|cvc|iban|senha|haslo";
static const char secrets_whole_names[] = "pass|confirmation|session_id";
static const char *const secrets_foreign_names[] = {"hasło", "lösenord", "пароль"};

bool secrets_name(struct slice name)
{
    char letters[IDENTIFIER_BYTES_MAX + 1];
    size_t size = 0, last = 0;
    for (size_t i = 0; i < name.size && size < IDENTIFIER_BYTES_MAX; i++) {
        uint8_t byte = name.data[i], before = i > 0 ? name.data[i - 1] : ' ';
        if (byte < 0x80 && isalpha(byte)) {
            bool begins = !isalpha(before) || (isupper(byte) && islower(before));
            last = begins ? size : last;
            letters[size++] = (char)tolower(byte);
        }
    }
    letters[size] = '\0';
    for (size_t i = 0; i < sizeof secrets_parts / sizeof secrets_parts[0]; i++) {
        if (strstr(letters, secrets_parts[i]) != NULL) {
            return true;
        }
    }
    for (size_t i = 0; i < sizeof secrets_foreign_names / sizeof secrets_foreign_names[0];
         i++) {
        if (schema_same_name(name, secrets_foreign_names[i])) {
            return true;
        }
    }
    return schema_listed(secrets_last_words, letters + last) ||
           schema_listed(secrets_whole_names, letters);
}

/* Whether a member's name is a secret's, or its value is, as in {"key": "token", "value": 1}. */
static bool secrets_member(struct slice name, const char *value)
{
    value += strspn(value, " ");
    return secrets_name(name) ||
           (value[0] == '"' &&
            (schema_same_name(name, "key") || schema_same_name(name, "meta_key") ||
             schema_same_name(name, "attribute_code")) &&
            secrets_name(slice_of(value + 1, strcspn(value + 1, "\""))));
}

bool secrets_value(const char *text)
{
    static const char *const prefixes[] = {
        "$2a$", "$2b$", "$2y$", "$argon2", "$scrypt$", "$pbkdf2", "pbkdf2_", "$wp$",
        "$P$",  "$H$",  "$S$",  "$1$",     "$5$",      "$6$",     "{SSHA",   "eyJhbGci"};
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        if (text[0] == prefixes[i][0] &&
            strncmp(text, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    const char *open = text[0] == '{' || text[0] == '[' ? strchr(text, '"') : NULL;
    for (const char *close; open != NULL && (close = strchr(open + 1, '"')) != NULL;
         open = close) {
        const char *after = close + 1 + strspn(close + 1, " ");
        if (*after == ':' &&
            secrets_member(slice_of(open + 1, (size_t)(close - open) - 1), after + 1)) {
            return true;
        }
    }
    return false;
}
