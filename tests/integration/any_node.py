# SPDX-License-Identifier: Apache-2.0
"""The cases of any_node.sh."""
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from nodes import METHODS, SKUS, called, given, lead_all, lines, once, purchases, refusal, run, until


def the_catalogue_is_kept(node):
    for place in "ab":
        assert node.UpsertLocation(location={"location_id": place}).created
    assert node.GetLocation(location_id="a").location.etag
    assert len(node.ListLocations().locations) == 2
    for sku in SKUS:
        assert node.UpsertSku(sku={"sku_id": sku, "name": sku, "aliases": ["old-" + sku]}).created
    assert node.GetSku(sku_id="S1").sku.name == "S1"
    assert len(node.BatchGetSkus(sku_ids=SKUS).skus) == len(node.ListSkus().skus) == len(SKUS)
    assert node.ResolveIdentifier(identifier="old-S2").sku.sku_id == "S2"
    assert node.ListIdentifiers().stamps
    axes = [{"name": "size", "values": ["s", "m"]}]
    assert node.UpsertProduct(product={"product_id": "P", "name": "P", "axes": axes}).created
    assert list(node.ListProducts().products) == [node.GetProduct(product_id="P").product]
    for made in node.GenerateSkus(product_id="P", code_template="P-{size}").skus:
        node.DeleteSku(sku_id=made.sku.sku_id)
    node.DeleteProduct(product_id="P")


def stock_is_kept(node):
    for sku in SKUS:
        assert node.SetStock(sku_id=sku, location_id="a", on_hand=999).level.on_hand == 999
    batch = node.BatchAdjustStock(requests=[dict(once(), adjustment=one) for one in lines(SKUS)])
    assert {result.level.on_hand for result in batch.results} == {1000}
    request = once()
    node.AdjustStock(**request, adjustment=lines(SKUS)[0])
    assert node.GetOutcome(**request, sku_id="S0").outcome == 1
    node.MoveStock(sku_id="S0", from_location_id="a", to_location_id="b", quantity=1)
    node.AllotStock(sku_id="S1", location_id="a", allotments=[{"channel": "web", "units": 2}])
    delivery = {"sku_id": "S2", "location_id": "a", "reference": "PO"}
    node.UpsertDelivery(**delivery, quantity=2, expected_time={"seconds": 2**32})
    assert node.ListDeliveries().deliveries[0].open == 2
    assert node.ReceiveDelivery(**delivery, quantity=1).delivery.received == 1
    assert node.CancelDelivery(reference="PO").units == 1
    assert not node.ListLots(sku_id="S2").lots
    assert refusal(node.BlockLot, block={"sku_id": "S2", "lot": "L"}) == refusal(node.UnblockLot, sku_id="S2", lot="L") == "INVALID_ARGUMENT"
    node.AdjustStock(adjustment={"sku_id": "S2", "location_id": "a", "quantity": -1})
    for read in {}, {"session_token": node.token}, {"max_staleness": {"seconds": 5}}:
        assert node.GetStockLevel(sku_id="S0", location_id="b", read=read).level.on_hand == 1
        assert len(node.BatchGetStockLevels(sku_ids=SKUS, read=read).levels) == len(SKUS) + 1
        assert len(node.ListStockLevels(read=read).levels) == len(SKUS) + 1
        assert node.CheckAvailability(lines=lines(SKUS), read=read).all_available
        assert len(node.ListMovements(sku_id="S0", read=read).movements) == 4
        forecasts = node.ForecastStock(sku_id="S0", read=read).forecasts
        assert [(each.location_id, each.available) for each in forecasts] == [("a", 1000), ("b", 1)]
    node.StartCount(count_id="c", location_id="a")
    node.SubmitCount(count_id="c", lines=[{"sku_id": sku, "counted": 900} for sku in SKUS])
    assert node.GetCount(count_id="c").lines == node.CloseCount(count_id="c").changed == len(SKUS)


def holds_live_and_end(node):
    for skus in SKUS[:1], SKUS:
        ids = [node.CreateHold(lines=lines(skus), owner="o").hold.hold_id for _ in range(2)]
        batch = node.BatchCreateHolds(requests=[dict(once(), lines=lines(skus), owner="o")])
        ids.append(batch.results[0].hold_id)
        assert set(ids) <= {hold.hold_id for hold in node.ListHolds(owner="o").holds}
        node.ExtendHold(hold_id=ids[0], ttl={"seconds": 2000})
        node.CommitHold(hold_id=ids[0])
        node.FulfilHold(hold_id=ids[0])
        node.CommitHold(hold_id=ids[1])
        node.CancelHold(hold_id=ids[1])
        node.ReleaseHold(hold_id=ids[2])
        assert [node.GetHold(hold_id=each).hold.state for each in ids] == [3, 6, 4]
        assert node.UndoShipment(hold_id=ids[0]).hold.state == 2
        assert node.MoveHold(hold_id=ids[0]).hold.state == 2
        found = node.SearchOrders(sku_id=skus[-1], ready_to_ship=True).orders
        assert ids[0] in [order.hold_id for order in found]
        node.FulfilHold(hold_id=ids[0])
        node.ReturnHold(hold_id=ids[0], lines=[{"sku_id": skus[-1], "quantity": 1, "lot": "L7"}])
        kept, other = (node.CreateHold(lines=lines(each)).hold.hold_id for each in (skus, skus[::-1]))
        assert len(node.MergeHolds(hold_id=kept, from_hold_id=other).hold.lines) == 2 * len(skus)
        node.CommitHold(hold_id=kept, require_stock=True)
        edited = node.EditHold(hold_id=kept, lines=[{"sku_id": skus[-1], "quantity": -1}]).hold
        assert sum(line.cancelled for line in edited.lines) == 1
        node.CancelHold(hold_id=kept)
        number = {"source": "till", "order_number": kept}
        recorded = node.RecordOrder(order={**number, "version": 1, "lines": lines(skus)}).order.hold_id
        assert node.GetOrder(**number).order.hold_id == recorded
        assert not node.PreviewRefund(hold_id=recorded).HasField("refund")
        node.CancelHold(hold_id=recorded)
        assert {movement.lot for movement in node.ListMovements(lot="L7").movements} == {"L7"}


def pages(call, field, **fields):
    found, token = [], ""
    while True:
        page = call(page_token=token, **fields)
        found += getattr(page, field)
        token = page.next_page_token
        if not token:
            return found


def expect_replays(node, request, skus, hold_id):
    """Each line comes first once, in a call, a batch and a stream."""
    stream = node.StreamHolds()
    for turn in range(1, len(skus) + 1):
        retry = dict(request, lines=lines(skus[turn:] + skus[:turn]))
        assert node.BatchCreateHolds(requests=[retry]).results[0].hold_id == hold_id
        assert node.CreateHold(**retry).hold.hold_id == hold_id and node.replayed
        assert stream.ask("answers", first_sequence=turn, requests=[retry]).answers[0].result.hold_id == hold_id
    stream.outgoing.put(None)


def reordered_lines_make_one_hold(node):
    skus = [f"R{number}" for number in range(5)]
    for sku in skus:
        node.UpsertSku(sku={"sku_id": sku})
        node.SetStock(sku_id=sku, location_id="a", on_hand=3)
    free = [f"FREE{number}" for number in range(4)]
    for sku in free:
        node.UpsertSku(sku={"sku_id": sku, "tracking": "SKU_TRACKING_UNTRACKED"})
    node.UpsertSku(sku={"sku_id": "SET", "kit": {"parts": [{"sku_id": "R0", "quantity": 1}]}})

    racing = dict(once(), owner="racing")
    with ThreadPoolExecutor(2) as pool:
        codes = set(pool.map(lambda each: refusal(node.CreateHold, **racing, lines=lines(each)), (skus, skus[::-1])))
    assert codes <= {None, "ABORTED"}, codes
    winner = node.CreateHold(**racing, lines=lines(skus)).hold.hold_id
    assert [hold.hold_id for hold in node.ListHolds(owner="racing").holds] == [winner]
    node.ReleaseHold(hold_id=winner)
    expect_replays(node, racing, skus, winner)

    # The last of these takes the last units.
    for cart, options in (free, {}), (["SET", *skus[1:]], {}), (skus, {"mode": "HOLD_MODE_BEST_EFFORT"}), (skus, {}):
        key = once()
        hold_id = node.CreateHold(**key, **options, lines=lines(cart)).hold.hold_id
        node.CommitHold(hold_id=hold_id)
        expect_replays(node, key | options, cart[::-1], hold_id)
        node.FulfilHold(hold_id=hold_id)
        expect_replays(node, key | options, cart, hold_id)
        assert refusal(node.CreateHold, **key, **options, lines=lines(cart[1::-1])) == "INVALID_ARGUMENT"
        assert {node.GetOutcome(**key, sku_id=sku).hold_id for sku in cart} == {hold_id}
    assert {level.held for level in node.BatchGetStockLevels(sku_ids=skus).levels} == {0}

    node.StartCount(count_id="reordered", location_id="a")
    key, counted = once(), [{"sku_id": sku, "counted": 0} for sku in skus]
    node.SubmitCount(**key, count_id="reordered", lines=[dict(line, counted=7) for line in counted])
    node.SubmitCount(count_id="reordered", lines=counted)
    late = [dict(line, counted=7) for line in counted[::-1]]
    assert refusal(node.SubmitCount, **key, count_id="reordered", lines=late) in (None, "INVALID_ARGUMENT")
    assert node.CloseCount(count_id="reordered").changed == 0
    for sku in "SET", *free, *skus:
        node.DeleteSku(sku_id=sku)


def orders_are_listed_newest_first(node):
    batch = node.BatchCreateHolds(requests=[dict(once(), lines=lines([sku])) for sku in SKUS * 2])
    ids = [result.hold_id for result in batch.results]
    for hold_id in ids:
        node.CommitHold(hold_id=hold_id)
    for wanted in {"ready_to_ship": True}, {"sku_id": "S0"}, {"states": ["HOLD_STATE_CANCELLED"]}, {}:
        orders = pages(node.SearchOrders, "orders", **wanted)
        orders.sort(key=lambda order: (order.create_time.ToMilliseconds(), order.hold_id), reverse=True)
        assert orders and pages(node.SearchOrders, "orders", newest_first=True, page_size=3, **wanted) == orders
    token = node.SearchOrders(newest_first=True, page_size=5).next_page_token
    for hold_id in ids:
        node.CancelHold(hold_id=hold_id)
    rest = node.SearchOrders(newest_first=True, page_token=token).orders
    assert [order.hold_id for order in rest] == [order.hold_id for order in orders[5:]]
    assert refusal(node.SearchOrders, page_token=token) == "INVALID_ARGUMENT"
    assert refusal(node.SearchOrders, newest_first=True, location_id="nowhere") == "NOT_FOUND"


def live_holds_are_no_orphans(node):
    """More reservations than one page of any shard."""
    batch = node.BatchCreateHolds(requests=[dict(once(), lines=lines(SKUS)) for _ in range(200)])
    assert not pages(node.ListOrphans, "orphans")
    assert not pages(node.ReleaseOrphans, "orphans", all=True)
    assert node.GetStockLevel(sku_id="S5", location_id="a").level.held == 200
    for result in batch.results:
        node.ReleaseHold(hold_id=result.hold_id)


def sources_are_listed_and_deleted(node):
    """More of them than one page."""
    names = sorted(f"till-{number}" for number in range(600))
    for name in names:
        stream = node.StreamStockUpdates()
        stream.ask(open={"source_id": name})
        stream.outgoing.put(None)
    node.DeleteStreamSource(source_id=names[0])
    assert refusal(node.DeleteStreamSource, source_id=names[1], catalog=True) == "NOT_FOUND"
    assert sorted(each.source_id for each in pages(node.ListStreamSources, "sources")) == names[1:]


def customers_come_and_go(node):
    assert node.UpsertCustomer(customer={"customer_id": "ann"}).created
    assert node.RecordEvents(events=purchases("ann", SKUS[:3])).stored == 3
    assert node.GetCustomer(customer_id="ann").customer.event_count == 3
    assert sum(len(part.events) for part in node.ExportCustomer(customer_id="ann")) == 3
    assert node.ListEvents().stamps
    assert node.ListCustomers().stamp.log_index > 0
    answer = node.Recommend(placement="also-bought", seeds=["S0"], count=2)
    assert {item.sku_id for item in answer.items} == {"S1", "S2"}
    assert len(node.ExplainAnswer(answer_id=answer.answer_id).items) == 2
    assert len(node.RecommendPage(placements=[{"count": 2}, {"count": 3}]).placements[1].items) == 3
    assert node.FindLikelyBuyers(sku_id="S0").coverage == 1
    assert len(node.RankItems(customer_id="ann", sku_ids=SKUS).items) == len(SKUS)
    assert node.EraseCustomer(customer_id="ann").proof.events_removed == 3


def the_cluster_is_looked_after(node):
    assert node.GetNodeActivity().node_id == 3
    node.OpenConsole()
    assert "souk.v1.StockService/AdjustStock" in node.GetCaller().methods
    assert [each.node_id for each in node.GetClusterHistory().nodes if each.memory_bytes] == [1, 2, 3]
    assert node.VerifyShard(shard_id=1).agree
    assert [each.node_id for each in node.Scrub(start=True, node_ids=[2]).nodes] == [2]
    assert refusal(node.Scrub, node_ids=[9]) == "NOT_FOUND"
    assert node.AddReplica(shard_id=1, node_id=2).replica_id
    spec = {"nodes": [{"name": str(number)} for number in (1, 2, 3)]}
    assert node.ApplyClusterSpec(spec=spec, validate_only=True).changed
    assert [each.name for each in node.GetPlacement().nodes] == ["1", "2", "3"]
    assert node.GetRoutes().hash_seed
    first, second = node.RotateSecret(), node.RotateSecret()
    assert second.secret_id == first.secret_id + 1 and 3 in second.confirmed_node_ids
    key = node.CreateKey(key={"role": "analyst"}).key
    assert list(node.ListKeys().keys) == [key] and node.CreateVisitor().visitor_id
    assert 3 in node.RevokeKey(key_id=key.key_id).confirmed_node_ids
    for token in node.BeginBackup().page_tokens:
        assert node.ReadBackup(page_token=token).page
    assert node.RecordBackup(create_time={"seconds": 2000}, name="b").last_backup.name == "b"
    assert node.RecordBackup(create_time={"seconds": 1000}, name="a").last_backup.name == "b"
    assert node.GetCluster().last_backup.create_time.seconds == 2000
    assert refusal(node.RecordBackup, create_time={"seconds": 1 << 36}) == "INVALID_ARGUMENT"
    assert refusal(node.RecordBackup, create_time={"seconds": 1}, name="a\nb") == "INVALID_ARGUMENT"
    end = node.ReadJournal(position={"feed": "JOURNAL_FEED_PRIVACY", "last_hash": (1 << 64) - 1}).next
    node.EraseCustomer(customer_id="journaled")
    read = node.ReadJournal(position=end)
    assert read.changes == 1 and not node.ReadJournal(position=read.next).page
    assert refusal(node.ReadJournal, position={"feed": "JOURNAL_FEED_PRIVACY", "log_index": 1}) == "OUT_OF_RANGE"
    assert refusal(node.ReplayJournal, page=read.page, step=1) == "FAILED_PRECONDITION"
    assert refusal(node.ReplayJournal, page=read.page[:-1], step=1) == "INVALID_ARGUMENT"
    assert refusal(node.RecordJournal, ship_time=read.complete_time, timeline="another")
    assert not node.RecordJournal().HasField("journal")
    cut = node.CutArchive().cut
    assert node.RecordArchive(cut=cut).archive.cut == cut and not node.RecordArchive(forget=True).HasField("archive")
    assert refusal(node.RecordArchive, cut=cut[:-1]) == "INVALID_ARGUMENT"
    assert refusal(node.ReadArchive, shard_id=99, first_index=1, last_index=1) == "OUT_OF_RANGE"
    assert node.SetLimit(name="event_retention_s", value=86400).limit.value == 86400
    assert {each.name: each.value for each in node.ListLimits().limits}["event_retention_s"] == 86400
    document = {"placements": [{"name": "home", "extends": "trending"}]}
    assert node.ApplyMerchandising(spec=document).version == 1
    assert node.GetMerchandising().spec.placements[0].name == "home"
    assert refusal(node.ApplyMerchandising, spec={}, expected_version=0) == "ABORTED"
    assert refusal(node.InitCluster) == "ALREADY_EXISTS"
    assert refusal(node.RemoveNode, node_id=9) == "NOT_FOUND"
    assert refusal(node.RemoveReplica, shard_id=1, node_id=9) == "NOT_FOUND"


def a_token_shows_its_write_on_another_node(writer, reader):
    for turn in range(10):
        writer.SetStock(sku_id="S5", location_id="a", on_hand=turn % 2 * 900)
        answer = reader.Recommend(
            stock={"mode": "STOCK_MODE_INDEXED"}, read={"session_token": writer.token}
        )
        assert ("S5" in [item.sku_id for item in answer.items]) == bool(turn % 2)
        writer.RecordEvents(events=purchases(f"new{turn}", ["S7"]))
        answer = reader.Recommend(
            placement="buy-again", customer_id=f"new{turn}", read={"session_token": writer.token}
        )
        assert answer.items[0].sku_id == "S7" and not answer.items[0].reasons[0].fallback


class Streams:
    """One stream of every kind, kept open."""

    def __init__(self, node):
        self.first = 1
        self.stock, self.skus = node.StreamStockUpdates(), node.StreamCatalog()
        self.rows, self.holds = node.ImportRows(), node.StreamHolds()
        self.events, self.questions = node.StreamEvents(), node.BatchRecommend()
        self.stock.ask("opened", open={"source_id": "depot", "source_epoch": 1})
        self.skus.ask("opened", open={"source_id": "office", "source_epoch": 1})
        self.rows.ask("opened", open={"import_id": "file"})
        self.stock_watch = node.WatchStock(location_ids=["b"])
        self.hold_watch = node.WatchHolds(owner="watched")
        for watch in self.stock_watch, self.hold_watch:
            next(each for each in watch if each.snapshot.complete)

    def stock_flows(self):
        name = f"r{self.first}"
        updates = [dict(sku_id=sku, location_id="b", delta=1, reference=name) for sku in SKUS]
        ack = self.stock.ask("ack", batch={"first_sequence": self.first, "updates": updates})
        assert ack.applied + ack.duplicates == len(SKUS), ack
        unseen = set(SKUS)
        while unseen:
            changes = next(self.stock_watch).changes.changes
            unseen -= {each.movement.sku_id for each in changes if each.movement.reference == name}

    def skus_flow(self):
        updates = [{"sku": {"sku_id": f"N{sku}", "name": f"n{self.first}"}} for sku in SKUS]
        ack = self.skus.ask("ack", batch={"first_sequence": self.first, "updates": updates})
        assert ack.applied + ack.duplicates == len(SKUS), ack

    def rows_flow(self):
        events = enumerate(purchases("bob", SKUS), self.first)
        ack = self.rows.ask("ack", batch={"rows": [dict(line=n, event=e) for n, e in events]})
        assert ack.applied + ack.duplicates == len(SKUS), ack

    def holds_flow(self):
        request = dict(once(), lines=lines(SKUS), owner="watched")
        sequence = self.first // len(SKUS) + 1
        result = self.holds.ask("answers", first_sequence=sequence, requests=[request]).answers[0].result
        assert result.hold_id, result
        while all(c.hold.hold_id != result.hold_id for c in next(self.hold_watch).changes.changes):
            pass

    def events_flow(self):
        ack = self.events.ask(events=purchases("eve", SKUS))
        assert ack.stored + ack.duplicates == len(SKUS), ack

    def questions_flow(self):
        result = self.questions.ask(requests=[{"customer_id": "eve"}]).results[0]
        assert result.answer.items, result

    def all_flow(self):
        """All at once, so that each of them meets what has just happened to the cluster."""
        flows = [self.stock_flows, self.skus_flow, self.rows_flow]
        flows += [self.holds_flow, self.events_flow, self.questions_flow]
        with ThreadPoolExecutor(len(flows)) as pool:
            errors = [each.exception() for each in [pool.submit(flow) for flow in flows]]
        assert not any(errors), errors
        self.first += len(SKUS)


def streams_and_watches_outlive_their_leaders(node, leader_pid):
    streams = Streams(node)
    for leader in 1, 3, 2, 1:
        lead_all(node, leader)
        streams.all_flow()
    os.kill(leader_pid, signal.SIGKILL)
    streams.all_flow()
    assert node.GetStockLevel(sku_id="S3", location_id="b").level.on_hand == 5


def demand_is_forecast(node):
    def change(delta, reason, days_ago, place="a"):
        return dict(once(), adjustment=dict(
            sku_id="F", location_id=place, quantity=delta, reason=f"STOCK_REASON_{reason}",
            occurred_time={"seconds": now - days_ago * 86400}))

    now = int(time.time())
    node.UpsertSku(sku={"sku_id": "F"})
    assert not node.ForecastStock(sku_id="F").forecasts
    node.BatchAdjustStock(requests=[change(1505, "RECEIPT", 5), change(-5, "LOSS", 5)])
    for days_ago in 5, 4, 3:  # more than one page of the ledger
        node.BatchAdjustStock(requests=[change(-1, "SALE", days_ago) for _ in range(500)])
    node.BatchAdjustStock(requests=[change(1000, "RECEIPT", 0), change(9, "RECEIPT", 0, "b")])
    a, b = node.ForecastStock(sku_id="F").forecasts
    assert (a.daily_demand, a.observed_days, a.days_of_cover) == (500, 2, 2), a
    assert a.sold_out_days >= 3 and a.reorder_quantity == 3598 - 1000, a  # 3500 + 1.645 * 59.2
    assert b.observed_days == 0 and not b.HasField("days_of_cover"), b
    assert node.ForecastStock(sku_id="F", location_id="a").forecasts[0].daily_demand == 500
    for bad in (dict(service_level=1), dict(service_level=float("nan")), dict(history_days=731),
                dict(lead_time_days=-1), dict(review_days=366), dict(page_token="x"),
                dict(location_id="nowhere"), dict(sku_id="unknown")):
        assert refusal(node.ForecastStock, **{"sku_id": "F", **bad}) == (
            "NOT_FOUND" if bad.keys() & {"sku_id", "location_id"} else "INVALID_ARGUMENT"), bad
    assert "F" in [item.sku_id for item in node.ReviewStock(kind="STOCK_REVIEW_KIND_REORDER").items]
    for place in (f"f{number}" for number in range(100)):
        node.UpsertLocation(location={"location_id": place})
        node.SetStock(sku_id="F", location_id=place, on_hand=1)
    first = node.ForecastStock(sku_id="F")
    rest = node.ForecastStock(sku_id="F", page_token=first.next_page_token)
    assert (len(first.forecasts), len(rest.forecasts), rest.next_page_token) == (100, 2, "")


def insights_follow_events_and_consent(node):
    def record(skus, day, actor=None, **fields):
        events = [dict(event, occurred_time={"seconds": start + day * 86400}, **fields)
                  for event in purchases("ida", skus)]
        for event in events if actor else []:
            event[actor] = event.pop("customer_id")
        assert node.RecordEvents(events=events).stored == len(skus)

    def ask(**fields):
        return node.GetInsights(customer_id="ida", **fields)

    start = int(time.time()) - 100 * 86400
    price = {"currency": "EUR", "nanos": 100_000_000}
    skus = [f"I{number}" for number in range(8)]
    for sku in skus:
        node.UpsertSku(sku=dict(sku_id=sku, brand=f"of {sku}", category_path=["Home", "Mugs"]))
    record(["unknown"] * 50 + ["I7"] * 950, 0, price=price)  # more than one page in all
    record(skus + ["I3"], 10, price=price)
    record(["I7"], 20, kind="EVENT_KIND_RETURN", quantity=2)
    found = ask().insights
    assert (found.purchase_days, found.truncated) == (2, False), found
    assert (found.spend[0].total.units, found.spend[0].total.nanos) == (100, 700_000_000), found
    assert found.purchases.expected_next_time.seconds == start + 20 * 86400, found
    assert [(each.name, each.purchases) for each in found.brands] == [
        ("of I7", 949), ("of I3", 2), ("of I0", 1), ("of I1", 1), ("of I2", 1)], found
    assert [(each.name, each.purchases) for each in found.categories] == [("Home > Mugs", 957)]
    assert ask(horizon_days=7).insights.purchases.churn_risk > found.purchases.churn_risk
    early = ask(as_of_time={"seconds": start}).insights
    assert (early.purchase_days, early.spend[0].total.units) == (1, 100), early
    for bad in (dict(horizon_days=-1), dict(horizon_days=731), dict(as_of_time={"seconds": -1})):
        assert refusal(node.GetInsights, customer_id="ida", **bad) == "INVALID_ARGUMENT", bad
    assert refusal(node.GetInsights) == "INVALID_ARGUMENT"
    assert refusal(node.GetInsights, visitor_id="ida") == "NOT_FOUND"
    record(["I0"], 0, actor="visitor_id")
    assert node.GetInsights(visitor_id="ida").insights.purchase_days == 1
    for _ in range(19):
        record(["I0"] * 1000, 30, kind="EVENT_KIND_IMPRESSION")
    assert ask().insights.spend[0].total == found.spend[0].total
    node.UpsertCustomer(customer=dict(customer_id="ida", consent={"personalization_withdrawn": True}))
    assert ask().personalization_withdrawn and not ask().HasField("insights")
    node.EraseCustomer(customer_id="ida")
    assert refusal(node.GetInsights, customer_id="ida") == "NOT_FOUND"
    node.UpsertCustomer(customer={"customer_id": "ida"})
    assert ask().HasField("insights") and not ask().insights.HasField("purchases")


def an_experiment_is_reported(node):
    start = int(time.time()) - 400 * 86400
    experiment = dict(name="x", start_time={"seconds": start}, variants=[{"name": "a"}, {"name": "b"}])
    node.ApplyMerchandising(spec={"experiments": [experiment]})
    answer = node.Recommend(placement="trending").answer_id
    common = dict(visitor_id="vic", sku_id="I1", occurred_time={"seconds": start})
    node.RecordEvents(events=[
        dict(event_id="1", kind="EVENT_KIND_CLICK", answer_id=answer, **common),
        dict(event_id="2", kind="EVENT_KIND_PURCHASE", price={"currency": "EUR", "units": 3}, **common)])
    report = node.GetReport(experiment="x", end_time={"seconds": start + 1}, by_placement=True,
                            exposure="EXPOSURE_GROUPING_BRAND")
    variant = node.GetAssignments(visitor_id="vic").assignments[0].variant
    assert [(row.variant, row.clicks, row.revenue.units) for row in report.rows] == [(variant, 1, 3)]
    assert [(row.name, row.purchases) for row in report.exposure] == [("of I1", 1)], report
    experiment["variants"][1]["weight"] = 2
    assert refusal(node.ApplyMerchandising, spec={"experiments": [experiment]}) == "INVALID_ARGUMENT"
    node.ApplyMerchandising(spec={})
    assert refusal(node.GetReport, experiment="x") == "NOT_FOUND"


def segments_and_triggers_follow_a_cart(node):
    when = "customer.id = tia AND customer.funnel_stage = CART"
    node.ApplyMerchandising(spec={
        "segments": [{"name": "cart", "when": when}],
        "triggers": {"abandoned_cart_duration": {"nanos": 1000000}, "scan_duration": {"nanos": 100000000}}})
    node.UpsertCustomer(customer=dict(customer_id="tia", consent={"marketing_granted": True}))
    node.RecordEvents(events=[dict(purchases("tia", ["S5"])[0], kind="EVENT_KIND_CART_ADD")])
    assert node.GetSegments(customer_id="tia").segments == ["cart"]
    assert refusal(node.ListSegmentMembers, segment="none") == "NOT_FOUND"
    assert refusal(node.ListSegmentMembers, when="brand = x") == "INVALID_ARGUMENT"
    trigger = next(each for each in node.WatchTriggers() if each.triggers).triggers[0]
    assert (trigger.customer_id, trigger.sku_ids) == ("tia", ["S5"]), trigger
    assert list(next(node.ExportCustomer(customer_id="tia")).triggers) == [trigger]
    node.ApplyMerchandising(spec={})


def a_promotion_is_used_once(node):
    node.UpsertSku(sku={"sku_id": "S0", "price": {"currency": "EUR", "units": 10}})
    promotions = [{"name": "once", "percent": "20", "limit_per_customer": 1}]
    node.ApplyMerchandising(spec={"promotions": promotions})
    ask = dict(customer_id="pia", lines=[{"sku_id": "S0"}], for_hold=True)
    until(lambda: node.QuotePrices(**ask).prices[0].promotion)
    hold = dict(lines=lines(["S0"]), quote_token=node.QuotePrices(**ask).quote_token)
    assert node.CreateHold(**hold).hold.prices[0].offered_price.units == 8
    assert refusal(node.CreateHold, **hold) == "FAILED_PRECONDITION"
    assert node.ListRedemptions(promotion="once").redemptions[0].customer_id == "pia"
    assert refusal(node.IssueCodes, promotion="once", count=1) == "NOT_FOUND"
    assert node.ImportCodes(promotion="once", codes=[{"code": "OLD"}], remove=True).changed == 0
    assert node.GetPriceHistory(sku_id="S0").periods
    assert refusal(node.StrikePrice, sku_id="S0", price={"currency": "CHF", "units": 1}, reason="typo") == "NOT_FOUND"
    node.ApplyMerchandising(spec={})


def preferences_filter_and_boost(node):
    def prefer(name, effect, text, **fields):
        preference = {"name": name, "effect": f"PREFERENCE_EFFECT_{effect}", "filter": text}
        node.SetPreference(customer_id="pia", preference=preference, **fields)

    def items(**fields):
        return node.Recommend(customer_id="pia", placement="trending", **fields).items

    def shown(**fields):
        return [item.sku_id for item in items(**fields)]

    # Every SKU has evidence, so the order does not depend on the last fallback.
    node.RecordEvents(events=[event for count in range(len(SKUS))
                              for event in purchases(f"fan{count}", SKUS[count:])])
    before = shown()
    prefer("liked", "PREFER", f"sku_id = {before[5]}")
    assert shown() == [*before[:2], before[5], *before[2:5], *before[6:]]
    assert [(each.kind, each.rule) for each in items()[2].reasons if each.rule] == [(13, "liked")]
    node.DeletePreference(customer_id="pia", name="liked")
    prefer("never", "NEVER", f"sku_id = {before[0]}")
    assert shown(count=5) == before[1:6] and shown(no_personalization=True) == before
    ranked = node.RankItems(customer_id="pia", placement="trending", sku_ids=before[:3]).items
    assert [each.item.sku_id for each in ranked] == [before[1], before[2], before[0]]
    # Together these are too long for one filter on the SKU shards.
    for number in range(1, 4):
        prefer(f"long{number}", "ONLY", f"sku_id != {before[number]} AND sku_id != {'x' * 900}")
    assert shown(filter=f"sku_id != {before[4]}") == before[5:]
    prefer("one", "ONLY", f"sku_id = {before[0]}", profile_id="kid")
    assert shown(profile_id="kid") == before[:1] and shown(profile_id="unknown") == before
    for bad in (("x", "ONLY", "brand ="), ("x", "ONLY", " "), ("x", "UNSPECIFIED", "brand = a")):
        assert refusal(lambda bad=bad: prefer(*bad)) == "INVALID_ARGUMENT", bad
    assert refusal(node.Recommend, visitor_id="v", profile_id="kid") == "INVALID_ARGUMENT"
    node.UpsertCustomer(customer=dict(customer_id="pia", consent={"personalization_withdrawn": True}))
    assert shown() == shown(profile_id="kid") == before


def linked_visitors_and_sub_profiles_follow_their_customer(node):
    def again(**fields):
        items = node.Recommend(placement="buy-again", **fields).items
        return {item.sku_id for item in items if not item.reasons[0].fallback}

    def buy(sku, **actor):
        event = {**purchases("", [sku])[0], **actor}
        if "visitor_id" in actor:
            del event["customer_id"]
        assert node.RecordEvents(events=[event]).stored == 1

    lia = {"customer_id": "lia"}
    visitors = {f"cookie-{sku}": sku for sku in SKUS[:6]}
    for visitor, sku in visitors.items():
        buy(sku, visitor_id=visitor)
        persona = node.LinkIdentity(visitor_id=visitor, **lia).persona
    assert persona == node.GetPersona(**lia).persona and len(persona.links) == 6
    assert refusal(node.LinkIdentity, customer_id="max", visitor_id="cookie-S0") == "ALREADY_EXISTS"
    buy("S6", visitor_id="cookie-S0")
    buy("S7", profile_id="mia", **lia)
    buy("S8", profile_id="tom", **lia)
    assert again(**lia) == set(SKUS[:7]) and again(profile_id="mia", **lia) == {"S7"}
    assert again(visitor_id="cookie-S0") == {"S0", "S6"}
    node.DeleteSubProfile(profile_id="tom", **lia)
    node.UnlinkIdentity(visitor_id="cookie-S5", **lia)
    node.EraseCustomer(visitor_id="cookie-S4")
    parts = list(node.ExportCustomer(**lia))
    events = {(each.event.sku_id.partition(":")[0], each.event.visitor_id or each.event.profile_id)
              for part in parts for each in part.events}
    kept = ("souk-deleted", "")  # the deleted sub-profile's spend, without its SKU or its name
    assert events == {kept, ("S6", "cookie-S0"), ("S7", "mia"), *((sku, f"cookie-{sku}") for sku in SKUS[:4])}, events
    assert parts[0].event_count == 7 and len(parts[0].persona.links) == 4
    assert node.GetInsights(**lia).insights.purchase_days > 0
    buy("S9", customer_id="lia-at-work")
    node.MergeCustomers(merged_customer_id="lia-at-work", **lia)
    assert node.SetVisitorConsent(visitor_id="cookie-S1", personalization_withdrawn=True).personalization_withdrawn
    assert again(**lia) == {"S0", "S2", "S3", "S6", "S9"}
    node.UpsertCustomer(customer={"consent": {"personalization_withdrawn": True}, **lia})
    assert not again(visitor_id="cookie-S0") and not again(profile_id="mia", **lia)
    assert node.GetInsights(visitor_id="cookie-S1").personalization_withdrawn
    request = once()
    proof = node.EraseCustomer(**request, **lia).proof
    assert proof.events_removed == node.EraseCustomer(**request, **lia).proof.events_removed == 8
    known = [visitor for visitor in visitors if not refusal(node.GetInsights, visitor_id=visitor)]
    assert known == ["cookie-S5"] and refusal(node.GetInsights, **lia) == "NOT_FOUND"


def an_order_is_its_buyers_purchase(node):
    hold_id = node.CreateHold(lines=lines(["S0"])).hold.hold_id
    order = node.CommitHold(hold_id=hold_id, buyer={"customer_id": "uma"}).hold
    assert node.GetInsights(customer_id="uma").insights.spend[0].total.units == 10
    assert list(node.ListOrders(customer_id="uma").orders) == [order]
    assert node.BatchGetBuyers(hold_ids=[hold_id]).buyers[0].customer_id == "uma"
    assert node.ListTimeline(customer_id="uma").entries[0].order == order
    node.EraseCustomer(customer_id="uma")


def the_ranker_is_trained_and_switched(node):
    wanted = node.TrainRanker().run
    until(lambda: node.GetRanker().last_training.run >= wanted)
    assert [each.outcome for each in node.GetRanker().last_training.evaluations] == [3] * 3  # too little history
    for enabled in (False, True):
        node.SetRankerEnabled(enabled=enabled)
        assert node.GetRanker().enabled == enabled


def no_method_was_left_out():
    assert called == set(METHODS), set(METHODS) - called


def main():
    first, _, third = given()
    lead_all(third, 1)
    run(the_catalogue_is_kept, third)
    run(stock_is_kept, third)
    run(holds_live_and_end, third)
    run(reordered_lines_make_one_hold, third)
    run(orders_are_listed_newest_first, third)
    run(live_holds_are_no_orphans, third)
    run(sources_are_listed_and_deleted, third)
    run(customers_come_and_go, third)
    run(the_cluster_is_looked_after, third)
    run(a_token_shows_its_write_on_another_node, first, third)
    run(demand_is_forecast, third)
    run(a_promotion_is_used_once, third)
    run(an_order_is_its_buyers_purchase, third)
    run(insights_follow_events_and_consent, third)
    run(segments_and_triggers_follow_a_cart, third)
    run(an_experiment_is_reported, third)
    run(preferences_filter_and_boost, third)
    run(the_ranker_is_trained_and_switched, third)
    run(linked_visitors_and_sub_profiles_follow_their_customer, third)
    run(streams_and_watches_outlive_their_leaders, third, first.pid)
    run(no_method_was_left_out)


if __name__ == "__main__":
    main()
