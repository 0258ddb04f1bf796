# SPDX-License-Identifier: Apache-2.0
"""souk stock watch."""
import shlex

from world import *


def watch(world, server, *words):
    return start_souk(server, "stock", "watch", *words)


def started_watch(world, server, *words):
    """Shows every change from now on, however late it connects: an earlier watch supplies its token."""
    file = world.work / f"{world.name()}.token"
    with watch(world, server, *words, "--token-file", str(file)) as earlier:
        try:
            deadline = time.monotonic() + CALL_SECONDS
            while not (token := file.exists() and file.read_text().strip()):
                assert time.monotonic() < deadline, "the watch did not start"
                time.sleep(0.02)
        finally:
            earlier.kill()
    return watch(world, server, *words, "--token", token)


def lines(process, count):
    return [json.loads(process.stdout.readline()) for _ in range(count)]


def test_a_watch_shows_levels_then_changes_and_goes_on_from_its_token(world):
    server = world.shared
    sku = server.sku(world.name(), 5)
    process = watch(world, server, sku, "-o", "jsonl")
    level, = lines(process, 1)
    same((level["event"], level["sku_id"], level["on_hand"]), ("level", sku, 5))
    server.adjust(sku, 2, reference="po-7")
    change, = lines(process, 1)
    same((change["event"], change["on_hand"], change["on_hand_change"], change["reference"]),
         ("change", 7, 2, "po-7"))
    same(change["available"], 7)
    process.send_signal(signal.SIGINT)
    _, err = process.communicate(timeout=20)
    same(process.returncode, 0)
    token = err.split("--token ")[1].split()[0]
    server.adjust(sku, 1)
    out, err = watch(world, server, sku, "--token", token, "--limit", "1", "-o",
                     "json").communicate(timeout=20)
    same([event["on_hand"] for event in json.loads(out)["events"]], [8])


def gone_on(world, server, err):
    """The changes that the command told at the end of a watch shows, with this much more."""
    command = shlex.split(err.split("go on from here with: ")[1].splitlines()[0])
    same(command[:3], ["souk", "stock", "watch"])
    out, err = watch(world, server, *command[3:], "-o", "json").communicate(timeout=20)
    return [event["on_hand"] for event in json.loads(out)["events"]], err


def test_the_command_told_at_the_end_of_a_watch_goes_on_with_all_that_was_asked_for(world):
    server = world.shared
    skus = [server.sku(world.name(), 5) for _ in range(2)]
    other = server.sku(world.name(), 5)
    process = started_watch(world, server, *skus, "--location", "main", "--changes-only", "--alerts",
                            "low_stock", "--low-stock", "4", "--limit", "1")
    server.adjust(other, -1)
    server.adjust(skus[0], -1)
    _, err = process.communicate(timeout=20)
    same(process.returncode, 0)
    for sku, quantity in ((other, -2), (skus[0], 3), (skus[1], -3)):
        server.adjust(sku, quantity)
    shown, err = gone_on(world, server, err)
    same(shown, [2])
    server.adjust(skus[0], -6)
    same(gone_on(world, server, err)[0], [1])


def token_in(err):
    return err.split("go on from here with: ")[1].split("--token ")[1].split()[0]


def token_before_batch(world, server, sku, count):
    """Returns a token, after which one batch raises on_hand from 0 to `count`, one by one."""
    process = watch(world, server, sku, "-o", "jsonl", "--limit", "1")
    lines(process, 1)
    server.adjust(sku, -1)
    token = token_in(process.communicate(timeout=20)[1])
    batch = start_souk(server, "stock", "batch", "-", stdin=subprocess.PIPE)
    _, err = batch.communicate("sku_id,location_id,delta\n" + f"{sku},main,1\n" * count, timeout=20)
    same((batch.returncode, err), (0, err))
    return token


def test_a_limit_inside_a_batch_makes_progress_and_loses_nothing(world):
    server = world.shared
    sku = server.sku(world.name(), 1)
    token, seen = token_before_batch(world, server, sku, 5), []
    while len(seen) < 5:
        out, err = watch(world, server, sku, "--token", token, "--limit", "1", "-o",
                         "json").communicate(timeout=20)
        token = json.loads(out)["resume_token"]
        same(token_in(err), token)
        seen += [event["on_hand"] for event in json.loads(out)["events"]]
    same(seen, [1, 2, 3, 4, 5])


def run_into(server, path, *words, size_max="unlimited"):
    """Runs souk with its output in a file; returns what it said about failing."""
    with open(path, "w") as out:
        done = subprocess.run(
            ["prlimit", f"--fsize={size_max}", SOUK, "--address", server.address, *words],
            stdout=out, stderr=subprocess.PIPE, text=True, timeout=10)
    same((words, done.returncode), (words, 1))
    return done.stderr


def test_a_watch_that_cannot_write_stops_with_a_token_before_the_lost_rows(world):
    server = world.shared
    sku = server.sku(world.name(), 1)
    token = token_before_batch(world, server, sku, 20)
    for form in (["-o", "table"], ["-o", "jsonl"], ["-o", "json", "--limit", "20"]):
        path = world.work / "changes"
        err = run_into(server, path, "stock", "watch", sku, "--token", token, *form, size_max=1024)
        assert "cannot write to standard output: File too large" in err, err
        out, _ = watch(world, server, sku, "--token", token_in(err), "--limit", "20", "-o",
                       "json").communicate(timeout=20)
        same([event["on_hand"] for event in json.loads(out)["events"]], list(range(1, 21)))


def test_every_command_says_that_it_cannot_write(world):
    server = world.shared
    server.create_hold(server.sku(world.name(), 5))
    for words in ("stock list", "stock list -o jsonl", "stock list -o yaml", "stock list -o csv",
                  "manual", "version", "merchandising get", "stock watch", "hold watch", "export stock -",
                  "top --interval 50ms", "call StockService/WatchStock {}"):
        err = run_into(server, "/dev/full", *words.split())
        same((words, err.count("No space left on device"), err.count("standard output")), (words, 1, 1))


def test_a_watch_outlives_its_server(world):
    folder = world.work / f"node{next(world.numbers)}"
    server = world.start("--sku-shards", "2", folder=folder)
    server.location_id("main")
    skus = [server.sku(f"s{i}", 0) for i in range(4)]
    process = watch(world, server, "-o", "jsonl", "--limit", "12")
    same(sorted(level["sku_id"] for level in lines(process, 4)), skus)
    for sku in skus:
        server.adjust(sku, 1)
    same(sorted(change["sku_id"] for change in lines(process, 4)), skus)
    port = server.ports["client"]
    server.end(signal.SIGKILL)
    server = Server(world.soukd, folder, "--port", str(port))
    for sku in skus:
        server.adjust(sku, 1)
        server.adjust(sku, 1)
    out, err = process.communicate(timeout=40)
    same(process.returncode, 0)
    told = [json.loads(line) for line in out.splitlines()]
    same(sorted((change["sku_id"], change["on_hand"]) for change in told),
         [(sku, units) for sku in skus for units in (2, 3)])
    same(server.end(), 0)


def test_a_watch_of_alerts_is_a_table_that_grows(world):
    server = world.shared
    sku = server.sku(world.name(), 5)
    process = started_watch(world, server, sku, "--changes-only", "--alerts", "low_stock,back_in_stock",
                            "--low-stock", "2", "--limit", "2")
    for quantity in (-1, -2, -2, 1):
        server.adjust(sku, quantity)
    out, err = process.communicate(timeout=20)
    same(process.returncode, 0)
    rows = out.splitlines()
    assert rows[0].split()[:3] == ["TIME", "SKU", "LOCATION"], out
    same([row.split()[-1] for row in rows[1:]], ["low_stock", "back_in_stock"])
    same((rows[0].split()[-3], [row.split()[-3] for row in rows[1:]]), ("AVAILABLE", ["2", "1"]))


def test_what_is_no_watch_is_said_so(world):
    server = world.shared
    for words, code, told in ((["--alerts", "fire"], 2, "low_stock"),
                              (["--token", "x"], 1, "resume_token"),
                              ([".."], 1, "sku_ids")):
        process = watch(world, server, *words)
        _, err = process.communicate(timeout=20)
        assert process.returncode == code and told in err, (words, process.returncode, err)
    with world.server("--watch-keep-s", "1") as short:
        short.location_id("main")
        sku = short.sku("a", 1)
        process = watch(world, short, "-o", "jsonl")
        lines(process, 1)
        short.adjust(sku, 1)
        lines(process, 1)
        process.send_signal(signal.SIGINT)
        token = process.communicate(timeout=20)[1].split("--token ")[1].split()[0]
        short.adjust(sku, 1)
        time.sleep(1.3)
        short.adjust(sku, 1)
        process = watch(world, short, "--token", token)
        _, err = process.communicate(timeout=20)
        assert process.returncode == 1 and "try: souk stock watch --token" in err, err
