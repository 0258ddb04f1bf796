# SPDX-License-Identifier: Apache-2.0
"""Watches of holds: those that are open, then what becomes of them; and souk hold watch."""
from world import *

CREATED, EXTENDED, COMMITTED, FULFILLED, RELEASED, EXPIRED, CANCELLED = (
    getattr(hold_pb2, f"HOLD_CHANGE_KIND_{name}") for name in (
        "CREATED", "EXTENDED", "COMMITTED", "FULFILLED", "RELEASED", "EXPIRED", "CANCELLED"))


class Watch:
    """One WatchHolds, message by message."""

    def __init__(self, server, timeout=CALL_SECONDS, **options):
        self.answers = server.hold.WatchHolds(hold_pb2.WatchHoldsRequest(**options),
                                               timeout=timeout)
        self.token = ""

    def message(self):
        answer = next(self.answers)
        self.token = answer.resume_token or self.token
        return answer

    def snapshot(self):
        """The state of each hold of the snapshot, up to its end."""
        holds = {}
        while True:
            answer = self.message()
            same(answer.WhichOneof("message"), "snapshot")
            holds.update({hold.hold_id: hold.state for hold in answer.snapshot.holds})
            if answer.snapshot.complete:
                assert answer.resume_token, answer
                return holds

    def changes(self, count):
        """So many changes; heartbeats are passed over."""
        changes = []
        while len(changes) < count:
            changes.extend(self.message().changes.changes)
        same(len(changes), count)
        return changes

    def close(self):
        self.answers.cancel()


def told(changes):
    return [(change.hold.hold_id, change.kind) for change in changes]


def end(server, call, hold_id, **fields):
    message = getattr(hold_pb2, f"{call}Request")(request_id=uuid7(), hold_id=hold_id, **fields)
    return getattr(server.hold, call)(message, timeout=CALL_SECONDS)


def test_a_watch_of_an_owner_tells_the_open_holds_then_every_change_in_order(world):
    server = world.shared
    sku, owner = server.sku(world.name(), 20), world.name("cart")
    old, gone = (server.create_hold(sku, owner=owner).hold.hold_id for _ in range(2))
    end(server, "ReleaseHold", gone)
    watch = Watch(server, owner=owner)
    same(watch.snapshot(), {old: hold_pb2.HOLD_STATE_HELD})
    new = server.create_hold(sku, 5, owner=owner).hold.hold_id
    server.create_hold(sku, owner=world.name("other"))
    end(server, "ExtendHold", new, ttl=duration(3000))
    end(server, "CommitHold", new, lines=[hold_pb2.HoldLine(sku_id=sku, quantity=3)])
    end(server, "FulfilHold", new)
    end(server, "CommitHold", old)
    end(server, "CancelHold", old)
    changes = watch.changes(6)
    same(told(changes), [(new, CREATED), (new, EXTENDED), (new, COMMITTED), (new, FULFILLED),
                         (old, COMMITTED), (old, CANCELLED)])
    same([c.hold.lines[0].granted for c in changes[:4]], [5, 5, 3, 3])
    same(changes[3].hold, server.hold.GetHold(
        hold_pb2.GetHoldRequest(hold_id=new), timeout=CALL_SECONDS).hold)
    watch.close()


def test_a_watch_of_ids_tells_ended_holds_too_and_expiry_by_itself(world):
    server = world.shared
    sku = server.sku(world.name(), 20)
    ended, short, other = (server.create_hold(sku, ttl=duration(ttl)).hold.hold_id
                           for ttl in (60, 0.5, 60))
    end(server, "ReleaseHold", ended)
    watch = Watch(server, hold_ids=[short, ended])
    same(watch.snapshot(), {short: hold_pb2.HOLD_STATE_HELD, ended: hold_pb2.HOLD_STATE_RELEASED})
    end(server, "ReleaseHold", other)
    same(told(watch.changes(1)), [(short, EXPIRED)])
    watch.close()


def test_a_watch_of_holds_over_shards_goes_on_from_its_token_over_a_death(world):
    folder = world.work / f"node{next(world.numbers)}"
    flags = ("--sku-shards", "3", "--shard-loops", "2", "--watch-heartbeat-ms", "50")
    server = world.start(*flags, folder=folder)
    server.location_id("main")
    skus = [server.sku(f"s{i}", 50) for i in range(12)]

    def create(first, count):
        lines = [hold_pb2.HoldLine(sku_id=sku, quantity=1) for sku in skus[first:first + count]]
        return server.hold.CreateHold(hold_pb2.CreateHoldRequest(
            request_id=uuid7(), lines=lines), timeout=CALL_SECONDS).hold.hold_id

    watch = Watch(server)
    same(watch.snapshot(), {})
    holds = [create(i, 4) for i in range(8)]
    same(sorted(told(watch.changes(8))), sorted((hold, CREATED) for hold in holds))
    while watch.message().WhichOneof("message") != "heartbeat":
        pass
    end(server, "CommitHold", holds[0])
    server.end(signal.SIGKILL)
    server = world.start(*flags, folder=folder)
    again = Watch(server, resume_token=watch.token)
    end(server, "ReleaseHold", holds[7])
    same(sorted(told(again.changes(2))), sorted([(holds[0], COMMITTED), (holds[7], RELEASED)]))
    again.close()
    watch = Watch(server)
    same(len(watch.snapshot()), 7)
    watch.close()
    same(server.end(), 0)


def test_a_snapshot_has_a_hold_over_shards_that_was_just_acknowledged(world):
    server = world.start("--sku-shards", "3", "--shard-loops", "2")
    server.location_id("main")
    lines = [hold_pb2.HoldLine(sku_id=server.sku(f"s{i}", 1000), quantity=1) for i in range(8)]
    for _ in range(100):
        hold = server.hold.CreateHold(hold_pb2.CreateHoldRequest(
            request_id=uuid7(), lines=lines), timeout=CALL_SECONDS).hold
        watch = Watch(server, hold_ids=[hold.hold_id])
        same(watch.snapshot(), {hold.hold_id: hold_pb2.HOLD_STATE_HELD})
        watch.close()
    same(server.end(), 0)


def test_old_and_foreign_tokens_of_holds_are_refused(world):
    with world.server("--watch-keep-s", "1") as server:
        server.location_id("main")
        sku = server.sku("a", 50)
        watch = Watch(server, changes_only=True)
        watch.message()
        server.create_hold(sku)
        watch.close()
        time.sleep(1.3)
        last = server.create_hold(sku).hold.hold_id
        refusal = refused(lambda: Watch(server, resume_token=watch.token).changes(1),
                          "OUT_OF_RANGE", "RESUME_POINT_COMPACTED", "resume_token")
        again = Watch(server, resume_token=refusal.metadata["oldest_token"])
        same(told(again.changes(1)), [(last, CREATED)])
        again.close()
        # What a watch of stock goes on from is no place among holds.
        stock = server.stock.WatchStock(stock_pb2.WatchStockRequest(changes_only=True),
                                        timeout=CALL_SECONDS)
        token = next(stock).resume_token
        stock.cancel()
        for options, field in (({"resume_token": token}, "resume_token"),
                               ({"resume_token": "x"}, "resume_token")):
            refused(lambda: Watch(server, **options).message(), "INVALID_ARGUMENT", "BAD_TOKEN",
                    field)
        for options, field in (({"hold_ids": ["nothing"]}, "hold_ids[0]"),
                               ({"hold_ids": [".."]}, "hold_ids[0]"),
                               ({"hold_ids": ["a"] * 1001}, "hold_ids"),
                               ({"owner": "o" * 129}, "owner")):
            refused(lambda: Watch(server, **options).message(), "INVALID_ARGUMENT", "INVALID",
                    field)


def test_a_watcher_of_holds_that_reads_too_slowly_is_sent_away_with_its_token(world):
    with world.server("--watch-slow-max-ms", "300") as server:
        server.location_id("main")
        sku = server.sku("a" * 128, 1 << 40)
        watch = Watch(server, timeout=60)
        same(watch.snapshot(), {})
        for _ in range(8):
            requests = [hold_pb2.CreateHoldRequest(
                request_id=uuid7(), owner=uuid7(), reference="r" * 128,
                lines=[hold_pb2.HoldLine(sku_id=sku, quantity=1)] * 20) for _ in range(500)]
            server.hold.BatchCreateHolds(
                hold_pb2.BatchCreateHoldsRequest(requests=requests), timeout=60)
        time.sleep(1)
        seen = []

        def take(watch):
            for answer in watch.answers:
                watch.token = answer.resume_token or watch.token
                seen.extend(change.hold.hold_id for change in answer.changes.changes)
                if len(seen) == 4000:
                    return

        refusal = refused(lambda: take(watch), "RESOURCE_EXHAUSTED", "WATCH_TOO_SLOW")
        assert 0 < len(seen) < 4000, len(seen)
        resume_slow_watch(refusal, lambda token: Watch(server, timeout=60, resume_token=token), take)
        same(len(set(seen)), 4000)


def test_souk_hold_watch_shows_holds_then_changes_and_goes_on_from_its_token(world):
    server = world.shared
    sku, owner = server.sku(world.name(), 20), world.name("cart")
    hold = server.create_hold(sku, 2, owner=owner).hold.hold_id
    process = start_souk(server, "hold", "watch", "--owner", owner, "-o", "jsonl")
    first = json.loads(process.stdout.readline())
    same((first["event"], first["hold_id"], first["state"]), ("hold", hold, "held"))
    end(server, "CommitHold", hold)
    change = json.loads(process.stdout.readline())
    same((change["event"], change["hold_id"], change["lines"][0]["granted"]),
         ("committed", hold, 2))
    process.send_signal(signal.SIGINT)
    _, err = process.communicate(timeout=20)
    same(process.returncode, 0)
    token = err.split("--token ")[1].split()[0]
    end(server, "CancelHold", hold)
    out, _ = start_souk(server, "hold", "watch", "--owner", owner, "--token", token, "--limit",
                        "1", "-o", "json").communicate(timeout=20)
    same([event["event"] for event in json.loads(out)["events"]], ["cancelled"])
    out, _ = start_souk(server, "hold", "watch", hold, "--token", token, "--limit",
                        "1").communicate(timeout=20)
    same(out.splitlines()[0].split()[:3], ["TIME", "HOLD", "EVENT"])
    same(out.splitlines()[1].split()[2], "cancelled")
    process = start_souk(server, "hold", "watch", "nothing")
    _, err = process.communicate(timeout=20)
    assert process.returncode == 1 and "hold_ids[0]" in err, (process.returncode, err)
