// SPDX-License-Identifier: Apache-2.0
// The map of shards by node and zone.
import { bytes, count } from "./format.js";
import { hasLeader, nodeName } from "./status.js";
import { html, line, muted, pill } from "./view.js";

const TABLES = { SHARD_TABLE_SKU: "SKU", SHARD_TABLE_CUSTOMER: "Customer" };

function replicaPill(shard, node) {
  const replica = shard.replicas.find((one) => one.node_id === node.node_id);
  if (!replica) return "";
  if (!hasLeader(shard)) return pill("bad", "no leader");
  if (replica.leader) return pill("leader", "leader");
  const lag = replica.lag > 0 ? ` · lag ${count(replica.lag)}` : "";
  if (!replica.active) return pill("bad", `down${lag}`);
  if (replica.leaving) return pill("warn", `leaving${lag}`);
  if (replica.reader) return pill("", `reader${lag}`);
  if (replica.role === "REPLICA_ROLE_LEARNER") return pill("warn", `learner${lag}`);
  return pill("", `follower${lag}`);
}

function manifestLine(placement) {
  if (!placement) return muted("The manifest cannot be read.");
  if (placement.generation === 0) return muted("No manifest: every node holds every shard.");
  const steps = `${placement.steps_remaining}${placement.more_steps ? "+" : ""}`;
  return [
    muted(`Manifest ${placement.generation}, replication factor ${placement.spec.replication_factor}`),
    placement.spec.paused && pill("warn", "paused"),
    placement.reached ? pill("good", "reached")
      : pill("warn", `${placement.changing_shard_ids.length} shards moving, ${steps} steps left`),
  ];
}

export function shardMap({ cluster, placement, nodes }) {
  const zones = [...new Set(nodes.map((node) => node.zone))];
  return [line(manifestLine(placement)), html("table", { class: "map" },
    zones.some(Boolean) && html("tr", {}, html("th", {}), zones.map((zone) => html("th",
      { class: "zone", colspan: nodes.filter((node) => node.zone === zone).length },
      zone ? `zone ${zone}` : "no zone"))),
    html("tr", {}, html("th", {}, "Shard"), nodes.map((node) => html("th", { class: "node" }, html("b", {}, nodeName(node)))),
      html("th", { class: "number" }, "Memory")),
    cluster.shards.map((shard) => html("tr", {},
      html("td", {}, TABLES[shard.table] ? `${TABLES[shard.table]} ${shard.shard_id}` : "Metadata"),
      nodes.map((node) => html("td", { class: "node" }, replicaPill(shard, node))),
      html("td", { class: "number muted" }, TABLES[shard.table] && bytes(shard.memory_bytes)))))];
}
