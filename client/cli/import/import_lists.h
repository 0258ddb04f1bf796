/* SPDX-License-Identifier: Apache-2.0 */
/* A catalogue row's additional categories and attribute lists, as new JSON values of the API. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_LISTS_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_LISTS_H

#include <jansson.h>

#include "client/cli/reader/row.h"

/* These two read a cell that is not blank. They return NULL if the row is bad. */
json_t *import_category_paths(struct row *row, const char *field);
json_t *import_attribute_lists(struct row *row, const char *field);

/* The lists within the row's attributes: tags, JSON lists and a vendor's multiple values. NULL: there are none. */
json_t *import_implied_lists(struct row *row);

#endif
