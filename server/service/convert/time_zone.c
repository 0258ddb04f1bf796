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

/* By its first bytes (RFC 8536): tables and folders lie among the zones. */
static bool time_zone_stored(const char *name)
{
    const char *folder = getenv("TZDIR");
    char path[PATH_MAX], magic[4];
    FILE *file;
    bool zone;
    snprintf(path, sizeof path, "%s/%s",
             folder != NULL && folder[0] != '\0' ? folder : "/usr/share/zoneinfo", name);
    file = fopen(path, "re");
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
