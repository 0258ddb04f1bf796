#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Brings the cluster to the manifest, and its pods to their StatefulSets' templates. Its state is
# in Kubernetes, so it may be stopped at any point. /tmp/state says "ready", or what it is waiting
# for. It also runs in the image of release 0.2, so that an upgrade can be rolled back.
set -uo pipefail
here=$(dirname "$0")
manifest=$here/cluster.yaml
voters=$STATEFULSET
readers=$STATEFULSET-reader
seeds=3
declare -A wanted
# shellcheck source=api.bash
. "$here/api.bash"

# attempt COMMAND...: keeps its output in $output. If it fails, its message is what we wait for.
attempt() {
  output=$("$@" 2> /tmp/error) || wait_for "$(cat /tmp/error; echo "$output")"
}

wait_for() {
  waiting+="waiting: ${1//$'\n'/ }"$'\n'
  return 1
}

# count_listed SET LEAST: how many of its pods the manifest lists.
count_listed() {
  local listed count
  listed=$(sed 's/#.*//' "$manifest" | grep -oP "\\bname['\"]?: *['\"]?$1-\\K[0-9]+" | sort -n)
  count=$(wc -w <<< "$listed")
  if [ "$count" -lt "$2" ] || [ "$listed" != "$(seq 0 $((count - 1)))" ]; then
    echo "cluster.yaml must list the nodes $1-0, $1-1, $1-2 and so on, without gaps" >&2
    return 1
  fi
  echo "$count"
}

# Pods are read first, so that none is newer than its StatefulSet.
observe() {
  {
    api GET 'pods?labelSelector=app.kubernetes.io/name=souk' &&
      api GET "statefulsets/$voters" && api GET "statefulsets/$readers"
  } | jq -cs --argjson wanted "[${wanted[$voters]}, ${wanted[$readers]}]" '
    if .[1] == null then error("the StatefulSet \(env.STATEFULSET) is missing") else . end |
    {now: now, pods: .[0].items, sets: [range(2) as $i | .[$i + 1] // empty | .wanted = $wanted[$i]]}' > /tmp/seen
}

replicas() { jq --arg set "$1" '.sets[] | select(.metadata.name == $set).spec.replicas' /tmp/seen; }

scale() {
  echo "scaling the StatefulSet $1 to $2 pods"
  attempt api PATCH "statefulsets/$1/scale" merge-patch+json <<< "{\"spec\": {\"replicas\": $2}}" &&
    attempt observe
}

grow() { [ "$2" = 0 ] || [ "$(replicas "$1")" -ge "$2" ] || scale "$1" "$2"; }

# --- Rollout ---

can_stop() {
  # Without the command, or with one replica per shard, all other nodes must be healthy instead.
  if souk cluster --help | grep -c can-stop > /dev/null &&
    [ "$(souk call GetPlacement -o json | jq .spec.replicationFactor)" != 1 ]; then
    souk cluster can-stop "$1"
  elif [ "$2" = evict ]; then
    souk status > /dev/null || { echo "souk status reports a fault" && false; }
  else
    souk status -o json > /tmp/status
    jq -e --arg name "$1" 'all(.shards[]; .from_leader) and all(.nodes[]; .ready or .name == $name)' \
      /tmp/status > /dev/null || { echo "a node other than $1 is not ready" && false; }
  fi
}

own_template() { api GET deployments/souk-controller | jq -ce .spec.template; }

patch_status() { attempt api PATCH "statefulsets/$1/status" merge-patch+json <<< "$2"; }

# Chooses the revision of the pods that Kubernetes creates, and leaves the next step in $step and $subject.
plan() {
  local set patch
  attempt jq -r -f "$here/rollout.jq" /tmp/seen || return
  while read -r step subject && [ "$step" = patch ]; do
    read -r set patch <<< "$subject"
    patch_status "$set" "$patch" || return
  done <<< "$output"
}

roll() {
  local step subject pod uid set patch options
  plan || return
  read -r pod uid set patch <<< "$subject"
  options="{\"preconditions\": {\"uid\": \"$uid\"}}"
  [ "$step" != "done" ] || return 0
  # Only our successor can check the image and settings that came with it.
  attempt own_template || return
  [ "$output" = "$template" ] || wait_for "this controller is being replaced" || return
  case $step in
  wait) wait_for "$subject" ;;
  delete | evict) attempt can_stop "$pod" "$step" ;;
  esac && patch_status "$set" "$patch" || return
  if [ "$step" = evict ]; then
    attempt api POST "pods/$pod/eviction" json <<< "{\"kind\": \"Eviction\",
      \"apiVersion\": \"policy/v1\", \"metadata\": {\"name\": \"$pod\"}, \"deleteOptions\": $options}"
  else
    attempt api DELETE "pods/$pod" json <<< "$options"
  fi || { end_replacement; return 1; }
  wait_for "restarting $pod"
}

# From here on, every pod that Kubernetes creates gets the working revision.
end_replacement() {
  local step subject
  attempt observe && attempt jq '.sets[].metadata.annotations["souk.dev/replacing"] = ""' /tmp/seen &&
    echo "$output" > /tmp/seen && plan
}

finalize() {
  local level
  level=$(< "$here/feature-level")
  [ "$level" != 0 ] || return 0
  attempt souk cluster finalize --dry-run -o json || return
  [ "$(jq .previous_feature_level <<< "$output")" -lt "$level" ] || return 0
  [ "$(jq .newest_feature_level <<< "$output")" = "$level" ] ||
    wait_for "this image does not finalize to feature level $level" || return
  attempt souk cluster finalize && echo "finalized to feature level $level"
}

# --- Scaling ---

# A cluster that does not respond may need every voter that has a volume, or has a backup to restore.
revive() {
  if [ -s "$here/restore" ]; then
    grow "$voters" "${wanted[$voters]}"
  elif attempt api GET persistentvolumeclaims; then
    grow "$voters" "$(jq --argjson wanted "${wanted[$voters]}" '[.items[].metadata.name |
      capture("^data(-r[0-9]+)?-\(env.STATEFULSET)-(?<n>[0-9]+)$").n | tonumber + 1 |
      select(. <= $wanted)] | max // 0' <<< "$output")"
  fi
}

# From here on, a pod with an empty volume joins the cluster instead of restoring.
record_restore() {
  [ -s "$here/restore" ] || return 0
  attempt api PATCH "configmaps/$voters-restored?fieldManager=souk&force=true" apply-patch+yaml < <(
    jq --rawfile backup "$here/restore" '.sets[0] | {apiVersion: "v1", kind: "ConfigMap", data: {$backup},
      metadata: {name: "\(.metadata.name)-restored",
        ownerReferences: [{apiVersion, kind, name: .metadata.name, uid: .metadata.uid}]}}' /tmp/seen
  )
}

# shrink SET: deletes its surplus pods, if /tmp/reached has none of their nodes as a member.
shrink() {
  local pods node state
  pods=$(replicas "$1")
  [ "${pods:-0}" -gt "${wanted[$1]}" ] || return 0
  # shellcheck disable=SC2016 # the variables are jq's
  attempt jq -r --arg set "$1" --argjson wanted "${wanted[$1]}" '[.manifests[].placement.nodes[]?] |
    if . == [] then error("the cluster reports no nodes") else .[] end |
    select(.name | capture("^\($set)-(?<n>[0-9]+)$").n | tonumber >= $wanted) | "\(.name) \(.state)"' \
    /tmp/reached || return
  read -r node state <<< "$output"
  if [ -z "$node" ]; then
    scale "$1" "${wanted[$1]}"
  else
    [ "$state" != standby ] || attempt souk cluster remove-node "$node"
    wait_for "$node is still a member"
  fi
}

apply() {
  local status=0 miscast
  grow "$voters" $seeds || return
  [ "${wanted[$readers]}" = 0 ] || [ -n "$(replicas "$readers")" ] ||
    wait_for "the manifest lists readers, but the StatefulSet $readers is missing" || return
  souk diff -f "$manifest" -o json > /tmp/diff 2> /tmp/refusal || status=$?
  if [ $status -gt 1 ]; then
    souk call GetPlacement --deadline 3s &> /dev/null || revive
    wait_for "$(< /tmp/refusal)" || return
  fi
  record_restore || return
  miscast=$(jq -r --arg set "$readers" '.manifests[].spec.nodes[]? |
    select((.name | startswith($set + "-")) != (.role == "reader")).name' /tmp/diff)
  [ -z "$miscast" ] || wait_for "exactly the pods of $readers must have role: reader; check $miscast" || return
  # Stored first, so that a new node gets its share of the shards and not a copy of them all.
  attempt souk apply -f "$manifest" && grow "$voters" "${wanted[$voters]}" &&
    grow "$readers" "${wanted[$readers]}" || return
  souk apply -f "$manifest" --wait --timeout 3s -o json > /tmp/reached 2> /tmp/refusal ||
    wait_for "$(tail -n 1 /tmp/refusal | sed 's/.*timed out waiting for //; s/; the manifest stays.*//')" || return
  shrink "$voters" && shrink "$readers"
}

trap 'exit 0' TERM
echo starting > /tmp/state
# Settings that this image refuses must reach no node.
soukd --config=/etc/souk/settings/soukd.yaml --print-config > /dev/null || exit 2
wanted[$voters]=$(count_listed "$voters" $seeds) || exit 2
wanted[$readers]=$(count_listed "$readers" 0) || exit 2
template=$(own_template) || exit 1
# Our successor may fail to start.
trap 'end_replacement; exit 0' TERM

# No step waits for another: removing a dead node may unblock a rollout, and finalizing a manifest.
applied=false finalized=false
for (( ; ; )); do
  waiting=""
  if attempt observe; then
    roll && ! $finalized && finalize && finalized=true
    if ! $applied || ! jq -e 'all(.sets[]; .spec.replicas == .wanted)' /tmp/seen > /dev/null; then
      applied=false
      apply && applied=true
    fi
  fi
  [ "$(printf %s "${waiting:-ready}")" = "$(< /tmp/state)" ] || echo "${waiting:-ready}" | grep . | tee /tmp/state
  if [ -n "$waiting" ]; then sleep 1; else sleep 5; fi &
  wait $!
done
