# SPDX-License-Identifier: Apache-2.0
# The next steps of a rollout. The input is {sets, pods, now}: the StatefulSets, voters first, each with
# the number of pods that the manifest wants as .wanted, and their pods.
#
# All pods are below their StatefulSet's partition, so Kubernetes stops none, and creates each from
# status.currentRevision. That is the working revision, except while the controller replaces one pod.
# Two annotations of the StatefulSet hold the state:
#   souk.dev/working-revision   the last one on which all pods were ready; an operator may write "latest"
#   souk.dev/replacing          "POD UID" of the pod that gets the latest revision
#
# The output is a line "patch SET PATCH" for each status that must change, and then one of
#   done
#   wait REASON
#   evict POD UID SET PATCH    if the cluster can spare the node, and the disruption budget allows it
#   delete POD UID SET PATCH   if the cluster can spare the node
#   force POD UID SET PATCH    the node takes part in no majority
# where PATCH is applied to the status first.
def summary($set):
  (first(.status.conditions[]? | select(.type == "Ready")) // {}) as $ready
  | (.metadata.name | split("-")[-1] | tonumber) as $ordinal
  | .metadata.labels["controller-revision-hash"] as $revision
  | {
      id: "\(.metadata.name) \(.metadata.uid)",
      name: .metadata.name,
      ordinal: $ordinal,
      voter: (.metadata.labels["app.kubernetes.io/component"] == "node"),
      revision: $revision,
      # A pod that is being scaled in would rejoin if it restarted.
      outdated: ($revision != $set.status.updateRevision and $ordinal < $set.wanted),
      stopping: (.metadata.deletionTimestamp != null),
      stop_deadline: (.metadata.deletionTimestamp | if . then fromdate else . end),
      ready: ($ready.status == "True" and .metadata.deletionTimestamp == null),
      running: (.status.containerStatuses[0].state.running != null),
      # The kubelet first sets the condition when it accepts the pod.
      was_ready: (.status.startTime != null and $ready.lastTransitionTime != null
        and ($ready.lastTransitionTime | fromdate) - (.status.startTime | fromdate) > 2)
    };

# Of a set; null until a pod has been ready.
def working_revision:
  .metadata.annotations["souk.dev/working-revision"] as $recorded
  | ([.wanted, .spec.replicas] | min) as $count
  | (.pods | map(select(.ready and .ordinal < $count)) | sort_by(.ordinal) | map(.revision)) as $ready
  | if $recorded == "latest" or .spec.replicas == 0 then .status.updateRevision
    elif ($ready | length == $count and (unique | length) == 1) then $ready[0]
    else $recorded // $ready[0]
    end;

# Of a set: the next pod that Kubernetes creates can only be the one being replaced. A pod on a lost
# machine never stops, so it is given up half a minute after its deadline.
def is_replacing($now):
  (.metadata.annotations["souk.dev/replacing"] // "") as $id
  | ($id | split(" ")[0]) as $name
  | $id != ""
    and all(.pods[] | select(.name == $name); .id == $id and .stopping and .stop_deadline + 30 > $now)
    and ([.pods[] | select(.name != $name and (.stopping | not))] | length) == .spec.replicas - 1;

def patch($annotations; $revision):
  "\(.metadata.name) \({metadata: {annotations: $annotations}, status: {currentRevision: $revision}} | tojson)";

def correction($now):
  .metadata.annotations as $present
  | is_replacing($now) as $replacing
  | (if $replacing then .status.updateRevision else .working // .status.updateRevision end) as $revision
  | ({"souk.dev/working-revision": .working} + if $replacing then {} else {"souk.dev/replacing": null} end
    | with_entries(select(.value != $present[.key]))) as $changes
  | select($changes != {} or $revision != .status.currentRevision)
  | "patch \(patch($changes; $revision))";

def update($verb): .id as $id | "\($verb) \($id) \(.set | patch({"souk.dev/replacing": $id}; .status.updateRevision))";
def revert($verb): "\($verb) \(.id) \(.set | patch({"souk.dev/replacing": null}; .working // .status.updateRevision))";

def next_step:
  . as $sets
  | [.[] as $set | $set.pods[] | .set = $set | .proven = (.revision == $set.working)]
  | sort_by(.voter, -.ordinal)
  | any(.[]; .voter and .ready) as $serving
  | def idle: (.running | not) or ($serving or .was_ready | not);
  map(select(.ready | not)) as $unready
  | (length != ([$sets[].spec.replicas] | add)) as $incomplete
  # While an updated pod is unready or on its way, its image may be bad. What has worked may work again.
  | ($incomplete or any($unready[]; .stopping or (.outdated | not))) as $halted
  | ($unready | map(select(.stopping | not))) as $down
  | ($down | map(select(.outdated and ($halted and (.proven or .was_ready and .running) | not)))) as $broken
  | ($down | map(select(idle and .set.working and (.outdated or .proven | not) and .ordinal < .set.wanted))) as $failed
  | def replace($verb): if $halted then revert($verb) else update($verb) end;
  if any($sets[]; .status.observedGeneration != .metadata.generation) then "wait the StatefulSet has changed"
  elif ($failed | length) > 1 then $failed[-1] | revert("force")
  elif any($broken[]; idle) then first($broken[] | select(idle)) | replace("force")
  elif $broken != [] then $broken[0] | replace("delete")
  elif $unready != [] then "wait not ready: \($unready | map(.name) | join(", "))"
  elif $incomplete then "wait pods are being created or deleted"
  elif any($sets[]; (.status.availableReplicas // 0) != .spec.replicas) then "wait a pod has been ready for less than minReadySeconds"
  else first(.[] | select(.outdated) | update("evict")) // "done"
  end;

.now as $now
| .pods as $pods
| .sets
| map(. as $set
  | .pods = [$pods[] | select(.metadata.ownerReferences[0].uid == $set.metadata.uid) | summary($set)]
  | .working = working_revision)
| (.[] | select(.status.updateRevision) | correction($now)), next_step
