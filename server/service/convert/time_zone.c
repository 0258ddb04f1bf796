/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/time_zone.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool time_zone_well_formed(const char *name)
{
    const char *part = name;
    for (const char *at = name; *at != '\0'; at++) {
        bool letter = (*at >= 'A' && *at <= 'Z') || (*at >= 'a' && *at <= 'z');
        if (!letter && (at == part || strchr("0123456789_-+/", *at) == NULL)) {
            return false;
        }
        part = *at == '/' ? at + 1 : part;
    }
    return *part != '\0';
}

static FILE *time_zone_open(const char *name)
{
    const char *folder = getenv("TZDIR");
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s",
             folder != NULL && folder[0] != '\0' ? folder : "/usr/share/zoneinfo", name);
    return fopen(path, "re");
}

/* By its first bytes (RFC 8536): tables and folders lie among the zones. */
static bool time_zone_stored(const char *name)
{
    FILE *file = time_zone_open(name);
    char magic[4];
    bool zone;
    if (file == NULL) {
        return false;
    }
    zone = fread(magic, sizeof magic, 1, file) == 1 &&
           memcmp(magic, "TZif", sizeof magic) == 0;
    fclose(file);
    return zone;
}

bool time_zone_known(const char *name)
{
    /* "localtime", "posixrules" and "right/" are an installation's own, and no names. */
    bool capital = name[0] >= 'A' && name[0] <= 'Z';
    return time_zone_well_formed(name) &&
           ((capital && time_zone_stored(name)) || !time_zone_stored("UTC"));
}

void time_zone_read(const char *name, struct buffer *out)
{
    uint8_t bytes[16384]; /* four times the largest zone */
    FILE *file = time_zone_known(name) ? time_zone_open(name) : NULL;
    if (file != NULL) {
        buffer_append(out, bytes, fread(bytes, 1, sizeof bytes, file));
        (void)fclose(file);
    }
}
