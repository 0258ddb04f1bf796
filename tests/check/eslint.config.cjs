// SPDX-License-Identifier: Apache-2.0
// ESLint's recommended rules. The console and the example shop run in a browser, everything else in Node.js.
const js = require("@eslint/js");
const globals = require("globals");
const typescript = require("typescript-eslint");

module.exports = [
  js.configs.recommended,
  ...typescript.configs.recommended.map((config) => ({ ...config, files: ["**/*.ts"] })),
  { files: ["**/web/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["**/web/**"], languageOptions: { globals: globals.node } },
];
