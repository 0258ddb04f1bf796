/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/role.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

const char *role_name(enum role role)
{
    static const char *const names[] = {[ROLE_NONE] = "none",
                                        [ROLE_STOREFRONT] = "storefront",
                                        [ROLE_WAREHOUSE] = "warehouse",
                                        [ROLE_ANALYST] = "analyst",
                                        [ROLE_SUPPORT] = "support",
                                        [ROLE_OPERATOR] = "operator",
                                        [ROLE_PUBLISHABLE] = "publishable",
                                        [ROLE_INVALID] = "invalid"};
    return names[role];
}

enum role role_from_name(struct slice name)
{
    enum role role = ROLE_STOREFRONT;
    while (role <= ROLE_OPERATOR &&
           !slice_equal(name, slice_from_string(role_name(role)))) {
        role++;
    }
    return role <= ROLE_OPERATOR ? role : ROLE_INVALID;
}

void role_location_encode(struct slice id, struct buffer *out)
{
    for (size_t i = 0; i < id.size; i++) {
        uint8_t byte = id.data[i];
        char escape[4];
        if (byte < 128 && (isalnum(byte) || byte == '-' || byte == '.' || byte == '_')) {
            buffer_append(out, &byte, 1);
        } else {
            (void)snprintf(escape, sizeof escape, "%%%02X", byte);
            buffer_append(out, escape, 3);
        }
    }
}

bool role_location_decode(struct slice text, struct buffer *out)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '%') {
            if (i + 2 >= text.size || !isxdigit(text.data[i + 1]) ||
                !isxdigit(text.data[i + 2])) {
                return false;
            }
            const char digits[] = {(char)text.data[i + 1], (char)text.data[i + 2], '\0'};
            byte = (uint8_t)strtoul(digits, NULL, 16);
            i += 2;
        }
        if (byte == 0) {
            return false;
        }
        buffer_append(out, &byte, 1);
    }
    return text.size > 0;
}
