# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The Debian packages, and throwaway overlays of this machine to install them in.

skip() {
    echo "probe failed: $*"
    exit 77
}

# Every mount and process of the command ends with it.
isolated() { unshare --mount --net --pid --fork --kill-child --mount-proc "$@"; }

overlay_begin() { # BUILD
    build=$(cd "$1" && pwd)
    top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    folder=$(mktemp -d)
    export build top folder
    trap 'rm -rf "$folder"' EXIT
    [ "$(id -u)" = 0 ] || skip "installing into an overlay needs root"
    isolated true || skip "no namespaces"
}

build_packages() { # [CPACK_OPTION...]
    cpack --config "$build/CPackConfig.cmake" -B "$folder/packages" "$@" > "$folder/log" 2>&1 || {
        tail -n 20 "$folder/log"
        exit 1
    }
}

# Mounts DIRECTORY/tree, which has the packages in /tmp and cannot see the checkout. Call it only
# beneath `isolated`.
overlay_mount() { # DIRECTORY
    local hidden
    mkdir "$1"
    mount -t tmpfs scratch "$1"
    mkdir "$1"/{upper,work,tree}
    mount -t overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" overlay "$1/tree" ||
        skip "no overlay file system"
    for hidden in "$top" "$build" /run /tmp; do
        [ ! -d "$1/tree$hidden" ] || mount -t tmpfs hidden "$1/tree$hidden"
    done
    mount -t proc proc "$1/tree/proc"
    mount --rbind /dev "$1/tree/dev"
    cp "$folder"/packages/*.deb "$1/tree/tmp"
}
