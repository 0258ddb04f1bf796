# SPDX-License-Identifier: Apache-2.0
"""Finds the check that failed in a log, whose tail is often only what the nodes printed last."""
import re

LINES_PER_KIND = 4
KINDS = [re.compile(pattern, re.MULTILINE) for pattern in (
    r"^(SUMMARY: (?:\w+Sanitizer|libFuzzer).*|.*: runtime error: .*)",
    r'^(.*msg="assertion failed".*)',
    # The innermost frame of a Python traceback, its source line and the exception.
    r'^  (File ".*\n(?:    .*\n)*\w.*)',
    r"^(violation: .*(?:\n  replay: .*)?)",
    r"^(FAIL(?:ED)?\b.*)",
)]


def lines_in(text):
    found = []
    for kind in KINDS:
        lines = (line.strip() for match in kind.findall(text) for line in match.splitlines() if line.strip(" ^~"))
        found += list(dict.fromkeys(lines))[-LINES_PER_KIND:]
    return found
