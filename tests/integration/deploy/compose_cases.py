# SPDX-License-Identifier: Apache-2.0
"""deploy/compose.yaml: compose_cases.py FOLDER BUILD"""

import json
import pathlib
import shutil
import sys

import yaml
from sandbox import HUB_ADDRESS, SOUK_UID, Container, Network, new_volume, until

COMPOSE = yaml.safe_load((pathlib.Path(__file__).parents[3] / "deploy/compose.yaml").read_text())
NODES = ["node1", "node2", "node3"]
network = Network(*sys.argv[1:])
volumes = network.folder / "volumes"


def start(name):
    service = COMPOSE["services"][name]
    mounts = []
    for volume, path, *mode in (mount.split(":") for mount in service["volumes"]):
        assert volume in COMPOSE["volumes"]
        if not (volumes / volume).exists():  # it gets the owner that its path has in the image
            new_volume(volumes / volume, SOUK_UID if path in ("/certs", "/var/lib/souk") else 0)
        mounts.append((volumes / volume, path, mode == ["ro"]))
    command = [word.replace("$$", "$") for word in service["entrypoint"] + service["command"]]
    uid = 0 if service.get("user") == "root" else SOUK_UID
    container = Container(network, name, command, mounts=mounts, uid=uid)
    network.publish(name, container.address)
    return container


def healthy(name):
    kind, *command = COMPOSE["services"][name]["healthcheck"]["test"]
    assert kind == "CMD"
    return nodes[name].succeeds(*command)


def up():
    assert start("certs").process.wait() == 0
    nodes.update({name: start(name) for name in NODES})
    until("healthy nodes", lambda: all(healthy(name) for name in NODES))


def down(*names):
    for name in names:
        nodes[name].process.terminate()
    assert [nodes[name].process.wait() for name in names] == [0] * len(names)


def souk(name, *words):
    tls = [
        "--tls-authority=/certs/authority.pem",
        "--tls-certificate=/certs/operator.pem",
        "--tls-key=/certs/operator.key",
    ]
    command = ["souk", f"--address={name}:7400", *tls, *words, "-o", "json"]
    mounts = [(volumes / "certs/export", "/certs", True)]
    (network.folder / "client.log").unlink(missing_ok=True)
    client = Container(network, "client", command, mounts=mounts, uid=0, address=HUB_ADDRESS)
    assert client.process.wait() == 0, client.log.read_text()
    return json.JSONDecoder().raw_decode(client.log.read_text())[0]


nodes = {}
up()
souk("node2", "location", "put", "berlin")
souk("node2", "sku", "put", "MUG", "--name", "Mug")
souk("node2", "stock", "set", "MUG", "berlin", "10")
print("ok - three containers become a healthy cluster")

for name in NODES:
    assert nodes[name].succeeds("test", "-e", "/certs/node.key")
    assert not nodes[name].succeeds(
        "grep", "-rqFx", (volumes / "certs/authority.key").read_text().split("\n")[2], "/certs"
    )
print("ok - no node can read the key of the CA")

down("node1", "node2")
until("node3 to be unhealthy", lambda: not healthy("node3"))
print("ok - a node without a quorum is unhealthy")

down("node3")
shutil.rmtree(volumes / "node1")
up()
assert souk("node1", "stock", "get", "MUG", "berlin")["available"] == 10
print("ok - new containers at new addresses find their cluster, although node1 lost its volume")
