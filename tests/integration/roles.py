# SPDX-License-Identifier: Apache-2.0
"""The cases of roles.sh."""

import re
import subprocess

from nodes import METHODS, once
from secured import (
    AUDIT,
    CERTS,
    FOLDER,
    TOP,
    audit,
    cert,
    client,
    failure,
    make_authority,
    node,
    run,
    until,
)

DENIED = "PERMISSION_DENIED"
APPLIED, NOT_APPLIED = 1, 3
ROLES = ["storefront", "warehouse", "analyst", "support", "operator"]
FOREIGN = {  # certificates as another CA would write them
    "own-ca": "URI:spiffe://shop/web,URI:souk://role/storefront",
    "two-roles": "URI:souk://role/analyst,URI:souk://role/operator",
    "unknown-role": "URI:souk://role/root",
    "unknown-uri": "URI:souk://role/operator,URI:souk://tenant/a",
    "no-warehouse": "URI:souk://location/berlin",
}


def documented():
    """For each RPC, the certificates that the documentation allows."""
    text = (TOP / "docs/security.md").read_text()
    rows = re.findall(r"^\| (`[A-Z][a-z].*?) \| (.*) \|$", text, re.MULTILINE)
    table = {}
    for names, cells in rows:
        storefront, warehouse, analyst, support = cells.split(" | ")
        allowed = {
            "operator": True,
            "storefront": storefront == "yes",
            "own-ca": storefront == "yes",
            "analyst": analyst == "yes",
            "support": support == "yes",
            "warehouse": warehouse != "no",
            "wms": warehouse in ("yes", "at its locations"),
        }
        for name in re.findall(r"`(\w+)`", names):
            table[name] = {who for who in allowed if allowed[who]}
    return table


def admitted(caller, name):
    """Sends bytes that no RPC can decode, so that an allowed call has no effect."""
    path = f"/{METHODS[name][1].containing_service.full_name}/{name}"
    code = failure(list, caller.channel.stream_stream(path)(iter([b"\xff"]), timeout=30))
    assert code in (DENIED, "INVALID_ARGUMENT"), (name, code)
    return code != DENIED


def issue():
    make_authority()
    for role in ROLES:
        cert("client", CERTS, role, "--role", role)
    cert("client", CERTS, "wms", "--role", "warehouse", "--location", "berlin,Köln 1/a")
    for location in "north", "south":
        cert("client", CERTS, f"wms-{location}", "--role", "warehouse", "--location", location)
    cert("client", CERTS, "roleless")
    for name, uris in FOREIGN.items():
        request = f"req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN={name}"
        files = f"-CA authority.pem -CAkey authority.key -keyout {name}.key -out {name}.pem"
        names = f"-addext basicConstraints=CA:FALSE -addext subjectAltName={uris}"
        command = f"openssl {request} {files} {names}".split()
        subprocess.run(command, cwd=CERTS, check=True, capture_output=True)


def souk_cert_refuses_what_would_not_work():
    for words, why in [
        (("node", CERTS, "x", "--host", "shop.example:7400"), "leave out ports"),
        (("node", CERTS, "x", "--host", "127.0.0.1:7400"), "leave out ports"),
        (("client", CERTS, "x", "--role", "root"), "--role is"),
        (("client", CERTS, "x", "--role", "analyst", "--location", "a"), "needs --role warehouse"),
        (("client", CERTS, "x", "--role", "warehouse", "--location", ""), "location"),
        (("client", CERTS, "revoked", "--replace"), "revocation list"),
        (("revoke", CERTS, "authority"), "not a certificate that this CA issued"),
        (("revoke", CERTS, "xyz", "--serial"), "hex digits"),
    ]:
        done = run("souk", "cert", *words)
        assert done.returncode != 0 and why in done.stderr, (words, done.stderr)
    assert not (CERTS / "x.pem").exists()
    cert("node", CERTS, "six", "--host", "::1,*.shop.example")
    short = cert("authority", FOLDER / "short", "--days", 2)
    assert cert("client", FOLDER / "short", "x")["valid_until"] == short["valid_until"]


def unusable_settings_stop_the_start():
    tls = [f"--tls-certificate={CERTS}/node.pem", f"--tls-key={CERTS}/node.key"]
    mutual = [*tls, f"--tls-client-authority={CERTS}/authority.pem"]
    for flags, why in [
        (["--require-roles=true"], "needs tls_client_authority"),
        ([*mutual, f"--tls-client-crl={CERTS}/node.pem"], "not a certificate revocation list"),
        ([f"--audit-log={FOLDER}/missing/audit"], "cannot be written"),
    ]:
        done = run("soukd", f"--dir={FOLDER}/never", "--port=0", "--log-segment-bytes=1048576", *flags)
        assert done.returncode != 0 and why in done.stderr, (flags, done.stderr)


def every_cell_is_as_documented(address):
    table = documented()
    assert set(table) == set(METHODS), f"docs/security.md and the protos: {set(table) ^ set(METHODS)}"
    for who in [*ROLES, "wms", "roleless", "node", *FOREIGN]:
        caller = client(address, who)
        wrong = [name for name in table if admitted(caller, name) != (who in table[name])]
        assert not wrong, f"{who}: server/access/rpc_table.h differs on {wrong}"
        caller.channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=30)
        recorded = {each["method"].split("/")[2] for each in audit() if each["caller"] == who}
        assert recorded == {name for name in table if who not in table[name]}, who
    client(address, "support").ListTimeline(customer_id="anna")
    assert any(each["event"] == "started" and each["caller"] == "support" for each in audit())


def a_warehouse_stays_at_its_locations(address):
    operator, wms = client(address, "operator"), client(address, "wms")
    operator.UpsertSku(sku={"sku_id": "MUG", "name": "Mug"})
    for location in "berlin", "Köln 1/a", "berlin2":
        operator.UpsertLocation(location={"location_id": location})
        operator.SetStock(sku_id="MUG", location_id=location, on_hand=10)
    own = {"sku_id": "MUG", "location_id": "berlin"}
    other = {"sku_id": "MUG", "location_id": "berlin2"}
    move = {"sku_id": "MUG", "quantity": 1, "from_location_id": "berlin"}
    holds = []
    for line in own, other:
        holds.append(operator.CreateHold(lines=[{**line, "quantity": 1}]).hold.hold_id)
        operator.CommitHold(hold_id=holds[-1])
    operator.StartCount(count_id="berlin2:1", location_id="berlin2")
    batch = [{"adjustment": {**line, "quantity": 1}} for line in (own, other)]
    delivery = {"reference": "PO", "quantity": 1, "expected_time": {"seconds": 2**32}}
    operator.UpsertDelivery(**other, **delivery)
    wms.UpsertDelivery(**own, **delivery)
    assert [each.location_id for each in wms.ListDeliveries().deliveries] == ["berlin"]
    assert wms.CancelDelivery(reference="PO", location_id="berlin").deliveries == 1
    operator.UpsertSku(sku={"sku_id": "MILK", "lot_tracking": "LOT_TRACKING_LOTS"})
    for place in "berlin", "berlin2":
        operator.AdjustStock(adjustment={"sku_id": "MILK", "location_id": place, "quantity": 1, "lot": "L1"})
    assert [each.location_id for each in wms.ListLots(sku_id="MILK").lots] == ["berlin"]
    for call, fields in [
        (wms.SetStock, {**other, "on_hand": 0}),
        (wms.AdjustStock, batch[1]),
        (wms.BatchAdjustStock, {"requests": batch}),
        (wms.AllotStock, other),
        (wms.UpsertDelivery, {**other, **delivery}),
        (wms.ReceiveDelivery, {"reference": "PO"}),
        (wms.CancelDelivery, {**other, "reference": "PO"}),
        (wms.MoveStock, {**move, "to_location_id": "berlin2"}),
        (wms.MoveStock, {**move, "from_location_id": "berlin2", "to_location_id": "berlin"}),
        (wms.UpsertLocation, {"location": {"location_id": "berlin2"}}),
        (wms.StartCount, {"count_id": "wms:1", "location_id": "berlin2"}),
        (wms.SubmitCount, {"count_id": "berlin2:1", "lines": [{"sku_id": "MUG"}]}),
        (wms.CloseCount, {"count_id": "berlin2:1"}),
        (wms.RecordOrder, {"order": {"hold_id": holds[1], "lines": [{**own, "quantity": 1}]}}),
        (wms.FulfilHold, {"hold_id": holds[1]}),
        (wms.FulfilHold, {"hold_id": holds[1], "lines": [{"sku_id": "MUG", "quantity": 1}]}),
        (wms.FulfilHold, {"hold_id": holds[1], "lines": [{**other, "quantity": 1}]}),
        (wms.ReturnHold, {"lines": [{**own, "quantity": 1, "to_location_id": "berlin2"}]}),
        (wms.StreamStockUpdates().ask, {"open": {"source_id": "erp"}}),
    ]:
        assert failure(call, **fields) == DENIED, fields
    wms.AdjustStock(**batch[0])
    wms.MoveStock(**move, to_location_id="Köln 1/a")
    wms.FulfilHold(hold_id=holds[0], lines=[{**own, "quantity": 1}])
    wms.StartCount(count_id="berlin:1", location_id="berlin")
    wms.CloseCount(count_id="berlin:1", discard=True)
    stream = wms.StreamStockUpdates()
    stream.ask(open={"source_id": "wms"})
    stream.ask(batch={"first_sequence": 1, "updates": [{**own, "delta": 5}]})
    foreign = {"first_sequence": 2, "updates": [{**other, "delta": 5}]}
    assert failure(stream.ask, batch=foreign) == DENIED
    assert [wms.GetStockLevel(**line).level.on_hand for line in (own, other)] == [14, 10]


def two_warehouses(address):
    """The operator, and the warehouses of north and south, which stock TEA and POT."""
    operator = client(address, "operator")
    for location in "north", "south":
        operator.UpsertLocation(location={"location_id": location})
        for sku in "TEA", "POT":
            operator.UpsertSku(sku={"sku_id": sku, "name": sku, "price": {"currency": "EUR", "units": 5}})
            operator.SetStock(sku_id=sku, location_id=location, on_hand=10)
    return operator, client(address, "wms-north"), client(address, "wms-south")


def line_at(location, sku="TEA"):
    return {"sku_id": sku, "location_id": location, "quantity": 1}


def a_warehouse_has_its_own_keys(address):
    operator, north, south = two_warehouses(address)
    key = {**once(), "request_id": "delivery-1"}
    north.AdjustStock(**key, adjustment=line_at("north"))
    south.AdjustStock(**key, adjustment=line_at("south"))
    cert("client", CERTS, "wms-north", "--role", "warehouse", "--location", "east,north", "--replace")
    client(address, "wms-north").BatchAdjustStock(requests=[{**key, "adjustment": line_at("north")}])
    assert [level.on_hand for level in operator.ListStockLevels(sku_id="TEA").levels] == [11, 11]
    key["request_id"] = "delivery-2"
    operator.CreateHold(**key, lines=[line_at("south")])
    fenced = north.GetOutcome(**key, sku_id="TEA")
    assert (fenced.outcome, fenced.hold_id) == (NOT_APPLIED, "")
    assert south.AdjustStock(**key, adjustment=line_at("south")).level.on_hand == 12
    assert south.GetOutcome(**key, sku_id="TEA").outcome == APPLIED
    assert operator.GetOutcome(**key, sku_id="TEA", warehouse="wms-north").outcome == NOT_APPLIED
    key["request_id"] = "delivery-3"
    for caller, on_hand in (operator, 12), (north, 13):
        assert caller.AdjustStock(**key, adjustment=line_at("north")).level.on_hand == on_hand
    key["request_id"] = "delivery-4"
    north.AdjustStock(**key, adjustment=line_at("north"))
    asked = {**key, "sku_id": "TEA", "warehouse": "wms-north"}
    assert [caller.GetOutcome(**asked).outcome for caller in (operator, north)] == [APPLIED, APPLIED]
    for who in "wms-south", "warehouse", "storefront":
        assert failure(client(address, who).GetOutcome, **asked) == DENIED
    key["request_id"] = "count-1"
    for caller, location in (north, "north"), (south, "south"):
        caller.StartCount(**key, count_id=f"{location}:1", location_id=location)
    assert north.GetCount(count_id="north:1").location_id == "north"
    assert failure(north.GetCount, count_id="south:1") == "NOT_FOUND"


def a_warehouse_counts_only_its_locations(address):
    operator, north, _ = two_warehouses(address)
    for location in "west", "east":
        operator.UpsertLocation(location={"location_id": location})
    operator.SetStock(sku_id="TEA", location_id="west", on_hand=100)
    operator.StartCount(count_id="north:q4", location_id="west")
    lines = [{"sku_id": sku, "counted": 1} for sku in ("TEA", "POT")]
    assert failure(north.SubmitCount, count_id="north:q4", lines=lines) == DENIED
    assert failure(north.CloseCount, count_id="north:q4") == DENIED
    assert operator.GetCount(count_id="north:q4").lines == 0
    north.StartCount(count_id="wms-north:1", location_id="east")
    north.SubmitCount(count_id="wms-north:1", lines=lines)
    cert("client", CERTS, "wms-north", "--role", "warehouse", "--location", "north", "--replace")
    assert failure(client(address, "wms-north").CloseCount, count_id="wms-north:1") == DENIED
    key = once()
    assert [north.CloseCount(**key, count_id="wms-north:1").units_found for _ in range(2)] == [2, 2]
    assert failure(north.SubmitCount, count_id="wms-north:1", lines=lines) == "NOT_FOUND"


def a_warehouse_sees_only_its_orders(address):
    operator, north, _ = two_warehouses(address)

    def sell(reference, *lines):
        items = [{"sku_id": line["sku_id"], "quantity": 1} for line in lines]
        token = operator.QuotePrices(lines=items, for_hold=True).quote_token
        hold = operator.CreateHold(lines=lines, reference=reference, quote_token=token).hold
        operator.CommitHold(hold_id=hold.hold_id)
        return hold.hold_id

    def own_part(hold):
        return [line.location_id for line in hold.lines] == ["north"] and [p.sku_id for p in hold.prices] == ["TEA"]

    foreign, shared = sell("foreign", line_at("south")), sell("shared", line_at("north"), line_at("south", "POT"))
    holds, stock, seen = north.WatchHolds(), north.WatchStock(sku_ids=["TEA"], changes_only=True), []
    for message in holds:
        seen += message.snapshot.holds
        if message.snapshot.complete:
            break
    assert [hold.hold_id for hold in seen] == [shared] and own_part(seen[0])
    assert own_part(north.GetHold(hold_id=shared).hold)
    next(stock)
    operator.CancelHold(hold_id=foreign)
    for call in north.FulfilHold, north.ReturnHold:
        assert failure(call, hold_id=foreign, lines=[line_at("north")]) == "NOT_FOUND"
        assert own_part(call(hold_id=shared, lines=[line_at("north")]).hold)
    assert failure(north.GetHold, hold_id=foreign) == "NOT_FOUND"
    change = next(each for each in holds if each.changes.changes).changes.changes[0]
    assert change.hold.hold_id == shared and own_part(change.hold)
    moved = next(each for each in stock if each.changes.changes).changes.changes[0].movement
    assert (moved.location_id, moved.hold_id, moved.reference) == ("south", "", "")
    traced = {each.location_id for each in north.ListMovements().movements if each.hold_id or each.reference}
    assert traced == {"north"}
    assert not north.ListMovements(sku_id="TEA", reference="foreign").movements
    assert operator.ListMovements(sku_id="TEA", reference="foreign").movements


def a_warehouse_has_its_own_sources(address):
    operator, north, south = two_warehouses(address)

    def opens(caller, source, **more):
        return failure(caller.StreamStockUpdates().ask, open={"source_id": source, **more})

    assert [opens(north, f"north:{n}") for n in range(4)] == [None, None, None, "FAILED_PRECONDITION"]
    assert opens(south, "south") is None and opens(operator, "erp") is None
    assert [(each.source_id, each.warehouse) for each in south.ListStreamSources().sources] == [("south", "wms-south")]
    cert("client", CERTS, "second", "--role", "warehouse", "--location", "south")
    assert not client(address, "second").ListStreamSources().sources
    assert "warehouse 'wms-north': its quota of 3 sources" in (FOLDER / "node.log").read_text()
    operator.DeleteStreamSource(source_id="north:0")
    assert opens(north, "north:0") == "NOT_FOUND"
    assert opens(north, "north:0", source_epoch=2) is None
    assert any(each.get("source_id") == "north:0" and each["caller"] == "operator" for each in audit())


def operator_calls_are_audited_without_customer_ids(address):
    operator = client(address, "operator")
    AUDIT.rename(FOLDER / "audit.1")
    client(address, "storefront").UpsertCustomer(customer={"customer_id": "ann@example.com"})
    operator.GetCluster()
    list(operator.ExportCustomer(customer_id="ann@example.com"))
    operator.EraseCustomer(customer_id="ann@example.com", request_id="ticket-7")
    assert failure(operator.RemoveNode, node_id=9)
    until("six records", lambda: len(audit()) >= 6)
    records = {(each["method"].split("/")[2], each["event"]): each for each in audit()}
    assert {name for name, _ in records} == {"ExportCustomer", "EraseCustomer", "RemoveNode"}
    erased = records["EraseCustomer", "finished"]
    assert (erased["caller"], erased["status"], erased["request_id"]) == ("operator", "OK", "ticket-7")
    assert erased["call"] == records["EraseCustomer", "started"]["call"]
    assert records["RemoveNode", "started"]["node_id"] == 9
    assert "ann@" not in AUDIT.read_text()


def revocation_ends_open_connections_and_streams(address):
    shop, analyst = client(address, "storefront"), client(address, "analyst")
    watch = shop.WatchStock()
    next(watch)
    serial = cert("revoke", CERTS, "storefront")["serial"]
    assert failure(list, watch) == "UNAUTHENTICATED"
    assert failure(shop.ListLocations) == "UNAUTHENTICATED"
    assert (audit()[-1]["event"], audit()[-1]["serial"]) == ("denied", serial)
    (CERTS / "revoked.pem").write_text("damaged")
    log = FOLDER / "node.log"
    until("an error", lambda: analyst.ListLocations() and "keeping the previous" in log.read_text())
    assert failure(shop.ListLocations) == "UNAUTHENTICATED"
    assert run("souk", "cert", "revoke", CERTS, "analyst").returncode != 0


def without_require_roles_only_a_missing_role_allows_all(address):
    roleless = client(address, "roleless")
    assert all(admitted(roleless, name) for name in METHODS)
    assert not admitted(client(address, "analyst"), "EraseCustomer")
    assert not admitted(client(address, "unknown-role"), "GetSku")
    log = (FOLDER / "node.log").read_text()
    assert "without a role may call every RPC" in log and 'caller="roleless"' in log


def check(case, *arguments):
    case(*arguments)
    print("ok -", case.__name__.replace("_", " "), flush=True)


issue()
check(souk_cert_refuses_what_would_not_work)
check(unusable_settings_stop_the_start)
with node("--require-roles=true", "--sources-max=3", f"--tls-client-crl={CERTS}/revoked.pem") as running:
    check(every_cell_is_as_documented, running)
    check(a_warehouse_stays_at_its_locations, running)
    check(a_warehouse_has_its_own_keys, running)
    check(a_warehouse_counts_only_its_locations, running)
    check(a_warehouse_sees_only_its_orders, running)
    check(a_warehouse_has_its_own_sources, running)
    check(operator_calls_are_audited_without_customer_ids, running)
    check(revocation_ends_open_connections_and_streams, running)
with node() as running:
    check(without_require_roles_only_a_missing_role_allows_all, running)
