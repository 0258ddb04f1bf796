// SPDX-License-Identifier: Apache-2.0
// Builds the npm package into dist, as ES modules and as CommonJS. npm installs only the top of a git repository, so
// package.json is there, and this runs there.
import { execFileSync } from "node:child_process";
import { cpSync, rmSync, writeFileSync } from "node:fs";

const stage = "build/npm";

/** @param {string} program @param {...string} words */
function run(program, ...words) {
  execFileSync(process.execPath, [`node_modules/${program}`, ...words], { stdio: ["ignore", 2, 2] });
}

for (const directory of [stage, "dist"]) rmSync(directory, { recursive: true, force: true });
cpSync("client/sdk/typescript", stage, { recursive: true });
for (const directory of ["souk/v1", "google/rpc"]) cpSync(`proto/${directory}`, `${stage}/proto/${directory}`, { recursive: true });
const plugin = {
  local: [process.execPath, "node_modules/@bufbuild/protoc-gen-es/bin/protoc-gen-es"],
  out: `${stage}/src/gen`,
  opt: ["target=ts", "import_extension=js"],
};
run("@bufbuild/buf/bin/buf", "generate", `${stage}/proto`, "--template", JSON.stringify({ version: "v2", plugins: [plugin] }));
for (const [type, out] of [["module", "dist"], ["commonjs", "dist/cjs"]]) {
  writeFileSync(`${stage}/package.json`, JSON.stringify({ type }));
  run("typescript/bin/tsc", "--project", stage, "--outDir", out);
  cpSync(`${stage}/package.json`, `${out}/package.json`);
}
rmSync(stage, { recursive: true });
