# SPDX-License-Identifier: Apache-2.0
"""Runs `souk` against the nodes of a script that exports SOUK and SOUK_FOLDER."""
import json
import os
import pathlib
import subprocess
import sys

from nodes import given

NODES = given()
ADDRESSES = dict(zip(NODES, sys.argv[1::2]))
FOLDER = pathlib.Path(os.environ["SOUK_FOLDER"])


def souk_text(node, *words, code=0):
    done = subprocess.run([os.environ["SOUK"], "--address", ADDRESSES[node], "-o", "json", *map(str, words)],
                          capture_output=True, text=True, check=False)
    assert done.returncode == code, done.stderr
    return done.stdout


def souk(node, *words, code=0):
    return json.loads(souk_text(node, *words, code=code))
