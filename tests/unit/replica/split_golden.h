/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SOUK_TESTS_UNIT_REPLICA_SPLIT_GOLDEN_H
#define SOUK_TESTS_UNIT_REPLICA_SPLIT_GOLDEN_H

#include <stdio.h>
#include <stdlib.h>

#include "tests/lib/test.h"

/* With SOUK_GOLDEN set, a file that is missing is written. */
static inline void expect_golden(const char *name, struct slice bytes)
{
    uint8_t stored[1024];
    FILE *file = getenv("SOUK_GOLDEN") != NULL ? fopen(test_source(name), "wbx") : NULL;
    if (file != NULL) {
        EXPECT_EQ(fwrite(bytes.data, 1, bytes.size, file), bytes.size);
        EXPECT_EQ(fclose(file), 0);
    }
    file = fopen(test_source(name), "rb");
    EXPECT(file != NULL);
    size_t size = fread(stored, 1, sizeof stored, file);
    EXPECT_EQ(fclose(file), 0);
    EXPECT_SLICE(bytes, slice_of(stored, size));
}

#endif
