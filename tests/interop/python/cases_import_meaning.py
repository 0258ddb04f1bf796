# SPDX-License-Identifier: Apache-2.0
"""souk import takes from a shop's file what the shop meant by it, or says why it cannot."""
import json

from cases_cli import souk
from cases_import_files import attributes, bring, profile, stored
from world import catalog_pb2, same

ORDERS = "Name,Email,Financial Status,Currency,Created at,Lineitem quantity,Lineitem name,Lineitem price,Lineitem sku\n"


def events(world, who, *keys, server=None):
    """These values of each of a customer's events."""
    found = souk(server or world.shared, "customer", "export", who)[0]["events"]
    return sorted(tuple(event.get(key) for key in keys) for event in found)


def untracked(server, sku):
    return stored(server, sku).tracking == catalog_pb2.SKU_TRACKING_UNTRACKED


def test_credentials_are_not_stored_and_stored_ones_are_removed(world):
    who = world.name("who")
    souk(world.shared, "customer", "put", who, "user_pass=old")
    _, said, _ = bring(world, "customers", "id,user_pass,resetToken,Passwort,API Key,legacy,token_balance,season_pass\n"
                       f"{who},a,b,c,d,$2y$10$abc,7,winter\n")
    same(attributes(profile(world.shared, who)), {"token_balance": "7", "season_pass": "winter"})
    assert "secrets are not stored: 'user_pass', 'resetToken', 'Passwort', 'API Key'" in said, said
    for more in ({"attributes": {"tier": "a", "salt": "x"}}, {"tier": "a", "login": {"password": "x"}}):
        who = world.name("who")
        bring(world, "customers", json.dumps({"id": who, **more}))
        same(attributes(profile(world.shared, who)), {"tier": "a"})


def test_erasing_a_shopify_customer_removes_their_orders(world):
    who = world.name("who") + "@example.org"
    bring(world, "customers", f"Customer ID,Email,Accepts Email Marketing\n'77,{who},yes\n")
    bring(world, "events", ORDERS + f"#1,{who},paid,EUR,2025-05-01 10:00:00 +0200,1,Peg,1.00,PEG\n")
    found = profile(world.shared, who)
    same((attributes(found)["Customer ID"], found.consent.marketing_granted, found.event_count), ("77", True, 1))
    souk(world.shared, "customer", "erase", who, "--yes")
    souk(world.shared, "customer", "get", who, code=1)


def test_an_opt_out_is_honoured_in_any_spelling(world):
    who = world.name("who")
    for columns, cells in (("Newsletter", "nein"), ("Email opt-in", "0.0"), ("Email Marketing Status", "UNSUBSCRIBED"),
                           ("accepts_marketing,Do Not Email", "true,1")):
        bring(world, "customers", f"customer_id,marketing_consent,{world.name()}\n{who},yes,\n", "--grant-consent")
        bring(world, "customers", f"customer_id,{columns}\n{who},{cells}\n")
        same(profile(world.shared, who).consent.marketing_granted, False)
    bring(world, "customers", f"customer_id,subscribed,do_not_track\n{who},yes,yes\n")
    consent = profile(world.shared, who).consent
    same((consent.marketing_granted, consent.personalization_withdrawn, consent.evidence_withdrawn), (False, True, True))


def test_known_columns_apply_in_a_file_that_resembles_a_vendors(world):
    who, sku = world.name("who"), world.name("sku")
    _, said, _ = bring(world, "events", "USER_ID,ITEM_ID,TIMESTAMP,event_name,Qty,Unit Price,order_number,till\n"
                       f"{who},PEG,1748770200,buy,4,1.50 CHF,n7,3\n")
    same(events(world, who, "kind", "quantity", "price", "session_id"), [("purchase", 4, "1.50", "n7")])
    assert "ignored columns: 'till'" in said, said
    bring(world, "catalog", f"sku,title,regular_price,currency,category,hue\n{sku},Peg,2,SEK,Camp/Pegs,red\n")
    found = stored(world.shared, sku)
    same((found.name, found.price.currency, list(found.category_path), attributes(found)),
         ("Peg", "SEK", ["Camp", "Pegs"], {"hue": "red"}))


def test_words_for_nobody_are_not_a_customer(world):
    who, nobody = world.name("who"), ("NULL", "\\N", "undefined", "NaN", "#N/A")
    bring(world, "events", "kind,sku,user_id,anonymous_id\n" + "".join(f"view,PEG,{word},{who}\n" for word in nobody))
    same(len(souk(world.shared, "customer", "export", "--visitor", who)[0]["events"]), len(nobody))
    _, said, _ = bring(world, "events", "kind,sku,user_id\nview,PEG,NULL\n", code=1)
    assert "customer_id: is missing" in said, said
    bring(world, "events", "kind,sku,user_id\nview,PEG,NULL\n", "--replace", f"customer_id:NULL={who}")
    same(events(world, who, "kind"), [("view",)])


def test_a_refund_undoes_its_purchase_once(world):
    who, own = world.name("who"), world.name("who")
    paid = ORDERS + f"#1,{who},paid,EUR,2025-05-01,2,Peg,1.00,PEG\n#1,{who},,,2025-05-01,1,Mat,9.00,MAT\n"
    for text in (paid, paid.replace("paid", "refunded"), paid.replace("paid", "refunded") + "\n"):
        bring(world, "events", text)
    same(events(world, who, "kind", "sku_id", "quantity"),
         [("purchase", "MAT", 1), ("purchase", "PEG", 2), ("return", "MAT", 1), ("return", "PEG", 2)])
    bring(world, "events", "event_id,kind,sku,customer,Order Status\n"
          f"a,order,PEG,{own},Refunded\nb,order,MAT,{own},canceled\nc,view,MAT,{own},failed\n")
    same(events(world, own, "kind", "sku_id"), [("purchase", "PEG"), ("return", "PEG"), ("view", "MAT")])


def test_a_cancellation_undoes_an_imported_purchase_once(world):
    who = world.name("who")
    kept = ORDERS + f"#1,{who},paid,EUR,2025-04-01,5,Peg,3.00,PEG\n#4,{who},paid,EUR,2025-06-01,1,Peg,7.00,PEG\n"
    order = f"#2,{who},paid,EUR,2025-05-01,2,Peg,1.00,'PEG\n" + f"#2,{who},,,2025-05-01,1,Mat,9.00,MAT\n" * 2
    newer = kept + order.replace("paid", "voided") + f"#3,{who},voided,EUR,2025-05-02,1,Peg,1.00,PEG\n"
    souk(world.shared, "customer", "put", who)
    bring(world, "events", newer)
    same(events(world, who, "kind"), [("purchase",)] * 2)
    for text in (kept + order, newer, newer, newer + "\n", kept + order, kept + order.replace("paid", "refunded")):
        bring(world, "events", text)
    found = events(world, who, "kind", "sku_id", "quantity", "time")
    same([event for event in found if event[0] != "purchase"],
         [("cancel", sku, count, "2025-05-01T00:00:00Z") for sku, count in (("MAT", 1), ("MAT", 1), ("PEG", 2))])
    same(len(found), 8)
    for when in ("customer.spend.EUR >= 22", "customer.spend.EUR > 22"):
        members = json.dumps(souk(world.shared, "segment", "members", "--when", when)[0])
        same(who in members, ">=" in when)


def test_a_cancellation_undoes_what_is_stored_and_nothing_else(world):
    def after(*files):
        who = world.name("who")
        for rows in files:
            bring(world, "events", "customer,sku,event_id,kind,qty,time,status\n" + "".join(f"{who},PEG,{row}\n" for row in rows))
        return [(kind, count, time[:10]) for kind, count, time in events(world, who, "kind", "quantity", "time") if kind != "purchase"]

    paid, cancelled = "a,buy,2,2025-05-03,paid", "a,buy,2,2025-05-03,cancelled"
    same(after([paid], ["a,buy,9,2025-05-01,cancelled"]), [("cancel", 2, "2025-05-03")])
    same(after([paid], ["a,buy,2,2025-05-03,refunded"], [cancelled]), [("return", 2, "2025-05-03")])
    same(after([paid], [cancelled, "b,cancel,2,2025-05-04,"]), [("cancel", 2, "2025-05-04")])
    same(after(*[["a,buy,2,2025-05-03,failed", paid]] * 2), [])
    same(after([paid], ["a,buy,many,2025-05-03,cancelled", "b,buy,1,2025-05-04,paid"]), [])


def test_an_order_line_without_a_sku_is_found_by_name_or_rejected(world):
    who, title = world.name("who"), world.name("Smock")
    _, said, file = bring(world, "events", ORDERS + f"#1,{who},paid,EUR,2025-05-01,1,{title} - L / Navy,30,\n"
                          f"#1,{who},,,2025-05-01,1,Peg,1,PEG\n", code=1)
    assert f"no SKU is called '{title}" in said, said
    bring(world, "catalog", "Handle,Title,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Price\n"
          f"{title},{title},Size,S,Hue,Navy,,30\n{title},,,L,,Navy,,30\n", "--set", "currency=EUR")
    souk(world.shared, "import", "events", str(file))
    same(events(world, who, "sku_id"), [("PEG",), (f"{title}-L-Navy",)])


def test_history_keeps_its_dates_whatever_the_column_is_called(world):
    for columns, cells in (("Bestelldatum,phone", "01.05.2023,4915112345678"), ("Ship date,when", "2024-01-01,2023-05-01"),
                           ("Date,Time", "2023-05-01,00:00"), ("sold_at", "1682899200")):
        who = world.name("who")
        bring(world, "events", f"kind,sku,customer,{columns}\nbuy,PEG,{who},{cells}\n")
        same(events(world, who, "time"), [("2023-05-01T00:00:00Z",)])
    bring(world, "events", f"kind,sku,customer,sold_at\nbuy,PEG,{who},2023-06-01\n")
    same(len(events(world, who, "time")), 2)
    _, said, _ = bring(world, "events", f"kind,sku,customer,a,b\nbuy,PEG,{who},2023-05-01,2023-05-02\n", code=1)
    assert "--map time=COLUMN" in said and "Nothing was imported" in said, said
    for column, cell in (("Sold on", "45047"), ("Date de commande", "1 mai 2023")):
        assert "time: a " in bring(world, "events", f"kind,sku,customer,{column}\nbuy,PEG,{who},{cell}\n", code=1)[1]


def test_a_point_before_three_digits_needs_evidence_where_decimals_are_rare(world):
    sku = world.name("sku")
    for price in ("12.990,JPY", "12.990 COP,"):
        _, said, file = bring(world, "catalog", f"sku,name,price,currency\n{sku},Lamp,{price}\n", code=1)
        assert "--decimal comma" in said, said
    souk(world.shared, "import", "catalog", str(file), "--decimal", "comma")
    same(stored(world.shared, sku).price.units, 12990)
    bring(world, "catalog", json.dumps({"sku": sku, "price": 1.125, "currency": "JPY"}))
    same(stored(world.shared, sku).price.nanos, 125000000)
    bring(world, "stock", f"sku,location,qty\n{sku},main,2.000\n", code=1)
    bring(world, "stock", f"sku,location,qty,damaged\n{sku},main,2.000,0.000\n")
    same(world.shared.level(sku).on_hand, 2)


def test_one_code_on_two_products_is_rejected(world):
    sku = world.name("sku")
    done, said, file = bring(world, "catalog", f"sku,name\n{sku},Bench\n{sku}x,Peg\n{sku},Cushion\n", code=1)
    assert (done["applied"], done["rejected"]) == (1, 2) and f"'{sku}' is on 2 rows" in said, said
    souk(world.shared, "import", "catalog", str(file), "--repeated", "last")
    same(stored(world.shared, sku).name, "Cushion")


def test_goods_that_are_not_counted_stay_for_sale(world):
    server = world.shared
    for header, free, counted in (
            ("Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty", "a,A,{},,0", "b,B,{},shopify,3"),
            ("sku,name,product_online,qty,manage_stock,use_config_manage_stock", "{},A,1,0,0,0", "{},B,1,3,0,1"),
            ("Type,SKU,Name,In stock?,Stock,Regular price", "simple,{},A,1,,", "simple,{},B,1,3,"),
            ("sku,name,qty,Track inventory", "{},A,0,No", "{},B,3,Yes")):
        a, b = world.name("sku"), world.name("sku")
        _, _, file = bring(world, "catalog", f"{header}\n{free.format(a)}\n{counted.format(b)}\n")
        souk(server, "import", "stock", str(file), "--set", "location_id=main")
        same((untracked(server, a), untracked(server, b), server.level(b).on_hand), (True, False, 3))
        souk(server, "sku", "tracking", a, "tracked")
        souk(server, "sku", "stream", str(file), "--source", world.name())
        souk(server, "hold", "create", f"{a}:5")


def test_continue_selling_allows_backorders(world):
    a, b = world.name("sku"), world.name("sku")
    _, said, file = bring(world, "catalog", "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Inventory Policy\n"
                          f"a,A,{a},0,continue\nb,B,{b},0,deny\n")
    assert "backorder_limit" in said, said
    souk(world.shared, "import", "stock", str(file), "--set", "location_id=main")
    souk(world.shared, "hold", "create", f"{a}:5", "--backorder")
    same(world.shared.level(b).backorder_limit, 0)


def test_a_status_column_sets_the_state_and_creates_no_sku(world):
    sku = world.name("sku")
    for column, cell, state in (("Item Status", "Obsolete", "RETIRED"), ("Status", "New", "RETIRED"), ("Active", "TRUE", "ACTIVE"),
                                ("Status", "inactive", "DRAFT"), ("Status,Discontinued", "Active,Y", "RETIRED")):
        bring(world, "catalog", f"sku,name,{column}\n{sku},Hook,{cell}\n")
        same(catalog_pb2.SkuState.Name(stored(world.shared, sku).state), "SKU_STATE_" + state)
    bring(world, "catalog", f"sku,status\n{sku}x,active\n", code=1)


def test_weighed_goods_are_in_steps_unless_a_unit_is_named(world):
    with world.server() as server:
        bring(world, "locations", "location_id\nhall\n", server=server)
        bring(world, "catalog", "sku,name,unit,unit_exponent\nTEA,Tea,kg,3\nPEG,Peg,,\n", server=server)
        for text, options, steps in (("qty\nTEA,5", (), 5), ("qty\nTEA,2.5 kg", (), 2500), ("qty,UoM\nTEA,750,g", (), 750),
                                     ("qty\nTEA,4\nPEG,4", ("--set", "unit=kg"), 4000)):
            _, said, _ = bring(world, "stock", f"sku,{text}\n", *options, server=server)
            same((souk(server, "stock", "get", "TEA", "hall")[0]["on_hand"], "steps of 0.001 kg" in said), (steps, steps == 5))
        same(souk(server, "stock", "get", "PEG", "hall")[0]["on_hand"], 4)
        same(bring(world, "stock", "sku,qty\nTEA,2.5kg\n", "--dry-run", server=server)[0]["sample"][0]["on_hand"], "2500 steps")
        for cell, cause in (("2.5", "--set unit=kg"), ("2 l", "cannot be converted"), ("0.0005 kg", "whole number")):
            _, said, _ = bring(world, "stock", f"sku,qty\nTEA,{cell}\n", server=server, code=1)
            assert cause in said, said


def test_woocommerce_is_read_in_its_languages(world):
    for header in ("ID,Type,UGS,Nom,Publié,Tarif régulier,Parent,Nom de l’attribut 1,Valeur(s) de l’attribut 1",
                   "ID,TIPO,SKU,NOMBRE,PUBLICADO,PRECIO NORMAL,SUPERIOR,NOMBRE DEL ATRIBUTO 1,VALOR(ES) DEL ATRIBUTO 1",
                   "ID,Typ,Artikelnummer,Name,VERÖFFENTLICHT,Regulärer Preis,Übergeordnetes Produkt,Attribut 1 Name,Attribut 1 Wert(e)"):
        sku = world.name("sku")
        rows = f'\n1,variable,CAP,Cap,1,,,,\n2,variation,{sku},Cap S,1,"7,50",id:1,Size,S\n'
        bring(world, "catalog", header + rows, "--set", "currency=EUR")
        found = stored(world.shared, sku)
        same((found.name, found.product_id, found.price.units, found.options[0].text), ("Cap S", "CAP", 7, "S"))
    _, said, _ = bring(world, "catalog", "ID,Tür,Stok kodu,İsim,Yayımlanmış,Normal fiyat,Ebeveyn,a,b" + rows, code=1)
    assert "language that is not known" in said, said


def test_nested_json_is_read_by_name_or_by_path(world):
    who = world.name("who")
    _, said, _ = bring(world, "events", json.dumps({
        "event": "purchase", "user": {"id": who}, "context": {"app": {"name": "shop"}, "cart": {"n": 3}},
        "properties": {"product_id": "17", "sku": "PEG", "price": 1.5, "currency": "EUR"}}), "--map", "quantity=context.cart.n")
    same(events(world, who, "sku_id", "quantity", "price"), [("PEG", 3, "1.50")])
    assert "ignored columns: 'properties.product_id', 'context.app.name';" in said, said
    shown, _, _ = bring(world, "events", json.dumps({"kind": "view", "sku": "A", "user_id": who, "data": {"qty": 2}}),
                        "--ignore", "data", "--dry-run")
    assert "quantity" not in shown["sample"][0], shown


def test_only_filled_columns_of_a_wide_export_count(world):
    sku, header = world.name("sku"), "sku,name" + "".join(f",c{i}" for i in range(200))
    _, said, _ = bring(world, "catalog", f"{header}\n{sku},Rake{',' * 200}last\n{sku}x,Hoe{',v' * 200}\n", code=1)
    same(attributes(stored(world.shared, sku)), {"c199": "last"})
    assert "line 3" in said and "--ignore" in said, said


def sample(world, kind, text, field, *options):
    """One field of each row, as a dry run shows it."""
    return [row.get(field) for row in bring(world, kind, text, "--dry-run", *options)[0]["sample"]]


def test_the_number_of_guests_is_no_customer(world):
    rows = "".join(f"view,PEG,{number},v\n" for number in ("0", "-1", "00000000-0000-0000-0000-000000000000", "10"))
    same(sample(world, "events", "kind,sku,user_id,visitor\n" + rows, "customer_id"), [None, None, None, "10"])
    orders = "kind,sku,Customer ID,Order Status,Billing email\nbuy,PEG,0,wc-completed,g@example.org\n"
    assert "for guests" in bring(world, "events", orders, code=1)[1]
    same(sample(world, "events", orders, "customer_id", "--replace", "customer_id:0=0"), ["0"])
    shown, said, _ = bring(world, "events", "kind,sku,user_id\nview,PEG,0\n", "--dry-run")
    assert shown["sample"][0]["customer_id"] == "0" and "guests" in said, said


def test_a_shopify_address_is_one_customer_in_any_case(world):
    who = world.name("who") + "@example.org"
    bring(world, "customers", f"Email,Accepts Email Marketing\n{who.title()},no\n")
    bring(world, "events", ORDERS + f"#1,{who.upper()},paid,EUR,2025-05-01,1,Peg,1.00,PEG\n")
    same(profile(world.shared, who).event_count, 1)


def test_flags_count_with_a_legend_as_dates_and_side_by_side(world):
    for columns, yes, no in (("Newsletter (0/1)", "0", ""), ("unsubscribed_at", "2024-03-01 10:00:00", "0000-00-00 00:00:00"),
                             ("Unsubscribed from all email", "true", "false"), ("Status", "unsubscribed", "inactive"),
                             ("unsubscribed,do_not_email", "0,1", "0,0"), ("is_blacklisted", "True", "False")):
        same(sample(world, "customers", f"id,{columns}\na,{yes}\nb,{no}\n", "marketing_consent"), ["no", None])
    for columns, yes, no, state in (("Active (0/1)", "0", "", "draft"), ("deleted_at", "03/04/2024", "NULL", "retired"),
                                    ("is_deleted", "t", "f", "retired"), ("Allow Purchases?", "N", "Y", "draft"),
                                    ("Status", "trash", "", "retired"), ("discontinued,archived", "N,Y", "N,N", "retired")):
        same(sample(world, "catalog", f"sku,name,{columns}\nA,a,{yes}\nB,b,{no}\n", "state"), [state, None])
    for columns, cells, kinds in (("cancelled_at", "2025-05-02", []), ("refunded_at", "1746180000", ["buy", "return"]),
                                  ("refunded_at", "\\N", ["buy"]), ("payment_status,order_status", "paid,cancel", []),
                                  ("status", "wc-checkout-draft", [])):
        same(sample(world, "events", f"kind,sku,customer,time,{columns}\nbuy,A,k,2025-05-01,{cells}\n", "kind"), kinds)
    assert "not understood" in bring(world, "events", "kind,sku,customer,time,refunded_at\nbuy,A,k,2025-05-01,45800\n", "--dry-run")[1]


def test_a_refund_that_has_its_own_row_counts_once(world):
    who = world.name("who")
    bring(world, "events", f"kind,sku,customer,time,status\nbuy,PEG,{who},2025-05-01,refunded\n"
          f"buy,MAT,{who},2025-05-01,refunded\nreturn,PEG,{who},2025-05-09,refunded\n")
    same([(sku, time[:10]) for kind, sku, time in events(world, who, "kind", "sku_id", "time") if kind == "return"],
         [("MAT", "2025-05-01"), ("PEG", "2025-05-09")])


def test_an_event_gets_its_own_time_or_none_is_guessed(world):
    event = {"kind": "view", "sku": "A", "user_pseudo_id": "1.2"}
    for more in ({"ts_ms": 1746093600000}, {"when": 1746093600}, {"event_date": "20250501", "event_timestamp": 1746093600000000}):
        same(sample(world, "events", json.dumps(event | more), "time"), ["2025-05-01T10:00:00Z"])
    for more in ({"user": {"created": "2020-01-01"}}, {"placed": "Thu May 01 2025 10:00:00 GMT+0100"}):
        assert "time: " in bring(world, "events", json.dumps(event | more), code=1)[1]
    assert "'items.0.id'" in bring(world, "events", json.dumps(event), "--map", "sku_id=items.0.id", "--dry-run")[1]


def test_another_currency_says_nothing_about_a_price_without_cents(world):
    text = "sku,name,price,currency\nA,a,12.990,CLP\nB,b,12.50,{}\n"
    assert "ambiguous" in bring(world, "catalog", text.format("USD"), code=1)[1]
    same(sample(world, "catalog", text.format("CLP"), "price"), ["12.99", "12.50"])


def test_dollars_do_not_get_the_currency_of_the_catalogue(world):
    with world.server() as server:
        bring(world, "catalog", "sku,name,price\nA,a,1 EUR\n", server=server)
        _, said, file = bring(world, "catalog", "sku,price\nA,$2\n", server=server, code=1)
        assert "--set currency" in said, said
        souk(server, "import", "catalog", str(file), "--set", "currency=CAD")
        bring(world, "catalog", "sku,price\nA,$3\n", server=server)
        same((stored(server, "A").price.units, stored(server, "A").price.currency), (3, "CAD"))


def test_a_secret_in_a_list_of_keys_and_values_is_not_stored(world):
    who = world.name("who")
    bring(world, "customers", json.dumps({"id": who, "Hasło": "a", "Пароль": "b", "tags": ["token"],
                                          "meta_data": [{"key": "session_tokens", "value": "c"}]}))
    same(attributes(profile(world.shared, who)), {"tags": '["token"]'})


def test_a_stock_stream_converts_units(world):
    with world.server() as server:
        bring(world, "locations", "location_id\nhall\n", server=server)
        bring(world, "catalog", "sku,name,unit,unit_exponent\nTEA,Tea,kg,3\nPEG,Peg,,\n", server=server)
        file = world.work / world.name("moves")
        file.write_text("sku,location,delta,UoM\nTEA,hall,2,KGM\nTEA,hall,-0.25 kg,\nTEA,hall,7,\nPEG,hall,3,kg\n"
                        "TEA,hall,1,l\nGONE,hall,1,kg\n")
        same(souk(server, "stock", "stream", str(file), "--dry-run", code=1)[0]["sample"][0]["delta"], "2000")
        same(souk(server, "stock", "stream", str(file), "--source", "scale", code=1)[0]["refused"], 2)
        same([souk(server, "stock", "get", sku, "hall")[0]["on_hand"] for sku in ("TEA", "PEG")], [1757, 3])


def test_batches_and_counts_convert_units_and_other_files_warn(world):
    with world.server() as server:
        bring(world, "locations", "location_id\nhall\n", server=server)
        bring(world, "catalog", "sku,name,unit,unit_exponent\nTEA,Tea,kg,3\nPEG,Peg,,\n", server=server)
        file = world.work / world.name("moves")
        file.write_text("sku,location,delta,unit\nTEA,hall,2,kg\nTEA,hall,-0.25 kg,\nTEA,hall,1,oz\nPEG,hall,3,peg\nPEG,hall,3,carton\n")
        said = souk(server, "stock", "batch", str(file), code=1)[1]
        same([souk(server, "stock", "get", sku, "hall")[0]["on_hand"] for sku in ("TEA", "PEG")], [1750, 3])
        assert "counted as it is" in said and "2 refused" in said, said
        file.write_text("sku,counted,UoM\nTEA,1.5,kg\nPEG,4,pcs\n")
        souk(server, "stock", "count", "start", "C", "hall")
        assert "counted as it is" not in souk(server, "stock", "count", "submit", "C", "--file", str(file))[1]
        souk(server, "stock", "count", "close", "C")
        same([souk(server, "stock", "get", sku, "hall")[0]["on_hand"] for sku in ("TEA", "PEG")], [1500, 4])
        file.write_text("lines,unit\nTEA:2,kg\n")
        assert "smallest step" in souk(server, "hold", "batch", str(file))[1]
        assert "smallest step" in bring(world, "events", "kind,sku,customer,qty,unit\nbuy,TEA,k,2,kg\n", server=server)[1]
        assert "whole number" in bring(world, "events", "kind,sku,customer,qty\nbuy,TEA,k,2 kg\n", server=server, code=1)[1]


def test_woocommerce_variations_keep_their_product_options_and_stock(world):
    for header in (("Typ,SKU,Nazwa,Opublikowano,Cena,Element nadrzędny,Nazwa atrybutu 1,Wartości atrybutu 1,W magazynie?,"
                    "Stan magazynowy,Pozwalać na zamówienia oczekujące (na dostawę do magazynu)?"),
                   ("Typ,Artikelnr,Namn,Publicerad,Ordinarie pris,Förälder,Attribut 1 namn,Attribut 1 värde(n),I lager?,"
                    "Lagersaldo,Tillåt restnoteringar?"),
                   ("Tipo,COD,Nome,Pubblicato,Prezzo di listino,Genitore,Attributo 1 nome,Attributo 1 valuta(e),In stock?,"
                    "Magazzino,Abilita gli ordini arretrati?"),
                   ("Тип,Артикул,Имя,Опубликован,Базовая цена,Родительский,Название атрибута 1,Значения атрибутов 1,Наличие,"
                    "Запасы,Возможен ли предзаказ?")):
        text = header + '\nvariable,ROPE,Rope,1,,,,,1,,0\nvariation,R1,Rope,1,7,ROPE,Length,"1\\,5 m",1,4,notify\n'
        found = bring(world, "catalog", text, "--set", "currency=EUR", "--dry-run")[0]["sample"][0]
        same((found.get("product_id"), found.get("options"), found.get("stock_tracking")), ("ROPE", {"Length": "1,5 m"}, "tracked"))
        same(sample(world, "stock", text, "backorder_limit", "--set", "location_id=main"), ["1000000"])
