# SPDX-License-Identifier: Apache-2.0
"""Columns that change what a row means, rows that share a key, and formulas."""
import json

from cases_cli import souk
from cases_import_cli import write
from cases_import_files import attributes, bring, profile, rejects_of, stored
from world import World, same


def new_sku(world, **fields):
    sku = world.name("sku")
    bring(world, "catalog", ",".join(["sku_id,name", *fields]) + "\n" + ",".join([sku, "Peg", *fields.values()]) + "\n")
    return sku


def picked(rows, *keys):
    return sorted(tuple(row.get(key, 0) for key in keys) for row in rows)


def level(world, sku, *keys):
    found = souk(world.shared, "stock", "get", sku, "main")[0]
    return tuple(found.get(key, 0) for key in keys)


def list_prices(world, sku):
    return sorted((entry.min_quantity, entry.price.units, entry.price.nanos) for entry in stored(world.shared, sku).list_prices)


def test_a_column_that_may_change_the_meaning_needs_an_option_unless_its_value_is_neutral(world):
    sku = new_sku(world)
    rows = {"prices": ("sku,price,currency,Product type,Item group,Updated at", f"{sku},3,EUR,Tents,Camp,2024-01-05"),
            "stock": ("sku,location,qty,Type,State,Last sold", f"{sku},main,3,Tents,Ohio,2024-01-05"),
            "lots": ("sku,location,lot,qty,Received on", f"{sku},main,L,3,2024-01-05"),
            "deliveries": ("po,sku,location,qty,eta,Payment status", f"P,{sku},main,3,2041-01-01,Unpaid")}
    for kind, column, neutral, changing in (
            ("prices", "AdjustmentType", "Fixed", "Percent"), ("prices", "Kundengruppe", "ALL GROUPS", "Dealer"),
            ("prices", "Qty break", "1.0", "12"), ("prices", "Status", "Active", "Expired"),
            ("prices", "Offer ends", "", "31.01.2022"), ("prices", "Effective date", "2020-01-01", "2090-01-01"),
            ("prices", "Price unit", "1", "100"), ("stock", "Status", "In stock", "Water damaged"),
            ("stock", "Status", "QC passed", "Reserved"), ("stock", "Condition", "Not damaged", "Broken"),
            ("stock", "Status", "Available", "Not available"), ("prices", "Group", "Staff picks", "Staff"),
            ("stock", "Kind", "Kitchen", "Subtract"), ("prices", "Group", "Fair trade", "Wholesale buyers"),
            ("prices", "Customer group", "Retail", "Gold"), ("deliveries", "Status", "Not yet received", "Cancelled by vendor"),
            ("stock", "Blocked qty", "0.00", "2"), ("stock", "Sellable", "yes", "no"), ("stock", "Sales UoM", "EA", "CS"),
            ("stock", "Unit", "pcs", "Carton"), ("lots", "Good thru", "", "2041-01-01"),
            ("deliveries", "Is cancelled", "false", "true"), ("deliveries", "Remaining", "3", "0"),
            ("deliveries", "Status", "Confirmed", "Partially received")):
        text = f"{rows[kind][0]},{column}\n{rows[kind][1]},"
        bring(world, kind, f"{text}{neutral}\n", "--dry-run")
        _, said, _ = bring(world, kind, f"{text}{changing}\n", code=1)
        assert f"{column}: '{changing}'".lower() in said.lower(), said
        bring(world, kind, f"{text}{changing}\n", "--dry-run", "--ignore", column)
    same(list_prices(world, sku), [])


def test_an_unknown_word_warns(world: World) -> None:
    sku = new_sku(world)
    rows = {"prices": ("sku,price,currency", f"{sku},3,EUR"), "stock": ("sku,location,qty", f"{sku},main,3"),
            "deliveries": ("po,sku,location,qty,eta", f"P,{sku},main,4,2041-01-01")}
    for kind, column, word in (
            ("stock", "Status", "Z7"), ("stock", "Condition", "Mint"), ("stock", "Maker", "Delta"), ("stock", "Packaging", "Box"),
            ("stock", "Status", "Available soon"), ("stock", "Status", "Low quality"),
            ("stock", "Sales unit", "Bottle"), ("stock", "QC inspector", "Ann"), ("prices", "Group", "Garden"),
            ("prices", "Country", "Italy"), ("prices", "Status", "Seasonal"), ("prices", "Price type", "Everyday"),
            ("prices", "End use", "Outdoor"), ("prices", "Last sold", "2024-01-05"), ("prices", "Carton qty", "12"),
            ("prices", "Discount class", "B2"), ("deliveries", "Status", "At sea"), ("deliveries", "Received at", "Dock 4")):
        _, said, _ = bring(world, kind, f"{rows[kind][0]},{column}\n{rows[kind][1]},{word}\n")
        assert any(f"'{column}'" in line and f"'{word}'" in line for line in said.splitlines()), said
    same((level(world, sku, "available", "incoming"), list_prices(world, sku)), ((3, 4), [(0, 3, 0)]))
    feed = write(world, "sku,price,currency,Group\n" + "".join(f"{sku},{n},EUR,Aisle {n}\n" for n in range(1, 51)))
    said = souk(world.shared, "sku", "stream", str(feed), "--prices", "--source", sku)[1]
    same((list_prices(world, sku), said.count("'Aisle 1', 'Aisle 2'"), said.count("and more")), ([(0, 50, 0)], 1, 1))


def test_repeated_rows_may_differ_in_descriptions(world: World) -> None:
    sku, who = world.name("sku"), world.name("who")
    _, said, _ = bring(world, "catalog", f"sku,name,price,currency,Bin,Unit cost\n{sku},Peg,2.5,eur,A1,1\n{sku},Peg,2.50,EUR,B7,2\n")
    assert attributes(stored(world.shared, sku)) == {"Bin": "B7"} and "overwrites" in said, said
    assert "overwrites" in bring(world, "customers", f"id,city\n{who},Leeds\n{who},York\n")[1]
    same(attributes(profile(world.shared, who)), {"city": "York"})
    assert "differ in marketing_consent" in bring(world, "customers", f"id,newsletter\n{who},no\n{who},yes\n", code=1)[1]


def test_a_skus_details_may_be_on_its_first_row_only(world: World) -> None:
    sku = world.name("sku")
    bring(world, "catalog", f"sku,name,price,currency,brand,Colour,Bin\n{sku},Mug,5,EUR,Acme,red,A\n{sku},,,,,,B\n{sku},,,EUR,,,\n")
    found = stored(world.shared, sku)
    same((found.name, found.price.units, found.brand, attributes(found)), ("Mug", 5, "Acme", {"Colour": "red", "Bin": "B"}))


def test_a_unit_price_is_the_price_if_it_is_an_amount(world: World) -> None:
    sku = world.name("sku")
    for cells, kept in (("7,3,EUR", {"Unit price": "7"}), (",3,EUR", {}), ("On request,ask,EUR", {"Unit price": "On request"})):
        bring(world, "catalog", f"sku,name,Unit price,Unit cost,currency\n{sku},Peg,{cells}\n")
        found = stored(world.shared, sku)
        same((found.price.units, found.cost.units, attributes(found)), (7, 3, kept))


def test_a_shops_own_file_may_resemble_a_vendors(world: World) -> None:
    sku = new_sku(world)
    for units, column, options in ((4, "Qty", ()), (5, "Stock", ()), (6, "Units", ("--map", "on_hand=Units"))):
        bring(world, "stock", f"Handle,SKU,Option1 Value,Cost,{column}\npeg,{sku},S,9,{units}\n", "--set", "location_id=main", *options)
        same(level(world, sku, "on_hand"), (units,))
    shown = bring(world, "stock", f"Handle,Title,SKU,Option1 Value,Stock\npeg,Peg,{sku},S,9\n", "--dry-run")[0]
    same(shown["sample"][0]["location_id"], "Stock")
    for options, kept in (((), {}), (("--vendor", "none"), {"link": "p.html"})):
        bring(world, "catalog", f"id,title,link\n{sku},Peg,p.html\n", *options)
        same(attributes(stored(world.shared, sku)), kept)
    assert "auto or none" in bring(world, "catalog", "sku,name\nA,a\n", "--vendor", "acme", code=2)[1]


def test_the_rows_of_a_database_may_share_a_cloud_events_id(world: World) -> None:
    def changes(op: str, *rows: dict[str, object]) -> str:
        return "".join(json.dumps({"specversion": "1.0", "id": "lsn:7", "source": "erp", "iodebeziumop": op,
                                   "data": {"after": row}}) + "\n" for row in rows)
    for op in "rc":
        sku = new_sku(world)
        bring(world, "prices", changes(op, *({"sku": sku, "price": "3 EUR", "qty": n} for n in (2, 5))))
        same(list_prices(world, sku), [(2, 3, 0), (5, 3, 0)])
        same(bring(world, "customers", changes(op, *({"customer_id": world.name()} for _ in range(2))))[0]["applied"], 2)
        moves = changes(op, *({"row": n, "sku": sku, "location": "main", "delta": 4} for n in (1, 2, 1)))
        souk(world.shared, "stock", "stream", str(write(world, moves)), "--source", sku)
        same(level(world, sku, "on_hand"), (8,))


def test_the_statuses_and_lots_of_a_level_are_added(world):
    sku, head = new_sku(world, lot_tracking="lots"), "sku,location,Lot no,Best before,Status,qty\n"
    for first, second in ((20, 30), (26, 5)):
        bring(world, "stock", f"{head}{sku},main,A,Dec 2041,OK,{first}\n{sku},main,B,2042-02,On hold,4\n"
              f"{sku},main,B,2042-02,OK,{second}\n{sku},main,B,2042-02,Broken,1\n")
        same(level(world, sku, "on_hand", "quality_control", "damaged", "available"), (first + second + 5, 4, 1, first + second))
        same(picked(souk(world.shared, "stock", "lots", sku)[0]["lots"], "lot", "on_hand", "quality_control", "expire_time"),
             [("A", first, 0, "2042-01-01T00:00:00Z"), ("B", second + 5, 4, "2042-03-01T00:00:00Z")])
    for other in ("B,2042-02,OK,many", "A,2043-01,Broken,1", "A,Dec 2041,OK,1"):
        same(bring(world, "stock", f"{head}{sku},main,A,Dec 2041,OK,1\n{sku},main,{other}\n", code=1)[0]["rejected"], 2)
    plain = new_sku(world)
    assert "no lot_tracking" in bring(world, "stock", f"{head}{plain},main,A,soon,OK,6\n")[1]
    same(level(world, plain, "available"), (6,))


def test_a_stock_file_may_have_a_row_for_each_serial_number(world):
    sku = new_sku(world, lot_tracking="serials")
    bring(world, "stock", f"sku,location,Serial no,qty\n{sku},main,S1,1\n{sku},main,S2,1\n")
    same(level(world, sku, "on_hand"), (2,))
    souk(world.shared, "stock", "adjust", sku, "main", "-1", "--serials", "S2")


def test_only_open_deliveries_are_expected(world):
    sku, head = new_sku(world), "po,sku,location,qty,Received qty,eta,Line status\n"
    bring(world, "deliveries", f"{head}P1,{sku},main,9,2,2041-01-01,Partial\nP1,{sku},main,50,,2041-01-01,Void\n,{sku},main,7,,,Draft\n")
    same(level(world, sku, "incoming"), (7,))
    assert "still expects" in bring(world, "deliveries", f"{head}P1,{sku},main,9,2,2041-01-01,Canceled\n", code=1)[1]


def test_repeated_keys_have_one_rule(world):
    sku, kit, name = new_sku(world, lot_tracking="lots"), new_sku(world), world.name()
    for kind, head, start, rule in (
            ("stock", "sku,location,qty", f"{sku},main", "sum"), ("lots", "sku,location,lot,qty", f"{sku},main,L", "sum"),
            ("deliveries", "po,sku,location,eta,qty", f"P,{sku},main,2041-01-01", "sum"), ("kits", "kit,part,qty", f"{kit},{sku}", "sum"),
            ("prices", "sku,currency,price", f"{sku},EUR", "last"), ("catalog", "sku,currency,price", f"{sku},EUR", "last"),
            ("allotments", "sku,location,channel,allotted", f"{sku},main,web", "last"),
            ("products", "id,name", name, "last")):
        done, said, file = bring(world, kind, f"{head}\n{start},2\n{start},3\n", code=1)
        assert done["rejected"] == 2 and f"--repeated {rule}" in said, said
        souk(world.shared, "import", kind, str(file), "--repeated", rule)
    same((level(world, sku, "on_hand", "incoming"), stored(world.shared, kit).kit.parts[0].quantity), ((5, 5), 5))
    same((list_prices(world, sku), stored(world.shared, sku).price.units), ([(0, 3, 0)], 3))
    bring(world, "prices", "sku,currency,price\n" + f"{sku},EUR,4\n" * 2)
    souk(world.shared, "stock", "count", "start", name, "main")
    submit = ("stock", "count", "submit", name, "--file", "-")
    assert "--repeated" in souk(world.shared, *submit, stdin=f"{sku},4\n{sku},4\n", code=1)[1]
    souk(world.shared, *submit, "--repeated", "sum", stdin=f"{sku},4\n{sku},4\n")
    souk(world.shared, "stock", "count", "close", name)
    same(level(world, sku, "on_hand"), (8,))


def test_rows_rejected_as_repeated_apply_with_the_option_although_later_rows_were_applied(world):
    sku = new_sku(world)
    *_, file = bring(world, "prices", f"sku,currency,qty,price\n{sku},EUR,2,8\n{sku},EUR,2,7\n{sku},EUR,5,6\n", code=1)
    souk(world.shared, "import", "prices", str(file), "--repeated", "last")
    same(list_prices(world, sku), [(2, 7, 0), (5, 6, 0)])


def test_a_kit_is_written_with_all_of_its_rows_or_not_at_all(world):
    kit, other, peg, rope = (new_sku(world) for _ in range(4))
    done, _, file = bring(world, "kits", f"Bundle SKU,SKU,Qty\n{kit},{peg},8\n{other},{peg},1\n{kit},{rope},two\n", code=1)
    same((done["applied"], done["rejected"]), (1, 2))
    souk(world.shared, "import", "kits", str(rejects_of(file)), "--replace", "quantity:two=2")
    same({part.sku_id: part.quantity for part in stored(world.shared, kit).kit.parts}, {peg: 8, rope: 2})


def test_sums_cents_and_units(world):
    sku = new_sku(world, unit="l", unit_exponent="3", price_cents="1299", currency="EUR", purchase_price="4")
    found = stored(world.shared, sku)
    same((found.price.units, found.price.nanos, found.cost.units, attributes(found)), (12, 990000000, 4, {}))
    bring(world, "stock", f"sku;location;Shelf;Back room;Van;unit\n{sku};main;1,5;0,125;;l\n", "--map", "on_hand=Shelf + Back room+Van")
    same(level(world, sku, "on_hand"), (1625,))
    bring(world, "prices", f"sku,P,currency,uom,qty\n{sku},450,EUR,litre,2.5\n", "--map", "price=P/100")
    souk(world.shared, "sku", "stream", str(write(world, f"sku,price,currency,uom\n{sku},5,EUR,l\n")), "--prices", "--source", sku)
    same(list_prices(world, sku), [(0, 0, 5000000), (2500, 0, 4500000)])
    assert "divisor" in bring(world, "prices", f"sku,price_cents,currency\n{sku},500,JPY\n", code=1)[1]
    assert "whole number" in bring(world, "prices", f"sku,price_cents,currency\n{sku},4.99,EUR\n", code=1)[1]


def test_three_digits_after_a_point_are_ambiguous_beside_round_prices(world):
    for first, second, code in (("2.400 €", "2.100 €", 1), ("2.400 DKK", "80 DKK", 1), ("2.400 KWD", "80 KWD", 0),
                                ("1.459 €", "2.50 €", 0), ("1.459 USD", "1.559 USD", 0)):
        done, *_ = bring(world, "catalog", f"sku,name,price\nA,a,{first}\nB,b,{second}\n", "--dry-run", code=code)
        assert all("--decimal" in problem["message"] for problem in done["problems"]), done


def test_the_column_sku_comes_before_id(world):
    done, *_ = bring(world, "catalog", "ID,Title,Image link,SKU\n7,Peg,p.png,PEG\n", "--dry-run")
    same(done["sample"][0]["sku_id"], "PEG")


def test_a_file_withdraws_consent_but_grants_it_only_to_new_customers(world):
    def consent(who):
        found = profile(world.shared, who).consent
        return found.marketing_granted, not found.personalization_withdrawn, not found.evidence_withdrawn
    for count in (2, 200):  # read singly, and listed
        people = [world.name("who") for _ in range(count)]
        head = "customer_id,newsletter,personalization_consent,evidence_consent\n"
        bring(world, "customers", f"{head}{people[0]},no,no,yes\n")
        _, said, file = bring(world, "customers", head + "".join(f"{who},yes,yes,no\n" for who in people))
        assert "line 2: a consent" in said, said
        same((consent(people[0]), consent(people[1])), ((False, False, False), (True, True, False)))
        souk(world.shared, "import", "customers", str(file), "--grant-consent")
        bring(world, "customers", f"{head}{people[0]},yes,yes,yes\n")
        same(consent(people[0]), (True, True, False))


def test_lists_filters_and_change_events_follow_the_same_rules(world):
    sku = new_sku(world)
    key = {"sku": sku, "location": "main"}
    done, *_ = bring(world, "stock", json.dumps({**key, "bins": [{"qty": 2, "status": "damaged"}, {"qty": 5}]}), "--expand", "bins")
    same((done["applied"], done["difference"]["added"], level(world, sku, "on_hand", "available")), (1, 1, (7, 5)))
    good, broken = ({**key, "qty": 9, "status": status} for status in ("good", "broken"))
    bring(world, "stock", "\n".join(json.dumps({"op": op, "before": before, "after": after, "source": {}})
                                    for op, before, after in (("c", None, good), ("u", good, broken))))
    same(level(world, sku, "on_hand", "available"), (9, 0))
    bring(world, "prices", f"sku,price,currency,Group\n{sku},3,EUR,Web\n{sku},2,EUR,Staff\n", "--where", "Group=Web")
    same(list_prices(world, sku), [(0, 3, 0)])
    bring(world, "prices", json.dumps({"specversion": "1.0", "id": "1", "source": "erp", "type": "price.set",
                                       "data": {"sku": sku, "price": "4 EUR"}}))
