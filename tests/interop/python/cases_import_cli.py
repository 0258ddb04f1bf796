# SPDX-License-Identifier: Apache-2.0
"""souk import: what a file that is not as it should be does, and does not do."""
from cases_cli import souk
from world import *


def write(world, text):
    file = world.work / world.name("file")
    file.write_text(text)
    return file


def test_refused_rows_never_replace_a_file_of_somebody(world):
    server, sku = world.shared, world.name("cli")
    for row in (f"{sku},Fine", "..,Refused"):
        file = write(world, f"sku_id,name\n{row}\n")
        for taken in (file, write(world, "a letter\n")):
            before = taken.read_text()
            _, said = souk(server, "import", "catalog", str(file), "--rejects", str(taken), code=2)
            assert "--rejects" in said and "nothing was sent" in said, said
            same(taken.read_text(), before)
    souk(server, "sku", "get", sku, code=1)
    file = write(world, "sku_id,location_id,delta\n..,main,1\n")
    souk(server, "stock", "stream", str(file), "--source", world.name("wms"), "--rejects",
         str(file), code=2)
    assert file.read_text().startswith("sku_id"), file.read_text()


def test_a_row_that_is_cut_off_takes_nothing_away(world):
    server, sku = world.shared, world.name("cli")
    header = "sku_id,name,brand,price,currency,colour\n"
    souk(server, "import", "catalog", str(write(world, f"{header}{sku},Mug,Acme,3,GBP,red\n")))
    before, _ = souk(server, "sku", "get", sku)
    _, said = souk(server, "import", "catalog", str(write(world, f"{header}{sku},Full")), code=1)
    assert "fewer fields than the first line" in said, said
    same(souk(server, "sku", "get", sku)[0], before)


def test_a_location_keeps_what_the_file_has_no_column_for(world):
    server, place = world.shared, world.name("place")
    souk(server, "import", "locations", str(write(
        world, "location_id,name,type,latitude,longitude,channels\n"
        f"{place},Hall,store,52.5,13.4,web;till\n")))
    before, _ = souk(server, "location", "get", place)
    souk(server, "import", "locations", str(write(world, f"location_id,name\n{place},New\n")))
    after, _ = souk(server, "location", "get", place)
    changed = {key for key in before if before[key] != after.get(key)}
    assert changed <= {"name", "etag", "update_time"} and after["name"] == "New", (before, after)


def test_tabs_and_semicolons_are_read_too(world):
    server, sku = world.shared, world.name("cli")
    for sign in "\t;":
        lines = f"sku_id,name,colour\n{sku}{ord(sign)},Mug,red\n".replace(",", sign)
        souk(server, "import", "catalog", str(write(world, lines)))
        same(souk(server, "sku", "get", f"{sku}{ord(sign)}")[0]["attributes"], {"colour": "red"})


def test_an_export_that_grows_brings_each_event_once(world):
    server, sku, who = world.shared, world.name("cli"), world.name("who")
    rows = "kind,sku_id,customer_id,event_id\n" + "".join(
        f"purchase,{sku},{who},id-{i}\n" for i in (1, 2, 2))
    done, _ = souk(server, "import", "events", str(write(world, rows)))
    same((done["applied"], done["duplicates"]), (2, 1))
    rows += f"purchase,{sku},{who},id-3\npurchase,{sku},{who},\n"
    done, _ = souk(server, "import", "events", str(write(world, rows)))
    same((done["applied"], done["duplicates"]), (2, 3))
    souk(server, "events", "record", "purchase", sku, "--customer", who, "--event-id", "id-1")
    same(souk(server, "customer", "export", who)[0]["event_count"], 4)


def test_an_older_stock_file_says_that_its_values_were_not_written_again(world):
    server, sku = world.shared, world.name("cli")
    server.sku(sku)
    server.location_id("main")
    older = str(write(world, f"sku_id,location_id,on_hand\n{sku},main,40\n"))
    _, said = souk(server, "import", "stock", older)
    assert "--again" not in said, said
    server.adjust(sku, -7)
    done, said = souk(server, "import", "stock", older)
    same((done["duplicates"], server.level(sku).on_hand), (1, 33))
    assert "not written again" in said and "--again" in said, said
    for _ in range(2):  # once for each name
        souk(server, "import", "stock", older, "--again", "monday")
        same(server.level(sku).on_hand, 40)
    server.adjust(sku, -1)
    souk(server, "import", "stock", older, "--again", "monday")
    same(server.level(sku).on_hand, 39)
    souk(server, "import", "stock", older, "--again", "no name", code=2)


def test_an_identifier_that_is_another_skus_is_refused_and_named(world):
    server, sku, other, name = world.shared, *(world.name("cli") for _ in range(3))
    server.sku(sku, aliases=[name])
    rows = str(write(world, f"identifier,sku_id\n{name},{sku}\n{name},{other}\n"))
    done, said = souk(server, "import", "identifiers", rows, code=1)
    same((done["applied"], done["rejected"]), (1, 1))
    assert f"'{name}' already belongs to the SKU '{sku}'" in said, said
    for missing in ("channel", "allotted"):  # and what is lacking in a file of allotments
        columns = {"sku_id": sku, "location_id": "main", "channel": "web", "allotted": "5%"}
        columns[missing] = ""
        rows = str(write(world, ",".join(columns) + "\n" + ",".join(columns.values()) + "\n"))
        _, said = souk(server, "import", "allotments", rows, code=1)
        assert f"INVALID: {missing}:" in said, said
