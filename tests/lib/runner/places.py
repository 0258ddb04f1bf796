# SPDX-License-Identifier: Apache-2.0
"""Where things lie, and how long each group of tests may take on two cores."""
import os
import pathlib

TOP = pathlib.Path(__file__).resolve().parents[3]
TESTS = TOP / "tests"
BUILD = pathlib.Path(os.environ.get("SOUK_BUILD_ROOT") or TOP / "build").resolve()
LOGS = BUILD / "test-logs"

# Seconds on two cores for plain `tests/run`, together 15 minutes from an empty build folder
# and an empty ccache. A group over its budget is marked in the closing table; it does not
# fail, because a shared machine is not the fault of the code.
BUDGET_S = {
    "build": 400,
    "check": 105,
    "unit": 85,
    "unit-asan": 115,
    "sim": 50,
    "crash": 15,
    "golden": 5,
    "install": 5,
    "interop": 45,
    "demo": 25,
    "integration": 50,
}

JOBS = int(os.environ.get("SOUK_JOBS") or max(1, len(os.sched_getaffinity(0))))
# Some jobs wait more than they work, so there is one more of them than cores.
SIDE_BY_SIDE = JOBS + 1
# A test that takes longer than this hangs.
TIMEOUT_S = 300


def folder_of(preset):
    return BUILD / preset
