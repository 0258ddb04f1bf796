/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/xml_part.h"

#include <archive.h>
#include <archive_entry.h>
#include <expat.h>
#include <strings.h>
#include <unistd.h>

#include "shard/base/assert.h"

enum {
    XML_BLOCK_BYTES = 64 * 1024,
    XML_DEPTH_MAX = 64,
    XML_TAG_BYTES_MAX = 1024 * 1024, /* expat keeps a tag until it is complete */
    XML_ENTRIES_MAX = 100 * 1000,
};

struct xml_reading {
    const struct xml_callbacks *callbacks;
    XML_Parser parser;
    unsigned depth;
    size_t pending_bytes; /* since the last callback */
    bool cancelled;
};

static const char *xml_local(const char *name)
{
    const char *colon = strchr(name, ':');
    return colon != NULL ? colon + 1 : name;
}

const char *xml_attribute(const char **attributes, const char *name)
{
    for (; attributes[0] != NULL; attributes += 2) {
        if (strcmp(xml_local(attributes[0]), name) == 0) {
            return attributes[1];
        }
    }
    return "";
}

static void xml_told(struct xml_reading *reading, bool go_on)
{
    reading->pending_bytes = 0;
    if (!go_on) {
        reading->cancelled = true;
        XML_StopParser(reading->parser, XML_FALSE);
    }
}

static void xml_start(void *context, const char *name, const char **attributes)
{
    struct xml_reading *reading = context;
    const struct xml_callbacks *callbacks = reading->callbacks;
    if (++reading->depth > XML_DEPTH_MAX) {
        XML_StopParser(reading->parser, XML_FALSE);
    } else if (!reading->cancelled) {
        xml_told(reading,
                 callbacks->start(callbacks->context, xml_local(name), attributes));
    }
}

static void xml_end(void *context, const char *name)
{
    struct xml_reading *reading = context;
    const struct xml_callbacks *callbacks = reading->callbacks;
    reading->depth--;
    if (!reading->cancelled) {
        xml_told(reading, callbacks->end == NULL ||
                              callbacks->end(callbacks->context, xml_local(name)));
    }
}

static void xml_text(void *context, const char *text, int size)
{
    struct xml_reading *reading = context;
    const struct xml_callbacks *callbacks = reading->callbacks;
    if (!reading->cancelled) {
        xml_told(reading,
                 callbacks->text == NULL ||
                     callbacks->text(callbacks->context, slice_of(text, (size_t)size)));
    }
}

/* Workbooks have no DTD, whose entities could expand without bound. */
static void xml_doctype(void *context, const char *name, const char *system_id,
                        const char *public_id, int has_subset)
{
    const struct xml_reading *reading = context;
    (void)name, (void)system_id, (void)public_id, (void)has_subset;
    XML_StopParser(reading->parser, XML_FALSE);
}

static enum status xml_damaged(const char *path, const char *why, struct problem *problem)
{
    return problem_set(problem, STATUS_INVALID, "",
                       "the workbook is damaged (%s: %s); open it and save it again",
                       path, why != NULL ? why : "it ends early");
}

static enum status xml_parse(struct archive *archive, const char *path,
                             struct xml_reading *reading, struct problem *problem)
{
    for (la_ssize_t size = 1; size > 0;) {
        void *block = XML_GetBuffer(reading->parser, XML_BLOCK_BYTES);
        ASSERT(block != NULL);
        size = archive_read_data(archive, block, XML_BLOCK_BYTES);
        if (size < 0) {
            return xml_damaged(path, archive_error_string(archive), problem);
        }
        reading->pending_bytes += (size_t)size;
        if (reading->pending_bytes > XML_TAG_BYTES_MAX) {
            return xml_damaged(path, "a tag is longer than 1 MiB", problem);
        }
        if (XML_ParseBuffer(reading->parser, (int)size, size == 0) != XML_STATUS_OK) {
            return reading->cancelled
                       ? STATUS_CANCELLED
                       : xml_damaged(path,
                                     XML_ErrorString(XML_GetErrorCode(reading->parser)),
                                     problem);
        }
    }
    return STATUS_OK;
}

static enum status xml_find(struct archive *archive, int fd, const char *path,
                            struct problem *problem)
{
    struct archive_entry *entry;
    int code = lseek(fd, 0, SEEK_SET) == 0
                   ? archive_read_open_fd(archive, fd, XML_BLOCK_BYTES)
                   : ARCHIVE_FATAL;
    for (unsigned i = 0; code >= ARCHIVE_WARN && i < XML_ENTRIES_MAX; i++) {
        code = archive_read_next_header(archive, &entry);
        if (code == ARCHIVE_EOF) {
            (void)xml_damaged(path, "it is missing", problem);
            return STATUS_NOT_FOUND;
        }
        const char *name = code >= ARCHIVE_WARN ? archive_entry_pathname(entry) : NULL;
        if (name != NULL && strcasecmp(name, path) == 0) {
            return STATUS_OK;
        }
    }
    return xml_damaged(path, archive_error_string(archive), problem);
}

enum status xml_part_read(int fd, const char *path, const struct xml_callbacks *callbacks,
                          struct problem *problem)
{
    struct archive *archive = archive_read_new();
    struct xml_reading reading = {.callbacks = callbacks,
                                  .parser = XML_ParserCreate(NULL)};
    enum status status;
    ASSERT(archive != NULL && reading.parser != NULL);
    archive_read_support_format_zip_seekable(archive);
    XML_SetUserData(reading.parser, &reading);
    XML_SetElementHandler(reading.parser, xml_start, xml_end);
    XML_SetCharacterDataHandler(reading.parser, xml_text);
    XML_SetStartDoctypeDeclHandler(reading.parser, xml_doctype);
    status = xml_find(archive, fd, path, problem);
    if (status == STATUS_OK) {
        status = xml_parse(archive, path, &reading, problem);
    }
    XML_ParserFree(reading.parser);
    archive_read_free(archive);
    return status;
}
