/* SPDX-License-Identifier: Apache-2.0 */
/* The thread that trains the ranker and renews or retires its models (shard/ranker/upkeep.h). It acts
 * only while its node leads the metadata group, and has a low priority. */
#ifndef SOUK_SERVER_SERVICE_RANKER_TRAINER_H
#define SOUK_SERVER_SERVICE_RANKER_TRAINER_H

struct service;

struct trainer *trainer_start(struct service *service);
/* The ranker's document has changed. Any thread, also after trainer_stop. */
void trainer_wake(struct trainer *trainer);
/* Before runtime_stop. */
void trainer_stop(struct trainer *trainer);
void trainer_free(struct trainer *trainer);

#endif
