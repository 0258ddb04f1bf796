# SPDX-License-Identifier: Apache-2.0
"""One page in headless Chromium, driven over the DevTools protocol's pipe."""
import contextlib
import json
import os
import signal
import subprocess
import time

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--remote-debugging-pipe"]
WAIT_S = 60


class PageChangedError(Exception):
    """The page navigated while a command was under way."""


class Browser:
    def __init__(self, profile):
        as_root = ["--no-sandbox"] if os.geteuid() == 0 else []  # else it does not start
        # Chromium reads commands from descriptor 3 and answers on 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 < /dev/null > /dev/null 2>&1', "sh",
             os.environ.get("SOUK_CHROMIUM", "chromium"), *FLAGS, *as_root,
             f"--user-data-dir={profile}", "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True)
        self.unread, self.sent, self.session = b"", 0, {}
        self.problems = []  # uncaught exceptions and violations of the page's policy
        target = self.send("Target.createTarget", url="about:blank")
        self.session = self.send("Target.attachToTarget", flatten=True, **target)
        self.send("Runtime.enable")
        self.send("Log.enable")

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def receive(self):
        while b"\0" not in self.unread:
            more = self.process.stdout.read(1 << 16)
            assert more, "Chromium has exited"
            self.unread += more
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def send(self, method, **params):
        self.sent += 1
        command = {"id": self.sent, "method": method, "params": params, **self.session}
        self.process.stdin.write(json.dumps(command).encode() + b"\0")
        while (message := self.receive()).get("id") != self.sent:
            source = message.get("params", {}).get("entry", {}).get("source")
            if message.get("method") == "Runtime.exceptionThrown" or source == "security":
                self.problems.append(message["params"])
        if any(words in message.get("error", {}).get("message", "") for words in ("navigated", "context was destroyed")):
            raise PageChangedError(message)
        assert "error" not in message, message
        return message["result"]

    def evaluate(self, expression):
        reply = self.send("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in reply, reply["exceptionDetails"]["exception"]
        return reply["result"].get("value")

    def texts(self, selector):
        return self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})]"
                             ".map((node) => node.textContent)")

    def shows(self, selector, text):
        try:
            return any(text in found for found in self.texts(selector))
        except PageChangedError:  # a click is still loading the page that is awaited
            return False

    def wait_for(self, selector, text, meanwhile=lambda: None):
        deadline = time.monotonic() + WAIT_S
        while not self.shows(selector, text):
            assert time.monotonic() < deadline, (
                f"no {text!r} in {selector}: {self.texts('body')} {self.problems}")
            meanwhile()
            time.sleep(0.2)

    def click(self, selector, text):
        self.wait_for(selector, text)
        self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})]"
                      f".find((node) => node.textContent.includes({json.dumps(text)})).click()")

    def press(self, key, code, text=""):
        for kind in "keyDown", "keyUp":
            self.send("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, text=text)

    def submit(self, section, **fields):
        self.wait_for(f"#{section} form", "")
        self.evaluate(f"""{{
            const form = document.querySelector("#{section} form");
            for (const [name, value] of Object.entries({json.dumps(fields)})) {{
                form.elements[name].value = value;
            }}
            form.querySelector("button").click();
        }}""")
