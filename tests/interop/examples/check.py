# SPDX-License-Identifier: Apache-2.0
"""Runs one example as client/examples/README.md says: check.py BUILD Go|Node|Python"""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time

import grpc

TOP = pathlib.Path(__file__).resolve().parents[3]
DOCUMENTED_ARGUMENTS = "127.0.0.1:7400 MUG-RED 2"
START_SECONDS = 30


class LossyProxy(grpc.GenericRpcHandler):
    """Forwards Souk's unary calls, but fails the first attempt of each after it was applied."""

    def __init__(self, target):
        self.channel = grpc.insecure_channel(target)
        self.lost = set()

    def service(self, details):
        def forward(request, context):
            response = self.channel.unary_unary(details.method)(request, timeout=10)
            if request not in self.lost:
                self.lost.add(request)
                context.abort(grpc.StatusCode.UNAVAILABLE, "the response was lost")
            return response

        ours = details.method.startswith("/souk.")
        return grpc.unary_unary_rpc_method_handler(forward) if ours else None


@contextlib.contextmanager
def node(build, directory):
    process = subprocess.Popen([build / "bin/soukd", "--dir", directory, "--port", "0",
                                "--log-level", "warn"])
    try:
        ports, deadline = directory / "ports.json", time.monotonic() + START_SECONDS
        while not ports.exists():
            assert process.poll() is None and time.monotonic() < deadline, "soukd did not start"
            time.sleep(0.02)
        yield f"127.0.0.1:{json.loads(ports.read_text())['client']}"
    finally:
        process.terminate()
        process.wait()


def prepare(language, work):
    """Runs the README's block in a copy; returns a function that runs its last command."""
    ignored = shutil.ignore_patterns("bin", "node_modules", "souk")
    shutil.copytree(TOP / "client/examples", work / "client/examples", ignore=ignored)
    shutil.copytree(TOP / "proto/souk", work / "proto/souk")
    readme = (TOP / "client/examples/README.md").read_text()
    block = re.search(rf"## {language}\n.*?```sh\n(.*?)```", readme, re.DOTALL).group(1)
    *setup, last = block.splitlines()
    assert last.endswith(DOCUMENTED_ARGUMENTS), last
    subprocess.run(["bash", "-ec", "\n".join(setup)], cwd=work, check=True)

    def run(addresses, quantity):
        command = [*last.removesuffix(DOCUMENTED_ARGUMENTS).split(), addresses, "MUG-RED", quantity]
        done = subprocess.run(command, cwd=work / setup[0].removeprefix("cd "), text=True,
                              capture_output=True, timeout=60, check=False)
        return done.returncode, done.stdout + done.stderr

    return run


def check(run, souk, address):
    def committed():
        level = souk("GetStockLevel", sku_id="MUG-RED", location_id="main")["level"]
        assert level["held"] == "0", level
        return int(level["committed"])

    souk("UpsertLocation", location={"location_id": "main", "name": "Main"})
    souk("UpsertSku", sku={"sku_id": "MUG-RED", "name": "Red mug"})
    souk("SetStock", sku_id="MUG-RED", location_id="main", on_hand=7)

    code, output = run(address, "2")
    assert code == 0 and "committed hold " in output and committed() == 2, output
    print("ok - a checkout commits its units")

    proxy = LossyProxy(address)
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), handlers=[proxy])
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    with socket.socket() as down:  # bound but not listening, so it refuses connections
        down.bind(("127.0.0.1", 0))
        code, output = run(f"127.0.0.1:{down.getsockname()[1]},127.0.0.1:{port}", "2")
    server.stop(0)
    assert code == 0 and len(proxy.lost) == 2 and committed() == 4, output
    print("ok - a node that is down is skipped and a retried write applies once")

    code, output = run(address, "9")
    line = "INSUFFICIENT_STOCK: lines[0]: requested 9, available 3 of SKU 'MUG-RED'\n"
    assert code == 1 and line in output, output
    print("ok - a shortage is reported with its reason, line and SKU")


def main(build, language):
    with tempfile.TemporaryDirectory(prefix="souk-example-") as name:
        run = prepare(language, pathlib.Path(name))
        with node(build, pathlib.Path(name, "data")) as address:
            def souk(method, **request):
                return json.loads(subprocess.check_output(
                    [build / "bin/souk", "--address", address, "call", "--defaults", method,
                     json.dumps(request)]))

            check(run, souk, address)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).resolve(), sys.argv[2])
