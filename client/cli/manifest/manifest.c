/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/manifest/manifest.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

/* A mapping or sequence that is open. */
struct frame {
    json_t *container;
    json_t *key; /* of a mapping, while its value is awaited */
    char path[MANIFEST_PATH_BYTES];
};

struct loader {
    struct manifest_file *file;
    struct manifest current;
    json_t *source;
    struct frame frames[MANIFEST_DEPTH_MAX];
    size_t depth;
    struct manifest_position at; /* of the event */
};

__attribute__((format(printf, 3, 4))) static bool
manifest_fail(struct manifest_file *file, struct manifest_position at, const char *format,
              ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(file->error, sizeof file->error, format, arguments);
    va_end(arguments);
    for (char *c = file->error; *c != '\0'; c++) {
        if (!isprint((unsigned char)*c)) {
            *c = '?';
        }
    }
    file->error_at = at;
    return false;
}

/* --- Positions ------------------------------------------------------------------------- */

static void path_normalize(const char *path, char out[static MANIFEST_PATH_BYTES])
{
    size_t size = 0;
    for (; *path != '\0' && size + 1 < MANIFEST_PATH_BYTES; path++) {
        unsigned char c = (unsigned char)*path;
        if (c != '_' && c < 0x80) {
            out[size++] = (char)tolower(c);
        }
    }
    out[size] = '\0';
}

static void loader_mark(struct loader *loader, const char *path)
{
    char key[MANIFEST_PATH_BYTES];
    path_normalize(path, key);
    json_object_set_new(
        loader->current.positions, key,
        json_pack("[II]", (json_int_t)loader->at.line, (json_int_t)loader->at.column));
}

struct manifest_position manifest_locate(const struct manifest *manifest,
                                         const char *path)
{
    char key[MANIFEST_PATH_BYTES];
    path_normalize(path, key);
    for (size_t size = strlen(key) + 1; size-- > 0;) {
        if (key[size] != '\0' && key[size] != '.' && key[size] != '[' && size > 0) {
            continue;
        }
        key[size] = '\0';
        const json_t *found = json_object_get(manifest->positions, key);
        if (found != NULL) {
            return (struct manifest_position){
                (size_t)json_integer_value(json_array_get(found, 0)),
                (size_t)json_integer_value(json_array_get(found, 1))};
        }
    }
    return (struct manifest_position){1, 1};
}

/* Adds to a field's position that of its text: line, column, and the text. */
static void loader_mark_text(struct loader *loader, const char *path,
                             const yaml_event_t *event, json_t *text)
{
    char key[MANIFEST_PATH_BYTES];
    yaml_scalar_style_t style = event->data.scalar.style;
    bool block = style == YAML_LITERAL_SCALAR_STYLE || style == YAML_FOLDED_SCALAR_STYLE;
    size_t column = block ? 1 : loader->at.column + (style != YAML_PLAIN_SCALAR_STYLE);
    path_normalize(path, key);
    json_t *position = json_object_get(loader->current.positions, key);
    json_array_append_new(position, json_integer((json_int_t)loader->at.line + block));
    json_array_append_new(position, json_integer((json_int_t)column));
    json_array_append(position, text);
}

static const char *character_next(const char *text)
{
    do {
        text++;
    } while ((*text & 0xc0) == 0x80);
    return text;
}

static const char *position_advance(struct manifest_position *at, const char *source)
{
    at->line += *source == '\n';
    at->column = *source == '\n' ? 1 : at->column + 1;
    return character_next(source);
}

/* YAML only drops characters from a scalar (indentation, the first half of an escape) and folds
 * line breaks, so the text is found as a subsequence of the source. */
struct manifest_position manifest_locate_within(const struct manifest *manifest,
                                                const char *path, size_t character)
{
    char key[MANIFEST_PATH_BYTES];
    path_normalize(path, key);
    const json_t *found = json_object_get(manifest->positions, key);
    const char *text = json_string_value(json_array_get(found, 4));
    const char *source = json_string_value(manifest->source);
    struct manifest_position at = {1, 1};
    size_t line = (size_t)json_integer_value(json_array_get(found, 2));
    size_t column = (size_t)json_integer_value(json_array_get(found, 3));
    if (text == NULL) {
        return manifest_locate(manifest, path);
    }
    while (*source != '\0' && (at.line < line || at.column < column)) {
        source = position_advance(&at, source);
    }
    for (size_t i = 1; *text != '\0'; i++, text = character_next(text)) {
        if (isspace((unsigned char)*text)) {
            if (i == character) {
                break;
            }
            continue;
        }
        while (*source != '\0' && *source != *text) {
            source = position_advance(&at, source);
        }
        if (*source == '\0') {
            return manifest_locate(manifest, path);
        }
        if (i >= character) {
            break;
        }
        source = position_advance(&at, source);
    }
    return at;
}

/* --- YAML events to JSON --------------------------------------------------------------- */

static void frame_path(const struct frame *frame, char out[static MANIFEST_PATH_BYTES])
{
    if (frame->key != NULL) {
        (void)snprintf(out, MANIFEST_PATH_BYTES, "%.150s%s%.100s", frame->path,
                       frame->path[0] != '\0' ? "." : "", json_string_value(frame->key));
    } else {
        (void)snprintf(out, MANIFEST_PATH_BYTES, "%.200s[%zu]", frame->path,
                       json_array_size(frame->container));
    }
}

static bool loader_awaits_key(const struct loader *loader)
{
    return loader->depth > 0 &&
           json_is_object(loader->frames[loader->depth - 1].container) &&
           loader->frames[loader->depth - 1].key == NULL;
}

/* Takes the reference to `value`, a key or a value, and fills its path. */
static bool loader_add(struct loader *loader, json_t *value,
                       char path[static MANIFEST_PATH_BYTES])
{
    path[0] = '\0';
    if (loader->depth == 0) {
        loader->current.document = value;
        loader_mark(loader, path);
        return true;
    }
    struct frame *frame = &loader->frames[loader->depth - 1];
    if (loader_awaits_key(loader)) {
        frame->key = value;
        if (!json_is_string(value)) {
            return manifest_fail(loader->file, loader->at, "a key must be a plain name");
        }
        frame_path(frame, path);
        loader_mark(loader, path);
        return json_object_get(frame->container, json_string_value(value)) == NULL ||
               manifest_fail(loader->file, loader->at, "%s is given twice", path);
    }
    frame_path(frame, path);
    if (frame->key != NULL) {
        json_object_set_new(frame->container, json_string_value(frame->key), value);
        json_decref(frame->key);
        frame->key = NULL;
    } else {
        loader_mark(loader, path);
        json_array_append_new(frame->container, value);
    }
    return true;
}

static bool loader_scalar(struct loader *loader, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    char path[MANIFEST_PATH_BYTES];
    bool is_key = loader_awaits_key(loader);
    bool typed = event->data.scalar.plain_implicit && !is_key;
    json_t *value = strlen(text) == event->data.scalar.length ? json_string(text) : NULL;
    if (value == NULL) {
        return manifest_fail(loader->file, loader->at,
                             "text must be UTF-8 without a NUL character");
    }
    if (typed && (strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0)) {
        json_decref(value);
        value = json_boolean(tolower((unsigned char)text[0]) == 't');
    } else if (typed &&
               (text[0] == '\0' || strcmp(text, "~") == 0 || strcmp(text, "null") == 0)) {
        json_decref(value);
        value = json_null();
    }
    if (!loader_add(loader, value, path)) {
        return false;
    }
    if (!is_key) {
        loader_mark_text(loader, path, event, value);
    }
    return true;
}

static bool loader_open(struct loader *loader, bool mapping)
{
    if (loader->depth == MANIFEST_DEPTH_MAX) {
        return manifest_fail(loader->file, loader->at, "nested more than %d levels deep",
                             MANIFEST_DEPTH_MAX);
    }
    struct frame *frame = &loader->frames[loader->depth];
    frame->container = mapping ? json_object() : json_array();
    if (!loader_add(loader, frame->container, frame->path)) {
        return false;
    }
    loader->depth++;
    return true;
}

static bool manifest_check(struct manifest_file *file, struct manifest *manifest)
{
    static const char *const known[] = {"apiVersion", "kind", "metadata", "spec"};
    json_t *document = manifest->document, *value;
    const char *version = json_string_value(json_object_get(document, "apiVersion")),
               *key;
    if (!json_is_object(document)) {
        return manifest_fail(file, manifest_locate(manifest, ""),
                             "a manifest is a mapping with apiVersion, kind and spec");
    }
    json_object_foreach(document, key, value)
    {
        bool found = false;
        for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
            found = found || strcmp(key, known[i]) == 0;
        }
        if (!found) {
            return manifest_fail(
                file, manifest_locate(manifest, key),
                "%.100s: unknown field; a manifest has apiVersion, kind, "
                "metadata and spec",
                key);
        }
    }
    manifest->kind = json_string_value(json_object_get(document, "kind"));
    manifest->spec = json_object_get(document, "spec");
    if (version == NULL || strcmp(version, MANIFEST_API_VERSION) != 0) {
        return manifest_fail(file, manifest_locate(manifest, "apiVersion"),
                             "apiVersion must be " MANIFEST_API_VERSION);
    }
    if (manifest->kind == NULL) {
        return manifest_fail(file, manifest_locate(manifest, "kind"),
                             "kind is required, as in 'kind: Cluster'");
    }
    return json_is_object(manifest->spec) ||
           manifest_fail(file, manifest_locate(manifest, "spec"),
                         "spec is required, and must be a mapping");
}

static void manifest_release(struct manifest *manifest)
{
    json_decref(manifest->document);
    json_decref(manifest->positions);
    json_decref(manifest->source);
    *manifest = (struct manifest){.file_name = manifest->file_name};
}

static bool loader_finish(struct loader *loader)
{
    struct manifest_file *file = loader->file;
    if (json_is_null(loader->current.document)) { /* nothing after a "---" */
        manifest_release(&loader->current);
        return true;
    }
    if (file->count == MANIFEST_DOCUMENTS_MAX) {
        return manifest_fail(file, manifest_locate(&loader->current, ""),
                             "a file holds at most %d manifests", MANIFEST_DOCUMENTS_MAX);
    }
    struct manifest *manifest = &file->manifests[file->count++];
    *manifest = loader->current;
    loader->current = (struct manifest){.file_name = manifest->file_name};
    return manifest_check(file, manifest);
}

static bool loader_take(struct loader *loader, const yaml_event_t *event)
{
    loader->at = (struct manifest_position){event->start_mark.line + 1,
                                            event->start_mark.column + 1};
    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        loader->current.positions = json_object();
        loader->current.source = json_incref(loader->source);
        return true;
    case YAML_DOCUMENT_END_EVENT:
        return loader_finish(loader);
    case YAML_SCALAR_EVENT:
        return loader_scalar(loader, event);
    case YAML_MAPPING_START_EVENT:
    case YAML_SEQUENCE_START_EVENT:
        return loader_open(loader, event->type == YAML_MAPPING_START_EVENT);
    case YAML_MAPPING_END_EVENT:
    case YAML_SEQUENCE_END_EVENT:
        loader->depth--;
        return true;
    case YAML_ALIAS_EVENT:
        return manifest_fail(loader->file, loader->at,
                             "aliases are not supported; write the value out");
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
        break;
    }
    return true;
}

static bool loader_syntax_error(struct loader *loader, const yaml_parser_t *parser,
                                const unsigned char *text)
{
    struct manifest_position at = {parser->problem_mark.line + 1,
                                   parser->problem_mark.column + 1};
    if (parser->error == YAML_READER_ERROR) { /* it has only a byte offset */
        at = (struct manifest_position){1, 1};
        for (size_t i = 0; i < parser->problem_offset; i++) {
            at.line += text[i] == '\n';
            at.column = text[i] == '\n' ? 1 : at.column + 1;
        }
    }
    return manifest_fail(loader->file, at, "invalid YAML: %s%s%s",
                         parser->problem != NULL ? parser->problem : "out of memory",
                         parser->context != NULL ? " " : "",
                         parser->context != NULL ? parser->context : "");
}

static bool loader_run(struct loader *loader, const unsigned char *text, size_t size)
{
    yaml_parser_t parser;
    bool good = true;
    int ready = yaml_parser_initialize(&parser);
    ASSERT(ready);
    loader->source = json_stringn_nocheck((const char *)text, size);
    yaml_parser_set_input_string(&parser, text, size);
    for (bool more = true; good && more;) {
        yaml_event_t event;
        if (!yaml_parser_parse(&parser, &event)) {
            good = loader_syntax_error(loader, &parser, text);
            break;
        }
        good = loader_take(loader, &event);
        more = event.type != YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    for (size_t i = 0; i < MANIFEST_DEPTH_MAX; i++) {
        json_decref(loader->frames[i].key);
    }
    manifest_release(&loader->current);
    json_decref(loader->source);
    yaml_parser_delete(&parser);
    return good;
}

bool manifest_read(FILE *in, const char *file_name, struct manifest_file *out_file)
{
    const struct manifest_position whole = {0};
    struct loader loader = {.file = out_file, .current = {.file_name = file_name}};
    unsigned char *text = memory_alloc(MANIFEST_BYTES_MAX + 1);
    size_t size = fread(text, 1, MANIFEST_BYTES_MAX + 1, in);
    bool good;
    memset(out_file, 0, sizeof *out_file);
    if (ferror(in)) {
        good = manifest_fail(out_file, whole, "cannot be read: %s", strerror(errno));
    } else if (size > MANIFEST_BYTES_MAX) {
        good =
            manifest_fail(out_file, whole, "is larger than %d MiB, which no manifest is",
                          MANIFEST_BYTES_MAX >> 20);
    } else {
        good =
            loader_run(&loader, text, size) &&
            (out_file->count > 0 || manifest_fail(out_file, whole, "holds no manifest"));
    }
    free(text);
    return good;
}

void manifest_close(struct manifest_file *file)
{
    for (size_t i = 0; i < file->count; i++) {
        manifest_release(&file->manifests[i]);
    }
    file->count = 0;
}
