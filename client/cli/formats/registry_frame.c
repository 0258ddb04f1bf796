/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/formats/registry_frame.h"

enum {
    REGISTRY_FRAME_BYTES = 5,
};

struct slice registry_frame_strip(struct slice value)
{
    const bool framed =
        value.size > REGISTRY_FRAME_BYTES && value.data[0] == 0 &&
        (value.data[REGISTRY_FRAME_BYTES] == '{' ||
         (value.data[REGISTRY_FRAME_BYTES] == '"' && value.data[value.size - 1] == '"'));
    return framed ? slice_of(value.data + REGISTRY_FRAME_BYTES,
                             value.size - REGISTRY_FRAME_BYTES)
                  : value;
}

/* A schema's id may contain the byte of a line feed. */
static struct slice registry_lines_strip(struct registry_lines *lines)
{
    size_t kept = 0;
    for (size_t i = 0; i < lines->text.size; i++) {
        const uint8_t byte = lines->text.data[i];
        if (lines->frame_left > 0) {
            lines->frame_left--;
        } else if (!lines->in_line && byte == 0) {
            lines->frame_left = REGISTRY_FRAME_BYTES - 1;
        } else {
            lines->text.data[kept++] = byte;
            lines->in_line = byte != '\n';
        }
    }
    return slice_of(lines->text.data, kept);
}

struct slice registry_lines_feed(struct registry_lines *lines, struct slice piece)
{
    struct buffer *text = &lines->text;
    if (lines->state == REGISTRY_PLAIN) {
        return piece;
    }
    if (lines->state == REGISTRY_FRAMED) {
        buffer_clear(text);
    }
    if (piece.size > 0) {
        buffer_append_slice(text, piece);
    }
    if (lines->state == REGISTRY_UNDECIDED) {
        const bool enough = text->size > REGISTRY_FRAME_BYTES;
        if (!enough && piece.size > 0 && text->data[0] == 0) {
            return slice_of(NULL, 0);
        }
        /* Text in UTF-16 has no second zero, and text in UTF-32 has no brace there. */
        lines->state = enough && text->data[0] == 0 && text->data[1] == 0 &&
                               text->data[REGISTRY_FRAME_BYTES] == '{'
                           ? REGISTRY_FRAMED
                           : REGISTRY_PLAIN;
    }
    return lines->state == REGISTRY_FRAMED ? registry_lines_strip(lines)
                                           : buffer_slice(text);
}
