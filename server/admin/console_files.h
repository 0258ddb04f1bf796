/* SPDX-License-Identifier: Apache-2.0 */
/* The files of web/, which CMake turns into C. */
#ifndef SOUK_SERVER_ADMIN_CONSOLE_FILES_H
#define SOUK_SERVER_ADMIN_CONSOLE_FILES_H

#include <stddef.h>

struct console_file {
    const char *path; /* "/main.js"; NULL ends the table */
    const char *type;
    const unsigned char *bytes;
    size_t size;
};

extern const struct console_file console_files[];

#endif
