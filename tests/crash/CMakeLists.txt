# SPDX-License-Identifier: Apache-2.0
# The node minus gRPC on disks that lose power, driven by a for-loop from seeds.
souk_test(test_crash OPTIMIZED SOURCES test_crash.c crash_model.c LINKS souk_test_shards)

# Real processes, killed: driven by kill.sh.
souk_program(kill_writers SOURCES kill_writers.c LINKS souk_client souk_base)
