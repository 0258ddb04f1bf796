# SPDX-License-Identifier: Apache-2.0
add_library(souk_test_recommend_world STATIC clicks.c world.c)
target_link_libraries(souk_test_recommend_world PUBLIC souk_recommend souk_test_lib
                                                PRIVATE souk_warnings)

souk_test(test_recommend OPTIMIZED
  SOURCES test_search.c test_evidence.c test_bytes.c reference.c
          test_best.c test_kernel.c test_votes.c test_walk.c reference_walk.c test_personal.c test_content.c test_arrivals.c test_blend.c
          test_placement.c test_places.c test_together.c test_degrees.c test_matches.c test_shrink.c
  LINKS souk_test_recommend_world m)
souk_test(test_recommend_data SOURCES test_toy.c LINKS souk_test_recommend_world m)
souk_test(test_recommend_readers SOURCES test_readers.c test_degree_readers.c LINKS souk_test_recommend_world)
