#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Lints the files added since release 0.1, and prints one TAP line per linter.

    tests/check/lint.py [FILE|DIRECTORY...]     without arguments, the whole tree

C goes to clang-tidy, shell scripts to shellcheck, JavaScript and TypeScript to ESLint, Go to gofmt,
and Python to ruff. Outside tests/, mypy and tsc check the types of Python and JavaScript.
sdk.py compiles TypeScript, Go and Java.
lint_exempt.txt lists the files of the release, so no git history is needed.
"""
import collections
import os
import re
import subprocess
import sys

import common
import lint_c
import tools

EXEMPT = "tests/check/lint_exempt.txt"
RELEASE = "154885e"
LANGUAGES = {".c": "c", ".h": "c", ".py": "python", ".sh": "shell", ".bash": "shell",
             ".js": "javascript", ".mjs": "javascript", ".ts": "javascript", ".go": "go"}
SHEBANGS = {"python": r"#!.*\bpython3?\b", "shell": r"#!.*\b(ba)?sh\b"}


def exempt_lines(tree):
    """For each file of the release: its path then, and its new path if it was renamed."""
    text = tree.read(EXEMPT) if EXEMPT in tree.files() else ""
    return [line.split() for line in text.splitlines() if line and not line.startswith("#")]


def new_files(tree):
    """A listed file that is gone exempts the nearest unlisted file of the same name."""
    listed = {line[-1] for line in exempt_lines(tree)}
    by_name = collections.defaultdict(list)
    for path in tree.files():
        if path not in listed:
            by_name[os.path.basename(path)].append(path)
    for gone in sorted(listed.difference(tree.files())):
        candidates = by_name[os.path.basename(gone)]
        if candidates:
            shared = [len(os.path.commonpath([gone, path])) for path in candidates]
            del candidates[shared.index(max(shared))]
    return sorted(path for paths in by_name.values() for path in paths)


def language_of(tree, path):
    extension = os.path.splitext(path)[1]
    if extension or path.startswith("tests/fuzz/corpus/"):
        return LANGUAGES.get(extension)
    text = tree.read(path)
    return next((name for name, start in SHEBANGS.items() if re.match(start, text)), None)


def findings_of(tree, *command):
    done = lint_c.run(command, tree.root)
    if done.returncode == 0:
        return []
    return (done.stdout + done.stderr).strip().splitlines() or [f"exit code {done.returncode}"]


def ruff(tree, paths):
    return findings_of(tree, tools.ruff(), "check", "--no-cache", "--quiet",
                       f"--config={common.TOP / 'ruff.toml'}", "--output-format=concise", *paths)


def shellcheck(tree, paths):
    return findings_of(tree, tools.installed("shellcheck"), "--format=gcc", *paths)


def eslint(tree, paths):
    program = tools.npm("eslint", *tools.ESLINT_PACKAGES)
    os.environ["NODE_PATH"] = str(program.parents[1])  # for the configuration
    return findings_of(tree, str(program), "--max-warnings=0",
                       f"--config={common.TOP / 'tests/check/eslint.config.cjs'}", *paths)


def tsc(tree, paths):
    """The scripts that run in a browser."""
    scripts = [path for path in paths if path.endswith(".js") and not path.startswith("tests/")]
    program = tools.npm("eslint", *tools.ESLINT_PACKAGES).with_name("tsc")
    return scripts and findings_of(
        tree, str(program), "--noEmit", "--allowJs", "--checkJs", "--skipLibCheck", "--target", "es2023",
        "--module", "es2022", "--moduleDetection", "force", *scripts)


def gofmt(tree, paths):
    """Syntax and format only; sdk.py checks the types."""
    done = lint_c.run([tools.installed("gofmt"), "-e", "-s", "-l", *paths], tree.root)
    return done.stderr.splitlines() + [f"{path}: run gofmt -s -w" for path in done.stdout.split()]


def mypy(tree, paths):
    """One run per directory, because scripts in different directories share their names."""
    runs = collections.defaultdict(list)
    for path in paths:
        if not path.startswith(("tests/", "client/sdk/python/")):  # sdk.py has the stubs for that
            runs[os.path.dirname(path)].append(path)
    cache = tools.BUILD_ROOT / "tools" / ("mypy-self-test" if tree.planted else "mypy-cache")
    return [line for files in runs.values() for line in findings_of(
        tree, tools.installed("mypy"), "--disallow-untyped-defs", "--disallow-incomplete-defs",
        "--ignore-missing-imports", "--follow-imports=silent", "--scripts-are-modules",
        "--no-error-summary", f"--cache-dir={cache}", *files)]


LINTERS = {"clang-tidy": ("c", lint_c.clang_tidy), "ruff": ("python", ruff),
           "shellcheck": ("shell", shellcheck), "mypy": ("python", mypy),
           "eslint": ("javascript", eslint), "tsc": ("javascript", tsc), "gofmt": ("go", gofmt)}


def lint(name, tree, wanted=(".",)):
    language, linter = LINTERS[name]
    paths = [path for path in new_files(tree)
             if any(place in (".", path) or path.startswith(place + "/") for place in wanted)
             and language_of(tree, path) == language]
    return linter(tree, paths) if paths else []


def added_exemptions(tree):
    done = subprocess.run(["git", "-C", common.TOP, "ls-tree", "-r", "--name-only", RELEASE],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise common.Skip(f"probe failed: commit {RELEASE} is not in this clone")
    released = set(done.stdout.splitlines())
    return [f"{EXEMPT}: {line[0]} was not in the release" for line in exempt_lines(tree)
            if line[0] not in released]


BAD_C = "static inline int f(int a)\n{\n    return a == a;\n}\n"
BAD_SHELL = "#!/bin/sh\nrm $1\n"
UNTYPED = "def f(a):\n    return a\n"
# For each linter: the planted trees with what must be found in them, and a clean tree.
SELF_TESTS = {
    "clang-tidy": ({
        "source": ({"a.c": BAD_C}, "a.c:3"),
        "included header": ({"a.c": '#include "a.h"\n', "a.h": BAD_C}, "a.h:3"),
        "header of an exempt source": ({"a.h": BAD_C}, "a.h:3"),
        "reserved name": ({"a.c": "int __a;\n"}, "a.c:1"),
        "reserved macro": ({"a.c": "#define _A 1\n"}, "a.c:1"),
        "missing declaration": ({"a.c": "int f(void) { return g(); }\n"}, "a.c:1"),
        "syntax": ({"a.c": "int f(\n"}, "a.c:1"),
    }, {"a.c": '#include "old.h"\n', "old.h": BAD_C, EXEMPT: "old.h\n"}),
    "ruff": ({"test": ({"tests/a.py": "import os\n"}, "F401")}, {"a.py": "print(1)\n"}),
    "shellcheck": ({
        "no extension": ({"run": BAD_SHELL}, "SC2086"),
        "same name as an exempt file": (
            {"a/x.sh": BAD_SHELL, "b/x.sh": BAD_SHELL, EXEMPT: "a/x.sh\n"}, "b/x.sh"),
        "same name as a moved file": (
            {"a/x.sh": BAD_SHELL, "b/c/x.sh": BAD_SHELL, EXEMPT: "b/x.sh\n"}, "a/x.sh"),
    }, {"moved/x.sh": BAD_SHELL, "renamed.sh": BAD_SHELL, EXEMPT: "a/x.sh\ny.sh renamed.sh\n"}),
    "eslint": ({"undefined": ({"a.js": "console.log(missing);\n"}, "no-undef"),
                "typescript": ({"a.ts": "export let a: any;\n"}, "no-explicit-any")},
               {"a.js": "console.log(1);\n", "a.ts": "export const a: number[] = [];\n"}),
    "tsc": ({"property": ({"a.js": "document.titel.trim();\n"}, "a.js(1")},
            {"a.js": "document.title.trim();\n"}),
    "gofmt": ({"format": ({"a.go": "package  a\n"}, "a.go"), "syntax": ({"a.go": "func (\n"}, "a.go:1")},
              {"a.go": "package a\n"}),
    "mypy": ({"untyped": ({"a.py": UNTYPED}, "a.py:1")}, {"tests/a.py": UNTYPED}),
}


def report(name, check, *arguments):
    """Prints the TAP line and the findings of one check; returns whether it passed."""
    try:
        findings = check(*arguments)
    except common.Skip as reason:
        print(f"ok - {name} # SKIP {reason}", flush=True)
        return True
    print(f"{'not ok' if findings else 'ok'} - {name}", *findings, sep="\n  ", flush=True)
    return not findings


def self_test(name):
    return common.self_test(lambda tree: lint(name, tree), *SELF_TESTS[name])


def main(arguments):
    if arguments == ["--self-test"]:
        passed = [report(name, self_test, name) for name in LINTERS]
        passed.append(report("exemptions", common.self_test, added_exemptions,
                             {"added": ({EXEMPT: "new.c\n"}, "new.c")}, {EXEMPT: "tests/run\n"}))
        return 0 if all(passed) else 1
    for argument in arguments:
        if not os.path.exists(argument):
            print(f"{argument}: no such file or directory\n\n{__doc__}", file=sys.stderr)
            return 2
    tree = common.Tree(common.TOP)
    wanted = [os.path.relpath(os.path.realpath(path), common.TOP) for path in arguments] or ["."]
    passed = [report(name, lint, name, tree, wanted) for name in LINTERS]
    passed.append(report("exemptions", added_exemptions, tree))
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
