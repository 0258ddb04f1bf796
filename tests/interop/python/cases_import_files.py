# SPDX-License-Identifier: Apache-2.0
"""souk import and export with merchants' files: nothing is lost, doubled or guessed."""
import csv

from cases_cli import souk
from cases_import_cli import write
from world import catalog_pb2, customer_pb2, same


def bring(world, kind, text, *options, server=None, code=0):
    """The summary, what was said, and the file."""
    file = write(world, text)
    return (*souk(server or world.shared, "import", kind, str(file), *options, code=code), file)


def rejects_of(file):
    return file.with_name(file.name + ".rejects.csv")


def stored(server, sku):
    return server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).sku


def attributes(record):
    return {attribute.name: attribute.text for attribute in record.attributes}


def profile(server, who):
    return server.customer.GetCustomer(customer_pb2.GetCustomerRequest(customer_id=who)).customer


def test_a_column_writes_its_own_field_and_no_other(world):
    server, sku, who = world.shared, world.name("sku"), world.name("who")
    bring(world, "catalog", f"SKU,Name,State,hue,fit,age\n{sku},Mug,Retired,red,slim,old\n")
    bring(world, "catalog", f"sku_id,name,state,fit,age\n{sku},Cup,,wide,\n")
    after = stored(server, sku)
    same((after.name, after.state, attributes(after)),
         ("Cup", catalog_pb2.SKU_STATE_RETIRED, {"hue": "red", "fit": "wide"}))
    bring(world, "customers", f"customer_id,tier,city\n{who},gold,Jena\n")
    bring(world, "customers", f"customer_id,tier\n{who},silver\n")
    same(attributes(profile(server, who)), {"city": "Jena", "tier": "silver"})


def test_a_price_list_creates_no_sku_and_an_earlier_one_can_be_applied_again(world):
    with world.server() as server:
        bring(world, "catalog", "sku_id,name,price,currency\nA,Mug,1,CHF\n", server=server)
        done, said, first = bring(world, "catalog", "sku;price\nA;2,50\nTÜR 1;3\n", server=server, code=1)
        same((done["applied"], done["rejected"]), (1, 1))
        assert "no SKU 'TÜR 1'" in said and "stored with CHF" in said, said
        bring(world, "catalog", "sku,price\nA,9\n", server=server)
        _, said = souk(server, "import", "catalog", str(first), code=1)
        assert "--again" in said and stored(server, "A").price.units == 9, said
        souk(server, "import", "catalog", str(first), "--again", "undo", code=1)
        after = stored(server, "A")
        same((after.name, after.price.units, after.price.currency), ("Mug", 2, "CHF"))


def test_a_row_without_a_name_updates_its_sku_and_every_rejected_row_is_counted(world):
    server, sku = world.shared, world.name("sku")
    bring(world, "catalog", f"sku_id,name\n{sku},Mug\n")
    for brand, text in (("One", f"sku_id,brand\n{sku},One\n"), ("Two", f"sku_id,name,brand\n{sku},,Two\n")):
        bring(world, "catalog", text)
        same((stored(server, sku).name, stored(server, sku).brand), ("Mug", brand))
    for text in (f"sku_id\n{sku}\n", f"sku_id,name,brand\n{sku},,\n"):
        done, said, _ = bring(world, "catalog", text, code=1)
        assert "another field to update it" in said, said
        same([(each["rows"], each["refused"]) for each in done["passes"]], [(1, 1)])
    same(stored(server, sku).brand, "Two")


def test_an_ambiguous_file_changes_nothing_until_an_option_settles_it(world):
    server, plain, sku = world.shared, world.name("sku"), world.name("sku")
    _, said, file = bring(world, "catalog", f"sku;name;price;currency\n{plain};A;5;eur\n{sku};B;1.299;eur\n", code=1)
    assert "line 3: price: '1.299' is ambiguous" in said and "--decimal comma" in said, said
    shown, _ = souk(server, "import", "catalog", str(file), "--decimal", "comma", "--dry-run")
    same((shown["separator"], shown["columns"]["sku"], shown["sample"][1]["price"]), (";", "sku_id", "1299.00"))
    souk(server, "sku", "get", plain, code=1)
    souk(server, "import", "catalog", str(file), "--decimal", "comma")
    same(stored(server, sku).price.units, 1299)


def test_the_later_row_of_a_sku_wins_whatever_the_form_of_either(world):
    sku = world.name("sku")
    done, _, _ = bring(world, "catalog", f"sku,name,price,currency\n{sku},A,1,eur\n{sku},A,2,EUR\n", "--repeated", "last")
    same((stored(world.shared, sku).price.units, done["warnings"][0]["first_line"]), (2, 3))


def test_a_level_named_twice_or_below_zero_follows_a_stated_rule(world):
    server = world.shared
    twice, short = server.sku(world.name(), 0), server.sku(world.name(), 5)
    done, said, file = bring(world, "stock", f"sku,location,qty\n{twice},main,40\n{short},main,-3\n{twice},main,2\n", code=1)
    same((done["rejected"], server.level(twice).on_hand), (3, 0))
    assert "--repeated sum" in said and "--negative zero" in said, said
    souk(server, "import", "stock", str(file), "--repeated", "sum", "--negative", "zero")
    same((server.level(twice).on_hand, server.level(short).on_hand), (42, 0))


def test_events_without_ids_count_once_across_files_and_each_within_one(world):
    who = world.name("who")
    header, rows = "kind,sku,customer_id,time\n", [f"view,{sku},{who},2025-03-04T08:00:00Z\n" for sku in "AAB"]
    done, _, _ = bring(world, "events", header + "".join(rows))
    same(done["applied"], 3)
    # Derived ids are stored, so they must never change.
    events = souk(world.shared, "customer", "export", who)[0]["events"]
    same(events[0]["event_id"], "row:5a07ee3becc25454")
    grown = header + f"View,B,{who},2025-03-04T09:00:00+01:00\n" + rows[0] * 3
    done, _, _ = bring(world, "events", grown)
    same((done["applied"], done["duplicates"]), (1, 3))


def test_every_line_of_an_order_counts_although_they_share_an_id(world):
    who = world.name("who")
    header, rows = "event_id,kind,sku,customer_id\n", [f"1001,purchase,{sku},{who}\n" for sku in "ABC"]
    done, said, _ = bring(world, "events", header + "".join(rows))
    assert done["applied"] == 3 and "share an event_id" in said, said
    done, _, _ = bring(world, "events", header + "".join(reversed(rows)))
    same((done["applied"], done["duplicates"]), (0, 3))


def test_rejects_carry_their_rows_and_are_imported_once_corrected(world):
    server, late = world.shared, world.name("late")
    sku = server.sku(world.name(), 0)
    for text in (f"Stock\nSKU;Location;Qty;Note\n{late};main;4;=1+1\n{sku};main;many;a,b\n",
                 f'[{{"sku": "{late}x", "location": "main", "qty": 4}},\n{{"sku": "{sku}", "location": "main",\n"qty": "many"}}]'):
        _, _, file = bring(world, "stock", text, code=1)
        rejects = rejects_of(file)
        if text[0] == "S":
            same([row[3:] for row in csv.reader(rejects.open())],
                 [["SKU", "Location", "Qty", "Note"], [late, "main", "4", "'=1+1"], [sku, "main", "many", "a,b"]])
        missing = server.sku(late if text[0] == "S" else late + "x")
        rejects.write_text(rejects.read_text().replace("many", str(len(text))))
        souk(server, "import", "stock", str(rejects))
        same((server.level(missing).on_hand, server.level(sku).on_hand), (4, len(text)))


def test_a_stream_reads_the_same_files(world):
    server = world.shared
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(f"Moves\r\nSKU\tMenge\r\n{sku}\t5,00\r\n\t\r\n{sku}\t-1\r\n", encoding="utf-16")
    done, _ = souk(server, "stock", "stream", str(file), "--source", world.name(), "--map", "delta=Menge",
                   "--set", "location_id=main")
    same((done["applied"], done["skipped"], done["refused"], server.level(sku).on_hand), (2, 1, 0, 4))


def test_wide_ids_formulas_and_consent_survive_a_copy(world):
    sku, who = "=Rohr 1/2\", @Ä:3", "+49 30 1234"
    with world.server("--customer-shards", "3") as server, world.server() as copy:
        bring(world, "locations", "location_id,name\nHalle 1/B,Nord\n", server=server)
        server.sku(sku, name="-50% & mehr")
        bring(world, "stock", 'sku,location,qty\n"=Rohr 1/2"", @Ä:3",nord,5\n', server=server)
        held, _ = souk(server, "hold", "create", "=Rohr 1/2\", \\@Ä\\:3:2@Halle 1/B")
        same((held["lines"][0]["sku_id"], held["lines"][0]["quantity"]), (sku, 2))
        bring(world, "customers", "customer_id\n" + "".join(f"c{i}\n" for i in range(1500)), server=server)
        souk(server, "customer", "put", who, "tier=gold", "--no-evidence")
        bring(world, "events", f"kind,sku,customer_id\nview,A,{who}\nview,A,no profile\n", server=server)
        for kind, rows in (("locations", 1), ("catalog", 1), ("stock", 1), ("customers", 1501), ("events", 2)):
            file = world.work / world.name(kind)
            told, said = souk(server, "export", kind, str(file))
            same(told["rows"], rows)
            assert not [cell for row in csv.reader(file.open()) for cell in row if cell[:1] in tuple("=+-@")]
            souk(copy, "import", kind, str(file))
        assert "warning: 1 events belong to visitors, or to customers without a profile" in said, said
        same(stored(copy, sku).name, "-50% & mehr")
        after = profile(copy, who)
        same((after.consent.evidence_withdrawn, after.consent.personalization_withdrawn, after.event_count,
              attributes(after)), (True, False, 1, {"tier": "gold"}))


def test_online_retail_takes_the_most_frequent_price_and_no_carriage(world):
    lines = [("99001", "2.55"), ("99001", "2.55"), ("99001", "1.00"), ("23444", "15.00")]
    done, _, _ = bring(world, "online-retail", "InvoiceNo,StockCode,Description,Quantity,InvoiceDate,"
                       "UnitPrice,CustomerID,Country\n" + "".join(
                           f"1,{code},THING,1,12/14/2010 8:26,{price},7,France\n" for code, price in lines),
                       server=(server := world.start()))
    same((done["applied"], done["skipped_rows"], stored(server, "99001").price.units), (3, 1, 2))
    same(server.end(), 0)
