/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/base64.h"

#define LETTERS_AND_DIGITS                                                               \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

size_t base64_encode(struct slice bytes, enum base64_form form, char *out_text)
{
    const char *alphabet =
        form == BASE64_JSON ? LETTERS_AND_DIGITS "+/" : LETTERS_AND_DIGITS "-_";
    size_t length = 0;
    uint32_t bits = 0;
    unsigned bit_count = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        bits = bits << 8 | bytes.data[i];
        for (bit_count += 8; bit_count >= 6; bit_count -= 6) {
            out_text[length++] = alphabet[bits >> (bit_count - 6) & 63];
        }
    }
    if (bit_count > 0) {
        out_text[length++] = alphabet[bits << (6 - bit_count) & 63];
    }
    while (form == BASE64_JSON && length % 4 != 0) {
        out_text[length++] = '=';
    }
    return length;
}

/* Returns 1 + the digit's value, or 0. It has no branches: a backup is gigabytes of digits. */
static unsigned digit_rank(unsigned c, bool standard)
{
    return (c - 'A' < 26) * (c - 'A' + 1) + (c - 'a' < 26) * (c - 'a' + 27) +
           (c - '0' < 10) * (c - '0' + 53) +
           ((c == '-') | (standard & (c == '+'))) * 63U +
           ((c == '_') | (standard & (c == '/'))) * 64U;
}

bool base64_decode(struct slice text, enum base64_form form, uint8_t *out_bytes,
                   size_t *out_size)
{
    bool json = form == BASE64_JSON;
    size_t length = text.size, size = 0;
    uint32_t bits = 0;
    unsigned bit_count = 0;
    while (json && text.size % 4 == 0 && length > 0 && text.size - length < 2 &&
           text.data[length - 1] == '=') {
        length--;
    }
    for (size_t i = 0; i < length; i++) {
        unsigned rank = digit_rank(text.data[i], json);
        if (rank == 0) {
            return false;
        }
        bits = bits << 6 | (rank - 1);
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            out_bytes[size++] = (uint8_t)(bits >> bit_count);
        }
    }
    if (json ? length % 4 == 1 : (bits & ((1U << bit_count) - 1)) != 0) {
        return false;
    }
    *out_size = size;
    return true;
}
