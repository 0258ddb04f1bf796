/* SPDX-License-Identifier: Apache-2.0 */
/* The pages of the journal as JSON has them: in base64. */
#ifndef SOUK_CLIENT_CLI_BACKUP_PAGE_TEXT_H
#define SOUK_CLIENT_CLI_BACKUP_PAGE_TEXT_H

#include <jansson.h>

#include "shard/base/journal_page.h"

/* False: it is malformed. */
bool page_text_decode(const json_t *text, struct arena *arena, struct journal_page *out);
/* Returns a new reference. */
json_t *page_text_encode(enum journal_feed feed, struct journal_change *changes,
                         uint32_t count);

struct hold_text {
    char text[2 * sizeof(struct hash128) + 1];
};
/* For the keys of an object. */
struct hold_text page_text_hold(struct hash128 id);

#endif
