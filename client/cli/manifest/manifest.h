/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Manifest files: one or more YAML documents, each with apiVersion, kind and spec. A document
 * becomes JSON for a request, and remembers where each field stands, so that an error from the
 * client library or the server can be reported by line and column.
 */
#ifndef SOUK_CLIENT_CLI_MANIFEST_H
#define SOUK_CLIENT_CLI_MANIFEST_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#define MANIFEST_API_VERSION "souk.dev/v1"

enum {
    MANIFEST_BYTES_MAX = 4 << 20,
    MANIFEST_DOCUMENTS_MAX = 64,
    MANIFEST_DEPTH_MAX = 16,
    MANIFEST_PATH_BYTES = 256,
};

struct manifest_position {
    size_t line; /* from 1 */
    size_t column;
};

struct manifest {
    const char *file_name;
    const char *kind; /* in `document` */
    json_t *spec; /* in `document`; scalars are strings, except true, false and null */
    json_t *document;
    json_t *positions;
    json_t *source; /* the text of the file */
};

struct manifest_file {
    struct manifest manifests[MANIFEST_DOCUMENTS_MAX];
    size_t count;
    struct manifest_position error_at; /* line 0: the file as a whole */
    char error[512];
};

/* Reads every document, or fills the error. Close the file in either case. */
bool manifest_read(FILE *in, const char *file_name, struct manifest_file *out_file);
void manifest_close(struct manifest_file *file);
/* Where a field such as "spec.nodes[2].zone" stands, or else its nearest parent. camelCase and
 * snake_case are the same. */
struct manifest_position manifest_locate(const struct manifest *manifest,
                                         const char *path);
/* Where a character of a field's text stands, counted from 1; the text's end is a position too.
 * As manifest_locate if the field is no text. */
struct manifest_position manifest_locate_within(const struct manifest *manifest,
                                                const char *path, size_t character);

#endif
