# SPDX-License-Identifier: Apache-2.0
"""A mistaken import of stock or prices is shown, questioned, refused or undone."""
import os
import subprocess

from cases_cli import SOUK, souk
from cases_import_columns import level, list_prices, new_sku
from cases_import_files import bring, stored
from world import same


def levels(skus, units):
    return "sku,location,qty\n" + "".join(f"{sku},main,{count}\n" for sku, count in zip(skus, units))


def prices(skus, amounts):
    return "sku,currency,price\n" + "".join(f"{sku},EUR,{amount}\n" for sku, amount in zip(skus, amounts))


def shop(world, count, server=None):
    """SKUs with 50 units each, at a price of 50."""
    skus = [world.name("sku") for _ in range(count)]
    bring(world, "catalog", prices(skus, [50] * count), "--set", "name=Peg", server=server)
    bring(world, "stock", levels(skus, [50] * count), server=server)
    return skus


def counts(done, *keys):
    return tuple(done[key] for key in keys)


def undo(world, file, *options, code=0):
    return counts(souk(world.shared, "import", "undo", file, *options, code=code)[0], "undone", "not_needed", "left_alone")


def test_a_dry_run_shows_the_difference_and_a_limit_refuses_it(world):
    skus, file = shop(world, 4), world.work / world.name("undo")
    bring(world, "prices", prices(skus, [50] * 4))
    for kind, rows in (("stock", levels), ("catalog", prices), ("prices", prices)):
        text = rows([*skus, "absent"], [50, 49, 0, 5000, 1])
        found = bring(world, kind, text, "--dry-run")[0]["difference"]
        same(counts(found, "unchanged", "changed", "drastic", "zeroed", "unknown_skus"), (1, 3, 2, 1, 1))
        same([example["line"] for example in found["examples"]], [4, 5, 3])
        for limit in (("--max-changes", "2"), ("--max-drastic", "39%"), ("--max-drastic", "0")):
            done, *_ = bring(world, kind, text, *limit, "--undo", str(file), code=1)
            same((done["error"]["reason"], done["difference"], file.exists()), ("TOO_MANY_CHANGES", found, False))
        bring(world, kind, text, "--dry-run", "--max-changes", "2", code=1)
        bring(world, kind, text, "--max-changes", "few", code=2)
        same(bring(world, kind, text, "--max-changes", "3", "--max-drastic", "40%", code=1)[0]["applied"], 4)


def test_a_mass_change_at_the_end_of_a_large_file_is_noticed(world):
    with world.server() as server:
        bring(world, "locations", "location_id\nmain\n", server=server)
        skus = shop(world, 6000, server)
        for kind, rows in (("stock", levels), ("catalog", prices)):
            assert "mass change" not in bring(world, kind, rows(skus, [45] * 6000), server=server)[1]
            _, said, _ = bring(world, kind, rows(skus, [45] * 5450 + [0] * 550), server=server)
            assert "mass change: about 550 of 6000" in said, said
    done, said, _ = bring(world, "catalog", prices(skus[:1], [1]), "--dry-run", "--deadline", "200ms", server=server)
    assert done["accepted"] == 1 and "difference" not in done and "no server responded" in said, said


def test_a_terminal_is_asked(world):
    for answer, options, left in ((b"n\n", (), 50), (b"y\n", (), 0), (b"n\n", ("--yes",), 0)):
        skus = shop(world, 10)
        *_, file = bring(world, "stock", levels(skus, [0] * 10), "--dry-run")
        ours, theirs = os.openpty()
        os.write(ours, answer)
        done = subprocess.run([SOUK, "--address", world.shared.address, "import", "stock", file, *options],
                              stdin=theirs, stderr=theirs, stdout=subprocess.DEVNULL, timeout=30, check=False)
        os.close(ours)
        os.close(theirs)
        same((done.returncode, level(world, skus[0], "on_hand")), (int(left > 0), (left,)))


def test_undoing_stock_keeps_sales_and_later_corrections(world):
    skus, file = [*shop(world, 5), new_sku(world)], str(world.work / world.name("undo"))
    text = levels([*skus, "absent"], [500, 0, 0, 0, 500, 9, 1])
    bring(world, "stock", text, "--undo", file, code=1)
    souk(world.shared, "stock", "adjust", skus[0], "main", "-3")
    souk(world.shared, "stock", "adjust", skus[1], "main", "+7", "--reason", "receipt")
    souk(world.shared, "stock", "set", skus[2], "main", "20")
    bring(world, "stock", levels(skus[3:], [48]))
    souk(world.shared, "stock", "adjust", skus[4], "main", "-300", "--reason", "sale")
    bring(world, "stock", text, "--undo", file, code=1)  # resuming keeps the first run's file
    assert "name another" in bring(world, "stock", levels(skus, [1]), "--undo", file, code=1)[1]
    same([undo(world, file, *options, code=1) for options in (["--dry-run"], [], [])], [(4, 1, 2), (4, 1, 2), (0, 5, 2)])
    same([level(world, sku, "on_hand")[0] for sku in skus], [47, 57, 20, 48, 0, 0])


def test_imports_are_undone_in_reverse_and_only_as_far_as_they_applied(world):
    skus = shop(world, 1)
    first, second, repeated = (str(world.work / world.name("undo")) for _ in range(3))
    bring(world, "stock", levels(skus, [5]), "--set", "status=blocked", "--undo", first)
    bring(world, "stock", levels(skus, [70]), "--undo", second)
    same(bring(world, "stock", levels(skus, [50]), "--undo", repeated)[0]["duplicates"], 1)
    same([undo(world, file) for file in (repeated, second, first)], [(0, 1, 0), (1, 0, 0), (1, 0, 0)])
    same(level(world, skus[0], "on_hand", "available"), (50, 50))
    os.truncate(first, os.path.getsize(first) - 4)
    assert "not a complete file" in souk(world.shared, "import", "undo", first, code=1)[1]


def test_units_of_a_lot_do_not_come_back_without_their_expiry(world):
    sku, file = new_sku(world, lot_tracking="lots"), str(world.work / world.name("undo"))
    bring(world, "stock", levels([sku], [8]), "--set", "lot=A", "--set", "expire_time=2041-01-01")
    bring(world, "stock", levels([sku], [0]), "--undo", file)
    same((undo(world, file), level(world, sku, "on_hand")), ((1, 0, 0), (8,)))
    same([lot["expire_time"] for lot in souk(world.shared, "stock", "lots", sku)[0]["lots"]], ["2041-01-01T00:00:00Z"])


def test_undoing_prices_restores_those_that_nobody_has_changed_since(world):
    skus, file = [*shop(world, 2), new_sku(world)], str(world.work / world.name("undo"))
    bring(world, "catalog", prices(skus, [0, 0, 1]), "--undo", file)
    bring(world, "catalog", prices(skus[1:], [44]))
    same(undo(world, file, code=1), (2, 0, 1))
    same([stored(world.shared, sku).price.units for sku in skus], [50, 44, 0])
    head, sku = "sku,currency,qty,price,cost,start,end,remove\n", skus[0]
    bring(world, "prices", f"{head}{sku},EUR,2,45.5,20,2024-01-01T00:00:00.250Z,2041-01-01,\n{sku},EUR,3,40,,,,\n")
    before = sorted(map(str, stored(world.shared, sku).list_prices))
    bring(world, "prices", f"{head}{sku},EUR,2,4,,2024-01-01T00:00:00.250Z,,\n{sku},EUR,3,,,,,yes\n{sku},EUR,9,1,,,,\n", "--undo", file + "2")
    same(list_prices(world, sku), [(2, 4, 0), (9, 1, 0)])
    same([undo(world, file + "2") for _ in range(2)], [(3, 0, 0), (0, 3, 0)])
    same(sorted(map(str, stored(world.shared, sku).list_prices)), before)
