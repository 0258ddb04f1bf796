/* SPDX-License-Identifier: Apache-2.0 */
/* Copies a backup out of the cluster, with retries, and reads a stored one back. Shows progress. */
#ifndef SOUK_CLIENT_CLI_BACKUP_TRANSFER_H
#define SOUK_CLIENT_CLI_BACKUP_TRANSFER_H

#include "client/cli/backup/location.h"
#include "client/cli/core/cli.h"
#include "shard/backup/backup_format.h"

/* Other work, which runs between the pages of a backup. */
struct backup_interlude {
    void (*run)(void *context);
    void *context;
};

struct backup_job {
    /* In. */
    struct cli *cli;
    const struct location *location;          /* NULL: standard output */
    const char *file_name;                    /* NULL: the partial form of `name` */
    int64_t retry_ms;                         /* the time left for waiting */
    bool skips_partial;                       /* the file gets `name` at once */
    const struct backup_interlude *interlude; /* may be NULL */
    /* Out. */
    struct backup_name name;
    uint64_t bytes;
    size_t shards;
    int64_t pause_ms;
    unsigned attempts;
};

/* A failure has been reported, and leaves no file if the location lets it delete one. */
enum command_exit backup_download(struct backup_job *job);
/* After a call that began at `started_us` has failed with cli->error. True: it may succeed if it is
 * repeated, and this has said so and waited. */
bool backup_retry(struct backup_job *job, uint64_t started_us);

/* Calls an RPC that may be repeated, as cli_rpc_try does, and retries for up to `retry_ms`. The response has no
 * default values, so that its messages can be sent again. `out_response` may be NULL. */
bool backup_call(struct cli *cli, int64_t retry_ms, const char *method, json_t *request,
                 json_t **out_response);

/* Reads and checks one file; a NULL location is standard input. `copy` and `interlude` may be NULL. Close the summary's
 * header whatever the result. */
MUST_USE enum status backup_check(const struct location *location, const char *name,
                                  FILE *copy, const struct backup_interlude *interlude,
                                  struct backup_summary *out_summary,
                                  struct problem *problem);
/* A header has no timeline. */
struct backup_name backup_name_of(const struct backup_header *header);
/* A bytes field of a response, which JSON has in base64. */
struct slice backup_bytes(const json_t *response, const char *key, struct buffer *into);
/* True at most once in a few seconds. */
bool backup_progress_due(uint64_t *shown_us);

#endif
