# SPDX-License-Identifier: Apache-2.0
# A cluster in one thread: the objects of shard/ and server/ on simulated disks, clocks and
# network. Also built where the tests are not, for the preset with planted faults.
if(NOT TARGET souk_sim_check)
  add_subdirectory(check)
endif()
add_library(souk_sim STATIC
  aim.c archive.c archivist.c atlas.c budget.c client.c client_backorders.c
  client_catalog.c client_choose.c client_counts.c client_encode.c client_orders.c
  conduct.c crowd.c event.c history.c judge.c judge_ledger.c lineage.c managed.c members.c
  members_faults.c nemesis.c network.c node.c node_reads.c node_recommend.c node_rpc.c node_serve.c node_split.c node_travel.c
  people.c people_check.c plot.c reconciler.c regulars.c report.c restorer.c schedule.c shrink.c
  streamer.c watch.c world.c
  trade/check_arrival.c trade/check_books.c trade/check_lots.c trade/check_movements.c
  trade/check_prices.c trade/choose_lot.c trade/choose_order.c trade/choose_price.c trade/choose_stock.c trade/trade.c
  trade/outbox.c trade/outbox_model.c
  ../lib/crash_files.c ../lib/memory_store.c)
target_link_libraries(souk_sim PUBLIC souk_sim_check souk_service souk_pipeline souk_host souk_roster souk_replica souk_storage
                                      m PRIVATE souk_proto souk_build_info souk_warnings)
target_include_directories(souk_sim SYSTEM PRIVATE ${CMAKE_BINARY_DIR})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS node_rpc.c)
file(READ node_rpc.c adapter)
string(REGEX MATCHALL "\nWRAP\\([^,]+, [a-z_]+" wrapped "${adapter}")
list(TRANSFORM wrapped REPLACE ".*, " "-Wl,--wrap=")
target_link_options(souk_sim INTERFACE ${wrapped})
souk_program(souk-sim SOURCES main.c LINKS souk_sim)
# Unlike mold, this linker drops the imports of unused code, which tests/check/symbols.py reads.
target_link_options(souk-sim PRIVATE -fuse-ld=bfd -Wl,--as-needed -Wl,--gc-sections)

if(SOUK_TESTS)
  souk_test(test_sim SOURCES test_sim.c LINKS souk_sim)
endif()
