/* SPDX-License-Identifier: Apache-2.0 */
/* Builds neighbour lists in the background, one at a time: those of the best sellers when the node
 * begins to use lists, and those that requests have found close to their greatest age. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_LIST_REFRESHER_H
#define SOUK_SERVER_SERVICE_RECOMMEND_LIST_REFRESHER_H

struct service;

struct list_refresher *list_refresher_start(struct service *service);
/* Call it after the runtime has stopped. */
void list_refresher_free(struct list_refresher *refresher);

#endif
