# SPDX-License-Identifier: Apache-2.0
"""A snapshot by lot or status leaves the store equal to the file, or leaves the level alone."""
from cases_cli import souk
from cases_import_cli import write
from cases_import_columns import level, new_sku, picked
from cases_import_files import bring, rejects_of
from cases_import_guard import levels, undo
from world import same

A, B = "A,2041-01-01", "B,2042-01-01"


def snapshot(world, sku, rows, *options, head="lot,expiry,qty,status", kind="stock", code=0):
    return bring(world, kind, f"sku,location,{head}\n" + "".join(f"{sku},main,{row}\n" for row in rows), *options, code=code)


def stocked(world):
    sku = new_sku(world, lot_tracking="lots")
    snapshot(world, sku, [f"{A},10,", f"{B},20,"])
    return sku


def lots(world, sku, keys=("lot", "on_hand", "quality_control", "damaged")):
    return picked(souk(world.shared, "stock", "lots", sku)[0]["lots"], *keys)


def test_a_snapshot_replaces_the_lots_once(world):
    for rows, wanted in (([f"{A},10,available", f"{B},20,quarantine"], [("A", 10, 0, 0), ("B", 20, 20, 0)]),
                         ([f"{A},10,"], [("A", 10, 0, 0)]), (["Z,2017-01-01,10,"], [("Z", 10, 0, 10)]),
                         (["A,,10,", "B,,5,"], [("A", 10, 0, 0), ("B", 5, 0, 0)])):
        sku = stocked(world)
        snapshot(world, sku, rows)
        same(lots(world, sku), wanted)
        assert (0,) not in lots(world, sku, ["expire_time"])
        souk(world.shared, "stock", "adjust", sku, "main", "+1", "--lot", "later")
        snapshot(world, sku, rows)
        same(lots(world, sku), [*wanted, ("later", 1, 0, 0)])


def test_a_status_takes_effect_and_a_recall_outlasts_a_snapshot(world):
    sku = stocked(world)
    snapshot(world, sku, [f"{A},6,ok", f"{A},4,quarantine", f"{B},20,recalled", "C,,,blocked"], kind="lots")
    same(lots(world, sku), [("A", 10, 4, 0), ("B", 20, 20, 0), ("C", 0, 0, 0)])
    snapshot(world, sku, [f"{A},9,", f"{B},25,", "C,,1,", "D,,2,recalled"])
    same(lots(world, sku, ["lot", "quality_control", "block_reason"]),
         [("A", 0, 0), ("B", 25, "recalled"), ("C", 1, "blocked"), ("D", 2, "recalled")])


def test_an_export_carries_blocks(world):
    sku = stocked(world)
    for lot in "B", "absent":
        souk(world.shared, "stock", "block", sku, lot, "--reason", "glass")
    keys = ["lot", "on_hand", "quality_control", "block_reason"]
    for suffix in "csv", "jsonl":
        copy, file = stocked(world), world.work / f"{sku}.{suffix}"
        souk(world.shared, "export", "lots", str(file))
        rows = [row for row in file.read_text().splitlines(True) if row.startswith("sku_id") or f"{sku}," in row.replace('"', "")]
        bring(world, "lots", "".join(rows).replace(sku, copy))
        same(lots(world, copy, keys), [("A", 10, 0, 0), ("B", 20, 20, "glass"), ("absent", 0, 0, "glass")])


def test_an_export_carries_blocks_whose_texts_look_empty(world):
    sku, copy = stocked(world), stocked(world)
    for lot, reason in ("A", "n/a"), ("B", " "), (" ", "glass"):
        souk(world.shared, "stock", "block", sku, lot, "--reason", reason)
    file = world.work / f"{sku}.jsonl"
    souk(world.shared, "export", "lots", str(file))
    bring(world, "lots", "".join(row for row in file.read_text().splitlines(True) if f'"{sku}"' in row).replace(sku, copy))
    same(sorted(lots(world, copy, ["lot", "block_reason"])), [(" ", "glass"), ("A", "blocked"), ("B", "blocked")])


def test_a_count_file_names_lots(world):
    sku, plain, count = stocked(world), new_sku(world), world.name("count")
    souk(world.shared, "stock", "count", "start", count, "main")
    file = write(world, f"sku,batch,expiry,qty\n{sku},B,,7\n{plain},X,soon,3\n{sku},Z,2020-01-01,2\n")
    souk(world.shared, "stock", "count", "submit", count, "--file", str(file))
    souk(world.shared, "stock", "count", "close", count)
    same((lots(world, sku), level(world, plain, "on_hand")), ([("B", 7, 0, 0), ("Z", 2, 0, 2)], (3,)))


def test_a_block_says_what_it_covers(world):
    sku = stocked(world)
    souk(world.shared, "stock", "adjust", sku, "main", "+2")
    shown, said = souk(world.shared, "stock", "block", sku, "a-")[:2]
    assert shown["blocked"] == 0 and "'A'" in said and "without a lot: 2" in said, said
    same(souk(world.shared, "stock", "block", sku, "A")[0]["blocked"], 10)


def test_a_file_discards_an_expired_lot_and_a_stream_does_not(world):
    sku = new_sku(world, lot_tracking="lots")
    assert "+ 0 skipped" in snapshot(world, sku, [f"{A},6,", "Z,2017-01-01,6,"])[1]
    snapshot(world, sku, ["6"], head="qty")
    same(lots(world, sku), [("A", 6, 0, 0)])
    for units in 12, 6:
        file = write(world, f"sku_id,location_id,on_hand\n{sku},main,{units}\n")
        souk(world.shared, "stock", "stream", str(file), "--source", world.name("feed"))
    same(lots(world, sku), [("Z", 6, 0, 6)])


def test_a_shipped_serial_is_named_and_its_level_is_rejected_with_all_rows(world):
    sku, count = new_sku(world, lot_tracking="serials"), world.name("count")
    snapshot(world, sku, ["S1,1"], head="serial,qty")
    hold = souk(world.shared, "hold", "create", sku)[0]["hold_id"]
    for step in "commit", "fulfil":
        souk(world.shared, "hold", step, hold)
    done, said, file = snapshot(world, sku, ["S1,1", "S2,1"], head="serial,qty", code=1)
    same((done["rows"], done["rejected"], "'S1'" in said), (2, 2, True))
    same([row[-4:] for row in rejects_of(file).read_text().replace('"', "").splitlines()[1:]], ["S1,1", "S2,1"])
    souk(world.shared, "stock", "count", "start", count, "main")
    said = souk(world.shared, "stock", "count", "submit", count, f"{sku}=1:#S1", code=1)
    for units in "1:#S2", "1:#S3", "2:", "0:#S2":
        souk(world.shared, "stock", "count", "submit", count, f"{sku}={units}")
    souk(world.shared, "stock", "count", "close", count)
    same(("S1" in str(said), level(world, sku, "on_hand")), (True, (3,)))


def test_a_pack_is_accepted_unless_the_sku_counts_something_else(world):
    for own, unit, units in (("", "pack", 5), ("", "Box", 5), ("carton", "Cartons", 5), ("bottle", "pack", 0), ("", "pack of 6", 0)):
        sku = new_sku(world, unit=own)
        snapshot(world, sku, [f"5,{unit}"], head="qty,Unit", code=int(units == 0))
        same(level(world, sku, "on_hand"), (units,))


def test_a_refused_level_is_untouched_and_can_be_imported_later(world):
    sku, other = stocked(world), stocked(world)
    text = f"sku,location,lot,expiry,qty\n{sku},main,{A},1\n{sku},main,B,2043-01-01,2\n{other},main,{A},3\n"
    done, _, file = bring(world, "stock", text, code=1)
    same(done["rejected"], 2)
    same((lots(world, sku), lots(world, other)), ([("A", 10, 0, 0), ("B", 20, 0, 0)], [("A", 3, 0, 0)]))
    souk(world.shared, "stock", "adjust", sku, "main", "-20", "--lot", "B")
    souk(world.shared, "import", "stock", str(rejects_of(file)))
    same(lots(world, sku), [("A", 1, 0, 0), ("B", 2, 0, 0)])
    sku = new_sku(world, lot_tracking="serials")
    snapshot(world, sku, ["S1,1"], head="serial,qty")
    snapshot(world, sku, ["S1,1", "S2,1"], head="serial,qty")
    snapshot(world, sku, ["S2,1"], head="serial,qty")
    same(picked(souk(world.shared, "stock", "lots", sku, "--serials")[0]["lots"], "serial"), [("S2",)])


def test_an_undo_restores_lots_or_the_import_warns(world):
    for rows in ([",,0,"], [",,15,"], [f"{A},100,", f"{B},20,"], [f"{A},25,", f"{B},5,"], ["Z,,7,"]):
        sku, file = stocked(world), str(world.work / world.name("undo"))
        assert "cannot be undone" not in snapshot(world, sku, rows, "--undo", file)[1]
        souk(world.shared, "stock", "adjust", sku, "main", "+1", "--lot", "B", "--expires", "2042-01-01", "--reason", "receipt")
        same((undo(world, file), undo(world, file)), ((1, 0, 0), (0, 1, 0)))
        same(lots(world, sku, ["lot", "on_hand", "expire_time"]), [("A", 10, "2041-01-01T00:00:00Z"), ("B", 21, "2042-01-01T00:00:00Z")])
    snapshot(world, sku, [f"{A},11,", f"{B},20,"], "--undo", file + "2")
    snapshot(world, sku, [f"{A},12,", f"{B},19,"])
    same(undo(world, file + "2", code=1), (0, 0, 1))
    assert "cannot be undone" in snapshot(world, sku, [f"{A},10,blocked"], "--undo", file + "3")[1]
    same(undo(world, file + "3", code=1), (0, 0, 1))


def test_a_limit_sees_lots(world):
    sku = stocked(world)
    snapshot(world, sku, [f"{B},20,", f"{A},10,"], "--max-changes", "0")
    snapshot(world, sku, [f"{A},25,", f"{B},5,"], "--max-changes", "0", code=1)
    same(lots(world, sku), [("A", 10, 0, 0), ("B", 20, 0, 0)])


def test_ending_a_price_in_the_past_is_drastic(world):
    sku = new_sku(world)
    for end, code in (("", 0), ("2090-01-01", 0), ("2020-01-01", 1)):
        bring(world, "prices", f"sku,price,currency,price_list,end_time\n{sku},80,EUR,b,{end}\n", "--max-drastic", "0", code=code)


def test_units_that_stay_blocked_give_a_warning(world):
    sku = new_sku(world)
    snapshot(world, sku, ["5,available", "3,blocked"], head="qty,status")
    assert "stay blocked" in snapshot(world, sku, ["8,available"], head="qty,status")[1]
    assert "stay blocked" not in bring(world, "stock", levels([sku], [8]))[1]
    snapshot(world, sku, ["8,available"], "--set", "quality_control=0", head="qty,status")
    same(level(world, sku, "available"), (8,))


def test_only_a_negative_sum_becomes_zero(world):
    sku = new_sku(world)
    for rows, wanted in ((["5,", "-2,"], (3, 3)), (["-2,", "6,"], (4, 4)), (["1,", "-2,"], (0, 0)), (["5,", "3,qc", "-1,qc"], (7, 5))):
        snapshot(world, sku, rows, "--repeated", "sum", "--negative", "zero", head="qty,status")
        same(level(world, sku, "on_hand", "available"), wanted)


def test_expired_units_without_lots_are_not_for_sale(world):
    for expiry, available in (("2020-01-01", 0), ("01/02/2020", 0), ("2090-01-01", 10), ("1970-01-01", 10)):
        sku = new_sku(world)
        snapshot(world, sku, [f"10,{expiry}"], head="qty,Expiry")
        same(level(world, sku, "on_hand", "available"), (10, available))


def test_a_status_that_contradicts_the_quantity_gives_a_warning(world):
    for units in (9, 0):
        same("suggests otherwise" in snapshot(world, new_sku(world), [f"{units},Out of stock"], head="qty,Status")[1], units > 0)
