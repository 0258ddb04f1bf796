/* SPDX-License-Identifier: Apache-2.0 */
/* Normalizes text as words.h describes. Pure; any thread. */
#ifndef SOUK_SHARD_INVENTORY_TEXT_WORD_FOLD_H
#define SOUK_SHARD_INVENTORY_TEXT_WORD_FOLD_H

#include "shard/base/slice.h"

/* Points `text` to valid UTF-8, which it returns for the caller to free. ASCII is left as it is, capitals
 * included, and gives NULL. */
uint8_t *word_fold(struct slice *text);

#endif
