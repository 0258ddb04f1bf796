# SPDX-License-Identifier: Apache-2.0
# Bare Debian roots, and a Dockerfile interpreter for machines without a container engine.
# The caller runs as root.

# SOUK_DEBIAN_MIRROR overrides debootstrap's mirror. The root resolves names and reaches the
# mirror as this machine does.
root_create() { # ROOT SUITE
  debootstrap --variant=minbase "$2" "$1" ${SOUK_DEBIAN_MIRROR:+"$SOUK_DEBIAN_MIRROR"} || return
  cp -L /etc/hosts /etc/resolv.conf "$1/etc/"
  apt-config dump | sed -nE '/^Acquire::(Check-|https?::Proxy)/p' > "$1/etc/apt/apt.conf.d/host"
}

# The mounts are private and end with the command, so a root can always be deleted safely.
# ROOT_EXEC=exec replaces the calling shell, so that a background job has the command's id.
root_run() { # ROOT UID:GID DIRECTORY COMMAND...
  local home
  home=$(awk -F: -v id="${2%:*}" '$3 == id { print $6 }' "$1/etc/passwd")
  # shellcheck disable=SC2016 # the inner shell expands its arguments
  ${ROOT_EXEC:-} env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME="$home" unshare --mount bash -euc '
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount --rbind /sys "$1/sys"
    mount --rbind /dev "$1/dev"
    mount -t tmpfs shm "$1/dev/shm"
    exec chroot --userspec="$2" "$1" env -C "${@:3}"' root_run "$@" < /dev/null
}

# Runs the steps of CONTEXT/deploy/Dockerfile, each stage in a copy of BASE. The last stage becomes
# IMAGE, and IMAGE.user and IMAGE.entrypoint record how it starts. CCACHE seeds the compiler cache
# of the earlier stages.
image_build() { # IMAGE BASE CONTEXT CCACHE
  local image=$1 base=$2 context=$3 ccache=$4 stage directory instruction rest words source
  while read -r instruction rest; do
    read -ra words <<< "$rest"
    echo "$instruction $rest"
    case $instruction in
    FROM)
      stage=$image${words[2]:+.${words[2]}} directory=/
      cp -a "$base" "$stage"
      [ "$stage" = "$image" ] || cp -r "$ccache" "$stage/root/.ccache"
      ;;
    WORKDIR) mkdir -p "$stage$rest" && directory=$rest ;;
    RUN) root_run "$stage" 0:0 "$directory" sh -c "$rest" ;;
    COPY)
      source=$context/${words[0]}
      [[ ${words[0]} != --from=* ]] || source=$image.${words[0]#*=}${words[1]}
      mkdir -p "$stage${words[-1]}"
      if [ -d "$source" ]; then
        tar -C "$source" --anchored --exclude-from <(sed 's|^|./|' "$context/.dockerignore") -c . |
          tar -C "$stage${words[-1]}" --no-same-owner --keep-directory-symlink -x
      else
        cp "$source" "$stage${words[-1]}"
      fi
      ;;
    USER) echo "$rest" > "$image.user" ;;
    ENTRYPOINT) jq -r '.[]' <<< "$rest" > "$image.entrypoint" ;;
    ARG | EXPOSE | VOLUME) ;;
    *) echo "this test does not interpret $instruction" && false ;;
    esac || return
  done < <(sed -e '/^#/d' -e '/^$/d' -e ':join' -e '/\\$/{N; s/\\\n//; b join}' "$context/deploy/Dockerfile")
}

image_exec() { # IMAGE ARGUMENT...
  local entrypoint
  mapfile -t entrypoint < "$1.entrypoint"
  ROOT_EXEC="exec" root_run "$1" "$(< "$1.user")" / "${entrypoint[@]}" "${@:2}"
}
