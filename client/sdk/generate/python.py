# SPDX-License-Identifier: Apache-2.0
"""The generated files of the Python package."""
import keyword
import pathlib
import shutil
from typing import Any

from . import api as facts
from .api import Api, Method, pascal, snake

IMPORTS = """from collections.abc import AsyncIterator, Iterable, Iterator, Mapping
from typing import Any

from . import v1
from ._async_core import AsyncCore, AsyncStream
from ._async_resume import AsyncSender, AsyncWatch
from ._core import Core
from ._method import Method, Strings, build
from ._sender import Sender
from ._stream import Stream
from ._watch import Watch
"""


def annotation(field: Any) -> str:
    message = field.message_type
    if message and message.GetOptions().map_entry:
        return "Mapping[Any, Any]"
    if message:
        name = message.full_name
        one = f"{name.removeprefix('souk.')} | Mapping[str, Any]" if name.startswith("souk.") else "Any"
    else:
        one = {field.TYPE_STRING: "str", field.TYPE_BYTES: "bytes", field.TYPE_BOOL: "bool", field.TYPE_FLOAT: "float",
               field.TYPE_DOUBLE: "float", field.TYPE_ENUM: "int | str"}.get(field.type, "int")
    if field not in facts.lists(field.containing_type):
        return one
    return "Strings | Iterator[str]" if one == "str" else f"Iterable[{one}]"


def parameters_of(message: Any, stub: bool, *options: str) -> str:
    """Type checkers read the stub, which has a keyword for each field."""
    named = [*options, *(f"{field.name}: {annotation(field)} | None = ..." for field in message.fields
                         if stub and not keyword.iskeyword(field.name))]
    return ", ".join(["", f"request: v1.{message.name} | None = None", "/", *(["*", *named] if named else []),
                      *([] if stub else ["**fields: Any"])])


def method_lines(method: Method, kind: str, stub: bool) -> list[str]:
    """`kind` begins the names of the classes: "Async" or nothing."""
    name, constant = snake(method.name), f"_{snake(method.name).upper()}"
    message = method.request.fields_by_name["open"].message_type if method.update else method.request
    request, response = f"v1.{message.name}", f"v1.{method.response.name}"
    comment = "\n        ".join(method.comment).replace("\\", "\\\\").replace('"', '\\"')
    given, built = parameters_of(message, stub), f"build({request}, request, fields)"

    def define(name: str, parameters: str, result: str, body: str) -> list[str]:
        return ["", f"    {'async ' * body.startswith('await ')}def {name}(self{parameters}) -> {result}:",
                f'        """{comment}"""', *([] if stub else [f"        return {body}"])]

    if method.kind == "watch":
        return define(name, given, f"{kind}Watch[{response}]", f"{kind}Watch(self, {constant}, {built})")
    if method.update:
        return define(name, given, f"{kind}Sender[v1.{method.update.name}]",
                      f"{'await AsyncSender._open' if kind else 'Sender'}(self, {constant}, {built})")
    if method.kind == "stream":
        stream, opened = f"{kind}Stream[{request}, {response}]", f"self._stream({constant})"
        if method.client_streaming:
            return define(name, "", stream, opened)
        return define(name, given, stream, f"{opened}.send_last({built})")
    if "timeout" in message.fields_by_name:
        raise ValueError(f"the field timeout of {request} collides with the call's own option")
    given = parameters_of(message, stub, "timeout: float | None = None")
    lines = define(name, given, response, f"{'await ' if kind else ''}self._call({constant}, {built}, timeout)")
    if method.items:
        item = f"v1.{method.items.message_type.name}" if method.items.message_type else "str"
        lines += define(f"{name}_all", given, f"{kind}Iterator[{item}]",
                        f"self._pages({constant}, {built}, timeout, {method.items.name!r})")
    return lines


def client(api: Api, stub: bool) -> list[str]:
    lines = [IMPORTS]
    lines += [f"_{snake(m.name).upper()} = Method({m.path!r}, v1.{m.request.name}, "
              f"v1.{m.response.name}, {m.key!r}, {m.key_list!r}, {m.failures!r})" for m in api.methods if not stub]
    for kind, text in ("", "A thread-safe client"), ("Async", "An asyncio client"):
        lines += ["", "", f"class {kind}Client({kind}Core):", f'    """{text} of one Souk cluster."""']
        lines += [line for method in api.methods for line in method_lines(method, kind, stub)]
    return lines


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
    plugin = [] if facts.HAS_GRPC_TOOLS else [f"--plugin=protoc-gen-grpc_python={shutil.which('grpc_python_plugin')}"]
    facts.protoc(f"--python_out={stage}", f"--pyi_out={stage}", f"--grpc_python_out={stage}", *plugin, *api.files)
    messages = [f"from .{pathlib.Path(file).stem}_pb2 import *" for file in api.files]
    (stage / "souk/py.typed").touch()
    for name, lines in {"_client.py": client(api, False), "_client.pyi": client(api, True), "_policy.py": policy(api),
                        "errors.py": error_classes(api), "v1/__init__.py": messages}.items():
        (stage / "souk" / name).write_text("\n".join([f"# {facts.NOTICE}", *lines, ""]))
