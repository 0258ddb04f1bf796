# SPDX-License-Identifier: Apache-2.0
"""The cases of split_pause.sh."""
import concurrent.futures
import contextlib
import os
import pathlib
import signal
import struct
import subprocess
import sys
import time

import grpc
from nodes import given, lines, run, until
from sample_shop import SKUS, fill

NODES = FIRST, SECOND, THIRD = given()
FOLDER = pathlib.Path(os.environ["FOLDER"])
POOL = concurrent.futures.ThreadPoolExecutor(32)
OUTAGE_S = 7  # a shard without a leader counts as down before this
waiting = {}


def stall(thread, *nodes):
    """An empty name ends the stall."""
    for node in nodes:
        with (FOLDER / f"faults{node}").open("r+b") as file:
            file.seek(16)
            file.write(struct.pack("8s", thread.encode()))


def logged(text):
    return sum(log.read_text().count(text) for log in FOLDER.glob("node?.log"))


def souk(*arguments):
    return subprocess.run([os.environ["SOUK"], *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=60, check=False)


def reason(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        return dict(error.trailing_metadata()).get("souk-reason", error.code().name)
    return None


def split(shard):
    commits = logged('phase="commit"')
    POOL.submit(souk, "shard", "split", str(shard))
    until(lambda: logged('phase="commit"') > commits)


def verification_waits_for_a_slow_replica():
    stall("digest", 3)
    verdict = POOL.submit(FIRST.VerifyShard, shard_id=1, timeout=20)
    time.sleep(16.5)  # the first attempt is given up after 15.5 s
    assert not verdict.done(), verdict.result()
    stall("", 3)
    assert verdict.result().agree, verdict.result()


def verification_names_a_split_that_interrupts_it():
    stall("souk-split", 1, 2, 3)
    waiting["watch"] = POOL.submit(reason, lambda: list(FIRST.WatchStock()))
    verifier = POOL.submit(lambda: next(each for each in (souk("shard", "verify", "1", "--no-scrub", "--deadline", "5s")
                                                          for _ in range(1000)) if each.returncode != 0))
    split(1)
    assert verifier.result().returncode != 3, verifier.result()
    assert reason(FIRST.VerifyShard, shard_id=1, timeout=2) == "SHARD_MOVING"


def calls_wait_and_no_outage_is_reported():
    time.sleep(OUTAGE_S)
    for node in FIRST, SECOND:
        began = time.monotonic()
        assert reason(node.CreateHold, lines=lines(["S4"]), timeout=2) in ("SHARD_MOVING", "DEADLINE_EXCEEDED")
        assert time.monotonic() - began > 1.5
    assert not logged("has no quorum")


def status_names_the_split():
    status = souk("status").stdout
    assert "SHARD_SPLITTING" in status and "out of reach" not in status, status


def a_paused_catalogue_is_not_shown_as_empty():
    began = time.monotonic()
    assert reason(FIRST.Recommend, query="S4", budget={"soft": {"seconds": 2}}) == "SHARD_MOVING"
    assert time.monotonic() - began > 1.5


def a_watch_outlasts_the_pause():
    assert not waiting["watch"].done(), waiting["watch"].result()
    stall("", 1)
    assert waiting["watch"].result() == "EPOCH_CHANGED"


def waiting_calls_run_on_the_halves():
    holds = [POOL.submit(node.CreateHold, lines=lines(["S4", "S9", "S14"])) for node in (FIRST, SECOND)]
    answers = [POOL.submit(node.Recommend, **question) for node in (FIRST, SECOND)
               for question in ({"query": "S4"}, {"placement": "also-bought", "seeds": ["S3"]})]
    time.sleep(8)  # half of the budget
    stall("", 2)
    assert all(each.result().hold.hold_id for each in holds)
    assert all(each.result().items and each.result().coverage.fraction == 1 for each in answers)


def the_next_split_waits_for_the_halves():
    begun = logged('phase="begin"')
    with contextlib.suppress(subprocess.TimeoutExpired):
        ended = subprocess.run([os.environ["SOUK"], "shard", "split", "2"], timeout=3, check=False,
                               env={**os.environ, "SOUK_ADDRESS": sys.argv[5]})  # node 3, which still loads
        raise AssertionError(ended)
    time.sleep(1)  # for the node to notice that the caller has gone
    assert logged('phase="begin"') == begun


def a_half_is_verified_once_every_node_has_it():
    assert reason(FIRST.VerifyShard, shard_id=3) == "SHARD_MOVING"
    stall("", 3)
    until(lambda: souk("status").returncode == 0 and "SHARD_SPLITTING" not in souk("status").stdout)
    assert FIRST.VerifyShard(shard_id=3).agree
    assert "split into shards 3 and 4" in souk("shard", "verify", "1").stdout


def other_shards_still_give_a_partial_answer():
    stall("souk-split", 2, 3)
    split(3)
    answer = FIRST.Recommend(placement="session", session_items=SKUS[4:7], budget={"soft": {"seconds": 2}})
    assert answer.items and answer.coverage.fraction == 0.5, answer


def nodes_that_die_while_loading_are_an_outage():
    for node in SECOND, THIRD:
        os.kill(node.pid, signal.SIGKILL)
    until(lambda: logged('has no quorum" shard=4'))  # which is not being split
    began = time.monotonic()
    until(lambda: logged('has no quorum" shard=5'))
    assert time.monotonic() - began < 2
    assert {reason(FIRST.GetSku, sku_id=sku) for sku in SKUS} == {"QUORUM_LOST"}
    assert "SHARD_SPLITTING" not in souk("status").stdout


def check_pause():
    run(calls_wait_and_no_outage_is_reported)
    run(status_names_the_split)
    run(a_paused_catalogue_is_not_shown_as_empty)


fill(FIRST)
run(verification_waits_for_a_slow_replica)
run(verification_names_a_split_that_interrupts_it)
check_pause()
run(a_watch_outlasts_the_pause)
check_pause()  # node 1 now has the halves, and nobody to elect a leader with
run(waiting_calls_run_on_the_halves)
run(the_next_split_waits_for_the_halves)
run(a_half_is_verified_once_every_node_has_it)
run(other_shards_still_give_a_partial_answer)
run(nodes_that_die_while_loading_are_an_outage)
