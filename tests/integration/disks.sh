#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 240
# all: only
# A disk that fails to sync, one that is full, a flipped bit in the log and in the state: that
# node says so and stops, hands over what it leads, or is made anew. The shoppers do not notice.
. "$(dirname "$0")/shoppers.bash"
cluster_begin "$1"

# Node 2 has a small disk of its own, where that is allowed.
mounted=""
disks_end() {
  processes_end
  [ -z "$mounted" ] || umount -l "$folder/node2" || true
  cluster_end
}
trap disks_end EXIT
mkdir "$folder/node2"
mount -t tmpfs -o size=200m souk-test "$folder/node2" 2> "$folder/probe.out" && mounted=yes
faults_begin 1
node_flags() {
  case $1 in
  2) echo --persist-interval-ms 1000 ;;    # it soon needs room
  3) echo --persist-interval-ms 3600000 ;; # it needs all of its log at a start
  esac
}
cluster_form

has_ended() { ! kill -0 "${node_pid[$1]}"; }
stops_by_itself() { # NODE
  local code=0
  await "node $1 to end" 20 has_ended "$1"
  wait "${node_pid[$1]}" || code=$?
  [ $code = 74 ] || fail "node $1, whose disk fails, ended with $code"
  grep -q "nothing more can be made durable" "$folder/node$1.log" || fail "no word on the disk"
}

sync_fails() {
  faults_set 1 0 5 # EIO
  stops_by_itself 1
  await "the others to lead" 20 others_lead 1
  faults_set 1 0 0
  node_up 1
  rejoined 1
}
lead_stock 1
while_shopping eio sync_fails
judged eio 1
echo "ok - a leader whose disk fails to sync ends by itself, and the others go on"

nearly_fill() {
  fallocate -l "$(($(df --output=avail -B1 "$folder/node2" | tail -n 1) - (15 << 20)))" "$folder/node2/ballast"
  await "somebody else to lead" 20 others_lead 2
  grep -q "the disk is nearly full" "$folder/node2.log" || fail "no word on the disk"
}
disk_fills() {
  nearly_fill
  rm "$folder/node2/ballast"
  await "node 2 to have room again" 20 grep -q "the disk has room again" "$folder/node2.log"
  lead 2 1
  sleep 3 # the handing over of the first time has ended
  nearly_fill
  await "the disk of node 2 to take no more" 20 overflows
  stops_by_itself 2
  rm "$folder/node2/ballast"
  node_up 2
  rejoined 2
}
overflows() {
  head -c 200M /dev/zero >> "$folder/node2/ballast" || true
  has_ended 2
}
what="a node with a nearly full disk leads no more, with a full one it stops, and it comes back"
if [ -z "$mounted" ]; then
  echo "ok - $what # SKIP probe failed: $(head -n 1 "$folder/probe.out")"
else
  lead_stock 2
  while_shopping full disk_fills
  judged full 2
  echo "ok - $what"
fi

flip() { # FILE OFFSET
  python -c '
import mmap, sys
with open(sys.argv[1], "r+b") as file:
    mmap.mmap(file.fileno(), 0)[int(sys.argv[2])] ^= 16' "$1" "$2"
}

log_is_damaged() {
  local log entries
  node_kill 3
  log=$(grep -l SHOP-log- "$folder"/node3/log/*.segment | head -n 1)
  entries=($(grep -abo SHOP-log- "$log" | cut -d : -f 1))
  flip "$log" "${entries[${#entries[@]} / 2]}"
  node_up 3
  await "the damage to be seen" 20 grep -q "it is made anew from the others" "$folder/node3.log"
  rejoined 3
}
while_shopping log log_is_damaged
verify_flag=--no-scrub judged log 3 # the segment keeps its flipped bit until it is recycled
echo "ok - a replica with a flipped bit in its log is made anew from the others"

state_is_damaged() {
  local table
  node_stop 3
  # In rows that a start reads; damage elsewhere is not seen before it is asked for.
  table=$(ls "$folder"/node3/state/*.sst | tail -n 1)
  flip "$table" 20
  node_start 3
  await "a damaged state to be refused" 20 has_ended 3
  wait "${node_pid[3]}" && fail "a damaged state is no failure"
  grep -q -e "--join, then souk cluster remove-node 3" "$folder/node3.log" || fail "no way out of a damaged state"
  replace_node_3
}
while_shopping state state_is_damaged
judged state 4
echo "ok - a state with a flipped bit is refused, and the way out that it names makes it anew"
