#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk-load souk_shared souk_static souk_pages
# timeout: 600
# all: only
# alone: because no other test may install packages beneath its overlay of this machine
# Builds the Debian packages and installs them with dpkg into a throwaway overlay of this
# machine, which has its own network and cannot see the checkout. packages.bash runs in there.
set -eu
# shellcheck source=tests/install/overlay.bash
. "$(dirname "$0")/overlay.bash"
overlay_begin "${1:?the build directory}"
"$top/deploy/install-deps" --packages || skip "the packaging tools cannot be installed"
# shellcheck disable=SC2119 # its options are optional
build_packages

lintian --fail-on error --no-override "$folder"/packages/*.deb > "$folder/log" 2>&1 || {
    cat "$folder/log"
    exit 1
}
echo "ok - lintian finds no error"

isolated bash -eu << 'END'
. "$top/tests/install/overlay.bash"
overlay_mount "$folder/machine"
cp "$top/tests/install/packages.bash" "$folder/machine/tree/tmp"
ip link set lo up
env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 chroot "$folder/machine/tree" bash /tmp/packages.bash < /dev/null
END
