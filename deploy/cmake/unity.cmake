# SPDX-License-Identifier: Apache-2.0
#
# With SOUK_UNITY, a library's files are compiled in batches, so that their headers are parsed
# once. A batch never spans directories. A private name must therefore be unique in its
# directory: if the compiler reports a redefinition, rename it or list the file below.
set(SOUK_UNITY_BATCH_FILES 12)

# Regular expressions for the files that are always compiled alone.
set(SOUK_UNITY_EXCLUDED
  # Some programs must not link these: they need RocksDB, or define a name that another file has.
  "shard/storage/.*"
  "server/node/descriptors"
  "server/peer/window_updates"
  "google/protobuf/descriptor.pb-c"
  "shard/experiment/report"
  # This one configures OpenSSL's headers before it includes them.
  "server/service/mac"
  # These reuse a private name of their directory.
  "client/cli/commands/(cmd_call|cmd_report|cmd_review|cmd_stock_watch|top_view|rows/.*)"
  "client/cli/views/(views_customer|views_stock)"
  "client/lib/stream_watch_holds"
  "proto/rpc/rpc_client_call"
  "server/host/split_driver"
  "server/node/newcomers"
  "server/pipeline/words"
  "server/runtime/loop"
  "server/service/(cluster/cluster_history|convert/intake_customer|hold/hold_parcels)"
  "server/service/(ingest/source_names|price/quote_token|ranker/trainer_calls)"
  "server/service/recommend/(recommend_batch|recommend_service|recommend_hedge)"
  "server/service/customer/event_service"
  "shard/customer/(orders_table|shard)"
  "shard/inventory/text/word_split"
  "shard/merchandising/zone"
  "shard/recommend/(histories|matches|sources|walk)"
  "shard/replica/(codec_directory|codec_sku|command|sending)"
  "shard/query/(review|triggers)"
  "tests/sim/check/check_.*")

function(souk_unity target)
  if(NOT SOUK_UNITY)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.c$")
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  foreach(pattern ${SOUK_UNITY_EXCLUDED})
    list(FILTER sources EXCLUDE REGEX "/${pattern}\\.c$")
  endforeach()
  list(REMOVE_DUPLICATES sources)
  foreach(source ${sources})
    string(REGEX REPLACE ".*/([^/]+)/[^/]+$" "\\1" directory ${source})
    list(LENGTH batched_${directory} count)
    list(APPEND batched_${directory} ${source})
    math(EXPR batch "${count} / ${SOUK_UNITY_BATCH_FILES}")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${directory}_${batch})
  endforeach()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()
