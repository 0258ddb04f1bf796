/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/manifest/manifest_kind.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/cli_rpc.h"

enum command_exit manifest_load(struct cli *cli, const char *path,
                                struct manifest_file *file)
{
    bool piped = strcmp(path, "-") == 0;
    const char *name = piped ? "<stdin>" : path;
    FILE *in = piped ? stdin : fopen(path, "re");
    if (in == NULL) {
        return cli_problem(cli, "cannot open %s: %s", path, strerror(errno));
    }
    bool good = manifest_read(in, name, file);
    if (!piped) {
        (void)fclose(in);
    }
    if (!good) {
        return file->error_at.line == 0
                   ? cli_problem(cli, "%s %s", name, file->error)
                   : cli_problem(cli, "%s:%zu:%zu: %s", name, file->error_at.line,
                                 file->error_at.column, file->error);
    }
    return COMMAND_OK;
}

enum command_exit manifest_refuse(struct cli *cli, const struct manifest *manifest,
                                  const char *path, const char *message)
{
    static const char within[] = "column ";
    struct manifest_position at = manifest_locate(manifest, path);
    char shown[MANIFEST_PATH_BYTES]; /* in camelCase, as manifests are written */
    size_t size = 0;
    if (strncmp(message, within, strlen(within)) == 0) {
        char *rest;
        size_t character = strtoul(message + strlen(within), &rest, 10);
        at = manifest_locate_within(manifest, path, character);
        message = rest + strspn(rest, ": ");
    }
    for (const char *c = path; *c != '\0' && size + 1 < sizeof shown; c++) {
        if (c[0] == '_' && islower((unsigned char)c[1])) {
            shown[size++] = (char)toupper((unsigned char)*++c);
        } else {
            shown[size++] = isprint((unsigned char)*c) ? *c : (char)'?';
        }
    }
    shown[size] = '\0';
    return cli_problem(cli, "%s:%zu:%zu: %s: %s", manifest->file_name, at.line, at.column,
                       shown, message);
}

enum command_exit manifest_rpc(struct cli *cli, const struct manifest *manifest,
                               const char *method, json_t *request, json_t **out_response)
{
    enum command_exit result = cli_rpc_try(cli, method, request, out_response);
    return result == COMMAND_FAILED ? manifest_failed(cli, manifest) : result;
}

enum command_exit manifest_failed(struct cli *cli, const struct manifest *manifest)
{
    const struct souk_field_violation *violation =
        cli->error.violation_count > 0 ? &cli->error.violations[0] : NULL;
    if (violation == NULL || strncmp(violation->field, "spec", strlen("spec")) != 0) {
        return cli_failed(cli);
    }
    const char *message = violation->description;
    size_t size = strlen(violation->field);
    if (strncmp(message, violation->field, size) == 0 &&
        strncmp(message + size, ": ", 2) == 0) {
        message += size + 2;
    }
    return manifest_refuse(cli, manifest, violation->field, message);
}
