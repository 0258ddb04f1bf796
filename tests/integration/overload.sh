#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# presets: release
# timeout: 720
# all: only
# ci: never, because it needs an idle machine
# alone: because it measures what the nodes can take
# Three times as many writes as three nodes take, one by one and fifty to a message, for ten
# seconds each (two minutes with SOUK_TEST_LONG=1): see overload.py.
. "$(dirname "$0")/cluster.bash"
cluster_begin "$1"
# Of 20 looks, how often something else ran or wanted to; this shell is one of those that run.
busy=0
for _ in $(seq 20); do
  [ "$(awk '/^procs_running/ { print $2 }' /proc/stat)" -le 2 ] || busy=$((busy + 1))
  sleep 0.05
done
if [ $busy -gt 5 ]; then
  echo "the machine does other work, which would take its part of the storm"
  exit 77
fi
cluster_form
seconds=10
[ -z "${SOUK_TEST_LONG:-}" ] || seconds=120
/usr/bin/python3 "$(dirname "$0")/overload.py" "$bin" $seconds "$(addresses)" "${node_pid[@]}" ||
  fail "overload"
