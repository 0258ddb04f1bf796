# SPDX-License-Identifier: Apache-2.0
"""The cases of export_stock.sh."""
import csv

from commands import FOLDER, NODES, souk, souk_text
from nodes import run

ORIGINAL, *COPIES = NODES
ROUTING = {"a": {"priority": -2, "supplied_by": "z"}, "b": {"disabled": True}, "c": {}, "z": {"priority": 5}}
PARTS = [{"sku_id": "MUG", "quantity": 2}, {"sku_id": "TEA", "quantity": 1}]


def fill():
    for location, routing in sorted(ROUTING.items(), reverse=True):
        ORIGINAL.UpsertLocation(location={"location_id": location, "routing": routing})
    for sku in "MUG", "TEA":
        ORIGINAL.UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 4}})
        for location in "abz":
            ORIGINAL.SetStock(sku_id=sku, location_id=location, on_hand=10)
    ORIGINAL.UpsertSku(sku={"sku_id": "BOX", "price": {"currency": "EUR", "units": 11}, "kit": {"parts": PARTS}})


def a_copy_routes_and_sells_the_same(copy, suffix):
    for kind in "locations", "catalog", "kits", "stock":
        path = FOLDER / f"{kind}.{suffix}"
        souk_text(ORIGINAL, "export", kind, path)
        souk_text(copy, "import", kind, path)
    for location in ROUTING:
        original, copied = (node.GetLocation(location_id=location).location.routing for node in (ORIGINAL, copy))
        assert copied == original, location
    box = copy.GetSku(sku_id="BOX").sku
    assert (box.kit, box.price.units) == (ORIGINAL.GetSku(sku_id="BOX").sku.kit, 11)
    hold = copy.CreateHold(lines=[{"sku_id": "BOX", "quantity": 1}]).hold
    assert {(line.sku_id, line.location_id, line.granted) for line in hold.lines if line.kit_sku_id} == {
        ("MUG", "z", 2), ("TEA", "z", 1)}


def blank_cells_clear_and_missing_columns_keep(node):
    path = FOLDER / "edit.csv"
    path.write_text("location_id,priority\na,\n")
    souk_text(node, "import", "locations", path)
    routing = node.GetLocation(location_id="a").location.routing
    assert (routing.priority, routing.supplied_by) == (0, "z")
    path.write_text('sku_id,parts\nBOX,"{""MUG"": 0}"\nNONE,"{""MUG"": 1}"\n')
    souk_text(node, "import", "kits", path, code=1)
    assert len(node.GetSku(sku_id="BOX").sku.kit.parts) == 2
    assert [sku.sku_id for sku in node.ListSkus().skus].count("NONE") == 0


def orders_are_exported_line_by_line():
    for reference, ship in ("=first", True), ("second", False):
        lines = [{"sku_id": "MUG", "quantity": 3, "location_id": "a"}, {"sku_id": "TEA", "quantity": 1}]
        hold = ORIGINAL.CreateHold(lines=lines, reference=reference).hold
        ORIGINAL.CommitHold(hold_id=hold.hold_id)
        if ship:
            ORIGINAL.FulfilHold(hold_id=hold.hold_id)
    ORIGINAL.CreateHold(lines=lines, reference="a cart")
    path = FOLDER / "orders.csv"
    souk_text(ORIGINAL, "export", "orders", path)
    with path.open() as file:
        rows = {(row["reference"].lstrip("'"), row["state"], row["sku_id"], row["location_id"], int(row["shipped"] or 0))
                for row in csv.DictReader(file)}
    assert rows == {("=first", "fulfilled", "MUG", "a", 3), ("=first", "fulfilled", "TEA", "z", 1),
                    ("second", "committed", "MUG", "a", 0), ("second", "committed", "TEA", "z", 0)}, rows
    assert ",=first" not in path.read_text()
    assert souk(ORIGINAL, "export", "orders", FOLDER / "one.csv", "--reference", "second")["rows"] == 2


if __name__ == "__main__":
    fill()
    run(a_copy_routes_and_sells_the_same, COPIES[0], "csv")
    run(a_copy_routes_and_sells_the_same, COPIES[1], "jsonl")
    run(blank_cells_clear_and_missing_columns_keep, COPIES[0])
    run(orders_are_exported_line_by_line)
