# SPDX-License-Identifier: Apache-2.0
souk_test(test_peer SOURCES test_detour.c test_frame.c test_peer_pending.c test_peer_queue.c
          test_peers.c test_presence.c test_seeds.c LINKS souk_peer)
souk_test(test_window_updates SOURCES test_window_updates.c ../rpc/echo_world.c
          LINKS souk_peer souk_echo_service souk_cli OpenSSL::Crypto)
target_link_options(test_window_updates PRIVATE -Wl,--wrap=dlsym)
