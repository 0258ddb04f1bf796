# SPDX-License-Identifier: Apache-2.0
"""Saves each job's outcome when it ends, by source tree and selection, so that a run can resume."""
import dataclasses
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from . import jobs, places

# The options that decide what runs. --skip is not one, so a resumed run includes what it left out.
SELECTION = ("names", "quick", "ci", "slice", "release", "soak", "repeat", "preset")
KEY_DIGITS = 12


def source_files():
    listed = subprocess.run(["git", "-C", places.TOP, "ls-files", "-zco", "--exclude-standard"],
                            capture_output=True, check=False)
    if listed.stdout:
        return {places.TOP / os.fsdecode(name) for name in listed.stdout.split(b"\0")}
    return {path for path in places.TOP.rglob("*")
            if not path.is_relative_to(places.BUILD) and "__pycache__" not in path.parts}


def tree_key():
    """A hash of the sources, committed or not. It omits the durations, which a run may rewrite."""
    digest = hashlib.sha256()
    for path in sorted(source_files() - {places.DURATIONS}):
        if path.is_file():
            digest.update(bytes(path.relative_to(places.TOP)) + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:KEY_DIGITS]


def selection_of(options):
    return {name: getattr(options, name) for name in SELECTION}


def last_long_run():
    """The options of this tree's latest release check or soak, or None."""
    path = places.RESULTS / tree_key() / "last.json"
    return json.loads(path.read_text()) if path.exists() else None


def write_atomically(path, document):
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_suffix(".partial")
    with open(partial, "w", encoding="utf-8") as out:
        json.dump(document, out)
        out.flush()
        os.fsync(out.fileno())
    partial.replace(path)


class Run:
    def __init__(self, options):
        selection = selection_of(options)
        self.tree = tree_key()
        self.root = places.RESULTS / self.tree
        self.directory = self.root / hashlib.sha256(json.dumps(selection).encode()).hexdigest()[:KEY_DIGITS]
        if not options.resume:
            shutil.rmtree(self.directory, ignore_errors=True)
        if (options.release or options.soak) and not options.names:
            write_atomically(self.root / "last.json", selection | {"strict": options.strict})

    def outcomes(self):
        """What has been saved, by the job's full name."""
        found = {}
        for path in self.directory.glob("*/*.json"):
            fields = json.loads(path.read_text())
            fields["results"] = [jobs.Result(**result) for result in fields["results"]]
            found[f"{path.parent.name}/{path.stem}"] = jobs.Outcome(**fields)
        return found

    def save(self, job, outcome):
        if outcome.has(jobs.FAIL):
            log = self.keep_log(job)
            for result in outcome.results:
                result.log = str(log)
        write_atomically(self.directory / f"{job.full_name}.json", dataclasses.asdict(outcome))

    def keep_log(self, job):
        """Copies the log and the sanitizers' reports to where no later run overwrites them."""
        parent = self.root / "failed"
        parent.mkdir(parents=True, exist_ok=True)
        kept = pathlib.Path(tempfile.mkdtemp(prefix=f"{job.group}-{job.round_name}-", dir=parent))
        shutil.copytree(job.reports(), kept, dirs_exist_ok=True)
        return shutil.copy(job.log(), kept / "log")
