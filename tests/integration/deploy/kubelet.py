# SPDX-License-Identifier: Apache-2.0
"""What a kubelet and cluster DNS do for the pods of one namespace: volumes, environment, command,
probes and termination all come from the pod as the API server has it."""

import base64
import os
import re
import time

from control_plane import PORT
from sandbox import Container, http_status, new_volume

API = "/api/v1/namespaces/souk"


def expand(text, env):
    return re.sub(r"\$\((\w+)\)", lambda match: env[match[1]], text)


def field(pod, path):
    label = re.fullmatch(r"metadata\.labels\['(.*)'\]", path)
    return (
        pod["metadata"]["labels"].get(label[1], "")
        if label
        else pod["metadata"][path.removeprefix("metadata.")]
    )


class Pod:
    def __init__(self, kubelet, pod):
        self.kubelet, self.api, self.pod = kubelet, kubelet.api, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        (self.spec,) = pod["spec"]["containers"]
        self.is_job = pod["spec"]["restartPolicy"] == "Never"
        self.reported = self.stop_at = None
        self.signalled = False
        env = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(PORT)}
        for variable in self.spec.get("env", []):
            source = variable.get("valueFrom")
            env[variable["name"]] = (
                field(pod, source["fieldRef"]["fieldPath"])
                if source
                else expand(variable["value"], env)
            )
        volumes = {volume["name"]: self.volume(volume) for volume in pod["spec"]["volumes"]}
        self.container = Container(
            kubelet.network,
            self.name,
            [expand(word, env) for word in self.spec["command"] + self.spec.get("args", [])],
            mounts=[
                (volumes[m["name"]], m["mountPath"], m.get("readOnly", False))
                for m in self.spec["volumeMounts"]
            ],
            env=env,
            uid=pod["spec"]["securityContext"]["runAsUser"],
            own_network=not self.is_job,  # the API server listens on loopback
        )

    def volume(self, volume):
        group = self.pod["spec"]["securityContext"]["fsGroup"]
        if "persistentVolumeClaim" in volume:
            return new_volume(
                self.kubelet.claims / volume["persistentVolumeClaim"]["claimName"], group
            )
        if "configMap" in volume:
            source = volume["configMap"]
            files = self.api.call("GET", f"{API}/configmaps/{source['name']}")["data"]
        elif "secret" in volume:
            source = volume["secret"]
            data = self.api.call("GET", f"{API}/secrets/{source['secretName']}")["data"]
            files = {name: base64.b64decode(text).decode() for name, text in data.items()}
        else:
            source = volume["projected"]
            account = self.pod["spec"]["serviceAccountName"]
            token = self.api.call("POST", f"{API}/serviceaccounts/{account}/token", {"spec": {}})
            files = {"token": token["status"]["token"], "ca.crt": self.api.authority.read_text()}
        folder = new_volume(self.kubelet.network.folder / "mounts" / self.uid / volume["name"], 0)
        for name, text in files.items():
            (folder / name).write_text(text)
            (folder / name).chmod(source["defaultMode"])
            os.chown(folder / name, 0, group)
        return folder

    def probe(self, kind):
        get = self.spec[kind]["httpGet"]
        (port,) = (
            port["containerPort"] for port in self.spec["ports"] if port["name"] == get["port"]
        )
        return http_status(f"http://{self.container.address}:{port}{get['path']}")

    def report(self, phase, ready, code=None):
        if (phase, ready) == self.reported:
            return
        self.reported = (phase, ready)
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        state = (
            {"running": {}}
            if code is None
            else {"terminated": {"exitCode": code, "finishedAt": now}}
        )
        container = {"name": self.spec["name"], "ready": ready, "state": state}
        status = {
            "phase": phase,
            "podIP": self.container.address,
            "podIPs": [{"ip": self.container.address}],
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}],
            "containerStatuses": [container],
        }
        self.api.call(
            "PATCH",
            f"{API}/pods/{self.name}/status",
            {"metadata": {"uid": self.uid}, "status": status},
        )

    def terminate(self):
        if self.stop_at is None:
            self.kubelet.on_delete(self)
            hook = self.spec.get("lifecycle", {}).get("preStop", {})
            self.stop_at = time.monotonic() + hook.get("sleep", {}).get("seconds", 0)
        if time.monotonic() >= self.stop_at and not self.signalled:
            self.signalled = True
            self.container.process.terminate()

    def step(self, deleted):
        if deleted:
            self.terminate()
        code = self.container.process.poll()
        if code is None:
            assert self.is_job or self.probe("livenessProbe") in (200, None), (
                f"{self.name} is not live"
            )
            self.report("Running", self.is_job or self.probe("readinessProbe") == 200)
            return
        assert self.is_job or (deleted and code == 0), f"{self.name} exited with {code}"
        self.report("Succeeded" if code == 0 else "Failed", False, code)
        if deleted:
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}}
            self.api.call("DELETE", f"{API}/pods/{self.name}", options)


class Kubelet:
    def __init__(self, api, network):
        self.api, self.network = api, network
        self.claims = network.folder / "claims"
        self.started = {}
        self.pods = {}  # by name, those that exist now
        self.on_delete = lambda pod: None

    def step(self):
        listed = [
            pod
            for pod in self.api.call("GET", f"{API}/pods")["items"]
            if pod["spec"].get("nodeName")
        ]
        for pod in listed:
            if pod["metadata"]["uid"] not in self.started:
                self.started[pod["metadata"]["uid"]] = Pod(self, pod)
        self.pods = {
            pod["metadata"]["name"]: self.started[pod["metadata"]["uid"]] for pod in listed
        }
        for pod in listed:
            self.started[pod["metadata"]["uid"]].step("deletionTimestamp" in pod["metadata"])
        for endpoint in (each for each in self.endpoints("souk-peers") if "hostname" in each):
            self.network.publish(
                f"{endpoint['hostname']}.souk-peers.souk.svc", endpoint["addresses"][0]
            )

    def endpoints(self, service):
        """Those that the Service sends traffic to."""
        path = "/apis/discovery.k8s.io/v1/namespaces/souk/endpointslices"
        slices = self.api.call("GET", f"{path}?labelSelector=kubernetes.io/service-name={service}")[
            "items"
        ]
        return [
            each for one in slices for each in one["endpoints"] or [] if each["conditions"]["ready"]
        ]
