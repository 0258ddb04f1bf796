// SPDX-License-Identifier: Apache-2.0
// Calls the RPCs that console.c lists. Responses have proto field names and plain numbers.

const token = new URLSearchParams(location.search).get("token") ?? "";

export async function call(method, request = {}) {
  const query = new URLSearchParams({ request: JSON.stringify(request), token });
  const response = await fetch(`api/${method}?${query}`).catch(() => {
    throw new Error("The server does not respond.");
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}
