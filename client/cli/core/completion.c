/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/completion.h"

#include <string.h>

#define OUTPUT_FORMATS "table json jsonl yaml csv"

/* Writes one candidate. */
typedef void completion_writer(const char *dashes, const char *name, const char *summary,
                               FILE *out);

static void write_children(const struct command_table *table,
                           const struct command *parent, completion_writer *write,
                           FILE *out)
{
    for (size_t i = 0; i < table->count; i++) {
        const char *name = command_child_name(parent, &table->commands[i]);
        if (name != NULL) {
            write("", name, table->commands[i].summary, out);
        }
    }
}

static void write_options(const struct command_option *options, completion_writer *write,
                          FILE *out)
{
    for (; options->name != NULL; options++) {
        write("--", options->name, options->summary, out);
    }
}

/* Sets $found to the deepest command among the words before the cursor, which are "$@". Any
 * other word, such as the value of an option, is passed over. */
static void write_search(const struct command_table *table, FILE *out)
{
    fputs("    local found='' typed\n"
          "    for typed in \"$@\"; do\n"
          "        case \"$found $typed\" in\n",
          out);
    for (size_t i = 0; i < table->count; i++) {
        fprintf(out, "%s' %s'", i > 0 ? "|" : "        ", table->commands[i].path);
    }
    fputs(") found=\"$found $typed\" ;;\n"
          "        esac\n"
          "    done\n",
          out);
}

static void bash_word(const char *dashes, const char *name, const char *summary,
                      FILE *out)
{
    (void)summary;
    fprintf(out, " %s%s", dashes, name);
}

void completion_bash(const struct command_table *table, FILE *out)
{
    fputs("# bash completion for souk; load it with: source <(souk completion)\n"
          "_souk()\n{\n"
          "    local words files=default\n"
          "    set -- \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"\n"
          "    if [ \"${1-}\" = help ]; then shift; files=; fi\n",
          out);
    write_search(table, out);
    fputs("    case \"$found\" in\n    '') words='", out);
    write_children(table, NULL, bash_word, out);
    for (size_t i = 0; i < table->count; i++) {
        fprintf(out, "' ;;\n    ' %s') words='", table->commands[i].path);
        write_children(table, &table->commands[i], bash_word, out);
        write_options(table->commands[i].options, bash_word, out);
    }
    fputs("' ;;\n    esac\n    words+='", out);
    write_options(table->globals, bash_word, out);
    fputs("'\n    case \"${COMP_WORDS[COMP_CWORD-1]}\" in\n"
          "    -o|--output) words='" OUTPUT_FORMATS "' files= ;;\n"
          "    esac\n"
          "    [ -n \"$files\" ] || compopt +o default 2> /dev/null\n"
          "    COMPREPLY=($(compgen ${files:+-o default} -W \"$words\" -- "
          "\"${COMP_WORDS[COMP_CWORD]}\"))\n"
          "}\ncomplete -o default -F _souk souk\n",
          out);
}

static void zsh_word(const char *dashes, const char *name, const char *summary, FILE *out)
{
    fprintf(out, "\n            '%s%s:", dashes, name);
    for (; *summary != '\0'; summary++) {
        fputs(*summary == '\'' ? "'\\'" : "", out);
        fputc(*summary, out);
    }
    fputc('\'', out);
}

void completion_zsh(const struct command_table *table, FILE *out)
{
    fputs("#compdef souk\n"
          "# zsh completion for souk; load it after compinit with: source <(souk "
          "completion zsh)\n"
          "_souk()\n{\n"
          "    local -a children flags\n"
          "    local files=_files\n"
          "    set -- \"${(@)words[2,CURRENT-1]}\"\n"
          "    if [[ $1 == help ]]; then shift; files=false; fi\n",
          out);
    write_search(table, out);
    fputs("    case \"$found\" in\n    '')\n        children=(", out);
    write_children(table, NULL, zsh_word, out);
    for (size_t i = 0; i < table->count; i++) {
        fprintf(out, ") ;;\n    ' %s')\n        children=(", table->commands[i].path);
        write_children(table, &table->commands[i], zsh_word, out);
        fputs(")\n        flags=(", out);
        write_options(table->commands[i].options, zsh_word, out);
    }
    fputs(") ;;\n    esac\n    flags+=(", out);
    write_options(table->globals, zsh_word, out);
    fputs(")\n"
          "    if [[ $words[CURRENT-1] == (-o|--output) ]]; then\n"
          "        compadd " OUTPUT_FORMATS "\n"
          "    elif [[ $PREFIX == -* ]]; then\n"
          "        _describe option flags\n"
          "    else\n"
          "        _describe command children || $files\n"
          "    fi\n"
          "}\n"
          "if [[ $funcstack[1] == _souk ]]; then _souk \"$@\"; else compdef _souk souk; "
          "fi\n",
          out);
}
