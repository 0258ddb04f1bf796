# SPDX-License-Identifier: Apache-2.0
"""deploy/kubernetes, on a cluster that the overlays of release 0.2 installed:
kustomize_cases.py FOLDER BUILD RELEASED [STAGE...]"""

import sys
import time

import yaml
from operator_site import TOP, Site, run_stages, until
from sandbox import HUB_ADDRESS, Container

site = Site(*sys.argv[1:4])
manual, shell = site.manual, site.shell
overlays = site.work / "deploy/kubernetes/overlays"


def edit(name, change):
    path = overlays / "three-nodes" / name
    document = yaml.safe_load(path.read_text())
    change(document)
    path.write_text(yaml.safe_dump(document))


def list_nodes(voters, *others, factor=3):
    nodes = [*({"name": f"souk-{number}"} for number in range(voters)), *others]
    edit("cluster.yaml", lambda it: it["spec"].update(nodes=nodes, replicationFactor=factor))


def set_components(*names):
    paths = [f"../../components/{name}" for name in names]
    edit("kustomization.yaml", lambda it: it.update(components=paths))


def set_tag(tag):
    edit("kustomization.yaml", lambda it: it["images"][0].update(newTag=tag))


def apply(wait=True):
    commands = manual("apply -k")
    shell(commands if wait else commands.splitlines()[0])


def install():
    site.create_namespace()
    for each in sorted(overlays.iterdir()):
        site.kubectl(
            "apply", "-k", each, "--dry-run=server", "--validate=strict", "--warnings-as-errors"
        )
    print("ok - the API server accepts every overlay under the restricted Pod Security Standard")

    shell(manual("souk cert authority"))
    site.kubectl("delete", "secret", "souk-backup")
    shell(
        f"mkdir old; git -C {TOP} archive 7e9ca7f0 deploy/kubernetes | tar -x -C old; cd old/deploy\n"
        "sed -i 's/newTag: dev/newTag: \"0.2\"/' kubernetes/overlays/three-nodes/kustomization.yaml\n"
        "kubectl apply -k kubernetes/overlays/three-nodes"
    )
    site.await_job("souk-apply")
    site.await_pods(3)
    site.start_load()

    faster = "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: souk}, spec: {minReadySeconds: 1}}"
    edit("kustomization.yaml", lambda it: it.update(patches=[{"patch": faster}]))
    set_components("client-tls", "backup")
    stops = site.watch_stops()
    apply()
    assert [pod.tag for pod in site.nodes().values()] == ["dev"] * 3
    assert stops == [(f"souk-{number}", []) for number in (2, 1, 0)], stops
    before = dict(site.kubelet.pods)
    apply()
    time.sleep(6)
    assert site.kubelet.pods == before
    assert sum(shard["table"] == "sku" for shard in site.souk("status")["shards"]) == 12
    site.check_writes()
    print("ok - the overlay upgrades what 0.2 installed, and applying it again changes nothing")


def rollback():
    stops = site.watch_stops()
    set_tag("broken")
    apply(wait=False)
    site.await_controller("broken", "not ready: souk-2")
    until("the node to fail", lambda: "souk-2" in site.nodes() and site.nodes()["souk-2"].crashes)
    assert [pod.tag for pod in site.recreate("souk-1")] == ["dev"]
    until("a majority", lambda: all(site.nodes()[f"souk-{number}"].ready for number in (0, 1)))
    assert stops.pop() == ("souk-1", ["souk-2"])
    set_tag("0.2")
    apply()
    assert [pod.tag for pod in site.nodes().values()] == ["0.2"] * 3
    assert len(stops) == 4 and not any(down for _, down in stops), stops
    set_tag("dev")
    apply()
    site.check_writes()
    print("ok - a broken image reaches no recreated pod, and is rolled back as far as 0.2")


def revocation():
    call = (
        "souk location list --tls-authority certs/authority.pem --tls-certificate certs/shop.pem"
        " --tls-key certs/shop.key"
    )

    def accepted():
        mounts = [(site.work / "certs", "/certs", True)]
        command = [*call.split(), "--address=souk.souk.svc:7400"]
        client = Container(site.network, "shop", command, mounts=mounts, uid=0, address=HUB_ADDRESS)
        return client.process.wait() == 0

    shell("souk cert client certs shop --role storefront")
    assert accepted()
    shell(manual("souk cert revoke"))
    for pod in site.nodes().values():
        pod.mount()
    until("the certificate to be refused", lambda: not accepted())
    assert "UNAUTHENTICATED" in (site.folder / "shop.log").read_text()
    print("ok - a new revocation list needs no restart")


def scale():
    list_nodes(4, factor=9)
    apply(wait=False)
    site.await_controller("dev", "replicationFactor")
    list_nodes(3, {"name": "souk-5"})
    apply(wait=False)
    site.await_controller("dev", "without gaps")
    assert len(site.members()) == len(site.nodes()) == 3
    print("ok - an invalid manifest changes nothing")

    for count in (4, 3, 4):
        list_nodes(count)
        apply()
        site.await_pods(count)
    assert "its old data is discarded" in site.nodes()["souk-3"].container.log.read_text()
    print("ok - a pod that returns with the volume of a removed node rejoins")

    site.lose_volumes("souk-0")
    site.kubectl("delete", "pods", "--selector=app.kubernetes.io/component=node")
    site.await_pods(4)
    site.check_writes()
    logs = site.folder.glob("souk-?.log")
    assert sum(log.read_text().count("created a cluster") for log in logs) == 1
    print("ok - every pod moves at once and souk-0 loses its volume: the same cluster returns")


def restore():
    site.souk("cluster", "finalize")
    written = site.acknowledged()
    shell(manual("backup-now"))
    site.load.process.kill()
    site.souk("sku", "put", "LATER", "--name", "Mug")
    claims = site.claims()
    print("ok - the backup works when it is listed after client-tls")

    list_nodes(3, {"name": "souk-reader-0", "role": "reader"})
    set_components("readers", "client-tls", "backup", "new-volumes", "restore")
    edit(
        "kustomization.yaml",
        lambda it: it["configMapGenerator"][0].update(literals=["restore=latest"]),
    )
    shell(manual("name=souk --cascade=foreground"))
    apply()
    site.await_pods(3, 1)
    site.check_writes(written, service="souk-reader")
    assert "LATER" not in {sku["sku_id"] for sku in site.souk("sku", "list")["skus"]}
    assert claims.items() < site.claims().items()
    print("ok - the components restore from the claim onto new volumes, and add a reader")

    site.kubectl("delete", "deployment,statefulset", "--all", "--cascade=foreground")
    (site.kubelet.claims / "data-souk-0").rename(site.kubelet.claims / "old")
    site.kubectl("apply", "-k", overlays / "restore")
    site.await_job("souk-restore")
    assert (site.kubelet.claims / "data-souk-0/identity").exists()
    print("ok - the overlay restore still fills one empty volume")


install()
run_stages([rollback, revocation, scale, restore], sys.argv[4:])
