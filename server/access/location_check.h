/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a bound warehouse within its locations. The check goes by field name, at any depth of
 * the request, so it also covers fields that are added later. Pure.
 */
#ifndef SOUK_SERVER_ACCESS_LOCATION_CHECK_H
#define SOUK_SERVER_ACCESS_LOCATION_CHECK_H

#include <protobuf-c/protobuf-c.h>

#include "server/access/warehouse.h"
#include "shard/base/status.h"

/*
 * PERMISSION_DENIED unless every location in the request is the warehouse's own. Counts and
 * stream sources are addressed by id alone, so such an id must be an own location or the
 * warehouse's name, optionally followed by ':' and more. With `required`, the request must
 * have at least one such field: one that names no location could affect any.
 */
MUST_USE enum status location_check(const struct warehouse *warehouse,
                                    const ProtobufCMessage *request, bool required,
                                    struct problem *problem);

#endif
