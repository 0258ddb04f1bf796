# SPDX-License-Identifier: Apache-2.0
"""The programs of release 0.1, as a peer."""
import os
import pathlib
import subprocess

from . import Unavailable
from .context import Context


def programs(context: Context) -> pathlib.Path:
    """Their directory. They are built from the git history unless SOUK_RELEASED_BIN names them."""
    if not context.install and "SOUK_RELEASED_BIN" not in os.environ:
        raise Unavailable("it is not built with --no-install; set SOUK_RELEASED_BIN")
    done = subprocess.run([context.source / "tests/lib/released.sh", context.build],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Unavailable((done.stdout + done.stderr).strip()[-200:])
    return pathlib.Path(done.stdout.strip())
