// SPDX-License-Identifier: Apache-2.0
// ESLint's recommended rules. The console runs in a browser, everything else in Node.js.
const js = require("@eslint/js");
const globals = require("globals");
const typescript = require("typescript-eslint");

module.exports = [
  js.configs.recommended,
  ...typescript.configs.recommended.map((config) => ({ ...config, files: ["**/*.ts"] })),
  { files: ["server/admin/web/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["server/admin/web/**"], languageOptions: { globals: globals.node } },
];
