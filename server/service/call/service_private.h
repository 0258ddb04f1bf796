/* SPDX-License-Identifier: Apache-2.0 */
/* What the services of this folder share; stays in it. */
#ifndef SOUK_SERVER_SERVICE_SERVICE_PRIVATE_H
#define SOUK_SERVER_SERVICE_SERVICE_PRIVATE_H

#include "server/service/call/edge_list.h"
#include "server/service/call/edge_many.h"
#include "server/service/call/slow_log.h"
#include "server/service/service_state.h"

void catalog_service_register(struct service *service, struct rpc_server *server);
void location_service_register(struct service *service, struct rpc_server *server);
void stock_service_register(struct service *service, struct rpc_server *server);
void experiment_service_register(struct service *service, struct rpc_server *server);
void forecast_service_register(struct service *service, struct rpc_server *server);
void hold_service_register(struct service *service, struct rpc_server *server);
void price_service_register(struct service *service, struct rpc_server *server);
void outcome_service_register(struct service *service, struct rpc_server *server);
void customer_service_register(struct service *service, struct rpc_server *server);
void persona_service_register(struct service *service, struct rpc_server *server);
void event_service_register(struct service *service, struct rpc_server *server);
void insight_service_register(struct service *service, struct rpc_server *server);
void recommend_service_register(struct service *service, struct rpc_server *server);
void delivery_service_register(struct service *service, struct rpc_server *server);
void key_service_register(struct service *service, struct rpc_server *server);
void lot_service_register(struct service *service, struct rpc_server *server);
void timeline_service_register(struct service *service, struct rpc_server *server);
void segment_service_register(struct service *service, struct rpc_server *server);
void trigger_service_register(struct service *service, struct rpc_server *server);
void merchandising_service_register(struct service *service, struct rpc_server *server);
void console_service_register(struct service *service, struct rpc_server *server);
void route_service_register(struct service *service, struct rpc_server *server);
void ranker_service_register(struct service *service, struct rpc_server *server);
void evidence_service_register(struct service *service, struct rpc_server *server);
void limit_service_register(struct service *service, struct rpc_server *server);
void shard_service_register(struct service *service, struct rpc_server *server);
void upgrade_service_register(struct service *service, struct rpc_server *server);
void secret_service_register(struct service *service, struct rpc_server *server);
void backup_service_register(struct service *service, struct rpc_server *server);
void purge_service_register(struct service *service, struct rpc_server *server);
/* As shard_call_desk.serve; false if the question is not about a purge. */
bool purge_desk_serve(struct service *service, struct shard_call *call);
/* Likewise for the question about a node's conditions. */
bool conditions_desk_serve(struct service *service, struct shard_call *call);
/* Likewise for the question about a node's history. */
bool history_desk_serve(struct service *service, struct shard_call *call);
void import_service_register(struct service *service, struct rpc_server *server);
void cluster_service_register(struct service *service, struct rpc_server *server);

#endif
