/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/code.h"

#include <utf8proc.h>

#include "shard/base/hash.h"

__extension__ typedef unsigned __int128 code_bits;

enum {
    BODY_CHARACTERS = 20,
    GROUP_CHARACTERS = 5,
    CHARACTER_BITS = 5,
    DAY_BITS = 15,
    FIRST_DAY = 18262, /* 1 January 2020 */
    DAY_MS = 24 * 60 * 60 * 1000,
};

static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

static char capital(uint8_t byte)
{
    return (char)(byte >= 'a' && byte <= 'z' ? byte - 'a' + 'A' : byte);
}

static bool is_alphanumeric(char c)
{
    return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool code_normalize(struct slice text, char out[static CODE_TEXT_BYTES])
{
    while (text.size > 0 && text.data[0] == ' ') {
        text = slice_of(text.data + 1, text.size - 1);
    }
    while (text.size > 0 && text.data[text.size - 1] == ' ') {
        text.size--;
    }
    bool valid = text.size >= CODE_SHARED_BYTES_MIN && text.size < CODE_TEXT_BYTES;
    for (size_t i = 0; valid && i < text.size; i++) {
        out[i] = capital(text.data[i]);
        out[i + 1] = '\0';
        valid = text.data[i] >= ' ' && text.data[i] != 0x7f;
    }
    for (size_t i = 0; valid && i < text.size; i++) {
        int32_t point;
        uint8_t upper[4];
        const utf8proc_ssize_t size =
            utf8proc_iterate(text.data + i, (utf8proc_ssize_t)(text.size - i), &point);
        if (size > 1 && utf8proc_encode_char(utf8proc_toupper(point), upper) == size) {
            memcpy(out + i, upper, (size_t)size);
        }
    }
    return valid;
}

bool code_shared_parse(struct slice text, char out[static CODE_TEXT_BYTES])
{
    bool valid = code_normalize(text, out);
    for (size_t i = 0; valid && out[i] != '\0'; i++) {
        valid = i < CODE_SHARED_BYTES_MAX &&
                (is_alphanumeric(out[i]) || out[i] == '-' || out[i] == '_');
    }
    return valid;
}

static uint64_t bits_take(code_bits *bits, unsigned count)
{
    uint64_t value = (uint64_t)*bits & ((UINT64_C(1) << count) - 1);
    *bits >>= count;
    return value;
}

bool code_parse(struct slice text, struct single_use_code *out)
{
    char plain[CODE_PREFIX_BYTES_MAX + BODY_CHARACTERS];
    size_t size = 0;
    code_bits bits = 0;
    for (size_t i = 0; i < text.size; i++) {
        char c = capital(text.data[i]);
        if (c == ' ' || c == '-') {
            continue;
        }
        if (size == sizeof plain || !is_alphanumeric(c)) {
            return false;
        }
        plain[size++] = c;
    }
    if (size < CODE_PREFIX_BYTES_MIN + BODY_CHARACTERS) {
        return false;
    }
    *out = (struct single_use_code){0};
    memcpy(out->prefix, plain, size - BODY_CHARACTERS);
    for (size_t i = size - BODY_CHARACTERS; i < size; i++) {
        const char *digit =
            strchr(alphabet, plain[i] == 'O'                      ? '0'
                             : plain[i] == 'I' || plain[i] == 'L' ? '1'
                                                                  : plain[i]);
        if (digit == NULL) {
            return false;
        }
        bits = bits << CHARACTER_BITS | (unsigned)(digit - alphabet);
    }
    out->signature = bits_take(&bits, CODE_SIGNATURE_BITS);
    out->serial = bits_take(&bits, CODE_SERIAL_BITS);
    out->day = (uint32_t)bits_take(&bits, DAY_BITS);
    out->tied = bits != 0;
    return true;
}

void code_format(const struct single_use_code *code, char out[static CODE_TEXT_BYTES])
{
    code_bits bits = (code_bits)code->tied << DAY_BITS | code->day;
    bits = (bits << CODE_SERIAL_BITS | code->serial) << CODE_SIGNATURE_BITS |
           code->signature;
    size_t size = strlen(code->prefix);
    memcpy(out, code->prefix, size);
    for (unsigned left = BODY_CHARACTERS; left > 0; left--) {
        if (left % GROUP_CHARACTERS == 0) {
            out[size++] = '-';
        }
        out[size++] = alphabet[(unsigned)(bits >> (left - 1) * CHARACTER_BITS) & 31];
    }
    out[size] = '\0';
}

int64_t code_day(int64_t expire_ms)
{
    int64_t day = (expire_ms + DAY_MS - 1) / DAY_MS - FIRST_DAY;
    return day > 0 ? day : 1;
}

int64_t code_expire_ms(uint32_t day)
{
    return day != 0 ? ((int64_t)day + FIRST_DAY) * DAY_MS : 0;
}

uint64_t code_id(const struct single_use_code *code, uint32_t customer)
{
    return (code->serial ^ (code->tied ? hash_mix((uint64_t)customer + 1) : 0)) |
           UINT64_C(1) << 63;
}
