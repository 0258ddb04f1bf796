# SPDX-License-Identifier: Apache-2.0
"""read_memory.py ADDRESS ADMIN_ADDRESS PID FOLDER [PART_OF_A_NAME...]: the cases of read_memory.sh."""

import collections
import concurrent.futures
import os
import pathlib
import sys
import time

import costly
import grpc

CLIENT = costly.Client(sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[4]))
STATUS = pathlib.Path("/proc", sys.argv[3], "status")
WANTED = sys.argv[5:] or [""]
BUDGET_MIB = 256
CALLS = 300
STORM_S = 3  # for which no response is read


def resident_mib():
    return int(STATUS.read_text().partition("RssAnon:")[2].split()[0]) >> 10


def outcome(read, call):
    try:
        costly.finish(read, call)
    except grpc.RpcError as error:
        return dict(error.trailing_metadata() or ()).get("souk-reason", error.code().name)
    return "OK"


def succeeds_alone(read, request):
    shed = CLIENT.metrics()["souk_rpc_shed_memory_total"]
    responses = costly.finish(read, CLIENT.start(read.method, [request]))
    assert responses, f"{read}: no response"
    assert CLIENT.metrics()["souk_rpc_shed_memory_total"] == shed, f"{read}: shed on an idle node"
    return sum(map(len, responses))


def hold():
    """Without retries."""
    next(CLIENT.start("CreateHold", [CLIENT.pack("CreateHold", {"lines": costly.hold_lines(3)})]))


def storm(read, request):
    """The clients' flow-control windows stay small, so unread responses wait in the node."""
    peak, outcomes = 0, collections.Counter()
    with CLIENT.connect(("grpc.http2.bdp_probe", 0)) as channel:
        calls = [CLIENT.start(read.method, [request], channel) for _ in range(CALLS)]
        end = time.monotonic() + STORM_S
        while time.monotonic() < end:
            hold()
            peak = max(peak, resident_mib())
            time.sleep(0.05)
        with concurrent.futures.ThreadPoolExecutor(CALLS) as pool:
            ends = [pool.submit(outcome, read, call) for call in calls]
            end = time.monotonic() + STORM_S
            while concurrent.futures.wait(ends, 0.05).not_done:
                peak = max(peak, resident_mib())
                if time.monotonic() > end:
                    for call in calls:
                        call.cancel()
        outcomes.update(each.result() for each in ends)
    return peak, outcomes


def memory_is_returned():
    for _ in range(300):
        working = CLIENT.metrics()["souk_memory_working_bytes"]
        if working < 1 << 20:
            return
        time.sleep(0.1)
    raise AssertionError(f"{working:.0f} bytes of working memory stay in use")


def substitutes_under_costly_exclusions():
    boosts = costly.DOCUMENTS["substring rules"]["rules"]
    rules = [{**rule, "boost": None, "exclude": True} for rule in boosts]
    CLIENT.call("ApplyMerchandising", spec={"rules": rules})
    line = {"sku_id": costly.WIDE[0], "location_id": costly.LOCATIONS[1], "quantity": 1}
    lines = [{**line, "quantity": 900_000}]
    CLIENT.call("CreateHold", lines=lines)
    try:
        CLIENT.call("CreateHold", lines=lines, substitutes=3)
    except grpc.RpcError as error:
        trailers = dict(error.trailing_metadata())
        assert trailers["souk-reason"] == "INSUFFICIENT_STOCK", error
    else:
        raise AssertionError("the hold took more than there is")
    print("ok - a hold's search for substitutes survives rules that leave the loop")


costly.fill(CLIENT)
print(f"# {resident_mib()} MiB with the shop loaded", flush=True)
substitutes_under_costly_exclusions()
for read in (read for read in costly.READS if any(part in str(read) for part in WANTED)):
    request = costly.prepare(CLIENT, read)
    size = succeeds_alone(read, request)
    peak, outcomes = storm(read, request)
    print(f"# {size >> 10} KiB alone; {dict(outcomes)} at {peak} MiB", flush=True)
    assert set(outcomes) <= {"OK", "OVERLOADED", "CANCELLED"}, f"{read}: {outcomes}"
    assert peak < BUDGET_MIB or os.environ.get("SOUK_SANITIZED"), f"{read}: {peak} MiB"
    hold()
    time.sleep(1.1)  # the gauge is sampled once a second
    memory_is_returned()
    print(f"ok - {read} stays within the budget", flush=True)
