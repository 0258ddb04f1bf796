/* SPDX-License-Identifier: Apache-2.0 */
#include <pthread.h>

#include "client/cli/commands/rows/rows.h"
#include "shard/base/memory.h"

static const struct command_option table_globals[] = {
    {"output", "FORMAT", "table (default), json, jsonl, yaml or csv"},
    {"address", "HOST:PORT",
     "node address, or several separated by commas (SOUK_ADDRESS)"},
    {"deadline", "DURATION", "deadline of the request, including retries (10s)"},
    {"tls-authority", "FILE",
     "use TLS, trusting this CA certificate (SOUK_TLS_AUTHORITY)"},
    {"tls-certificate", "FILE",
     "client certificate for mutual TLS (SOUK_TLS_CERTIFICATE)"},
    {"tls-key", "FILE", "private key of the client certificate (SOUK_TLS_KEY)"},
    {"api-key-file", "FILE",
     "file with an API key (SOUK_API_KEY_FILE; or the key in SOUK_API_KEY)"},
    {"help", NULL, "show help for a command (-h)"},
    {"version", NULL, "print the version and exit"},
    {NULL, NULL, NULL},
};

static struct command_table table = {.globals = table_globals};

static void table_join(void)
{
#define AREA_ENTRY(AREA, SECTION) {&command_rows_##AREA, SECTION},
    static const struct {
        const struct command_rows *rows;
        const char *section;
    } areas[] = {COMMAND_AREAS(AREA_ENTRY){NULL, NULL}};
    size_t count = 0;
    for (size_t i = 0; areas[i].rows != NULL; i++) {
        count += areas[i].rows->count;
    }
    struct command *commands = memory_alloc(count * sizeof *commands);
    for (size_t i = 0; areas[i].rows != NULL; i++) {
        for (size_t k = 0; k < areas[i].rows->count; k++) {
            commands[table.count] = areas[i].rows->rows[k];
            commands[table.count++].section = areas[i].section;
        }
    }
    table.commands = commands;
}

const struct command_table *command_table(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, table_join);
    return &table;
}
