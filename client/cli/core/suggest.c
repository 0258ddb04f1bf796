/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/suggest.h"

#include <string.h>

enum {
    WORD_BYTES_MAX = 32,
    SHORT_WORD_BYTES = 4, /* up to here one edit is accepted, beyond it two */
    PREFIX_BYTES_MIN = 3,
};

struct search {
    const char *typed;
    size_t size;
    size_t bound; /* a better match has fewer edits than this */
    const char *best;
};

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Counts insertions, deletions, substitutions and swaps of neighbours (the optimal string
 * alignment distance). Both sizes are at most WORD_BYTES_MAX. */
static size_t edit_distance(const char *a, size_t a_size, const char *b, size_t b_size)
{
    size_t edits[WORD_BYTES_MAX + 1][WORD_BYTES_MAX + 1] = {{0}};
    for (size_t i = 0; i <= a_size; i++) {
        for (size_t k = 0; k <= b_size; k++) {
            if (i == 0 || k == 0) {
                edits[i][k] = i + k;
                continue;
            }
            edits[i][k] = smaller(smaller(edits[i - 1][k], edits[i][k - 1]) + 1,
                                  edits[i - 1][k - 1] + (a[i - 1] != b[k - 1]));
            if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1]) {
                edits[i][k] = smaller(edits[i][k], edits[i - 2][k - 2] + 1);
            }
        }
    }
    return edits[a_size][b_size];
}

static struct search search_start(const char *typed, size_t size)
{
    return (struct search){typed, size, size <= SHORT_WORD_BYTES ? 2 : 3, NULL};
}

/* An abbreviation counts as one edit. */
static void search_offer(struct search *search, const char *name, const char *answer)
{
    if (search->size > WORD_BYTES_MAX || strlen(name) > WORD_BYTES_MAX) {
        return;
    }
    bool abbreviated = search->size >= PREFIX_BYTES_MIN &&
                       strncmp(name, search->typed, search->size) == 0;
    size_t edits =
        abbreviated ? 1 : edit_distance(search->typed, search->size, name, strlen(name));
    if (edits < search->bound) {
        search->bound = edits;
        search->best = answer;
    }
}

/* The only command that ends in `word`, for somebody who left out its group. */
static const char *only_path_ending_in(const struct command_table *table,
                                       const char *word)
{
    const char *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < table->count; i++) {
        const char *last = strrchr(table->commands[i].path, ' ');
        if (last != NULL && strcmp(last + 1, word) == 0) {
            found = table->commands[i].path;
            count++;
        }
    }
    return count == 1 ? found : NULL;
}

const char *suggest_command(const struct command_table *table,
                            const struct command *parent, const char *word)
{
    struct search search = search_start(word, strlen(word));
    for (size_t i = 0; i < table->count; i++) {
        const char *name = command_child_name(parent, &table->commands[i]);
        if (name != NULL) {
            search_offer(&search, name, table->commands[i].path);
        }
    }
    return search.best == NULL && parent == NULL ? only_path_ending_in(table, word)
                                                 : search.best;
}

static void search_options(struct search *search, const struct command_option *options)
{
    for (; options->name != NULL; options++) {
        search_offer(search, options->name, options->name);
    }
}

const char *suggest_option(const struct command_table *table,
                           const struct command *command, const char *name, size_t size)
{
    struct search search = search_start(name, size);
    if (command != NULL) {
        search_options(&search, command->options);
    }
    search_options(&search, table->globals);
    return search.best;
}
