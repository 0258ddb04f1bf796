# SPDX-License-Identifier: Apache-2.0
"""What a configured build says about its test programs before they are compiled."""
import collections
import functools
import json
import pathlib
import re


def declared(build, directory):
    """The programs that CMake puts into bin/<directory>: tests or fuzz."""
    ninja = build / "build.ninja"
    text = ninja.read_text() if ninja.exists() else ""
    return sorted(re.findall(rf"^build bin/{directory}/((?:test|fuzz)_\w+):", text, re.MULTILINE))


@functools.cache
def source_texts(build):
    texts = collections.defaultdict(str)
    for entry in json.loads((build / "compile_commands.json").read_text()):
        program = re.search(r"CMakeFiles/(test_\w+)\.dir/", entry["command"])
        source = pathlib.Path(entry["file"])
        if program and source.exists():
            texts[program.group(1)] += source.read_text(errors="replace")
    return texts


def may_have_test(build, program, name):
    """Whether the program is worth building to look for a test called `name`. Macros make
    some tests, so only the program itself can list them exactly."""
    return all(part in source_texts(build)[program] for part in name.split("::"))
