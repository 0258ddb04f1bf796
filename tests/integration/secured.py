# SPDX-License-Identifier: Apache-2.0
"""A node with mutual TLS, and plain gRPC clients with certificates for it."""

import contextlib
import importlib
import json
import os
import pathlib
import subprocess
import time

import grpc
import nodes

TOP = pathlib.Path(__file__).parents[2]
BIN, FOLDER = pathlib.Path(os.environ["SOUK_BIN"]), pathlib.Path(os.environ["SOUK_FOLDER"])
CERTS, AUDIT = FOLDER / "certs", FOLDER / "audit.jsonl"
for file in (TOP / "proto/souk/v1").glob("*.proto"):
    module = importlib.import_module(f"souk.v1.{file.stem}_pb2")
    for service in module.DESCRIPTOR.services_by_name.values():
        nodes.METHODS.update({method.name: (module, method) for method in service.methods})


def run(program, *words):
    command = [BIN / program, *map(str, words)]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def cert(*words):
    done = run("souk", "cert", *words, "-o", "json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def until(what, seen):
    end = time.monotonic() + 40
    while not seen():
        assert time.monotonic() < end, f"waited in vain for {what}"
        time.sleep(0.05)


def make_authority():
    cert("authority", CERTS)
    cert("node", CERTS, "node", "--host", "127.0.0.1")


def audit():
    return [json.loads(line) for line in AUDIT.read_text().splitlines()]


@contextlib.contextmanager
def node(*flags):
    """Yields its address."""
    ports = FOLDER / "node/ports.json"
    command = [
        BIN / "soukd",
        f"--dir={ports.parent}",
        "--port=0",
        "--log-segment-bytes=1048576",
        f"--tls-certificate={CERTS}/node.pem",
        f"--tls-key={CERTS}/node.key",
        f"--tls-client-authority={CERTS}/authority.pem",
        f"--audit-log={AUDIT}",
        *flags,
    ]
    with (FOLDER / "node.log").open("w") as log, subprocess.Popen(command, stderr=log) as process:
        try:
            until("the node", lambda: process.poll() is not None or ports.exists())
            yield f"127.0.0.1:{json.loads(ports.read_text())['client']}"
        finally:
            process.terminate()
    assert process.returncode == 0


def client(address, name, options=()):
    files = (CERTS / each for each in ("authority.pem", f"{name}.key", f"{name}.pem"))
    credentials = grpc.ssl_channel_credentials(*(each.read_bytes() for each in files))
    caller = nodes.Node(address, 0)
    caller.channel = grpc.secure_channel(address, credentials, options)
    return caller


def failure(call, *arguments, **fields):
    """The status code's name, or None."""
    try:
        call(*arguments, **fields)
    except grpc.RpcError as error:
        return error.code().name
    return None
