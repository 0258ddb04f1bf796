/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/help.h"

#include <string.h>

static void command_help_options(const struct command_option *options, const char *title,
                                 FILE *out)
{
    if (options->name == NULL) {
        return;
    }
    fprintf(out, "\n%s:\n", title);
    for (; options->name != NULL; options++) {
        char left[64];
        snprintf(left, sizeof left, "%s--%s%s%s",
                 strcmp(options->name, "output") == 0 ? "-o, " : "", options->name,
                 options->value ? " " : "", options->value ? options->value : "");
        fprintf(out, "  %-26s %s\n", left, options->summary);
    }
}

/* The top level has a heading for each section. */
static void command_help_children(const struct command_table *table,
                                  const struct command *parent, FILE *out)
{
    const char *section = "";
    for (size_t i = 0; i < table->count; i++) {
        const struct command *child = &table->commands[i];
        const char *name = command_child_name(parent, child);
        char left[64];
        if (name == NULL) {
            continue;
        }
        const char *heading = parent == NULL ? child->section : "Commands";
        if (strcmp(section, heading) != 0) {
            section = heading;
            fprintf(out, "\n%s:\n", section);
        }
        snprintf(left, sizeof left, "%s %s", name, child->run ? child->arguments : "...");
        fprintf(out, "  %-34s %s\n", left, child->summary);
    }
}

static void command_help_examples(const char *examples, FILE *out)
{
    if (examples != NULL) {
        fprintf(out, "\nExamples:\n%s", examples);
    }
}

static void command_help_top(const struct command_table *table, FILE *out)
{
    fprintf(out, "souk - inventory and recommendations from the command line\n\n"
                 "Usage: souk COMMAND ... [OPTIONS]\n");
    command_help_children(table, NULL, out);
    command_help_options(table->globals, "Global options", out);
    command_help_examples(
        "  souk demo                      start a cluster with sample data\n"
        "  souk status                    show nodes, shards and totals\n"
        "  souk stock list --limit 10     list stock levels\n"
        "  souk hold create MUG-RED:2     reserve two units\n",
        out);
    fprintf(out, "\nWrites are idempotent. To retry one by hand, repeat the command with "
                 "the same\n"
                 "--request-id: it is applied once and returns the same result.\n");
    fprintf(out, "\nExit codes: " COMMAND_EXITS ".\n"
                 "More: souk COMMAND --help\n");
}

void command_help(const struct command_table *table, const struct command *command,
                  FILE *out)
{
    if (command == NULL) {
        command_help_top(table, out);
        return;
    }
    fprintf(out, "souk %s - %s\n\n", command->path, command->summary);
    if (command->run == NULL) {
        fprintf(out, "Usage: souk %s COMMAND ... [OPTIONS]\n", command->path);
    } else {
        fprintf(out, "Usage: souk %s%s%s [OPTIONS]\n", command->path,
                command->arguments[0] ? " " : "", command->arguments);
    }
    command_help_children(table, command, out);
    if (command->details != NULL) {
        fprintf(out, "\n%s", command->details);
    }
    command_help_options(command->options, "Options", out);
    command_help_options(table->globals, "Global options", out);
    command_help_examples(command->examples, out);
}
