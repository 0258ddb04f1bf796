# SPDX-License-Identifier: Apache-2.0
"""The generated files of the Python package."""
import pathlib
import shutil

from . import api as facts
from .api import Api, Method, pascal, snake


def method_lines(method: Method) -> list[str]:
    name, constant = snake(method.name), f"_{snake(method.name).upper()}"
    request, response = f"v1.{method.request.name}", f"v1.{method.response.name}"
    comment = "\n        ".join(method.comment).replace("\\", "\\\\").replace('"', '\\"')
    given = f"request: {request} | None = None, /"
    built = f"build({request}, request, fields)"

    def define(name: str, parameters: str, result: str, body: str) -> list[str]:
        return ["", f"    def {name}(self{parameters}) -> {result}:", f'        """{comment}"""',
                f"        return {body}"]

    if method.kind == "watch":
        return define(name, f", {given}, **fields: Any", f"Watch[{response}]",
                      f"Watch(self, {constant}, {built})")
    if method.update:
        return define(name, ", request: v1.StockStreamOpen | None = None, /, **fields: Any",
                      f"Sender[v1.{method.update.name}]",
                      f"Sender(self, {constant}, build(v1.StockStreamOpen, request, fields))")
    if method.kind == "stream":
        stream, opened = f"Stream[{request}, {response}]", f"self._stream({constant})"
        if method.client_streaming:
            return define(name, "", stream, opened)
        return define(name, f", {given}, **fields: Any", stream, f"{opened}.send_last({built})")
    if "timeout" in method.request.fields_by_name:
        raise ValueError(f"the field timeout of {request} collides with the call's own option")
    parameters = f", {given}, *, timeout: float | None = None, **fields: Any"
    lines = define(name, parameters, response, f"self._call({constant}, {built}, timeout)")
    if method.items:
        item = f"v1.{method.items.message_type.name}" if method.items.message_type else "str"
        lines += define(f"{name}_all", parameters, f"Iterator[{item}]",
                        f"self._pages({constant}, {built}, timeout, {method.items.name!r})")
    return lines


def client(api: Api) -> list[str]:
    lines = ["from collections.abc import Iterator", "from typing import Any", "",
             "from . import v1", "from ._core import Core", "from ._method import Method, build",
             "from ._sender import Sender", "from ._stream import Stream",
             "from ._watch import Watch", ""]
    lines += [f"_{snake(m.name).upper()} = Method({m.path!r}, v1.{m.request.name}, "
              f"v1.{m.response.name}, {m.key!r}, {m.key_list!r}, {m.failures!r})" for m in api.methods]
    lines += ["", "", "class Client(Core):", '    """A thread-safe client of one Souk cluster."""']
    return lines + [line for method in api.methods for line in method_lines(method)]


def policy(api: Api) -> list[str]:
    lines = [f"{name} = {value!r}" for name, value in (facts.NUMBERS | facts.PATTERNS).items()]
    return lines + [f"TRANSIENT_CODES = {facts.TRANSIENT_CODES!r}",
                    f"REASON_OF_CODE = {facts.REASON_OF_CODE!r}",
                    f"RETRY_REASONS = {tuple(r.name for r in api.reasons if r.retry)!r}"]


def error_classes(api: Api) -> list[str]:
    lines = ['"""One exception class for each reason."""', "from ._error import SoukError"]
    for reason in api.reasons:
        lines += ["", "", f"class {pascal(reason.name)}Error(SoukError):", f"    {reason.text!r}",
                  f"    reason = {reason.name!r}"]
    return lines


def generate(api: Api, stage: pathlib.Path) -> None:
    # The gRPC stubs are for programs that already import them, which this package would hide.
    facts.protoc(f"--python_out={stage}", f"--pyi_out={stage}", f"--grpc_python_out={stage}",
                 f"--plugin=protoc-gen-grpc_python={shutil.which('grpc_python_plugin')}", *api.files)
    messages = [f"from .{pathlib.Path(file).stem}_pb2 import *" for file in api.files]
    (stage / "souk/py.typed").touch()
    for name, lines in {"_client.py": client(api), "_policy.py": policy(api), "errors.py": error_classes(api),
                        "v1/__init__.py": messages}.items():
        (stage / "souk" / name).write_text("\n".join([f"# {facts.NOTICE}", *lines, ""]))
