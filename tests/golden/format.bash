# SPDX-License-Identifier: Apache-2.0
# What the tests of the stored formats share. A test sets `format`, sources this, and defines `fill`,
# which writes the data, and `look`, which prints what it says. It may also define `resume`, which
# checks stored state that only a further write reveals.
# shellcheck source=tests/integration/cluster.bash
. "$(dirname "$0")/../integration/cluster.bash"
golden=$(cd "$(dirname "$0")" && pwd)/folder_${format:?}
cluster_begin "$1"
node_settings="--log-segment-bytes 1048576"

souk() { souk_at 1 "$@"; }
held() { souk hold create "$@" -o json | jq -r .hold_id; }
# The first committed hold of a watch's snapshot. A watch starts only when no hold is undecided.
first_watched_order() {
  local watch status=0
  exec {watch}< <(exec timeout 60 "$bin/souk" --address "$(address 1)" hold watch -o jsonl 2> /dev/null)
  grep -m 1 '"state": *"committed"' <&"$watch" || status=$?
  kill $! 2> /dev/null || true
  exec {watch}<&-
  return $status
}

expect() { # WANTED COMMAND...
  local got
  got=$("${@:2}" 2>&1) || true
  [[ $got == *"$1"* ]] || fail "${*:2}: expected $1, got $got"
}

resume() { :; }

pack() { # NAME; without the files that name directories or this machine
  tar -C "$folder/node1" --owner 0 --group 0 --numeric-owner --exclude ports.json --exclude clock \
    --exclude 'LOG*' --exclude 'OPTIONS-*' -cJf "$golden/$1.tar.xz" .
}

# Ends the journal that `fill` began in $folder/backups.
pack_journal() {
  souk backup journal "$folder/backups" --once
  souk backup forget-journal
  tar -C "$folder" --owner 0 --group 0 --numeric-owner -cJf "$golden/journal.tar.xz" backups
}

# Never again once the format is released.
write_format() {
  loopback=127.0.0.1
  node_up 1
  fill > /dev/null
  souk backup create - > "$golden/backup.souk"
  node_kill 1
  pack killed
  node_up 1
  look > "$golden/expected.txt"
  node_stop 1
  pack stopped
}

check_format() {
  for name in killed stopped backup; do
    rm -rf "$folder/node1"
    mkdir "$folder/node1"
    if [ $name = backup ]; then
      node_up 1 --restore "$golden/backup.souk"
    else
      tar -C "$folder/node1" -xJf "$golden/$name.tar.xz"
      node_up 1
    fi
    look > "$folder/$name.txt" 2> "$folder/look.err" || fail "$name: $(cat "$folder/look.err")"
    diff -u "$golden/expected.txt" "$folder/$name.txt" >&2 || fail "$name says something else now"
    resume "$name"
    node_stop 1
    echo "ok - format $format, $name, opens and says what it said"
  done
}

check_journal() {
  rm -r "$folder/node1"
  tar -C "$folder" -xJf "$golden/journal.tar.xz"
  node_up 1 --restore "$folder"/backups/*.souk
  souk backup replay "$folder/backups" > /dev/null
  look | diff -u "$golden/expected.txt" - >&2 || fail "the journal gives other data now"
  resume journal
  echo "ok - a journal of format $format replays"
}
