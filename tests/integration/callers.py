# SPDX-License-Identifier: Apache-2.0
"""The cases of callers.sh."""

import time

import grpc
from secured import CERTS, TOP, audit, cert, client, failure, make_authority, node, until

RATE = 2


def first_refusal(call, **fields):
    for count in range(200):
        try:
            call(**fields)
        except grpc.RpcError as error:
            return count, error.code().name, dict(error.trailing_metadata())
    raise AssertionError("nothing was refused")


make_authority()
for name, role in {"a": "storefront", "b": "storefront", "admin": "operator"}.items():
    cert("client", CERTS, name, "--role", role)

with node(f"--caller-requests-per-s={RATE}", "--connection-age-max-s=1") as address:
    admin = client(address, "admin")
    watch = admin.WatchStock()
    next(watch)

    served, code, trailers = first_refusal(client(address, "a").ListLocations)
    assert served >= RATE and (code, trailers["souk-reason"]) == ("RESOURCE_EXHAUSTED", "QUOTA")
    assert 0 < int(trailers["grpc-retry-pushback-ms"]) <= 1000
    client(address, "b").ListLocations()
    for _ in range(10 * RATE):
        admin.ListLocations()
    print("ok - each certificate has its own rate limit, and an operator has none")

    config = (TOP / "client/examples/service_config.json").read_text()
    patient = client(address, "a", [("grpc.service_config", config)])
    started = time.monotonic()
    for _ in range(RATE + 2):
        patient.ListLocations()
    assert time.monotonic() - started >= 2 / RATE
    print("ok - a stub with the example retry policy waits instead of failing")

    _, code, trailers = first_refusal(admin.GetSku, sku_id="x" * (5 << 20))
    assert (code, trailers["grpc-retry-pushback-ms"]) == ("RESOURCE_EXHAUSTED", "-1")
    print("ok - a message that is too large is not to be retried")

    def reconnected():
        assert failure(admin.ListCustomers) is None
        return len({each["peer"] for each in audit()}) > 1

    until("a second connection", reconnected)
    admin.UpsertLocation(location={"location_id": "berlin"})
    admin.UpsertSku(sku={"sku_id": "MUG", "name": "Mug"})
    admin.SetStock(sku_id="MUG", location_id="berlin", on_hand=1)
    assert any("MUG" in str(message) for message in watch)
    watch.cancel()
    print("ok - an old connection is replaced without a failed call or a broken stream")
