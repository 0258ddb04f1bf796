# SPDX-License-Identifier: Apache-2.0
# Layer 5: the way to other nodes.
souk_library(souk_peer
  SOURCES detour.c discovery.c frame.c identities.c join.c link.c link_streams.c paths.c peer_pending.c
          peer_queue.c peer_service.c peers.c presence.c probe.c probe_service.c relay.c seeds.c
          window_updates.c
  PUBLIC souk_base souk_host souk_runtime souk_replica souk_placement souk_rpc souk_stubs
  PRIVATE souk_build_info ${CMAKE_DL_LIBS})
# Generated headers are not held to our warnings.
target_include_directories(souk_peer SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
