# SPDX-License-Identifier: Apache-2.0
"""What the walk of deploy/demo stands on: the command line, nodes that always end, checks."""
import contextlib
import ctypes
import datetime
import json
import os
import select
import signal
import subprocess
import time

START_LIMIT_S = 60
STOP_LIMIT_S = 20
CALL_LIMIT_S = 60
POLL_S = 0.05
PR_SET_PDEATHSIG = 1


class StepFailed(Exception):
    """What the server answered is not what the step promises."""


def check(condition, message):
    if not condition:
        raise StepFailed(message)


def moment(text):
    """A time of an answer, whose fraction is left out when it is 0."""
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))


class Souk:
    """Runs the souk command line against some nodes and reads its JSON."""

    def __init__(self, folder, nodes):
        self.program, self.nodes = str(folder / "souk"), nodes

    @property
    def address(self):
        return ",".join(node.address for node in self.nodes if node.address)

    def run(self, *words, limit_s=CALL_LIMIT_S, output="json"):
        command = [self.program, *map(str, words), "-o", output]
        environment = dict(os.environ, SOUK_ADDRESS=self.address)
        done = subprocess.run(command, env=environment, capture_output=True, text=True,
                              timeout=limit_s, check=False)
        return done.returncode, done.stdout, done.stderr

    @contextlib.contextmanager
    def begin(self, *words):
        """next_line() of a command that shows line after line while others run; ends it."""
        shows = subprocess.Popen([self.program, *map(str, words), "-o", "jsonl"], bufsize=0,
                                 env=dict(os.environ, SOUK_ADDRESS=self.address),
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        wait = select.poll()  # sees all there is, as nothing is read ahead
        wait.register(shows.stdout, select.POLLIN)

        def next_line():
            check(wait.poll(CALL_LIMIT_S * 1000), f"souk {' '.join(map(str, words))} shows nothing")
            return json.loads(shows.stdout.readline())
        try:
            yield next_line
        finally:
            shows.kill()
            shows.wait()
            shows.stdout.close()

    def ask(self, *words, limit_s=CALL_LIMIT_S):
        """The answer of a command that must succeed."""
        code, out, talk = self.run(*words, limit_s=limit_s)
        check(code == 0, f"souk {' '.join(map(str, words))} ended with {code}: {talk.strip()}")
        return json.loads(out)

    def status(self):
        """Also of a cluster that lacks a node."""
        code, out, talk = self.run("status")
        check(code in (0, 3) and out, f"souk status ended with {code}: {talk.strip()}")
        return json.loads(out)

    def attempt(self, *words):
        """(answer, None), or (None, reason) when the server refuses."""
        code, out, talk = self.run(*words)
        if code == 0:
            return json.loads(out), None
        check(code == 1 and out, f"souk {' '.join(map(str, words))} ended with {code}: {talk}")
        return None, json.loads(out)["error"].get("reason", "")


class Node:
    """One soukd, always ended when the tour ends."""

    def __init__(self, folder, data, name=None):
        self.naming = ("--name", name) if name else ()
        self.program, self.data, self.souk = str(folder / "soukd"), data, Souk(folder, [self])
        self.process, self.log = None, data.with_name(data.name + ".log")
        self.address = None

    @staticmethod
    def _die_with_the_tour():
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)

    def port(self, kind):
        with contextlib.suppress(OSError, ValueError):
            return json.loads((self.data / "ports.json").read_text())[kind]
        return None

    def start(self, *flags):
        """On the port of before, if there was one and it is still free: what was told stands."""
        port = self.address.rpartition(":")[2] if self.address else "0"
        try:
            self.start_on(port, *flags)
        except StepFailed:
            self.stop()
            if port == "0":
                raise
            self.start_on("0", *flags)

    def is_ready(self):
        code, out, _ = self.souk.run("status")
        return code in (0, 3) and any(node["ready"] and node["address"] == self.address
                                      for node in json.loads(out)["nodes"])

    def start_on(self, wanted, *flags):
        self.launch(wanted, *flags)
        self.wait_until_ready()

    def launch(self, wanted, *flags):
        with contextlib.suppress(FileNotFoundError):
            (self.data / "ports.json").unlink()
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [self.program, "--dir", str(self.data), "--port", wanted, "--http-port", "0",
                 "--http-require-credentials", "always",
                 *self.naming, *flags],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL, start_new_session=True,
                preexec_fn=self._die_with_the_tour)

    def wait_until_ready(self):
        deadline = time.monotonic() + START_LIMIT_S
        while time.monotonic() < deadline:
            check(self.process.poll() is None,
                  f"soukd ended with {self.process.returncode}: {self.log_end()}")
            port = self.port("client")
            if port:
                self.address = f"127.0.0.1:{port}"
                if self.is_ready():
                    return
            time.sleep(POLL_S)
        raise StepFailed(f"soukd was not ready within {START_LIMIT_S} s: {self.log_end()}")

    def log_end(self):
        with contextlib.suppress(OSError):
            return "\n".join(self.log.read_text(errors="replace").splitlines()[-5:])
        return "no log"

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        if self.process is None or self.process.poll() is not None:
            return
        self.process.terminate()
        try:
            self.process.wait(STOP_LIMIT_S)
        except subprocess.TimeoutExpired:
            self.kill()


def stop_all(nodes):
    """At once, since each of them waits for the others' word."""
    for node in nodes:
        if node.process is not None and node.process.poll() is None:
            node.process.send_signal(signal.SIGCONT)
            node.process.terminate()
    for node in nodes:
        node.stop()
