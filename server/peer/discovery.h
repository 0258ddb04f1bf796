/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the other members again when the directory cannot help: after all addresses changed at
 * once, or after this node missed the arrival of the nodes that lead now.
 *
 * While a member is not connected, or an unknown one has made contact, a thread probes the seeds
 * and one member in turn. It takes over working addresses and a newer directory, for routing
 * only. A cluster that is whole sends no probes.
 */
#ifndef SOUK_SERVER_PEER_DISCOVERY_H
#define SOUK_SERVER_PEER_DISCOVERY_H

#include "server/peer/probe.h"

struct discovery;

/* On the discovery thread, after each round that finds this node removed. */
typedef void discovery_removed(void *context, const struct directory *directory,
                               const struct probe_summary *summary);

/* After peers_start. */
struct discovery *discovery_start(struct peers *peers, discovery_removed *removed,
                                  void *context);
/* Before peers_stop; frees it. NULL is fine. */
void discovery_stop(struct discovery *discovery);

#endif
