/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the copies of locations that a write could not deliver, because a shard was down or the
 * node stopped midway. After a node has started or written a location, it compares all shards'
 * locations with their homes', and repeats that until two passes in a row succeed.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_LOCATION_REPAIR_H
#define SOUK_SERVER_SERVICE_CALL_LOCATION_REPAIR_H

struct service;

struct location_repair *location_repair_start(struct service *service);
/* This node is about to write a location. Any thread. */
void location_repair_schedule(struct location_repair *repair);
/* After runtime_stop. */
void location_repair_free(struct location_repair *repair);

#endif
