# SPDX-License-Identifier: Apache-2.0
"""Cases of eviction.sh, before the budget grows. Writes the number of actors to COUNT_FILE."""
import os
import pathlib
import sys
import time
import urllib.request

from nodes import Node

VIEW, PURCHASE, DISMISS = 1, 6, 11
BUY_AGAIN, RECENTLY_VIEWED = 5, 6
SKUS = [f"S{number}" for number in range(10)]
node = Node(sys.argv[1], int(sys.argv[2]))


def metric(name):
    with urllib.request.urlopen(f"http://127.0.0.1:{os.environ['ADMIN']}/metrics", timeout=30) as page:
        return next(float(line.split()[1]) for line in page.read().decode().splitlines()
                    if line.startswith(f"souk_{name} "))


def record(events):
    for _ in range(600):
        response = node.RecordEvents(timeout=60, events=events)
        if response.stored + response.duplicates == len(events):
            return
        time.sleep(0.1)
    raise AssertionError(response)


def event(customer, kind, sku):
    return {"event_id": f"{kind}{sku}", "customer_id": customer, "kind": kind, "sku_id": sku}


def shown(customer, placement, **fields):
    response = node.Recommend(customer_id=customer, placement=placement, count=10, stock={"mode": 1}, **fields)
    return {item.sku_id: item.reasons[0].kind for item in response.items}


def expect_own_history(viewed):
    again, recent = shown("ada", "buy-again"), shown("ada", "recently-viewed")
    assert again.get("S0") == BUY_AGAIN, again
    assert viewed <= {sku for sku, kind in recent.items() if kind == RECENTLY_VIEWED}, recent
    new = shown("ada", "trending", exclude_purchased=True)
    assert "S9" in new and not {"S0", "S1"} & set(new), new


for each in SKUS:
    node.UpsertSku(sku={"sku_id": each})
record([event("ada", PURCHASE, "S0"), event("ada", DISMISS, "S1"), event("ada", VIEW, "S2"),
        event("ada", VIEW, "S4"),
        event("bob", PURCHASE, "S0"),
        {"event_id": "seen", "visitor_id": "bobs-phone", "kind": VIEW, "sku_id": "S5"}])
node.LinkIdentity(customer_id="bob", visitor_id="bobs-phone")
expect_own_history({"S2"})
buyers = 0
while metric("evidence_evicted_buyers_total") < 30_000:
    assert buyers < 600_000
    record([event(f"c{number}", PURCHASE, SKUS[number % 10]) for number in range(buyers, buyers + 1000)])
    buyers += 1000

expect_own_history({"S2"})
record([event("ada", VIEW, "S3")])
expect_own_history({"S2", "S4"})
print("ok - an evicted customer's purchases, views and dismissals count, also after a new event")
assert node.UpsertCustomer(customer={"customer_id": "ada"}).customer.event_count == 5
page = node.ListCustomers()
while not page.customers and page.next_page_token:
    page = node.ListCustomers(page_token=page.next_page_token)
assert [customer.event_count for customer in page.customers] == [5], page
assert node.EraseCustomer(customer_id="bob").proof.events_removed == 2
print("ok - event counts and the proof of an erasure include evicted events")
assert BUY_AGAIN not in shown("bob", "buy-again").values()
pathlib.Path(os.environ["COUNT_FILE"]).write_text(str(buyers + 1))
