/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of the merchandising document, beside diff and apply. */
#include "client/cli/commands/cmd_merchandising.h"
#include "client/cli/commands/rows/rows.h"

/* clang-format off */
static const struct command rows[] = {
    {"merchandising", "", 0, 0, "show the document that steers recommendations and prices", NULL, NULL, {{NULL, NULL, NULL}}, NULL},
    {"merchandising get", "", 0, 0, "print the current merchandising document as a manifest",
     "Edit the output and pass it to souk apply. That fails if the document is no longer at\n"
     "metadata.version; remove the field to replace whatever is there. With -o json or -o yaml,\n"
     "durations are in seconds and decimals are strings; apply and diff accept those forms too.\n",
     "  souk merchandising get > shop.yaml\n  souk diff -f shop.yaml\n  souk apply -f shop.yaml\n",
     {{NULL, NULL, NULL}}, cli_merchandising_get},
};
/* clang-format on */

COMMAND_ROWS(merchandising, rows);
