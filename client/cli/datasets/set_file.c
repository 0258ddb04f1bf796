/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/datasets/set_file.h"

#include "client/cli/datasets/set_clicks.h"
#include "client/cli/formats/decoder.h"

static enum status import_set_pieces(struct source *source, struct set_reader *reader,
                                     struct decoder *decoder, struct problem *problem)
{
    struct slice piece, text;
    do {
        TRY(source_read(source, &piece, problem));
        TRY(decoder_feed(decoder, piece, &text, problem));
        TRY(set_reader_feed(reader, text, problem));
    } while (piece.size > 0);
    return set_reader_finish(reader, problem);
}

enum status import_file_read_set(const char *path, enum set_format *format, bool detect,
                                 const struct set_callbacks *callbacks, char *out_digest,
                                 struct problem *problem)
{
    struct source *source = NULL;
    struct set_reader *reader;
    struct decoder *decoder;
    enum status status;
    if (detect && *format == SET_SESSION_LINES && set_clicks_detect(path)) {
        *format = SET_SESSION_CLICKS;
    }
    if (*format == SET_SESSION_CLICKS) {
        return set_clicks_read(path, callbacks, out_digest, problem);
    }
    TRY(source_open(path, out_digest != NULL, &source, problem));
    reader = set_reader_new(*format, detect, callbacks);
    decoder = decoder_new(NULL);
    status = import_set_pieces(source, reader, decoder, problem);
    decoder_free(decoder);
    if (status == STATUS_OK && out_digest != NULL) {
        source_digest(source, out_digest);
    }
    *format = set_reader_format(reader);
    set_reader_free(reader);
    source_close(source);
    return status;
}
