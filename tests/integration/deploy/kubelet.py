# SPDX-License-Identifier: Apache-2.0
"""What a kubelet and cluster DNS do for the pods of one namespace: images, volumes, environment,
commands, probes, restarts and termination all come from the pod as the API server has it."""

import base64
import os
import re
import sys
import threading
import time
import traceback

from control_plane import PORT
from sandbox import HUB_ADDRESS, Container, http_status, new_volume

API = "/api/v1/namespaces/souk"
RESTART_S = 3


class Missing(Exception):
    """An image, ConfigMap or Secret that a container needs. A kubelet waits for it."""


def expand(text, env):
    return re.sub(r"\$\$|\$\((\w+)\)", lambda m: env.get(m[1], m[0]) if m[1] else "$", text)


def field(pod, path):
    entry = re.fullmatch(r"metadata\.(labels|annotations)\['(.*)'\]", path)
    return (
        pod["metadata"][entry[1]].get(entry[2], "")
        if entry
        else pod["metadata"][path.removeprefix("metadata.")]
    )


def timestamp():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Pod:
    def __init__(self, kubelet, pod):
        self.kubelet, self.api, self.pod = kubelet, kubelet.api, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        (self.spec,) = pod["spec"]["containers"]
        self.to_run = [*pod["spec"].get("initContainers", []), self.spec]
        self.is_node = "statefulset.kubernetes.io/pod-name" in pod["metadata"]["labels"]
        self.tag = self.spec["image"].rpartition(":")[2]
        # The API server listens on loopback.
        self.address = kubelet.network.new_address() if self.is_node else HUB_ADDRESS
        self.container = self.reported = self.stop_at = self.code = None
        self.ready = self.signalled = self.ended = False
        self.start_time = self.transition_time = timestamp()
        self.start_at = self.crashes = 0
        self.volumes = {}

    def read(self, kind, source):
        name = source.get("name") or source["secretName"]
        found = self.api.call("GET", f"{API}/{kind.lower()}s/{name}")
        if found is None and not source.get("optional"):
            raise Missing(name)
        data = (found or {}).get("data", {})
        return {k: base64.b64decode(v).decode() if kind == "secret" else v for k, v in data.items()}

    def environment(self, spec):
        env = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(PORT)}
        env["AWS_EC2_METADATA_DISABLED"] = "true"  # for rclone
        for each in spec.get("envFrom", []):
            ((kind, source),) = each.items()
            env |= self.read(kind.removesuffix("Ref"), source)
        for variable in spec.get("env", []):
            name, source = variable["name"], variable.get("valueFrom", {})
            if "fieldRef" in source:
                env[name] = field(self.pod, source["fieldRef"]["fieldPath"])
            elif reference := source.get("configMapKeyRef"):
                if (value := self.read("configMap", reference).get(reference["key"])) is not None:
                    env[name] = value
                elif not reference.get("optional"):
                    raise Missing(name)
            else:
                env[name] = expand(variable["value"], env)
        return env

    def files(self, kind, source):
        if kind == "projected":  # a later source replaces the files of an earlier one
            parts = [self.files(*next(iter(each.items()))) for each in source["sources"]]
            return {name: text for part in parts for name, text in part.items()}
        if kind == "serviceAccountToken":
            account = self.pod["spec"]["serviceAccountName"]
            token = self.api.call("POST", f"{API}/serviceaccounts/{account}/token", {"spec": {}})
            return {"token": token["status"]["token"], "ca.crt": self.api.authority.read_text()}
        if kind == "downwardAPI":
            return {it["path"]: field(self.pod, it["fieldRef"]["fieldPath"]) for it in source["items"]}
        if source.get("name") == "kube-root-ca.crt":
            return {}
        return self.read(kind, source)

    def volume(self, volume):
        group = self.pod["spec"]["securityContext"]["fsGroup"]
        ((kind, source),) = (item for item in volume.items() if item[0] != "name")
        if kind == "persistentVolumeClaim":
            return new_volume(self.kubelet.claims / source["claimName"], group)
        folder = self.kubelet.network.folder / "mounts" / self.uid / volume["name"]
        if kind == "emptyDir":
            return new_volume(folder, group)
        new_volume(folder, 0)
        for name, text in self.files(kind, source).items():
            (folder / ".new").write_text(text)
            (folder / ".new").chmod(source["defaultMode"])
            os.chown(folder / ".new", 0, group)
            (folder / ".new").rename(folder / name)
        return folder

    def mount(self):
        """Again for a running pod, to pass on a changed Secret."""
        self.volumes = {each["name"]: self.volume(each) for each in self.pod["spec"]["volumes"]}

    def start(self):
        spec = self.to_run[0]
        if self.tag not in self.kubelet.images:
            raise Missing(spec["image"])
        if not self.volumes and "volumes" in self.pod["spec"]:
            self.mount()
        env = self.environment(spec)
        self.container = Container(
            self.kubelet.network,
            self.name,
            [expand(word, env) for word in spec["command"] + spec.get("args", [])],
            mounts=[
                (self.volumes[m["name"]], m["mountPath"], m.get("readOnly", False))
                for m in spec.get("volumeMounts", [])
            ],
            env=env,
            uid=self.pod["spec"]["securityContext"]["runAsUser"],
            address=self.address,
            image=self.kubelet.images[self.tag],
        )

    def probe(self, kind):
        """The HTTP status; None without a response."""
        probe = self.spec[kind]
        if "exec" in probe:
            return 200 if self.container.succeeds(*probe["exec"]["command"]) else None
        get = probe["httpGet"]
        (port,) = (p["containerPort"] for p in self.spec["ports"] if p["name"] == get["port"])
        return http_status(f"http://{self.address}:{port}{get['path']}")

    def report(self, phase, state, ready=False):
        if (phase, state, ready) == self.reported:
            return
        self.reported = (phase, state, ready)
        if ready != self.ready:
            self.ready, self.transition_time = ready, timestamp()
        detail = {"exitCode": self.code, "finishedAt": timestamp()} if state == "terminated" else {}
        condition = {"type": "Ready", "status": str(ready)}
        status = {
            "phase": phase,
            "startTime": self.start_time,
            "podIP": self.address,
            "podIPs": [{"ip": self.address}],
            "conditions": [condition | {"lastTransitionTime": self.transition_time}],
            "containerStatuses": [
                {"name": self.spec["name"], "ready": ready, "state": {state: detail}}
            ],
        }
        body = {"metadata": {"uid": self.uid}, "status": status}
        self.api.call("PATCH", f"{API}/pods/{self.name}/status", body)

    def terminate(self):
        if self.stop_at is None:
            self.kubelet.on_delete(self)
            hook = self.spec.get("lifecycle", {}).get("preStop", {})
            self.stop_at = time.monotonic() + hook.get("sleep", {}).get("seconds", 0)
        if self.container is None:
            self.ended = True  # the name may be another pod's from here on
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}}
            self.api.call("DELETE", f"{API}/pods/{self.name}", options)
        elif time.monotonic() >= self.stop_at and not self.signalled:
            self.signalled = True
            self.container.process.terminate()

    def reap(self):
        self.code, self.container = self.container.process.returncode, None
        if self.code == 0 and len(self.to_run) > 1:
            del self.to_run[0]
        elif self.stop_at or self.pod["spec"]["restartPolicy"] == "Never":
            self.ended = True
            self.report("Succeeded" if self.code == 0 else "Failed", "terminated")
        else:
            self.crashes += 1
            self.start_at = time.monotonic() + RESTART_S

    def lose_machine(self):
        """As the node controller leaves it: unready, and still listed as running."""
        if self.container:
            self.container.process.kill()
            self.container.process.wait()
            self.container = None
        self.report("Running", "running")

    def step(self, deleted):
        if self.name in self.kubelet.down:
            return self.lose_machine()
        if self.container and self.container.process.poll() is not None:
            self.reap()
        if deleted:
            self.terminate()
        if self.ended:
            return None
        if self.container is None or len(self.to_run) > 1:
            self.report("Running" if self.crashes else "Pending", "waiting")
        else:
            assert not self.is_node or self.probe("livenessProbe") in (200, None), self.name
            ready = "readinessProbe" not in self.spec or self.probe("readinessProbe") == 200
            self.report("Running", "running", ready)
        if self.container is None and not deleted and time.monotonic() >= self.start_at:
            try:
                self.start()
            except Missing:
                self.start_at = time.monotonic() + RESTART_S
        return None


class Kubelet:
    """Runs in its own thread. IMAGES maps a tag to a directory of programs."""

    def __init__(self, api, network, images):
        self.api, self.network, self.images = api, network, images
        self.claims = network.folder / "claims"
        self.started = {}
        self.pods = {}  # by name, those that exist now
        self.down = set()  # names of pods whose machine is off
        self.on_delete = lambda pod: None
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        try:
            while True:
                self.step()
                time.sleep(0.8)
        finally:
            traceback.print_exc()
            sys.stderr.flush()
            os._exit(1)

    def step(self):
        listed = {
            pod["metadata"]["uid"]: pod
            for pod in self.api.call("GET", f"{API}/pods")["items"]
            if pod["spec"].get("nodeName")
        }
        for uid in listed.keys() - self.started.keys():
            self.started[uid] = Pod(self, listed[uid])
        self.pods = {self.started[uid].name: self.started[uid] for uid in listed}
        for uid, pod in listed.items():
            self.started[uid].step("deletionTimestamp" in pod["metadata"])
        for service, endpoints in self.endpoints().items():
            for each in endpoints:
                host = f"{each.get('hostname')}." if service == "souk-peers" else ""
                if host or each is endpoints[0]:
                    self.network.publish(f"{host}{service}.souk.svc", each["addresses"][0])

    def endpoints(self):
        """By Service, those that it sends traffic to."""
        path = "/apis/discovery.k8s.io/v1/namespaces/souk/endpointslices"
        found = {}
        for one in self.api.call("GET", path)["items"]:
            found.setdefault(one["metadata"]["labels"]["kubernetes.io/service-name"], []).extend(
                each for each in one["endpoints"] or [] if each["conditions"]["ready"] and one["ports"]
            )
        return found
