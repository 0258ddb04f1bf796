#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses a change to a released struct of libsouk. `--release` records today's structs.

Members are compared as text, in order. Only a union may gain members, and its size is asserted
in the library.
"""
import re
import sys

import common

HEADERS = "client/include/souk/"
RELEASED = "tests/golden/libsouk_structs.txt"
COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
STRUCT = re.compile(r"^struct (souk_\w+) \{(.*?)^\};", re.DOTALL | re.MULTILINE)
UNION = re.compile(r"union \{.*?\}", re.DOTALL)


def structs(tree):
    found = {}
    for path in tree.sources(".h"):
        if path.startswith(HEADERS):
            for name, body in STRUCT.findall(COMMENT.sub("", tree.read(path))):
                found[name] = " ".join(UNION.sub("union", body).split()).replace("* ", "*")
    return found


def violations(tree):
    today = structs(tree)
    released = (line.split(": ", 1) for line in tree.read(RELEASED).splitlines())
    return [f"struct {name} was released as {{{members}}}; add a new struct or function instead"
            for name, members in released if today.get(name) != members]


def planted(members):
    return {RELEASED: "souk_a: int x; bool y;\n",
            f"{HEADERS}a.h": f"struct souk_a {{\n{members}\n}};\nstruct souk_b {{\nint z;\n}};\n"}


PLANTED = {
    "appended": (planted("int x; bool y; bool z;"), "souk_a"),
    "reordered": (planted("bool y; int x;"), "souk_a"),
    "widened": (planted("long x; bool y;"), "souk_a"),
}

if __name__ == "__main__":
    if "--release" in sys.argv[1:]:
        lines = [f"{name}: {members}\n" for name, members in structs(common.Tree(common.TOP)).items()]
        (common.TOP / RELEASED).write_text("".join(sorted(lines)), encoding="utf-8")
    common.main(violations, PLANTED, planted("int x; /* why */\n  bool y;"))
