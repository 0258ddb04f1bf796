# SPDX-License-Identifier: Apache-2.0
"""chart_cases.py FOLDER"""

import json
import pathlib
import re
import shutil
import subprocess
import sys

import yaml
from sandbox import run

deploy = shutil.copytree(
    pathlib.Path(__file__).parents[3] / "deploy", pathlib.Path(sys.argv[1], "deploy"), symlinks=True
)
chart = deploy / "helm/souk"
TEMPLATE = ["helm", "template", "souk", chart, "--no-hooks", "--kube-version=1.30.0"]
ARCHIVE = "backup.archive=true,backup.location=rclone:s:live"
RESTORE = "restore.generation=1,restore.backup"
TIME = "2026-03-01T14:05:00Z"


def fails(*command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode != 0, command
    return done.stderr


def resources(text):
    """By kind and name, without what only Helm or kustomize adds."""
    text = re.sub(r"(souk-(?:settings|manifest))-[0-9a-z]{10}\b", r"\1", text)
    found = {}
    for each in filter(None, yaml.safe_load_all(text)):
        each["metadata"].pop("namespace", None)
        each["metadata"].pop("annotations", None)
        for subject in each.get("subjects", []):
            subject.pop("namespace", None)
        if each["kind"] == "Deployment":
            each["spec"]["template"]["metadata"].pop("annotations", None)
        if "cluster.yaml" in (data := each.get("data", {})):
            data["cluster.yaml"] = {"deadAfter": "5m"} | yaml.safe_load(data["cluster.yaml"])["spec"]
        found[each["kind"], each["metadata"]["name"]] = each
    for template in (each["spec"]["template"] for (kind, _), each in found.items() if kind == "StatefulSet"):
        if settings := template["metadata"]["annotations"].pop("souk.dev/settings", None):
            assert settings == found["ConfigMap", "souk-settings"]["data"]["soukd.yaml"]
            volume = template["spec"]["volumes"][0]
            assert "souk.dev/settings" in str(volume.pop("downwardAPI"))
            volume["configMap"] = {"name": "souk-settings"}
    return found


def render(values):
    return resources(run(*TEMPLATE, f"--set={values}"))


def overlay(name):
    return resources(run("kubectl", "kustomize", deploy / "kubernetes/overlays" / name))


def overlays_match_the_chart():
    run(deploy / "helm/kustomize.py", "--check")
    for name, values in {
        "three-nodes": "voters=3",
        "six-nodes": "voters=6,zoneSpread=DoNotSchedule",
        "readers": "readers=3",
    }.items():
        made, wanted = overlay(name), render(f"tls.source=existing,{values}")
        assert made == wanted, [key for key in made | wanted if made.get(key) != wanted.get(key)]
    print("ok - the overlays give the same resources as the chart")

    before, path = overlay("readers"), deploy / "kubernetes/overlays/readers/kustomization.yaml"
    document = yaml.safe_load(path.read_text())
    document["components"].reverse()
    path.write_text(yaml.safe_dump(document))
    assert overlay("readers") == before
    print("ok - the order of backup, client-tls and readers does not matter")

    with (chart / "files/rollout.jq").open("a") as file:
        file.write("# changed\n")
    assert "differs from the chart" in fails(deploy / "helm/kustomize.py", "--check")
    print("ok - a change of the chart alone is noticed")


def a_copy_reads_another_location_and_writes_its_own():
    values = "restore.generation=1,restore.backup=latest,restore.location=rclone:s:live,backup.location=rclone:s:copy"
    documents = subprocess.check_output([*TEMPLATE, "--no-hooks=false", f"--set={values}"], text=True).split("\n---\n")
    users = {place: {yaml.safe_load(each)["kind"] for each in documents if f"rclone:s:{place}" in each}
             for place in ("live", "copy")}
    assert users == {"live": {"Job", "StatefulSet"}, "copy": {"CronJob"}}, users
    journal = render(f"{values},backup.journal=true")["Deployment", "souk-journal"]
    env = {each["name"]: each.get("value") for each in journal["spec"]["template"]["spec"]["containers"][0]["env"]}
    assert (env["RESTORE_LOCATION"], env["SOUK_BACKUP_LOCATION"]) == ("rclone:s:live", "rclone:s:copy")
    print("ok - a copy restores from one location and backs up to another")


def run_script(container, souk, **env):
    """Runs the container's command with SOUK as the body of that program. Returns the status and the calls."""
    programs, calls = deploy.parent / "programs", deploy.parent / "calls"
    programs.mkdir(exist_ok=True)
    calls.write_text("")
    for name, body in {"souk": souk, "soukd": ":", "rm": ":", "sleep": ":"}.items():
        (programs / name).write_text(f'#!/bin/sh\necho "{name} $*" >> "$CALLS"\n{body}\n')
        (programs / name).chmod(0o755)
    env |= {each["name"]: each["value"] for each in container["env"] if "value" in each}
    env |= {"PATH": f"{programs}:/usr/bin:/bin", "CALLS": str(calls)}
    done = subprocess.run(container["command"], env=env, capture_output=True, timeout=60, check=False)
    return done.returncode, calls.read_text().splitlines()


def the_archive_follows_its_generation():
    def pod(values, name="souk-archive"):
        return render(f"{ARCHIVE},{values}")["Deployment", name]["spec"]["template"]

    assert ("Deployment", "souk-archive") not in render("backup.location=rclone:s:live")
    first = pod("backup.journal=true")
    journal = pod("backup.journal=true", "souk-journal")
    assert first["metadata"]["labels"] == journal["metadata"]["labels"] | {"app.kubernetes.io/component": "archive"}
    restoring = pod("restore.generation=1,restore.backup=latest,restore.location=rclone:s:other")
    assert restoring == pod("restore.generation=1") != first
    (container,) = restoring["spec"]["containers"]
    (address,) = (each["value"] for each in container["env"] if each["name"] == "SOUK_ADDRESS")
    assert address == ",".join(f"souk-r1-{number}.$(DOMAIN):7400" for number in range(3))
    silent_twice = '[ "$1" != backup ] || exit 7; [ "$(grep -c ^souk "$CALLS")" -gt 2 ]'
    status, calls = run_script(container, silent_twice)
    assert [call for call in calls if call.startswith("souk")] == [
        *["souk call GetPlacement"] * 3, "souk backup archive rclone:s:live"], calls
    assert status == 7
    print("ok - the archive's pod waits for the nodes of its generation, and writes to backup.location")


def restore_of(values):
    """The pods of the hook and of a voter, and the text that the controller records."""
    made = resources(run(*TEMPLATE, "--no-hooks=false", f"--set={RESTORE}={values}"))
    hook, voter = (made[key]["spec"]["template"]["spec"] for key in (("Job", "souk-verify"), ("StatefulSet", "souk-r1")))
    return hook, voter, made["ConfigMap", "souk-manifest"]["data"]["restore"]


def restore_values_reach_the_fetch():
    zoned = "2026-03-01T16:00:00.250+01:00"
    for values, location, options in [
        (f"latest,{ARCHIVE}", "rclone:s:live", ""),
        (f"b.souk,{ARCHIVE},restore.until=now", "rclone:s:live", " --name=b.souk --until=now"),
        (f"b.souk,{ARCHIVE},backup.journal=true", "rclone:s:live", " --name=b.souk"),
        (f"latest,restore.until={TIME}", "/backups", f" --until={TIME}"),
        (f"latest,restore.location=rclone:s:other,restore.timeline=00c0ffee00c0ffee,restore.asOf={zoned}",
         "rclone:s:other", f" --timeline=00c0ffee00c0ffee --as-of={zoned}"),
    ]:
        hook, voter, recorded = restore_of(f"{values},restore.scratch.emptyDir.sizeLimit=9Gi")
        (verify,), (restore,) = hook["containers"], voter["initContainers"]
        status, calls = run_script(restore, ":", BACKUP=recorded)
        assert (status, calls[0]) == (0, f"souk backup fetch {location} /tmp/backup{options}"), calls
        assert calls[1].startswith("soukd --restore=/tmp/backup "), calls
        calls = [f"souk backup fetch {location} /tmp/verify{options}", "rm -rf /tmp/verify"]
        assert run_script(verify, ":") == (0, calls)
        assert run_script(verify, "exit 1") == (1, calls)
        assert run_script(verify, ":", RESTORED=recorded) == (0, [])
        volumes = {each["name"]: each for each in hook["volumes"]}
        mounted = {each["mountPath"]: volumes[each["name"]] for each in verify["volumeMounts"]}
        assert mounted["/tmp"]["emptyDir"] == {"sizeLimit": "9Gi"}
        assert ("/backups" in mounted) == (location == "/backups")
    print("ok - the hook and the voters fetch with the same time, timeline and name")

    (verify,) = restore_of(f"latest,restore.until={TIME}")[0]["containers"]
    assert run_script(verify, ":", RESTORED=restore_of("latest,restore.until=now")[2]) == (1, [])
    print("ok - another time is refused for volumes that have been restored")

    hook, _, recorded = restore_of("b.souk")
    assert recorded == "b.souk"
    assert run_script(hook["containers"][0], ":") == (0, ["souk backup verify /backups --name=b.souk"])
    print("ok - without an archive, the hook verifies the backup in place")


def bad_values_are_refused():
    for values, why in {
        "votres=6": "votres",
        "backup.kep=3": "kep",
        "backup.journal=true": "an object store",
        "backup.archive=true": "backup.archive: needs",
        f"{ARCHIVE},backup.enabled=false": "backup.archive: needs",
        "voters=2": "voters",
        "userId=0": "userId",
        r"podLabels.app\.kubernetes\.io/name=x": "the chart sets",
        "replicationFactor=5": "at least replicationFactor",
        "backup.location=s3://bucket": "location",
        "settings.slow_cal_ms=5": "no such setting",
        "settings.port=1": "the chart sets it",
        "settings.sku_shards=12,shards.sku=4": "cannot be merged",
        "zones={a,b}": "an entry for each voter",
        "restore.backup=latest": "needs new volumes",
        "restore.until=now": "restore.until: needs restore.backup",
        "restore.timeline=original": "restore.timeline: needs restore.backup",
        f"restore.asOf={TIME}": "restore.asOf: needs restore.backup",
        f"{RESTORE}=latest,restore.until=yesterday": "until",
        f"{RESTORE}=latest,restore.until={TIME} --name=x": "until",
        f"{RESTORE}=latest,restore.asOf=now": "asOf",
        f"{RESTORE}=latest,restore.timeline=abc": "timeline",
        f"{RESTORE}=b.souk,restore.timeline=original": "its own timeline",
        f"{RESTORE}=b.souk,{ARCHIVE}": "without its archive",
        f"{RESTORE}=b.souk,restore.until=now,backup.journal=true,backup.location=rclone:s:live": "skip the journal",
        "tls.issuerRef.name=ca": "needs tls.source=cert-manager",
        "tls.source=cert-manager,tls.issuerRef.kind=ClusterIssuer": "needs a name",
        "tls.source=existing,tls.hosts={shop.example}": "tls.hosts",
        "tls.hosts={https://shop.example}": "hosts",
        "settings.http_port=0": "settings.http_port",
        "settings.http_port=7402": "settings.http_port",
    }.items():
        assert why in fails(*TEMPLATE, f"--set={values}"), values
    print("ok - a misspelled or impossible value is an error")


def options_render():
    made = render(
        "monitoring.serviceMonitor=true,monitoring.rules=true,monitoring.dashboard=true,"
        "tls.source=cert-manager,readers=3,readersPerGroup=2,zones={a,b,c},"
        "readerResources.limits.memory=1Gi,settings.memory_budget_bytes=3000000000,"
        "tls.hosts={shop.example,192.0.2.1,2001:db8::1},settings.http_port=7480,"
        "settings.require_peer_tls=true,settings.console=false,backup.recheck=2"
    )
    monitoring = deploy / "monitoring"
    rules = yaml.safe_load((monitoring / "alerts.yaml").read_text())
    assert made["PrometheusRule", "souk"]["spec"] == rules
    dashboard = made["ConfigMap", "souk-dashboard"]["data"]["souk.json"]
    assert dashboard == (monitoring / "dashboard.json").read_text()
    (endpoint,) = made["ServiceMonitor", "souk"]["spec"]["endpoints"]
    assert endpoint["port"] in [p["name"] for p in made["Service", "souk-peers"]["spec"]["ports"]]
    assert made["Certificate", "souk-client-tls"]["spec"]["uris"] == ["souk://role/operator"]
    assert made["Certificate", "souk-peer-tls"]["spec"]["dnsNames"] == ["peer.souk"]
    nodes = made["ConfigMap", "souk-manifest"]["data"]["cluster.yaml"]["nodes"]
    assert [n.get("zone") or n["group"] for n in nodes] == ["a", "b", "c", "g0", "g0", "g1"]
    (reader,) = made["StatefulSet", "souk-reader"]["spec"]["template"]["spec"]["containers"]
    assert reader["resources"] == {"limits": {"memory": "1Gi"}}
    settings = made["ConfigMap", "souk-settings"]["data"]["soukd.yaml"]
    assert "memory_budget_bytes: 3000000000\n" in settings
    assert {"require_peer_tls": "true", "console": "off"}.items() <= yaml.safe_load(settings).items()
    assert "http_require_credentials: always\n" in settings
    assert "http_require_credentials" not in str(render("settings.http_port=7480,settings.http_require_credentials=auto"))
    server = made["Certificate", "souk-server-tls"]["spec"]
    assert (server["dnsNames"][-1], server["ipAddresses"]) == ("shop.example", ["192.0.2.1", "2001:db8::1"])
    assert {"name": "http", "containerPort": 7480} in reader["ports"]
    assert {"name": "http", "port": 7480, "targetPort": "http"} in made["Service", "souk"]["spec"]["ports"]
    assert '--keep "$KEEP" --recheck 2' in str(made["CronJob", "souk-backup"])
    admitted = [rule["ports"] for rule in made["NetworkPolicy", "souk"]["spec"]["ingress"]]
    assert [{"port": "grpc"}, {"port": "http"}] in admitted
    print("ok - monitoring comes from deploy/monitoring, and the other options reach their resources")


def pod_options_reach_every_pod():
    values = ("podLabels.team=shop,podAnnotations.mesh=none,priorityClassName=high,userId=1000660000,"
              "serviceAccountName=store,readers=1,restore.generation=1,restore.backup=latest," + ARCHIVE)
    text = run(*TEMPLATE, "--no-hooks=false", "--namespace=shop", f"--set={values}")
    accounts = {}
    for each in filter(None, yaml.safe_load_all(text)):
        if pod := each.get("spec", {}).get("jobTemplate", each).get("spec", {}).get("template"):
            assert (pod["metadata"]["labels"]["team"], pod["metadata"]["annotations"]["mesh"]) == ("shop", "none")
            assert pod["spec"]["priorityClassName"] == "high"
            assert pod["spec"]["securityContext"]["runAsUser"] == 1000660000
            assert "team" not in str(each["spec"].get("selector"))
            accounts[each["metadata"]["name"]] = pod["spec"]["serviceAccountName"]
    assert {name for name in accounts if accounts[name] == "store"} == {
        "souk-r1", "souk-r1-reader", "souk-backup", "souk-archive", "souk-verify"}, accounts
    assert "souk.shop.svc,souk.shop.svc.cluster.local," in text
    assert "runAsUser" not in str(render("userId=auto"))
    print("ok - labels, annotations, priority and user reach every pod, and no selector")


def plan(*states, working="old", current="old", replacing=None, **counts):
    """The step, and the revision of the next pod that Kubernetes creates. The latest revision is "new".
    A pod is ready, unready, crashing, stopping, stuck in stopping, gone, or starting or pending since birth."""
    pods = []
    for number, (revision, state) in enumerate(each.split() for each in states):
        since = 0 if state in ("starting", "pending") else 9
        ready = {"type": "Ready", "status": str(state in ("ready", "stopping"))}
        labels = {"controller-revision-hash": revision, "app.kubernetes.io/component": "node"}
        metadata = {"name": f"souk-{number}", "uid": "u", "ownerReferences": [{"uid": "set"}]}
        if year := {"stopping": 2030, "stuck": 2020}.get(state):
            metadata["deletionTimestamp"] = f"{year}-01-01T00:00:00Z"
        status = {
            "startTime": "2026-01-01T00:00:00Z",
            "conditions": [ready | {"lastTransitionTime": f"2026-01-01T00:00:0{since}Z"}],
            "containerStatuses": [{"state": {"waiting" if state == "crashing" else "running": {}}}],
        }
        status = {} if state == "pending" else status
        pods += [{"metadata": metadata | {"labels": labels}, "status": status}] * (state != "gone")
    counts = dict.fromkeys(("available", "replicas", "wanted"), len(states)) | counts
    annotations = {"souk.dev/working-revision": working, "souk.dev/replacing": replacing}
    one = {
        "metadata": {"name": "souk", "uid": "set", "annotations": annotations},
        "spec": {"replicas": counts["replicas"]},
        "status": {"updateRevision": "new", "currentRevision": current},
        "wanted": counts["wanted"],
    }
    one["status"]["availableReplicas"] = counts["available"]
    seen = {"now": 1_770_000_000, "pods": pods, "sets": [one]}
    output = run("jq", "-rf", chart / "files/rollout.jq", input=json.dumps(seen))
    step = output.splitlines()[-1].split()
    revision = [current, *re.findall(r'"currentRevision":"(\w+)"', output)][-1]
    return " ".join([*step[: 1 if step[0] == "wait" else 2], revision])


def rollouts_keep_a_majority():
    for step, *states in [
        ("done new", "new ready", "new ready", "new ready"),
        ("evict souk-2 new", "old ready", "old ready", "old ready"),
        ("evict souk-1 new", "old ready", "old ready", "new ready"),
        ("delete souk-0 new", "old unready", "old ready", "old ready"),
        ("delete souk-1 new", "old ready", "old starting", "old ready"),
        ("force souk-2 new", "new ready", "new ready", "old crashing"),
        ("force souk-2 new", "old ready", "old ready", "bad crashing"),
        ("force souk-2 new", "old starting", "old starting", "old starting"),
        ("wait old", "old stopping", "old ready", "old ready"),
        ("wait old", "new pending", "old ready", "old ready"),
        ("wait old", "old unready", "old crashing", "new crashing"),
        ("wait old", "old starting", "old starting", "old stopping"),
        ("wait old", "old starting", "old starting", "old gone"),
    ]:
        assert plan(*states) == step, states
    assert plan(*["old ready"] * 3, available=2) == "wait old"
    assert plan(*["old ready"] * 3, replicas=4, available=4) == "wait old"
    assert plan(*["old ready"] * 4, wanted=3) == "evict souk-2 new"
    assert plan("old starting", "old pending", "new starting", working=None) == "force souk-1 new"
    print("ok - a rollout stops a ready pod only while all are ready, and halts at a bad image")


def recreated_pods_get_the_working_revision():
    for step, *states in [
        ("wait old", "old ready", "old ready", "new crashing"),
        ("wait old", "old unready", "old gone", "new crashing"),
        ("wait old", "old unready", "old starting", "new crashing"),
        ("wait old", "old starting", "old pending", "new starting"),
        ("force souk-1 old", "old unready", "new crashing", "new crashing"),
        ("force souk-1 old", "old unready", "bad crashing", "new crashing"),
    ]:
        assert plan(*states, current="new") == step, states
    for step, *states in [
        ("wait new", "old ready", "old ready", "old stopping"),
        ("wait new", "old ready", "old ready", "old gone"),
        ("wait old", "old ready", "old ready", "old stuck"),
        ("wait old", "old ready", "old stopping", "old stopping"),
        ("wait old", "old ready", "old gone", "old stopping"),
    ]:
        assert plan(*states, current="new", replacing="souk-2 u") == step, states
    assert plan("old ready", "old ready", "new stopping", replacing="souk-2 earlier") == "wait old"
    assert plan("old ready", "old ready", "new crashing", working=None, current="new") == "wait old"
    assert plan("old ready", "old ready", "new crashing", working="latest") == "wait new"
    assert plan() == "done new"
    print("ok - only the pod that is being replaced gets a revision that has not worked yet")


a_copy_reads_another_location_and_writes_its_own()
the_archive_follows_its_generation()
restore_values_reach_the_fetch()
bad_values_are_refused()
options_render()
pod_options_reach_every_pod()
rollouts_keep_a_majority()
recreated_pods_get_the_working_revision()
overlays_match_the_chart()
