/* SPDX-License-Identifier: Apache-2.0 */
/* Reads all files of `souk import orders` before anything is sent, and then hands out their orders. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_FILES_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_FILES_H

#include "client/cli/import/order_sender.h"
#include "client/cli/import/order_spool.h"
#include "client/cli/reader/reader_cli.h"

/* Zeroed but for `cli` at first. The files are the command's arguments. */
struct order_files {
    struct cli *cli;
    struct file_reader *readers[COMMAND_ARGUMENTS_MAX];
    struct order_spool spool;
    struct hash_table sources; /* their hashes */
    struct warnings warnings;
    struct preview preview; /* of a dry run */
    uint64_t rows;
    uint64_t skipped_rows;
};

/* Any result but COMMAND_OK has been reported. */
enum command_exit order_files_read(struct order_files *files);
/*
 * Sends the orders, oldest first, and gives each result to options->on_result, also that of an order whose rows are
 * wrong. Without a client, only those have one. Any result but COMMAND_OK has been reported.
 */
enum command_exit order_files_send(struct order_files *files,
                                   const struct order_sender_options *options);
/* Reads a row of the result with this tag, from the last. Returns the tag for the next row, or 0. */
uint64_t order_files_row(const struct order_files *files, uint64_t tag,
                         struct order_row *out);
/* Whether the result with this tag is the last of its order's versions. */
bool order_tag_is_last(uint64_t tag);
/* Whether --source or a row names the source. That of an order that began in Souk is "". */
bool order_files_cover(const struct order_files *files, const char *source);
void order_files_close(struct order_files *files);

/* The command, in import_orders.c, and its --compare, in order_compare.c. */
enum command_exit import_orders(struct cli *cli);
enum command_exit order_compare(struct order_files *files,
                                struct order_sender_options options);

#endif
