#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# apply.sh MANIFEST: brings the cluster and its StatefulSet to the manifest. Pods are added before
# replicas move, and deleted only after their nodes have left the cluster. It can be repeated at
# any point. Exits with 2 if the manifest is invalid; nothing is applied then.
set -euo pipefail
manifest=$1
seeds=3
account=/var/run/secrets/kubernetes.io/serviceaccount

# Reads the StatefulSet's scale, or changes it with further arguments for curl.
scale() {
  local host=$KUBERNETES_SERVICE_HOST
  [[ $host != *:* ]] || host="[$host]"
  printf 'Authorization: Bearer %s\n' "$(< "$account/token")" |
    curl --silent --show-error --fail --globoff --retry 5 --max-time 30 --header @- \
      --cacert "$account/ca.crt" "$@" \
      "https://$host:$KUBERNETES_SERVICE_PORT/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/souk/scale"
}

set_pods() {
  echo "scaling the StatefulSet to $1 pods"
  scale --request PATCH --header 'Content-Type: application/merge-patch+json' \
    --data "{\"spec\": {\"replicas\": $1}}" > /dev/null
}

grow_to() {
  local pods
  pods=$(scale | jq '.spec.replicas // 0')
  [ "$pods" -ge "$1" ] || set_pods "$1"
}

listed=$(sed 's/#.*//' "$manifest" | grep -oP "\\bname['\"]?: *['\"]?souk-\\K[0-9]+" | sort -n) || true
wanted=$(echo "$listed" | wc -w)
if [ "$wanted" -lt $seeds ] || [ "$listed" != "$(seq 0 $((wanted - 1)))" ]; then
  echo "$manifest must list the nodes souk-0, souk-1, souk-2 and so on, without gaps" >&2
  exit 2
fi

grow_to $seeds
for (( ; ; )); do
  status=0
  souk diff -f "$manifest" || status=$?
  [ $status -gt 1 ] || break
  [ $status -gt 2 ] || exit 2
  echo "waiting for the cluster"
  sleep 2
done

# Stored first, so that a new node gets its share of the shards and not a copy of them all.
souk apply -f "$manifest" > /dev/null
grow_to "$wanted"
needed=$(souk apply -f "$manifest" --wait -o json |
  jq '[.manifests[].placement.nodes[]?.name | capture("^souk-(?<n>[0-9]+)$").n | tonumber] | max + 1')
if [ "$needed" -lt "$wanted" ]; then
  echo "the cluster reports $needed of $wanted nodes; no pod is deleted" >&2
  exit 1
fi
[ "$needed" = "$wanted" ] ||
  echo "souk-$((needed - 1)) is a member that the manifest does not list; its pod stays" >&2
set_pods "$needed"
