/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the triggers of the customer shards that this node leads, whether or not anybody watches.
 * It does nothing while the merchandising document asks for none.
 */
#ifndef SOUK_SERVER_SERVICE_TRIGGER_SCANNER_H
#define SOUK_SERVER_SERVICE_TRIGGER_SCANNER_H

struct service;
struct trigger_scanners;

struct trigger_scanners *trigger_scanners_start(struct service *service);
/* After runtime_stop. */
void trigger_scanners_free(struct trigger_scanners *scanners);

#endif
