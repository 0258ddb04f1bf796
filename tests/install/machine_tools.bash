#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Stands in for ssh, scp and systemctl on the machines of machines.sh, by the name it is called with.
# /run/hosts/NAME holds the id of a process on that machine.
set -eu

ssh() { # HOST COMMAND...
    exec nsenter --target "$(cat "/run/hosts/$1")" --net --uts --root --wd \
        env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 bash -ec "${*:2}"
}

scp() { # FILE... HOST:PATH
    local target=${*: -1}
    cp "${@:1:$#-1}" "/proc/$(cat "/run/hosts/${target%%:*}")/root${target#*:}"
}

field() { sed -n "s/^$1=//p" "$file"; }

# Gives the unit's command its user, directory, credential and environment, but not its sandbox.
unit_start() {
    local credential
    credential=$(field LoadCredential)
    install -d -o "$(field User)" -g "$(field Group)" -m 700 "/var/lib/$(field StateDirectory)" "$run"
    [ -z "$credential" ] || install -o "$(field User)" -m 400 "${credential#*:}" "$run/${credential%%:*}"
    sed -n -e "s|%d|$run|" -e 's/^Environment=//p' -e 's/^EnvironmentFile=\//. \//p' \
        -e 's/^ExecStart=/exec /p' "$file" > "$run.sh"
    umask "$(field UMask)"
    env -i -C / PATH=/usr/bin setpriv --reuid "$(field User)" --regid "$(field Group)" --clear-groups \
        --no-new-privs sh -ea "$run.sh" > "$run.log" 2>&1 &
    echo $! > "$run.pid"
    [ "$(field Type)" != oneshot ] || wait $!
}

unit_stop() {
    local pid
    pid=$(cat "$run.pid")
    kill "$pid"
    while [ -e "/proc/$pid/exe" ]; do sleep 0.1; done
}

systemctl() { # VERB [--now] UNIT
    local unit=${*: -1} file run
    [[ $unit == *.* ]] || unit+=.service
    file=/usr/lib/systemd/system/$unit run=/run/$unit
    [ -f "$file" ]
    case "${*:1:$#-1}" in
    "enable --now") [[ $unit == *.timer ]] || unit_start ;;
    start) unit_start ;;
    stop) unit_stop ;;
    *) echo "no stand-in for systemctl $*" >&2 && false ;;
    esac
}

"${0##*/}" "$@"
