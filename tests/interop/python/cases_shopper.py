# SPDX-License-Identifier: Apache-2.0
"""What somebody sees who tries recommendations on a small shop, and can check by hand."""
from cases_placements import (PLACEMENTS, PURCHASE, Kind, Stock, explain, rank, reasons, shown)
from cases_recommend import ask, record, shop
from world import *

DISMISS = event_pb2.EVENT_KIND_DISMISS


def at_once(server, who, *skus, kind=event_pb2.EVENT_KIND_VIEW, when=None):
    """One call; all events have one time, or none."""
    answer = server.event.RecordEvents(event_pb2.RecordEventsRequest(events=[
        event_pb2.Event(event_id=uuid7(), kind=kind, sku_id=sku, visitor_id=who,
                        occurred_time=when) for sku in skus]), timeout=CALL_SECONDS)
    same(answer.stored, len(skus))


def test_events_of_one_time_stand_in_the_order_in_which_they_came(world):
    server, skus = world.shared, shop(world, "order", count=6)
    for when in (None, timestamp(int(now()) - 5)):
        together, apart = world.name("visitor"), world.name("visitor")
        at_once(server, together, *skus, when=when)
        for sku in skus:
            at_once(server, apart, sku, when=when)
        for who in (together, apart):
            answer = ask(server, visitor_id=who, placement="session")
            same([seed.sku_id for seed in explain(server, answer.answer_id).seeds], skus[::-1])
            same(shown(ask(server, visitor_id=who, placement="recently-viewed", count=5)),
                 skus[-2::-1])


def test_what_was_bought_then_is_told_from_what_was_bought_before(world):
    server, (a, b, *_) = world.shared, shop(world, "then")
    for _ in range(10):
        who = world.name("visitor")
        at_once(server, who, a, kind=PURCHASE, when=timestamp(int(now()) - 9))
        at_once(server, who, b, kind=PURCHASE, when=timestamp(int(now()) - 5))
    answer = ask(server, placement="bought-together", seeds=[a], count=1)
    same([why.evidence_count for why in reasons(answer, b, Kind.REASON_KIND_THEN_BOUGHT)], [10])
    assert not reasons(ask(server, placement="bought-together", seeds=[b], count=5), a,
                       Kind.REASON_KIND_THEN_BOUGHT)


def test_what_one_basket_holds_was_bought_together_whatever_the_order(world):
    server, (a, b, *_) = world.shared, shop(world, "basket")
    for _ in range(7):
        at_once(server, world.name("visitor"), a, b, kind=PURCHASE)
    for seed, other in ((a, b), (b, a)):
        answer = ask(server, placement="bought-together", seeds=[seed], count=1)
        same([why.evidence_count for why in reasons(answer, other, Kind.REASON_KIND_THEN_BOUGHT)],
             [7])


def test_a_shop_with_one_thing_in_stock_shows_it_in_every_placement(world):
    with world.server() as server:
        server.location_id()
        server.sku("ONE", on_hand=3)
        at_once(server, "v", "ONE")
        for placement in PLACEMENTS:
            for fields in ({"visitor_id": "v"}, {"seeds": ["ONE"]}, {"session_items": ["ONE"]}):
                same((placement, shown(ask(server, placement=placement, **fields))),
                     (placement, ["ONE"]))
                answer = ask(server, placement=placement, exclude_seen=True,
                             exclude_current=True, **fields)
                same(shown(answer), [])
                why = explain(server, answer.answer_id)
                same((why.dropped.excluded, [seed.sku_id for seed in why.seeds]), (1, ["ONE"]))


def test_the_shell_leaves_the_item_at_hand_out_unless_there_is_no_other(world):
    with world.server() as server:
        server.location_id()
        server.sku("ONE", on_hand=3)

        def told(*options):
            souk = start_souk(server, "rec", "--seed", "ONE", "-o", "json", *options)
            out, _ = souk.communicate(timeout=CALL_SECONDS)
            return [item["sku_id"] for item in json.loads(out)["items"]]

        same((told(), told("--exclude-current")), (["ONE"], []))
        server.sku("TWO", on_hand=3)
        same(told(), ["TWO"])


def test_what_nobody_has_touched_fills_an_answer_up(world):
    with world.server() as server:
        server.location_id()
        skus = [server.sku(f"I{number}", on_hand=number % 3) for number in range(12)]
        at_once(server, "P3", "I1", "I4")
        there = {sku for number, sku in enumerate(skus) if number % 3}
        for placement in PLACEMENTS:
            got = shown(ask(server, placement=placement, seeds=["I0"]))
            same((placement, set(got), len(got)), (placement, there, len(there)))


def test_every_session_and_customer_counts_until_a_cut_off_is_met(world):
    with world.server("--neighbours-kept", "200", "--walk-customers", "200") as server:
        server.location_id()
        a, b = server.sku("a", on_hand=5), server.sku("b", on_hand=5)
        kinds = {"also-bought": Kind.REASON_KIND_ALSO_BOUGHT,
                 "bought-together": Kind.REASON_KIND_THEN_BOUGHT,
                 "session": Kind.REASON_KIND_SESSION_NEIGHBOURS}
        start = now() - 86400
        for people in range(1, 260):
            record(server, f"p{people}", a, b, kind=PURCHASE, start=start + people * 60)
            if people % 20 and people < 199:
                continue
            for placement, kind in kinds.items():
                fields = {"session_items": [a]} if placement == "session" else {"seeds": [a]}
                answer = ask(server, placement=placement, exclude_seen=True, read={"strong": True}, **fields)
                found, = reasons(answer, b, kind)
                exact = people <= 200
                same((placement, people, found.at_least), (placement, people, not exact))
                assert found.evidence_count == people if exact else found.evidence_count < people
                again, = reasons(explain(server, answer.answer_id), b, kind)
                same(again.evidence_total, 0 if exact else people)


def test_given_items_stand_as_the_placement_showed_them(world):
    with world.server("--hash-seed", "3") as server:
        server.location_id()
        random.seed(5)
        skus = [server.sku(f"s{number}", on_hand=5, attributes=[catalog_pb2.Attribute(
            name="kind", number=number % 7)]) for number in range(120)]
        for person in range(150):
            record(server, f"p{person}", *random.sample(skus, 5), kind=PURCHASE,
                   start=now() - random.randrange(40) * 86400 - 100)
        for placement in PLACEMENTS:
            for fields in ({"customer_id": "p3"}, {"seeds": ["s5", "s9"]},
                           {"customer_id": "p4", "session_items": ["s1"]}):
                answer = shown(ask(server, placement=placement, count=20, **fields))
                given = sorted(answer)
                got = [item.item.sku_id for item in
                       rank(server, placement=placement, sku_ids=given, **fields).items]
                same((placement, fields, got), (placement, fields, answer))


def test_what_was_dismissed_is_shown_to_nobody_but_others(world):
    server, (a, b, c, *_) = world.shared, shop(world, "dismiss")
    who, other = world.name("visitor"), world.name("visitor")
    for visitor in (who, other):
        at_once(server, visitor, a, b, c)
    at_once(server, who, a, kind=DISMISS)
    for placement in PLACEMENTS:
        answer = ask(server, placement=placement, visitor_id=who, count=200)
        assert a not in shown(answer), placement
        assert a not in [seed.sku_id for seed in explain(server, answer.answer_id).seeds]
        assert all(why.related_sku_id != a for item in answer.items for why in item.reasons)
    assert a in shown(ask(server, placement="recently-viewed", visitor_id=other, count=5))
    at_once(server, who, a)
    assert a in shown(ask(server, placement="session", visitor_id=who, count=200))


def test_an_explanation_tells_history_that_was_not_needed_from_none(world):
    server, (a, b, *_) = world.shared, shop(world, "needed")
    who = world.name("customer")
    record(server, who, b, start=now() - 90000)
    for fields, personal in (({"customer_id": who, "seeds": [a], "placement": "also-bought"},
                              recommend_pb2.ANSWER_PERSONAL_NOT_NEEDED),
                             ({"customer_id": who, "placement": "trending"},
                              recommend_pb2.ANSWER_PERSONAL_NOT_NEEDED),
                             ({"customer_id": world.name("nobody"), "seeds": [a]},
                              recommend_pb2.ANSWER_PERSONAL_UNKNOWN),
                             ({"customer_id": who}, recommend_pb2.ANSWER_PERSONAL_USED)):
        same(explain(server, ask(server, **fields).answer_id).personal, personal)
    answer = ask(server, seeds=[a], session_items=[b])
    same([(seed.sku_id, seed.origin) for seed in explain(server, answer.answer_id).seeds],
         [(a, recommend_pb2.ANSWER_SEED_ORIGIN_REQUEST),
          (b, recommend_pb2.ANSWER_SEED_ORIGIN_SESSION_ITEMS)])


def test_a_location_that_is_not_there_is_no_empty_shelf(world):
    refused(lambda: ask(world.shared, stock=Stock(location_ids=["main", "nowhere"])),
            "NOT_FOUND", "NOT_FOUND", "stock.location_ids[1]")


def test_an_event_of_an_unknown_kind_costs_itself_alone(world):
    events = [event_pb2.Event(event_id=uuid7(), visitor_id="v", sku_id="x", kind=kind)
              for kind in (1, 99, 10)]
    answer = world.shared.event.RecordEvents(event_pb2.RecordEventsRequest(events=events))
    same((answer.stored, [(failure.index, failure.status.reason, failure.status.field)
                          for failure in answer.failures]), (2, [(1, "INVALID", "kind")]))


def answers_of(server):
    """The answers of every placement, without stamps and ids."""
    server.location_id()
    for number in range(40):
        server.sku(f"s{number}", on_hand=number % 4, attributes=[
            catalog_pb2.Attribute(name="kind", number=number % 5)])
    random.seed(7)
    start = int(now()) // 86400 * 86400 - 9 * 86400
    for person in range(150):
        record(server, f"p{person}", *[f"s{random.randrange(40)}" for _ in range(5)],
               start=start + person * 3000, kind=random.choice((PURCHASE, 1)))
    return {(placement, name): [
        (item.sku_id, item.score, [why.SerializeToString() for why in item.reasons])
        for item in ask(server, placement=placement, count=15, **fields).items]
        for placement in PLACEMENTS if placement != "new"  # by the time of their creation
        for name, fields in (("seeds", {"seeds": ["s1", "s2"]}), ("who", {"customer_id": "p7"}),
                             ("session", {"session_items": ["s3", "s9"]}), ("none", {}))}


def test_stores_of_one_seed_answer_alike_on_1_3_and_9_shards(world):
    flags = ("--hash-seed", "11", "--neighbours-kept", "64", "--walk-customers", "64")
    answers = []
    for shards in ("1", "1", "3", "9"):
        with world.server("--customer-shards", shards, "--sku-shards", shards, *flags) as server:
            answers.append(answers_of(server))
    for other in answers[1:]:
        for question, answer in answers[0].items():
            same((question, other[question]), (question, answer))
