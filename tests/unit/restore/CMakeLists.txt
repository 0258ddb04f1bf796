# SPDX-License-Identifier: Apache-2.0
souk_test(test_restore SOURCES test_first_placement.c
          LINKS souk_restore souk_backup souk_coordinator souk_placement souk_raft)
