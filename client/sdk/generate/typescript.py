# SPDX-License-Identifier: Apache-2.0
"""The generated files of the TypeScript package."""
import json
import pathlib
import subprocess

from . import api as facts
from .api import Api, Method, camel


def method_lines(method: Method) -> list[str]:
    name = camel(method.name)
    comment = " ".join(method.comment).replace("*/", "* /")
    schemas = f"typeof v1.{method.request.name}Schema, typeof v1.{method.response.name}Schema"
    request = f"request: MessageInitShape<typeof v1.{method.request.name}Schema> = {{}}"
    response = f"v1.{method.response.name}"

    def define(name: str, parameters: str, result: str, body: str) -> list[str]:
        return ["", f"  /** {comment} */", f"  {name}({parameters}): {result} {{",
                f"    return {body};", "  }"]

    if method.kind == "watch":
        return define(name, f"{request}, options: StreamOptions = {{}}", f"AsyncGenerator<{response}, void>",
                      f"watch(this.#core, {name}, request, options.signal)")
    if method.update:
        update = f"v1.{method.update.name}Schema"
        return define(name, "open: MessageInitShape<typeof v1.StockStreamOpenSchema>, options: StreamOptions = {}",
                      f"Promise<Sender<typeof {update}>>",
                      f"Sender.open(this.#core, {name}, {update}, open, options.signal)")
    if method.kind == "stream":
        opened = f"this.#core.stream({name}, options.signal)"
        if method.client_streaming:
            return define(name, "options: StreamOptions = {}", f"Stream<{schemas}>", opened)
        return define(name, f"{request}, options: StreamOptions = {{}}", f"Stream<{schemas}>",
                      f"{opened}.sendLast(request)")
    parameters = f"{request}, options: CallOptions = {{}}"
    lines = define(name, parameters, f"Promise<{response}>", f"this.#core.call({name}, request, options)")
    if method.items:
        item = f"v1.{method.items.message_type.name}" if method.items.message_type else "string"
        lines += define(f"{name}All", parameters, f"AsyncGenerator<{item}, void>",
                        f"this.#core.pages({name}, request, options, (page) => page.{camel(method.items.name)})")
    return lines


def client(api: Api) -> list[str]:
    lines = ['import type { MessageInitShape } from "@bufbuild/protobuf";',
             'import { type CallOptions, Core, type StreamOptions } from "../core.js";',
             'import type { ClientOptions } from "../nodes.js";',
             'import { Sender } from "../sender.js";', 'import type { Stream } from "../stream.js";',
             'import { watch } from "../watch.js";', 'import * as v1 from "./v1.js";', ""]
    lines += [f'const {camel(m.name)} = {{ path: "{m.path}", request: v1.{m.request.name}Schema, '
              f'response: v1.{m.response.name}Schema, key: "{camel(m.key)}", '
              f'keyList: "{camel(m.key_list)}", failures: "{camel(m.failures)}" }};' for m in api.methods]
    lines += ["", "/** A client of one Souk cluster. */", "export class Client {", "  readonly #core: Core;", "",
              "  /** `addresses` are host:port, as an array or separated by commas. */",
              "  constructor(addresses: string | readonly string[], options: ClientOptions = {}) {",
              "    this.#core = new Core(addresses, options);", "  }", "",
              "  /** Closes the connections, and cancels open calls and streams. */",
              "  close(): void {", "    this.#core.close();", "  }"]
    return lines + [line for method in api.methods for line in method_lines(method)] + ["}"]


def policy(api: Api) -> list[str]:
    lines = [f"export const {name} = {value};" for name, value in facts.NUMBERS.items()]
    lines += [f"export const {name} = /^(?:{value})$/;" for name, value in facts.PATTERNS.items()]
    by_code = {api.codes[code]: reason for code, reason in facts.REASON_OF_CODE.items()}
    lines += [f"export const TRANSIENT_CODES = {[api.codes[code] for code in facts.TRANSIENT_CODES]};",
              f"export const REASON_OF_CODE: Record<number, Reason | undefined> = {json.dumps(by_code)};",
              f"export const RETRY_REASONS = {json.dumps([r.name for r in api.reasons if r.retry])};",
              "/** Why a call failed. A newer server may send others. */", "export type Reason ="]
    return lines + [f'  | "{reason.name}" // {reason.text}' for reason in api.reasons]


def generate(api: Api, stage: pathlib.Path) -> None:
    subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "--include=dev",
                    "--loglevel=error"], cwd=stage, stdout=subprocess.DEVNULL, check=True)
    out = stage / "src/gen"
    out.mkdir()
    facts.protoc(f"--plugin={stage / 'node_modules/.bin/protoc-gen-es'}", f"--es_out={out}",
                 "--es_opt=target=ts,import_extension=js", *api.files, "google/rpc/status.proto",
                 "google/rpc/error_details.proto")
    messages = [f'export * from "./{file.removesuffix(".proto")}_pb.js";' for file in api.files]
    for name, lines in {"client.ts": client(api), "policy.ts": policy(api), "v1.ts": messages}.items():
        (out / name).write_text("\n".join([f"// {facts.NOTICE}", *lines, ""]))
