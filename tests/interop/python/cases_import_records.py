# SPDX-License-Identifier: Apache-2.0
"""Record ids, message order, deletions, filters and values that change what a row means."""
import json

from cases_cli import souk
from cases_import_cli import write
from cases_import_columns import level, list_prices, new_sku
from cases_import_files import bring, rejects_of
from cases_import_meaning import events
from world import same


def lines(*records):
    return "".join(json.dumps(record) + "\n" for record in records)


def stream(world, records, *options, code=0):
    souk(world.shared, "stock", "stream", str(write(world, lines(*records))), "--source", world.name(),
         "--set", "location_id=main", *options, code=code)


def message(hour, data, kind="changed"):
    return {"specversion": "1.0", "id": str(hour), "source": "erp", "type": kind, "time": f"2025-01-01T{hour}:00:00Z", "data": data}


def test_an_inner_id_does_not_hide_that_of_the_record(world):
    for option, column, total in (("--expand", "id", 4), ("--unwrap", "id", 4), ("--expand", "body.id", 2)):
        item = {"id": 1, "sku": new_sku(world), "delta": 2}
        body = [item] if option == "--expand" else item
        stream(world, [{"id": name, "body": body} for name in "aba"], option, "body", "--record-id", column)
        same(level(world, item["sku"], "on_hand"), (total,))


def test_a_reordered_list_of_movements_counts_once(world):
    a, b = new_sku(world), new_sku(world)
    items = [{"sku": a, "delta": 50, "step": "plan"}, {"sku": a, "delta": 2}, {"sku": a, "delta": 2}, {"sku": b, "delta": 3}]
    stream(world, [{"id": 1, "lines": order} for order in (items, items[::-1])],
           "--expand", "lines", "--record-id", "id", "--where", "step!=plan")
    same(level(world, a, "on_hand") + level(world, b, "on_hand"), (4, 3))


def test_a_corrected_list_adds_only_its_rejected_item(world):
    sku = new_sku(world)
    for items, code in ((((sku, 1), ("TYPO", 2), (sku, 4)), 1), (((sku, 2), (sku, "4.0"), (sku, 1)), 0)):
        stream(world, [{"id": 1, "lines": [{"sku": name, "delta": delta} for name, delta in items]}],
               "--expand", "lines", "--record-id", "id", code=code)
    same(level(world, sku, "on_hand"), (7,))


def test_a_changed_amount_does_not_count_again(world):
    for versions in ([[2], [3]], [[1, 4], [5, 1], [7, 8]]):
        streamed, batched, who = new_sku(world), new_sku(world), world.name("who")
        for amounts in versions:
            stream(world, [{"id": 1, "lines": [{"sku": streamed, "delta": each} for each in amounts]}], "--expand", "lines", "--record-id", "id")
            bring(world, "events", lines({"event": "purchase", "user_id": who, "event_id": "e", "time": "2025-01-01",
                                          "items": [{"sku": "A", "qty": each} for each in amounts]}))
        file = write(world, lines(*({"id": 1, "location": "main", "lines": [{"sku": batched, "delta": each} for each in amounts]}
                                    for amounts in versions)))
        souk(world.shared, "stock", "batch", str(file), "--expand", "lines", "--record-id", "id")
        same(level(world, streamed, "on_hand") + level(world, batched, "on_hand"), (sum(versions[0]),) * 2)
        same(events(world, who, "quantity"), [(each,) for each in versions[0]])


def test_a_rejected_movement_can_follow_alone(world):
    sku = new_sku(world)
    file = write(world, lines({"id": 1, "location": "main", "lines": [{"sku": "TYPO", "delta": 2}, {"sku": sku, "delta": 1}]}))
    options = "--expand", "lines", "--record-id", "id"
    souk(world.shared, "stock", "stream", str(file), "--source", world.name(), *options, code=1)
    for _ in range(2):
        souk(world.shared, "stock", "stream", str(rejects_of(file)), "--source", world.name(), "--replace", f"sku_id:TYPO={sku}", *options)
        same(level(world, sku, "on_hand"), (3,))


def test_a_reordered_list_of_events_counts_once_and_a_rejected_item_can_follow(world):
    who = world.name("who")
    items = [{"sku": "A", "qty": 1}, {"sku": "A", "qty": 2}, {"sku": "B", "qty": 3}, {"sku": "A", "qty": "four"}]
    order = {"event": "purchase", "user_id": who, "event_id": "e" * 64, "time": "2025-01-01"}
    *_, file = bring(world, "events", lines(order | {"items": items}, order | {"items": items[::-1]}), code=1)
    souk(world.shared, "import", "events", str(rejects_of(file)), "--replace", "quantity:four=4")
    same(events(world, who, "sku_id", "quantity"), [("A", 1), ("A", 2), ("A", 4), ("B", 3)])


def test_the_newest_message_about_a_key_wins(world):
    sku = new_sku(world)
    text = lines(*(message(hour, {"sku": sku, "location": "main", "qty": hour}) for hour in (11, 13, 12)))
    for options, total in (((), 13), (("--repeated", "sum"), 36)):
        bring(world, "stock", text, *options)
        same(level(world, sku, "on_hand"), (total,))
    bring(world, "prices", lines(*(message(hour, {"sku": sku, "price": price})
                                   for hour, price in ((13, "3 EUR"), (12, "9 EUR"), (11, "4 USD")))))
    same(list_prices(world, sku), [(0, 3, 0), (0, 4, 0)])
    text = lines(message(13, {"sku": sku, "name": "New"}), message(12, {"sku": sku, "name": "Old", "brand": "B"}))
    done, said, _ = bring(world, "catalog", text, code=1)
    assert done["rejected"] == 2 and "sort the file" in said, said


def test_a_deleted_row_is_not_for_sale(world):
    sku = new_sku(world)
    row = {"sku": sku, "location": "main", "qty": 40}
    for text, *options in ((f"sku,location,qty,__deleted\n{sku},main,40,false\n{sku},main,40,True\n",),
                           (f"sku,location,qty,__op\n{sku},main,40,d\n",),
                           (lines({"type": "delete", "data": row}), "--unwrap", "data"),
                           (lines({"metadata": {"operation": "DELETE"}, "data": row}), "--unwrap", "data")):
        souk(world.shared, "stock", "adjust", sku, "main", "5")
        bring(world, "stock", text, *options)
        same(level(world, sku, "on_hand"), (0,))
    for record in (message(10, row, "stock.deleted"), {"type": "delete", "data": row}):
        assert "was deleted" in bring(world, "stock", lines(record), code=1)[1]
        bring(world, "stock", lines(record), "--ignore", "type")
        same(level(world, sku, "on_hand"), (40,))


def test_a_filter_on_a_column_that_no_record_has_refuses_the_file(world):
    row = {"sku": new_sku(world), "location": "main", "qty": 4}
    bring(world, "stock", lines(row, row | {"env": "test"}), "--where", "env!=test")
    for record in (row | {"qty": 9}, message(10, row | {"qty": 9})):
        assert "no record has" in bring(world, "stock", lines(record), "--where", "evn!=test", code=1)[1]
    same(level(world, row["sku"], "on_hand"), (4,))


def check_columns(world, cases):
    sku, part = new_sku(world), new_sku(world)
    price = ("sku,price,currency", f"{sku},3,EUR")
    rows = {"prices": price, "catalog": price, "stock": ("sku,location,qty", f"{sku},main,3"),
            "kits": ("sku,part,qty", f"{sku},{part},1"), "deliveries": ("po,sku,location,qty,eta", f"P,{sku},main,3,2041-01-01")}
    for kind, column, neutral, changing in cases:
        text = f"{rows[kind][0]},{column}\n{rows[kind][1]},"
        bring(world, kind, f"{text}{neutral}\n", "--dry-run")
        if changing:
            assert f"{column}: '{changing}'" in bring(world, kind, f"{text}{changing}\n", code=1)[1], column
            bring(world, kind, f"{text}{changing}\n", "--dry-run", "--ignore", column)


def test_a_telling_value_needs_an_option(world):
    check_columns(world, (
        ("catalog", "price type", "Regular", "Discount"), ("prices", "compute_price", "fixed", "percentage"),
        ("prices", "How", "plain", "%"), ("stock", "Operation", "set", "subtract"), ("stock", "Packaging", "each", "case"),
        ("stock", "Flag", "blue", "Quarantined"), ("stock", "is_deleted", "0", "1"), ("deliveries", "Deletion indicator", "", "L"),
        ("deliveries", "GRN qty", "0", "2"), ("kits", "optional", "no", "yes"), ("kits", "Required", "yes", "no")))


def test_a_description_needs_no_option(world):
    check_columns(world, (
        ("prices", "Approved by", "Ann", None), ("prices", "Approved on", "2024-01-05", None), ("stock", "Category", "Case", None),
        ("prices", "Type", "Shoes", "Trade discount"), ("stock", "Status", "Reorder soon", None),
        ("stock", "Status", "Below minimum", None)))
