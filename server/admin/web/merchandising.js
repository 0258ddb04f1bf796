// SPDX-License-Identifier: Apache-2.0
// The merchandising document's lists. Fields and sections that no table knows are shown as they come.
import { call, may, pager } from "./api.js";
import { skuLink } from "./catalog.js";
import { count, dateTime, otherFields, plain, saving, span, title, words } from "./format.js";
import { statePill } from "./orders.js";
import { card, code, empty, extras, facts, feed, form, html, later, link, meter, muted, note, otherFacts, paged, pill,
  small, switcher, table } from "./view.js";

const OWN_PAGES = ["placements", "rules", "promotions", "price_lists", "segments", "experiments"];
const LINES_MAX = 20;
const CONDITIONS = ["placements", "segments", "when", "schedule"];
const STACKING = { STACKING_STACK: "stacks", STACKING_EXCLUSIVE: "exclusive" };
const LIMITS = { limit_per_customer: "per customer", limit_units_per_customer: "units per customer", limit_units_per_order: "units per order" };
const PROMOTION_FIELDS = ["name", "description", "percent", "amount", "order_amount", "currency", "floor", "items", "steps",
  "match_competitor", "codes", "code_prefix", "revoked_codes", "min_subtotal", "min_quantity", "qualifying_items", "buy", "get",
  "priority", "stacking", "limit_total", "limit_units", ...Object.keys(LIMITS), ...CONDITIONS];
const ACTIONS = {
  boost: (factor) => pill("good", `boost ×${factor}`),
  bury: (factor) => pill("warn", `bury ×${factor}`),
  pin: (position) => pill("info", `pin at ${position}`),
  exclude: () => pill("bad", "exclude"),
  cap: (cap) => pill("", `at most ${cap.impressions} in ${span(parseFloat(cap.window) * 1000)}`),
};

export const loadSpec = async () => (await call("GetMerchandising")).spec ?? {};
const customerLink = (customer) => (may("GetCustomer") ? link("customer", { customer }, customer) : customer);

export function periodPill({ start_time: start, end_time: end }) {
  if (end && Date.parse(end) <= Date.now()) return pill("", "ended");
  return start && Date.parse(start) > Date.now() && pill("warn", "upcoming");
}

const scheduleText = ({ start_time: start, end_time: end, days, from, until }) => [
  start && `from ${dateTime(start)}`, end && `until ${dateTime(end)}`, days.join(" "),
  (from || until) && `${from || "00:00"}–${until || "24:00"}`].filter(Boolean).join(", ");

function conditions({ placements = [], segments = [], when = "", schedule }) {
  const parts = [
    placements.length > 0 && [muted("in "), placements.join(", ")],
    segments.length > 0 && [muted("for "), segments.join(", ")],
    code(when), schedule && [scheduleText(schedule), " ", periodPill(schedule)],
  ].filter(Boolean);
  return parts.length > 0 ? parts.map((part) => html("div", {}, part)) : muted("always");
}

// A searchable table of one list of the document. `row(item, spec)` runs for the visible page only.
function listCard(key, params, { titles, row, footnote = null }) {
  const path = `merchandising/${key}`;
  return card(key, "", form(path, params, "Search", [["q", `Search the ${title(key).toLowerCase()}`, { type: "search" }]]))
    .load(async () => {
      const spec = await loadSpec();
      const all = spec[key] ?? [];
      const found = all.filter((item) => plain(item, Infinity).toLowerCase().includes(params.q?.trim().toLowerCase() ?? ""));
      if (all.length === 0) return empty(`No ${words(key)}`, "Add some to the merchandising document, and run souk apply.");
      if (found.length === 0) return empty(`Nothing matches “${params.q}”`);
      return [paged(found, path, params, (shown) => table(titles, shown.map((item) => row(item, spec)))), footnote];
    });
}

export const rulesPage = (params) => listCard("rules", params, {
  titles: ["Rule", "Action", "Items", "Applies"],
  row: (rule) => [
    [html("b", {}, rule.name), extras(rule, ["name", "items", ...CONDITIONS, ...Object.keys(ACTIONS)])],
    Object.entries(ACTIONS).map(([key, show]) => key in rule && show(rule[key])),
    code(rule.items) || muted("all"), conditions(rule)],
});

const share = (used, limit) => limit && [muted(` of ${count(limit)}`), meter(used / limit, used >= limit ? "bad" : "")];

async function uses({ name, limit_total: limit, limit_units: unitLimit }) {
  const { total_uses: used, total_units: units } = await call("ListRedemptions", { promotion: name, page_size: 1 });
  return [link("merchandising/promotions", { uses: name }, count(used)), share(used, limit),
    unitLimit && html("div", {}, muted("units: "), count(units), share(units, unitLimit))];
}

function discountText({ percent, amount, order_amount: orderAmount, currency, steps = [], buy, get, match_competitor: match }) {
  const off = percent ? `${percent}% off` : amount ? `${amount} ${currency} off`
    : orderAmount ? `${orderAmount} ${currency} off the order` : steps.length > 0 && "markdown";
  return [match && "competitor's price", buy > 0 && `buy ${buy}, get ${get}`, off].filter(Boolean).join(", ");
}

const promotionTerms = (each) => [
  ...(each.steps ?? []).map((step) => [`${step.percent}% if `, code(step.items)]),
  each.min_subtotal && `from ${each.min_subtotal} ${each.currency}`, each.min_quantity > 0 && `from ${count(each.min_quantity)} units`,
  each.qualifying_items && ["qualifying: ", code(each.qualifying_items)], each.floor && `not below ${each.floor}`,
  !(each.amount || each.order_amount || each.min_subtotal) && each.currency && `prices in ${each.currency}`,
  each.priority !== undefined && `priority ${each.priority}`, STACKING[each.stacking]];

const codeTerms = ({ codes = [], code_prefix: prefix, revoked_codes: revoked = [] }) => [
  codes.length > 0 && `code ${plain(codes, 3)}`, prefix && `single-use codes ${prefix}-…`,
  revoked.length > 0 && `${count(revoked.length)} revoked`];

const limitTerms = (promotion) => Object.entries(LIMITS).map(([key, text]) => promotion[key] && `${count(promotion[key])} ${text}`);

function promotionRow(promotion) {
  const { name, description, limit_total: limit, limit_units: units } = promotion;
  const smalls = (terms) => terms.filter(Boolean).map((term) => small(term));
  const discount = discountText(promotion);
  return [
    [html("b", {}, name), small(description)],
    [discount && pill("good", discount), smalls(promotionTerms(promotion)), extras(promotion, PROMOTION_FIELDS)],
    code(promotion.items) || muted("all"), [conditions(promotion), smalls(codeTerms(promotion))],
    [may("ListRedemptions") ? later(uses(promotion))
      : smalls([limit && `at most ${count(limit)}`, units && `at most ${count(units)} units`]), smalls(limitTerms(promotion))],
  ];
}

export const priceListsPage = (params) => listCard("price_lists", params, {
  titles: ["Price list", "Currency", "Markets", "Channels", "Applies"],
  row: (list) => [
    [html("b", {}, list.name), extras(list, ["name", "currency", "markets", "channels", "segments", "start_time", "end_time"])],
    list.currency, list.markets.join(", ") || muted("all"), list.channels.join(", ") || muted("all"),
    conditions({ segments: list.segments, schedule: (list.start_time || list.end_time) && { ...list, days: [] } })],
  footnote: note("A SKU's price comes from the first matching list that has one. Each SKU's page shows its prices."),
});

const redemptionRow = (use) => [
  [html("b", {}, use.reference || use.hold_id), small(dateTime(use.create_time)), small(use.code && `code ${use.code}`)],
  use.customer_id ? customerLink(use.customer_id) : muted(use.customer_erased ? "erased" : "guest"),
  use.prices.map((price) => html("div", {}, `${count(price.quantity)} × `, skuLink(price.sku_id),
    muted(` · ${saving(price)}`))),
  [statePill(use.state), use.given_back && [" ", pill("", "given back")]],
];

export function promotionsPage(params) {
  if (params.uses) {
    return card("uses", `Uses of ${params.uses}`).load(() =>
      feed(pager("ListRedemptions", { promotion: params.uses, page_size: 25 }, "redemptions"),
        { titles: ["Order", "Customer", "Items", "State"], row: redemptionRow, none: empty("Not used yet") }));
  }
  return listCard("promotions", params, { titles: ["Promotion", "Discount", "Items", "Applies", "#Uses"], row: promotionRow,
    footnote: !may("ListRedemptions") && note("Only an operator sees the uses.") });
}

// Whatever names the segment, at any depth.
const refersTo = (value, name) => typeof value === "object" && value !== null &&
  (Boolean(value.segments?.includes?.(name)) || Object.values(value).some((inner) => refersTo(inner, name)));

const usersOf = (spec, name) => Object.entries(spec).map(([key, section]) => {
  const users = [section].flat().filter((item) => refersTo(item, name));
  const names = users.slice(0, 5).map((item) => item.name).join(", ");
  return users.length > 0 && html("div", {}, muted(`${title(key)} `), names, users.length > 5 && ` and ${users.length - 5} more`);
});

export function segmentsPage(params) {
  if (params.members) {
    return card("members", `Members of ${params.members}`).load(() =>
      feed(pager("ListSegmentMembers", { segment: params.members, page_size: 200 }, "customer_ids"),
        { titles: ["Customer"], row: (id) => [customerLink(id)], none: empty("No customer is in this segment") }));
  }
  return listCard("segments", params, {
    titles: ["Segment", "Condition", "Used by", "#"],
    row: (segment, spec) => [[html("b", {}, segment.name), extras(segment, ["name", "when"])], code(segment.when),
      usersOf(spec, segment.name),
      may("ListSegmentMembers") && link("merchandising/segments", { members: segment.name }, "Members")],
  });
}

const anyRow = (item) => [html("b", {}, item.name), facts(otherFields(item, ["name"]).map(([key, value]) =>
  [title(key), Array.isArray(value) && typeof value[0] === "object" && value.length <= LINES_MAX
    ? value.map((each) => html("div", {}, plain(each))) : plain(value)]))];

// Content slots, triggers, and whatever else the document has.
export const morePage = (params) => card("more").load(async () => {
  const path = "merchandising/more";
  const sections = otherFields(await loadSpec(), OWN_PAGES);
  const [key, value] = sections.find(([name]) => name === params.section) ?? sections[0] ?? [];
  if (!key) return empty("The document has no other sections", "Content slots and triggers would appear here.");
  return [
    switcher("Section", sections.map(([name]) => [title(name), path, { section: name }, name === key])),
    Array.isArray(value) && typeof value[0] === "object"
      ? paged(value, path, { ...params, section: key }, (shown) => table(["Name", "Fields"], shown.map(anyRow)))
      : facts(typeof value === "object" && !Array.isArray(value) ? otherFacts(value) : [[title(key), plain(value)]]),
  ];
});
