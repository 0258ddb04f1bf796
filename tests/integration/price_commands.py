# SPDX-License-Identifier: Apache-2.0
"""The cases of price_commands.sh."""
import csv
import functools
import io
import time
import uuid

import commands
from commands import FOLDER, NODES, souk_text
from nodes import run

SHOP, COPY = NODES
souk = functools.partial(commands.souk, SHOP)


def table(*words):
    return [" ".join(line.split()) for line in souk_text(SHOP, *words, "-o", "table").splitlines()]


def rows_of(*words):
    return list(csv.DictReader(io.StringIO(souk_text(SHOP, *words, "-o", "csv"))))


def prices(sku, node=SHOP):
    return commands.souk(node, "price", "list", sku)["list_prices"]


def file_of(name, text):
    (FOLDER / name).write_text(text)
    return FOLDER / name


def fill():
    souk("location", "put", "berlin")
    for sku, price in ("MUG", "10.00"), ("CUP", "12.00"), ("SCREW", "0.04"):
        souk("sku", "put", sku, "--name", sku, "--price", f"{price} EUR")
        souk("stock", "set", sku, "berlin", 5000)
    SHOP.ApplyMerchandising(spec={
        "price_lists": [{"name": "us", "currency": "USD", "markets": ["us"]}],
        "promotions": [
            {"name": "screws", "percent": "10", "items": "sku_id = SCREW"},
            {"name": "three", "order_amount": "3", "currency": "EUR", "items": "sku_id = MUG", "codes": ["THREE"]},
            {"name": "once", "percent": "50", "code_prefix": "ONCE", "limit_units": 100}]})


def prices_are_set_and_removed_one_by_one():
    souk("price", "set", "MUG", "11.00 USD", "--list", "us", "--cost", "4 USD")
    souk("price", "set", "MUG", "9.00 USD", "--list", "us", "--min-quantity", 10)
    souk("price", "set", "MUG", "11.50 USD", "--list", "us")
    assert [each["price"] for each in prices("MUG")] == ["11.50", "9.00"]
    assert souk("sku", "get", "MUG")["list_prices"] == prices("MUG")
    assert souk("price", "quote", "MUG:10", "--market", "us")["prices"][0]["offered_price"] == "9.00"
    assert souk("rec", "rank", "MUG", "--market", "us")["items"][0]["price"] == "11.50"
    assert souk("price", "history", "MUG", "--market", "us")["periods"][-1]["price"] == "11.50"
    assert souk("price", "quote", "MUG", "--market", "us", "--lowest")["prices"][0]["lowest_price"] == "11.00"
    assert souk("price", "unset", "MUG", "USD", "--list", "us", "--min-quantity", 10)["list_prices"] == [
        {"price_list": "us", "price": "11.50", "currency": "USD"}]
    souk("price", "set", "NONE", "1 USD", code=1)
    souk_text(SHOP, "price", "set", "MUG", "11.00", code=2)


def totals_replace_the_offered_price():
    words = "price", "quote", "SCREW:1000", "MUG:3", "--totals", "--code", "three", "--code", "NOPE"
    quote = souk(*words)
    assert quote["totals"] == {"subtotal": "70.00", "discount": "7.00", "total": "63.00", "currency": "EUR"}
    assert [(each["code"], each["status"]) for each in quote["codes"]] == [("three", "applied"), ("NOPE", "unknown")]
    assert not any("offered_price" in each for each in quote["prices"])
    assert {"SCREW 1000 0.04 40.00 4.00 36.00 EUR", "70.00 7.00 63.00 EUR", "NOPE unknown"} <= set(table(*words))
    assert {row["sku_id"]: row["total"] for row in rows_of(*words)} == {"SCREW": "36.00", "MUG": "27.00"}
    assert "totals" not in souk("price", "quote", "MUG:3")
    assert "three not_applicable three needs_totals" in table("price", "quote", "MUG", "--code", "three")


def an_exchange_prints_its_refund():
    def token(*words):
        return souk("price", "quote", *words, "--for-hold")["quote_token"]

    hold = souk("hold", "create", "MUG:3", "--customer", "anna", "--reference", "r1",
                "--quote", token("MUG:3", "--totals", "--code", "THREE", "--customer", "anna"))["hold_id"]
    souk("hold", "commit", hold)
    edited = souk("hold", "edit", hold, "add", "SCREW:100", "--quote", token("SCREW:100", "--order", hold, "--customer", "anna"))
    assert edited["totals"]["total"] == "30.60"
    souk("hold", "fulfil", hold)
    exchanged = souk("hold", "return", hold, "MUG:1", "--exchange", "CUP:1", "--exchange", "SCREW:50",
                     "--quote", token("CUP:1", "SCREW:50", "--order", hold, "--customer", "anna"))
    assert (exchanged["refund"], exchanged["totals"]["total"]) == ("9.00", "44.40")
    assert any("MUG:3 for 27.00 (three -3.00 with code THREE; refund 9.00)" in line for line in table("hold", "get", hold))
    assert any("MUG:3 with 3.00 EUR off" in line for line in table("price", "redemptions", "--promotion", "three"))
    assert any("total 44.40 EUR, refund 9.00" in line for line in table("customer", "timeline", "anna"))
    souk("export", "orders", FOLDER / "orders.csv")
    with (FOLDER / "orders.csv").open() as file:
        lines = list(csv.DictReader(file))
    assert sorted(line["total"] for line in lines if line["total"]) == ["12.00", "27.00", "5.40"], lines
    assert not any(line["offered_price"] for line in lines)
    assert {line["sku_id"]: line["promotion"] for line in lines} == {"MUG": "three", "SCREW": "screws", "CUP": ""}


def amounts_have_the_decimals_of_their_currency():
    for price, shown in ("999 JPY", "999"), ("0.5 JPY", "0.5"), ("3.2 KWD", "3.200"), ("3 EUR", "3.00"):
        assert souk("sku", "put", "COIN", "--price", price)["price"] == shown
        souk("export", "catalog", FOLDER / f"{shown}.csv")
        souk("import", "catalog", FOLDER / f"{shown}.csv")
        assert souk("sku", "get", "COIN")["price"] == shown
    SHOP.DeleteSku(sku_id="COIN")


def any_number_of_codes_is_issued():
    def status(code, *actor):
        return souk("price", "quote", "CUP", "--totals", "--code", code, *actor)["codes"][0]["status"]

    words = "price", "codes", "once", "--count", 20001, "--batch", "mail"
    codes = [row["code"] for row in rows_of(*words)]
    assert len(set(codes)) == len(codes) == 20001 and status(codes[-1]) == "applied"
    assert [each["code"] for each in souk(*words)["codes"]] == codes
    for text in "anna\nben\n", "Name;Customer ID\nAnna;anna\nBen;ben\n":
        tied = souk("price", "codes", "once", "--customers", file_of("ids.csv", text), "--expires", "2100-01-01")["codes"]
        assert [(each["customer_id"], each["expire_time"][:10]) for each in tied] == [("anna", "2100-01-01"), ("ben", "2100-01-01")]
    assert (status(tied[1]["code"], "--customer", "ben"), status(tied[1]["code"], "--customer", "anna")) == ("applied", "unknown")
    assert len(souk("price", "codes", "once", "--customer", "anna", "--customer", "ben")["codes"]) == 2
    souk_text(SHOP, "price", "codes", "once", "--count", 2, "--customer", "anna", code=2)


def a_row_writes_one_price():
    path = file_of("lists.csv", "SKU;Price list;Price;Currency;Min qty;Valid from;Cost;Competitor;Delete\n"
                   "CUP;us;13,00;USD;;;;;\nCUP;us;12,50;USD;5;24.12.2030;4,10;;\nCUP;us;13,50;USD;1;;;;\n"
                   "CUP;;11,00;EUR;;;;Mug World;\nCUP;;9,00;GBP;;;;;\nCUP;;;GBP;;;;;yes\n"
                   "NONE;us;1;USD;;;;;\nCUP;us;;USD;;;;;\nCUP;us;7;;;;;;\n")
    result = souk("import", "prices", path, "--repeated", "last", code=1)
    assert (result["applied"], result["skipped_rows"], result["rejected"]) == (4, 2, 3), result
    assert prices("CUP") == [
        {"price_list": "us", "price": "13.50", "currency": "USD"},
        {"price_list": "us", "price": "12.50", "currency": "USD", "min_quantity": 5, "start_time": "2030-12-24T00:00:00Z", "cost": "4.10"},
        {"competitor": "Mug World", "price": "11.00", "currency": "EUR"}]
    assert souk("import", "prices", path, "--repeated", "last", code=1)["applied"] == 0
    assert "no price list" not in str(result)
    assert "no price list" in str(souk("import", "prices", path, "--set", "price_list=US", "--dry-run", code=1))
    feed = file_of("feed.csv", "sku_id,price,currency,remove\nSCREW,0.055,USD,\nNONE,1,USD,\nSCREW,1,CHF,\nSCREW,,CHF,yes\n")
    souk_text(SHOP, "sku", "stream", feed, "--prices", "--source", "prices", code=1)
    assert prices("SCREW") == [{"price": "0.055", "currency": "USD"}]
    assert len(souk("sku", "list")["skus"]) == 3


def prices_survive_catalogue_writes_and_a_copy():
    before = {sku: prices(sku) for sku in ("MUG", "CUP", "SCREW")}
    for kind in "catalog", "prices":
        souk("export", kind, FOLDER / f"{kind}.csv")
        commands.souk(COPY, "import", kind, FOLDER / f"{kind}.csv")
    assert {sku: prices(sku, COPY) for sku in before} == before
    souk_text(COPY, "import", "catalog", FOLDER / "prices.csv", code=1)
    souk("import", "catalog", FOLDER / "catalog.csv")
    souk("sku", "stream", FOLDER / "catalog.csv", "--source", "erp")
    souk("export", "prices", FOLDER / "prices.jsonl")
    souk("import", "prices", FOLDER / "prices.jsonl")
    assert {sku: prices(sku) for sku in before} == before


def margin_leaves_out_revenue_without_a_cost():
    start = int(time.time()) - 100 * 86400

    def event(kind, visitor, sku, units, **fields):
        return {"event_id": uuid.uuid4().hex, "kind": f"EVENT_KIND_{kind}", "visitor_id": visitor, "sku_id": sku,
                "occurred_time": {"seconds": start + (kind == "RETURN")}, "price": {"currency": "USD", "units": units}, **fields}

    def report(**fields):
        return COPY.GetReport(experiment="sale", **fields).rows

    COPY.ApplyMerchandising(spec={"experiments": [
        {"name": "sale", "start_time": {"seconds": start}, "variants": [{"name": "full"}, {"name": "cheap"}]}]})
    answer = COPY.Recommend(placement="trending").answer_id
    events, seen = [], [0, 0]
    for number in range(200):
        visitor = f"v{number}"
        cheap = COPY.GetAssignments(visitor_id=visitor).assignments[0].variant == "cheap"
        seen[cheap] += 1  # The noise alternates within each variant, so it cannot favour one.
        events += [event("PURCHASE", visitor, "MUG", 7 if cheap else 10, quantity=3 if cheap else 2, answer_id=answer),
                   event("RETURN", visitor, "MUG", 0), event("PURCHASE", visitor, "GONE", 5),
                   event("PURCHASE", visitor, "SCREW", seen[cheap] % 2)]
    assert not COPY.RecordEvents(events=events).failures
    assert all(row.uncosted_revenue == row.revenue and not row.HasField("margin") for row in report(margin=True))

    for words in (("sku", "put", "SCREW", "--cost", "0 USD"), ("sku", "put", "MUG", "--cost", "1 EUR"),
                  ("price", "set", "MUG", "10 USD", "--list", "us", "--cost", "6 USD"),
                  ("price", "set", "MUG", "10 USD", "--cost", "9 USD", "--start", time.strftime("%Y-%m-%d"))):
        commands.souk(COPY, *words)
    full, cheap = report(margin=True, by_placement=True)
    assert (full.margin.units, cheap.margin.units) == (4 * full.customers, 2 * cheap.customers)
    full, cheap = report(margin=True)
    assert full.uncosted_revenue.units == 5 * full.customers
    assert cheap.revenue_per_customer.versus_control.difference > 3
    versus = cheap.margin_per_customer.versus_control
    assert versus.interval.lower < -2 < versus.interval.upper and versus.sequential.significant, versus
    assert not any(row.HasField("margin") or row.HasField("uncosted_revenue") for row in report())
    commands.souk(COPY, "sku", "put", "GONE", "--kit", "SCREW:3,CUP:2")
    assert report(margin=True)[0].uncosted_revenue.units == 5 * full.customers
    commands.souk(COPY, "price", "set", "CUP", "3 USD", "--cost", "2 USD", "--list", "us")
    [kits, _] = report(margin=True)
    assert (kits.uncosted_revenue.units, kits.margin.units - full.margin.units) == (0, full.customers)
    assert "margin per customer" in souk_text(COPY, "report", "sale", "-o", "table")


if __name__ == "__main__":
    fill()
    for case in (prices_are_set_and_removed_one_by_one, totals_replace_the_offered_price, an_exchange_prints_its_refund,
                 amounts_have_the_decimals_of_their_currency,
                 any_number_of_codes_is_issued, a_row_writes_one_price, prices_survive_catalogue_writes_and_a_copy,
                 margin_leaves_out_revenue_without_a_cost):
        run(case)
