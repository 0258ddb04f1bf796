# SPDX-License-Identifier: Apache-2.0
"""deploy/kubernetes, operated as docs/kubernetes.md says: kubernetes_cases.py FOLDER BUILD"""

import collections
import json
import pathlib
import shutil
import sys
import urllib.error

import sandbox
import yaml
from control_plane import ControlPlane
from kubelet import API, Kubelet
from sandbox import Container, Network, run

network = Network(*sys.argv[1:])
tree = shutil.copytree(
    pathlib.Path(__file__).parents[3] / "deploy/kubernetes", network.folder / "kubernetes"
)
overlay = tree / "overlays/six-nodes"
certs = network.folder / "certs"
api = ControlPlane(network.folder)
kubelet = Kubelet(api, network)


def until(what, seen):
    return sandbox.until(what, lambda: kubelet.step() or seen(), 300)


def create_secret(secret, name):
    files = {"ca.crt": "authority.pem", "tls.crt": f"{name}.pem", "tls.key": f"{name}.key"}
    files["ca.crl"] = "revoked.pem"
    sources = [f"--from-file={key}={certs / file}" for key, file in files.items()]
    api.kubectl("create", "secret", "generic", secret, *sources)


def souk(*words, service="souk"):
    """As a client of the Service, which resolves to one of its endpoints."""
    endpoint = until("a ready endpoint", lambda: kubelet.endpoints(service))[0]
    network.publish(f"{service}.souk.svc", endpoint["addresses"][0])
    tls = [
        "--tls-authority=/certs/authority.pem",
        "--tls-certificate=/certs/shop.pem",
        "--tls-key=/certs/shop.key",
    ]
    command = ["souk", f"--address={service}.souk.svc:7400", *tls, *words, "-o", "json"]
    (network.folder / "client.log").unlink(missing_ok=True)
    client = Container(
        network, "client", command, mounts=[(certs, "/certs", True)], uid=0, own_network=False
    )
    assert client.process.wait() == 0, client.log.read_text()
    return json.JSONDecoder().raw_decode(client.log.read_text())[0]


def members():
    return {node["name"]: node for node in souk("call", "GetPlacement")["nodes"]}


def node_pods():
    return {name: pod for name, pod in kubelet.pods.items() if not pod.is_job}


def await_pods(count):
    names = {f"souk-{number}" for number in range(count)}

    def settled():
        pods = node_pods()
        ready = {
            name
            for name, pod in pods.items()
            if pod.reported == ("Running", True) and not pod.stop_at
        }
        return set(pods) == ready == names and len(kubelet.endpoints("souk")) == count

    until(f"{count} ready pods", settled)


def apply(count=None, **changes):
    """Edits the overlay's manifest, applies the overlay, and returns how the Job ended."""
    manifest = yaml.safe_load((overlay / "cluster.yaml").read_text())
    if count is not None:
        manifest["spec"]["nodes"] = [{"name": f"souk-{number}"} for number in range(count)]
    manifest["spec"].update({"replicationFactor": 3, **changes})
    (overlay / "cluster.yaml").write_text(yaml.safe_dump(manifest))
    api.kubectl("delete", "job", "souk-apply", "--ignore-not-found")
    api.kubectl("apply", "-k", overlay)
    return await_job("souk-apply")


def await_job(name):
    def ended():
        job = api.call("GET", f"/apis/batch/v1/namespaces/souk/jobs/{name}")
        return {each["type"] for each in job["status"].get("conditions", [])} & {
            "Complete",
            "Failed",
        }

    return until(f"the Job {name} to end", ended).pop()


def check_stock():
    assert [
        souk("stock", "get", f"S{number}", "berlin")["available"] for number in range(6)
    ] == list(range(6))


def evict(name):
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
    try:
        return api.call("POST", f"{API}/pods/{name}/eviction", eviction) is not None
    except urllib.error.HTTPError as error:
        assert error.code == 429
        return False


for number in range(6):
    api.add_machine(f"machine{number}", "abc"[number % 3])
api.kubectl("create", "namespace", "souk")
api.kubectl(
    "label",
    "namespace",
    "souk",
    *(f"pod-security.kubernetes.io/{mode}=restricted" for mode in ("enforce", "warn")),
)
for each in sorted((tree / "overlays").iterdir()):
    api.kubectl(
        "apply", "-k", each, "--dry-run=server", "--validate=strict", "--warnings-as-errors"
    )
print("ok - the API server accepts every overlay under the restricted Pod Security Standard")

run(network.bin / "souk", "cert", "authority", certs)
run(network.bin / "souk", "cert", "node", certs, "peer")
run(
    network.bin / "souk",
    "cert",
    "node",
    certs,
    "server",
    "--host",
    "souk.souk.svc,souk-reader.souk.svc,*.souk-peers.souk.svc",
)
run(network.bin / "souk", "cert", "client", certs, "shop", "--role", "operator")
for secret, name in {
    "souk-peer-tls": "peer",
    "souk-server-tls": "server",
    "souk-client-tls": "shop",
}.items():
    create_secret(secret, name)
assert apply(3) == "Complete"
await_pods(3)
souk("location", "put", "berlin")
for number in range(6):
    souk("sku", "put", f"S{number}", "--name", "Mug")
    souk("stock", "set", f"S{number}", "berlin", str(number))
assert sorted(node["zone"] for node in members().values()) == ["a", "b", "c"]
print("ok - one apply makes a cluster of three pods in three zones")

first_pods = node_pods()
assert apply(6) == "Complete"
await_pods(6)
assert collections.Counter(node["zone"] for node in members().values()) == {"a": 2, "b": 2, "c": 2}
assert {(node["skuReplicas"], node["customerReplicas"]) for node in members().values()} == {(6, 2)}
assert all(kubelet.pods[name] is pod for name, pod in first_pods.items()), "scaling restarted a pod"
print("ok - scaling out to six spreads the replicas and restarts nothing")

assert apply(4, replicationFactor=9) == "Failed"
assert apply(nodes=[{"name": f"souk-{number}"} for number in (0, 1, 2, 5)]) == "Failed"
await_pods(6)
assert len(members()) == 6
print("ok - an invalid manifest fails the Job and changes nothing")

deleted = {}
kubelet.on_delete = lambda pod: deleted.update({pod.name: pod.probe("readinessProbe")})
assert apply(4) == "Complete"
await_pods(4)
assert {name: deleted[name] for name in deleted if name in ("souk-4", "souk-5")} == {
    "souk-4": 503,
    "souk-5": 503,
}
assert sorted(members()) == [f"souk-{number}" for number in range(4)]
check_stock()
print("ok - scaling in deletes pods only after their nodes have left")

assert apply(5) == "Complete"
await_pods(5)
assert "its old data is discarded" in kubelet.pods["souk-4"].container.log.read_text()
print("ok - a pod that returns with the volume of a removed node rejoins")

until("the disruption budget to allow an eviction", lambda: evict("souk-1"))
assert not evict("souk-2")
until("the evicted pod to go", lambda: kubelet.pods.get("souk-1") is not first_pods["souk-1"])
await_pods(5)
print("ok - one pod at a time may be evicted")

before = node_pods()
others_ready = []
kubelet.on_delete = lambda pod: others_ready.append(
    pod.is_job
    or all(other is pod or other.probe("readinessProbe") == 200 for other in node_pods().values())
)
with (tree / "base/soukd.yaml").open("a") as settings:
    settings.write("slow_call_ms: 500\n")
assert apply(5) == "Complete"
until("the rolling update", lambda: not set(node_pods().values()) & set(before.values()))
await_pods(5)
assert len(others_ready) >= 5 and all(others_ready)
print("ok - new settings restart the pods one at a time")

before = node_pods()
api.kubectl("delete", "pods", "--selector=app.kubernetes.io/component=node", "--wait=false")
until("souk-0 to stop", lambda: before["souk-0"].container.process.poll() is not None)
shutil.rmtree(kubelet.claims / "data-souk-0")
await_pods(5)
assert not set(node_pods().values()) & set(before.values())
assert apply(5) == "Complete"
check_stock()
assert (
    sum(log.read_text().count("created a cluster") for log in network.folder.glob("souk-?.log"))
    == 1
)
print("ok - every pod moves at once and souk-0 loses its volume: the same cluster returns")

backups = sandbox.new_volume(kubelet.claims / "souk-backups")
for day in range(10, 30):
    (sandbox.new_volume(backups / f"200001{day}T000000Z") / "backup.souk").touch()
api.kubectl("create", "job", "backup-now", "--from=cronjob/souk-backup")
assert await_job("backup-now") == "Complete"
assert len(list(backups.glob("2*/backup.souk"))) == 14
souk("stock", "set", "S1", "berlin", "77")
api.kubectl("delete", "statefulset/souk", "job/souk-apply", "--cascade=foreground", "--wait=false")
until("the nodes to go", lambda: not node_pods())
assert (
    api.kubectl("delete", "pvc", "--selector=app.kubernetes.io/component=node").count("deleted")
    == 6
)
for claim in kubelet.claims.glob("data-*"):
    shutil.rmtree(claim)
api.kubectl("apply", "-k", tree / "overlays/restore")
assert await_job("souk-restore") == "Complete"
api.kubectl("delete", "job", "souk-restore")
assert apply(3) == "Complete"
await_pods(3)
check_stock()
print("ok - the nightly backup is restored into a new cluster")

overlay = tree / "overlays/readers"
voters = [{"name": f"souk-{number}"} for number in range(3)]
assert apply() == "Complete"
until("three ready readers", lambda: len(kubelet.endpoints("souk-reader")) == 3)
assert len(kubelet.endpoints("souk")) == 3
assert [node["skuReplicas"] for node in members().values() if node["role"] == "reader"] == [12] * 3
assert souk("stock", "get", "S5", "berlin", service="souk-reader")["available"] == 5
assert apply(nodes=[*voters, {"name": "souk-reader-0"}]) == "Failed"
assert apply(3) == "Complete"
await_pods(3)
print("ok - readers come and go with the manifest, behind their own Service")
