// SPDX-License-Identifier: Apache-2.0
// The Cluster page: problems, totals, requests, nodes, shards and recent changes.
import { call } from "./api.js";
import { bytes, count, dateTime, DAY_MS, latency, percent, plural, relative, span, words } from "./format.js";
import { shardMap } from "./shards.js";
import { loadStatus, nodeName } from "./status.js";
import { methodTable, nodeSparkline, trafficCharts } from "./traffic.js";
import { ago, card, code, columns, empty, figures, html, link, meter, muted, note, pill, poll, replace, small, switcher,
  table } from "./view.js";

const POLL_MS = 3000;
const CERTIFICATE_WARNING_MS = 30 * DAY_MS;
const CLOCK_NOISE_MS = 500; // the offset includes the network's delay
const TOTALS = { skus: "SKUs", units_on_hand: "Units on hand", holds_open: "Open holds",
  customers: "Customers and visitors", events: "Events" };
const WINDOWS = [["5", "5 min"], ["15", "15 min"], ["", "1 hour"]];
const SILENCES = { NODE_HISTORY_STATE_NO_RESPONSE: "No response", NODE_HISTORY_STATE_UNSUPPORTED: "Its release reports no figures" };
const CHANGES = {
  add_node: (change) => `${change.node} joined`,
  remove_node: (change) => `${change.node} was removed`,
  node_dead: (change) => `${change.node} was declared dead`,
  node_alive: (change) => `${change.node} is back`,
  add_replica: (change) => `Shard ${change.shard_id} got a replica on ${change.node}`,
  remove_replica: (change) => `Shard ${change.shard_id} left ${change.node}`,
  move_replica: (change) => `Shard ${change.shard_id} moved from ${change.from_node} to ${change.node}`,
  split_shard: (change) => `Shard ${change.shard_id} split into ${change.child_shard_ids.join(" and ")}`,
  apply_manifest: (change) => `Manifest ${change.generation} was applied`,
};

const problemList = (problems) => problems.map(({ failing, subject, reason, message }) =>
  html("li", { class: failing ? "bad" : "warn" }, pill(failing ? "bad" : "warn", failing ? "error" : "warning"),
    html("span", {}, html("b", {}, subject), " ", code(reason), " ", message)));

function backupFigure({ last_backup: backup }) {
  if (!backup) return ["Last verified backup", muted("None")];
  return ["Last verified backup", ago(backup.create_time), backup.restored ? "restored from it" : dateTime(backup.create_time)];
}

const overview = ({ cluster }) => figures([
  ...Object.entries(TOTALS).map(([key, label]) => [label, count(cluster.totals?.[key] ?? 0)]),
  cluster.feature_level > 0 && ["Feature level", cluster.feature_level,
    cluster.feature_level < cluster.newest_feature_level && `${cluster.newest_feature_level} after finalizing`],
  backupFigure(cluster),
]);

function usage(used, size, limit = size) {
  if (size === 0) return muted("unknown");
  return [`${bytes(used)} `, muted(`of ${bytes(size)}`),
    html("span", { title: percent(used / size) }, meter(used / size, used >= limit ? "bad" : used > 0.85 * limit ? "warn" : ""))];
}

function certificateCell(certificates) {
  const expiry = (file) => (file.expire_time ? Date.parse(file.expire_time) : 0);
  const [first] = certificates.toSorted((a, b) => expiry(a) - expiry(b));
  if (!first) return muted("none");
  const left = expiry(first) - Date.now();
  const text = !first.expire_time ? "unreadable" : `${left > 0 ? "expires" : "expired"} ${relative(first.expire_time)}`;
  return [left < CERTIFICATE_WARNING_MS ? pill(left > 0 ? "warn" : "bad", text) : text, small(first.setting)];
}

const clockCell = (offset) => (Math.abs(offset) < CLOCK_NOISE_MS ? muted("in sync")
  : `${Math.abs(offset) < 10000 ? latency(Math.abs(offset)) : span(Math.abs(offset))} ${offset > 0 ? "ahead" : "behind"}`);

function nodeRow(node, history, params) {
  const report = history?.nodes.find((each) => each.node_id === node.node_id);
  const state = node.state === "serving" && !node.ready ? "not ready" : node.state;
  const identity = [
    [report ? link("cluster", { ...params, node: node.node_id }, html("b", {}, nodeName(node))) : html("b", {}, nodeName(node)),
      small([node.zone && `zone ${node.zone}`, node.address].filter(Boolean).join(" · "))],
    [pill(state === "serving" ? "good" : state === "not ready" || state === "dead" ? "bad" : "warn", state),
      node.role === "reader" && [" ", pill("", "reader")],
      small(report?.start_time && `up ${span(Math.max(0, Date.now() - Date.parse(report.start_time)))}`)],
    [node.version || muted("unknown"), small(node.commit)],
  ];
  if (report?.state !== "NODE_HISTORY_STATE_REPORTED") return [...identity, muted(SILENCES[report?.state]), "", "", "", "", ""];
  const now = report.points.at(-1);
  return [...identity,
    html("span", { class: "beside" }, nodeSparkline(history, report), now && `${count(now.calls_per_second)}/s`),
    now?.p99_ms > 0 ? latency(now.p99_ms) : muted("–"),
    usage(report.memory_bytes, report.memory_budget_bytes),
    [usage(report.disk_used_bytes, report.disk_size_bytes, report.disk_limit_bytes),
      small(report.scrub_time && `scrubbed ${relative(report.scrub_time)}`)],
    clockCell(report.clock_offset_ms), certificateCell(report.certificates)];
}

function changeTable({ changes }) {
  if (changes.length === 0) return empty("No changes", "Moves, splits and new nodes appear here until every node has restarted.");
  return table(["Change", "#When"], changes.map((change) => [
    CHANGES[change.action]?.(change) ?? words(change.action), html("span", { title: dateTime(change.time) }, muted(relative(change.time)))]));
}

function requests(history, params) {
  const chosen = history.nodes.find((node) => String(node.node_id) === params.node);
  const silent = (chosen ? [chosen] : history.nodes).filter((node) => SILENCES[node.state]);
  return [trafficCharts(history, (chosen ?? history).points), note(
    chosen ? [`Only ${nodeName(chosen)}. `, link("cluster", { minutes: params.minutes }, "Show all nodes")]
      : `Sum of ${plural(history.nodes.length - silent.length, "node")}.`,
    silent.length > 0 && html("span", { class: "warn" }, ` No figures from ${silent.map(nodeName).join(", ")}.`))];
}

export function clusterPage(params) {
  const problems = html("ul", { id: "problems" });
  const cards = {
    totals: card("totals"),
    traffic: card("traffic", "Requests", switcher("Period", WINDOWS.map(([minutes, text]) =>
      [text, "cluster", { ...params, minutes }, minutes === (params.minutes ?? "")]))),
    nodes: card("nodes", "Nodes"),
    shards: card("shards", "Shards"),
    methods: card("methods", "Busiest methods", muted("last minute or two")),
    changes: card("changes", "Recent changes"),
  };
  poll(problems, POLL_MS, () => {
    const status = loadStatus();
    const history = call("GetClusterHistory", { minutes: Number(params.minutes) || 0 });
    const fill = (name, source, render) => cards[name].load(async () => render(await source), false);
    status.then((loaded) => replace(problems, problemList(loaded.problems)), () => replace(problems));
    fill("totals", status, overview);
    fill("shards", status, shardMap);
    fill("traffic", history, (loaded) => requests(loaded, params));
    fill("methods", history, methodTable);
    fill("changes", history, changeTable);
    fill("nodes", Promise.all([status, history.catch(() => null)]), ([{ nodes }, loaded]) => table(
      ["Node", "State", "Version", "Requests", "#p99", "Memory", "Disk", "Clock", "Certificate"],
      nodes.map((node) => nodeRow(node, loaded, params))));
    return Promise.allSettled([status, history]);
  });
  return [problems, cards.totals, cards.traffic, cards.nodes,
    columns(cards.shards, html("div", { class: "stack" }, cards.methods, cards.changes))];
}
