# SPDX-License-Identifier: Apache-2.0
"""The cases of orphans.sh."""
from nodes import SKUS, frozen, given, lead_all, purchases, refusal, run, until

FIRST, SECOND, THIRD = given()
PATIENT = dict(budget={"soft": {"seconds": 12}})
HASTY = dict(budget={"soft": {"nanos": 300_000_000}})
INDEXED = dict(stock={"mode": "STOCK_MODE_INDEXED"})


def ask(node=SECOND, **fields):
    return node.Recommend(placement="buy-again", customer_id="ann", count=len(SKUS), **fields)


def shown(answer):
    return {item.sku_id for item in answer.items}


def whole_answers_come_from_followers():
    before = ask(**PATIENT)
    assert shown(before) == set(SKUS) and before.coverage.fraction == 1
    assert all(item.stock.stamp.leader for item in ask(FIRST, **PATIENT).items)
    with frozen(FIRST):
        for _ in range(20):  # more questions than may be hedged of a leader that is only slow
            answer = ask(**PATIENT)
            assert answer.coverage.fraction == 1 and answer.consent_used == before.consent_used
            assert shown(answer) == set(SKUS)
            assert not any(item.stock.stamp.leader for item in answer.items)


def what_the_leader_sold_last_is_not_shown_as_verified_nor_to_its_buyer():
    """The followers have the entry, and hardly the news that it is committed."""
    FIRST.SetStock(sku_id=SKUS[0], location_id="a", on_hand=0)
    with frozen(FIRST):
        assert shown(ask(**PATIENT, **INDEXED)) >= set(SKUS[1:])
        assert SKUS[0] not in shown(ask(**HASTY))
        assert SKUS[0] not in shown(ask(**HASTY, **INDEXED, read={"session_token": FIRST.token}))


def a_node_alone_shows_indexed_stock_and_nothing_personal_or_verified():
    with frozen(FIRST, THIRD):
        until(lambda: shown(ask(**HASTY, **INDEXED)))
        impersonal = ask(**HASTY, **INDEXED)
        assert not impersonal.consent_used and impersonal.coverage.fraction < 1
        assert not ask(**HASTY, **INDEXED, read={"strong": True}).items
        verified = ask(**HASTY)
        assert not verified.items and verified.coverage.fraction == 0


def a_node_alone_serves_stale_reads_within_their_bound():
    level = dict(sku_id=SKUS[1], location_id="a")
    hour = {"max_staleness": {"seconds": 3600}}
    until(lambda: not SECOND.GetStockLevel(**level, read=hour).stamp.leader)
    with frozen(FIRST, THIRD):
        assert SECOND.GetStockLevel(**level, read=hour).level.on_hand == 9
        assert len(SECOND.ListSkus(read=hour).skus) == len(SKUS)
        assert not ask(**HASTY, read=hour).items  # verified stock is never stale
        assert refusal(SECOND.GetStockLevel, **level, timeout=1, read={"max_staleness": {"nanos": 1000}})
        assert refusal(SECOND.GetStockLevel, **level, timeout=1)


lead_all(FIRST, 1)
FIRST.UpsertLocation(location={"location_id": "a"})
for sku in SKUS:
    FIRST.UpsertSku(sku={"sku_id": sku, "name": sku})
    FIRST.SetStock(sku_id=sku, location_id="a", on_hand=9)
FIRST.RecordEvents(events=purchases("ann", SKUS))
for shard in FIRST.GetCluster().shards:
    FIRST.VerifyShard(shard_id=shard.shard_id)  # all have applied all
run(whole_answers_come_from_followers)
lead_all(FIRST, 1)
until(lambda: ask(**PATIENT).coverage.fraction == 1)
run(a_node_alone_serves_stale_reads_within_their_bound)
lead_all(FIRST, 1)
run(what_the_leader_sold_last_is_not_shown_as_verified_nor_to_its_buyer)
run(a_node_alone_shows_indexed_stock_and_nothing_personal_or_verified)
