#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses generated files of the npm package that lag behind the API. `--write` renews them."""
import sys

import common
import lint

sys.path.append(str(common.TOP / "client/sdk"))
from generate import api, typescript


def stale(described):
    return [f"{path.relative_to(common.TOP)} is stale; run tests/check/npm.py --write"
            for path, text in typescript.committed(described).items() if path.read_text() != text]


def self_test(described):
    described.methods.pop()
    return [] if stale(described) else ["a changed RPC was not noticed"]


if __name__ == "__main__":
    described = api.read()
    if "--write" in sys.argv[1:]:
        for path, text in typescript.committed(described).items():
            path.write_text(text)
    sys.exit(not lint.report("npm", self_test if "--self-test" in sys.argv[1:] else stale, described))
