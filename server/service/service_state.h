/* SPDX-License-Identifier: Apache-2.0 */
/* The state that all RPC handlers of a node share, and its secrets. */
#ifndef SOUK_SERVER_SERVICE_SERVICE_STATE_H
#define SOUK_SERVER_SERVICE_SERVICE_STATE_H

#include "server/service/log_limit.h"
#include "server/service/mac.h"
#include "server/service/service.h"
#include "shard/base/hash.h"

struct answer_memory;
struct erasures;
struct hedge;
struct rpc_server;
struct recommend_gates;
struct token_signer;

enum {
    SERVICE_ADDRESS_BYTES = 128,
    SERVICE_PHASES_MAX = 16, /* of a recommendation */
};

/* Until when the asks of a table and phase go to each shard alone (recommend_bundle.c). */
struct bundle_pauses {
    uint64_t until_us[SHARD_MAP_TABLES][SERVICE_PHASES_MAX];
};

/*
 * A split adds a newer service with the new map. A call or a stream keeps the one it began with,
 * and all of them live until the first is freed.
 */
struct service {
    /* Its own. */
    struct log_limit slow_log;
    struct log_limit given_up_log;
    struct log_limit retry_log; /* refusals that say "try again" */
    _Atomic unsigned next_loop; /* recommendations take loops in turn */
    _Atomic(struct service *) newer;
    /* Copied to the newer one from here on, so state that changes lies behind a pointer. */
    struct service_options options;
    const struct settings *settings;
    const struct shard_map *map;
    struct runtime *runtime;
    const struct rpc_server *server; /* that serves this */
    uint64_t incarnation;            /* of the cluster, for tokens */
    struct mac_key pseudonym_key;
    struct token_signer *signer;
    char cluster_id[SERVICE_CLUSTER_ID_BYTES * 2 + 1];
    char address[SERVICE_ADDRESS_BYTES];
    struct answer_memory *answers;
    struct erasures *erasures;
    struct label_loader *labels;
    struct demand_source *demand;
    struct trigger_scanners *trigger_scanners;
    struct merchandising_holder *merchandising;
    struct ranker_holder *ranker;
    struct last_backup *last_backup;
    struct price_sampler *price_sampler;
    struct location_repair *location_repair;
    struct list_refresher *list_refresher;
    struct code_limiter *code_limiter;
    struct shard_call_desk desk;
    struct hedge *hedges; /* one for each loop, which owns it */
    unsigned hedge_count;
    struct recommend_gates *gates; /* likewise */
    struct bundle_pauses *bundle_pauses;
};

struct service *service_newest(struct service *service);

/* The cluster's feature level (shard/base/feature_level.h). */
uint32_t service_cluster_level(const struct service *service);
/* UPGRADE_PENDING unless the cluster has reached `level`. `feature` names the RPC or field. */
MUST_USE enum status service_require_level(const struct service *service, uint32_t level,
                                           const char *feature, struct problem *problem);

/* inventory_command_check, and UPGRADE_PENDING for a command that is valid only above the
 * cluster's level. */
struct inventory_command;
MUST_USE enum status service_check_command(const struct service *service,
                                           const struct inventory_command *command,
                                           struct problem *problem);
/* UPGRADE_PENDING if writing this valid or empty id needs a higher level. */
MUST_USE enum status service_require_id(const struct service *service, const char *field,
                                        struct slice id, struct problem *problem);

/* The id of the cluster that this data was first written by, also after a restore. */
void service_pseudonym_id(const struct service *service,
                          uint8_t out_id[SERVICE_CLUSTER_ID_BYTES]);
void service_make_pseudonym_key(struct service *service);

/* 128 bits of HMAC-SHA-256 of a customer's or visitor's id under the pseudonym key;
 * the two kinds never meet. */
enum service_actor {
    SERVICE_ACTOR_CUSTOMER = 'c',
    SERVICE_ACTOR_VISITOR = 'v',
};
struct hash128 service_pseudonym(const struct service *service, enum service_actor kind,
                                 struct slice id);
/* Encrypts or decrypts an actor's id in place, so that SKU shards can carry it. `hash` is the actor's
 * routing hash. */
void service_seal(const struct service *service, uint64_t hash, uint8_t *bytes,
                  size_t size);
/* STORE in the names of this cluster's backups. */
uint32_t service_store_id(const struct service *service);
/* As BeginBackupResponse.timeline. */
uint64_t service_timeline(const struct service *service);
/* 64 bits nobody can foresee. */
uint64_t service_nonce(void);
struct moment service_now(void);

static inline struct node_label service_node_label(const struct service *service,
                                                   uint64_t node_id)
{
    return service->options.label_of(service->options.user, node_id);
}

/* Whether the SKU shard of a key, or of a SKU, is known to have no quorum. */
bool service_key_is_down(const struct service *service, uint64_t sku_hash);
bool service_sku_is_down(const struct service *service, struct slice sku_id);

#endif
