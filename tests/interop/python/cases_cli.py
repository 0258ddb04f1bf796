# SPDX-License-Identifier: Apache-2.0
"""The command line as people type it: exit codes, what it prints, what it advises."""
import json
import signal
import subprocess
import time

from world import *


def souk(server, *words, code=0, stdin=""):
    """One run: its JSON (None when it printed none), and what it said on stderr."""
    done = subprocess.run(
        [SOUK, "--address", server.address, "-o", "json", *words], input=stdin,
        capture_output=True, text=True, timeout=3 * CALL_SECONDS)
    same((words, done.returncode, done.stderr if done.returncode != code else ""),
         (words, code, ""))
    return json.loads(done.stdout) if done.stdout else None, done.stderr


def test_a_write_is_repeated_under_an_id_of_ones_own(world):
    server, sku, order = world.shared, world.name("cli"), world.name("order")
    server.sku(sku, on_hand=5)
    first, _ = souk(server, "stock", "adjust", sku, "main", "+1", "--request-id", order)
    again, _ = souk(server, "stock", "adjust", sku, "main", "+1", "--request-id", order,
                    "--request-time", "2026-01-01T00:00:00Z")
    same((first["on_hand"], again["on_hand"], again.get("replayed")), (6, 6, True))
    uuid, _ = souk(server, "stock", "adjust", sku, "main", "+1", "--request-id", uuid7())
    same(uuid["on_hand"], 7)
    refusal, _ = souk(server, "stock", "adjust", sku, "main", "+2", "--request-id", order, code=1)
    same(refusal["error"]["reason"], "REQUEST_ID_REUSED")
    souk(server, "stock", "adjust", sku, "main", "+2", "--request-time", "2026-01-01", code=2)
    souk(server, "stock", "adjust", sku, "main", "+2", "--request-id", "a",
         "--request-time", "soon", code=2)


def test_a_request_settled_as_not_applied_is_said_to_need_a_new_id(world):
    server, sku, order = world.shared, world.name("cli"), world.name("order")
    server.sku(sku, on_hand=5)
    asked = ("outcome", order, "--sku", sku)
    _, err = souk(server, *asked, code=2)
    assert "--request-time TIME" in err, err
    asked += ("--request-time", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
    told, err = souk(server, *asked)
    same(told["outcome"], "not_applied")
    assert "new --request-id" in err, err
    refusal, err = souk(server, "stock", "adjust", sku, "main", "+1", "--request-id", order, code=1)
    assert "never will be" in refusal["error"]["message"], refusal
    assert "not known" not in err and "new --request-id" in err, err
    souk(server, "stock", "adjust", sku, "main", "+1", "--request-id", order + "b")
    same(souk(server, "outcome", order + "b", *asked[2:])[0]["outcome"], "applied")


def test_every_refusal_says_what_to_try(world):
    server, sku = world.shared, world.name("cli")
    server.sku(sku, on_hand=1)
    for words, code, step in (
            (("hold", "create", f"{sku}:2"), 1, f"souk stock list --sku {sku}"),
            (("stock", "adjust", sku, "main", "-2"), 1, f"souk stock list --sku {sku}"),
            (("hold", "create", f"{sku}:1@nowhere"), 1, "souk location list"),
            (("hold", "get", uuid7()), 1, "souk hold list --owner"),
            (("hold", "commit", uuid7()), 1, "souk hold list --owner"),
            (("stock", "get", ".."), 1, "souk stock get --help"),
            (("stock", "set", sku, "main", "5", "--expect", "4"), 1,
             f"souk stock get {sku} main"),
            (("sku", "get", "nosuch"), 1, "souk sku list")):
        _, said = souk(server, *words, code=code)
        assert f"  try: {step}" in said, (words, said)


def test_a_table_of_levels_shows_all_that_keeps_units_from_being_available(world):
    server, sku = world.shared, world.name("cli")
    server.sku(sku, on_hand=10)

    def shown():
        lines = subprocess.run([SOUK, "--address", server.address, "stock", "get", sku],
                               capture_output=True, text=True, check=True).stdout.splitlines()
        return lines[0].split()[-3:], lines[1].split()[-2:]

    same(shown()[0], ["COMMITTED", "SAFETY", "INCOMING"])
    souk(server, "stock", "set", sku, "main", "--damaged", "2", "--quality-control", "1")
    same(shown(), (["INCOMING", "DAMAGED", "QUALITY"], ["2", "1"]))


def test_a_refusal_names_what_is_missing(world):
    server, sku, count = world.shared, world.name("cli"), world.name("count")
    server.sku(sku, on_hand=1, aliases=[f"old-{sku}"])
    souk(server, "stock", "count", "start", count, "main")
    gone = server.sku(world.name("cli"), aliases=[f"gone-{sku}"])
    souk(server, "sku", "delete", gone)
    for words, message, step in (
            (("stock", "count", "submit", count, f"{sku}=1", "NOPE=1"), "no SKU 'NOPE'",
             "souk sku put NOPE"),
            (("stock", "count", "start", "other", "nowhere"), "no location 'nowhere'",
             "souk location list"),
            (("shard", "verify", "99"), "no shard 99", "souk cluster status"),
            (("shard", "transfer", "99"), "no shard 99", "souk cluster status"),
            (("cluster", "remove-node", "77"), "no node 77", "souk cluster status"),
            (("sku", "resolve", f"gone-{sku}"), f"kept for the SKU {gone}", "souk sku list")):
        _, said = souk(server, *words, code=1)
        assert message in said and step in said.split("  try: ")[1], (words, said)
    souk(server, "stock", "count", "close", count)
    _, said = souk(server, "hold", "list", "more", code=2)
    assert "'more': souk hold list\n" in said, said


def test_what_is_only_validated_is_held_against_the_store(world):
    server, taken, sku = world.shared, world.name("cli"), world.name("cli")
    server.sku(taken, aliases=[f"a-{taken}"])
    server.sku(sku)

    def ask(**fields):
        return server.catalog.UpsertSku(catalog_pb2.UpsertSkuRequest(
            request_id=uuid7(), validate_only=True, sku=catalog_pb2.Sku(name="x", **fields)))
    etag = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).sku.etag
    other = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=taken)).sku.etag
    same(ask(sku_id=sku, etag=etag, aliases=["free"]).sku.name, "x")
    same(ask(sku_id="new", aliases=["free"]).sku.sku_id, "new")
    refused(lambda: ask(sku_id=sku, etag=other), "ABORTED", "ETAG_MISMATCH")
    refused(lambda: ask(sku_id="new", etag=other), "NOT_FOUND", "NOT_FOUND")
    for fields, field in ((dict(sku_id=sku, aliases=["free", f"a-{taken}"]), "sku.aliases[1]"),
                          (dict(sku_id=sku, aliases=[taken]), "sku.aliases[0]"),
                          (dict(sku_id=f"a-{taken}"), "sku.sku_id")):
        refusal = refused(lambda: ask(**fields), "ALREADY_EXISTS", "ALREADY_EXISTS")
        assert f"the SKU '{taken}'" in refusal.message and field in refusal.message, refusal
    same(server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).sku.etag, etag)
    place = location_pb2.Location(location_id="main", etag=other)
    refused(lambda: server.location.UpsertLocation(location_pb2.UpsertLocationRequest(
        request_id=uuid7(), validate_only=True, location=place)), "ABORTED", "ETAG_MISMATCH")


def test_an_empty_id_is_refused(world):
    server = world.shared
    for words in (("stock", "get", ""), ("sku", "get", "a", ""), ("hold", "create", ""),
                  ("stock", "list", "--sku", ""), ("stock", "list", "--location", "")):
        _, said = souk(server, *words, code=2)
        assert "empty" in said and "try: souk" in said, (words, said)


def test_unknown_skus_among_known_ones_fail_behind_them(world):
    server, sku = world.shared, world.name("known")
    server.sku(sku)
    found, said = souk(server, "sku", "get", sku, "nosuch", code=1)
    same(([row["sku_id"] for row in found["skus"]], found["missing"]), ([sku], ["nosuch"]))
    assert "no SKU 'nosuch'" in said and "try: souk sku list" in said, said


def test_a_sku_is_put_with_attributes(world):
    server, sku = world.shared, world.name("put")
    made, _ = souk(server, "sku", "put", sku, "colour=red", "size=42", "--name", "Mug")
    same(made["attributes"], {"colour": "red", "size": "42"})
    kept, _ = souk(server, "sku", "put", sku, "--brand", "acme")
    same((kept["attributes"], kept["name"], kept["brand"]), (made["attributes"], "Mug", "acme"))
    whole, _ = souk(server, "sku", "put", sku, "colour=blue")
    same((whole["attributes"], whole["name"]), ({"colour": "blue"}, "Mug"))
    souk(server, "sku", "put", sku, "--price", "3 GBP")
    for price in ("4", "4 ", "4 EURO", "EUR"):
        _, said = souk(server, "sku", "put", sku, "--price", price, code=2)
        assert "its currency, like '2.55 EUR'" in said, said
    found, _ = souk(server, "sku", "put", sku, "--price", "4 GBP")
    same((found["price"], found["currency"]), ("4.00", "GBP"))
    souk(server, "sku", "put", sku, "colour", code=2)
    souk(server, "sku", "put", sku, "=red", code=2)


def test_levels_are_listed_of_one_location(world):
    server, (a, b), place = world.shared, (world.name("at"), world.name("at")), world.name("place")
    server.location_id(place)
    for sku in (a, b):
        server.sku(sku, on_hand=1)
        server.set_stock(sku, 2, place)
    levels = souk(server, "stock", "list", "--location", place)[0]["levels"]
    same(sorted((row["sku_id"], row["on_hand"]) for row in levels), [(a, 2), (b, 2)])
    same(len(souk(server, "stock", "list", "--location", place, "--limit", "1")[0]["levels"]), 1)
    same(len(souk(server, "stock", "list", "--location", place, "--sku", a)[0]["levels"]), 1)
    refusal, said = souk(server, "stock", "list", "--location", "nowhere", code=1)
    same(refusal["error"]["code"], "NOT_FOUND")
    assert "try: souk location list" in said, said


def test_holds_are_listed_by_state(world):
    server, sku, owner = world.shared, world.name("held"), world.name("cart")
    server.sku(sku, on_hand=9)
    holds = [souk(server, "hold", "create", f"{sku}:1", "--owner", owner)[0]["hold_id"]
             for _ in range(3)]
    souk(server, "hold", "commit", holds[1])
    souk(server, "hold", "release", holds[2])

    def listed(*options):
        rows = souk(server, "hold", "list", "--owner", owner, *options)[0]["holds"]
        return sorted(row["state"] for row in rows)
    same(listed(), ["committed", "held"])
    same(listed("--state", "released"), ["released"])
    same(listed("--state", "held,released"), ["held", "released"])
    same(listed("--state", "all"), ["committed", "held", "released"])
    same(len(listed("--state", "all", "--limit", "2")), 2)
    souk(server, "hold", "list", "--owner", owner, "--state", "open", code=2)


def test_an_erasure_without_a_terminal_says_how(world):
    _, said = souk(world.shared, "customer", "erase", "C-1", code=2)
    assert "nothing was erased" in said and "--yes" in said, said


def test_somebody_alone_is_asked_for_by_for_you(world):
    server, who = world.shared, world.name("who")
    skus = [server.sku(world.name("rec"), on_hand=5) for _ in range(3)]
    souk(server, "events", "record", "purchase", skus[0], "--customer", who)
    for words, placement in (((who,), "for-you"), (("--visitor", who), "for-you"),
                             ((who, "--session", skus[0]), "session"),
                             ((who, "--placement", "new"), "new"),
                             (("--seed", skus[0]), "session")):
        answer, _ = souk(server, "rec", *words, "--explain")
        same((words, answer["why"]["placement"]), (words, placement))


def test_withdrawn_consent_is_the_reason_that_is_given(world):
    server, who = world.shared, world.name("who")
    sku = server.sku(world.name("rec"), on_hand=5)
    souk(server, "events", "record", "purchase", sku, "--customer", who)
    souk(server, "customer", "put", who, "--no-personalization")
    for item in souk(server, "rec", who, "--placement", "buy-again")[0]["items"]:
        assert "consented" in item["because"], item
        assert "nothing closer" not in item["because"], item


def test_limits_of_a_question_are_those_that_are_named(world):
    server = world.shared
    server.sku(world.name("rec"), on_hand=5)
    ids = [f"id-{number}" for number in range(1001)]
    for option, most in (("--seed", 64), ("--session", 1000)):
        souk(server, "rec", option, ",".join(ids[:most]))
        _, said = souk(server, "rec", option, ",".join(ids[:most + 1]), code=2)
        assert f"1 to {most} ids" in said, said
        text = subprocess.run([SOUK, "rec", "--help"], capture_output=True, text=True).stdout
        line, = [line for line in text.splitlines() if line.startswith(f"  {option} SKU")]
        assert f"up to {most}" in line, line


def test_an_unknown_location_is_said(world):
    server = world.shared
    server.sku(world.name("rec"), on_hand=5)
    for words in (("rec", "--placement", "trending", "--location", "main,nowhere"),
                  ("rec", "rank", "a,b", "--location", "nowhere")):
        refusal, said = souk(server, *words, code=1)
        same(refusal["error"]["code"], "NOT_FOUND")
        assert "try: souk location list" in said, said
    assert souk(server, "rec", "--placement", "trending", "--location", "main")[0]["items"]
    _, said = souk(server, "rec", "--placement", "new", "--filter", "name = nosuch")
    assert "--explain" in said, said


# --- Imports ---


def import_file(world, text, kind, server=None, code=0, **options):
    path = world.work / f"{world.name('import')}.csv"
    path.write_text(text) if isinstance(text, str) else path.write_bytes(text)
    return souk(server or world.shared, "import", kind, str(path), code=code, **options)


def test_a_file_that_is_wrong_as_a_whole_says_how(world):
    for text, kind, said in (
            ("sku_id,name,sku_id\nA,B,C\n", "catalog", "names the column 'sku_id' twice"),
            ("sku_id,name,hue,hue\nA,B,C,D\n", "catalog", "names the column 'hue' twice"),
            (b"PK\x03\x04\x14\x00", "catalog", "the workbook is damaged")):
        assert said in import_file(world, text, kind, code=1)[1], said
    _, said = souk(world.shared, "import", "catalog", str(world.work), code=1)
    assert "folder" in said, said


def test_a_row_that_is_wrong_names_field_and_range(world):
    row = world.name("bad")
    for text, kind, wanted in (
            (f"sku_id,name\n{row},\n", "catalog", "name: is missing"),
            (f"sku_id,name,state\n{row},x,gone\n", "catalog",
             "state: one of active draft retired, not 'gone'"),
            (f"kind,sku_id,customer_id,quantity\nview,{row},{row},0\n", "events",
             "quantity: a whole number from 1 to 9223372036854775807, not '0'"),
            (f"sku_id,location_id,on_hand\n{row},main,-1\n", "stock",
             "on_hand: a whole number from 0 to 9223372036854775807, not '-1'")):
        done, said = import_file(world, text, kind, code=1)
        same((done["rows"], done["rejected"]), (1, 1))
        assert wanted in said and "1 row = " in said and "1 row was refused; it is in" in said, said


def test_an_import_counts_every_line(world):
    text = "location_id,name\n\na-1,A\n  \na-2,B\n\n" + "..,C\n" * 7
    done, said = import_file(world, text, "locations", code=1)
    same((done["rows"], done["applied"], done["rejected"], done["skipped"]),
         (12, 2, 7, {"empty lines": 3}))
    assert "and 2 more" in said, said


def events_file(world, rows):
    path = world.work / f"{world.name('events')}.csv"
    path.write_text("kind,sku_id,customer_id\n" + f"view,A,{world.name('who')}\n" * rows)
    return path


def begin_import(world, server, rows, *options):
    """An import that is under way."""
    path, before = events_file(world, rows), server.totals().events
    # A child inherits an ignored signal but not a handler. With preexec_fn, gRPC's fork handler
    # would run, which on Debian 13 never returns.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    running = start_souk(server, "import", "events", str(path), "--batch", "20", *options)
    deadline = time.monotonic() + START_SECONDS
    while server.totals().events == before and time.monotonic() < deadline:
        time.sleep(0.002)
    return path, running


def test_ctrl_c_says_how_far_an_import_came_and_how_it_goes_on(world):
    server = world.shared
    path, running = begin_import(world, server, 200000)
    running.send_signal(signal.SIGINT)
    _, said = running.communicate(timeout=CALL_SECONDS)
    same(running.returncode, 130)
    assert "of 200000 rows of 'events' are done" in said, said
    assert "no row is applied twice" in said and "interrupted" in said, said
    assert not list(path.parent.glob(path.name + ".*")), "rejects of an import without any"


def test_an_import_whose_server_goes_away_says_how_it_goes_on(world):
    server = world.start()
    _, running = begin_import(world, server, 200000, "--outage", "200ms")
    server.end(signal.SIGKILL)
    _, said = running.communicate(timeout=3 * CALL_SECONDS)
    same(running.returncode in (4, 5), True)
    assert "rows of 'events' are done" in said and "--outage" in said, said
    assert "no row is applied twice" in said, said


def test_variants_are_made_of_a_product_by_hand(world):
    server, shirt = world.shared, world.name("shirt")
    made, _ = souk(server, "product", "put", shirt, "size=S,M", "colour=red,off white",
                   "--name", "Shirt", "--category", "Clothes/Shirts")
    same((made["axes"], made["category_path"]),
         ({"size": ["S", "M"], "colour": ["red", "off white"]}, ["Clothes", "Shirts"]))
    kept, _ = souk(server, "product", "put", shirt, "--brand", "Acme")
    same((kept["axes"], kept["name"], kept["brand"]), (made["axes"], "Shirt", "Acme"))
    code = ("--code", "{product}-{size}-{colour:3}")
    planned, said = souk(server, "sku", "generate", shirt, *code, "--dry-run")
    assert "4 SKUs: 4 would be made" in said, said
    same(souk(server, "product", "get", shirt)[0], kept)
    skus, _ = souk(server, "sku", "generate", shirt, "cut=slim", *code, "--price", "19.90 EUR")
    same([sku["sku_id"] for sku in skus["skus"]], [sku["sku_id"] for sku in planned["skus"]])
    same([(sku["created"], sku["price"], sku["brand"], sku["attributes"]) for sku in skus["skus"]],
         [(True, "19.90", "Acme", {"cut": "slim"})] * 4)
    souk(server, "product", "put", shirt, "size=S,M,L", "colour=red,off white")
    more, said = souk(server, "sku", "generate", shirt, *code)
    same([sku["options"] for sku in more["skus"] if sku["created"]],
         [{"size": "L", "colour": "red"}, {"size": "L", "colour": "off white"}])
    assert "2 made, 4 there before" in said, said
    assert shirt in [row["product_id"] for row in souk(server, "product", "list")[0]["products"]]
    souk(server, "sku", "generate", shirt, "--code", "{size}", code=1)
    souk(server, "product", "put", shirt, "size", code=2)
    souk(server, "product", "put", shirt, "size=", code=2)
    souk(server, "product", "delete", shirt)
    _, said = souk(server, "product", "get", shirt, code=1)
    assert "try: souk product list" in said, said
    souk(server, "sku", "get", skus["skus"][0]["sku_id"])


def test_the_ledger_shows_every_bucket_that_changed(world):
    server, place = world.shared, world.name("place")
    sku = server.sku(world.name(), 5)
    server.location_id(place)
    souk(server, "stock", "adjust", sku, "main", "+3", "--bucket", "damaged")
    souk(server, "stock", "move", sku, "1", "main", f"{place}/incoming")
    rows = souk(server, "stock", "movements", sku)[0]["movements"]
    same((rows[1]["damaged"], rows[1]["damaged_change"]), (3, 3))
    same((rows[0]["on_hand_change"], rows[0]["to_incoming"], rows[0]["to_incoming_change"]),
         (-1, 1, 1))
    table = subprocess.run([SOUK, "--address", server.address, "stock", "movements", sku],
                           capture_output=True, text=True, timeout=CALL_SECONDS).stdout
    assert "damaged +3" in table and "incoming +1" in table, table


def test_what_happened_at_a_location_nobody_set_up_may_be_asked_for(world):
    server, place = world.shared, world.name("mars")
    sku = server.sku(world.name("rec"), on_hand=5)
    souk(server, "events", "record", "view", sku, "--location", place, "--visitor", place)
    answer, _ = souk(server, "rec", "--placement", "trending", "--stock", "none",
                     "--location", place)
    same((answer["items"][0]["sku_id"], answer["items"][0]["reasons"][0]["location_id"]),
         (sku, place))
    souk(server, "rec", "rank", sku, "--stock", "none", "--location", place)


def test_a_table_of_recommendations_says_how_to_ask_why(world):
    server = world.shared
    server.sku(world.name("rec"), on_hand=5)
    done = subprocess.run([SOUK, "--address", server.address, "rec", "--placement", "trending"],
                          capture_output=True, text=True)
    said = done.stderr.strip().split("souk rec explain ")
    same((done.returncode, len(said)), (0, 2))
    same(souk(server, "rec", "explain", said[1])[0]["answer_id"], said[1])
    text = subprocess.run([SOUK, "rec", "--help"], capture_output=True, text=True).stdout
    assert "souk rec explain ANSWER" in text, text


def test_a_recommendation_is_for_a_channel_and_says_what_a_backorder_adds(world):
    server, place = world.shared, world.name("shelf")
    souk(server, "location", "put", place, "--name", "Shelf")
    sku = server.sku(world.name("rec"), on_hand=0)
    souk(server, "stock", "set", sku, place, "4")
    souk(server, "stock", "allot", sku, place, "web=4")
    asked = ("--placement", "trending", "--filter", f"sku_id = {sku}", "--location", place)
    same(souk(server, "rec", *asked)[0]["items"], [])
    same(souk(server, "rec", *asked, "--channel", "web")[0]["items"][0]["available"], 4)
    same(souk(server, "rec", "rank", sku, "--location", place, "--channel", "web")[0]
         ["items"][0]["sellable"], True)
    souk(server, "stock", "set", sku, place, "4", "--backorder-limit", "5")
    done = subprocess.run([SOUK, "--address", server.address, "rec", *asked, "--backorder"],
                          capture_output=True, text=True)
    assert "WITH BACKORDER" in done.stdout and "IN STOCK" not in done.stdout, done.stdout


def test_lists_show_the_fields_that_get_shows(world):
    server, sku, owner = world.shared, world.name("cli"), world.name("cart")
    server.sku(sku, on_hand=5)
    hold = souk(server, "hold", "create", f"{sku}:2", "--owner", owner)[0]["hold_id"]
    souk(server, "hold", "commit", hold)
    souk(server, "hold", "fulfil", hold, f"{sku}:1")
    got, _ = souk(server, "hold", "get", hold)
    same(got["lines"][0]["shipped"], 1)
    same(souk(server, "hold", "list", "--owner", owner)[0]["holds"], [got])
    gift = world.name("gift")
    souk(server, "sku", "put", gift)
    souk(server, "sku", "tracking", gift, "untracked")
    same(souk(server, "sku", "get", gift)[0]["tracking"], "untracked")
    listed = {row["sku_id"]: row["tracking"] for row in souk(server, "sku", "list")[0]["skus"]}
    same((listed[sku], listed[gift]), ("tracked", "untracked"))


def test_moves_and_counts_take_an_id_of_ones_own(world):
    server, sku, count, place = world.shared, world.name("cli"), world.name("n"), world.name("l")
    server.sku(sku, on_hand=5)
    souk(server, "location", "put", place)
    for number, words in enumerate((("move", sku, "2", "main", place),
                                    ("count", "start", count, place),
                                    ("count", "submit", count, f"{sku}=1"),
                                    ("count", "close", count))):
        souk(server, "stock", *words, "--request-id", f"{count}-{number}")
    same(souk(server, "stock", "get", sku, place)[0]["on_hand"], 1)


def test_common_slips_are_answered_with_the_right_form(world):
    server, sku = world.shared, world.name("cli")
    server.sku(sku, on_hand=5)
    _, err = souk(server, "hold", "create", f"{sku}@main", "987654", code=1)
    assert f"write {sku}:987654@main" in err, err
    _, err = souk(server, "status", "--address", f"http://{server.address}/", code=2)
    assert f"HOST:PORT, not a URL: write {server.address}\n" in err, err


def printed(server, *words, stdin=""):
    done = subprocess.run([SOUK, "--address", server.address, *words], input=stdin,
                          capture_output=True, text=True, timeout=3 * CALL_SECONDS)
    same((words, done.returncode, done.stderr), (words, 0, done.stderr))
    return done.stdout


def test_every_form_of_a_printed_manifest_is_accepted(world):
    with world.server() as server:
        for spec in ({}, {"promotions": [{"name": "ten", "percent": 10}],
                          "triggers": {"abandonedCartDuration": "100ms", "lapsingDuration": "90d",
                                       "cap": {"count": 3, "window": "1500ms"}}}):
            souk(server, "apply", "-f", "-", stdin=json.dumps(
                {"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": spec}))
            for form in ("table", "json", "jsonl", "yaml"):
                manifest = printed(server, "merchandising", "get", "-o", form)
                assert "unchanged" in printed(server, "diff", "-f", "-", stdin=manifest), manifest
        assert 'percent: "10"' in manifest and '"0.100s"' in manifest, manifest


def test_one_level_and_many_have_the_same_csv_columns(world):
    server = world.shared
    sku = server.sku(world.name(), 5)
    same(printed(server, "stock", "get", sku, "main", "-o", "csv"),
         printed(server, "stock", "get", sku, "-o", "csv"))


def test_a_line_that_cannot_be_used_gets_an_error_object(world):
    for words, said in ((["stok"], "no command"), (["stock", "list", "--nope"], "unknown option"),
                        (["stock"], "a command is missing"),
                        (["status", "--address", "127.0.0.1:word"], "a port from 1"),
                        (["status", "--address", "[::1]:65536"], "a port from 1")):
        refusal, _ = souk(world.shared, *words, code=2)
        assert said in refusal["error"]["message"], refusal


def test_an_empty_stock_list_names_its_cause(world):
    server = world.shared
    sku = server.sku(world.name())
    souk(server, "sku", "tracking", sku, "untracked")
    _, err = souk(server, "stock", "get", sku)
    assert "is untracked" in err and "stock adjust" not in err, err
    _, err = souk(server, "stock", "movements", "--location", "berln")
    assert "there is no location 'berln'" in err, err
    same(souk(server, "stock", "movements", sku, "main"), ({"movements": []}, ""))
