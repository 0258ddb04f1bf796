/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/uuid.h"

static bool uuid_dash(unsigned digit)
{
    return digit == 8 || digit == 12 || digit == 16 || digit == 20;
}

void uuid_format(struct hash128 id, char out_text[UUID_TEXT_BYTES + 1])
{
    static const char digits[] = "0123456789abcdef";
    char *out = out_text;
    for (unsigned i = 0; i < 32; i++) {
        uint64_t half = i < 16 ? id.high : id.low;
        if (uuid_dash(i)) {
            *out++ = '-';
        }
        *out++ = digits[half >> (60 - i % 16 * 4) & 15];
    }
    *out = '\0';
}

static int uuid_digit(uint8_t byte)
{
    if (byte >= '0' && byte <= '9') {
        return byte - '0';
    }
    byte |= 0x20;
    return byte >= 'a' && byte <= 'f' ? byte - 'a' + 10 : -1;
}

bool uuid_parse(struct slice text, struct hash128 *out_id)
{
    uint64_t halves[2] = {0, 0};
    size_t at = 0;
    if (text.size != UUID_TEXT_BYTES) {
        return false;
    }
    for (unsigned i = 0; i < 32; i++) {
        int digit;
        if (uuid_dash(i) && text.data[at++] != '-') {
            return false;
        }
        digit = uuid_digit(text.data[at++]);
        if (digit < 0) {
            return false;
        }
        halves[i / 16] = halves[i / 16] << 4 | (unsigned)digit;
    }
    *out_id = (struct hash128){halves[0], halves[1]};
    return true;
}
