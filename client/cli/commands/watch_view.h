/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What all watches of the command line share: events shown as they come, up to --limit, and
 * on the way out the command that goes on from there.
 *
 *     watch_view_open      options and client; false: said what is wrong
 *     watch_view_show, watch_view_part     as messages come
 *     watch_view_end       what the command exits with;  watch_view_close
 *
 * Callbacks of the library come one at a time, on its own thread.
 */
#ifndef SOUK_CLIENT_CLI_WATCH_VIEW_H
#define SOUK_CLIENT_CLI_WATCH_VIEW_H

#include "client/cli/commands/token_file.h"
#include "client/cli/core/cli_rpc.h"
#include "shard/base/buffer.h"

struct watch_view {
    struct cli *cli;
    void (*title)(void); /* of the table */
    void (*line)(const json_t *event);
    int64_t left;        /* changes until --limit; below 0 once it is passed */
    json_t *events;      /* of -o json, which are written at the end */
    struct buffer token; /* after the last message that was shown */
    struct buffer
        written;       /* the token after the last message that was written completely */
    const char *start; /* the token of --token, or else of --token-file; or NULL */
    struct buffer stored;
    struct token_file file;
    struct problem file_problem; /* its status is OK until a save fails */
    uint64_t next_notice_us;     /* when it may next say that it waits */
    bool limit_reached;
    bool titled;
};

/* `cli`, `title` and `line` are set. To be closed in any case. */
bool watch_view_open(struct watch_view *view);
void watch_view_close(struct watch_view *view);

void watch_view_show(struct watch_view *view, json_t *event); /* takes the reference */
/* Ends a message that had so many changes. A token cannot point into a message, so each is shown
 * whole, even past --limit. False: the watch is to end. */
bool watch_view_part(struct watch_view *view, size_t change_count,
                     const char *resume_token);
/* Shows one response, given in CLI_JSON_FORMAT, through the view in the command's row. That
 * view has the keys snapshot, changes and resume_token. Returns as watch_view_part. */
bool watch_view_response(struct watch_view *view, const char *json);
/* For souk_*_watch: does it go on after a pause? */
bool watch_view_pause(void *context);
enum command_exit watch_view_end(struct watch_view *view, enum souk_code code);

#endif
