/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/stream_kind.h"

void stream_pass_ids(const struct stream_kind *kind, void *stream,
                     const struct souk_update_id *update_ids, size_t count,
                     struct warnings *warnings)
{
    uint64_t any = 0;
    for (size_t i = 0; i < count; i++) {
        any |= update_ids[i].id;
    }
    if (any != 0 && kind->set_ids != NULL && !kind->set_ids(stream, update_ids)) {
        warnings_add(warnings, 0,
                     "a repeated record counts twice; finish the upgrade with souk "
                     "cluster finalize, then start this command again");
    }
}
