/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/manifest_spec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/manifest/manifest_cluster.h"
#include "proto/json/message_json.h"
#include "server/service/cluster/cluster_spec.h"
#include "shard/base/memory.h"

static enum status manifest_convert(const struct manifest *manifest,
                                    const struct shard_map *map, bool skus_split,
                                    struct spec *out_spec, struct problem *problem)
{
    json_t *spec = manifest_cluster_spec(manifest, problem);
    if (spec == NULL) {
        return problem->status;
    }
    json_t *request = json_pack("{s:o}", "spec", spec);
    char *text = json_dumps(request, JSON_COMPACT);
    ProtobufCMessage *message = NULL;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status =
        message_json_read(&souk__v1__apply_cluster_spec_request__descriptor,
                          slice_from_string(text), &arena, &message, problem);
    if (status == STATUS_OK) {
        status = cluster_take_spec(map, skus_split,
                                   ((Souk__V1__ApplyClusterSpecRequest *)message)->spec,
                                   out_spec, problem);
    }
    arena_close(&arena);
    free(text);
    json_decref(request);
    return status;
}

static enum status manifest_take(const struct manifest_file *file, const char *path,
                                 const struct shard_map *map, bool skus_split,
                                 struct spec *out_spec, struct problem *problem)
{
    for (const struct manifest *each = file->manifests;
         each < file->manifests + file->count; each++) {
        struct problem fault;
        if (strcmp(each->kind, "Cluster") != 0) {
            continue;
        }
        if (manifest_convert(each, map, skus_split, out_spec, &fault) == STATUS_OK) {
            return STATUS_OK;
        }
        struct manifest_position at = manifest_locate(each, fault.field);
        return problem_set(problem, fault.status, "manifest", "%.80s:%zu:%zu: %s", path,
                           at.line, at.column, fault.message);
    }
    return problem_set(problem, STATUS_INVALID, "manifest",
                       "%.200s has no manifest of kind Cluster", path);
}

enum status manifest_spec_read(const char *path, const struct shard_map *map,
                               bool skus_split, struct spec *out_spec,
                               struct problem *problem)
{
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, "manifest",
                           "%.200s cannot be opened: %s", path, strerror(errno));
    }
    struct manifest_file *file = memory_zalloc(sizeof *file);
    enum status status =
        manifest_read(in, path, file)
            ? manifest_take(file, path, map, skus_split, out_spec, problem)
            : problem_set(problem, STATUS_INVALID, "manifest", "%.80s:%zu:%zu: %s", path,
                          file->error_at.line, file->error_at.column, file->error);
    manifest_close(file);
    free(file);
    (void)fclose(in);
    return status;
}

static int compare_names(const void *left, const void *right)
{
    const struct spec_node *a = left, *b = right;
    return strcmp(a->name, b->name);
}

uint64_t manifest_spec_digest(const struct spec *spec)
{
    struct spec sorted = *spec;
    struct buffer bytes = {0};
    qsort(sorted.nodes, sorted.node_count, sizeof *sorted.nodes, compare_names);
    spec_encode(&sorted, &bytes);
    uint64_t digest = hash64(buffer_slice(&bytes), 0);
    buffer_close(&bytes);
    return digest;
}
