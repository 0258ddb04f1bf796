/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/import_file.h"

#include "client/cli/formats/json_rows.h"

static enum status import_file_json(struct source *source, struct slice piece,
                                    struct json_rows *rows, struct problem *problem)
{
    while (piece.size > 0) {
        TRY(json_rows_feed(rows, piece));
        TRY(source_read(source, &piece, problem));
    }
    return json_rows_finish(rows);
}

static enum status import_file_csv(struct source *source, struct slice piece,
                                   struct csv_reader *reader, struct problem *problem)
{
    while (piece.size > 0) {
        TRY(csv_reader_feed(reader, piece));
        TRY(source_read(source, &piece, problem));
    }
    return csv_reader_finish(reader);
}

static enum status import_file_pieces(struct source *source,
                                      const struct csv_callbacks *callbacks,
                                      struct problem *problem)
{
    struct slice piece;
    enum status status;
    TRY(source_read(source, &piece, problem));
    if (callbacks->names && json_rows_begin(piece)) {
        struct json_rows *rows = json_rows_new(callbacks);
        status = import_file_json(source, piece, rows, problem);
        json_rows_free(rows);
    } else {
        struct csv_reader *reader = csv_reader_new(callbacks);
        status = import_file_csv(source, piece, reader, problem);
        csv_reader_free(reader);
    }
    return status;
}

enum status import_file_read(const char *path, const struct csv_callbacks *callbacks,
                             char *out_digest, struct problem *problem)
{
    struct source *source = NULL;
    enum status status;
    TRY(source_open(path, &source, problem));
    status = import_file_pieces(source, callbacks, problem);
    if (status == STATUS_OK && out_digest != NULL) {
        source_digest(source, out_digest);
    }
    source_close(source);
    return status;
}
