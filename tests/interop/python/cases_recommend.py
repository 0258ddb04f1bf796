# SPDX-License-Identifier: Apache-2.0
"""Recommendations: live evidence, real stock, reasons, consent, coverage."""
from world import *


def record(server, customer, *skus, kind=event_pb2.EVENT_KIND_VIEW, visitor=False, start=None):
    start = start or now() - 60
    actor = {"visitor_id" if visitor else "customer_id": customer}
    answer = server.event.RecordEvents(event_pb2.RecordEventsRequest(events=[
        event_pb2.Event(event_id=uuid7(), kind=kind, sku_id=sku,
                        occurred_time=timestamp(start + i), **actor)
        for i, sku in enumerate(skus)]), timeout=CALL_SECONDS)
    assert not answer.failures, answer.failures


def ask(server, **fields):
    return server.recommend.Recommend(recommend_pb2.RecommendRequest(**fields),
                                      timeout=CALL_SECONDS)


def shop(world, prefix, count=6, on_hand=5):
    return [world.shared.sku(world.name(prefix), on_hand=on_hand,
                             price=common_pb2.Money(currency="EUR", units=3))
            for _ in range(count)]


def test_people_with_the_same_session_show_what_comes_next(world):
    server, (a, b, c, d, *_) = world.shared, shop(world, "next")
    for number in range(6):
        record(server, world.name("person"), a, b, c)
    for number in range(2):
        record(server, world.name("person"), a, b, d)
    answer = ask(server, session_items=[a, b], exclude_seen=True, count=2)
    same([item.sku_id for item in answer.items], [c, d])
    first = answer.items[0]
    same((first.rank, first.name, first.price.units), (1, c, 3))
    same(first.stock.available, 5)
    assert first.stock.stamp.log_index > 0
    same({reason.related_sku_id for reason in first.reasons}, {a, b})
    assert all(reason.kind == recommend_pb2.REASON_KIND_SESSION_NEIGHBOURS
               for reason in first.reasons)
    assert all(reason.evidence_count == 6 for reason in first.reasons), first.reasons
    assert abs(sum(reason.weight for reason in first.reasons) - 1) < 1e-9
    assert len(answer.answer_id) == 36 and answer.answer_time.seconds > 0
    same((answer.coverage.fraction, list(answer.consent_used)), (1.0, []))


def test_coverage_tiles_the_key_space_of_every_table_asked(world):
    server, (a, b, *_) = world.shared, shop(world, "tile")
    record(server, world.name("person"), a, b)
    ranges = ask(server, session_items=[a]).coverage.ranges
    for table in (common_pb2.SHARD_TABLE_SKU, common_pb2.SHARD_TABLE_CUSTOMER):
        edges = sorted((r.start_key, r.end_key) for r in ranges if r.table == table)
        assert edges and edges[0][0] == 0 and edges[-1][1] == 0
        assert all(left[1] == right[0] for left, right in zip(edges, edges[1:]))
    assert all(r.outcome == common_pb2.COVERAGE_OUTCOME_COMPLETE for r in ranges)


def test_what_is_sold_out_is_not_shown(world):
    server, (a, b, c, *_) = world.shared, shop(world, "sold")
    for _ in range(3):
        record(server, world.name("person"), a, b)
        record(server, world.name("person"), a, c)
    shown = [item.sku_id for item in ask(server, session_items=[a]).items]
    assert b in shown and c in shown
    server.create_hold(b, 5)
    shown = [item.sku_id for item in ask(server, session_items=[a]).items]
    assert b not in shown and c in shown
    shown = [item.sku_id for item in ask(server, session_items=[a], stock=(
        recommend_pb2.StockFilter(mode=recommend_pb2.STOCK_MODE_NONE))).items]
    assert b in shown and c in shown
    shown = [item.sku_id for item in ask(server, session_items=[a], stock=(
        recommend_pb2.StockFilter(location_ids=["annex"]))).items]
    assert c not in shown
    shown = [item.sku_id for item in ask(server, session_items=[a], stock=(
        recommend_pb2.StockFilter(min_quantity=6))).items]
    assert c not in shown


def test_a_purchase_changes_the_next_answer(world):
    server, (a, b, c, *_) = world.shared, shop(world, "live")
    record(server, world.name("person"), a, b)
    assert c not in [item.sku_id for item in ask(server, session_items=[a], count=1).items]
    for _ in range(3):
        record(server, world.name("person"), a, c, kind=event_pb2.EVENT_KIND_PURCHASE)
    same(ask(server, session_items=[a], count=1, exclude_current=True).items[0].sku_id, c)


def test_the_cart_the_seen_and_the_current_are_left_out(world):
    server, (a, b, c, d, *_) = world.shared, shop(world, "out")
    for _ in range(3):
        record(server, world.name("person"), a, b, c, d)
    shown = {item.sku_id for item in ask(server, session_items=[a, b], cart=[c], count=200,
                                         exclude_seen=True).items}
    assert not shown & {a, b, c} and d in shown
    shown = {item.sku_id for item in ask(server, session_items=[a, b], count=200,
                                         exclude_current=True).items}
    assert b not in shown and a in shown


def test_a_recorded_session_is_used_and_its_consent_named(world):
    server, (a, b, *_) = world.shared, shop(world, "own")
    for _ in range(3):
        record(server, world.name("person"), a, b)
    customer = world.name("customer")
    record(server, customer, a, start=now() - 5)
    answer = ask(server, customer_id=customer, count=1, exclude_seen=True)
    same([item.sku_id for item in answer.items], [b])
    same(list(answer.consent_used), ["personalization"])
    visitor = world.name("visitor")
    record(server, visitor, a, start=now() - 5, visitor=True)
    same(ask(server, visitor_id=visitor, count=1, exclude_seen=True).items[0].sku_id, b)


def test_case_44_withdrawn_consent_gives_a_non_personal_answer(world):
    server, (a, b, *_) = world.shared, shop(world, "consent")
    for _ in range(3):
        record(server, world.name("person"), a, b)
    customer = world.name("customer")
    record(server, customer, a, start=now() - 5)
    server.customer.UpsertCustomer(customer_pb2.UpsertCustomerRequest(
        request_id=uuid7(), customer=customer_pb2.Customer(
            customer_id=customer,
            consent=customer_pb2.Consent(personalization_withdrawn=True))))
    for fields in ({}, {"session_items": [a]}):
        answer = ask(server, customer_id=customer, **fields)
        assert not answer.consent_used
        assert all(reason.kind == recommend_pb2.REASON_KIND_POPULAR
                   for item in answer.items for reason in item.reasons)


def test_an_answer_is_not_empty_while_something_is_in_stock(world):
    with world.server("--sku-shards", "2", "--customer-shards", "2") as server:
        server.location_id()
        same(len(ask(server).items), 0)
        server.sku("lonely", on_hand=1)
        for number in range(30):
            server.sku(f"sold-out-{number}", on_hand=0)
        answer = ask(server)
        same([item.sku_id for item in answer.items], ["lonely"])
        same(answer.items[0].reasons[0].kind, recommend_pb2.REASON_KIND_POPULAR)


def asked_until_like(server, wanted):
    """The answer, asked again while its scores are not the wanted ones: with several loops
    the last events' degrees reach the other loop a moment after their acknowledgement, and
    answers are equal at equal degrees only."""
    for _ in range(200):
        answer = ask(server, session_items=["s1", "s5", "s9"], count=10, exclude_seen=True)
        same(answer.coverage.fraction, 1.0)
        seen = [(item.sku_id, round(item.score, 9)) for item in answer.items]
        assert len(seen) == 10
        if not wanted or sorted(s for _, s in seen) == sorted(s for _, s in wanted[0]):
            break
    return seen


def test_the_number_of_shards_does_not_change_the_answer(world):
    answers = []
    for skus, customers, loops in ((1, 1, 1), (2, 4, 2), (5, 16, 2)):
        with world.server("--sku-shards", str(skus), "--customer-shards", str(customers),
                          "--shard-loops", str(loops), "--neighbours-kept", "6400") as server:
            server.location_id()
            for number in range(30):
                server.sku(f"s{number}", on_hand=number % 4)
            random.seed(7)
            start = 1_700_000_000
            for person in range(200):
                items = [f"s{random.randrange(30)}" for _ in range(random.randrange(2, 6))]
                record(server, f"p{person}", *items, start=start + person * 10)
            answers.append(asked_until_like(server, answers[:1]))
    # Hash seeds differ between the clusters: people fall into other buckets, so that no bucket
    # may have to cut its neighbours, and items of one score may stand in any order.
    for answer in answers[1:]:
        same(sorted(score for _, score in answer), sorted(s for _, s in answers[0]))
        same({sku for sku, score in answer if score > answer[-1][1]},
             {sku for sku, score in answers[0] if score > answers[0][-1][1]})


def test_malformed_questions_are_refused(world):
    server = world.shared
    for fields, name in (({"count": -1}, "count"), ({"count": 201}, "count"),
                         ({"cart": [".."]}, "cart[0]"),
                         ({"customer_id": ".."}, "customer_id"),
                         ({"budget": common_pb2.Budget(min_coverage=1.5)}, "budget.min_coverage"),
                         ({"budget": common_pb2.Budget(min_coverage=float("nan"))},
                          "budget.min_coverage"),
                         ({"budget": common_pb2.Budget(soft=duration(-1))}, "budget.soft"),
                         ({"stock": recommend_pb2.StockFilter(min_quantity=-1)},
                          "stock.min_quantity")):
        refused(lambda: ask(server, **fields), "INVALID_ARGUMENT", "INVALID", name)
