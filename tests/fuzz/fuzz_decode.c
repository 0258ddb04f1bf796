/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever the single-pass decoder accepts, protobuf-c decodes to the same message. */
#include "shard/base/assert.h"
#include "tests/unit/decode/decode_oracle.h"
#include "tests/unit/json/sample.pb-c.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    ASSERT(decode_compare(&json__test__sample__descriptor, slice_of(data, size)) !=
           DECODE_DIFFERS);
    return 0;
}
