/* SPDX-License-Identifier: Apache-2.0 */
/* A manifest file is read whole, or refused with a cause. */
#include <stdint.h>

#include "client/cli/manifest/manifest.h"
#include "shard/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct manifest_file file;
    FILE *in = fmemopen(NULL, size + 1, "w+");
    ASSERT(in != NULL);
    size_t written = fwrite(data, 1, size, in);
    int rewound = fseek(in, 0, SEEK_SET);
    ASSERT(written == size && rewound == 0);
    if (manifest_read(in, "fuzz", &file)) {
        ASSERT(file.count > 0 && json_is_object(file.manifests[0].spec));
        ASSERT(manifest_locate(&file.manifests[0], "spec.nodes[1].name").line > 0);
        ASSERT(manifest_locate_within(&file.manifests[0], "kind", size % 16).line > 0);
    } else {
        ASSERT(file.error[0] != '\0');
    }
    manifest_close(&file);
    (void)fclose(in);
    return 0;
}
