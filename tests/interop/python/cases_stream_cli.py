# SPDX-License-Identifier: Apache-2.0
"""souk stock stream: files and pipes, stopped, killed and taken up again."""
from world import *
from cases_catalog import gtin13

HEADER = "sku_id,location_id,delta,quantity,reason,reference,time\n"


def run(world, server, *words, text=None, code=0):
    """(summary, stderr) of a stream that has to end with this exit code."""
    process = start_souk(server, "stock", "stream", *map(str, words), "-o", "json",
                         stdin=subprocess.PIPE)
    out, err = process.communicate(text, timeout=60)
    assert process.returncode == code, f"{process.returncode}: {out} {err}"
    return json.loads(out) if out else {}, err


def rows(sku, count, start=0):
    return "".join(f"{sku},main,+1,,receipt,row {start + i + 1},\n" for i in range(count))


def eventually(wanted, read):
    deadline = time.monotonic() + CALL_SECONDS
    while read() != wanted:
        assert time.monotonic() < deadline, f"{read()!r} is not {wanted!r}"
        time.sleep(0.02)


def test_a_file_is_streamed_once_and_goes_on_as_it_grows(world):
    server, source = world.shared, world.name("wms")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(HEADER + rows(sku, 1200))
    summary, _ = run(world, server, file, "--source", source)
    same((summary["applied"], summary["through"], summary["complete"]), (1200, 1200, True))
    summary, err = run(world, server, file, "--source", source)
    same((summary["sent"], summary["known_before"]), (0, 1200))
    assert "nothing new" in err, err
    with open(file, "a") as more:
        more.write(rows(sku, 30, 1200))
    summary, err = run(world, server, file, "--source", source)
    same((summary["sent"], summary["applied"], summary["through"]), (30, 30, 1230))
    assert f"{source} is applied up to row 1200" in err, err
    same(server.level(sku).on_hand, 1230)


def test_half_a_line_is_left_for_the_next_run(world):
    server, source = world.shared, world.name("wms")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(f"sku_id,location_id,delta\n{sku},main,2\n{sku},main,1")
    summary, err = run(world, server, file, "--source", source, code=1)
    same((summary["applied"], summary["complete"]), (1, False))
    assert "has no end" in err, err
    with open(file, "a") as more:
        more.write("0\n")
    summary, _ = run(world, server, file, "--source", source)
    same((summary["applied"], server.level(sku).on_hand), (1, 12))


def test_a_followed_file_is_taken_row_by_row_until_it_is_interrupted(world):
    server, source = world.shared, world.name("wms")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(HEADER + rows(sku, 3))
    process = start_souk(server, "stock", "stream", str(file), "--source", source,
                         "--follow", "-o", "json")
    eventually(3, lambda: server.level(sku).on_hand)
    with open(file, "a") as more:
        more.write(rows(sku, 2, 3) + f"{sku},ma")
        more.flush()
        eventually(5, lambda: server.level(sku).on_hand)
        more.write("in,+10,,,,\n")
        more.flush()
        eventually(15, lambda: server.level(sku).on_hand)
    process.send_signal(signal.SIGINT)
    out, err = process.communicate(timeout=30)
    same((process.returncode, json.loads(out)["through"]), (0, 6))


def test_a_pipe_is_taken_as_it_comes_and_a_killed_one_is_taken_up_again(world):
    server, source = world.shared, world.name("wms")
    sku, lines = server.sku(world.name(), 0), HEADER + rows(server.sku(world.name()), 0)
    process = start_souk(server, "stock", "stream", "-", "--source", source,
                         stdin=subprocess.PIPE, cwd=world.work)
    process.stdin.write(lines + rows(sku, 700))
    process.stdin.flush()
    eventually(700, lambda: server.level(sku).on_hand)  # though the pipe is open
    process.kill()
    process.communicate()
    summary, _ = run(world, server, "-", "--source", source, "--rejects",
                     world.work / "rejects.csv", text=lines + rows(sku, 1000))
    same((server.level(sku).on_hand, summary["through"]), (1000, 1000))
    same(summary["applied"], 300)


def test_a_server_killed_on_the_way_costs_nothing(world):
    folder = world.work / f"node{next(world.numbers)}"
    server = world.start("--sku-shards", "3", folder=folder)
    server.location_id("main")
    skus = [server.sku(f"s{i}", 0) for i in range(6)]
    file = world.work / world.name("rows")
    file.write_text(HEADER + "".join(f"{skus[i % 6]},main,+1,,,,\n" for i in range(120000)))
    port = server.ports["client"]
    process = start_souk(server, "stock", "stream", str(file), "--source", "wms", "-o", "json")
    eventually(True, lambda: server.level("s0").on_hand > 1000)
    server.end(signal.SIGKILL)
    server = Server(world.soukd, folder, "--port", str(port))
    out, err = process.communicate(timeout=90)
    assert process.returncode == 0, err
    assert "the connection is lost" in err, err
    same([server.level(sku).on_hand for sku in skus], [20000] * 6)
    same(json.loads(out)["through"], 120000)
    same(server.end(), 0)


def test_refused_rows_are_told_by_their_number_and_passed(world):
    server, source = world.shared, world.name("wms")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(HEADER + f"{sku},main,+5,,,,\n{sku},main,x,,,,\nnone-such,main,1,,,,\n"
                    f"{sku},main,-9,,,,\n{sku},main,,7,count,,\n")
    summary, err = run(world, server, file, "--source", source, code=1)
    same((summary["applied"], summary["refused"], server.level(sku).on_hand), (2, 3, 7))
    rejects = (file.parent / (file.name + ".rejects.csv")).read_text().splitlines()
    same([line.split(",")[:2] for line in rejects[1:]],
         [["2", '"INVALID"'], ["3", '"NOT_FOUND"'], ["4", '"INSUFFICIENT_STOCK"']])
    assert "whole number other than 0" in rejects[1] and "none-such" in rejects[2], rejects


def test_refused_rows_are_mended_in_their_own_file_and_streamed_again(world):
    server, source = world.shared, world.name("wms")
    sku, late, file = server.sku(world.name(), 0), world.name("late"), world.work / world.name("rows")
    file.write_text(HEADER + f'{sku},main,+5,,,"a, ""b""",\n{late},main,3,,,x y,\n{sku},main,bad,,,,\n')
    _, err = run(world, server, file, "--source", source, code=1)
    rejects = file.with_name(file.name + ".rejects.csv")
    lines = rejects.read_text().splitlines()
    same(lines[0], "line,reason,message," + HEADER.strip())
    same([line.rsplit('",', 1)[1] for line in lines[1:]],
         [f"{late},main,3,,,x y,", f"{sku},main,bad,,,,"])
    assert "Correct them there" in err, err
    server.sku(late)
    rejects.write_text(rejects.read_text().replace("main,bad", "main,2"))
    summary, _ = run(world, server, rejects, "--source", source + "-mended")
    same((summary["applied"], server.level(sku).on_hand, server.level(late).on_hand), (2, 7, 3))


def test_another_file_under_the_name_of_a_source_is_refused_before_it_is_passed_over(world):
    server, source = world.shared, world.name("wms")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(HEADER + rows(sku, 5))
    run(world, server, file, "--source", source)
    for text, told in ((HEADER + rows(sku, 4) + f"{sku},main,+9,,receipt,row 5,\n" + rows(sku, 9, 5),
                        "first 5 rows differ from those"),
                       (HEADER + f"{sku},main,+9,,,,\n", "has 1 rows, but 5 were already applied"),
                       (HEADER.replace("delta,quantity", "quantity,delta") + rows(sku, 7),
                        "first 5 rows differ from those")):
        file.write_text(text)
        _, err = run(world, server, file, "--source", source, code=1)
        assert told in err and "--epoch" in err, err
        same(server.level(sku).on_hand, 5)
    summary, _ = run(world, server, file, "--source", source, "--epoch", 2,
                     text="")  # quantity is now a new value
    same((summary["applied"], server.level(sku).on_hand), (7, 1))
    file.write_text(file.read_text().replace("main,+1,,", 'main,"+1",,') + rows(sku, 1, 7))
    summary, _ = run(world, server, file, "--source", source, "--epoch", 2)  # the same rows
    same(summary["sent"], 1)


def killed_once(server, words, text, done):
    """A stream from a pipe that is killed while it waits for more."""
    process = start_souk(server, *words, stdin=subprocess.PIPE)
    process.stdin.write(text)
    process.stdin.flush()
    eventually(True, done)
    process.kill()
    process.communicate()


def test_another_file_is_refused_though_the_first_one_was_stopped(world):
    server, source = world.shared, world.name("day")
    sku, file = server.sku(world.name(), 0), world.work / world.name("rows")
    file.write_text(HEADER + rows(sku, 2) + "none-such,main,1,,,,\n")
    run(world, server, file, "--source", source, "--stop-on-error", code=1)
    file.write_text(HEADER + f"{sku},main,+9,,,,\n" * 5)
    for words in ((), ("--stop-on-error",)):
        _, err = run(world, server, file, "--source", source, *words, code=1)
        assert "first 2 rows differ from those" in err, err
    same(server.level(sku).on_hand, 2)


def test_another_file_is_refused_though_the_first_one_was_killed(world):
    server, source = world.shared, world.name("day")
    skus = [server.sku(world.name(), 0) for _ in range(8)]
    total = lambda: sum(server.level(sku).on_hand for sku in skus)
    file = world.work / world.name("rows")
    text = HEADER + "".join(f"{skus[i % 8]},main,+1,,,row {i},\n" for i in range(700))
    killed_once(server, ("stock", "stream", "-", "--source", source, "--rejects",
                         str(world.work / "rejects.csv")), text, lambda: total() == 700)
    for other, told in ((text.replace("row 0", "row x") + rows(skus[0], 900), "differ from those"),
                        (HEADER + rows(skus[0], 9), "has 9 rows, but 700 were already applied")):
        file.write_text(other)
        _, err = run(world, server, file, "--source", source, code=1)
        assert told in err and "nothing was sent" in err, err
        same(total(), 700)
    file.write_text(text + rows(skus[0], 900))
    run(world, server, file, "--source", source)
    same(total(), 1600)


def test_another_catalogue_is_refused_though_the_first_one_was_killed(world):
    server, source, name = world.shared, world.name("erp"), world.name()
    def there(sku):
        request = catalog_pb2.BatchGetSkusRequest(sku_ids=[sku])
        return len(server.catalog.BatchGetSkus(request).skus) == 1
    killed_once(server, ("sku", "stream", "-", "--source", source, "--rejects",
                         str(world.work / "rejects.csv")),
                f"sku_id,name\n{name}-1,a\n{name}-2,b\n", lambda: there(f"{name}-2"))
    file = world.work / world.name("skus")
    file.write_text("sku_id,name\n" + "".join(f"{name}-{i},x\n" for i in range(5, 9)))
    process = start_souk(server, "sku", "stream", str(file), "--source", source)
    _, err = process.communicate(timeout=60)
    assert process.returncode == 1 and "first 2 rows differ from those" in err, err
    same(there(f"{name}-8"), False)


def test_a_catalogue_is_streamed_with_deletions_and_goes_on_as_it_grows(world):
    server, source = world.shared, world.name("erp")
    one, two, file = world.name(), world.name(), world.work / world.name("skus")
    file.write_text(f"sku_id,name,deleted,gtins,colour\n{one},One,,{gtin13(77777)},red\n"
                    f"{two},Two,no,,\n{one},,yes,,\n")
    def stream(*words, code=0):
        process = start_souk(server, "sku", "stream", str(file), "--source", source, *words,
                             "-o", "json")
        out, err = process.communicate(timeout=60)
        same((process.returncode, err if process.returncode != code else ""), (code, ""))
        return json.loads(out) if out else {}, err
    summary, _ = stream()
    same((summary["applied"], summary["through"]), (3, 3))
    same(server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=two)).sku.name, "Two")
    refused(lambda: server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=one)),
            "NOT_FOUND", "NOT_FOUND")
    with open(file, "a") as more:
        more.write(f"{two},Two again,,,blue\n{one},,yes,,\n{one},x,perhaps,,\n")
    summary, err = stream(code=1)
    same((summary["sent"], summary["applied"], summary["refused"]), (3, 1, 2))
    assert one in err and "yes or no" in err, err
    sku = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=two)).sku
    same((sku.name, sku.attributes[0].text), ("Two again", "blue"))


def test_a_refused_row_stops_the_stream_by_choice_and_is_taken_once_mended(world):
    server, source = world.shared, world.name("wms")
    sku, late = server.sku(world.name(), 0), world.name("late")
    file = world.work / world.name("rows")
    file.write_text(HEADER + rows(sku, 2) + f"{late},main,4,,,,\n" + rows(sku, 2))
    words = (file, "--source", source, "--stop-on-error")
    _, err = run(world, server, *words, code=1)
    assert "update 3: no SKU" in err and late in err, err
    assert "connection is lost" not in err and "1 rows were rejected" in err, err
    server.sku(late)
    summary, _ = run(world, server, *words)
    same((summary["known_before"], summary["through"]), (2, 5))
    same((server.level(sku).on_hand, server.level(late).on_hand), (4, 4))
    file.write_text(file.read_text() + f"{sku},main,much,,,,\n")
    _, err = run(world, server, *words, code=1)
    assert "row 6: delta" in err, err


def test_a_row_behind_the_one_that_stops_the_stream_is_taken_nowhere(world):
    """So a row may be mended to any other SKU, of whichever shard, or be taken out."""
    server = world.start("--sku-shards", "4")
    server.location_id("main")
    skus = [server.sku(f"s{i}", 0) for i in range(8)]
    for i, sku in enumerate(skus):
        file, source = world.work / world.name("rows"), f"wms{i}"
        words = (file, "--source", source, "--stop-on-error")
        behind = "".join(f"{other},main,+1,,,,\n" for other in skus)
        file.write_text(HEADER + f"{sku},main,+1,,,,\ntypo,main,+10,,,,\n{behind}")
        before = [server.level(other).on_hand for other in skus]
        run(world, server, *words, code=1)
        before[i] += 1
        same([server.level(other).on_hand for other in skus], before)
        mended = f"{sku},main,+10,,,,\n" if i % 2 == 0 else ""
        file.write_text(HEADER + f"{sku},main,+1,,,,\n{mended}{behind}")
        summary, _ = run(world, server, *words)
        before[i] += 10 if mended else 0
        same((summary["duplicates"], [server.level(other).on_hand for other in skus]),
             (0, [on_hand + 1 for on_hand in before]))
    same(server.end(), 0)


def test_the_ledger_of_a_sku_outlives_it(world):
    server, name = world.shared, world.name()

    def ledger(*words):
        process = start_souk(server, "stock", "movements", name, *words, "-o", "json")
        out, err = process.communicate(timeout=30)
        return [row["on_hand_change"] for row in json.loads(out).get("movements", [])], err
    server.sku(name, 3)
    server.sku(name + "-other", 5)
    server.set_stock(name, 0)
    server.catalog.DeleteSku(catalog_pb2.DeleteSkuRequest(request_id=uuid7(), sku_id=name))
    assert f"souk stock movements {name} --deleted" in ledger()[1]
    same(ledger("--deleted")[0][:2], [3, -3])
    server.sku(name, 7)
    same(ledger()[0], [7])
    same([change for change in ledger("--deleted")[0] if change != 0], [3, -3, 7])
    same([change for change in ledger("--deleted", "--limit", "1")[0]], [3])


def test_late_values_and_unknown_skus_are_counted(world):
    server, source = world.shared, world.name("wms")
    sku, new = world.name("dated"), world.name("new")
    text = (HEADER + f"{sku},main,,9,,,2026-01-02T00:00:00Z\n"
            f"{sku},main,,5,,,2026-01-01T00:00:00Z\n{new},main,+3,,,,\n")
    summary, _ = run(world, server, "-", "--source", source, "--on-missing", "create",
                     "--rejects", world.work / "rejects.csv", text=text)
    same((summary["applied"], summary["superseded"]), (2, 1))
    same((server.level(sku).on_hand, server.level(new).on_hand), (9, 3))


def test_no_sku_is_made_of_what_may_be_the_gtin_of_another(world):
    server, source = world.shared, world.name("wms")
    rows = HEADER + "4012345678901,main,+3,,,,\n04012345678901,main,+3,,,,\n"
    summary, err = run(world, server, "-", "--source", source, "--on-missing", "create",
                       "--rejects", world.work / "rejects.csv", text=rows, code=1)
    same((summary["applied"], summary["refused"]), (1, 1))  # 14 digits are their own name
    assert "no SKU '4012345678901'" in err, err


def test_what_is_no_stream_is_said_so(world):
    server = world.shared
    for words, text, code, told in (
            (["-"], HEADER, 2, "--source"),
            (["-", "--source", "s", "--on-missing", "x"], HEADER, 2, "refuse, skip or create"),
            (["nowhere.csv", "--source", "s"], "", 1, "nowhere.csv"),
            (["-", "--source", world.name()], "sku_id,colour\n", 1, "'colour'"),
            (["-", "--source", world.name()], "sku_id,location_id\n", 1, "delta or quantity"),
            (["-", "--source", "no id!"], HEADER, 1, "open.source_id")):
        process = start_souk(server, "stock", "stream", *words, stdin=subprocess.PIPE,
                             cwd=world.work)
        _, err = process.communicate(text, timeout=30)
        assert process.returncode == code and told in err, (words, process.returncode, err)


def test_a_streamed_row_without_name_or_state_leaves_them_as_they_are(world):
    server = world.shared
    sku = server.sku(world.name(), name="Mug")
    for columns, values in (("state", "retired"), ("name,state", ",retired"),
                            ("name,state", "Mug,"), ("brand", "Acme")):
        process = start_souk(server, "sku", "stream", "-", "--source", world.name("erp"),
                             "--rejects", str(world.work / world.name("rejects")),
                             stdin=subprocess.PIPE)
        _, err = process.communicate(f"sku_id,{columns}\n{sku},{values}\n", timeout=60)
        assert process.returncode == 0, err
        row = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).sku
        same((row.name, row.state), ("Mug", catalog_pb2.SKU_STATE_RETIRED))
    same(row.brand, "Acme")


def test_streamed_and_batched_rows_carry_lots_and_serial_numbers(world):
    server = world.shared

    def souk(*words, text=None):
        process = start_souk(server, *words, "-o", "json", stdin=subprocess.PIPE, cwd=world.work)
        out, err = process.communicate(text, timeout=60)
        assert process.returncode == 0, (out[-500:], err)
        return json.loads(out)

    for command in (["stream", "-", "--source", world.name("wms")], ["batch", "-"]):
        milk, phone = (server.sku(world.name(), 0) for _ in range(2))
        souk("sku", "put", milk, "--lot-tracking", "lots")
        souk("sku", "put", phone, "--lot-tracking", "serials")
        souk("stock", *command, text="sku_id,location_id,delta,lot,expire_time,serials\n"
             f"{milk},main,5,L1,2040-03-01,\n{milk},main,7,L2,2040-06-01,\n{milk},main,-3,L2,,\n"
             f"{phone},main,2,,,A17;A18\n{phone},main,-1,,,A18\n")
        same([(lot["lot"], lot["expire_time"][:10], lot["on_hand"]) for lot in souk("stock", "lots", milk)["lots"]],
             [("L1", "2040-03-01", 5), ("L2", "2040-06-01", 4)])
        same([lot["serial"] for lot in souk("stock", "lots", phone, "--serials")["lots"]], ["A17"])
