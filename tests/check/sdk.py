#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Type-checks the client packages, their examples and test drivers, and the Vendure plugin against freshly generated stubs.

    tests/check/sdk.py [LANGUAGE...]

Prints one TAP line per language. The warnings of javac and go vet count as errors.
Each run also plants a type error
that only the generated code can reveal, and fails unless exactly that is found. So --self-test need
not generate everything again; it tests how findings are judged.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import common
import lint
import tools

sys.path.append(str(common.TOP / "client/sdk"))
from generate import api, stage

EXAMPLES, DRIVERS = common.TOP / "client/examples", common.TOP / "tests/interop/sdk/drivers"
PLUGIN = common.TOP / "client/vendure"
QUICK_JVM = "-XX:TieredStopAtLevel=1"
MYPY_CONFIG = """[mypy]
disallow_untyped_defs = True
[mypy-google.*,grpc.*,google.protobuf.*]
ignore_missing_imports = True
[mypy-souk.v1.*]
ignore_errors = True
"""
# For each language: where its sources are copied to, and the planted file.
SOURCES = {
    "python": {EXAMPLES / "python/shop.py": "."},
    "typescript": {EXAMPLES / "typescript/shop.ts": "src", DRIVERS / "driver.ts": "src"}
    | dict.fromkeys(PLUGIN.glob("src/*.ts"), "src/vendure"),
    "go": {EXAMPLES / "go/shop.go": "shop", DRIVERS / "driver.go": "driver"},
    "java": {EXAMPLES / "java/src/main/java/Shop.java": ".", DRIVERS / "Driver.java": "."},
}
PLANTED = {
    "python": ("planted.py", 'import souk\nsouk.Client("").create_hold(linez=[])\n'),
    "typescript": ("src/planted.ts", 'import { Client } from "souk-client";\nnew Client("").getSku({ skuId: 1 });\n'),
    "go": ("planted/planted.go", 'package planted\n\nimport "souk"\n\nfunc f(c *souk.Client) { c.GetSku(nil, 1) }\n'),
    "java": ("planted.java", "class planted { int f(souk.client.Sender<?> s) { return s.position(); } }\n"),
}


def needs(directory, *command):
    """Runs a command that fetches or builds tools."""
    done = subprocess.run(command, cwd=directory, env=os.environ | {"MAVEN_OPTS": QUICK_JVM},
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        cause = ((done.stderr + done.stdout).strip().splitlines() or ["no output"])[0]
        raise common.Skip(f"probe failed: {' '.join(map(str, command[:3]))}: {cause}")


def prepare(language, directory):
    if missing := stage.missing_programs(language):
        tools.installed(missing[0])
    shutil.copytree(common.TOP / "client/sdk" / language, directory, dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("backend.py"))
    if language == "typescript":
        manifest = json.loads((common.TOP / "package.json").read_text())
        (directory / "package.json").write_text(json.dumps(manifest | {"type": "module", "scripts": {}}))
        needs(directory, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "--fetch-retries=1")
        # Beside the plugin's sources, where the package itself cannot resolve it.
        vendure = json.loads((PLUGIN / "package.json").read_text())["devDependencies"]["@vendure/core"]
        needs(directory, "npm", "install", "--no-audit", "--no-fund", "--prefer-offline", "--fetch-retries=1",
              "--ignore-scripts", "--no-save", "--prefix=src/vendure", f"@vendure/core@{vendure}")
    elif language == "go":
        needs(directory, "go", "mod", "download")
    elif language == "java":
        for pom in (directory / "pom.xml", DRIVERS / "pom.xml"):
            needs(directory, "mvn", "-B", "-q", "-f", pom, "dependency:copy-dependencies",
                  f"-DoutputDirectory={directory / 'lib'}")


def command_of(language, directory):
    if language == "python":
        (directory / "mypy.ini").write_text(MYPY_CONFIG)
        return [tools.installed("mypy"), "--no-error-summary", *directory.glob("*.py"), "souk"]
    if language == "typescript":
        return ["node_modules/.bin/tsc", "--noEmit", "--declaration", "false", "--experimentalDecorators"]
    if language == "go":
        return ["go", "vet", "-trimpath", "-gcflags=all=-N -l -dwarf=false", "./..."]
    # The stubs are only parsed, which takes a tenth of the time of compiling them.
    return ["javac", f"-J{QUICK_JVM}", "-Xlint:all,-path", "-XDshould-stop.ifError=FLOW", "-XDrawDiagnostics",
            "-implicit:none", "-proc:none", "-cp", "lib/*", "-sourcepath", "src/main/java", "-d", "classes",
            *directory.glob("*.java"), *directory.glob("src/main/java/souk/client/*.java")]


def judge(output, planted):
    lines = [line for line in output.splitlines() if line[:1].strip("# \t") and line != "1 error"
             and not line.endswith(" defined here")]  # mypy's note beside an error
    others = [line for line in lines if f"{planted}:" not in line and f"{planted}(" not in line]
    return others + ([] if len(others) < len(lines) else [f"the error in {planted} was not found"])


def check(language, described):
    with tempfile.TemporaryDirectory(prefix="souk-check-") as name:
        directory = pathlib.Path(name)
        prepare(language, directory)
        stage.stage(described, language, directory)
        for source, place in SOURCES[language].items():
            (directory / place).mkdir(exist_ok=True)
            shutil.copy(source, directory / place)
        planted, text = PLANTED[language]
        (directory / planted).parent.mkdir(exist_ok=True)
        (directory / planted).write_text(text)
        done = subprocess.run(command_of(language, directory), cwd=directory, capture_output=True, text=True,
                              check=False)
        return judge(done.stdout + done.stderr, pathlib.Path(planted).name)


def unchecked():
    known = {source for sources in SOURCES.values() for source in sources}
    return [f"{path}: nothing compiles it; add it to SOURCES" for path in lint.new_files(common.Tree(common.TOP))
            if path.endswith((".ts", ".go", ".java")) and not path.startswith(("client/sdk/", "bench/"))
            and common.TOP / path not in known]


def self_test():
    wanted = {"a.go:1: planted\n": [], "a.go:1: planted\nb.go:2: real\n": ["b.go:2: real"],
              "": ["the error in a.go was not found"]}
    return [f"{output!r} is misjudged" for output, findings in wanted.items() if judge(output, "a.go") != findings]


def main(arguments):
    if arguments == ["--self-test"]:
        return 0 if lint.report("findings", self_test) else 1
    described = api.read()
    passed = [lint.report(language, check, language, described) for language in arguments or SOURCES]
    return 0 if all([*passed, lint.report("coverage", unchecked)]) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
