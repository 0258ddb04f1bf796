/* SPDX-License-Identifier: Apache-2.0 */
/* What `souk diff` and `souk apply` need of a kind of manifest. A new kind is one file here
 * and one row in commands/cmd_apply.c. */
#ifndef SOUK_CLIENT_CLI_MANIFEST_KIND_H
#define SOUK_CLIENT_CLI_MANIFEST_KIND_H

#include "client/cli/core/cli.h"
#include "client/cli/manifest/manifest.h"

/* Each function reports its own failure and returns the exit code. */
struct manifest_kind {
    const char *name;
    /* Stores the spec, or only checks it. The caller owns the result, an object in which
     * "differs" tells whether the cluster was not as the manifest says. */
    enum command_exit (*submit)(struct cli *cli, const struct manifest *manifest,
                                bool validate_only, json_t **out_result);
    /* Prints the result for people. */
    void (*show)(struct cli *cli, json_t *result, bool validate_only);
    /* Waits until the spec is in effect, or for `timeout_ms` if that is not 0. NULL for a kind
     * that takes effect at once. */
    enum command_exit (*wait)(struct cli *cli, json_t *result, int64_t timeout_ms);
};

extern const struct manifest_kind manifest_kind_cluster;
extern const struct manifest_kind manifest_kind_merchandising;

/* Reads the file, or standard input for "-". `file` is zeroed, and to be closed in any case. */
enum command_exit manifest_load(struct cli *cli, const char *path,
                                struct manifest_file *file);
/* Reports "FILE:LINE:COLUMN: PATH: message". A message that begins with "column N: " is about
 * that character of the field's text. */
enum command_exit manifest_refuse(struct cli *cli, const struct manifest *manifest,
                                  const char *path, const char *message);
/* As cli_rpc. An error about a field of `spec` is reported with its line and column. */
enum command_exit manifest_rpc(struct cli *cli, const struct manifest *manifest,
                               const char *method, json_t *request,
                               json_t **out_response);
/* Reports cli->error as manifest_rpc does. */
enum command_exit manifest_failed(struct cli *cli, const struct manifest *manifest);

/* Prints a line for each node of a GetPlacementResponse that has no room for a replica. */
void manifest_show_refusals(struct cli *cli, const json_t *placement);

#endif
