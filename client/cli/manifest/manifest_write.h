/* SPDX-License-Identifier: Apache-2.0 */
/* JSON as the YAML of a manifest, and the durations that people write in one. */
#ifndef SOUK_CLIENT_CLI_MANIFEST_WRITE_H
#define SOUK_CLIENT_CLI_MANIFEST_WRITE_H

#include "client/cli/manifest/manifest.h"

/* Writes the members of an object in block style. Each line begins with `prefix`. */
void manifest_write(FILE *out, const char *prefix, json_t *object);
/* Whether a field holds a duration: it is named window or duration, or ends like that. */
bool manifest_is_duration(const char *key);

#endif
