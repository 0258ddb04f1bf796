// SPDX-License-Identifier: Apache-2.0
// The playground: one Recommend call, with each item's reasons and the shards that took part.
import { call } from "./api.js";
import { count, html, note, panel, percent, pill, table, words } from "./view.js";

const show = panel("recommend");
const ITEMS = 8;
const REASONS_SHOWN = 2;

function reasonText(reason) {
  const other = reason.related_sku_id;
  const phrases = {
    REASON_KIND_SESSION_NEIGHBOURS: other ? `In sessions with ${other}` : "In similar sessions",
    REASON_KIND_ALSO_BOUGHT: `Bought by buyers of ${other}`,
    REASON_KIND_THEN_BOUGHT: `Bought with or after ${other}`,
    REASON_KIND_SIMILAR: `Shares attributes with ${other}`,
    REASON_KIND_SIMILAR_WORDS: `Shares words with ${other}`,
    REASON_KIND_MATCHES_QUERY: "Matches the query",
    REASON_KIND_BUY_AGAIN: "Bought before",
    REASON_KIND_RECENTLY_VIEWED: "Viewed recently",
    REASON_KIND_POPULAR: reason.evidence_count > 0 ? "Popular" : "In stock",
    REASON_KIND_TRENDING: "Trending",
    REASON_KIND_NEW: "New in the catalogue",
  };
  const evidence = `${count(reason.evidence_count)}${reason.at_least ? "+" : ""}`;
  return [
    (phrases[reason.kind] ?? words(reason.kind, "REASON_KIND_")) +
      (reason.location_id ? ` at ${reason.location_id}` : ""),
    reason.evidence_count > 0 && html("span", { class: "muted" }, ` · evidence ${evidence}`),
    reason.weight < 1 && html("span", { class: "muted" }, ` · ${percent(reason.weight)}`),
    reason.fallback && [" ", pill("warn", "fallback")],
  ];
}

function coverageLine({ coverage, consent_used: consent }) {
  const complete = (range) => range.outcome === "COVERAGE_OUTCOME_COMPLETE";
  const asked = coverage.ranges.filter((range) => range.outcome !== "COVERAGE_OUTCOME_SKIPPED");
  return html("p", { class: "line muted" },
    pill(coverage.fraction < 1 ? "warn" : "good", `Coverage ${percent(coverage.fraction)}`),
    `${asked.filter(complete).length} of ${asked.length} queried shards answered in full`,
    asked.filter((range) => !complete(range)).map((range) =>
      pill("warn", `shard ${range.shard_id}: ${words(range.outcome, "COVERAGE_OUTCOME_")}`)),
    consent.length > 0 && pill("", `consent used: ${consent.join(", ")}`));
}

// `linkTo(skuId)` is the address that shows a SKU's stock.
export const showRecommendations = (form, linkTo) => show(async () => {
  const response = await call("Recommend", {
    placement: form.placement, count: ITEMS, filter: form.filter,
    customer_id: form.customer || undefined, exclude_current: Boolean(form.seed),
    [form.placement === "session" ? "session_items" : "seeds"]: form.seed ? [form.seed] : [],
  });
  const rows = response.items.map((item) => [
    [html("a", { href: linkTo(item.sku_id) }, item.name || item.sku_id),
      item.name && html("small", {}, item.sku_id)],
    item.reasons.slice(0, REASONS_SHOWN).map((reason) => html("div", {}, reasonText(reason))),
    count(item.stock?.available ?? 0),
  ]);
  return [coverageLine(response),
    rows.length > 0 ? table(["Item", "Why", "#Available"], rows) : note("No item qualifies.")];
});
