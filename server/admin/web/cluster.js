// SPDX-License-Identifier: Apache-2.0
// The header's totals, and the map of shards by node and zone.
import { call } from "./api.js";
import { count, html, panel, pill } from "./view.js";

const show = panel("cluster");
const TABLES = { SHARD_TABLE_SKU: "SKU", SHARD_TABLE_CUSTOMER: "Customer" };
const TOTALS = { skus: "SKUs", units_on_hand: "Units on hand", holds_open: "Open holds",
  movements: "Movements", customers: "Customers and visitors", events: "Events" };

const hasLeader = (shard) => shard.from_leader && shard.leader_node_id !== 0;

// Members, and the nodes of the manifest that have not joined, ordered by zone.
function nodesOf(cluster, placement) {
  const members = cluster.nodes.map((node) => ({
    name: String(node.node_id), zone: "", state: "serving",
    ...placement?.nodes.find((placed) => placed.node_id === node.node_id), ...node,
  }));
  const missing = placement?.nodes.filter((node) => node.node_id === 0) ?? [];
  return [...members, ...missing].sort((a, b) => a.zone.localeCompare(b.zone));
}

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

function nodeHeading(node) {
  const state = node.state === "serving" && !node.ready ? "not ready" : node.state;
  return html("th", { class: "node" },
    html("b", {}, /^\d+$/.test(node.name) ? `node ${node.name}` : node.name),
    html("small", {}, node.address), state !== "serving" && pill("warn", state));
}

function shardMap(shards, nodes) {
  const zones = [...new Set(nodes.map((node) => node.zone))];
  return html("table", { class: "map" },
    zones.some(Boolean) && html("tr", {}, html("th", {}), zones.map((zone) => html("th",
      { class: "zone", colspan: nodes.filter((node) => node.zone === zone).length },
      zone ? `zone ${zone}` : "no zone"))),
    html("tr", {}, html("th", {}, "Shard"), nodes.map(nodeHeading),
      html("th", { class: "number" }, "Memory")),
    shards.map((shard) => html("tr", {},
      html("td", {}, TABLES[shard.table] ? `${TABLES[shard.table]} ${shard.shard_id}` : "Metadata"),
      nodes.map((node) => html("td", { class: "node" }, replicaPill(shard, node))),
      html("td", { class: "number muted" },
        TABLES[shard.table] && `${count(shard.memory_bytes / 2 ** 20)} MiB`))));
}

function manifestLine(placement) {
  if (placement instanceof Error) return `Manifest unavailable: ${placement.message}`;
  if (placement.generation === 0) return "No manifest: every node holds every shard.";
  const steps = `${placement.steps_remaining}${placement.more_steps ? "+" : ""}`;
  return [
    `Manifest ${placement.generation}, replication factor ${placement.spec.replication_factor}`,
    placement.spec.paused && pill("warn", "paused"),
    placement.reached ? pill("good", "reached") : [
      pill("warn", `${placement.changing_shard_ids.length} shards moving, ${steps} steps left`),
      html("span", {}, placement.waiting_for)],
  ];
}

function healthPill(cluster, placement) {
  const leaderless = cluster.shards.filter((shard) => !hasLeader(shard)).length;
  if (leaderless > 0) return pill("bad", `Shards without a leader: ${leaderless}`);
  const degraded = placement?.under_replicated_shard_ids.length > 0 ||
    cluster.nodes.some((node) => !node.ready) ||
    cluster.shards.some((shard) => shard.replicas.some((one) => !one.leader && !one.active));
  return degraded ? pill("warn", "Degraded") : pill("good", "Healthy");
}

export const refreshCluster = () => show(async () => {
  const health = document.getElementById("health");
  // The map matters most when the metadata group has no quorum, so it must not need a placement.
  const [cluster, placed] = await Promise.all([
    call("GetCluster"), call("GetPlacement").catch((error) => error),
  ]).catch((error) => {
    health.replaceChildren(pill("bad", "No data"));
    throw error;
  });
  const placement = placed instanceof Error ? null : placed;
  health.replaceChildren(healthPill(cluster, placement));
  document.getElementById("totals").replaceChildren(...Object.entries(TOTALS).map(([key, title]) =>
    html("div", {}, html("dt", {}, title), html("dd", {}, count(cluster.totals?.[key] ?? 0)))));
  return [shardMap(cluster.shards, nodesOf(cluster, placement)),
    html("p", { class: "line muted" }, manifestLine(placed))];
});
