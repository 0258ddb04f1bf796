# SPDX-License-Identifier: Apache-2.0
"""A real Kubernetes control plane on loopback, with machines that exist only as objects."""

import json
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

from sandbox import HUB_ADDRESS, run, until

PORT = 6443
SERVER = f"https://127.0.0.1:{PORT}"
CONTROLLERS = [
    "statefulset",
    "deployment",
    "replicaset",
    "job",
    "disruption",
    "endpointslice",
    "garbagecollector",
    "persistentvolume-binder",
    "pvc-protection",
    "serviceaccount",
    "root-ca-cert-publisher",
]


class ControlPlane:
    def __init__(self, folder):
        self.folder = folder
        self.token = secrets.token_hex()
        self.authority = folder / "api/apiserver.crt"
        self.config = folder / "kubeconfig"
        self.start_api_server()
        self.kubectl(
            "config",
            "set-cluster",
            "test",
            f"--server={SERVER}",
            f"--certificate-authority={self.authority}",
        )
        self.kubectl("config", "set-credentials", "test", f"--token={self.token}")
        self.kubectl(
            "config", "set-context", "test", "--cluster=test", "--user=test", "--namespace=souk"
        )
        self.kubectl("config", "use-context", "test")
        self.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": True})
        common = [f"--kubeconfig={self.config}", "--leader-elect=false", "--secure-port=0"]
        self.spawn("kube-controller-manager", *common, f"--controllers={','.join(CONTROLLERS)}")
        self.spawn("kube-scheduler", *common)

    def spawn(self, *command):
        with (self.folder / f"{command[0]}.out").open("w") as log:
            subprocess.Popen(command, stdout=log, stderr=log)

    def start_api_server(self):
        key, tokens = self.folder / "accounts.key", self.folder / "tokens.csv"
        run("openssl", "genrsa", "-out", key, "2048")
        tokens.write_text(f"{self.token},test,test,system:masters\n")
        self.spawn("etcd", f"--data-dir={self.folder}/etcd")
        self.spawn(
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            f"--secure-port={PORT}",
            f"--advertise-address={HUB_ADDRESS}",
            f"--cert-dir={self.authority.parent}",
            f"--token-auth-file={tokens}",
            "--authorization-mode=RBAC",
            "--service-account-issuer=test",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            "--service-cluster-ip-range=10.93.0.0/24",
            "--disable-admission-plugins=TaintNodesByCondition",
            "--feature-gates=PodTopologyLabelsAdmission=true",
        )
        until("the API server", self.is_ready, 300)

    def is_ready(self):
        try:
            context = ssl.create_default_context(cafile=self.authority)
            self.opener = urllib.request.build_opener(
                urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
            )
            return self.call("GET", "/readyz") == "ok"
        except OSError:
            return False

    def call(self, method, path, body=None):
        """The decoded answer; None if there is no such object, or another one has its name now."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        data = json.dumps(body).encode() if body is not None else None
        try:
            with self.opener.open(
                urllib.request.Request(SERVER + path, data, headers, method=method)
            ) as answer:
                text = answer.read().decode()
        except urllib.error.HTTPError as error:
            if error.code in (404, 409):
                return None
            raise
        return json.loads(text) if text.startswith("{") else text

    def kubectl(self, *words, **options):
        return run(
            "kubectl",
            f"--kubeconfig={self.config}",
            f"--cache-dir={self.folder}/cache",
            *words,
            **options,
        )

    def add_machine(self, name, zone):
        """With six volumes to claim."""
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}
        room = {"cpu": "8", "memory": "32Gi", "pods": "20"}
        node = {"metadata": {"name": name, "labels": labels}, "status": {"capacity": room}}
        self.call("POST", "/api/v1/nodes", node)
        for path in (f"{name}-{letter}" for letter in "abcdef"):
            volume = {
                "capacity": {"storage": "1Ti"},
                "storageClassName": "local",
                "accessModes": ["ReadWriteOnce"],
                "hostPath": {"path": f"/{path}"},
            }
            body = {"metadata": {"name": path}, "spec": volume}
            self.call("POST", "/api/v1/persistentvolumes", body)
