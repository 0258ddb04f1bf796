/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In runs whose allowance swings, a crowd fills carts, is evicted and restored, and is erased while a rebuild runs. On
 * any replica and at any time, a person's history for recommendations must be their stored events: none is
 * forgotten, and none comes back after an erasure.
 */
#ifndef SOUK_TESTS_SIM_CROWD_H
#define SOUK_TESTS_SIM_CROWD_H

struct sim_world;

/* Checks everybody on one replica, and sends commands. */
void crowd_tick(struct sim_world *world);
void crowd_erase(struct sim_world *world, unsigned person);

#endif
