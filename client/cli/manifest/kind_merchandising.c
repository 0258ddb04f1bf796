/* SPDX-License-Identifier: Apache-2.0 */
/* kind: Merchandising. The spec is souk.v1.MerchandisingSpec; nothing here knows its fields. */
#include <string.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/text.h"
#include "client/cli/manifest/manifest_kind.h"
#include "client/cli/manifest/manifest_write.h"

/* "0.100s", as JSON has it. The server checks the value. */
static bool duration_has_fraction(const char *text)
{
    int end = 0;
    (void)sscanf(text, "%*[0-9].%*[0-9]s%n", &end);
    return end > 0 && text[end] == '\0';
}

/* Rewrites each "7d" as a protobuf Duration. If one is malformed, `path` ends up naming it. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by MANIFEST_DEPTH_MAX */
static bool durations_convert(json_t *parent, char path[static MANIFEST_PATH_BYTES])
{
    size_t size = strlen(path), index;
    const char *key;
    json_t *value;
    int64_t ms;
    json_array_foreach(parent, index, value)
    {
        (void)snprintf(path + size, MANIFEST_PATH_BYTES - size, "[%zu]", index);
        if (!durations_convert(value, path)) {
            return false;
        }
    }
    json_object_foreach(parent, key, value)
    {
        (void)snprintf(path + size, MANIFEST_PATH_BYTES - size, ".%s", key);
        if (json_is_string(value) && manifest_is_duration(key) &&
            !duration_has_fraction(json_string_value(value))) {
            char text[32];
            if (!text_duration_ms(json_string_value(value), &ms)) {
                return false;
            }
            (void)snprintf(text, sizeof text, "%lld.%03ds", (long long)(ms / 1000),
                           (int)(ms % 1000));
            json_string_set(value, text);
        } else if (!durations_convert(value, path)) {
            return false;
        }
    }
    return true;
}

static enum command_exit merchandising_submit(struct cli *cli,
                                              const struct manifest *manifest,
                                              bool validate_only, json_t **out_result)
{
    const json_t *version =
        json_object_get(json_object_get(manifest->document, "metadata"), "version");
    char path[MANIFEST_PATH_BYTES] = "spec";
    int64_t expected = 0;
    if (version != NULL &&
        (!json_is_string(version) ||
         !text_number(json_string_value(version), &expected) || expected < 0)) {
        return manifest_refuse(cli, manifest, "metadata.version",
                               "expected a whole number");
    }
    json_t *spec = json_deep_copy(manifest->spec);
    if (!durations_convert(spec, path)) {
        json_decref(spec);
        return manifest_refuse(cli, manifest, path,
                               "expected a duration such as 12h or 7d");
    }
    json_t *request =
        json_pack("{s:o,s:b}", "spec", spec, "validate_only", validate_only);
    if (version != NULL) {
        json_object_set_new(request, "expected_version", json_integer(expected));
    }
    /* In camelCase and without defaults, as a manifest is written. */
    json_t *response = NULL;
    enum command_exit result = cli_rpc_as(cli, "MerchandisingService/ApplyMerchandising",
                                          SOUK_JSON_NUMBERS, request, &response);
    if (result != COMMAND_OK) {
        return result == COMMAND_FAILED ? manifest_failed(cli, manifest) : result;
    }
    *out_result = json_pack("{s:b,s:I,s:O,s:O}", "differs",
                            json_is_true(json_object_get(response, "changed")), "version",
                            json_integer_value(json_object_get(response, "version")),
                            "spec", json_object_get(response, "spec"), "previous_spec",
                            json_object_get(response, "previousSpec"));
    json_decref(response);
    return COMMAND_OK;
}

/* Writes the members of `object` that `other` lacks or has with another value. */
static void show_members(FILE *out, const char *prefix, json_t *object,
                         const json_t *other)
{
    json_t *different = json_object(), *value;
    const char *key;
    json_object_foreach(object, key, value)
    {
        if (!json_equal(value, json_object_get(other, key))) {
            json_object_set(different, key, value);
        }
    }
    manifest_write(out, prefix, different);
    json_decref(different);
}

static const char *entry_name(const json_t *entry)
{
    const char *name = json_string_value(json_object_get(entry, "name"));
    return name != NULL ? name : "";
}

/* The index of the entry of this name, or the size of the list. */
static size_t entry_find(const json_t *entries, const char *name)
{
    size_t index = 0;
    while (index < json_array_size(entries) &&
           strcmp(entry_name(json_array_get(entries, index)), name) != 0) {
        index++;
    }
    return index;
}

static void show_section(FILE *out, const char *section, const json_t *before,
                         const json_t *after, bool details)
{
    size_t index, last = 0;
    bool reordered = false;
    json_t *entry;
    json_array_foreach(before, index, entry)
    {
        if (entry_find(after, entry_name(entry)) == json_array_size(after)) {
            (void)fprintf(out, "- %s/%s\n", section, entry_name(entry));
        }
    }
    json_array_foreach(after, index, entry)
    {
        size_t found = entry_find(before, entry_name(entry));
        json_t *old = json_array_get(before, found);
        if (old != NULL) {
            reordered = reordered || found < last;
            last = found;
        }
        if (!json_equal(old, entry)) {
            (void)fprintf(out, "%c %s/%s\n", old != NULL ? '~' : '+', section,
                          entry_name(entry));
        }
        if (old != NULL && details) {
            show_members(out, "    - ", old, entry);
            show_members(out, "    + ", entry, old);
        }
    }
    if (reordered) {
        (void)fprintf(out, "~ the order of %s\n", section);
    }
}

/* For entries without a name: writes those that `others` lacks. */
static void show_unnamed(FILE *out, char sign, const char *section, const json_t *entries,
                         const json_t *others)
{
    for (size_t i = 0; i < json_array_size(entries); i++) {
        bool kept = false;
        for (size_t n = 0; !kept && n < json_array_size(others); n++) {
            kept = json_equal(json_array_get(entries, i), json_array_get(others, n));
        }
        if (!kept) {
            (void)fprintf(out, "%c %s ", sign, section);
            (void)json_dumpf(json_array_get(entries, i), out, 0);
            (void)fputc('\n', out);
        }
    }
}

static void merchandising_show(struct cli *cli, json_t *result, bool validate_only)
{
    json_t *before = json_copy(json_object_get(result, "previous_spec"));
    json_t *after = json_copy(json_object_get(result, "spec"));
    json_t *keys = json_copy(after), *value;
    FILE *out = cli->output.data;
    const char *key;
    json_object_update_missing(keys, before);
    json_object_foreach(keys, key, value)
    {
        const json_t *old = json_object_get(before, key),
                     *now = json_object_get(after, key);
        if (!json_is_array(value)) {
            continue;
        }
        if (entry_name(json_array_get(value, 0))[0] != '\0') {
            show_section(out, key, old, now, validate_only);
        } else {
            show_unnamed(out, '-', key, old, now);
            show_unnamed(out, '+', key, now, old);
        }
        json_object_del(before, key);
        json_object_del(after, key);
    }
    show_members(out, "- ", before, after);
    show_members(out, "+ ", after, before);
    json_decref(keys);
    json_decref(before);
    json_decref(after);
    (void)fprintf(out, "Merchandising %s (version %lld)\n",
                  !json_is_true(json_object_get(result, "differs")) ? "unchanged"
                  : validate_only                                   ? "would change"
                                                                    : "configured",
                  json_integer_value(json_object_get(result, "version")));
}

const struct manifest_kind manifest_kind_merchandising = {
    .name = "Merchandising", .submit = merchandising_submit, .show = merchandising_show};
