/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/build_info.h"

#include "shard/base/commit.h" /* made by each build */

const struct build_info *build_info(void)
{
    static const struct build_info info = {SOUK_VERSION, SOUK_COMMIT};
    return &info;
}
