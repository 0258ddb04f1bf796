/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/decoder.h"

#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/base/utf8.h"

enum {
    DECODER_MAGIC_BYTES = 4,
    DECODER_GROWTH = 4, /* bytes of UTF-8 per byte of input, at most */
    DECODER_RETURNS_MAX =
        3,               /* "\r\r\n" is one line end, written by a confused exporter */
    DECODER_RUN_MAX = 3, /* non-ASCII characters in a row, in Western European text */
};

enum decoder_lines {
    DECODER_LINES_UNKNOWN,
    DECODER_LINES_FEED,
    DECODER_LINES_RETURN, /* the first line ends in a bare carriage return */
};

struct decoder {
    const char *encoding;
    bool begun;
    bool converts;
    iconv_t converter;
    struct buffer input; /* not converted yet */
    struct buffer text;
    enum decoder_lines lines;
    unsigned returns; /* carriage returns held back while `lines` is unknown */
    bool after_return;
    struct buffer output;
};

#define DECODER_SAVE_AS "; in the spreadsheet, use Save As with the type CSV UTF-8"

static const struct {
    const char *magic;
    const char *message;
} decoder_refused[] = {
    {"PK\x03\x04",
     "this is a ZIP archive; an Excel .xlsx workbook must be a file of its own, neither "
     "compressed nor piped"},
    {"\xd0\xcf\x11\xe0", "this is an Excel .xls workbook" DECODER_SAVE_AS},
    {"<?xm", "this is XML; export the data as CSV, TSV or JSON"},
    {"<rss", "this is an XML feed; export the feed as TSV"},
    {"%PDF", "this is a PDF document; export the data as CSV"},
    {"PAR1", "this is a Parquet file; export the data as CSV or JSON Lines"},
};

struct decoder *decoder_new(const char *encoding)
{
    struct decoder *decoder = memory_zalloc(sizeof *decoder);
    decoder->encoding = encoding;
    return decoder;
}

void decoder_free(struct decoder *decoder)
{
    if (decoder == NULL) {
        return;
    }
    if (decoder->converts) {
        iconv_close(decoder->converter);
    }
    buffer_close(&decoder->input);
    buffer_close(&decoder->text);
    buffer_close(&decoder->output);
    free(decoder);
}

const char *decoder_encoding(const struct decoder *decoder)
{
    return decoder->encoding;
}

/* By the byte order mark, or by the NULs around an ASCII character. */
static const char *decoder_detect(const uint8_t *head)
{
    if (head[0] != 0 && (head[1] == 0 || head[1] == 0xfe) && head[2] == 0 &&
        head[3] == 0) {
        return "UTF-32LE";
    }
    if (head[0] == 0 && head[1] == 0 && head[3] != 0) {
        return "UTF-32BE";
    }
    if ((head[0] == 0xff && head[1] == 0xfe) || (head[0] != 0 && head[1] == 0)) {
        return "UTF-16LE";
    }
    if ((head[0] == 0xfe && head[1] == 0xff) || (head[0] == 0 && head[1] != 0)) {
        return "UTF-16BE";
    }
    return NULL;
}

static enum status decoder_begin(struct decoder *decoder, struct problem *problem)
{
    decoder->begun = true;
    if (decoder->input.size >= DECODER_MAGIC_BYTES) {
        const uint8_t *head = decoder->input.data;
        for (size_t i = 0; i < sizeof decoder_refused / sizeof decoder_refused[0]; i++) {
            if (memcmp(head, decoder_refused[i].magic, DECODER_MAGIC_BYTES) == 0) {
                return problem_set(problem, STATUS_INVALID, "", "%s",
                                   decoder_refused[i].message);
            }
        }
        if (decoder->encoding == NULL) {
            decoder->encoding = decoder_detect(head);
        }
    }
    if (decoder->encoding == NULL) {
        return STATUS_OK;
    }
    decoder->converter = iconv_open("UTF-8", decoder->encoding);
    decoder->converts = (intptr_t)decoder->converter != -1;
    return decoder->converts
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "",
                             "unknown encoding '%s'; iconv -l lists the names",
                             decoder->encoding);
}

/* Moves `input` to `text`, except for a character that is not complete yet. */
static enum status decoder_convert(struct decoder *decoder, bool end,
                                   struct problem *problem)
{
    size_t left = decoder->input.size, room = left * DECODER_GROWTH + DECODER_GROWTH;
    char *from = (char *)decoder->input.data;
    char *to = (char *)buffer_extend(&decoder->text, room);
    bool failed =
        left > 0 && iconv(decoder->converter, &from, &left, &to, &room) == (size_t)-1;
    if (failed && (errno != EINVAL || end)) {
        return problem_set(problem, STATUS_INVALID, "",
                           "the text is not valid %s; name its encoding with --encoding",
                           decoder->encoding);
    }
    decoder->text.size -= room;
    if (left > 0) {
        memmove(decoder->input.data, from, left);
    }
    decoder->input.size = left;
    return STATUS_OK;
}

static void decoder_put(struct decoder *decoder, uint8_t byte)
{
    if (decoder->lines == DECODER_LINES_RETURN) {
        bool swallowed = decoder->after_return && byte == '\n';
        decoder->after_return = byte == '\r';
        if (swallowed) {
            return;
        }
        byte = byte == '\r' ? '\n' : byte;
    }
    *buffer_extend(&decoder->output, 1) = byte;
}

static void decoder_decide(struct decoder *decoder, enum decoder_lines lines)
{
    decoder->lines = lines;
    for (; decoder->returns > 0; decoder->returns--) {
        decoder_put(decoder, '\r');
    }
}

/* The first line end decides for the whole file, so that a stray carriage return in a cell
 * does not shift the line numbers, which identify rows. */
static struct slice decoder_lines(struct decoder *decoder, struct slice text, bool end)
{
    size_t at = 0;
    if (decoder->lines == DECODER_LINES_FEED) {
        return text;
    }
    buffer_clear(&decoder->output);
    for (; at < text.size && decoder->lines != DECODER_LINES_FEED; at++) {
        uint8_t byte = text.data[at];
        if (decoder->lines == DECODER_LINES_UNKNOWN) {
            if (byte == '\r' && decoder->returns < DECODER_RETURNS_MAX) {
                decoder->returns++;
                continue;
            }
            if (byte == '\n' || decoder->returns > 0) {
                decoder_decide(decoder,
                               byte == '\n' ? DECODER_LINES_FEED : DECODER_LINES_RETURN);
            }
        }
        decoder_put(decoder, byte);
    }
    if (at < text.size) {
        buffer_append(&decoder->output, text.data + at, text.size - at);
    }
    if (end && decoder->returns > 0) {
        decoder_decide(decoder, DECODER_LINES_RETURN);
    }
    return buffer_slice(&decoder->output);
}

enum status decoder_feed(struct decoder *decoder, struct slice piece,
                         struct slice *out_text, struct problem *problem)
{
    bool end = piece.size == 0;
    *out_text = slice_of(NULL, 0);
    if ((!decoder->begun || decoder->converts) && !end) {
        buffer_append_slice(&decoder->input, piece);
    }
    if (!decoder->begun) {
        if (decoder->input.size < DECODER_MAGIC_BYTES && !end) {
            return STATUS_OK;
        }
        TRY(decoder_begin(decoder, problem));
        piece = buffer_slice(&decoder->input);
    }
    if (decoder->converts) {
        buffer_clear(&decoder->text);
        TRY(decoder_convert(decoder, end, problem));
        piece = buffer_slice(&decoder->text);
    }
    *out_text = decoder_lines(decoder, piece, end);
    return STATUS_OK;
}

/* Cyrillic, Greek and Asian text shows as long runs of non-ASCII bytes. Western words have
 * none, unless they are made of umlauts. */
static bool decoder_looks_western(struct slice text)
{
    static const char umlauts[] =
        "\xc4\xc5\xc6\xd6\xd8\xdc\xdf\xe4\xe5\xe6\xe9\xf6\xf8\xfc\x80\xa0";
    size_t run = 0;
    bool foreign = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        uint32_t point = 0;
        run = byte >= 0x80 ? run + 1 : 0;
        foreign = run > 0 && (foreign || strchr(umlauts, byte) == NULL);
        if (foreign && run > DECODER_RUN_MAX) {
            return false;
        }
        if ((byte == 0xc3 || byte == 0xe2) &&
            utf8_decode(slice_of(text.data + i, text.size - i), &point) > 0) {
            return false; /* damaged UTF-8 */
        }
    }
    return true;
}

bool decoder_western(struct slice text, struct buffer *out)
{
    /* 0x80 to 0x9f; the other bytes are their own code points. 0: not assigned. */
    static const uint16_t points[] = {
        0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021,
        0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, 0,      0x017d, 0,
        0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014,
        0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178};
    bool western = decoder_looks_western(text);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        unsigned point = byte >= 0x80 && byte < 0xa0 ? points[byte - 0x80] : byte;
        if (point == 0) {
            western = false;
            point = '?';
        }
        if (point >= 0x800) {
            *buffer_extend(out, 1) = (uint8_t)(0xe0 | point >> 12);
            *buffer_extend(out, 1) = (uint8_t)(0x80 | (point >> 6 & 0x3f));
        } else if (point >= 0x80) {
            *buffer_extend(out, 1) = (uint8_t)(0xc0 | point >> 6);
        }
        *buffer_extend(out, 1) = (uint8_t)(point >= 0x80 ? 0x80 | (point & 0x3f) : point);
    }
    return western;
}
