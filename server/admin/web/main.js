// SPDX-License-Identifier: Apache-2.0
// Polls the live panels, and keeps the forms in the address so that a view can be shared.
import { call } from "./api.js";
import { refreshCluster } from "./cluster.js";
import { listExperiments, showResults } from "./experiments.js";
import { showRecommendations } from "./recommend.js";
import { showStock } from "./stock.js";
import { refreshTraffic } from "./traffic.js";
import { html } from "./view.js";

const POLL_MS = 2000;
const SUGGESTIONS = 100;
const [stockForm, recommendForm, resultsForm] = document.forms;
const valuesOf = (form) => Object.fromEntries(new FormData(form));

// A customer id stays out of the address, and so out of the browser's history.
function address(changes) {
  const values = Object.assign({}, ...[...document.forms].map(valuesOf), changes);
  delete values.customer;
  return `#${new URLSearchParams(Object.entries(values).filter(([, value]) => value))}`;
}

const stock = () => showStock(valuesOf(stockForm).sku);
const recommend = () => showRecommendations(valuesOf(recommendForm), (sku) => address({ sku }));
const results = () => showResults(valuesOf(resultsForm));

function follow(defaults) {
  const reported = JSON.stringify(valuesOf(resultsForm));
  const values = { ...defaults, ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))) };
  for (const field of document.querySelectorAll("form [name]:not([name=customer])")) {
    field.value = values[field.name] ?? field.options?.[0].value ?? "";
  }
  stock();
  recommend();
  // A report reads every customer's events, so it runs only when its own fields change.
  if (JSON.stringify(valuesOf(resultsForm)) !== reported) results();
}

async function poll(refresh) {
  if (!document.hidden) await refresh();
  setTimeout(poll, POLL_MS, refresh);
}

poll(refreshCluster);
poll(refreshTraffic);
for (const [form, show] of [[stockForm, stock], [recommendForm, recommend], [resultsForm, results]]) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    history.replaceState(null, "", address({}));
    show();
  });
}
addEventListener("hashchange", () => follow({}));

// Suggestions are optional; the panels report the error if the node cannot be read.
const { skus } = await call("ListSkus", { page_size: SUGGESTIONS }).catch(() => ({ skus: [] }));
document.getElementById("skus").append(
  ...skus.map((sku) => html("option", { value: sku.sku_id }, sku.name)));
const experiment = await listExperiments(resultsForm.elements.experiment);
follow(location.hash ? {} : { sku: skus[0]?.sku_id, seed: skus[0]?.sku_id, experiment });
