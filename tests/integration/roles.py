# SPDX-License-Identifier: Apache-2.0
"""The cases of roles.sh."""

import re
import subprocess

from nodes import METHODS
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
ROLES = ["storefront", "warehouse", "analyst", "operator"]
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
        storefront, warehouse, analyst = cells.split(" | ")
        allowed = {
            "operator": True,
            "storefront": storefront == "yes",
            "own-ca": storefront == "yes",
            "analyst": analyst == "yes",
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
        assert not wrong, f"{who}: server/access/role_table.c differs on {wrong}"
        caller.channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=30)
        recorded = {each["method"].split("/")[2] for each in audit() if each["caller"] == who}
        assert recorded == {name for name in table if who not in table[name]}, who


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
    for call, fields in [
        (wms.SetStock, {**other, "on_hand": 0}),
        (wms.AdjustStock, batch[1]),
        (wms.BatchAdjustStock, {"requests": batch}),
        (wms.AllotStock, other),
        (wms.MoveStock, {**move, "to_location_id": "berlin2"}),
        (wms.MoveStock, {**move, "from_location_id": "berlin2", "to_location_id": "berlin"}),
        (wms.UpsertLocation, {"location": {"location_id": "berlin2"}}),
        (wms.StartCount, {"count_id": "wms:1", "location_id": "berlin2"}),
        (wms.SubmitCount, {"count_id": "berlin2:1", "lines": [{"sku_id": "MUG"}]}),
        (wms.CloseCount, {"count_id": "berlin2:1"}),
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
with node("--require-roles=true", f"--tls-client-crl={CERTS}/revoked.pem") as running:
    check(every_cell_is_as_documented, running)
    check(a_warehouse_stays_at_its_locations, running)
    check(operator_calls_are_audited_without_customer_ids, running)
    check(revocation_ends_open_connections_and_streams, running)
with node() as running:
    check(without_require_roles_only_a_missing_role_allows_all, running)
