# SPDX-License-Identifier: Apache-2.0
"""souk hold stream, hold batch and stock batch: a row, an answer."""
import concurrent.futures
import types

from world import *


def run(server, *words, text=None, code=0):
    """(JSON, stderr) of a command that has to end with this exit code."""
    process = start_souk(server, *map(str, words), "-o", "json", stdin=subprocess.PIPE)
    out, err = process.communicate(text, timeout=60)
    same((process.returncode, err if process.returncode != code else ""), (code, ""))
    return json.loads(out) if out else {}, err


def by_row(answer):
    return {line["row"]: line for line in answer["answers"]}


def test_every_row_of_carts_is_a_hold_or_says_why_not(world):
    server = world.shared
    sku, tea = server.sku(world.name(), 10), server.sku(world.name(), 10)
    file = world.work / world.name("carts")
    file.write_text("owner,lines,ttl,request_id\n"
                    f"ann,{sku}:2 {tea}@main,5m,{uuid7()}\n"
                    f"bob,{sku}:9,,{uuid7()}\n"
                    f"cid,{sku}:x y:0,,\n"
                    f"dan,{world.name('none')},,\n"
                    f"eve,{tea}:3,soon,\n"
                    f"fay,{tea}:3,,order-{sku}\n")
    for command in ("stream", "batch"):
        answer, err = run(server, "hold", command, file, code=1)
        rows = by_row(answer)
        same([rows[row].get("reason") for row in range(1, 7)],
             [None, "INSUFFICIENT_STOCK", "INVALID", "NOT_FOUND", "INVALID", None])
        assert "QTY from 1" in rows[3]["message"] and "ttl" in rows[5]["message"], rows
        same((answer["held"], answer["refused"], answer["complete"]), (2, 4, True))
        # The second command is told what the first has made.
        same(answer["replayed"], 0 if command == "stream" else 2)
        assert "2 held" in err and "4 refused" in err, err
    same((server.level(sku).held, server.level(tea).held), (2, 4))


def test_carts_that_come_one_by_one_are_answered_at_once(world):
    server, sku = world.shared, world.name()
    server.sku(sku, 10)
    process = start_souk(server, "hold", "stream", "-", "-o", "jsonl", stdin=subprocess.PIPE)
    for number in range(1, 4):
        process.stdin.write(json.dumps({"lines": f"{sku}:1", "owner": "o", "best_effort": True}) + "\n")
        process.stdin.flush()
        answer = json.loads(process.stdout.readline())
        same((answer["row"], len(answer["hold_id"]) > 0), (number, True))
    process.stdin.write('{"lines": "a", "ttl": "red"}\nno json\n')
    process.stdin.flush()
    same([json.loads(process.stdout.readline())["reason"] for _ in range(2)], ["INVALID"] * 2)
    process.stdin.close()
    same(process.wait(20), 1)
    same(server.level(sku).held, 3)


def test_carts_are_held_once_though_their_server_is_killed(world):
    folder = world.work / f"node{next(world.numbers)}"
    server = world.start(folder=folder)
    server.location_id("main")
    server.sku("a", 100000)
    process = start_souk(server, "hold", "stream", "-", "-o", "json", "--outage", "30s",
                         stdin=subprocess.PIPE)
    for number in range(3000):
        process.stdin.write(json.dumps({"lines": "a:1"}) + "\n")
        if number == 1500:
            process.stdin.flush()
            server.end(signal.SIGKILL)
            server = world.start("--port", str(server.ports["client"]), folder=folder)
    out, err = process.communicate(timeout=60)
    answer = json.loads(out)
    same((process.returncode, answer["held"], server.level("a").held), (0, 3000, 3000))
    same(len({line["hold_id"] for line in answer["answers"]}), 3000)
    assert "trying again" in err, err
    same(server.end(), 0)


def test_a_stream_of_carts_keeps_to_its_window(world):
    def respond(requests, context):
        """Answers nothing, and ends the stream once the client has had time to overrun."""
        def read():
            with contextlib.suppress(grpc.RpcError):
                for request in requests:
                    sizes.append(len(request.requests))
        sizes.append(len(next(requests).requests))
        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        reader.join(0.3)
        context.abort(grpc.StatusCode.PERMISSION_DENIED, "enough")

    mock = grpc.server(concurrent.futures.ThreadPoolExecutor(1), handlers=[
        grpc.method_handlers_generic_handler("souk.v1.HoldService", {
            "StreamHolds": grpc.stream_stream_rpc_method_handler(
                respond, hold_pb2.StreamHoldsRequest.FromString)})])
    server = types.SimpleNamespace(address=f"127.0.0.1:{mock.add_insecure_port('127.0.0.1:0')}")
    carts = world.work / "window.csv"
    carts.write_text("lines\n" + 2000 * "a:1\n")
    mock.start()
    try:
        for window in 1, 10, 512:
            sizes = []
            run(server, "hold", "stream", carts, "--window", window, code=1)
            assert window / 2 <= sum(sizes) <= window, (window, sizes)
    finally:
        mock.stop(0)


def test_a_file_of_adjustments_is_decided_row_by_row(world):
    server, sku = world.shared, world.name()
    server.sku(sku, 1)
    text = ("sku_id,location_id,delta,reason,request_id,request_time\n"
            f"{sku},main,+5,receipt,{sku}-1,2026-05-01T08:26:00Z\n"
            f"{sku},main,-9,,,\n{sku},main,0,,,\n{sku},nowhere,1,,,\n{sku},main,-2,damage,{uuid7()},\n")
    late = text.replace("2026-05-01T08:26:00Z", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
    for again in (0, 2):
        answer, _ = run(server, "stock", "batch", "-", text=late, code=1)
        rows = by_row(answer)
        same([rows[row].get("reason") for row in range(1, 6)],
             [None, "INSUFFICIENT_STOCK", "INVALID", "NOT_FOUND", None])
        same((rows[5]["on_hand"], answer["adjusted"], answer["replayed"]), (4, 2, again))
    same(server.level(sku).on_hand, 4)


def test_a_file_that_is_wrong_as_a_whole_says_how_and_sends_nothing(world):
    server = world.shared
    for text, why in (("sku,qty\n", "'sku', 'qty'"), ("owner\n", "lines is missing")):
        _, err = run(server, "hold", "stream", "-", text=text, code=1)
        assert why in err and "--help" in err, err
    _, err = run(server, "hold", "batch", world.work / "no-such-file", code=1)
    assert "No such file" in err, err
    _, err = run(server, "hold", "stream", "-", "--window", "0", text="", code=2)
    assert "--window" in err, err
