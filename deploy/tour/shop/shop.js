// SPDX-License-Identifier: Apache-2.0
// A shop in one page. config.json has the publishable key and the URLs of the nodes.
/* global document */
let config;
let visitorId = localStorage.getItem("visitorId");

// Tries the nodes in turn. Every call here is safe to repeat.
async function call(method, request) {
  for (const url of config.urls) {
    const response = await fetch(`${url}/souk.v1.${method}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${config.key}` },
      body: JSON.stringify(request),
    }).catch(() => null);
    if (response && response.status !== 503) {
      const body = await response.json();
      if (!response.ok) throw Object.assign(new Error(body.message), { code: body.code });
      return body;
    }
  }
  throw new Error("No node responds.");
}

async function attempt(action) {
  const error = document.querySelector("#error");
  error.textContent = "";
  await action().catch((failure) => { error.textContent = failure.message; });
}

function price({ currency, units = 0, nanos = 0 }) {
  return new Intl.NumberFormat(undefined, { style: "currency", currency }).format(Number(units) + nanos / 1e9);
}

// Names and queries are set as text, never as HTML.
async function show(id, title, request) {
  const { items = [], answerId } = await call("RecommendService/Recommend", { visitorId, count: 8, ...request });
  const section = document.getElementById(id);
  section.querySelector("h2").textContent = items.length > 0 ? title : `${title}: nothing found`;
  section.querySelector("div").replaceChildren(...items.map((item) => {
    const card = document.createElement("button");
    const facts = document.createElement("small");
    const amount = item.offer?.offeredPrice ?? item.price;
    facts.textContent = [amount && price(amount), item.stock?.inStock ? "in stock" : "sold out"].filter(Boolean).join(", ");
    card.append(item.name ?? item.skuId, facts);
    card.onclick = () => attempt(() => visit(item, answerId));
    return card;
  }));
  section.hidden = false;
}

const showYours = () => show("yours", "For you", { placement: "for-you" });

async function visit({ skuId, name }, answerId) {
  const event = { eventId: crypto.randomUUID(), visitorId, kind: "EVENT_KIND_CLICK", skuId, answerId };
  await call("EventService/RecordEvents", { events: [event] });
  await Promise.all([show("found", `Similar to ${name ?? skuId}`, { placement: "similar", seeds: [skuId] }), showYours()]);
}

async function beginVisitor() {
  ({ visitorId } = await call("KeyService/CreateVisitor", {}));
  localStorage.setItem("visitorId", visitorId);
  await showYours();
}

document.querySelector("form").onsubmit = (event) => {
  const query = document.querySelector("form").query.value;
  event.preventDefault();
  attempt(() => show("found", `Results for ${query}`, { query, stock: { mode: "STOCK_MODE_NONE" } }));
};

attempt(async () => {
  config = await (await fetch("config.json")).json();
  if (!visitorId) return beginVisitor();
  // A stored id is denied if another cluster signed it.
  return showYours().catch((failure) => failure.code === "permission_denied" ? beginVisitor() : Promise.reject(failure));
});
