# SPDX-License-Identifier: Apache-2.0
#
# Exploit mitigations for every program and library. tests/install/hardening.sh checks the result.
add_compile_options(-fstack-clash-protection)
add_link_options(LINKER:-z,relro LINKER:-z,now)

# _FORTIFY_SOURCE needs optimization, and its wrappers hide calls from the sanitizers.
# A level that a distribution passes in CFLAGS is kept.
if(CMAKE_BUILD_TYPE MATCHES "Rel" AND NOT SOUK_SANITIZE AND NOT SOUK_FUZZ
   AND NOT CMAKE_C_FLAGS MATCHES "_FORTIFY_SOURCE")
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
