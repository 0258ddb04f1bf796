# SPDX-License-Identifier: Apache-2.0
"""Measures a program that runs to its end."""
import os
import subprocess
import time

from . import Sample, Unavailable


def measured(command: list[object], count: int) -> Sample:
    """Items per second, CPU per item, and the program's peak memory."""
    started = time.monotonic()
    with subprocess.Popen([str(part) for part in command], stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    took = time.monotonic() - started
    if status != 0:
        raise Unavailable(f"{command[0]} failed with status {status}")
    return Sample(count / took, (usage.ru_utime + usage.ru_stime) * 1e6 / count,
                  extra={"seconds": took, "peak_mib": usage.ru_maxrss / 1024})
