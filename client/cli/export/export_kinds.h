/* SPDX-License-Identifier: Apache-2.0 */
/* What can be exported: the columns of each kind, and how one page of it is read and written. */
#ifndef SOUK_CLIENT_CLI_EXPORT_KINDS_H
#define SOUK_CLIENT_CLI_EXPORT_KINDS_H

#include "client/cli/core/cli.h"
#include "client/cli/core/progress.h"
#include "client/cli/export/export_file.h"
#include "client/cli/export/export_rows.h"

struct export_job;

struct export_kind {
    const char *name;
    const char *columns[EXPORT_COLUMNS_MAX];
    /* Writes the page behind job->file.token and counts it; false: cli->error says why,
     * or job->problem. */
    bool (*page)(struct export_job *job);
    uint64_t (*total)(const struct souk_totals *totals);
    bool widened; /* an earlier release wrote fewer columns */
};

struct export_job {
    struct cli *cli;
    const struct export_kind *kind;
    enum export_format format;
    struct export_file file;
    struct problem problem; /* of the file */
    struct progress progress;
    struct souk_movement_list_request movements; /* the filters; times are 0 if absent */
    uint64_t skipped;   /* rows outside those times, in this run */
    uint64_t page_rows; /* written since the last page was noted */
    int64_t promised;   /* units of levels that holds have */
    uint64_t anonymous; /* events whose actor has no profile */
    bool below_level_3;
    bool buyers_denied;
};

/* The name is that of a kind. */
const struct export_kind *export_kind_of(const char *name);

#endif
