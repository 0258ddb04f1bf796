# SPDX-License-Identifier: Apache-2.0
# The next step of a rollout. The input is {sets, pods}: the StatefulSets, voters first, each with
# the number of pods that the manifest wants as .wanted, and their pods. The output is one of
#   done
#   wait REASON
#   evict POD UID    if the cluster can spare the node, and the disruption budget allows it
#   delete POD UID   if the cluster can spare the node
#   force POD UID    the node takes part in no majority
def summary($set):
  (first(.status.conditions[]? | select(.type == "Ready")) // {}) as $ready
  | (.metadata.name | split("-")[-1] | tonumber) as $ordinal
  | {
      id: "\(.metadata.name) \(.metadata.uid)",
      name: .metadata.name,
      ordinal: $ordinal,
      voter: (.metadata.labels["app.kubernetes.io/component"] == "node"),
      # A pod that is being scaled in would rejoin if it restarted.
      outdated: (.metadata.labels["controller-revision-hash"] != $set.status.updateRevision
        and $ordinal < $set.wanted),
      stopping: (.metadata.deletionTimestamp != null),
      ready: ($ready.status == "True" and .metadata.deletionTimestamp == null),
      running: (.status.containerStatuses[0].state.running != null),
      # The kubelet first sets the condition when it accepts the pod.
      was_ready: (.status.startTime != null and $ready.lastTransitionTime != null
        and ($ready.lastTransitionTime | fromdate) - (.status.startTime | fromdate) > 2)
    };

.sets as $sets
| [$sets[] as $set | .pods[] | select(.metadata.ownerReferences[0].uid == $set.metadata.uid) | summary($set)]
| sort_by(.voter, -.ordinal)
| map(select(.ready | not)) as $unready
| any($unready[]; .outdated | not) as $halted
| any(.[]; .voter and .ready) as $serving
# While an updated pod is unready, its image may be bad. A pod that has worked may work again.
| ($unready | map(select(.outdated and (.stopping | not) and ($halted and .was_ready | not)))) as $broken
| ($broken | map(select((.running | not) or ($serving or .was_ready | not)))) as $idle
| if any($sets[]; .status.observedGeneration != .metadata.generation) then "wait the StatefulSet has changed"
  elif $idle != [] then "force \($idle[0].id)"
  elif $broken != [] then "delete \($broken[0].id)"
  elif $unready != [] then "wait not ready: \($unready | map(.name) | join(", "))"
  elif length != ([$sets[].spec.replicas] | add) then "wait pods are being created or deleted"
  elif any($sets[]; .status.availableReplicas != .spec.replicas) then "wait a pod has been ready for less than minReadySeconds"
  else first(.[] | select(.outdated) | "evict \(.id)") // "done"
  end
