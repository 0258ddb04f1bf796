# SPDX-License-Identifier: Apache-2.0
"""The generated files of the Java package."""
import html
import json
import pathlib

from google.protobuf.descriptor import Descriptor  # type: ignore[import]

from . import api as facts
from .api import Api, Method, camel, pascal, snake


def class_of(message: Descriptor, sources: pathlib.Path) -> str:
    """protoc nests a file's messages in one class, whose name has a suffix if it would collide."""
    outer = pascal(pathlib.Path(message.file.name).stem)
    suffix = "OuterClass" if (sources / f"souk/v1/{outer}OuterClass.java").exists() else ""
    return f"souk.v1.{outer}{suffix}.{message.name}"


def javadoc(text: str) -> str:
    return "  /** " + html.escape(text, quote=False).replace("*/", "*&#47;").replace("\\", "&#92;") + " */"


def method_lines(method: Method, sources: pathlib.Path) -> list[str]:
    name, constant = camel(method.name), snake(method.name).upper()
    request, response = class_of(method.request, sources), class_of(method.response, sources)

    def define(name: str, parameter: str, result: str, body: str) -> list[str]:
        """A method that takes a message also takes its builder."""
        head = ["", javadoc(" ".join(method.comment))]
        if not parameter:
            return head + [f"  public {result} {name}() {{ return {body}; }}"]
        return [*head, f"  public {result} {name}({parameter} request) {{ return {body}; }}", *head,
                f"  public {result} {name}({parameter}.Builder request) {{ return {name}(request.build()); }}"]

    row = (f'"{method.path[1:]}", {request}.getDefaultInstance(), {response}.getDefaultInstance(), '
           f'"{method.key}", "{method.key_list}", "{method.failures}"')
    lines = ["", f"  private static final Method<{request}, {response}> {constant} = new Method<>({row});"]
    if method.kind == "watch":
        return lines + define(name, request, f"Watch<{response}>", f"new Watch<>(core, {constant}, request)")
    if method.update:
        return lines + define(name, "souk.v1.Stock.StockStreamOpen", f"Sender<{class_of(method.update, sources)}>",
                              f"new Sender<>(core, {constant}, request)")
    if method.kind == "stream":
        stream, opened = f"Stream<{request}, {response}>", f"core.stream({constant}, null)"
        if method.client_streaming:
            return lines + define(name, "", stream, opened)
        return lines + define(name, request, stream, f"{opened}.sendLast(request)")
    lines += define(name, request, response, f"core.call({constant}, request, timeout)")
    if method.items:
        item = class_of(method.items.message_type, sources) if method.items.message_type else "String"
        lines += define(f"{name}All", request, f"Iterable<{item}>",
                        f"core.pages({constant}, request, timeout, {response}::get{pascal(method.items.name)}List)")
    return lines


def client(api: Api, sources: pathlib.Path) -> list[str]:
    lines = ["import java.time.Duration;", "", "/** A thread-safe client of one Souk cluster. */",
             "public final class Client implements AutoCloseable {",
             "  private final Core core;", "  private final Duration timeout;", "",
             "  private Client(Core core, Duration timeout) { this.core = core; this.timeout = timeout; }", "",
             javadoc("Takes host:port addresses, separated by commas."),
             "  public Client(String addresses) { this(addresses, new Options()); }", "",
             javadoc("Takes host:port addresses, separated by commas."),
             "  public Client(String addresses, Options options) {",
             "    this(new Core(addresses, options), options.timeout);", "  }", "",
             javadoc("Returns a client that shares this one's connections and has another timeout."),
             "  public Client withTimeout(Duration timeout) { return new Client(core, timeout); }", "",
             javadoc("Closes the connections, and cancels open calls and streams."),
             "  @Override public void close() { core.close(); }"]
    return lines + [line for method in api.methods for line in method_lines(method, sources)] + ["}"]


def policy(api: Api) -> list[str]:
    transient = ", ".join(f"Code.{code}" for code in facts.TRANSIENT_CODES)
    by_code = ", ".join(f'Map.entry(Code.{code}, "{reason}")' for code, reason in facts.REASON_OF_CODE.items())
    retried = ", ".join(f'"{reason.name}"' for reason in api.reasons if reason.retry)
    members = [f"int {name} = {value}" for name, value in facts.NUMBERS.items()]
    members += [f"String {name} = {json.dumps(value)}" for name, value in facts.PATTERNS.items()]
    members += [f"Set<Code> TRANSIENT_CODES = Set.of({transient})",
                f"Map<Code, String> REASON_OF_CODE = Map.ofEntries({by_code})",
                f"Set<String> RETRY_REASONS = Set.of({retried})"]
    return ["import io.grpc.Status.Code;", "import java.util.Map;", "import java.util.Set;", "",
            "final class Policy {", *[f"  static final {member};" for member in members], "}"]


def reasons(api: Api) -> list[str]:
    lines = ["/** Why a call failed. */", "public enum ErrorReason {"]
    for reason in api.reasons:
        lines += [javadoc(reason.text), f"  {reason.name},"]
    return lines + [javadoc("a reason of a newer server; see SoukException.reasonName()"), "  UNRECOGNIZED", "}"]


def generate(api: Api, stage: pathlib.Path) -> None:
    sources = stage / "src/main/java"
    facts.protoc(f"--java_out={sources}", *api.files)
    for name, lines in {"Client": client(api, sources), "Policy": policy(api), "ErrorReason": reasons(api)}.items():
        (sources / f"souk/client/{name}.java").write_text(
            "\n".join([f"// {facts.NOTICE}", "package souk.client;", "", *lines, ""]))
