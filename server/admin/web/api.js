// SPDX-License-Identifier: Apache-2.0
// Calls the RPCs that console.c lists. Responses have proto field names and plain numbers.

const NOT_IMPLEMENTED = 501;
const PAGES_MAX = 50; // of one search for more rows
const token = new URLSearchParams(location.search).get("token") ?? "";

// Who the cluster takes the console for. A node of release 0.2 cannot say, and admits only operators.
export const caller = { role: "", name: "", location_ids: [], methods: null };

// This only chooses what to show; the node checks every call.
export const may = (method) => caller.methods?.some((path) => path.endsWith(`/${method}`)) ?? true;

// An error has the HTTP `status`.
export async function call(method, request = {}) {
  const query = new URLSearchParams({ request: JSON.stringify(request), token });
  const response = await fetch(`api/${method}?${query}`).catch(() => {
    throw new Error("The server does not respond.");
  });
  if (response.ok) return response.json();
  const { status } = response;
  throw Object.assign(new Error(status === NOT_IMPLEMENTED
    ? `The responding node runs an earlier release, which lacks ${method}.` : await response.text()), { status });
}

// For `catch`: makes a null of NOT_FOUND.
export function absent(error) {
  if (error.status !== 404) throw error;
  return null;
}

export async function identify() {
  Object.assign(caller, await call("GetCaller").catch((error) => {
    if (error.status !== NOT_IMPLEMENTED) throw error;
  }));
}

// Reads the list `key` of a paged RPC. Pages may be empty, so `next` goes on until it has `wanted` rows.
export function pager(method, request, key) {
  let position = "";
  return {
    done: false,
    async next(wanted) {
      const rows = [];
      let at = position;
      for (let pages = 0; pages < PAGES_MAX && (pages === 0 || at) && rows.length < wanted; pages++) {
        const page = await call(method, { ...request, page_token: at });
        rows.push(...page[key]);
        at = page.next_page_token;
      }
      position = at; // only now, so that a retry loses no rows
      this.done = !at;
      return rows;
    },
  };
}
