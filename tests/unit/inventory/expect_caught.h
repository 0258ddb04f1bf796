/* SPDX-License-Identifier: Apache-2.0 */
/* Shows that an invariant can fail. The test defines VIOLATION as the call that returns the broken rule. */
#ifndef SOUK_TESTS_UNIT_INVENTORY_EXPECT_CAUGHT_H
#define SOUK_TESTS_UNIT_INVENTORY_EXPECT_CAUGHT_H

#include <string.h>

#include "tests/lib/test.h"

/* Sets the field to the value, expects a broken rule whose text contains `rule`, and restores the field. */
#define EXPECT_CAUGHT(field, value, rule)                                                \
    do {                                                                                 \
        const __typeof__(field) before = (field);                                        \
        (field) = (value);                                                               \
        const char *broken = VIOLATION;                                                  \
        (field) = before;                                                                \
        EXPECT(broken != NULL && strstr(broken, rule) != NULL);                          \
        EXPECT(VIOLATION == NULL);                                                       \
    } while (0)

#endif
