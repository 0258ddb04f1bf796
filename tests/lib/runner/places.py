# SPDX-License-Identifier: Apache-2.0
"""Where things lie, and how many tests run at once."""
import os
import pathlib

TOP = pathlib.Path(__file__).resolve().parents[3]
TESTS = TOP / "tests"
BUILD = pathlib.Path(os.environ.get("SOUK_BUILD_ROOT") or TOP / "build").resolve()
LOGS = BUILD / "test-logs"
RESULTS = BUILD / "test-results"
DURATIONS = TESTS / "durations.txt"

JOBS = int(os.environ.get("SOUK_JOBS") or max(1, len(os.sched_getaffinity(0))))
# A test that takes longer than this hangs.
TIMEOUT_S = 300


def folder_of(preset):
    return BUILD / preset
