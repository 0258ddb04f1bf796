# SPDX-License-Identifier: Apache-2.0
"""A Kubernetes cluster with an object store, and an operator who follows docs/kubernetes.md."""

import base64
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import time

import sandbox
from control_plane import ControlPlane
from kubelet import API, Kubelet
from sandbox import HUB_ADDRESS, Container, Network, run

TOP = pathlib.Path(__file__).resolve().parents[3]
BLOCKS = re.findall(r"```sh\n(.*?)```", (TOP / "docs/kubernetes.md").read_text(), re.DOTALL)
S3_PORT = 8333
# Stands for a build that passes the controller's checks and then fails as a node.
BROKEN_SOUKD = '#!/bin/sh\ncase "$*" in *--print-config*) exit 0 ;; esac\nexit 1\n'
LOAD = """for ((n = 0; ; n++)); do
  if souk sku put "$1$n" --name Mug > /dev/null; then echo "acknowledged $1$n"; else echo failed; fi
  sleep 1
done"""


def until(what, seen):
    return sandbox.until(what, seen, 300)


class Site:
    def __init__(self, folder, build, released):
        self.network = Network(folder, build)
        self.folder = self.network.folder
        self.work = self.folder / "work"
        shutil.copytree(TOP / "deploy", self.work / "deploy", symlinks=True)
        shutil.copy(shutil.which("rclone"), self.network.bin)
        images = {tag: self.folder / "images" / tag for tag in ("0.2", "0.5", "dev", "broken")}
        for image in images.values():
            image.mkdir(parents=True)
        for program in ("souk", "soukd"):
            shutil.copy(pathlib.Path(released) / program, images["0.2"])
        (images["broken"] / "soukd").write_text(BROKEN_SOUKD)
        (images["broken"] / "soukd").chmod(0o755)
        self.api = ControlPlane(self.folder)
        self.kubectl = self.api.kubectl
        for number in range(6):
            self.api.add_machine(f"machine{number}", "abc"[number % 3])
        self.kubelet = Kubelet(self.api, self.network, images)
        self.calls = itertools.count()
        self.load = None
        self.env = os.environ | {
            "KUBECONFIG": str(self.api.config),
            "HOME": str(self.work),
            "PATH": f"{self.network.bin}:{os.environ['PATH']}",
            "S3_ENDPOINT": f"http://{HUB_ADDRESS}:{S3_PORT}",
            "S3_KEY_ID": "souk",
            "S3_SECRET": "only-for-tests",
        }

    # --- The operator ---

    def start(self, script):
        with (self.folder / "operator.log").open("a") as log:
            print(f"$ {script}", file=log, flush=True)
            return subprocess.Popen(
                ["bash", "-eo", "pipefail", "-c", script],
                cwd=self.work,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def shell(self, script):
        assert self.start(script).wait(600) == 0, script

    def refused(self, script, why):
        log = self.folder / "operator.log"
        process, start = self.start(script), log.stat().st_size
        assert process.wait(600) != 0 and why in log.read_bytes()[start:].decode(), script

    @staticmethod
    def manual(containing, changes=None):
        """The one block of commands with that text, and each key of CHANGES replaced."""
        (block,) = (block for block in BLOCKS if containing in block)
        for old, new in (changes or {}).items():
            assert old in block, old
            block = block.replace(old, new)
        return block

    def create_namespace(self):
        self.shell(self.manual("create namespace"))
        modes = (f"pod-security.kubernetes.io/{mode}=restricted" for mode in ("enforce", "warn"))
        self.kubectl("label", "namespace", "souk", *modes)

    def start_object_store(self):
        data = sandbox.new_volume(self.folder / "s3", 0)
        keys = {"accessKey": self.env["S3_KEY_ID"], "secretKey": self.env["S3_SECRET"]}
        identity = {"name": "souk", "credentials": [keys], "actions": ["Admin"]}
        (data / "s3.json").write_text(json.dumps({"identities": [identity]}))
        self.api.spawn(
            *f"weed server -ip={HUB_ADDRESS} -dir={data} -master.volumeSizeLimitMB=64".split(),
            *f"-volume.max=16 -s3 -s3.port={S3_PORT} -s3.config={data}/s3.json".split(),
            "-master.telemetry=false",
            "-volume.minFreeSpace=0",
            f"-filer.localSocket={data}/filer.sock",
            f"-s3.localSocket={data}/s3.sock",
        )
        until("the object store", lambda: sandbox.http_status(self.env["S3_ENDPOINT"]))

    def backups(self):
        """The rows of souk backup list, oldest first."""
        env = self.env | self.secret("souk-backup") | {"AWS_EC2_METADATA_DISABLED": "true"}
        (location,) = re.findall(r"backup\.location=(\S+)", self.manual("helm install"))
        time.sleep(1)  # callers poll, and each listing runs rclone several times
        return json.loads(run(self.network.bin / "souk", "backup", "list", location, "-o", "json", env=env))["backups"]

    def await_job(self, name):
        def ended():
            job = self.api.call("GET", f"/apis/batch/v1/namespaces/souk/jobs/{name}")
            types = {each["type"] for each in job["status"].get("conditions", [])}
            return types & {"Complete", "Failed"}

        assert until(f"the Job {name} to end", ended) == {"Complete"}

    # --- Clients ---

    def secret(self, name):
        data = self.api.call("GET", f"{API}/secrets/{name}")["data"]
        return {key: base64.b64decode(text).decode() for key, text in data.items()}

    def client(self, name, command, service="souk"):
        """With the controller's certificate and rclone's settings, as a client of the Service."""
        until("a ready endpoint", lambda: self.kubelet.endpoints().get(service))
        time.sleep(1)  # for DNS
        certs = sandbox.new_volume(self.folder / "clients" / str(next(self.calls)), 0)
        for key, text in self.secret("souk-client-tls").items():
            (certs / key).write_text(text)
        env = {
            "SOUK_ADDRESS": f"{service}.souk.svc:7400",
            "SOUK_TLS_AUTHORITY": "/certs/ca.crt",
            "SOUK_TLS_CERTIFICATE": "/certs/tls.crt",
            "SOUK_TLS_KEY": "/certs/tls.key",
        }
        (self.folder / f"{name}.log").unlink(missing_ok=True)
        mounts = [(certs, "/certs", True)]
        return Container(self.network, name, command, mounts=mounts, env=env, address=HUB_ADDRESS)

    def souk(self, *words, service="souk", code=0):
        client = self.client("client", ["souk", *words, "-o", "json"], service)
        assert client.process.wait() == code, client.log.read_text()
        text = client.log.read_text()
        return json.JSONDecoder().raw_decode(text, text.index("{"))[0] if "{" in text else text

    def members(self):
        return {node["name"]: node for node in self.souk("call", "GetPlacement")["nodes"]}

    def start_load(self, prefix="S"):
        self.load = self.client("load", ["bash", "-c", LOAD, "load", prefix])
        until("a first write", self.acknowledged)

    def acknowledged(self):
        return set(re.findall(r"acknowledged (\w+)\n", self.load.log.read_text()))

    def check_writes(self, written=None, service="souk"):
        written = written or self.acknowledged()
        stored = {sku["sku_id"] for sku in self.souk("sku", "list", service=service)["skus"]}
        assert written and written <= stored, written - stored

    # --- Pods ---

    def nodes(self):
        return {name: pod for name, pod in self.kubelet.pods.items() if pod.is_node}

    def controller(self):
        pods = [pod for name, pod in self.kubelet.pods.items() if "controller" in name]
        return pods[0] if len(pods) == 1 and not pods[0].stop_at else None

    def await_controller(self, tag, text):
        """Until the controller with that image has said that."""

        def said():
            pod = self.controller()
            log = pod and pod.tag == tag and self.folder / f"{pod.name}.log"
            return log and log.exists() and text in log.read_text()

        until(f"the controller to say '{text}'", said)

    def await_pods(self, voters, readers=0, prefix="souk"):
        names = {f"{prefix}-{number}" for number in range(voters)}
        names |= {f"{prefix}-reader-{number}" for number in range(readers)}

        def settled():
            pods = self.nodes()
            return set(pods) == names and all(pod.ready and not pod.stop_at for pod in pods.values())

        until(f"ready pods {sorted(names)}", settled)

    def watch_stops(self):
        """Returns a list that gets (name, the other nodes that were down) as each node is deleted."""
        stops = []

        def note(pod):
            others = (other for other in self.nodes().values() if other is not pod)
            if pod.is_node:
                stops.append((pod.name, [o.name for o in others if o.stop_at or not o.ready]))

        self.kubelet.on_delete = note
        return stops

    def recreate(self, *names):
        """Deletes those pods, and returns their successors."""
        before = self.nodes()
        self.kubectl("delete", "pod", "--wait=false", *names)

        def successors():
            pods = {name: self.nodes().get(name, before[name]) for name in names}
            return all(pod is not before[name] for name, pod in pods.items()) and list(pods.values())

        return until(f"new pods {names}", successors)

    def lose_volumes(self, *names):
        self.kubelet.down |= set(names)
        until("the machines to stop", lambda: not any(self.nodes()[n].container for n in names))
        for name in names:
            run("find", self.nodes()[name].volumes["data"], "-mindepth", "1", "-delete")
        self.kubelet.down -= set(names)

    def claims(self):
        listed = self.api.call("GET", f"{API}/persistentvolumeclaims")["items"]
        return {each["metadata"]["name"]: each["metadata"]["uid"] for each in listed}


def run_stages(stages, names):
    """Runs the named stages, or all, in their order."""
    unknown = set(names) - {stage.__name__ for stage in stages}
    assert not unknown, f"no stage {unknown}"
    for stage in stages:
        if not names or stage.__name__ in names:
            stage()
