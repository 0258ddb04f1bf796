# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The cases of packages.sh, run as root inside its overlay. The packages are in /tmp.
set -eu
trap 'echo "FAIL: line $LINENO: $BASH_COMMAND"' ERR
cd /tmp
as_service=(setpriv --reuid souk --regid souk --clear-groups --no-new-privs)
unit=/usr/lib/systemd/system/souk.service
backup=/usr/lib/systemd/system/souk-backup.service
archive=/usr/lib/systemd/system/souk-archive.service
journal=/usr/lib/systemd/system/souk-journal.service

dpkg --path-include='/usr/share/*' --install ./*.deb # a slim system leaves out documentation
[[ $(dpkg-query -W -f '${Depends}' souk-server) == *librocksdb* ]]
[[ $(dpkg-query -W -f '${Depends}' souk-cli) != *librocksdb* ]]
[[ $(getent passwd souk) == */var/lib/souk:/usr/sbin/nologin ]]
[ "$(stat -c '%U %a' /var/lib/souk)" = "souk 700" ]
echo "ok - the packages install and create the service user"

protoc -I /usr/share/souk/proto -o api.binpb /usr/share/souk/proto/souk/v1/*.proto
grep -qa CreateHold api.binpb
echo "ok - the installed proto files compile"

man souk | grep > /dev/null 'souk backup run'
man soukd | grep > /dev/null -- --scrub-interval-s
man souk-load | grep > /dev/null -- --rate
[ -s /usr/share/doc/souk-cli/docs/backup.md ]
[ -s /usr/share/doc/souk-cli/docs/../proto/souk/v1/backup.proto ]
[ -s /usr/share/souk/tour/shop/web/index.html ]
echo "ok - the manual, the man pages and the demo's shop are installed"

systemd-analyze verify "$unit" "$backup" "$archive" "$journal" "${backup%.*}.timer" > verify.txt 2>&1
if grep souk verify.txt; then false; fi
systemd-analyze security --offline=true --threshold=15 "$unit" > security.txt
echo "ok - $(tail -n 1 security.txt)"

read -r -a start <<< "$(sed -n 's/^ExecStart=//p' "$unit")"
"${as_service[@]}" "${start[@]}" &
node=$!
curl -fsS --retry 30 --retry-delay 1 --retry-all-errors 127.0.0.1:7402/health/ready 2> /dev/null
if souk location list --deadline 1s > /dev/null 2>&1; then false; fi
souk cert client /etc/souk/tls shop --role storefront > /dev/null
(
    set -a
    # shellcheck source=/dev/null
    . /etc/souk/admin.env
    souk location put berlin > /dev/null
    souk location put bonn --tls-certificate /etc/souk/tls/shop.pem --tls-key /etc/souk/tls/shop.key \
        -o json | grep PERMISSION_DENIED > /dev/null
)
[ "$(systemctl --root=/ is-enabled souk-backup.timer)" = disabled ]
[ "$(systemctl --root=/ is-enabled souk-archive.service)" = disabled ]
[ "$(systemctl --root=/ is-enabled souk-journal.service)" = disabled ]
# What systemd does for the backup unit: its directory, its credential, its environment, its command.
install -d -o souk -m 700 /var/lib/souk-backup credentials
install -o souk -m 400 "$(sed -n 's/^LoadCredential=admin.key://p' "$backup")" credentials/admin.key
script_of() {
    sed -n -e 's|%d|/tmp/credentials|' -e 's/^Environment=//p' -e 's/^EnvironmentFile=\//. \//p' \
        -e 's/^ExecStartPre=//p' -e 's/^ExecStart=/exec /p' "$1"
}
script_of "$backup" > backup.sh
"${as_service[@]}" sh -ea backup.sh | grep 'recorded *yes' > /dev/null
souk backup verify /var/lib/souk-backup > /dev/null
echo "ok - the backup timer is disabled, and its command backs up as the service user"
script_of "$journal" > journal.sh
"${as_service[@]}" sh -ea journal.sh > journal.log 2>&1 &
timeout 60 sh -c 'until ls /var/lib/souk-backup/journal/*.journal; do sleep 0.2; done' > /dev/null 2>&1
kill $!
echo "ok - the commands of the journal's unit store a journal as the service user"
(
    set -a
    # shellcheck source=/dev/null
    . /etc/souk/admin.env
    souk cluster init > /dev/null 2>&1
    tls=(--peer-tls-authority /etc/souk/tls/authority.pem --peer-tls-certificate /etc/souk/tls/node.pem
        --peer-tls-key /etc/souk/tls/node.key)
    soukd --dir stranger --port 0 --join 127.0.0.1:7401 2> stranger.log &
    stranger=$!
    timeout 20 sh -c 'until grep -q "waiting to join" stranger.log; do sleep 0.2; done'
    soukd --dir member --port 0 --join 127.0.0.1:7401 "${tls[@]}" 2> member.log &
    timeout 30 sh -c 'until [ -e member/cluster ]; do sleep 0.2; done'
    [ ! -e stranger/cluster ]
    kill "$stranger" $!
    wait
)
echo "ok - after cluster init, only a node with a certificate joins"
if "${as_service[@]}" cat /etc/souk/tls/authority.key 2> /dev/null; then false; fi
kill "$node"
wait "$node"
echo "ok - the unit's command serves as the service user, requires roles, and stops cleanly"

sed 's/^#\([a-z]\)/\1/' /etc/souk/soukd.yaml > cluster.yaml
soukd --config cluster.yaml --print-config | grep -q 'shop3.example:7401'
echo "ok - the settings that are commented out exist"

printf '#include <souk/souk.h>\nint main(void) { return !souk_version()[0]; }\n' > use.c
read -r -a flags <<< "$(pkg-config --cflags --libs souk)"
cc use.c -o use "${flags[@]}"
./use
echo "ok - a program builds and runs with the library packages"

setpriv --reuid nobody --regid nogroup --clear-groups souk demo --once > demo.txt ||
    { tail -n 20 demo.txt && false; }
echo "ok - souk demo --once: $(grep 'steps passed' demo.txt)"

rm /etc/souk/tls/{revoked.pem,authority.key} # as with certificates from elsewhere
dpkg --install souk-server_*.deb > /dev/null
"${as_service[@]}" "${start[@]}" --dir /var/lib/souk/upgraded 2> upgraded.log &
timeout 60 sh -c 'until grep -q serving upgraded.log; do sleep 0.2; done'
grep -q 'revocation list loaded' upgraded.log
kill $!
wait $!
echo "ok - an upgrade supplies a missing revocation list"

sed -i /^tls_client_crl/d /etc/souk/soukd.yaml
echo 'log_level: warn' >> /etc/souk/soukd.yaml
dpkg --install souk-server_*.deb > upgrade.txt 2>&1
grep -q 'revoked certificates work until' upgrade.txt
grep -q 'log_level: warn' /etc/souk/soukd.yaml
dpkg --purge souk-server souk-cli libsouk-dev libsouk0 > /dev/null
[ ! -e /usr/bin/soukd ]
[ ! -e /etc/souk/soukd.yaml ]
[ ! -e /etc/souk/tls ]
[ -s /var/lib/souk/identity ]
echo "ok - an upgrade keeps the configuration, and a purge keeps the data"
