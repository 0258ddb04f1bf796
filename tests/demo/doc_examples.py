#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the ```console blocks of README.md and docs/*.md and compares their output.

    tests/demo/doc_examples.py BUILD [PAGE...] [--write]

Each page gets an empty node, an empty directory and one shell; its blocks run in order.
docs/contributing.md describes how to write an example. --write replaces output that does not
match, or that is a single "?", with the real output.
"""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time

TOP = pathlib.Path(__file__).resolve().parents[2]
# A block that names a Python package runs only if DOC_PACKAGE names it too.
FENCES = ("```console", "```console " + os.environ.get("DOC_PACKAGE", ""))
COMMAND_LIMIT_S = 60
REPEAT_LIMIT_S = 30
START_NODE = ("soukd --dir .node --port 7400 --peer-port 7401 --admin-port 7402 --hash-seed 1 "
              "2> .node.log &\nuntil [ -s .node/ports.json ]; do kill -0 $! || exit; sleep 0.02; done\n"
              "export SOUK_ADDRESS=127.0.0.1:7400")
PORT = re.compile(r"(?:(?<=127\.0\.0\.1:)|(?<=port ))\d{4,5}\b")
# Values that differ in every run. The one on the page stands for the real one from then on.
GENERATED = re.compile(r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b"
                       r"|\b[0-9a-f]{16}(?:-[0-9a-f]{16}|[0-9a-f]{16})?\b")
TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?Z?")


@dataclasses.dataclass
class Example:
    line: int
    command: list
    output: list

    def is_complete(self):
        heredoc = re.search(r"<<\s*'?(\w+)'?", self.command[0])
        return self.command[-1] == heredoc[1] if heredoc else not self.command[-1].endswith("\\")


def examples_of(lines):
    examples, inside = [], False
    for number, line in enumerate(lines):
        if line.startswith("```"):
            inside, current = line in FENCES, None
        elif not inside:
            continue
        elif current and not current.is_complete():
            current.command.append(line)
        elif line.startswith("$ "):
            current = Example(number, [line[2:]], [])
            examples.append(current)
        elif current:
            current.output.append(line)
        else:
            raise ValueError(f"line {number + 1}: a console block must begin with '$ '")
    return examples


def normalized(lines):
    return "".join(" ".join(TIME.sub("TIME", line).split()) + "\n" for line in lines if line.strip())


def match(expected, actual):
    """{generated value on the page: real value}, or None if the output differs."""
    pattern, shown = "", []
    for line in normalized(expected).splitlines():
        if line == "...":
            pattern += r"(?:.*\n)*?"
            continue
        shown += GENERATED.findall(line)
        pattern += f"({GENERATED.pattern})".join(
            re.escape(part).replace(r"\.\.\.", ".*") for part in GENERATED.split(line)) + "\n"
    found = re.fullmatch(pattern, normalized(actual))
    return dict(zip(shown, found.groups())) if found else None


class Shell:
    """One bash in its own process group, which ends with everything it started."""

    def __init__(self, build, folder):
        self.folder, self.count = pathlib.Path(folder), 0
        self.ports, self.values = {}, {}
        environment = {name: value for name, value in os.environ.items() if not name.startswith("SOUK_")}
        environment["PATH"] = f"{build / 'bin'}:{os.environ['PATH']}"
        # Line buffering interleaves stdout and stderr as a terminal does.
        self.process = subprocess.Popen(["stdbuf", "-oL", "bash", "-o", "pipefail"], cwd=folder,
                                        env=environment, text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, start_new_session=True)

    def close(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def free_port(self, shown):
        while shown not in self.ports:
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", 0))
                port = str(probe.getsockname()[1])
            if port not in self.ports.values():
                self.ports[shown] = port
        return self.ports[shown]

    def run(self, command):
        """The exit status and the output, with ports and known values as the page has them."""
        command = PORT.sub(lambda found: self.free_port(found[0]), command)
        command = GENERATED.sub(lambda found: self.values.get(found[0], found[0]), command)
        self.count += 1
        out = self.folder / f".output-{self.count}"
        self.process.stdin.write(f"{{ {command}\n}} > {out} 2>&1 < /dev/null; echo $?\n")
        self.process.stdin.flush()
        ready = select.select([self.process.stdout], [], [], COMMAND_LIMIT_S)[0]
        status = self.process.stdout.readline() if ready else ""
        if not status:
            raise ValueError(f"did not finish: {command}")
        shown = {real: page for page, real in (self.ports | self.values).items()}
        text = out.read_text(errors="replace")
        for pattern in (PORT, GENERATED):
            text = pattern.sub(lambda found: shown.get(found[0], found[0]), text)
        return int(status), [line.rstrip() for line in text.splitlines()]


def run_example(shell, example):
    """Whether the exit status and the output are as shown, and the real output."""
    command = "\n".join(example.command)
    wanted = re.search(r"# exit (\d+)", command)
    deadline = time.monotonic() + (REPEAT_LIMIT_S if "# repeat" in command else 0)
    while True:
        status, output = shell.run(command)
        status_ok = status == (int(wanted[1]) if wanted else 0)
        values = match(example.output, output) if example.output else {}
        if (status_ok and values is not None) or time.monotonic() >= deadline:
            break
        time.sleep(0.1)
    shell.values.update({page: real for page, real in (values or {}).items() if page != real})
    return status_ok, values is not None, output + ([] if status_ok else [f"(exit {status})"])


def run_page(build, page, write):
    """The number of examples on the page, and a report of each that failed."""
    lines = page.read_text().splitlines()
    examples, failures, edits = examples_of(lines), [], []
    if not examples:
        return 0, []
    with tempfile.TemporaryDirectory(prefix="souk-docs-") as folder, \
            contextlib.closing(Shell(build, folder)) as shell:
        shell.run(START_NODE)
        for example in examples:
            status_ok, output_ok, output = run_example(shell, example)
            if write and status_ok and not output_ok:
                edits.append((example.line + len(example.command), len(example.output), output))
            elif not (status_ok and output_ok):
                failures.append("\n".join([f"{page.name}:{example.line + 1}: $ {example.command[0]}",
                                           "expected:", *example.output, "got:", *output]))
    for start, count, output in reversed(edits):
        lines[start:start + count] = output
    if edits:
        page.write_text("\n".join(lines) + "\n")
    return len(examples), failures


def self_test(build):
    """A wrong figure and a wrong exit status must both be noticed."""
    with tempfile.NamedTemporaryFile("w", suffix=".md") as page:
        page.write("```console\n$ seq 3\n...\n3\n$ seq 3\n...\n4\n$ false\n$ false # exit 1\n```\n")
        page.flush()
        _, failures = run_page(build, pathlib.Path(page.name), False)
    return [failure.split(":")[1] for failure in failures] == ["5", "8"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("pages", nargs="*", type=pathlib.Path)
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    build = options.build.resolve()
    pages = options.pages or [TOP / "README.md", *sorted(TOP.glob("docs/*.md"))]
    passed = self_test(build)
    print(f"{'ok' if passed else 'not ok'} - wrong examples are noticed")
    with concurrent.futures.ThreadPoolExecutor(2) as threads:
        results = threads.map(lambda page: run_page(build, page, options.write), pages)
        for page, (count, failures) in zip(pages, results):
            if count:
                print(f"{'not ok' if failures else 'ok'} - {count} examples of {page.name}")
            for failure in failures:
                print("# " + failure.replace("\n", "\n#   "))
            passed = passed and not failures
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
