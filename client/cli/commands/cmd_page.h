/* SPDX-License-Identifier: Apache-2.0 */
/* What the row of souk page refers to. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_CMD_PAGE_H
#define SOUK_CLIENT_CLI_COMMANDS_CMD_PAGE_H

#include "client/cli/commands/rpc_command.h"

enum {
    PAGE_PARTS_MAX = 20, /* placements, and content slots */
};

binding_reader bind_page_placements; /* PLACEMENT[:N],... */
rpc_command_check page_check;
rpc_command_show page_show;

#endif
