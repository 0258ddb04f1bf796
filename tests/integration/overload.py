# SPDX-License-Identifier: Apache-2.0
"""overload.py BIN SECONDS ADDRESSES PID...: the storms of overload.sh, and their judge.

What the nodes take is what 96 callers get who wait for their answers. Three times that is then
sent on a fixed schedule, with libsouk's retries. Writes still succeed, the nodes recover, no leader
changes, and memory grows by no more than the request ids that have to be remembered.
bench/overload measures how many writes succeed.
"""
import itertools
import json
import os
import pathlib
import subprocess
import sys
import time

BIN, SECONDS, ADDRESSES, PIDS = pathlib.Path(sys.argv[1]), float(sys.argv[2]), sys.argv[3], sys.argv[4:]
KEYS = 1000
DEADLINE_S = 2
REQUEST_BYTES = 160  # of a remembered outcome with its share of the index
SLACK_BYTES = 96 << 20  # state batches, memtables and caches fill and empty
LOOK_S = 0.2
SEEDS = itertools.count(1)


def loader(address, *arguments):
    command = [BIN / "souk-load", "--address", address, "--keys", KEYS, "--mix", "adjust",
               "--channels", 2, "--seed", next(SEEDS) << 32, *arguments]
    return subprocess.Popen([str(word) for word in command], stdout=subprocess.PIPE)


def resident_bytes():
    """Of the node that has most."""
    texts = (pathlib.Path("/proc", pid, "status").read_text() for pid in PIDS)
    return max(int(text.partition("VmRSS:")[2].split()[0]) for text in texts) << 10


def load(seconds, *arguments):
    """A loader at each node: writes per second that succeeded, that ended anyhow; memory meanwhile."""
    loaders = [loader(address, "--seconds", seconds, *arguments) for address in ADDRESSES.split(",")]
    memory = []
    while any(one.poll() is None for one in loaders):
        memory.append(resident_bytes())
        time.sleep(LOOK_S)
    seen = [json.load(one.stdout) for one in loaders]
    good = sum(one["ops"] for one in seen) / seconds
    return good, good + sum(one["failed"] for one in seen) / seconds, memory


def terms():
    told = subprocess.check_output([BIN / "souk", "--address", ADDRESSES, "cluster", "status", "-o", "json"])
    return [shard["term"] for shard in json.loads(told)["shards"]]


def expect(is_so, otherwise):
    if not is_so:
        sys.exit(f"FAIL: {otherwise}")


def storm(batch):
    led = terms()
    # Together as long as the storm: compactions come in waves, and a short look misses them.
    calm = (SECONDS / 2, "--batch", batch, "--clients", 32)
    before, _, _ = load(*calm)
    rate = before / batch  # at each of three nodes
    began = time.monotonic()
    good, sent, memory = load(SECONDS, "--batch", batch, "--rate", rate, "--warmup", DEADLINE_S,
                              "--clients", int(rate * DEADLINE_S * 1.2), "--deadline-ms", DEADLINE_S * 1000)
    lasted = time.monotonic() - began  # with the warm-up and the last deadlines, like the memory samples
    after, _, _ = load(*calm)
    early, late = max(memory[:len(memory) // 2]), max(memory[len(memory) // 2:])
    print(f"# {batch} to a message: {before:.0f} writes/s before, {good:.0f} of {sent:.0f} in the storm, "
          f"{after:.0f} afterwards; {early >> 20} MiB halfway, {late >> 20} at the end", flush=True)
    expect(sent >= 2.7 * before, "the loaders fell behind: that was no storm")
    expect(good > 0, "no write succeeded")
    expect(after >= before / 2, "the nodes do not recover")
    if not os.environ.get("SOUK_SANITIZED"):
        expect(late - early <= good * lasted / 2 * REQUEST_BYTES + SLACK_BYTES, "memory grows")
    expect(terms() == led, "leaders changed")
    print(f"ok - in a storm of writes, {batch} to a message, the nodes keep their leaders and recover")


setup = loader(ADDRESSES, "--setup", "--seconds", 0.1, "--warmup", 0)
expect(setup.wait() == 0, "no stock")
storm(1)
storm(50)
