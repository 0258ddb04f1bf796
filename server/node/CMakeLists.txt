# SPDX-License-Identifier: Apache-2.0
# Layer 6: a node put together.
souk_library(souk_config
  SOURCES config.c config_print.c
  PUBLIC souk_base
  PRIVATE PkgConfig::YAML)
# Pure over the file interface: the simulator's nodes remember the cluster with it, too.
souk_library(souk_roster SOURCES roster.c PUBLIC souk_placement souk_storage souk_base)
souk_library(souk_memory_budget SOURCES cgroup.c memory_budget.c thread_counts.c PUBLIC souk_base)
souk_library(souk_node
  SOURCES blocking_call.c change_log.c client_tls.c clock_monitor.c cluster.c cluster_identity.c cluster_join.c
          conductor.c descriptors.c disk.c gauges.c gauges_files.c gauges_shards.c governor.c crash_log.c health.c
          history.c key_watch.c liveness.c newcomers.c node.c node_console.c peer_tls.c ports.c reconciler.c reporter.c splitter.c
          node_servers.c node_storage.c permissions.c traffic_ring.c
  PUBLIC souk_base souk_build_info souk_config souk_memory_budget souk_roster
  PRIVATE souk_access souk_admin souk_coordinator souk_http souk_peer souk_rpc souk_runtime souk_service souk_storage
          OpenSSL::Crypto)
target_include_directories(souk_node SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
