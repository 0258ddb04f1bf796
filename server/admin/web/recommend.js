// SPDX-License-Identifier: Apache-2.0
// A preview of any placement, with each item's price and reasons. Recommend records no impression.
import { call, may } from "./api.js";
import { skuLink } from "./catalog.js";
import { count, money, percent, words } from "./format.js";
import { card, code, empty, extras, form, html, line, link, muted, pill, small, table } from "./view.js";

const PATH = "merchandising";
const ITEMS = 12;
const REASONS_SHOWN = 2;
const BUILT_IN = ["trending", "for-you", "also-bought", "bought-together", "similar", "session", "buy-again",
  "recently-viewed", "upsell", "new", "search"];
// A phrase that ends in a space is followed by the related SKU.
const PHRASES = {
  SESSION_NEIGHBOURS: "In sessions with ", ALSO_BOUGHT: "Bought by buyers of ", THEN_BOUGHT: "Bought with or after ",
  SIMILAR: "Shares attributes with ", SIMILAR_WORDS: "Shares words with ", MATCHES_QUERY: "Matches the query",
  BUY_AGAIN: "Bought before", RECENTLY_VIEWED: "Viewed recently", POPULAR: "Popular", TRENDING: "Trending",
  NEW: "New in the catalogue",
};

function reasonText(reason) {
  const kind = reason.kind.replace("REASON_KIND_", "");
  const phrase = kind === "POPULAR" && reason.evidence_count === 0 ? "In stock" : PHRASES[kind] ?? words(kind);
  return html("div", {},
    phrase.endsWith(" ") ? [phrase, reason.related_sku_id ? skuLink(reason.related_sku_id) : "similar items"] : phrase,
    reason.location_id && ` at ${reason.location_id}`,
    reason.evidence_count > 0 && muted(` · evidence ${count(reason.evidence_count)}${reason.at_least ? "+" : ""}`),
    reason.fallback && muted(" · fallback"));
}

const priceCell = ({ price, offer }) => (!offer?.offered_price ? money(price) : [
  money(offer.offered_price) !== money(price) && [html("s", { class: "muted" }, money(price)), " "],
  html("b", {}, money(offer.offered_price)),
  html("small", { title: offer.why }, offer.promotion || offer.price_list, offer.personalized && " · personalized")]);

const itemRow = (item) => [
  muted(item.rank), [skuLink(item.sku_id, item.name), small(item.name && item.sku_id)],
  [item.reasons.filter((reason) => !reason.rule).slice(0, REASONS_SHOWN).map(reasonText),
    item.reasons.filter((reason) => reason.rule).map((reason) =>
      [pill("info", `${words(reason.kind, "REASON_KIND_")} by ${reason.rule}`), " "])],
  priceCell(item), count(item.stock?.available ?? 0),
];

function summary({ coverage, consent_used: consent, experiment, rules }) {
  const missing = coverage.ranges.filter((range) => !/_(COMPLETE|SKIPPED)$/.test(range.outcome));
  return line(
    pill(coverage.fraction < 1 ? "warn" : "good", `Coverage ${percent(coverage.fraction)}`),
    missing.map((range) => pill("warn", `shard ${range.shard_id}: ${words(range.outcome, "COVERAGE_OUTCOME_")}`)),
    consent.length > 0 && pill("", `consent used: ${consent.join(", ")}`),
    experiment && pill("info", `${experiment.experiment}: ${experiment.variant}`),
    rules.length > 0 && muted(`Rules that acted: ${rules.map((rule) => rule.rule).join(", ")}`));
}

async function preview(params) {
  const response = await call("Recommend", {
    placement: params.placement, count: ITEMS, filter: params.filter, query: params.query,
    customer_id: params.customer, exclude_current: Boolean(params.seed),
    context: params.market || params.currency ? { market: params.market, currency: params.currency?.toUpperCase() } : undefined,
    [params.placement === "session" ? "session_items" : "seeds"]: params.seed ? [params.seed] : [],
  });
  return [summary(response), response.items.length > 0
    ? table(["", "Item", "Why", "#Price", "#Available"], response.items.map(itemRow)) : empty("No item qualifies")];
}

const placementList = (placements, chosen) => html("ul", { class: "tiles" }, placements.map((each) =>
  html("li", { class: each.name === chosen.placement && "chosen" },
    link(PATH, { ...chosen, placement: each.name }, html("b", {}, each.name)),
    small(`like ${each.extends}`), code(each.sources), extras(each, ["name", "extends", "sources"]))));

export function placementsPage(params) {
  // Built-in placements also work without the document.
  const loading = may("GetMerchandising") ? call("GetMerchandising").catch(() => null) : Promise.resolve(null);
  const state = loading.then((document) => {
    const own = document?.spec?.placements ?? [];
    return { own, chosen: { ...params, placement: params.placement ?? own[0]?.name ?? BUILT_IN[0] } };
  });
  return [
    card("placements").load(async () => {
      const { own, chosen } = await state;
      return [own.length > 0 && placementList(own, chosen), form(PATH, chosen, "Preview", [
        ["placement", "Placement", [...own.map((each) => each.name), ...BUILT_IN]], ["seed", "Current SKU id"],
        ["customer", "Customer id"], ["query", "Search words"], ["filter", "Filter, such as price < 20"],
        ["market", "Market"], ["currency", "Currency", { maxlength: 3 }]])];
    }),
    card("recommend", "Preview").load(async () => preview((await state).chosen)),
  ];
}
