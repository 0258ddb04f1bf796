/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/command.h"

#include <string.h>

#include "client/cli/core/suggest.h"

const char *command_child_name(const struct command *parent, const struct command *child)
{
    const char *name = child->path;
    if (parent != NULL) {
        size_t size = strlen(parent->path);
        if (strncmp(name, parent->path, size) != 0 || name[size] != ' ') {
            return NULL;
        }
        name += size + 1;
    }
    return strchr(name, ' ') == NULL ? name : NULL;
}

static const struct command *command_find(const struct command_table *table,
                                          const char *path)
{
    for (size_t i = 0; i < table->count; i++) {
        if (strcmp(table->commands[i].path, path) == 0) {
            return &table->commands[i];
        }
    }
    return NULL;
}

static const struct command_option *
command_option_find(const struct command_option *options, const char *name, size_t size)
{
    for (; options->name != NULL; options++) {
        if (strlen(options->name) == size && memcmp(options->name, name, size) == 0) {
            return options;
        }
    }
    return NULL;
}

/* -5 is a quantity, --ttl and -o are options. */
static bool command_is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && !(word[1] >= '0' && word[1] <= '9');
}

static bool command_option_add(struct command_line *line, const char *name,
                               const char *value)
{
    if (line->option_count == sizeof line->options / sizeof line->options[0]) {
        return false;
    }
    line->options[line->option_count].name = name;
    line->options[line->option_count].value = value;
    line->option_count++;
    return true;
}

/* The words being parsed, and where a complaint goes. */
struct command_words {
    const struct command_table *table;
    char **words;
    int count;
    int at;
    char *message;
    size_t message_size;
};

static const struct command_option *
command_option_known(const struct command_words *words, const struct command_line *line,
                     const char *name, size_t size)
{
    const struct command_option *option = NULL;
    if (line->command != NULL) {
        option = command_option_find(line->command->options, name, size);
    }
    return option ? option : command_option_find(words->table->globals, name, size);
}

/* One word that begins with a dash; advances over its value. */
static bool command_parse_option(struct command_words *words, struct command_line *line)
{
    const char *word = words->words[words->at];
    const char *name = strcmp(word, "-o") == 0   ? "output"
                       : strcmp(word, "-h") == 0 ? "help"
                       : strcmp(word, "-f") == 0 ? "file"
                                                 : word + strspn(word, "-");
    size_t size = strcspn(name, "=");
    const struct command_option *option = command_option_known(words, line, name, size);
    const char *value = name[size] == '=' ? name + size + 1 : NULL;
    if (size == 4 && memcmp(name, "help", 4) == 0) {
        line->help = true;
        return true;
    }
    if (option == NULL) {
        const char *meant = suggest_option(words->table, line->command, name, size);
        snprintf(words->message, words->message_size, "unknown option '%s'%s%s%s", word,
                 meant ? "; did you mean '--" : "", meant ? meant : "",
                 meant ? "'?" : "");
        return false;
    }
    if (option->value == NULL) {
        value = value ? value : "";
    } else if (value == NULL && ++words->at < words->count) {
        value = words->words[words->at];
    }
    if (value == NULL) {
        snprintf(words->message, words->message_size, "--%s wants a value: --%s %s",
                 option->name, option->name, option->value);
        return false;
    }
    if (!command_option_add(line, option->name, value)) {
        snprintf(words->message, words->message_size, "too many options");
        return false;
    }
    return true;
}

/* Follows one more word down the tree; false when it is not a command there. */
static bool command_descend(const struct command_table *table, struct command_line *line,
                            const char *word)
{
    char path[128];
    const struct command *next;
    snprintf(path, sizeof path, "%s%s%s", line->command ? line->command->path : "",
             line->command ? " " : "", word);
    next = command_find(table, path);
    if (next != NULL) {
        line->command = next;
    }
    return next != NULL;
}

static bool command_is_group(const struct command_line *line)
{
    return line->command == NULL || line->command->run == NULL;
}

static bool command_check(const struct command_line *line, char *message, size_t size)
{
    const struct command *command = line->command;
    if (line->help || command_is_group(line)) {
        return true;
    }
    if (line->argument_count < command->least) {
        snprintf(message, size, "too few arguments: souk %s %s", command->path,
                 command->arguments);
        return false;
    }
    if (line->argument_count > command->most) {
        snprintf(message, size, "unexpected argument '%s': souk %s%s%s",
                 line->arguments[command->most], command->path,
                 command->arguments[0] != '\0' ? " " : "", command->arguments);
        return false;
    }
    return true;
}

void command_unknown(const struct command_table *table, const struct command *parent,
                     const char *word, char *message, size_t message_size)
{
    const char *meant = suggest_command(table, parent, word);
    snprintf(message, message_size, "no command '%s%s%s'%s%s%s",
             parent ? parent->path : "", parent ? " " : "", word,
             meant ? "; did you mean '" : "", meant ? meant : "", meant ? "'?" : "");
}

bool command_parse(const struct command_table *table, int argc, char *argv[],
                   struct command_line *line, char *message, size_t message_size)
{
    struct command_words words = {table, argv, argc, 1, message, message_size};
    bool only_arguments = false;
    memset(line, 0, sizeof *line);
    for (; words.at < argc; words.at++) {
        const char *word = argv[words.at];
        if (!only_arguments && strcmp(word, "--") == 0) {
            only_arguments = true;
        } else if (!only_arguments && command_is_option(word)) {
            if (!command_parse_option(&words, line)) {
                return false;
            }
        } else if (line->argument_count == 0 && command_descend(table, line, word)) {
            continue;
        } else if (command_is_group(line)) {
            command_unknown(table, line->command, word, message, message_size);
            return false;
        } else if (line->argument_count == COMMAND_ARGUMENTS_MAX) {
            snprintf(message, message_size, "more than %d arguments",
                     COMMAND_ARGUMENTS_MAX);
            return false;
        } else {
            line->arguments[line->argument_count++] = word;
        }
    }
    return command_check(line, message, message_size);
}

const char *command_option(const struct command_line *line, const char *name)
{
    for (size_t i = line->option_count; i-- > 0;) {
        if (strcmp(line->options[i].name, name) == 0) {
            return line->options[i].value;
        }
    }
    return NULL;
}

/* One word, in quotes where a shell would read more into it. */
static void command_again_word(const char *word, FILE *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789-_.,:/@+%=";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        fprintf(out, " %s", word);
        return;
    }
    fputs(" '", out);
    for (; *word != '\0'; word++) {
        fputs(*word == '\'' ? "'\\" : "", out);
        fputc(*word, out);
        fputs(*word == '\'' ? "'" : "", out);
    }
    fputc('\'', out);
}

void command_again(const struct command_table *table, const struct command_line *line,
                   const char *option, const char *value, FILE *out)
{
    const struct command_words words = {.table = table};
    bool dashed = false;
    fprintf(out, "souk %s --%s", line->command->path, option);
    command_again_word(value, out);
    for (size_t i = 0; i < line->option_count; i++) {
        const char *name = line->options[i].name;
        const struct command_option *known =
            command_option_known(&words, line, name, strlen(name));
        if (strcmp(name, option) != 0) {
            fprintf(out, " --%s", name);
            if (known != NULL && known->value != NULL) {
                command_again_word(line->options[i].value, out);
            }
        }
    }
    for (size_t i = 0; i < line->argument_count; i++) {
        dashed = dashed || command_is_option(line->arguments[i]);
    }
    fputs(dashed ? " --" : "", out);
    for (size_t i = 0; i < line->argument_count; i++) {
        command_again_word(line->arguments[i], out);
    }
}
