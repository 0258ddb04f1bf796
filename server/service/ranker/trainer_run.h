/* SPDX-License-Identifier: Apache-2.0 */
/* One training run on a cluster: from reading the sample to publishing the models. */
#ifndef SOUK_SERVER_SERVICE_RANKER_TRAINER_RUN_H
#define SOUK_SERVER_SERVICE_RANKER_TRAINER_RUN_H

#include "server/service/ranker/trainer_calls.h"

struct trainer_run_options {
    struct service *service;
    const struct survey *survey; /* taken just before */
    /* Called every few milliseconds. False leaves the run to the next trainer. */
    bool (*proceed)(void *context);
    void *context;
};

/* A run that fails publishes its reason. If it cannot even do that, it stays due. */
void trainer_run(const struct trainer_run_options *options);

#endif
