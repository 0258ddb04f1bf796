/* SPDX-License-Identifier: Apache-2.0 */
/* Points a node's web console at the node's own client port. */
#ifndef SOUK_SERVER_NODE_NODE_CONSOLE_H
#define SOUK_SERVER_NODE_NODE_CONSOLE_H

#include <stdint.h>

#include "shard/base/setting.h"

struct console;

/* Call it once the client port serves. `console` may be NULL. */
void node_console_connect(struct console *console, const struct settings *settings,
                          uint16_t client_port);

#endif
