// SPDX-License-Identifier: Apache-2.0
// One person: their profile, what their events say, and their timeline.
import { absent, call, may, pager } from "./api.js";
import { skuLink } from "./catalog.js";
import { attributeValue, count, date, dateTime, money, otherFields, percent, plain, relative, saving, title, words } from "./format.js";
import { ORDER_TABLE, orderLines, statePill } from "./orders.js";
import { card, empty, facts, feed, form, html, line, muted, pill, small } from "./view.js";

const SKUS_SHOWN = 4;
const ORIGINS = { visitor_id: "as visitor", profile_id: "for", merged_customer_id: "as" };

const skuList = (ids) => html("div", {}, ids.slice(0, SKUS_SHOWN).map((id, i) => [i > 0 && muted(" · "), skuLink(id)]),
  ids.length > SKUS_SHOWN && muted(` and ${ids.length - SKUS_SHOWN} more`));

// Each returns a headline and details.
const ENTRIES = {
  order: (order) => [[html("b", {}, `Order ${order.reference || order.hold_id}`), statePill(order.state)], orderLines(order)],
  discount: (use) => [[html("b", {}, `Discount ${use.promotion}`), use.code && pill("", use.code),
    use.given_back && pill("", "given back")],
    use.prices.map((price) => html("div", {}, skuLink(price.sku_id),
      muted(` · ${saving(price)}`)))],
  trigger: (trigger) => [[html("b", {}, `Trigger: ${words(trigger.kind, "TRIGGER_KIND_")}`),
    trigger.holdout && pill("", "holdout"), trigger.withdrawn && pill("", "withdrawn")], skuList(trigger.sku_ids)],
  variant: (each) => [[html("b", {}, `Joined the experiment ${each.experiment}`), pill("", each.variant)]],
  recommendation: (shown) => [html("b", {}, "Saw recommendations"), skuList(shown.sku_ids)],
};

function entryRow(entry) {
  const [kind, value] = otherFields(entry, ["time", ...Object.keys(ORIGINS)])[0] ?? ["unknown", ""];
  const [headline, details] = ENTRIES[kind]?.(value) ?? [html("b", {}, title(kind)), plain(value)];
  return [[dateTime(entry.time), small(entry.time && relative(entry.time))], html("div", { class: `entry ${kind}` },
    line(headline, Object.entries(ORIGINS).map(([key, word]) => entry[key] && muted(`${word} ${entry[key]}`))), details)];
}

async function profile(id) {
  const { customer } = await call("GetCustomer", { customer_id: id }).catch(absent) ?? {};
  if (!customer) return empty("No profile", "Nothing is stored under this id, or only events and orders.");
  const { consent = {} } = customer;
  const agreed = (granted, purpose) => pill(granted ? "good" : "", `${granted ? "" : "no "}${purpose}`);
  return facts([["Id", customer.customer_id], ["Since", date(customer.create_time)], ["Events", count(customer.event_count)],
    ...customer.attributes.map((each) => [each.name, attributeValue(each)]),
    ["Consent", line(agreed(!consent.personalization_withdrawn, "personalization"),
      agreed(!consent.evidence_withdrawn, "evidence"), agreed(consent.marketing_granted, "marketing"))]]);
}

async function summary(actor) {
  const [found, { segments }] = await Promise.all([call("GetInsights", actor).catch(absent), call("GetSegments", actor)]);
  if (!found?.insights) return empty(found ? "Personalization consent is withdrawn" : "No events");
  const { funnel_stage: stage, purchase_days: days, purchases, spend, brands, categories } = found.insights;
  const names = (favourites) => favourites.slice(0, 3).map((each) => each.name).join(", ");
  return facts([["Stage", words(stage, "FUNNEL_STAGE_")], ["Purchase days", count(days)],
    ["Last purchase", purchases && relative(purchases.last_time)],
    ["Spent", spend.map((each) => money(each.total)).join(", ")],
    ["Lifetime value", spend.map((each) => money(each.lifetime_value)).join(", ")],
    ["Churn risk", purchases && percent(purchases.churn_risk)], ["Brands", names(brands)], ["Categories", names(categories)],
    ["Segments", segments.length > 0 && line(segments.map((name) => pill("info", name)))]]);
}

const activity = (actor) => (may("ListTimeline")
  ? card("timeline", "Timeline").load(() => feed(pager("ListTimeline", actor, "entries"), {
    titles: ["Time", "What happened"], row: entryRow,
    none: empty("Nothing on the timeline", "It shows orders, discounts, triggers, experiments and recommendations.") }))
  : card("orders", "Orders").load(() =>
    feed(pager("ListOrders", actor, "orders"), { ...ORDER_TABLE, none: empty("No orders") })));

export function customerPage(params) {
  const [customer, visitor] = [params.customer?.trim(), params.visitor?.trim()];
  const actor = customer ? { customer_id: customer } : { visitor_id: visitor };
  const search = html("section", { id: "person" },
    form("customer", params, "Show", [["customer", "Customer id"], ["visitor", "or visitor id"]]));
  if (!customer === !visitor) {
    return [search, html("section", {}, customer ? empty("Enter only one of the two ids")
      : empty("Look up a person", "Their id stays out of the address bar."))];
  }
  const side = [customer && card("profile", "Profile").load(() => profile(customer)),
    may("GetInsights") && card("insights", "Insights").load(() => summary(actor))].filter(Boolean);
  return [search, side.length === 0 ? activity(actor)
    : html("div", { class: "columns aside" }, html("div", { class: "stack" }, side), activity(actor))];
}
