#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk-load souk_shared souk_static souk_pages
# timeout: 600
# all: only
# alone: because no other test may install packages beneath its overlays of this machine
# Runs "Three machines" of docs/operations.md, from installation to restore. Each machine is a
# throwaway overlay of this one, with its own name and network and no DNS server. The cases are
# in machines.bash.
set -eu
# shellcheck source=tests/install/overlay.bash
. "$(dirname "$0")/overlay.bash"
overlay_begin "${1:?the build directory}"
# packages.sh checks the dependencies, which are slow to compute.
build_packages -D 'CPACK_COMPONENTS_ALL=server;cli' -D CPACK_DEBIAN_COMPRESSION_TYPE=none \
    -D CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF
isolated bash "$top/tests/install/machines.bash" < /dev/null
