#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk-load souk_shared souk_static souk_pages
# timeout: 600
# all: only
# alone: because no other test may install packages beneath its overlay of this machine
# Builds the Debian packages and installs them with dpkg into a throwaway overlay of this
# machine, which has its own network and cannot see the checkout. packages.bash runs in there.
set -eu
build=$(cd "${1:?the build directory}" && pwd)
top=$(cd "$(dirname "$0")/../.." && pwd)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

skip() {
    echo "probe failed: $*"
    exit 77
}

isolated() { unshare --mount --net --pid --fork --kill-child "$@"; }

[ "$(id -u)" = 0 ] || skip "installing into an overlay needs root"
isolated true || skip "no namespaces"
"$top/deploy/install-deps" --packages || skip "the packaging tools cannot be installed"
cpack --config "$build/CPackConfig.cmake" -B "$folder/packages" > "$folder/log" 2>&1 || {
    tail -n 20 "$folder/log"
    exit 1
}

lintian --fail-on error --no-override "$folder"/packages/*.deb > "$folder/log" 2>&1 || {
    cat "$folder/log"
    exit 1
}
echo "ok - lintian finds no error"

mkdir "$folder/scratch"
export folder top build
isolated bash -eu << 'END'
mount -t tmpfs scratch "$folder/scratch"
cd "$folder/scratch"
mkdir upper work root
mount -t overlay -o "lowerdir=/,upperdir=$PWD/upper,workdir=$PWD/work" overlay root || {
    echo "probe failed: no overlay file system"
    exit 77
}
for hidden in "$top" "$build" /run /tmp; do
    [ ! -d "root$hidden" ] || mount -t tmpfs hidden "root$hidden"
done
mount -t proc proc root/proc
mount --rbind /dev root/dev
cp "$folder"/packages/*.deb "$top/tests/install/packages.bash" root/tmp
ip link set lo up
env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 chroot root bash /tmp/packages.bash < /dev/null
END
