// SPDX-License-Identifier: Apache-2.0
// The cluster's state, from the RPCs that `souk status` calls. The nodes decide and word the conditions.
import { call } from "./api.js";
import { plural } from "./format.js";
import { link, pill, poll, replace } from "./view.js";

const HEALTH_MS = 15000;
const health = document.getElementById("health");
let askedAt = 0;

export const hasLeader = (shard) => shard.from_leader && shard.leader_node_id !== 0;
export const nodeName = (node) => (/^\d+$/.test(node.name) ? `node ${node.name}` : node.name);

// Members, and the nodes of the manifest that have not joined, ordered by zone.
function nodesOf(cluster, placement, conditions) {
  const members = cluster.nodes.map((node) => ({
    name: String(node.node_id), zone: "", state: "serving",
    ...placement?.nodes.find((placed) => placed.node_id === node.node_id), ...node,
    ready: node.ready && !conditions.some((each) => each.node_id === node.node_id && each.reason === "NOT_READY"),
  }));
  const missing = placement?.nodes.filter((node) => node.node_id === 0) ?? [];
  return [...members, ...missing].sort((a, b) => a.zone.localeCompare(b.zone));
}

// Each is {failing, subject, reason, message}. `souk status` exits with 3 for the failing ones.
function problemsOf({ cluster, placement, evidence, nodes }, conditions) {
  const leaderless = cluster.shards.filter((shard) => !hasLeader(shard)).length;
  const short = placement?.under_replicated_shard_ids ?? [];
  const evicting = evidence?.shards.filter((shard) => shard.evicted !== "ACTOR_VALUE_UNSPECIFIED") ?? [];
  const reported = (node) => conditions.some((each) => each.node_id === node.node_id && each.reason === "NOT_READY");
  return [
    leaderless > 0 && { failing: true, subject: "Cluster",
      message: `No leader answered for ${leaderless} of ${plural(cluster.shards.length, "shard")}. Their figures may be old or missing.` },
    ...nodes.filter((node) => node.node_id !== 0 && !node.ready && !reported(node)).map((node) =>
      ({ failing: true, subject: nodeName(node), message: "No leader hears from this node." })),
    short.length > 0 && { failing: true, subject: "Cluster", message: `Under-replicated shards: ${short.join(", ")}` },
    ...conditions.map((condition) => {
      const node = nodes.find((each) => each.node_id !== 0 && each.node_id === condition.node_id);
      return { ...condition, subject: node ? nodeName(node) : "Cluster" };
    }),
    placement?.waiting_for && placement.generation > 0 && { subject: "Manifest", message: `Waiting for ${placement.waiting_for}` },
    ...nodes.filter((node) => node.refusal).map((node) => ({ subject: nodeName(node), message: node.refusal })),
    evicting.length > 0 && { subject: "Cluster",
      message: `Evidence is evicted from memory on ${plural(evicting.length, "customer shard")}; see souk rec rebuild --status.` },
  ].filter(Boolean).sort((a, b) => Number(!a.failing) - Number(!b.failing));
}

function healthPill(problems) {
  if (problems.some((problem) => problem.failing)) return pill("bad", "Unhealthy");
  return problems.length > 0 ? pill("warn", plural(problems.length, "warning")) : pill("good", "Healthy");
}

function showHealth(badge) {
  if (health.textContent !== badge.textContent) replace(health, link("cluster", {}, badge));
}

// The state matters most when the metadata group has no quorum, so the last two calls may fail.
export async function loadStatus() {
  askedAt = Date.now();
  const [cluster, { conditions }, placement, evidence] = await Promise.all([
    call("GetCluster"), call("GetCluster", { conditions_only: true }),
    call("GetPlacement").catch(() => null), call("GetEvidenceStatus").catch(() => null),
  ]).catch((error) => {
    showHealth(pill("bad", "No data"));
    throw error;
  });
  const status = { cluster, placement, evidence, nodes: nodesOf(cluster, placement, conditions) };
  status.problems = problemsOf(status, conditions);
  showHealth(healthPill(status.problems));
  return status;
}

// Keeps the header current on the pages that do not load the status themselves.
export const watchHealth = () =>
  poll(health, HEALTH_MS, () => Date.now() - askedAt >= HEALTH_MS && loadStatus().catch(() => null));
