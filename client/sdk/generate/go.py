# SPDX-License-Identifier: Apache-2.0
"""The generated files of the Go module."""
import pathlib
import subprocess
import tempfile

from . import api as facts
from .api import Api, Method, camel, pascal

# A tool that runs once is not worth optimizing.
BUILD_TOOL = ["go", "build", "-trimpath", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w", "-o"]


def method_lines(method: Method) -> list[str]:
    request, response = f"*soukv1.{method.request.name}", f"*soukv1.{method.response.name}"
    described = f"method{method.name}"

    def define(name: str, parameter: str, result: str, body: str) -> list[str]:
        return [f"func (c *Client) {name}(ctx context.Context{parameter}) {result} {{", f"\treturn {body}", "}"]

    row = (f'"{method.path}", ({request})(nil), ({response})(nil), '
           f'"{method.key}", "{method.key_list}", "{method.failures}"')
    lines = ["", f"var {described} = &method{{{row}}}", ""]
    lines += [f"// {line}".rstrip() for line in method.comment]
    given = f", request {request}"
    if method.kind == "watch":
        return lines + define(method.name, given, f"iter.Seq2[{response}, error]",
                              f"watch[{response}](ctx, c, {described}, request)")
    if method.update:
        update = f"*soukv1.{method.update.name}"
        return lines + define(method.name, ", open *soukv1.StockStreamOpen", f"(*Sender[{update}], error)",
                              f"openSender[{update}](ctx, c, {described}, open)")
    if method.kind == "stream":
        types = f"[{request}, {response}]"
        if method.client_streaming:
            return lines + define(method.name, "", f"*Stream{types}", f"openStream{types}(ctx, c, {described}, 0)")
        return lines + define(method.name, given, f"*Stream{types}",
                              f"openStream{types}(ctx, c, {described}, 0).sendLast(request)")
    lines += define(method.name, given, f"({response}, error)", f"call[{response}](ctx, c, {described}, request)")
    if method.items:
        item = f"*soukv1.{method.items.message_type.name}" if method.items.message_type else "string"
        lines += ["", f"// {method.name}All yields the items of every page of {method.name}."]
        lines += define(f"{method.name}All", given, f"iter.Seq2[{item}, error]",
                        f"pages(ctx, c, {described}, request, ({response}).Get{pascal(method.items.name)})")
    return lines


def client(api: Api) -> list[str]:
    lines = ["import (", '\t"context"', '\t"iter"', "", '\tsoukv1 "souk/v1"', ")"]
    return lines + [line for method in api.methods for line in method_lines(method)]


def policy(api: Api) -> list[str]:
    lines = ["import (", '\t"regexp"', '\t"time"', "", '\t"google.golang.org/grpc/codes"', ")", ""]
    for name, value in facts.NUMBERS.items():
        unit = " * time.Millisecond" if name.endswith("_MS") else ""
        lines.append(f"const policy{pascal(name.removesuffix('_MS'))} = {value}{unit}")
    lines += [f"var {camel(name + '_PATTERN')} = regexp.MustCompile(`^(?:{value})$`)"
              for name, value in facts.PATTERNS.items()]
    transient = ", ".join(f"{api.codes[code]}: true" for code in facts.TRANSIENT_CODES)
    by_code = ", ".join(f'{api.codes[code]}: "{reason}"' for code, reason in facts.REASON_OF_CODE.items())
    retried = ", ".join(f'"{reason.name}": true' for reason in api.reasons if reason.retry)
    lines += [f"var transientCodes = map[codes.Code]bool{{{transient}}}",
              f"var reasonOfCode = map[codes.Code]Reason{{{by_code}}}",
              f"var retryReasons = map[Reason]bool{{{retried}}}"]
    for reason in api.reasons:
        name = f"Err{pascal(reason.name)}"
        lines += ["", f"// {name} means: {reason.text}.", f'const {name} Reason = "{reason.name}"']
    return lines


def generate(api: Api, stage: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as directory:
        plugin = f"{directory}/protoc-gen-go"
        subprocess.run([*BUILD_TOOL, plugin, "google.golang.org/protobuf/cmd/protoc-gen-go"], cwd=stage, check=True)
        facts.protoc(f"--plugin={plugin}", f"--go_out={stage}", "--go_opt=module=souk", *api.files)
    for name, lines in {"client.gen.go": client(api), "policy.gen.go": policy(api)}.items():
        (stage / name).write_text("\n".join([f"// {facts.NOTICE}", "", "package souk", "", *lines, ""]))
