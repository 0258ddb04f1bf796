# SPDX-License-Identifier: Apache-2.0
"""The life of a hold at its edges."""
import time

from world import *
from cases_cli import souk
from cases_watch import Watch as StockWatch
from cases_watch_holds import Watch


def change(server, what, hold_id, request_id=None):
    request = getattr(hold_pb2, f"{what}HoldRequest")
    return getattr(server.hold, f"{what}Hold")(
        request(request_id=request_id or uuid7(), hold_id=hold_id), timeout=CALL_SECONDS).hold


def retake(server, hold_id, lines=()):
    return server.hold.CommitHold(hold_pb2.CommitHoldRequest(
        request_id=uuid7(), hold_id=hold_id, late_commit=hold_pb2.LATE_COMMIT_RETAKE,
        lines=lines), timeout=CALL_SECONDS)


def test_an_expired_hold_is_sold_again(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    hold = server.create_hold(sku_id, ttl=duration(0.2)).hold
    refused(lambda: server.create_hold(sku_id), "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    deadline = time.monotonic() + 10
    while server.level(sku_id).available == 0:
        assert time.monotonic() < deadline, "the hold did not expire"
        time.sleep(0.02)
    other = server.create_hold(sku_id).hold
    same(server.hold.GetHold(hold_pb2.GetHoldRequest(hold_id=hold.hold_id)).hold.state,
         hold_pb2.HOLD_STATE_EXPIRED)
    refused(lambda: change(server, "Commit", hold.hold_id), "FAILED_PRECONDITION", "HOLD_EXPIRED")
    refused(lambda: retake(server, hold.hold_id), "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    change(server, "Release", other.hold_id)
    answer = retake(server, hold.hold_id)
    same((answer.retaken, answer.hold.state), (True, hold_pb2.HOLD_STATE_COMMITTED))
    same((retake(server, hold.hold_id).retaken, server.level(sku_id).committed), (False, 1))


def test_a_late_commit_takes_all_of_a_cart_again_or_nothing(world):
    server = world.shared
    skus = [server.sku(world.name(), on_hand=1) for _ in range(6)]  # on several shards
    hold = server.create_hold(None, ttl=duration(1), lines=[
        hold_pb2.HoldLine(sku_id=sku, quantity=1) for sku in skus]).hold
    deadline = time.monotonic() + 10
    while any(server.level(sku).available == 0 for sku in skus):
        assert time.monotonic() < deadline, "the hold did not expire"
        time.sleep(0.02)
    other = server.create_hold(skus[5]).hold
    refused(lambda: retake(server, hold.hold_id), "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    same([server.level(sku).held for sku in skus], [0] * 5 + [1])
    change(server, "Release", other.hold_id)
    answer = retake(server, hold.hold_id)
    same((answer.retaken, answer.hold.state), (True, hold_pb2.HOLD_STATE_COMMITTED))
    same([server.level(sku).committed for sku in skus], [1] * 6)


def test_a_best_effort_hold_has_of_each_line_what_there_is(world):
    server = world.shared
    skus = [server.sku(world.name(), on_hand=units) for units in range(1, 7)]  # several shards
    hold = server.create_hold(None, mode=hold_pb2.HOLD_MODE_BEST_EFFORT, lines=[
        hold_pb2.HoldLine(sku_id=sku, quantity=4) for sku in skus]).hold
    same([line.granted for line in hold.lines], [1, 2, 3, 4, 4, 4])
    same([server.level(sku).held for sku in skus], [1, 2, 3, 4, 4, 4])
    change(server, "Commit", hold.hold_id)
    same(change(server, "Fulfil", hold.hold_id).state, hold_pb2.HOLD_STATE_FULFILLED)
    same([server.level(sku).on_hand for sku in skus], [0, 0, 0, 0, 1, 2])


def test_units_come_from_the_nearest_location_that_has_enough(world):
    with world.server("--sku-shards", "4") as server:
        for name, latitude in (("north", 60), ("middle", 50), ("south", 40)):
            server.location.UpsertLocation(location_pb2.UpsertLocationRequest(
                request_id=uuid7(), location=location_pb2.Location(
                    location_id=name, latitude_e7=latitude * 10**7, longitude_e7=10**8)),
                timeout=CALL_SECONDS)
        skus = [server.sku(f"s{i}") for i in range(8)]
        for sku in skus:
            for place, units in (("north", 3), ("middle", 9), ("south", 5)):
                server.set_stock(sku, units, place)

        def places(quantity, latitude, **more):
            near = stock_pb2.GeoPoint(latitude_e7=latitude * 10**7, longitude_e7=10**8)
            hold = server.create_hold(None, near=near if latitude else None, lines=[
                hold_pb2.HoldLine(sku_id=sku, quantity=quantity) for sku in skus], **more).hold
            server.hold.ReleaseHold(hold_pb2.ReleaseHoldRequest(
                request_id=uuid7(), hold_id=hold.hold_id), timeout=CALL_SECONDS)
            return {line.location_id for line in hold.lines}

        same([places(3, 61), places(4, 61), places(4, 30), places(6, 30), places(1, 0)],
             [{"north"}, {"middle"}, {"south"}, {"middle"}, {"middle"}])
        refused(lambda: places(1, 91), "INVALID_ARGUMENT", "INVALID", "near")
        process = start_souk(server, "hold", "create", "s0:2", "--near", "61,10", "-o", "json")
        same(json.loads(process.communicate(timeout=20)[0])["lines"][0]["location_id"], "north")


def test_case_21_a_commit_at_expiry_has_exactly_one_outcome(world):
    server, sku_id, rounds = world.shared, world.name(), 12
    server.sku(sku_id, on_hand=rounds)
    committed = expired = 0
    for number in range(rounds):
        hold = server.create_hold(sku_id, ttl=duration(0.1)).hold
        due = hold.expire_time.seconds + hold.expire_time.nanos / 1e9
        wait = due - now() + (number - rounds / 2) * 0.001
        time.sleep(max(0, wait))
        try:
            same(change(server, "Commit", hold.hold_id).state, hold_pb2.HOLD_STATE_COMMITTED)
            committed += 1
        except grpc.RpcError as error:
            same(Refusal(error).reason, "HOLD_EXPIRED")
            expired += 1
        level = server.level(sku_id)
        same((level.committed, level.held, level.available), (committed, 0, rounds - committed))
    same(committed + expired, rounds)


def test_case_22_a_second_commit_gets_the_same_answer(world):
    server, sku_id, request_id = world.shared, world.name(), uuid7()
    server.sku(sku_id, on_hand=2)
    hold_id = server.create_hold(sku_id, 2).hold.hold_id
    first = change(server, "Commit", hold_id, request_id)
    with world.unchanged(sku_id):
        same(change(server, "Commit", hold_id, request_id), first)
        again = change(server, "Commit", hold_id)
        same((again.state, again.hold_id), (hold_pb2.HOLD_STATE_COMMITTED, hold_id))


def test_a_partial_commit_sells_what_it_names_and_gives_the_rest_back(world):
    server = world.shared
    skus = [server.sku(world.name(), on_hand=5) for _ in range(6)]  # on several shards

    def commit(hold_id, *lines, request_id=None):
        return server.hold.CommitHold(hold_pb2.CommitHoldRequest(
            request_id=request_id or uuid7(), hold_id=hold_id,
            lines=[hold_pb2.HoldLine(sku_id=sku, quantity=quantity) for sku, quantity in lines]),
            timeout=CALL_SECONDS)

    hold_id = server.create_hold(None, lines=[
        hold_pb2.HoldLine(sku_id=sku, quantity=3) for sku in skus]).hold.hold_id
    short = refused(lambda: commit(hold_id, (skus[0], 1), (skus[1], 4)),
                    "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    same((short.metadata["lines[1].requested"], short.metadata["lines[1].available"]), ("4", "3"))
    refused(lambda: commit(hold_id, ("nobody", 1)), "NOT_FOUND", "NOT_FOUND", "lines[0].sku_id")
    refused(lambda: commit(hold_id, (skus[0], 0)), "INVALID_ARGUMENT", None, "lines[0].quantity")
    request_id, sold = uuid7(), [(sku, 2) for sku in skus[:4]]
    answer = commit(hold_id, *sold, request_id=request_id)
    same(list(answer.pending_shards), [])
    same([line.granted for line in answer.hold.lines], [2, 2, 2, 2, 0, 0])
    same(commit(hold_id, *sold, request_id=request_id).hold, answer.hold)
    levels = [server.level(sku) for sku in skus]
    same([(level.held, level.committed, level.available) for level in levels],
         [(0, 2, 3)] * 4 + [(0, 0, 5)] * 2)
    refused(lambda: commit(hold_id, (skus[5], 1)), "FAILED_PRECONDITION", "HOLD_ALREADY_COMMITTED")
    refused(lambda: commit(hold_id), "FAILED_PRECONDITION", "HOLD_ALREADY_COMMITTED")  # all of it
    same(change(server, "Fulfil", hold_id).state, hold_pb2.HOLD_STATE_FULFILLED)
    same([server.level(sku).on_hand for sku in skus], [3] * 4 + [5] * 2)


def test_a_changed_cart_takes_the_place_of_the_old_one_or_changes_nothing(world):
    server = world.shared
    skus = [server.sku(world.name(), on_hand=5) for _ in range(6)]  # on several shards

    def create(quantity, owner, request_id=None, **more):
        return server.create_hold(None, owner=owner, request_id=request_id or uuid7(), lines=[
            hold_pb2.HoldLine(sku_id=sku, quantity=quantity) for sku in skus], **more).hold

    old = create(4, "cart-1")
    refused(lambda: create(5, "cart-1"), "FAILED_PRECONDITION", "INSUFFICIENT_STOCK")
    refused(lambda: create(5, "cart-2", replaces=[old.hold_id]), "NOT_FOUND", "NOT_FOUND",
            "replaces[0]")
    refused(lambda: create(5, "cart-1", replaces=["nobody"]), "NOT_FOUND", "NOT_FOUND",
            "replaces[0]")
    refused(lambda: create(6, "cart-1", replaces=[old.hold_id]), "FAILED_PRECONDITION",
            "INSUFFICIENT_STOCK")
    same([server.level(sku).held for sku in skus], [4] * 6)
    request_id = uuid7()
    new = create(5, "cart-1", request_id=request_id, replaces=[old.hold_id])
    same([server.level(sku).held for sku in skus], [5] * 6)
    same(create(5, "cart-1", request_id=request_id, replaces=[old.hold_id]), new)
    refused(lambda: change(server, "Commit", old.hold_id), "FAILED_PRECONDITION",
            "HOLD_ALREADY_RELEASED")
    same(change(server, "Release", new.hold_id).state, hold_pb2.HOLD_STATE_RELEASED)


def test_case_23_a_release_after_fulfilment_is_refused(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=2)
    hold_id = server.create_hold(sku_id).hold.hold_id
    change(server, "Commit", hold_id)
    change(server, "Fulfil", hold_id)
    with world.unchanged(sku_id):
        refused(lambda: change(server, "Release", hold_id), "FAILED_PRECONDITION",
                "HOLD_ALREADY_FULFILLED")
        refused(lambda: change(server, "Cancel", hold_id), "FAILED_PRECONDITION",
                "HOLD_ALREADY_FULFILLED")


def test_a_change_that_comes_too_early_or_too_late_is_refused(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=5)
    held = server.create_hold(sku_id).hold.hold_id
    committed = server.create_hold(sku_id).hold.hold_id
    released = server.create_hold(sku_id).hold.hold_id
    cancelled = server.create_hold(sku_id).hold.hold_id
    change(server, "Commit", committed)
    change(server, "Release", released)
    change(server, "Commit", cancelled)
    change(server, "Cancel", cancelled)
    with world.unchanged(sku_id):
        for what, hold_id, reason in (
                ("Fulfil", held, "HOLD_NOT_COMMITTED"), ("Cancel", held, "HOLD_NOT_COMMITTED"),
                ("Release", committed, "HOLD_ALREADY_COMMITTED"),
                ("Extend", committed, "HOLD_ALREADY_COMMITTED"),
                ("Commit", released, "HOLD_ALREADY_RELEASED"),
                ("Extend", released, "HOLD_ALREADY_RELEASED"),
                ("Commit", cancelled, "HOLD_ALREADY_CANCELLED"),
                ("Fulfil", cancelled, "HOLD_ALREADY_CANCELLED")):
            refused(lambda: change(server, what, hold_id), "FAILED_PRECONDITION", reason)


def test_a_hold_lives_no_longer_than_its_longest_life(world):
    with world.server("--hold-ttl-max-s", "60", "--hold-ttl-default-s", "60") as server:
        server.location_id()
        server.sku("a", on_hand=2)
        hold = server.create_hold("a").hold
        assert hold.expire_time.seconds - hold.create_time.seconds <= 60
        refused(lambda: server.create_hold("a", ttl=duration(61)), "INVALID_ARGUMENT", "INVALID",
                "ttl")
        refused(lambda: server.hold.ExtendHold(hold_pb2.ExtendHoldRequest(
            request_id=uuid7(), hold_id=hold.hold_id, ttl=duration(60))), "FAILED_PRECONDITION",
            "QUANTITY_LIMIT")


def test_the_last_unit_is_sold_once(world):
    server, sku_id = world.shared, world.name()
    server.sku(sku_id, on_hand=1)
    futures = [server.hold.CreateHold.future(hold_pb2.CreateHoldRequest(
        request_id=uuid7(), lines=[hold_pb2.HoldLine(sku_id=sku_id, quantity=1)]),
        timeout=CALL_SECONDS) for _ in range(100)]
    won = [future for future in futures if future.exception() is None]
    lost = {Refusal(future.exception()).reason for future in futures if future.exception()}
    same((len(won), lost), (1, {"INSUFFICIENT_STOCK"}))
    same(server.level(sku_id).available, 0)


# --- A SKU's ---------------------------------------------------------------------------------

def test_each_state_of_a_sku_permits_what_it_says(world):
    server, sku = world.shared, world.name("life")

    def become(state):
        return server.catalog.UpsertSku(catalog_pb2.UpsertSkuRequest(
            request_id=uuid7(), sku=catalog_pb2.Sku(sku_id=sku, state=state),
            update_mask={"paths": ["state"]}), timeout=CALL_SECONDS).sku.state
    server.sku(sku, on_hand=5, state=catalog_pb2.SKU_STATE_DRAFT)
    refused(lambda: server.create_hold(sku), "FAILED_PRECONDITION", "SKU_NOT_ACTIVE")
    become(catalog_pb2.SKU_STATE_ACTIVE)
    held = server.create_hold(sku).hold.hold_id
    refused(lambda: become(catalog_pb2.SKU_STATE_DRAFT), "FAILED_PRECONDITION", "SKU_IN_USE")
    become(catalog_pb2.SKU_STATE_RETIRED)
    refused(lambda: server.create_hold(sku), "FAILED_PRECONDITION", "SKU_NOT_ACTIVE")
    change(server, "Commit", held)
    change(server, "Fulfil", held)
    server.adjust(sku, 2)
    same(server.level(sku).on_hand, 6)
    same(become(catalog_pb2.SKU_STATE_DRAFT), catalog_pb2.SKU_STATE_DRAFT)


def test_an_open_count_is_read_over_all_shards(world):
    with world.server("--sku-shards", "4") as server:
        server.location_id("main")
        for n in range(40):
            server.sku(f"S-{n}", on_hand=10)
        server.stock.StartCount(stock_pb2.StartCountRequest(
            request_id=uuid7(), count_id="C", location_id="main"), timeout=CALL_SECONDS)
        server.stock.SubmitCount(stock_pb2.SubmitCountRequest(
            request_id=uuid7(), count_id="C", lines=[
                stock_pb2.CountedLine(sku_id=f"S-{n}", counted=10 + n % 3 - 1)
                for n in range(30)]), timeout=CALL_SECONDS)
        got = server.stock.GetCount(stock_pb2.GetCountRequest(count_id="C"), timeout=CALL_SECONDS)
        same((got.location_id, got.lines, got.changed, got.units_found, got.units_lost),
             ("main", 30, 20, 10, 10))
        same(sorted((d.sku_id, d.counted - d.expected) for d in got.differences),
             sorted((f"S-{n}", n % 3 - 1) for n in range(30) if n % 3 != 1))
        refused(lambda: server.stock.GetCount(stock_pb2.GetCountRequest(count_id="D")),
                "NOT_FOUND", field="count_id")


def skus_apart(world, count, on_hand):
    """SKUs of the shared server, each on another shard."""
    server, by_shard = world.shared, {}
    for _ in range(200):
        sku = server.sku(world.name(), on_hand)
        by_shard[server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).stamp.shard_id] = sku
        if len(by_shard) == count:
            return list(by_shard.values())
    raise AssertionError(f"fewer than {count} shards")


def one_of_each(skus):
    return [hold_pb2.HoldLine(sku_id=sku, quantity=1) for sku in skus]


def test_a_short_line_stops_a_fulfilment_and_lines_shipped_alone_say_so_to_the_end(world):
    server = world.shared
    for end, left in (("Cancel", [True, False, True]), ("Fulfil", [True, True, True])):
        skus, commit_id = skus_apart(world, 3, on_hand=1), uuid7()
        hold_id = server.create_hold(None, lines=one_of_each(skus)).hold.hold_id
        committed = change(server, "Commit", hold_id, commit_id)
        server.set_stock(skus[1], 0)
        refused(lambda: change(server, "Fulfil", hold_id), "FAILED_PRECONDITION",
                "INSUFFICIENT_STOCK")
        same([server.level(sku).on_hand for sku in skus], [1, 0, 1])
        shown, _ = souk(server, "hold", "fulfil", hold_id, skus[0], skus[2])
        watch = Watch(server, hold_ids=[hold_id])
        watch.snapshot()
        same([line.get("fulfilled") for line in shown["lines"]], [True, None, True])
        server.set_stock(skus[1], 1)
        for hold in (change(server, end, hold_id), watch.changes(1)[0].hold,
                     server.hold.GetHold(hold_pb2.GetHoldRequest(hold_id=hold_id)).hold):
            same([line.fulfilled for line in hold.lines], left)
        same([server.level(sku).on_hand == 0 for sku in skus], left)
        same(change(server, "Commit", hold_id, commit_id), committed)
        watch.close()


def expired_hold(server, skus):
    """The id of a hold whose units are back on every shard."""
    watch = StockWatch(server, sku_ids=skus, alerts=[stock_pb2.STOCK_ALERT_HOLD_EXPIRED])
    watch.snapshot()
    hold = server.create_hold(None, lines=one_of_each(skus), ttl=duration(1)).hold
    watch.changes(len(skus))
    watch.close()
    return hold.hold_id


def test_a_late_commit_of_a_part_is_refused_by_its_own_lines_wherever_they_lie(world):
    server, skus = world.shared, skus_apart(world, 2, on_hand=1)
    hold_id = expired_hold(server, skus)
    server.set_stock(skus[1], 0)
    for lines, short in (([], "lines[1]"), (one_of_each(skus[::-1]), "lines[0]")):
        refusal = refused(lambda: retake(server, hold_id, lines), "FAILED_PRECONDITION",
                          "INSUFFICIENT_STOCK", f"{short}.quantity")
        same(refusal.metadata[f"{short}.available"], "0")


def test_a_late_commit_names_the_sku_that_was_deleted_meanwhile(world):
    server = world.shared
    for gone in (0, 1):  # at the hold's home, and elsewhere
        skus = skus_apart(world, 2, on_hand=1)
        hold_id = expired_hold(server, skus)
        server.set_stock(skus[gone], 0)
        souk(server, "sku", "delete", skus[gone])
        for lines, said in (([], f"'{skus[gone]}' was deleted"),
                            (skus[::-1], f"'{skus[gone]}' was deleted"),
                            (["other"], "no line of this hold")):
            _, err = souk(server, "hold", "commit", hold_id, *lines, "--retake", code=1)
            assert said in err and f"souk hold get {hold_id}" in err, err
        assert retake(server, hold_id, one_of_each([skus[1 - gone]])).retaken
