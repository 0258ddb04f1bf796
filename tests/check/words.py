#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses words that promise later work, and paths of one person's machine."""
import re

import common

# Spelled in two parts, so that this file passes itself.
UNFINISHED = ["TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK", "T" + "BD", "W" + "IP"]
LATER = ["st" + "ub(?:bed)? (?:out|for now)", "place" + "holder", "not (?:yet )?imple" + "mented yet",
         "for no" + "w,? (?:we|this|just)", "coming so" + "on"]
MACHINE = [r"/ho" + r"me/\w+", r"/ro" + r"ot/\w+", r"/wo" + r"rk/\w+", r"/Us" + r"ers/\w+",
           r"/tmp/" + r"w/\w*"]
PATTERN = re.compile(r"\b(?:" + "|".join(UNFINISHED) + r")\b|(?i:" + "|".join(LATER) + r")|(?:" +
                     "|".join(MACHINE) + ")")
# Alone in quotes, one of these words is the ISO 4217 code for "no currency".
CURRENCY = re.compile(r"([\"`])X{3}\1")
BINARY = (".bin", ".xz", ".gz", ".png")
LEFT_OUT = ("LICENSE", "tests/fuzz/corpus/", "tests/golden/")


def violations(tree):
    found = []
    for path in tree.files():
        if path.endswith(BINARY) or path.startswith(LEFT_OUT):
            continue
        for number, line in enumerate(tree.read(path).splitlines(), 1):
            match = PATTERN.search(CURRENCY.sub("", line))
            if match:
                found.append(f"{path}:{number}: '{match.group(0)}'")
    return found


PLANTED = {
    "unfinished": ({"a.c": "/* TO" + "DO: later */\n"}, "a.c:1"),
    "marked": ({"a.c": "/* XX" + "X: later */\n"}, "a.c:1"),
    "later": ({"README.md": "\nThis is a place" + "holder.\n"}, "README.md:2"),
    "machine": ({"run.sh": "cd /ho" + "me/somebody/souk\n"}, "run.sh:1"),
}
CLEAN = {"a.c": "/* A stub generated for each service; hackles, mastodons. */\n",
         "c.c": 'const char *none = "XX' + 'X";\n',
         "b.md": "Data lies in /var/lib/souk.\n"}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
