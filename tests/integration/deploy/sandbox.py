# SPDX-License-Identifier: Apache-2.0
"""Containers without an engine: each has its own network, mounts and user, and a read-only root.

The calling script is process 1 of private PID and network namespaces (sandbox.bash), so nothing
reaches the machine's network and nothing outlives the test.
"""

import ipaddress
import itertools
import os
import pathlib
import shlex
import shutil
import subprocess
import time
import urllib.error
import urllib.request

SOUK_UID = 999
HUB_ADDRESS = "10.92.0.1"
ETC_FILES = ("nsswitch.conf", "passwd", "group", "hosts")
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def run(*command, **options):
    done = subprocess.run(
        [str(word) for word in command], check=False, capture_output=True, text=True, **options
    )
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def until(what, seen, seconds=120):
    end = time.monotonic() + seconds
    while not (result := seen()):
        assert time.monotonic() < end, f"waited in vain: {what}"
        time.sleep(0.2)
    return result


def http_status(url):
    try:
        return OPENER.open(url, timeout=2).status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


class Network:
    """A bridge, the /etc that containers share, and the programs of the image."""

    def __init__(self, folder, build):
        self.folder = pathlib.Path(folder)
        self.folder.chmod(0o755)
        self.numbers = itertools.count(2)
        self.hosts = itertools.count(2)
        self.names = {}
        self.bin, self.etc = self.folder / "bin", self.folder / "etc"
        self.bin.mkdir()
        for program in ("souk", "soukd"):
            shutil.copy(pathlib.Path(build) / "bin" / program, self.bin)
        self.etc.mkdir()
        (self.etc / "nsswitch.conf").write_text("hosts: files\npasswd: files\ngroup: files\n")
        (self.etc / "passwd").write_text(f"root:x:0:0::/:\nsouk:x:{SOUK_UID}:{SOUK_UID}::/:\n")
        (self.etc / "group").write_text(f"root:x:0:\nsouk:x:{SOUK_UID}:\n")
        self.publish("localhost", "127.0.0.1")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "switch", "type", "bridge")
        run("ip", "address", "add", f"{HUB_ADDRESS}/16", "dev", "switch")
        run("ip", "link", "set", "switch", "up")

    def new_address(self):
        return str(ipaddress.ip_address("10.92.0.0") + next(self.hosts))

    def publish(self, name, address):
        if self.names.get(name) == address:
            return
        self.names[name] = address
        fresh = self.etc / "hosts.new"
        fresh.write_text("".join(f"{address} {name}\n" for name, address in self.names.items()))
        fresh.rename(self.etc / "hosts")


class Container:
    """Runs COMMAND. MOUNTS are (directory, path inside, read-only). Every container gets a new
    address, unless it is given one, or shares the network of the test at HUB_ADDRESS. IMAGE is a
    directory of programs that replace those of the build."""

    def __init__(
        self, network, name, command, *, mounts=(), env=None, uid=SOUK_UID, address=None, image=None
    ):
        number = next(network.numbers)
        self.address = address or network.new_address()
        own_network = address != HUB_ADDRESS
        mac = ":".join(f"{byte:02x}" for byte in ipaddress.ip_address(self.address).packed)
        mounts = [*mounts, (image, "/image", True)] if image else mounts
        self.log = network.folder / f"{name}.log"
        steps = []
        if own_network:
            steps += [
                f"ip link add eth0 address 02:00:{mac} type veth peer name port{number} netns 1",
                f"nsenter -t 1 -n ip link set port{number} master switch up",
                f"ip address add {self.address}/16 dev eth0",
                "ip link set eth0 up",
                "ip link set lo up",
            ]
        steps += self.root_steps(network, number, mounts)
        user = f"setpriv --reuid {uid} --regid {uid} --clear-groups --no-new-privs"
        script = "\n".join([*steps, f'exec chroot "$root" {user} "$@"'])
        self.env = {"PATH": "/image:/opt/bin:/usr/bin:/usr/sbin", **(env or {})}
        namespaces = ["--mount", "--net"] if own_network else ["--mount"]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                ["unshare", *namespaces, "sh", "-ec", script, "sh", *command],
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    @staticmethod
    def root_steps(network, number, mounts):
        root = network.folder / f"root{number}"
        root.mkdir()
        steps = [f"root={root}", 'mount -t tmpfs -o mode=755 none "$root"', 'cd "$root"']
        steps += ["mkdir -p etc var run", "ln -s /run var/run"]
        steps += [f"ln -s usr/{name} {name}" for name in ("bin", "sbin", "lib", "lib64")]
        steps += [f"ln -s /opt/etc/{name} etc/" for name in ETC_FILES]
        shared = [("/usr", "/usr"), (network.bin, "/opt/bin"), (network.etc, "/opt/etc")]
        for source, path, read_only in [
            *((source, path, True) for source, path in shared),
            ("/dev", "/dev", False),
            ("/proc", "/proc", False),
            *mounts,
        ]:
            inside = shlex.quote("." + path.replace("/var/run/", "/run/"))
            steps += [f"mkdir -p {inside}", f"mount --rbind {source} {inside}"]
            steps += [f"mount -o remount,bind,ro {inside}"] if read_only else []
        return [*steps, 'mount -o remount,ro "$root"']

    def succeeds(self, *command):
        """Runs a command inside."""
        inside = ["nsenter", "-t", str(self.process.pid), "--mount", "--net", "--root", "--wd"]
        return (
            subprocess.run(
                [*inside, *command], env=self.env, check=False, capture_output=True
            ).returncode
            == 0
        )


def new_volume(path, uid=SOUK_UID):
    path.mkdir(parents=True, exist_ok=True)
    os.chown(path, uid, uid)
    return path
