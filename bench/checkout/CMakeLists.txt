# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(LIBPQ IMPORTED_TARGET libpq)
if(LIBPQ_FOUND)
  souk_program(peer_checkout SOURCES peer_checkout.c LINKS bench_load_plan souk_base PkgConfig::LIBPQ)
endif()
