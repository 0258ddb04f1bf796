/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/rebuild_message.h"

#include "proto/souk/internal/v1/allowance.pb-c.h"
#include "shard/replica/codec.h"

/* clang-format off */
CODEC_FRAMED(message, rebuild_status, RebuildStatus, struct customer_rebuild_status,
    (NUMBER, running) (NUMBER, stage) (NUMBER, percent) (NUMBER, evicted_stage) (NUMBER, actors))
/* clang-format on */

enum status rebuild_status_serve(const struct customer_shard *shard, struct arena *arena,
                                 struct slice *out_response)
{
    const struct customer_rebuild_status status = customer_rebuild_status(shard);
    return rebuild_status_to_bytes(&status, arena, out_response);
}
