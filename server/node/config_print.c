/* SPDX-License-Identifier: Apache-2.0 */
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "server/node/config.h"

static const size_t config_offsets[] = {
#define CONFIG_NUMBER_OFFSET(name, value, least, most, unit, help)                       \
    offsetof(struct settings, name),
#define CONFIG_STRING_OFFSET(name, value, choices, help) offsetof(struct settings, name),
    SETTING_TABLE(CONFIG_NUMBER_OFFSET, CONFIG_STRING_OFFSET)
#undef CONFIG_NUMBER_OFFSET
#undef CONFIG_STRING_OFFSET
};

static void config_say(struct buffer *out, const char *text)
{
    buffer_append_slice(out, slice_from_string(text));
}

static void config_print_range(const struct setting_info *info, char *out, size_t size)
{
    if (info->is_string) {
        snprintf(out, size, "%s", info->choices[0] ? info->choices : "text");
    } else {
        snprintf(out, size, "%lld..%lld%s%s", (long long)info->least,
                 (long long)info->most, info->unit[0] ? " " : "", info->unit);
    }
}

void config_print_help(struct buffer *out)
{
    char line[1024], range[256];
    config_say(
        out,
        "soukd: run a Souk node.\n\n"
        "    soukd --dir DIR [--port N] [--config FILE] [--SETTING VALUE ...]\n\n"
        "  --config FILE     settings as YAML, one 'name: value' per line; flags "
        "override it\n"
        "  --print-config    print the effective settings as YAML and exit\n"
        "  --restore BACKUP  restore a backup into the empty DIR, as a new cluster\n"
        "    --manifest FILE          restore only this node's shards, together with the "
        "other nodes\n"
        "    --until TIME             replay the archive only to the last cut up to "
        "TIME\n"
        "  --recover         make a new cluster from DIR, after a majority was lost "
        "for good\n"
        "    --recover-from A,B       also read these surviving data directories\n"
        "    --recover-to BACKUP      write the result as a backup, shard by shard, and "
        "exit\n"
        "    --stop-before SHARD:INDEX,...  discard this log entry and the shard's later "
        "ones\n"
        "    --accept-missing-shards  start shards that no survivor has as empty\n"
        "  --rewind-time NOW with --restore or --recover: move times that are in the "
        "future to now;\n"
        "                    NOW is the UTC time by another clock, as "
        "2026-03-01T14:05Z\n"
        "  --no-serve        exit after --restore or --recover\n"
        "  --version         print the version and exit\n"
        "  --help            print this help and exit\n\n"
        "Settings:\n");
    for (unsigned i = 0; i < setting_count(); i++) {
        const struct setting_info *info = setting_info(i);
        char flag[64];
        snprintf(flag, sizeof flag, "%s", info->name);
        for (char *c = flag; *c; c++) {
            *c = *c == '_' ? '-' : *c;
        }
        config_print_range(info, range, sizeof range);
        snprintf(line, sizeof line, "  --%-28s %s\n%33s%s; default %s\n", flag,
                 info->help, "", range,
                 info->default_text[0] ? info->default_text : "none");
        config_say(out, line);
    }
    config_say(
        out, "\nSIGTERM or SIGINT shuts down gracefully; a second signal exits at once.\n"
             "The ports in use are recorded in DIR/ports.json.\n");
}

/* A plain YAML double-quoted scalar. */
static void config_print_text(struct buffer *out, const char *text)
{
    config_say(out, "\"");
    for (; *text; text++) {
        char escaped[8];
        unsigned char c = (unsigned char)*text;
        if (c == '"' || c == '\\') {
            snprintf(escaped, sizeof escaped, "\\%c", c);
        } else if (c < ' ') {
            snprintf(escaped, sizeof escaped, "\\x%02x", c);
        } else {
            snprintf(escaped, sizeof escaped, "%c", c);
        }
        config_say(out, escaped);
    }
    config_say(out, "\"");
}

void config_print(const struct settings *settings, struct buffer *out)
{
    config_say(out, "# Settings of a Souk node; see soukd --help.\n");
    for (unsigned i = 0; i < setting_count(); i++) {
        const struct setting_info *info = setting_info(i);
        const char *member = (const char *)settings + config_offsets[i];
        char line[1024], range[256];
        config_print_range(info, range, sizeof range);
        snprintf(line, sizeof line, "\n# %s (%s)\n%s: ", info->help, range, info->name);
        config_say(out, line);
        if (info->is_string) {
            config_print_text(out, member);
        } else {
            int64_t number;
            memcpy(&number, member, sizeof number);
            snprintf(line, sizeof line, "%lld", (long long)number);
            config_say(out, line);
        }
        config_say(out, "\n");
    }
}
