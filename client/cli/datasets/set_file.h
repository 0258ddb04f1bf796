/* SPDX-License-Identifier: Apache-2.0 */
/* One pass over the file of a public data set. */
#ifndef SOUK_CLIENT_CLI_DATASETS_SET_FILE_H
#define SOUK_CLIENT_CLI_DATASETS_SET_FILE_H

#include "client/cli/datasets/set_reader.h"
#include "client/cli/formats/source.h"

/* `*format` becomes the detected format. `out_digest` is as in source_digest, and may be NULL. */
MUST_USE enum status import_file_read_set(const char *path, enum set_format *format,
                                          bool detect,
                                          const struct set_callbacks *callbacks,
                                          char *out_digest, struct problem *problem);

#endif
