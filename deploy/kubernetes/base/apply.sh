#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# apply.sh MANIFEST: brings the cluster and its StatefulSets to the manifest. Pods are added before
# replicas move, and deleted only after their nodes have left the cluster. It can be repeated at
# any point. Exits with 2 if the manifest is invalid; nothing is applied then.
set -euo pipefail
manifest=$1
seeds=3
account=/var/run/secrets/kubernetes.io/serviceaccount

# scale SET: reads a StatefulSet's scale, or changes it with further arguments for curl.
scale() {
  local set=$1 host=$KUBERNETES_SERVICE_HOST
  shift
  [[ $host != *:* ]] || host="[$host]"
  printf 'Authorization: Bearer %s\n' "$(< "$account/token")" |
    curl --silent --show-error --fail --globoff --retry 5 --max-time 30 --header @- \
      --cacert "$account/ca.crt" "$@" \
      "https://$host:$KUBERNETES_SERVICE_PORT/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$set/scale"
}

set_pods() {
  echo "scaling the StatefulSet $1 to $2 pods"
  scale "$1" --request PATCH --header 'Content-Type: application/merge-patch+json' \
    --data "{\"spec\": {\"replicas\": $2}}" > /dev/null
}

grow_to() {
  local pods
  pods=$(scale "$1" | jq '.spec.replicas // 0')
  [ "$pods" -ge "$2" ] || set_pods "$1" "$2"
}

# count_listed SET LEAST: how many of its pods the manifest lists.
count_listed() {
  local listed count
  listed=$(sed 's/#.*//' "$manifest" | grep -oP "\\bname['\"]?: *['\"]?$1-\\K[0-9]+" | sort -n) || true
  count=$(echo "$listed" | wc -w)
  if [ "$count" -lt "$2" ] || [ "$listed" != "$(seq 0 $((count - 1)))" ]; then
    echo "$manifest must list the nodes $1-0, $1-1, $1-2 and so on, without gaps" >&2
    return 2
  fi
  echo "$count"
}

# shrink_to SET WANTED: deletes the pods whose nodes are no members in $reached.
shrink_to() {
  local needed
  needed=$(jq --arg set "$1" '[.manifests[].placement.nodes[]?.name |
    capture("^\($set)-(?<n>[0-9]+)$").n | tonumber] | (max // -1) + 1' <<< "$reached")
  if [ "$needed" -lt "$2" ]; then
    echo "the cluster reports $needed of $2 nodes of $1; no pod is deleted" >&2
    exit 1
  fi
  [ "$needed" = "$2" ] ||
    echo "$1-$((needed - 1)) is a member that the manifest does not list; its pod stays" >&2
  set_pods "$1" "$needed"
}

voters=$(count_listed souk $seeds)
readers=$(count_listed souk-reader 0)
has_readers=true
scale souk-reader &> /dev/null || has_readers=false
if ! $has_readers && [ "$readers" -gt 0 ]; then
  echo "the StatefulSet souk-reader is missing; add the component readers to the overlay" >&2
  exit 1
fi

grow_to souk $seeds
for (( ; ; )); do
  status=0
  souk diff -f "$manifest" || status=$?
  [ $status -gt 1 ] || break
  [ $status -gt 2 ] || exit 2
  echo "waiting for the cluster"
  sleep 2
done
miscast=$({ souk diff -f "$manifest" -o json || true; } | jq -r '.manifests[].spec.nodes[]? |
  select((.name | startswith("souk-reader-")) != (.role == "reader")).name')
if [ -n "$miscast" ]; then
  echo "exactly the pods of souk-reader must have role: reader; check ${miscast//$'\n'/, }" >&2
  exit 2
fi

# Stored first, so that a new node gets its share of the shards and not a copy of them all.
souk apply -f "$manifest" > /dev/null
grow_to souk "$voters"
! $has_readers || grow_to souk-reader "$readers"
reached=$(souk apply -f "$manifest" --wait -o json)
shrink_to souk "$voters"
! $has_readers || shrink_to souk-reader "$readers"
