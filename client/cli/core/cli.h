/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One run of souk: the line that was typed, the client (opened when first needed), where
 * output goes. Main thread only.
 */
#ifndef SOUK_CLIENT_CLI_CLI_H
#define SOUK_CLIENT_CLI_CLI_H

#include "client/cli/core/command.h"
#include "client/cli/core/output.h"
#include "client/include/souk/souk.h"

enum {
    CLI_PAGE_ROWS = 1000,
    CLI_DEADLINE_MS = 10000,
    CLI_LIST_MAX = 1000,
};

/* Takes the rows of a watch command in place of standard output. The command then reports no failure of the
 * watch, and leaves it in cli->error. */
struct watch_sink {
    const char *start; /* the token to resume from; may be NULL */
    void (*row)(void *context, const json_t *row);
    /* Ends a message; its token may be empty. False ends the watch. */
    bool (*part)(void *context, const char *token);
    bool (*goes_on)(void *context); /* may run beside the other two */
    void *context;
};

struct cli {
    struct command_line line;
    struct output output;
    const char *address;
    const char *api_key; /* NULL: none */
    struct souk_tls tls; /* authority NULL: plain text */
    int64_t deadline_ms;
    struct souk_read read;               /* of the commands with --max-staleness */
    int64_t request_time_ms;             /* beside --request-id; 0: it needs none */
    const char *program;                 /* argv[0] */
    const struct watch_sink *watch_sink; /* may be NULL */
    struct souk_client *client;
    struct souk_error error; /* of the last call */
    bool replayed; /* the last cli_rpc got the remembered answer of its request id */
    bool output_failure_reported;
};

/* The open client. NULL when the address cannot be right: the exit code is USAGE and it
 * has been said. */
struct souk_client *cli_client(struct cli *cli);
/* For clients of other nodes, opened besides. NULL: plain text. */
const struct souk_tls *cli_tls(const struct cli *cli);

const char *cli_argument(const struct cli *cli, size_t index);
const char *cli_option(const struct cli *cli, const char *name);
bool cli_switch(const struct cli *cli, const char *name);

/* Options of a kind; false: said what is wrong, end with COMMAND_USAGE. Absent options
 * leave *out as it is. */
bool cli_option_number(struct cli *cli, const char *name, int64_t least, int64_t most,
                       int64_t *out);
bool cli_option_duration(struct cli *cli, const char *name, int64_t *out_ms);
/* "52.52,13.40". */
bool cli_option_place(struct cli *cli, const char *name, bool *out_given,
                      int32_t *out_latitude_e7, int32_t *out_longitude_e7);

/* What an option lists with commas between; `copy` is to be freed, whatever was said. */
struct cli_list {
    const char *items[CLI_LIST_MAX];
    size_t count;
    char *copy;
};
/* `least` (0 or 1) to `most` (up to CLI_LIST_MAX) of them; '' lists none, and so does an
 * absent option. */
bool cli_option_list(struct cli *cli, const char *name, size_t least, size_t most,
                     struct cli_list *list);

/* --request-id and --request-time; a time that is not given is `now_ms`, but not that of
 * `outcome`, whose id is its argument. */
bool cli_request_options(struct cli *cli, int64_t now_ms);

/* From here on Ctrl-C, or a wish to end, ends nothing but is told; any thread may ask. A
 * read or a wait that it meets ends with EINTR. */
void cli_catch_interrupts(void);
bool cli_interrupted(void);

/* Says what is wrong with the command line, and how to get help. */
enum command_exit cli_usage(struct cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Says why cli->error happened and what to do next; the exit code that fits. */
enum command_exit cli_failed(struct cli *cli);
/* A failure without a server. */
enum command_exit cli_problem(struct cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Says once why standard output could not be written. Returns COMMAND_FAILED. */
enum command_exit cli_output_failed(struct cli *cli);

/* Asks on `talk` and takes y, Y or yes from `in` for a yes; anything else, and the end of
 * the input, is a no. */
bool cli_confirms(FILE *in, FILE *talk, const char *question);

/* The commands that have a handler of their own. */
enum command_exit cli_apply(struct cli *cli);
enum command_exit cli_bench(struct cli *cli);
enum command_exit cli_call(struct cli *cli);
enum command_exit cli_cert_authority(struct cli *cli);
enum command_exit cli_cert_node(struct cli *cli);
enum command_exit cli_cert_client(struct cli *cli);
enum command_exit cli_cert_revoke(struct cli *cli);
enum command_exit cli_backup_archive(struct cli *cli);
enum command_exit cli_backup_create(struct cli *cli);
enum command_exit cli_backup_fetch(struct cli *cli);
enum command_exit cli_backup_forget_archive(struct cli *cli);
enum command_exit cli_backup_forget_journal(struct cli *cli);
enum command_exit cli_backup_journal(struct cli *cli);
enum command_exit cli_backup_list(struct cli *cli);
enum command_exit cli_backup_replay(struct cli *cli);
enum command_exit cli_backup_run(struct cli *cli);
enum command_exit cli_backup_verify(struct cli *cli);
enum command_exit cli_completion(struct cli *cli);
enum command_exit cli_console(struct cli *cli);
enum command_exit cli_customer_insights(struct cli *cli);
enum command_exit cli_customer_purge(struct cli *cli);
enum command_exit cli_demo(struct cli *cli);
enum command_exit cli_demo_store(struct cli *cli);
enum command_exit cli_diff(struct cli *cli);
enum command_exit cli_export(struct cli *cli);
enum command_exit cli_help(struct cli *cli);
enum command_exit cli_hold_batch(struct cli *cli);
enum command_exit cli_hold_stream(struct cli *cli);
enum command_exit cli_import(struct cli *cli);
enum command_exit cli_import_undo(struct cli *cli);
enum command_exit cli_kafka(struct cli *cli);
enum command_exit cli_manual(struct cli *cli);
enum command_exit cli_sku_stream(struct cli *cli);
enum command_exit cli_status_show(struct cli *cli, json_t *cluster,
                                  const json_t *response);
enum command_exit cli_stock_audit(struct cli *cli);
enum command_exit cli_stock_batch(struct cli *cli);
enum command_exit cli_stock_count_submit(struct cli *cli);
enum command_exit cli_stock_forecast(struct cli *cli);
enum command_exit cli_stock_review(struct cli *cli);
enum command_exit cli_stock_stream(struct cli *cli);
enum command_exit cli_stock_watch(struct cli *cli);
enum command_exit cli_hold_watch(struct cli *cli);
enum command_exit cli_top(struct cli *cli);
enum command_exit cli_version(struct cli *cli);

#endif
