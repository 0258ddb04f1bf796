# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016
# The cases of machines.sh, run as root inside its namespaces.
set -eu
# shellcheck source=tests/install/overlay.bash
. "$top/tests/install/overlay.bash"
hosts=(shop1 shop2 shop3)
pids=/run/hosts
tls=/etc/souk/tls
admin='set -a; . /etc/souk/admin.env;'
shop="$admin SOUK_TLS_CERTIFICATE=$tls/shop.pem SOUK_TLS_KEY=$tls/shop.key;"
as_service='runuser -u souk --'
soukd='soukd --config /etc/souk/soukd.yaml'
cd "$folder"

fail() {
    tail -n 20 out ./*/tree/run/*.log || true
    echo "FAIL: $*"
    exit 1
}

try() { timeout 120 chroot "$1/tree" /usr/local/bin/ssh "$@" > out 2>&1; } # HOST COMMAND
on() { try "$@" || fail "$*"; }
said() { grep -q -e "$1" out || fail "no '$1' in the output"; }
refused() { # WORDS HOST COMMAND
    ! try "${@:2}" || fail "succeeded: ${*:2}"
    said "$1"
}

await() { # COMMAND...
    local end=$((SECONDS + 120))
    until "$@"; do
        [ $SECONDS -lt $end ] || fail "waiting for $*"
        sleep 0.3
    done
}

# Runs the manual's next block, on the machines that its first line names.
steps_run=0
step() { # WORDS_OF_THAT_BLOCK
    local block host targets
    steps_run=$((steps_run + 1))
    block=$(cat "step$steps_run")
    [[ $block == *"$1"* ]] || fail "block $steps_run of the manual lacks '$1'"
    case "${block%%$'\n'*}" in
    "# On every machine") targets=("${hosts[@]}") ;;
    "# On shop1") targets=(shop1) ;;
    *) fail "block $steps_run of the manual names no machine" ;;
    esac
    for host in "${targets[@]}"; do on "$host" "cd /tmp; $block"; done
}
awk '/^```/ { inside = !inside; if (inside && section) count++; next }
     !inside && /^#/ { section = $0 == "### Three machines" }
     inside && section { print > ("step" count) }' "$top/docs/operations.md"

named() { [ "$(nsenter --target "$1" --uts uname -n)" = "$2" ] && [ -d "/proc/$1/root$pids" ]; }
machine_add() { # NUMBER
    local host=shop$1 root=$folder/shop$1/tree pid tool
    overlay_mount "$folder/$host"
    mkdir "$root$pids"
    mount --bind pids "$root$pids"
    # apt needs no package lists here, and the index of man pages is slow to build.
    mount -t tmpfs lists "$root/var/lib/apt/lists"
    rm -f "$root"/{etc/hosts,etc/resolv.conf,var/lib/man-db/auto-update}
    printf '%s\n' '127.0.0.1 localhost' 10.91.0.{'1 shop1','2 shop2','3 shop3'} > "$root/etc/hosts"
    echo 'nameserver 127.0.0.1' > "$root/etc/resolv.conf"
    for tool in ssh scp systemctl; do install "$top/tests/install/machine_tools.bash" "$root/usr/local/bin/$tool"; done
    unshare --net --uts --root "$root" sh -c "hostname $host; exec sleep infinity" &
    pid=$!
    echo $pid > "pids/$host"
    await named $pid "$host"
    ip link add "port$1" type veth peer name eth0 netns $pid
    ip link set "port$1" master switch up
    on "$host" "ip address add 10.91.0.$1/24 dev eth0; ip link set eth0 up; ip link set lo up"
}
mkdir pids
ip link add switch up type bridge
for number in 1 2 3; do machine_add $number; done

# Every shard has three voters, and every machine's own operator can see that.
formed() {
    local host
    for host in "${hosts[@]}"; do
        try "$host" "$admin souk status -o json" || return
        jq -e '(.nodes | length) == 3 and
            all(.shards[]; [.replicas[] | select(.role == "voter")] | length == 3)' out > /dev/null || return
    done
}

step 'apt install'
on shop2 "mkdir /tmp/own; cp $tls/{authority.key,admin.pem,admin.key} /tmp/own"
step 'souk cert node'
step 'enable --now souk'
await formed
for host in "${hosts[@]}"; do on shop3 "$admin souk location put $host-store --address $host:7400"; done
echo "ok - the machines form a cluster without DNS, and souk works on each of them and between them"

step 'start souk-backup'
on shop2 'systemctl start souk-backup; souk backup verify /var/lib/souk-backup'
echo "ok - the backup unit works, also on a machine with a copied certificate"

refused 'did not issue /tmp/own/admin.pem' shop2 \
    "$admin souk status --deadline 5s --tls-certificate /tmp/own/admin.pem --tls-key /tmp/own/admin.key"
refused 'machine that has the CA' shop2 "souk cert client $tls wms"
refused 'is not the key of' shop2 "cp $tls/authority.pem /tmp/own; souk cert client /tmp/own wms"
refused 'DNS or /etc/hosts' shop2 "$admin GRPC_DNS_RESOLVER=native souk status --address shop4:7400"
refused 'admin.key cannot be read: Permission denied; let this user' shop2 "$admin $as_service souk status"
refused 'authority.key cannot be read: Permission denied' shop1 "$as_service souk cert client $tls wms"
on shop2 "souk cert authority /tmp/other; souk cert node /tmp/other node
    $soukd --dir /tmp/stranger --name stranger --port 0 --peer-port 0 --admin-port 0 \
        --peer-tls-authority /tmp/other/authority.pem --peer-tls-certificate /tmp/other/node.pem \
        --peer-tls-key /tmp/other/node.key 2> /run/stranger.log &
    until grep -q 'certificates of one CA' /run/stranger.log; do sleep 0.2; done; kill \$!"
echo "ok - another CA, an unknown name and an unreadable key are each named, with the next step"

denied() { ! try shop1 "$shop souk location list --address $1:7400" && grep -q 'UNAUTHENTICATED.*revoked' out; }
for host in "${hosts[@]}"; do on shop1 "$shop souk location list --address $host:7400"; done
step 'souk cert revoke'
for host in "${hosts[@]}"; do await denied "$host"; done
on shop1 "umask 077; souk cert revoke $tls; $as_service cat $tls/revoked.pem"
echo "ok - every node denies a revoked certificate, and can read the list whatever root's umask is"

on shop1 "$admin souk location put after-the-backup"
step 'systemctl stop souk'

# Restoring as root is the mistake that the manual warns of.
on shop2 "souk backup fetch /var/lib/souk-backup /tmp/newest; umask 077; $soukd --restore /tmp/newest --no-serve"
said 'chown -R souk /var/lib/souk'
belongs='cannot start: user souk may not read and write /var/lib/souk'
refused "$belongs/.*belongs to root; run chown -R souk /var/lib/souk\$" shop2 "$as_service $soukd"
on shop2 'chown -R souk /var/lib/souk'
for path in '' /identity /log_identity /log /state /state/CURRENT; do
    on shop2 "chown root /var/lib/souk$path; chmod go= /var/lib/souk$path"
    refused "$belongs$path, which belongs to root" shop2 "$as_service $soukd --join ''"
    on shop2 'chown -R souk /var/lib/souk'
done
refused 'run chmod -R u+rwX /var/lib/souk' shop2 "chmod 0 /var/lib/souk/identity; $as_service $soukd"
on shop2 'find /var/lib/souk -mindepth 1 -delete'
echo "ok - a file that the service cannot use is named, with the command that repairs it"

step '--restore'
step 'systemctl start souk'
await formed
for host in "${hosts[@]}"; do
    on "$host" "$admin souk location list -o json"
    [ "$(jq -r '[.locations[].location_id] | sort | join(" ")' out)" = 'shop1-store shop2-store shop3-store' ] ||
        fail "$host does not have the backup's locations"
    denied "$host" || fail "$host accepts the revoked certificate after the restore"
done
on shop1 'systemctl start souk-backup'
[ ! -e "step$((steps_run + 1))" ] || fail "the manual has a block that was not run"
echo "ok - the restored cluster has the backup's data on three machines, and backs up again"
