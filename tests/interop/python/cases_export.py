# SPDX-License-Identifier: Apache-2.0
"""souk export: what comes out goes into an empty node, and is the same there."""
import csv
import json
import os
import signal
import subprocess

from world import *
from cases_cli import souk

KINDS = ("locations", "products", "catalog", "identifiers", "stock", "allotments", "events")
ANSWER = "01a2ae7e-80e2-7475-8000-4e8db1bb4872"
STOCK = ("on_hand", "damaged", "quality_control", "incoming", "safety_stock", "backorder_limit")


def fill(server):
    """A small store in which everything has something odd about it."""
    text, number, flag = ({"text": "1, \"2\" "}, {"number": -7}, {"flag": True})
    for name, fields in (("main", {"type": location_pb2.LOCATION_TYPE_STORE}), ("hall", dict(
            type=location_pb2.LOCATION_TYPE_WAREHOUSE, address="Torstr. 1, Berlin",
            latitude_e7=-1234567, longitude_e7=134094000, channels=["web", "store"]))):
        server.location.UpsertLocation(location_pb2.UpsertLocationRequest(
            request_id=uuid7(), location=location_pb2.Location(location_id=name, **fields)))
    server.location.UpsertLocation(location_pb2.UpsertLocationRequest(  # of no type at all
        request_id=uuid7(), location=location_pb2.Location(location_id="somewhere")))
    server.catalog.UpsertProduct(catalog_pb2.UpsertProductRequest(
        request_id=uuid7(), product=catalog_pb2.Product(
            product_id="MUG", name="Mug; red, or \"blue\"", brand="Acme",
            category_path=["Home/Garden", "Mugs"],
            axes=[{"name": "size", "values": ["M", "S"]},
                  {"name": "colour", "values": ["off white", "a;b"]}])))
    server.catalog.UpsertProduct(catalog_pb2.UpsertProductRequest(
        request_id=uuid7(), product=catalog_pb2.Product(product_id="BARE")))
    server.sku("PLAIN", aliases=["WAS-PLAIN"], gtins=["036000291452"])
    server.sku("PLAIN")  # both are retired with it
    server.sku("SHORT", aliases=["WAS-SHORT"])
    server.catalog.DeleteSku(catalog_pb2.DeleteSkuRequest(request_id=uuid7(), sku_id="SHORT"))
    server.sku("WHOLE", name=" Mug, \"red\"", brand="=1+1", unit="kg", unit_exponent=3,
               product_id="MUG", category_path=["Home/Garden", "Mugs"],
               price={"currency": "EUR", "units": 7, "nanos": 900000000},
               cost={"currency": "USD", "nanos": 10000000},
               gtins=["4006381333931", "96385074"], aliases=["OLD-7", "supplier:19"],
               attributes=[dict(name="note", **text), dict(name="rank", **number),
                           dict(name="new", **flag)],
               options=[{"name": "size", "text": "M"}], embedding=[0.1, -3e-7, 1e20])
    server.sku("DOWNLOAD", tracking=catalog_pb2.SKU_TRACKING_UNTRACKED)
    server.sku("DRAFT", name="", state=catalog_pb2.SKU_STATE_DRAFT)
    server.sku("GONE", state=catalog_pb2.SKU_STATE_RETIRED, category_path=["A", "B"])
    for i, sku in enumerate(("PLAIN", "WHOLE", "DRAFT", "GONE")):
        for j, place in enumerate(("main", "hall")):
            server.stock.SetStock(stock_pb2.SetStockRequest(
                request_id=uuid7(), sku_id=sku, location_id=place, on_hand=100 + i * 10 + j,
                damaged=i, quality_control=j, incoming=i + j, safety_stock=2 * i,
                backorder_limit=3 * j))
    server.stock.MoveStock(stock_pb2.MoveStockRequest(
        request_id=uuid7(), sku_id="PLAIN", from_location_id="main", to_location_id="hall",
        quantity=5))
    for channel, amount in (("web", {"units": 20}), ("store", {"share": 1250})):
        server.stock.AllotStock(stock_pb2.AllotStockRequest(
            request_id=uuid7(), sku_id="PLAIN", location_id="hall",
            allotments=[dict(channel=channel, **amount)]))
    for channel, quantity in (("web", 7), ("", 4), ("store", 1)):
        sell(server, "PLAIN", "hall", quantity, channel)
    server.customer.UpsertCustomer(customer_pb2.UpsertCustomerRequest(
        request_id=uuid7(), customer=customer_pb2.Customer(customer_id="C-1")))
    server.event.RecordEvents(event_pb2.RecordEventsRequest(events=[
        event_pb2.Event(event_id=f"e{i}", kind=event_pb2.EVENT_KIND_PURCHASE, sku_id="PLAIN",
                        quantity=i + 1, occurred_time=timestamp(1_700_000_000 + i),
                        price={"currency": "EUR", "units": i}, answer_id=ANSWER * (i % 2), **who)
        for i, who in enumerate(({"customer_id": "C-1"}, {"customer_id": "C-1"},
                                 {"customer_id": "C-2"}, {"visitor_id": "C-1"}))]))


def sell(server, sku_id, location_id, quantity, channel):
    hold = server.hold.CreateHold(hold_pb2.CreateHoldRequest(
        request_id=uuid7(), channel=channel,
        lines=[{"sku_id": sku_id, "location_id": location_id, "quantity": quantity}])).hold
    for call, request in ((server.hold.CommitHold, hold_pb2.CommitHoldRequest),
                          (server.hold.FulfilHold, hold_pb2.FulfilHoldRequest)):
        call(request(request_id=uuid7(), hold_id=hold.hold_id))


def skus(server):
    """All SKUs as text, without what the server writes by itself."""
    found = {}
    for sku in server.catalog.ListSkus(catalog_pb2.ListSkusRequest()).skus:
        for field in ("etag", "create_time", "update_time"):
            sku.ClearField(field)
        found[sku.sku_id] = sku
    return found


def levels(server):
    rows = server.stock.ListStockLevels(stock_pb2.ListStockLevelsRequest(page_size=1000)).levels
    return {(row.sku_id, row.location_id): tuple(getattr(row, name) for name in STOCK)
            for row in rows}


def allotments(server):
    """With what is left of each, and what is available to whom."""
    rows = server.stock.ListStockLevels(stock_pb2.ListStockLevelsRequest(page_size=1000)).levels
    return {(row.sku_id, row.location_id): (list(row.allotments), row.common, row.available)
            for row in rows if row.allotments}


def products(server):
    found = {}
    for product in server.catalog.ListProducts(catalog_pb2.ListProductsRequest()).products:
        for field in ("etag", "create_time", "update_time"):
            product.ClearField(field)
        found[product.product_id] = product
    return found


def identifiers(server):
    """Of all pages, one by one."""
    found, token = {}, ""
    while True:
        page = server.catalog.ListIdentifiers(catalog_pb2.ListIdentifiersRequest(
            page_size=1, page_token=token))
        found.update((row.identifier, row.sku_id) for row in page.identifiers)
        token = page.next_page_token
        if not token:
            return found


def locations(server):
    found = {}
    for place in server.location.ListLocations(location_pb2.ListLocationsRequest()).locations:
        for field in ("etag", "create_time", "update_time"):
            place.ClearField(field)
        found[place.location_id] = place
    return found


def test_a_store_exported_and_imported_into_an_empty_node_is_the_same(world):
    with world.server() as server, world.server() as csv_copy, \
            world.server("--sku-shards", "4") as json_copy:
        fill(server)
        folder = world.work / world.name("export")
        folder.mkdir()
        for copy, ending in ((csv_copy, "csv"), (json_copy, "jsonl")):
            for kind in KINDS:
                path = str(folder / f"{kind}.{ending}")
                told, _ = souk(server, "export", kind, path)
                same((told["kind"], told["rows"], told["file"]),
                     (kind, {"locations": 3, "products": 2, "catalog": 5, "identifiers": 7, "stock": 8,
                              "allotments": 2, "events": 4}[kind], path))
                taken, _ = souk(copy, "import", kind, path)
                same((kind, taken["applied"], taken["rejected"]), (kind, told["rows"], 0))
            same(skus(copy), skus(server))
            for name in ("OLD-7", "supplier:19", "4006381333931", "96385074"):
                same(copy.catalog.ResolveIdentifier(catalog_pb2.ResolveIdentifierRequest(
                    identifier=name)).sku.sku_id, "WHOLE")
            same(products(copy), products(server))
            same(identifiers(copy), identifiers(server))
            for name in ("WAS-PLAIN", "036000291452", "0036000291452"):
                found = copy.catalog.ResolveIdentifier(
                    catalog_pb2.ResolveIdentifierRequest(identifier=name))
                same((found.sku.sku_id, found.retired), ("PLAIN", True))
            refused(lambda: copy.sku("OTHER", aliases=["WAS-SHORT"]),
                    "ALREADY_EXISTS", "ALREADY_EXISTS")
            same(levels(copy), levels(server))
            same(allotments(copy), allotments(server))
            same(locations(copy), locations(server))
            back = copy.event.ListEvents(event_pb2.ListEventsRequest()).events
            same(sorted((e.event_id, e.quantity, e.price.units, e.occurred_time.seconds)
                        for e in back),
                 [(f"e{i}", i + 1, i, 1_700_000_000 + i) for i in range(4)])
            same(sorted((e.event_id, e.answer_id) for e in back),
                 [(f"e{i}", ANSWER * (i % 2)) for i in range(4)])
            same(len({e.customer_id or e.visitor_id for e in back}), 3)


def test_an_export_tells_the_states_that_it_was_read_from(world):
    with world.server("--sku-shards", "3") as server:
        fill(server)
        path = world.work / world.name("stamped")
        souk(server, "export", "stock", str(path))
        stamp = json.loads(path.with_name(path.name + ".stamp.json").read_text())
        same(len(stamp["stamps"]), 3)
        for shard in stamp["stamps"]:
            assert 0 < shard["from"]["log_index"] <= shard["through"]["log_index"], shard
        same(sorted(left.name for left in world.work.glob(path.name + "*")),
             [path.name, path.name + ".stamp.json"])


def test_the_changes_of_an_exported_ledger_add_up_to_the_levels(world):
    with world.server("--sku-shards", "2") as server:
        fill(server)
        path = world.work / world.name("ledger")
        souk(server, "export", "ledger", str(path))
        sums = {}
        with open(path, newline="") as file:
            for row in csv.DictReader(file):
                level = sums.setdefault((row["sku_id"], row["location_id"]), dict.fromkeys(STOCK, 0))
                for name in STOCK:
                    level[name] += int(row[name + "_change"])
        same({key: tuple(level.values()) for key, level in sums.items()}, levels(server))
        told, _ = souk(server, "export", "ledger", str(path), "--location", "hall")
        same(told["rows"], 15)  # five levels there, both sides of the move, three steps of three holds
        souk(server, "export", "ledger", str(path), "--since", "soon", code=2)


def many_events(server, count):
    for start in range(0, count, 1000):
        server.event.RecordEvents(event_pb2.RecordEventsRequest(events=[
            event_pb2.Event(event_id=f"e{start + i}", customer_id=f"c{(start + i) // 7}",
                            kind=event_pb2.EVENT_KIND_VIEW, sku_id="A") for i in range(1000)]))


def test_an_export_goes_on_behind_what_its_note_counts(world):
    with world.server() as server:
        many_events(server, 6000)
        path = world.work / world.name("part")
        part, note = (path.with_name(path.name + end) for end in (".part", ".part.json"))
        page = server.event.ListEvents(event_pb2.ListEventsRequest(page_size=1000, identify=True))
        souk(server, "export", "events", str(path))
        whole = path.read_bytes()
        # As after a crash: more is written than is noted, and a row breaks off.
        head = b"".join(whole.splitlines(keepends=True)[:1001])
        part.write_bytes(whole[:len(head) + 17])
        note.write_text(json.dumps({
            "kind": "events", "format": "csv", "layout": 2, "rows": 1000, "bytes": len(head), "ended": False,
            "next_page_token": page.next_page_token, "begun": "2026-01-01T00:00:00Z",
            "stamps": []}))
        path.unlink()
        told, said = souk(server, "export", "events", str(path))
        assert "resuming after 1000 rows" in said, said
        same((told["rows"], path.read_bytes() == whole), (6000, True))
        assert not part.exists() and not note.exists()
        # Another list under the same name is no beginning of this one.
        part.write_bytes(b"x")
        note.write_text(json.dumps({"kind": "stock", "format": "csv", "bytes": 1, "rows": 1,
                                    "next_page_token": "x", "begun": "then", "stamps": []}))
        same(souk(server, "export", "events", str(path))[0]["rows"], 6000)


def test_an_interrupted_export_says_how_it_goes_on(world):
    with world.server() as server:
        many_events(server, 1000)
        path = world.work / world.name("stopped")
        server.process.send_signal(signal.SIGSTOP)  # so that it cannot be done before
        try:
            run = start_souk(server, "export", "events", str(path))
            deadline = time.monotonic() + CALL_SECONDS
            while not path.with_name(path.name + ".part").exists():
                assert time.monotonic() < deadline and run.poll() is None, "no file"
                time.sleep(0.01)
            run.send_signal(signal.SIGINT)
        finally:
            server.process.send_signal(signal.SIGCONT)
        _, said = run.communicate(timeout=CALL_SECONDS)
        assert run.returncode == 130 and "run the same command again" in said, said
        assert not path.exists()
        told, said = souk(server, "export", "events", str(path))
        assert "resuming" in said, said
        lines = path.read_text().splitlines()
        same((told["rows"], len(lines), len(set(lines))), (1000, 1001, 1001))


def test_an_export_says_what_stands_in_its_way(world):
    server = world.shared
    souk(server, "export", "stock", str(world.work / "no" / "such.csv"), code=1)
    souk(server, "export", "stock", "-", "--format", "xml", code=2)
    done = subprocess.run([SOUK, "--address", server.address, "export", "catalog", "-"],
                          capture_output=True, text=True, timeout=CALL_SECONDS)
    assert done.stdout.startswith("sku_id,name,state,"), done.stdout[:80]
    same((done.returncode, os.path.exists("-.part")), (0, False))


def test_events_are_listed_with_tokens_of_their_own(world):
    server = world.shared
    refused(lambda: server.event.ListEvents(event_pb2.ListEventsRequest(page_token="x")),
            "INVALID_ARGUMENT", "BAD_TOKEN")
    refused(lambda: server.event.ListEvents(event_pb2.ListEventsRequest(page_size=-1)),
            "INVALID_ARGUMENT", "INVALID")


def test_an_export_into_a_pipe_leaves_it_a_pipe(world):
    pipe = world.work / world.name("pipe")
    os.mkfifo(pipe)
    with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        souk(world.shared, "export", "locations", str(pipe))
        assert pipe.is_fifo() and reader.read().startswith(b"location_id,")
    same(list(world.work.glob(f"{pipe.name}.*")), [])


def test_exports_and_refused_rows_go_behind_a_link_and_leave_it(world):
    for words, code, first in (
            (("export", "locations"), 0, "location_id,"),
            (("stock", "stream", "-", "--source", world.name("wms"), "--rejects"), 1, "line,")):
        link, target = (world.work / world.name("linked") for _ in range(2))
        target.touch()
        link.symlink_to(target)
        souk(world.shared, *words, str(link), code=code, stdin="sku_id,location_id,delta\na,b,0\n")
        assert link.is_symlink() and target.read_text().startswith(first), words
