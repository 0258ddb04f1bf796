/* SPDX-License-Identifier: Apache-2.0 */
/* souk diff and souk apply. Every manifest of a file is checked before any is stored. */
#include <string.h>

#include "client/cli/manifest/manifest_kind.h"

static const struct manifest_kind *const kinds[] = {&manifest_kind_cluster,
                                                    &manifest_kind_merchandising};

enum {
    KIND_COUNT = sizeof kinds / sizeof kinds[0],
};

struct apply {
    struct cli *cli;
    struct manifest_file file;
    const struct manifest_kind *kinds[MANIFEST_DOCUMENTS_MAX];
    json_t *results;
    bool differs;
};

static enum command_exit apply_find_kind(struct apply *apply, size_t index)
{
    const struct manifest *manifest = &apply->file.manifests[index];
    char message[256] = "unknown kind; expected";
    for (size_t i = 0; i < index; i++) {
        if (strcmp(apply->kinds[i]->name, manifest->kind) == 0) {
            return manifest_refuse(apply->cli, manifest, "kind",
                                   "the file already has a manifest of this kind");
        }
    }
    for (size_t i = 0; i < KIND_COUNT; i++) {
        size_t size = strlen(message);
        if (strcmp(kinds[i]->name, manifest->kind) == 0) {
            apply->kinds[index] = kinds[i];
            return COMMAND_OK;
        }
        (void)snprintf(message + size, sizeof message - size, "%s %s", i > 0 ? " or" : "",
                       kinds[i]->name);
    }
    return manifest_refuse(apply->cli, manifest, "kind", message);
}

static enum command_exit apply_load(struct apply *apply)
{
    const struct manifest_file *file = &apply->file;
    const char *path = cli_option(apply->cli, "file");
    if (path == NULL) {
        return cli_usage(apply->cli, "name the manifest with -f FILE");
    }
    enum command_exit result = manifest_load(apply->cli, path, &apply->file);
    for (size_t i = 0; i < file->count && result == COMMAND_OK; i++) {
        result = apply_find_kind(apply, i);
    }
    return result;
}

static enum command_exit apply_submit(struct apply *apply, bool validate_only, bool show)
{
    struct cli *cli = apply->cli;
    json_array_clear(apply->results);
    for (size_t i = 0; i < apply->file.count; i++) {
        const struct manifest_kind *kind = apply->kinds[i];
        json_t *result = NULL;
        enum command_exit code =
            kind->submit(cli, &apply->file.manifests[i], validate_only, &result);
        if (code != COMMAND_OK) {
            return code;
        }
        output_text(result, "kind", kind->name);
        json_array_append_new(apply->results, result);
        apply->differs =
            apply->differs || json_is_true(json_object_get(result, "differs"));
        if (show && cli->output.format == OUTPUT_TABLE) {
            kind->show(cli, result, validate_only);
            (void)output_flush(&cli->output);
        }
    }
    return COMMAND_OK;
}

static void apply_finish(struct apply *apply, enum command_exit result)
{
    if (result == COMMAND_OK && apply->cli->output.format != OUTPUT_TABLE) {
        output_object(&apply->cli->output,
                      json_pack("{s:b,s:O}", "differs", apply->differs, "manifests",
                                apply->results));
    }
    json_decref(apply->results);
    manifest_close(&apply->file);
}

/* As with diff(1), 1 means a difference, so an error exits with at least 2. */
enum command_exit cli_diff(struct cli *cli)
{
    struct apply apply = {.cli = cli, .results = json_array()};
    enum command_exit result = apply_load(&apply);
    if (result == COMMAND_OK) {
        result = apply_submit(&apply, true, true);
    }
    apply_finish(&apply, result);
    if (result == COMMAND_OK) {
        return apply.differs ? COMMAND_FAILED : COMMAND_OK;
    }
    return result == COMMAND_FAILED ? COMMAND_USAGE : result;
}

enum command_exit cli_apply(struct cli *cli)
{
    int64_t timeout_ms = 0;
    if (!cli_option_duration(cli, "timeout", &timeout_ms)) {
        return COMMAND_USAGE;
    }
    if (timeout_ms != 0 && !cli_switch(cli, "wait")) {
        return cli_usage(cli, "--timeout needs --wait");
    }
    struct apply apply = {.cli = cli, .results = json_array()};
    enum command_exit result = apply_load(&apply);
    if (result == COMMAND_OK && apply.file.count > 1) {
        result = apply_submit(&apply, true, false);
    }
    if (result == COMMAND_OK) {
        result = apply_submit(&apply, false, true);
    }
    for (size_t i = 0; result == COMMAND_OK && i < apply.file.count; i++) {
        if (cli_switch(cli, "wait") && apply.kinds[i]->wait != NULL) {
            result =
                apply.kinds[i]->wait(cli, json_array_get(apply.results, i), timeout_ms);
        }
    }
    apply_finish(&apply, result);
    return result == COMMAND_OK || result == COMMAND_USAGE ? result : COMMAND_FAILED;
}
