# SPDX-License-Identifier: Apache-2.0
"""The cases of secrets.sh."""
import base64
import hashlib
import hmac
import itertools
import threading

import grpc
from nodes import SKUS, given, lines, once, refusal, run


def reason(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        details = dict(error.trailing_metadata())["grpc-status-details-bin"]
        return next(name for name in ("BAD_TOKEN", "QUOTE_EXPIRED") if name.encode() in details)
    return None


def quote(node):
    return node.QuotePrices(lines=[{"sku_id": "S0"}], for_hold=True).quote_token


def what_callers_can_learn_forges_no_quote(node):
    """Signs a quote's prices again, with the key that release 0.2 derives."""
    material = bytes.fromhex(node.GetCluster().cluster_id) + node.GetRoutes().hash_seed.to_bytes(8, "big")
    key = hmac.digest(material, b"souk pseudonym v1", hashlib.sha256)
    body, _, signature = quote(node).partition(".")
    prices = bytearray(base64.urlsafe_b64decode(body + "==")[:-16])
    prices[4] += 1  # valid for hours longer
    forged = base64.urlsafe_b64encode(prices + hmac.digest(key, prices, hashlib.sha256)[:16]).decode().rstrip("=")
    for token in forged, f"{forged}.{signature}", body:
        assert reason(node.CreateHold, lines=lines(["S0"]), quote_token=token) == "BAD_TOKEN"


def positions_survive_a_rotation_and_quotes_expire(nodes):
    first = nodes[0]
    page = first.ListSkus(page_size=5)
    session = first.token
    watch = first.WatchStock(sku_ids=["S1"], changes_only=True)
    resume = next(each.resume_token for each in watch if each.resume_token)
    watch.cancel()
    request = dict(once(), lines=lines(["S0"]), quote_token=quote(first))
    held = first.CreateHold(**request).hold
    first.SetStock(sku_id="S1", location_id="a", on_hand=7)
    for number, node in enumerate(nodes, 1):
        rotated = node.RotateSecret()
        assert (rotated.secret_id, sorted(rotated.confirmed_node_ids)) == (number, [1, 2, 3])
    for node in nodes:
        rest = node.ListSkus(page_token=page.next_page_token, read={"session_token": session})
        assert sorted(each.sku_id for each in [*page.skus, *rest.skus]) == sorted(SKUS)
        watch = node.WatchStock(sku_ids=["S1"], resume_token=resume)
        assert next(each.changes for each in watch if each.changes)
        watch.cancel()
        assert node.CreateHold(**request).hold.hold_id == held.hold_id
        assert reason(node.CreateHold, lines=lines(["S0"]), quote_token=request["quote_token"]) == "QUOTE_EXPIRED"
        assert refusal(node.CreateHold, lines=lines(["S0"]), quote_token=quote(first)) is None
        assert reason(node.ListSkus, page_token=page.next_page_token.partition(".")[0]) == "BAD_TOKEN"


def no_node_refuses_a_page_token_during_rotations(nodes):
    rotating = threading.Thread(target=lambda: [nodes[0].RotateSecret() for _ in range(10)])
    rotating.start()
    for maker, taker in itertools.cycle(itertools.permutations(nodes, 2)):
        assert taker.ListSkus(page_size=1, page_token=maker.ListSkus(page_size=1).next_page_token).skus
        if not rotating.is_alive():
            break
    assert nodes[1].RotateSecret().secret_id == len(nodes) + 11


def main():
    nodes = given()
    nodes[0].UpsertLocation(location={"location_id": "a"})
    for sku in SKUS:
        nodes[0].UpsertSku(sku={"sku_id": sku, "price": {"currency": "EUR", "units": 999}})
        nodes[0].SetStock(sku_id=sku, location_id="a", on_hand=100)
    run(what_callers_can_learn_forges_no_quote, nodes[0])
    run(positions_survive_a_rotation_and_quotes_expire, nodes)
    run(no_node_refuses_a_page_token_during_rotations, nodes)


if __name__ == "__main__":
    main()
