#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Recreates a StatefulSet that was deleted with --cascade=orphan, with as many replicas as it left
# pods. Helm would create it with the default of one, and Kubernetes would delete the other pods.
# SETS has the chart's StatefulSets, as JSON in base64. Runs after api.bash.
set -euo pipefail

apply_as() { api PATCH "statefulsets/$name?fieldManager=$1" apply-patch+yaml > /dev/null; }

base64 -d <<< "$SETS" | jq -c '.[]' | while read -r set; do
  name=$(jq -r .metadata.name <<< "$set")
  live=$(api GET "statefulsets/$name")
  if [ "$(jq .metadata.deletionTimestamp <<< "$live")" != null ]; then
    echo "the StatefulSet $name is still being deleted; try again once it is gone" >&2
    exit 1
  fi
  if [ "$live" = null ]; then
    pods=$(api GET 'pods?labelSelector=app.kubernetes.io/name=souk' | jq --arg name "$name" '
      [.items[].metadata.name | capture("^\($name)-(?<n>[0-9]+)$").n | tonumber + 1] | max // 0')
    [ "$pods" != 0 ] || continue
    # Under Helm's name, so that Helm can change these fields later without a conflict.
    jq ".spec.replicas = $pods" <<< "$set" | apply_as helm
    echo "recreated the StatefulSet $name with $pods pods"
    live=$(api GET "statefulsets/$name")
  fi
  # The chart omits the count, and Kubernetes resets a field that its only owner omits.
  if jq -e 'any(.metadata.managedFields[]?; .manager == "helm" and .fieldsV1["f:spec"]["f:replicas"])' \
    <<< "$live" > /dev/null; then
    jq '{apiVersion, kind, metadata: {name: .metadata.name}, spec: {replicas: .spec.replicas}}' <<< "$live" |
      apply_as souk
  fi
done
