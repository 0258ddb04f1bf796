# SPDX-License-Identifier: Apache-2.0
# Writes HEADER with the commit of the sources in TOP, unless it says so already.
execute_process(COMMAND git describe --always --dirty --exclude * WORKING_DIRECTORY ${TOP}
                OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT commit)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${HEADER} CONTENT "#define SOUK_COMMIT \"${commit}\"\n")
