/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the rows of public_table.h to messages. Pure. */
#ifndef SOUK_SERVER_ACCESS_PUBLIC_MESSAGE_H
#define SOUK_SERVER_ACCESS_PUBLIC_MESSAGE_H

#include "server/access/public_table.h"

/* PERMISSION_DENIED if a field is set that has no row, or that fails its row's check. The problem
 * repeats nothing of the request. */
MUST_USE enum status public_message_check(const struct public_field *rows,
                                          const struct public_caller *caller,
                                          const ProtobufCMessage *request,
                                          struct problem *problem);
/* A message with only the fields that have a row. It borrows from `response`, and lives in `arena`,
 * which has no limit. */
ProtobufCMessage *public_message_redact(const struct public_field *rows,
                                        const ProtobufCMessage *response,
                                        struct arena *arena);

#endif
