#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 240
# all: only
# Three nodes with one replica of each shard, so that a dead node takes only its own shards down.
#     outage.sh BUILD [SIGKILL|SIGSTOP]
# shellcheck source=cluster.bash
. "$(dirname "$0")/cluster.bash"
# shellcheck source=python.bash
. "$(dirname "$0")/python.bash"
cluster_begin "$1"
export SIGNAL=${2:-SIGKILL}
cluster_form_unreplicated
victim=$(leader_of 1 5)
survivor=$((victim % 3 + 1))
LOST=$(souk_at 1 cluster status -o json | jq ".shards[] | select([.replicas[].node_id] == [$victim]) | .shard_id")
export LOST SOUK=$bin/souk LOG=$folder/node$survivor.log
PHASE=outage python_with outage.py $survivor "$victim"
if [ "$SIGNAL" = SIGSTOP ]; then kill -CONT "${node_pid[$victim]}"; else node_up "$victim"; fi
PHASE=recovery python_with outage.py $survivor "$victim"
await "a clean audit" 30 souk_at $survivor stock audit
echo "ok - the audit finds no stranded unit"
