/* SPDX-License-Identifier: Apache-2.0 */
/* The `triggers` section: sets document->triggers (shard/trigger/candidate.h). */
#ifndef SOUK_SHARD_MERCHANDISING_TRIGGERS_H
#define SOUK_SHARD_MERCHANDISING_TRIGGERS_H

#include "shard/base/status.h"

struct compiler;

MUST_USE enum status triggers_compile(struct compiler *compiler);

#endif
