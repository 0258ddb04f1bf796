/* SPDX-License-Identifier: Apache-2.0 */
/* An XML file inside a ZIP archive, as a stream of elements in bounded memory. Names come without
 * their namespace prefix. */
#ifndef SOUK_CLIENT_CLI_XML_PART_H
#define SOUK_CLIENT_CLI_XML_PART_H

#include "shard/base/slice.h"
#include "shard/base/status.h"

/* False ends the reading with STATUS_CANCELLED. `end` and `text` may be NULL. */
struct xml_callbacks {
    bool (*start)(void *context, const char *name, const char **attributes);
    bool (*end)(void *context, const char *name);
    bool (*text)(void *context, struct slice text);
    void *context;
};

/* Moves the offset of `fd`. NOT_FOUND if the archive has no such file; INVALID if either is
 * damaged. */
MUST_USE enum status xml_part_read(int fd, const char *path,
                                   const struct xml_callbacks *callbacks,
                                   struct problem *problem);
/* "" if there is none. */
const char *xml_attribute(const char **attributes, const char *name);

#endif
