# SPDX-License-Identifier: Apache-2.0
"""tamper.py SOUK_CHECK HISTORY: one lie at a time in a history that passed; each has to be
caught by the invariant it offends. So what the shoppers record is enough to be judged by."""
import json
import subprocess
import sys

ON_HAND = 1
CORRECTION, HOLD = 8, 10


def first(events, **fields):
    return next(event for event in events if fields.items() <= event.items())


def a_read_shows_what_never_was(events):
    first(events, type="ok", f="level")["buckets"][ON_HAND] += 1000


def a_hold_that_was_made_is_refused(events):
    first(events, type="ok", f="hold_create", status="OK")["status"] = "INSUFFICIENT_STOCK"


def a_write_is_not_in_the_ledger(events):
    events.remove(first(events, type="movement", reason=CORRECTION))


def a_write_is_applied_twice(events):
    row = first(events, type="movement", reason=CORRECTION)
    events.insert(events.index(row) + 1, dict(row, index=row["index"] + 1))


def a_hold_takes_from_an_empty_shelf(events):
    row = first(events, type="movement", reason=HOLD)
    row["before"][ON_HAND] = row["after"][ON_HAND] = 0


def a_unit_comes_from_nowhere(events):
    next(event for event in events if event["type"] == "level" and "after" in event)["after"][ON_HAND] += 1


LIES = {
    a_read_shows_what_never_was: "linearizable",
    a_hold_that_was_made_is_refused: "exactly_once",
    a_write_is_not_in_the_ledger: "lost",
    a_write_is_applied_twice: "exactly_once",
    a_hold_takes_from_an_empty_shelf: "oversold",
    a_unit_comes_from_nowhere: "conservation",
}


def main(checker, path):
    for lie, invariant in LIES.items():
        with open(path, encoding="utf-8") as file:
            events = [json.loads(line) for line in file]
        lie(events)
        text = "".join(json.dumps(event, separators=(",", ":")) + "\n" for event in events)
        verdict = subprocess.run([checker, "-"], input=text, text=True, capture_output=True, check=False)
        if verdict.returncode != 1 or f"violation: {invariant} " not in verdict.stdout:
            sys.exit(f"{lie.__name__} is not caught as {invariant}: {verdict.stdout}{verdict.stderr}")


main(*sys.argv[1:])
