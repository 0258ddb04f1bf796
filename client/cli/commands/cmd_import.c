/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/datasets/import_retail.h"
#include "client/cli/import/import_job.h"
#include "client/cli/import/import_record.h"
#include "client/cli/import/order_files.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/memory.h"

static const char import_set_kinds[] = "sessions|histories|baskets";

static enum command_exit import_run(struct import_job *job, const char *kind)
{
    if (job->reader == NULL) {
        return import_sets(job, kind);
    }
    return strcmp(kind, "online-retail") == 0 ? import_retail(job)
                                              : import_souk(job, kind);
}

/* NULL for a data set that is no table. */
static const struct schema *import_schema_of(const char *kind)
{
    if (schema_listed(import_set_kinds, kind)) {
        return NULL;
    }
    return strcmp(kind, "online-retail") == 0 ? &retail_schema
                                              : import_schema(import_kind_of(kind));
}

static enum command_exit import_file(struct cli *cli)
{
    const char *kind = strchr(cli->line.command->path, ' ') + 1,
               *path = cli_argument(cli, 0);
    const struct schema *schema = import_schema_of(kind);
    struct file_reader *reader = NULL;
    struct import_job *job;
    enum command_exit result = COMMAND_USAGE;
    if (schema != NULL && (reader = file_reader_open(cli, schema)) == NULL) {
        return COMMAND_USAGE;
    }
    job = memory_zalloc(sizeof *job);
    if (import_job_init(job, cli, path)) {
        job->reader = reader;
        result = cli_client(cli) != NULL ? import_run(job, kind) : COMMAND_USAGE;
        import_job_close(job);
    }
    file_reader_free(reader);
    free(job);
    return result;
}

enum command_exit cli_import(struct cli *cli)
{
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        const char *path = cli_argument(cli, i);
        struct stat file;
        if (stat(path, &file) == 0 && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode)) {
            return cli_problem(cli,
                               "%s: an import reads its file more than once; save the "
                               "data in a file first",
                               path);
        }
    }
    return strcmp(cli->line.command->path, "import orders") == 0 ? import_orders(cli)
                                                                 : import_file(cli);
}
