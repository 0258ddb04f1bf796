#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: none
# timeout: 7200
# all: only
# ci: never, because it builds and tests everything twice
# alone: because it runs the build and the default tests on every core
# The README's two commands and the Dockerfile, from a clone of HEAD in bare roots: as root on
# Debian 12, and as a user with sudo on Debian 13. debian_images.bash then runs both images.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
# shellcheck source=tests/install/roots.bash
. "$(dirname "$0")/roots.bash"
top=$(cd "$(dirname "$0")/../.." && pwd)
invoices=${SOUK_DATA:-}/online_retail/online_retail.csv.xz

[ "$(id -u)" = 0 ] || skip "debootstrap needs root"
unshare --mount --net true || skip "no namespaces"
command -v debootstrap > /dev/null || skip "debootstrap is missing; run deploy/install-deps"
# The roots take gigabytes, and /tmp may be in memory or forbid sudo.
TMPDIR=/var/tmp cluster_begin "$1"
git clone --quiet --no-hardlinks "$top" "$folder/clone"

step() { # NAME COMMAND...
  local log=$folder/$release-${1//[^a-zA-Z]/_}.log TIMEFORMAT='%0R s, CPU %0U s user and %0S s system'
  echo "Debian $release: $1; see $log"
  time { "${@:2}" > "$log" 2>&1 || fail "Debian $release: $1"; }
  echo "ok - Debian $release: $1"
}

add_user() {
  root_run "$root" 0:0 / sh -ec '
    apt-get install -y sudo
    useradd --create-home --home-dir /srv/shop --uid 1000 shop
    echo "shop ALL=(ALL) NOPASSWD: ALL" > /etc/sudoers.d/shop
    chown -R shop: /souk'
}

as_user() { root_run "$root" "$user" /souk PATH="$path" "$@"; }

check_release() { # RELEASE SUITE UID:GID HOME PATH
  local release=$1 user=$3 path=$5 base=$folder/base$1 root=$folder/root$1 data=()
  step debootstrap root_create "$base" "$2"
  cp -a "$base" "$root"
  cp -a "$folder/clone" "$root/souk"
  [ "$user" = 0:0 ] || step "a user with sudo" add_user
  if [ -f "$invoices" ]; then
    install -m 644 "$invoices" "$root/srv"
    data=(--data "/srv/${invoices##*/}")
  else
    echo "ok - Debian $release: the demo loads invoices # SKIP no online_retail in SOUK_DATA"
  fi
  step deploy/demo as_user deploy/demo --once "${data[@]}"
  grep -q '^demo: built [0-9]* of' "$folder/$release-deploy_demo.log" || fail "the build showed no progress"
  step tests/run as_user tests/run --strict
  sed -n '/^group /,$p' "$folder/$release-tests_run.log"
  for program in java go node clang; do
    ! as_user sh -c "command -v $program" || fail "$program was installed"
  done
  step Dockerfile image_build "$folder/image$release" "$base" "$folder/clone" "$root$4/.cache/ccache"
}

check_release 13 trixie 1000:1000 /srv/shop /usr/local/bin:/usr/bin
check_release 12 bookworm 0:0 /root /usr/local/bin:/usr/sbin:/usr/bin
# The images listen on every interface, so they get a network of their own.
unshare --net bash "$top/tests/install/debian_images.bash" "$folder" || fail "the images"
