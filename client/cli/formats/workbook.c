/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/workbook_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <utf8proc.h>

#include "client/cli/formats/workbook_number.h"
#include "client/cli/formats/xml_part.h"
#include "shard/base/memory.h"

enum {
    WORKBOOK_FORMATS_MAX = 4096,
    WORKBOOK_ESCAPE_BYTES = 7, /* _x000D_ */
};

struct workbook_format {
    unsigned long id;
    const char *code;
};

/* --- Text ------------------------------------------------------------------------------- */

void workbook_text_start(struct workbook_text *text, const char *name)
{
    text->phonetic = text->phonetic || strcmp(name, "rPh") == 0;
    text->inside = !text->phonetic && (strcmp(name, "t") == 0 || strcmp(name, "v") == 0);
}

void workbook_text_end(struct workbook_text *text, const char *name)
{
    text->phonetic = text->phonetic && strcmp(name, "rPh") != 0;
    text->inside = false;
}

void workbook_text_add(struct workbook_text *text, struct slice more)
{
    if (text->inside && more.size > 0 && text->text.size <= CSV_ROW_BYTES_MAX) {
        buffer_append_slice(&text->text, more);
    }
}

/* Returns the UTF-16 unit of the escape at the start of `text`, or 0 if there is none. */
static int32_t workbook_escape(const char *text)
{
    bool escaped = text[0] == '_' && text[1] == 'x' &&
                   strspn(text + 2, "0123456789ABCDEFabcdef") == 4 && text[6] == '_';
    return escaped ? (int32_t)strtol(text + 2, NULL, 16) : 0;
}

/* Decodes in place: a character is shorter than its escape. */
static char *workbook_unescape(char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0';) {
        int32_t point = workbook_escape(from);
        if ((point & 0xfc00) == 0xd800 &&
            (workbook_escape(from + WORKBOOK_ESCAPE_BYTES) & 0xfc00) == 0xdc00) {
            from += WORKBOOK_ESCAPE_BYTES;
            point = 0x10000 + ((point & 0x3ff) << 10) + (workbook_escape(from) & 0x3ff);
        }
        if (point > 0 && utf8proc_codepoint_valid(point)) {
            to += utf8proc_encode_char(point, (uint8_t *)to);
            from += WORKBOOK_ESCAPE_BYTES;
        } else {
            *to++ = *from++;
        }
    }
    *to = '\0';
    return text;
}

const char *workbook_text_take(struct workbook_text *text)
{
    buffer_append(&text->text, "", 1);
    buffer_clear(&text->text);
    return workbook_unescape((char *)text->text.data);
}

/* --- The parts that all sheets share ---------------------------------------------------- */

static bool workbook_fits(const struct workbook *workbook)
{
    return workbook->strings.size + workbook->offsets.size + workbook->styles.size +
               workbook->arena.used_bytes <=
           WORKBOOK_BYTES_MAX;
}

static bool workbook_index(void *context, const char *name, const char **attributes)
{
    struct workbook *workbook = context;
    if (strcmp(name, "workbookPr") == 0) {
        const char *value = xml_attribute(attributes, "date1904");
        workbook->from_1904 = workbook->from_1904 || value[0] == '1' || value[0] == 't';
    } else if (strcmp(name, "calcPr") == 0) {
        const char *value = xml_attribute(attributes, "fullCalcOnLoad");
        workbook->uncalculated = value[0] == '1' || value[0] == 't';
    } else if (strcmp(name, "sheet") == 0) {
        const char *state = xml_attribute(attributes, "state");
        if (workbook->sheet_count == WORKBOOK_SHEETS_MAX) {
            return false;
        }
        workbook->sheets[workbook->sheet_count++] = (struct workbook_sheet){
            .name = workbook_unescape(
                arena_string(&workbook->arena, xml_attribute(attributes, "name"))),
            .relation = arena_string(&workbook->arena, xml_attribute(attributes, "id")),
            .hidden = state[0] != '\0' && strcmp(state, "visible") != 0};
    }
    return workbook_fits(workbook);
}

static bool workbook_relation(void *context, const char *name, const char **attributes)
{
    struct workbook *workbook = context;
    const char *type = strrchr(xml_attribute(attributes, "Type"), '/');
    const char *target = xml_attribute(attributes, "Target");
    size_t size = sizeof "xl/" + strlen(target);
    char *path;
    if (strcmp(name, "Relationship") != 0 || type == NULL) {
        return true;
    }
    path = arena_alloc(&workbook->arena, size);
    snprintf(path, size, "%s%s", target[0] == '/' ? "" : "xl/",
             target + (target[0] == '/'));
    if (strcmp(type, "/sharedStrings") == 0) {
        workbook->strings_path = path;
    } else if (strcmp(type, "/styles") == 0) {
        workbook->styles_path = path;
    }
    for (size_t i = 0; strcmp(type, "/worksheet") == 0 && i < workbook->sheet_count;
         i++) {
        if (strcmp(workbook->sheets[i].relation, xml_attribute(attributes, "Id")) == 0) {
            workbook->sheets[i].path = path;
        }
    }
    return workbook_fits(workbook);
}

static bool workbook_style(void *context, const char *name, const char **attributes)
{
    struct workbook *workbook = context;
    unsigned long id = strtoul(xml_attribute(attributes, "numFmtId"), NULL, 10);
    size_t count = workbook->formats.size / sizeof(struct workbook_format);
    workbook->in_formats = workbook->in_formats || strcmp(name, "numFmts") == 0;
    workbook->in_styles = workbook->in_styles || strcmp(name, "cellXfs") == 0;
    if (workbook->in_formats && strcmp(name, "numFmt") == 0) {
        const struct workbook_format format = {
            id, workbook_unescape(arena_string(&workbook->arena,
                                               xml_attribute(attributes, "formatCode")))};
        buffer_append(&workbook->formats, &format, sizeof format);
    } else if (workbook->in_styles && strcmp(name, "xf") == 0) {
        const char *code = workbook_builtin_format(id);
        for (size_t i = 0; i < count; i++) {
            struct workbook_format format;
            memcpy(&format, workbook->formats.data + i * sizeof format, sizeof format);
            code = format.id == id ? format.code : code;
        }
        buffer_append(&workbook->styles, &code, sizeof code);
    }
    return count < WORKBOOK_FORMATS_MAX && workbook_fits(workbook);
}

static bool workbook_style_end(void *context, const char *name)
{
    struct workbook *workbook = context;
    workbook->in_formats = workbook->in_formats && strcmp(name, "numFmts") != 0;
    workbook->in_styles = workbook->in_styles && strcmp(name, "cellXfs") != 0;
    return true;
}

static bool workbook_string(void *context, const char *name, const char **attributes)
{
    (void)attributes;
    workbook_text_start(&((struct workbook *)context)->string, name);
    return true;
}

static bool workbook_string_text(void *context, struct slice text)
{
    workbook_text_add(&((struct workbook *)context)->string, text);
    return true;
}

static bool workbook_string_end(void *context, const char *name)
{
    struct workbook *workbook = context;
    workbook_text_end(&workbook->string, name);
    if (strcmp(name, "si") == 0) {
        const char *text = workbook_text_take(&workbook->string);
        uint32_t offset = (uint32_t)workbook->strings.size;
        buffer_append(&workbook->offsets, &offset, sizeof offset);
        buffer_append(&workbook->strings, text, strlen(text) + 1);
    }
    return workbook_fits(workbook);
}

static enum status workbook_load(struct workbook *workbook, struct problem *problem)
{
    const struct xml_callbacks index = {workbook_index, NULL, NULL, workbook},
                               relations = {workbook_relation, NULL, NULL, workbook},
                               styles = {workbook_style, workbook_style_end, NULL,
                                         workbook},
                               strings = {workbook_string, workbook_string_end,
                                          workbook_string_text, workbook};
    enum status status = xml_part_read(workbook->fd, "xl/workbook.xml", &index, problem);
    if (status == STATUS_NOT_FOUND) {
        return problem_set(
            problem, STATUS_INVALID, "",
            "this is a ZIP archive, but no Excel .xlsx workbook; unzip it, or "
            "save an .ods or .xlsb workbook as .xlsx or CSV UTF-8");
    }
    TRY(status);
    TRY(xml_part_read(workbook->fd, "xl/_rels/workbook.xml.rels", &relations, problem));
    if (workbook->styles_path != NULL) {
        TRY(xml_part_read(workbook->fd, workbook->styles_path, &styles, problem));
    }
    if (workbook->strings_path != NULL) {
        status = xml_part_read(workbook->fd, workbook->strings_path, &strings, problem);
    }
    /* Some writers name shared strings and have none; a cell that needs one is then bad. */
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

bool workbook_detect(int fd)
{
    char magic[4];
    return pread(fd, magic, sizeof magic, 0) == sizeof magic &&
           memcmp(magic, "PK\x03\x04", sizeof magic) == 0;
}

enum status workbook_open(int fd, struct workbook **out_workbook, struct problem *problem)
{
    struct workbook *workbook = memory_zalloc(sizeof *workbook);
    enum status status;
    size_t kept = 0;
    workbook->fd = fd;
    arena_init(&workbook->arena, NULL, 0, 0);
    status = workbook_load(workbook, problem);
    for (size_t i = 0; i < workbook->sheet_count; i++) {
        workbook->sheets[kept] = workbook->sheets[i];
        kept += workbook->sheets[i].path != NULL;
    }
    workbook->sheet_count = kept;
    if (status == STATUS_OK && kept > 0) {
        *out_workbook = workbook;
        return STATUS_OK;
    }
    workbook_close(workbook);
    if (status == STATUS_CANCELLED) {
        return problem_set(
            problem, STATUS_INVALID, "",
            "the workbook has over 256 MiB of different texts, 1,024 sheets "
            "or 4,096 formats; save the sheet as CSV UTF-8");
    }
    return status == STATUS_OK ? problem_set(problem, STATUS_INVALID, "",
                                             "the workbook has no sheet of cells")
                               : STATUS_INVALID;
}

void workbook_close(struct workbook *workbook)
{
    if (workbook != NULL) {
        buffer_close(&workbook->strings);
        buffer_close(&workbook->offsets);
        buffer_close(&workbook->styles);
        buffer_close(&workbook->formats);
        buffer_close(&workbook->string.text);
        arena_close(&workbook->arena);
        free(workbook);
    }
}

size_t workbook_sheet_count(const struct workbook *workbook)
{
    return workbook->sheet_count;
}

const char *workbook_sheet_name(const struct workbook *workbook, size_t sheet)
{
    return workbook->sheets[sheet].name;
}

bool workbook_sheet_hidden(const struct workbook *workbook, size_t sheet)
{
    return workbook->sheets[sheet].hidden;
}
