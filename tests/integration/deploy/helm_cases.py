# SPDX-License-Identifier: Apache-2.0
"""The chart, by the commands of docs/kubernetes.md: helm_cases.py FOLDER BUILD RELEASED [STAGE...]"""

import collections
import datetime
import json
import sys
import time
import urllib.error

from kubelet import API
from operator_site import Site, run_stages, until

site = Site(*sys.argv[1:4])
stages = sys.argv[4:]
manual, shell = site.manual, site.shell
UPGRADE = "helm upgrade souk deploy/helm/souk -n souk --reset-then-reuse-values"
WAIT = "kubectl -n souk rollout status deployment/souk-controller"


def voters():
    return sum("reader" not in name for name in site.nodes())


def revision():
    shell("helm history souk -n souk -o json > history.json")
    return str(json.loads((site.work / "history.json").read_text())[-1]["revision"])


def watch_readiness_at_deletion():
    """A node that has left the cluster responds with 503."""
    deleted = {}
    site.kubelet.on_delete = lambda pod: (
        pod.is_node and deleted.update({pod.name: pod.probe("readinessProbe")})
    )
    return deleted


def install():
    tag = "0.2" if not stages or "upgrade" in stages else "0.5"
    site.create_namespace()
    values = f"image.tag={tag},minReadySeconds=1,settings.sku_shards=12"  # the count of earlier charts
    shell(manual("helm install", {"image.tag=0.5": values}))
    site.await_pods(3)
    assert sorted(node["zone"] for node in site.members().values()) == ["a", "b", "c"]
    assert "ca.crl" not in site.secret("souk-server-tls")
    site.start_load()
    print(f"ok - one command installs {tag} in three zones, with certificates and without ca.crl")


def scale():
    before, certificate = site.nodes(), site.secret("souk-server-tls")
    shell(manual("voters=6"))
    members = site.members().values()
    assert collections.Counter(node["zone"] for node in members) == {"a": 2, "b": 2, "c": 2}
    assert {(node["skuReplicas"], node["customerReplicas"]) for node in members} == {(6, 2)}
    site.await_pods(6)
    assert before.items() <= site.nodes().items(), "scaling restarted a pod"
    assert site.secret("souk-server-tls") == certificate
    print("ok - scaling from 3 to 6 spreads the replicas, and keeps the pods and certificates")

    deleted = watch_readiness_at_deletion()
    shell(manual("voters=6", {"=6": "=4"}))
    site.await_pods(4)
    assert deleted == {"souk-4": 503, "souk-5": 503}, deleted
    assert sorted(site.members()) == [f"souk-{number}" for number in range(4)]
    site.check_writes()
    print("ok - scaling from 6 to 4 deletes pods only after their nodes have left")

    before = dict(site.kubelet.pods)
    shell(f"{UPGRADE} && {WAIT}")
    assert before.items() <= site.kubelet.pods.items()
    print("ok - a repeated upgrade restarts nothing")


def upgrade():
    count, stops = voters(), site.watch_stops()
    site.kubelet.down.add("souk-0")
    until("souk-0 to be unready", lambda: not site.nodes()["souk-0"].ready)
    until("another endpoint", lambda: len(site.kubelet.endpoints()["souk"]) == count - 1)
    verdict = site.souk("cluster", "can-stop", "souk-1", code=3)
    assert verdict["obstacles"] and not verdict["can_stop"]
    assert site.souk("cluster", "can-stop", "souk-0", "--wait=1m")["can_stop"]
    upgrading = site.start(manual("--set image.tag=0.5\n", {"=0.5": "=0.5,settings.sku_shards=1"}))
    site.await_controller("0.5", "not ready: souk-0")
    time.sleep(15)
    assert upgrading.poll() is None and not stops
    assert {pod.tag for pod in site.nodes().values()} == {"0.2"}
    site.check_writes()
    print("ok - an upgrade from 0.2 waits while one node is down")

    site.kubelet.down.clear()
    assert upgrading.wait(600) == 0
    assert [pod.tag for pod in site.nodes().values()] == ["0.5"] * count
    assert len(stops) == count and not any(down for _, down in stops), stops
    assert site.souk("status")["feature_level"] == 2
    shell(manual("featureLevel=5"))
    assert site.souk("status")["feature_level"] == 5
    assert sum(shard["table"] == "sku" for shard in site.souk("status")["shards"]) == 12
    site.check_writes()
    print("ok - it then restarts one pod at a time, and finalizes only when told to")


def settings(pod):
    return (pod.volumes["settings"] / "soukd.yaml").read_text()


def bad_image():
    count, good, working = voters(), revision(), settings(site.nodes()["souk-0"])
    last = f"souk-{count - 1}"

    def return_as_they_were(*names):
        pods = site.recreate(*names)
        assert [pod.tag for pod in pods] == ["0.5"] * len(names)
        until(f"{names} to be ready", lambda: all(pod.ready for pod in pods))
        assert {settings(pod) for pod in pods} == {working}
        written = len(site.acknowledged())
        until("further writes", lambda: len(site.acknowledged()) > written + 2)
        assert not any(pod.stop_at for pod in pods)

    def halted():
        pod = site.nodes().get(last)
        return pod and pod.tag == "broken" and pod.crashes > 3

    stops = site.watch_stops()
    shell(f"{UPGRADE} --set settings.slow_call_ms=never")
    until("the controller to fail", lambda: site.controller() and site.controller().crashes)
    site.refused(f"{UPGRADE} --set image.tag=absent --timeout 10s", "pre-upgrade")
    assert not stops
    return_as_they_were("souk-1")
    print("ok - bad settings and a missing image stop no node, and reach no pod that is recreated")

    stops = site.watch_stops()
    shell(f"{UPGRADE} --set settings.slow_call_ms=777,image.tag=broken")
    until("the node to fail repeatedly", halted)
    site.await_controller("broken", f"not ready: {last}")
    assert stops == [(last, [])], stops
    shell(UPGRADE)
    return_as_they_were("souk-1")
    return_as_they_were(*(f"souk-{number}" for number in range(count - 1)))
    assert halted()
    site.check_writes()
    print("ok - a broken image stops one node, and other pods return with the old image and settings")

    stops = site.watch_stops()
    shell(manual("helm rollback", {"REVISION": good}))
    site.await_pods(count)
    assert stops == [(last, [])], stops
    print("ok - a rollback replaces only the broken pod")


def at_once():
    count = voters()
    shell(f"{UPGRADE} --set settings.slow_call_ms=888,minReadySeconds=3600")
    site.await_controller("0.5", "less than minReadySeconds")
    stops = site.watch_stops()
    before = site.nodes()
    shell(manual("working-revision=latest"))
    until("new pods", lambda: len(stops) == count and not before.items() & site.nodes().items())
    site.await_pods(count)
    assert all("slow_call_ms: 888" in settings(pod) for pod in site.nodes().values())
    shell(f"{UPGRADE} --set minReadySeconds=1 && {WAIT}")
    assert len(stops) == count, stops
    print("ok - an operator can give every pod the new settings at once")


def eviction():
    def evict(name):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            return site.api.call("POST", f"{API}/pods/{name}/eviction", body) is not None
        except urllib.error.HTTPError as error:
            assert error.code == 429
            return False

    before = site.nodes()
    until("the disruption budget to allow an eviction", lambda: evict("souk-1"))
    assert not evict("souk-2")
    until("the evicted pod to go", lambda: site.nodes().get("souk-1") is not before["souk-1"])
    site.await_pods(len(before))
    site.kubectl("scale", "statefulset/souk", f"--replicas={voters() - 1}")
    site.await_controller("0.5", f"scaling the StatefulSet souk to {len(before)} pods")
    site.await_pods(len(before))
    print("ok - one pod at a time may be evicted, and the controller undoes kubectl scale")


def readers():
    count = voters()
    shell(manual("voters=6", {"voters=6": "readers=2"}))
    site.await_pods(count, 2)
    members = site.members().values()
    assert [node["skuReplicas"] for node in members if node["role"] == "reader"] == [12, 12]
    site.check_writes(service="souk-reader")
    deleted = watch_readiness_at_deletion()
    shell(manual("voters=6", {"voters=6": "readers=0,shards.sku=13"}))
    site.await_pods(count)
    assert deleted == {"souk-reader-0": 503, "souk-reader-1": 503}, deleted
    assert len(site.members()) == count
    assert sum(shard["table"] == "sku" for shard in site.souk("status")["shards"]) == 13
    shell(manual("voters=6", {"voters=6": "readers=2"}))
    site.await_pods(count, 2)
    print("ok - readers go from 0 to 2, and drain on the way back; one value splits a shard")


def volumes():
    before, earlier = site.nodes(), revision()
    stops = site.watch_stops()

    def sizes():
        sets = site.api.call("GET", "/apis/apps/v1/namespaces/souk/statefulsets")["items"]
        assert not stops and site.nodes() == before, stops
        assert sum(each["spec"]["replicas"] for each in sets) == len(before)
        return {each["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] for each in sets}

    shell(manual("storage.size=100Gi"))
    assert sizes() == {"100Gi"}
    shell(f"{UPGRADE} --set minReadySeconds=2 && {WAIT}")
    assert sizes() == {"100Gi"}
    site.kubectl("delete", "statefulset", "--all", "--cascade=orphan")
    shell(manual("helm rollback", {"REVISION": earlier}))
    assert sizes() == {"50Gi"}
    site.check_writes()
    print("ok - growing the volumes, a later upgrade and a rollback stop no pod")


def restore_alone(name, generation=1):
    """The commands for a location that has no archive."""
    changes = {"NAME": name, "generation=1": f"generation={generation}", ",restore.until=now": ""}
    return manual("restore.generation=1", changes)


def restore():
    count, reader_count = voters(), len(site.nodes()) - voters()
    site.start_object_store()
    written = site.acknowledged()
    shell(manual("backup-now"))
    until("writes after the backup", lambda: len(site.acknowledged()) > len(written) + 5)
    site.load.process.kill()
    (log,) = site.folder.glob("backup-now-*.log")
    (name,) = {word for word in log.read_text().split() if word.endswith(".souk")}
    old_cluster = site.souk("status")["cluster_id"]
    site.lose_volumes(*site.nodes())
    site.await_pods(count, reader_count)
    assert site.souk("sku", "list")["skus"] == []

    before, claims, earlier = site.nodes(), site.claims(), revision()
    empty_cluster = site.souk("status")["cluster_id"]
    site.refused(restore_alone("souk-absent.souk"), "souk-verify")
    site.refused(f"{UPGRADE} --set restore.generation=1", "would be empty")
    assert site.nodes() == before and site.claims() == claims
    print("ok - a restore of a backup that cannot be verified changes nothing")

    shell(restore_alone(name))
    site.await_pods(count, reader_count, "souk-r1")
    site.check_writes(written)
    assert site.souk("status")["cluster_id"] != old_cluster
    assert claims.items() < site.claims().items()
    assert {pod.tag for pod in site.nodes().values()} == {"0.5"}
    failed = site.load.log.read_text().count("failed\n")
    print(f"ok - every volume is lost, and S3 restores all {len(written)} writes ({failed} failed)")

    site.refused(f"{UPGRADE} --set restore.generation=0,restore.backup=", "runs on generation 1")
    site.refused(f"{UPGRADE} --set restore.backup=latest", "souk-verify")
    site.souk("sku", "put", "LATER", "--name", "Mug")
    site.lose_volumes("souk-r1-0")
    site.kubectl("delete", "pod", "souk-r1-0")
    site.await_pods(count, reader_count, "souk-r1")
    shell(manual("restore.backup=\n"))
    assert not any("initContainers" in pod.pod["spec"] for pod in site.nodes().values())
    site.check_writes(written | {"LATER"})
    print("ok - afterwards an empty node joins instead of restoring, and the old volumes stay unused")

    shell(manual("helm rollback", {"REVISION": earlier}))
    site.await_pods(count, reader_count)
    assert site.souk("status")["cluster_id"] == empty_cluster
    site.refused(restore_alone(name), "generation 1 exist")
    print("ok - a rollback returns to the earlier volumes, and no restore reuses the others")

    claims, certificate = site.claims(), site.secret("souk-client-tls")
    shell("helm uninstall souk -n souk")
    values = f"image.tag=0.5,restore.generation=2,restore.backup={name}"
    shell(manual("helm install", {"image.tag=0.5": values}))
    site.await_pods(3, prefix="souk-r2")
    site.check_writes(written)
    assert claims.items() < site.claims().items() and site.secret("souk-client-tls") == certificate
    print("ok - uninstalling keeps volumes and certificates, and an install restores too")


def journal():
    def shipped():
        return site.souk("call", "RecordJournal").get("journal", {}).get("shipTime", "")

    def await_round():
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))
        until("a round of the journal", lambda: shipped() > now)

    if stages and "restore" not in stages:
        site.start_object_store()
    site.load.process.kill()
    count, reader_count = voters(), len(site.nodes()) - voters()
    shell(f"{UPGRADE} --set backup.journal=true && {WAIT}")
    until("the journal's backup", lambda: any(".souk\n" in log.read_text() for log in site.folder.glob("souk-journal-*.log")))
    site.souk("location", "put", "dock")
    site.souk("sku", "put", "JOURNALED")
    site.souk("stock", "set", "JOURNALED", "dock", "7")
    await_round()
    name = max(word for log in site.folder.glob("souk-journal-*.log") for word in log.read_text().split() if word.endswith(".souk"))
    shell(restore_alone(name, 3))
    site.await_pods(count, reader_count, "souk-r3")
    await_round()
    level = site.souk("call", "GetStockLevel", '{"skuId": "JOURNALED", "locationId": "dock"}')["level"]
    assert level["onHand"] == "7", level
    print("ok - the journal's pod replays what followed the backup, and ships again")


def pods_of(deployment):
    return [name for name in site.kubelet.pods if name.startswith(f"{deployment}-")]


def await_archive():
    """Returns the backup with which the archive of the current pod began."""

    def continues():
        logs = [site.folder / f"{name}.log" for name in pods_of("souk-archive")]
        return len(logs) == 1 and logs[0].exists() and "stored up to" in logs[0].read_text()

    until("the archive to begin", continues)
    return site.backups()[-1]


def await_cut(backup):
    """Returns the time of a stored cut that has every write acknowledged so far."""
    now = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=1)

    def reached():
        (end,) = (row["restorable_until"] for row in site.backups() if row["name"] == backup["name"])
        return datetime.datetime.fromisoformat(end) > now and end

    return until("a cut of the archive", reached)


def stop_archive():
    shell(manual("delete deployment souk-archive"))
    until("the archive's pod to go", lambda: not pods_of("souk-archive"))


def skus():
    return {sku["sku_id"] for sku in site.souk("sku", "list")["skus"]}


def archive():
    if stages and not {"restore", "journal"} & set(stages):
        site.start_object_store()
    site.load.process.kill()
    count, reader_count = voters(), len(site.nodes()) - voters()
    shell(f"{UPGRADE} --set backup.journal=false,restore.backup= && {WAIT}")  # of earlier stages
    until("the journal's pod to go", lambda: not pods_of("souk-journal"))
    site.souk("backup", "forget-journal")

    shell(manual("backup.archive=true"))
    backup = await_archive()
    site.start_load("A")  # so no backup has these SKUs
    until("some writes", lambda: len(site.acknowledged()) > 5)
    early = site.acknowledged()
    before_mistake = await_cut(backup)
    site.souk("sku", "put", "MISTAKE")
    written = site.acknowledged() | {"MISTAKE"}
    await_cut(backup)
    site.load.process.kill()
    site.lose_volumes(*site.nodes())
    site.await_pods(count, reader_count)
    assert not skus()
    until("a backup of the empty cluster", lambda: site.backups()[-1]["store"] != backup["store"])

    before, claims = site.nodes(), site.claims()
    stop_archive()
    site.refused(manual("restore.until=now", {"NAME": "latest", "generation=1": "generation=4"}), "souk-verify")
    assert any("different stores" in log.read_text() for log in site.folder.glob("souk-verify-*.log"))
    site.refused(restore_alone(backup["name"], 4), "without its archive")
    assert site.nodes() == before and site.claims() == claims
    print("ok - a restore takes neither the empty cluster's backup, nor a backup without its archive")

    shell(manual("restore.until=now", {"NAME": backup["name"], "generation=1": "generation=4"}))
    site.await_pods(count, reader_count, "souk-r4")
    site.check_writes(written)
    print(f"ok - every volume is lost, and the archive restores all {len(written)} writes before its last cut")

    restored = await_archive()
    assert restored["store"] == backup["store"] and restored["timeline"] != backup["timeline"], restored
    site.souk("sku", "put", "RESTORED")
    await_cut(restored)
    print("ok - the restored cluster archives on its own timeline")

    site.refused(f"{UPGRADE} --set restore.until={before_mistake}", "souk-verify")
    assert any("--until=now; raise" in log.read_text() for log in site.folder.glob("souk-verify-*.log"))
    stop_archive()
    point = f"{before_mistake} --set-string restore.timeline={backup['timeline']}"
    shell(manual("restore.generation=2", {"generation=2": "generation=5", "2026-03-01T14:05:00Z": point}))
    site.await_pods(count, reader_count, "souk-r5")
    site.check_writes(early)
    assert not {"MISTAKE", "RESTORED"} & skus()
    print("ok - a restore to an earlier time needs new volumes, and leaves out the later writes")

    rewound = await_archive()
    assert rewound["timeline"] not in (backup["timeline"], restored["timeline"]), rewound
    shell(manual("restore.backup=\n"))
    assert not any("initContainers" in pod.pod["spec"] for pod in site.nodes().values())
    await_cut(site.backups()[-1])
    site.check_writes(early)
    print("ok - the archive continues after the restore's values are cleared")


install()
run_stages([scale, upgrade, bad_image, at_once, eviction, readers, volumes, restore, journal, archive], stages)
