# SPDX-License-Identifier: Apache-2.0
"""The cases of import_orders.sh."""
import collections
import csv
import json
import os
import signal
import subprocess

from commands import ADDRESSES, FOLDER, NODES, souk, souk_text
from nodes import SKUS, refusal, run, until

SHOP, CSV_COPY, JSON_COPY, *CLUSTER = NODES


def write(name, *lines):
    path = FOLDER / name
    path.write_text("".join((line if isinstance(line, str) else json.dumps(line)) + "\n" for line in lines))
    return path


def stock(node, **units):
    node.UpsertLocation(location={"location_id": "a"})
    for sku, count in units.items():
        node.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 4}, "cost": {"currency": "USD", "units": 1}})
        node.SetStock(sku_id=sku, location_id="a", on_hand=count)


def level(node, sku):
    found = node.GetStockLevel(sku_id=sku, location_id="a").level
    return found.on_hand, found.committed


def record(*words, code=0):
    summary = souk(SHOP, "import", "orders", *words, code=code)
    return [summary[key] for key in ("created", "updated", "ignored", "rejected")]


def command(nodes, *words):
    return [os.environ["SOUK"], "--address", ",".join(ADDRESSES[node] for node in nodes), "-o", "json",
            "import", "orders", *map(str, words)]


def refused(cause, *words):
    done = subprocess.run(command([SHOP], *words), capture_output=True, text=True, check=False)
    assert done.returncode != 0 and cause in done.stderr, done.stderr


def order(number):
    (found,) = SHOP.SearchOrders(reference=number).orders
    return found


def the_oldest_orders_get_scarce_stock():
    stock(SHOP, RARE=3)
    path = write("open.csv", "Order No;SKU;Qty;Price;Currency;Order date;Customer",
                 *(f"R{day};RARE;1;7,50;EUR;{day}.03.2025;ann" for day in range(28, 20, -1)))
    options = path, "--source", "rush", "--shipped", "none"
    assert souk(SHOP, "import", "orders", *options, "--dry-run")["accepted"] == 8
    summary = souk(SHOP, "import", "orders", *options)
    assert (summary["created"], summary["backordered"]) == (8, 5), summary
    assert [order(f"R{day}").lines[0].backordered for day in range(21, 29)] == [0] * 3 + [1] * 5
    assert record(*options) == [0, 0, 8, 0]
    assert level(SHOP, "RARE") == (3, 8)


def no_order_is_recorded_in_part():
    stock(SHOP, MUG=100, TEA=100)
    options = "--source", "web", "--shipped", "none"
    first = write("first.csv", "order,sku,qty", "A,MUG,1", "B,MUG,1", "C,MUG,1", "D,MUG,1", "A,TEA,2", "C,NONE,1")
    second = write("second.csv", "qty,order,sku", "two,B,TEA", "3,D,TEA")
    assert souk(SHOP, "import", "orders", first, second, *options, "--dry-run", code=1)["rejected"] == 2
    assert record(first, second, *options, code=1) == [2, 0, 0, 2]
    assert (level(SHOP, "MUG"), level(SHOP, "TEA")) == ((100, 2), (100, 5))
    stock(SHOP, NONE=1)
    rejects = [FOLDER / f"{name}.csv.rejects.csv" for name in ("first", "second")]
    rejects[1].write_text(rejects[1].read_text().replace("two", "2"))
    assert record(*rejects, *options) == [2, 0, 0, 0]
    assert [len(order(number).lines) for number in "ABCD"] == [2] * 4

    rest = write("rest.csv", "order,sku,qty", "A,TEA,9")
    assert record(rest, *options, code=1) == [0, 0, 0, 1]
    assert "VERSION_CONFLICT" in (FOLDER / "rest.csv.rejects.csv").read_text()
    assert record(rest, *options, "--overwrite") == [0, 1, 0, 0]
    for broken in "E,TEA,1,5", ",TEA,1":
        refused("line 3", write("broken.csv", "order,sku,qty", "E,MUG,1", broken), *options)
    assert (level(SHOP, "MUG"), level(SHOP, "TEA")) == ((100, 3), (100, 14))


def history_needs_its_options():
    stock(SHOP, OLD=10)
    path = write("history.csv", "order,sku,qty,status", "H1,OLD,4,paid", "H2,OLD,2,cancelled", "H3,OLD,1,cart")
    refused("--source", path)
    refused("is empty", write("empty.csv"))
    refused("--shipped all", path, "--source", "past")
    refused("--stock-included", path, "--source", "past", "--shipped", "all")
    assert record(path, "--source", "past", "--shipped", "all", "--stock-included") == [2, 0, 0, 0]
    assert (order("H1").lines[0].shipped, order("H2").lines[0].cancelled, level(SHOP, "OLD")) == (4, 2, (10, 0))
    refused("release 0.3", write("old.csv", "hold_id,state,line,sku_id,quantity,granted", "1f,committed,0,OLD,1,1"))


def whole(number, version, quantity):
    return {"source": "app", "orderNumber": number, "version": str(version),
            "buyer": {"customerId": "ben"} if number == "W2" else None,
            "orderTime": "2025-03-01T10:00:00.123456789Z",
            "lines": [{"skuId": "MUG", "quantity": str(quantity), "total": {"currency": "EUR", "units": "9"}}]}


def compare_lists_every_kind_of_difference():
    path = write("app.jsonl", whole("W1", 1, 1), whole("W1", 3, 3), whole("W1", 2, 2), whole("W2", 1, 1))
    assert record(path) == [2, 1, 1, 0]
    assert souk(SHOP, "import", "orders", path, "--compare")["equal"] == 2
    before = level(SHOP, "MUG")
    path = write("drift.jsonl", whole("W1", 4, 5), whole("W3", 1, 1), whole("W4", 1, "many"))
    found = souk(SHOP, "import", "orders", path, "--compare", code=1)["differences"]
    assert {(each["order_number"], each["kind"], each.get("stored"), each.get("stated")) for each in found} == {
        ("W1", "different", "3", "5"), ("W2", "extra", None, None), ("W3", "missing", None, None),
        ("W4", "rejected", None, None)}, found
    assert level(SHOP, "MUG") == before
    assert souk(SHOP, "import", "orders", write("one.jsonl", whole("W2", 1, 1)), "--compare", "--partial")["equal"] == 1


def trade():
    stock(SHOP, LAST=5)
    SHOP.UpsertSku(sku={"sku_id": "BOX", "price": {"currency": "EUR", "units": 11}, "kit": {"parts": [
        {"sku_id": "MUG", "quantity": 2}, {"sku_id": "TEA", "quantity": 1}]}})
    for name in "ann", "ben", "cleo":
        SHOP.UpsertCustomer(customer={"customer_id": name})
    for quantity, ships in (2, True), (3, False):
        token = souk(SHOP, "price", "quote", f"LAST:{quantity}", "BOX:1", "--totals", "--customer", "cleo", "--for-hold")["quote_token"]
        hold = souk(SHOP, "hold", "create", f"LAST:{quantity}", "BOX:1", "--quote", token, "--reference", "own")
        SHOP.CommitHold(hold_id=hold["hold_id"], buyer={"customer_id": "cleo"})
        if ships:
            SHOP.FulfilHold(hold_id=hold["hold_id"])
    SHOP.CreateHold(lines=[{"sku_id": "OLD", "quantity": 1}], reference="a cart")
    path = write("kits.csv", "order,line,sku,qty,shipped,returned,lost,damaged,total,currency,ship_time,return_time,customer",
                 "K,1,BOX,3,3,2,1,1,30.01,EUR,2025-03-01,2025-03-02,cleo", "K,2,BOX,1,0,,,,5,EUR,,,")
    assert record(path, "--source", "till") == [1, 0, 0, 0]
    stock(SHOP, ONE=1, EBOOK=1)
    SHOP.UpsertLocation(location={"location_id": "b"})
    for location in "ab":
        SHOP.SetStock(sku_id="EBOOK", location_id=location, on_hand=0)
    SHOP.UpsertSku(sku={"sku_id": "EBOOK", "tracking": "SKU_TRACKING_UNTRACKED"})
    for day in 2, 1:  # the older order comes too late for the unit
        path = write("late.csv", "order,sku,qty,shipped,order_date", f"L{day},ONE,1,0,2025-03-0{day}")
        assert record(path, "--source", "till") == [1, 0, 0, 0]
    until(lambda: ("return", "BOX") in {event[:2] for event in events(SHOP)})


def exported(node, kind, columns):
    """Leaves out order lines that were taken back, which have no units to carry a price."""
    rows = csv.DictReader(souk_text(node, "export", kind, "-").splitlines())
    return sorted(tuple(row[column] for column in columns.split()) for row in rows if row.get("granted") != "0")


def events(node):
    units = collections.Counter()
    for kind, sku, customer, quantity in exported(node, "events", "kind sku_id customer_id quantity"):
        units[kind, sku, customer] += int(quantity)
    return units


def books(node):
    return exported(node, "orders", "hold_id state source order_number version reference create_time sku_id kit_sku_id "
                    "location_id granted shipped cancelled returned lost damaged backordered line_reference line_total "
                    "line_refund line_currency unit_list_price unit_cost cost_currency ship_time return_time")


def an_export_has_the_recorded_amounts():
    token = souk(SHOP, "price", "quote", "TEA:1", "--totals", "--for-hold")["quote_token"]
    hold_id = souk(SHOP, "hold", "create", "TEA:1", "--quote", token, "--reference", "P1")["hold_id"]
    path = write("paid.csv", "order,hold_id,sku,qty,shipped,total,refund,currency",
                 f"P1,{hold_id},TEA,1,0,3,1,EUR", "P2,,TEA,1,0,3,1,EUR")
    record(path, "--source", "till")
    found = [row[1:] for row in exported(SHOP, "orders", "order_number total refund currency") if row[0] in ("P1", "P2")]
    assert found == [("3.00", "1.00", "EUR")] * 2, found


def a_copy_has_the_orders_and_their_stock(copy, suffix):
    for kind in "locations", "catalog", "kits", "stock", "customers", "orders":
        path = FOLDER / f"export-{kind}.{suffix}"
        souk_text(SHOP, "export", kind, path)
        souk_text(copy, "import", kind, path, *(["--stock-included"] if kind == "orders" else []))
    until(lambda: exported(copy, "orders", "hold_id customer_id") == exported(SHOP, "orders", "hold_id customer_id"))
    assert ("own", "cleo") in exported(copy, "orders", "reference customer_id")
    assert books(copy) == books(SHOP), sorted(set(books(copy)) ^ set(books(SHOP)))
    assert exported(copy, "stock", "sku_id on_hand committed damaged") == exported(SHOP, "stock", "sku_id on_hand committed damaged")
    assert level(copy, "LAST") == (3, 3)
    assert refusal(copy.CreateHold, lines=[{"sku_id": "LAST", "quantity": 1}]) == "FAILED_PRECONDITION"
    path = FOLDER / f"export-orders.{suffix}"
    for node in SHOP, copy:
        assert souk(node, "import", "orders", path, "--compare")["differences"] == []
    refused("--stock-included", path)
    souk_text(SHOP, "export", "events", FOLDER / f"events.{suffix}")
    souk_text(copy, "import", "events", FOLDER / f"events.{suffix}")
    assert events(copy) == events(SHOP), (events(copy), events(SHOP))


def an_import_survives_an_interruption_a_split_and_a_kill():
    node, count = CLUSTER[1], 600
    stock(node, **dict.fromkeys(SKUS, 75))
    path = write("many.csv", "source,order,sku,qty,shipped",
                 *(f"big,{number},{SKUS[(number + line) % 12]},1,0" for line in (0, 5) for number in range(count)))
    with subprocess.Popen(command(CLUSTER, path), stdout=subprocess.DEVNULL) as importing:
        until(lambda: level(node, "S0")[1] > 0)
        importing.terminate()
        assert importing.wait() == 130
    done = level(node, "S0")[1]
    with subprocess.Popen(command(CLUSTER, path), stdout=subprocess.PIPE) as importing:
        until(lambda: level(node, "S0")[1] > done)
        importing.send_signal(signal.SIGSTOP)  # so that it cannot end before the kill
        try:
            souk_text(node, "shard", "split", 1)
            done = level(node, "S0")[1]
        finally:
            importing.send_signal(signal.SIGCONT)
        until(lambda: level(node, "S0")[1] > done)
        os.kill(CLUSTER[0].pid, signal.SIGKILL)
        assert importing.poll() is None
        summary = json.loads(importing.communicate()[0])
    assert (importing.returncode, summary["created"] + summary["ignored"]) == (0, count), summary
    until(lambda: [level(node, sku) for sku in SKUS] == [(75, 100)] * 12)
    assert souk(node, "import", "orders", path, "--compare")["equal"] == count


if __name__ == "__main__":
    run(the_oldest_orders_get_scarce_stock)
    run(no_order_is_recorded_in_part)
    run(history_needs_its_options)
    run(compare_lists_every_kind_of_difference)
    run(an_import_survives_an_interruption_a_split_and_a_kill)
    trade()
    run(an_export_has_the_recorded_amounts)
    run(a_copy_has_the_orders_and_their_stock, CSV_COPY, "csv")
    run(a_copy_has_the_orders_and_their_stock, JSON_COPY, "jsonl")
