# SPDX-License-Identifier: Apache-2.0
"""How long a write of the Python package takes to fail when its node is frozen."""
import importlib
import os
import signal
import subprocess
import sys
import time

from lib import Case, Sample, Unavailable
from lib.context import Context

TITLE = "a call with a 2 s deadline to a frozen node, from the Python package"
DEADLINE_S = 2


def start(context: Context) -> list[Case]:
    package = context.folder / "package"
    sys.path[:0] = [str(package), str(context.source / "client/sdk")]
    stage = importlib.import_module("generate.stage")
    if missing := stage.missing_programs("python"):
        raise Unavailable(f"{', '.join(missing)} is not installed")
    stage.stage(importlib.import_module("generate.api").read(), "python", package)
    # The package depends on google.rpc, which pip would otherwise install.
    protos = context.source / "proto"
    subprocess.run(["protoc", "-I", protos, f"--python_out={package}", *protos.glob("google/rpc/*.proto")],
                   check=True)
    importlib.import_module("google").__path__.append(str(package / "google"))
    importlib.invalidate_caches()
    souk = importlib.import_module("souk")
    process, port = context.node(context.folder / "node")
    request = souk.v1.UpsertSkuRequest(sku={"sku_id": "MUG"})

    def time_out(_seconds: float) -> Sample:
        with souk.Client(f"127.0.0.1:{port}") as client:
            client.upsert_sku(request)
            process.send_signal(signal.SIGSTOP)
            os.waitpid(process.pid, os.WUNTRACED)
            started = time.monotonic()
            try:
                client.upsert_sku(request, timeout=DEADLINE_S)
            except souk.SoukError:
                return Sample(time.monotonic() - started)
            finally:
                process.send_signal(signal.SIGCONT)
        raise Unavailable("the frozen node responded")

    return [Case(name="frozen node", unit="s", ours=time_out, bar="ours <= 8")]
