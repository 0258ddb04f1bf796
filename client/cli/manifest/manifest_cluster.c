/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/manifest/manifest_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* Rewrites "5m" as the "300.000s" of a protobuf Duration. */
static bool cluster_convert_duration(json_t *spec, const char *key)
{
    const json_t *value = json_object_get(spec, key);
    int64_t ms;
    if (value == NULL || json_is_null(value)) {
        return true;
    }
    if (!text_duration_ms(text_of(spec, key), &ms)) {
        return false;
    }
    json_object_set_new(
        spec, key, json_sprintf("%lld.%03ds", (long long)(ms / 1000), (int)(ms % 1000)));
    return true;
}

const char *const manifest_byte_units[MANIFEST_BYTE_UNITS] = {"Ki", "Mi", "Gi", "Ti"};

/* Rewrites "4Gi" or "4GiB" as a number. The codec judges whatever has no unit. */
static bool cluster_convert_bytes(json_t *shards, const char *key)
{
    const char *text = text_of(shards, key);
    size_t digits = strspn(text, "0123456789");
    for (unsigned i = 0; i < MANIFEST_BYTE_UNITS && digits > 0 && digits <= 6; i++) {
        if (strncmp(text + digits, manifest_byte_units[i], 2) == 0 &&
            (text[digits + 2] == '\0' || strcmp(text + digits + 2, "B") == 0)) {
            json_object_set_new(shards, key,
                                json_integer(strtoll(text, NULL, 10) << 10 * (i + 1)));
            return true;
        }
    }
    return text[digits] == '\0';
}

json_t *manifest_cluster_spec(const struct manifest *manifest, struct problem *problem)
{
    json_t *spec = json_deep_copy(manifest->spec);
    json_t *shards = json_object_get(spec, "shards");
    if (!cluster_convert_duration(spec, "deadAfter") ||
        !cluster_convert_duration(spec, "dead_after")) {
        problem_set(problem, STATUS_INVALID, "spec.deadAfter",
                    "expected a duration such as 90s or 5m");
    } else if (!cluster_convert_bytes(shards, "maxBytes") ||
               !cluster_convert_bytes(shards, "max_bytes")) {
        problem_set(problem, STATUS_INVALID, "spec.shards.maxBytes",
                    "expected a size such as 512Mi or 4Gi");
    } else {
        return spec;
    }
    json_decref(spec);
    return NULL;
}
