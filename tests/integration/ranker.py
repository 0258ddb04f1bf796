# SPDX-License-Identifier: Apache-2.0
"""The cases of ranker.sh."""
import json
import os
import random
import subprocess
import tempfile
import time

from nodes import frozen, given, run, until

*NODES, LONE = given()
PURGE_S = 12
METADATA = 1000000
PROMOTED, NOT_BETTER, TOO_LITTLE = 1, 2, 3
ITEMS = [f"S{number}" for number in range(60)]


def souk(*arguments, status=0):
    done = subprocess.run([os.environ["SOUK"], *arguments, "-o", "json"], capture_output=True,
                          text=True, timeout=200, check=False)
    assert done.returncode == status, done.stderr
    return json.loads(done.stdout) if status == 0 else done.stdout + done.stderr


def visits(count):
    """Each goes on to one of two items, but its fourth click returns to its first."""
    chance = random.Random(1)
    for visitor in range(count):
        first = item = chance.randrange(60)
        for click in range(5):
            yield {"event_id": f"{visitor}-{click}", "customer_id": f"c{visitor}", "sku_id": ITEMS[item],
                   "kind": "EVENT_KIND_VIEW", "occurred_time": {"seconds": 1750000000 + visitor * 60 + click}}
            item = first if click == 2 else (item + chance.choice((1, 8))) % 60


def fill(node):
    node.UpsertLocation(location={"location_id": "a"})
    for sku in ITEMS:
        node.UpsertSku(sku={"sku_id": sku})
        node.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": 5})
    events = list(visits(900))
    for first in range(0, len(events), 500):
        node.RecordEvents(events=events[first:first + 500])


def shown(node, **question):
    question = {"placement": "session", "session_items": ["S1", "S2", "S3"], "count": 5, **question}
    response = node.Recommend(**question)
    assert response.coverage.fraction == 1
    why = node.ExplainAnswer(answer_id=response.answer_id)
    return [(item.sku_id, item.score) for item in response.items], why


def model_run(node):
    return shown(node)[1].model_run


def train(node):
    wanted = node.TrainRanker().run
    for _ in range(10):
        try:
            until(lambda: node.GetRanker().last_training.run >= wanted)
            break
        except AssertionError:
            continue
    return node.GetRanker().last_training


def an_empty_shop_has_no_model():
    assert "souk rec train" in souk("rec", "evaluate", status=1)
    assert [each["outcome"] for each in souk("rec", "train", "--wait")["evaluations"]] == ["too_little_history"] * 3
    assert souk("rec", "ranker")["tasks"] == []


def all_nodes_rank_alike_and_explain_it():
    fill(NODES[0])
    assert shown(NODES[0])[0][0][0] != "S1"
    trained = souk("rec", "train", "--wait")
    session = trained["evaluations"][0]
    assert session["outcome"] == "promoted" and trained["events"] == 4500
    assert session["trained"]["ndcg"] > session["hand_set"]["ndcg"] > session["popularity"]["ndcg"]
    assert session["trained"]["coverage"] == 1 > session["popularity"]["coverage"] >= 1 / 6
    assert 1 / 3 <= session["trained"]["concentration"] < 0.9 < session["popularity"]["concentration"]
    assert souk("rec", "evaluate") == trained
    for node in NODES:
        until(lambda node=node: model_run(node) == trained["run"])
        items, why = shown(node)
        assert items == shown(NODES[0])[0] and items[0][0] == "S1"
        assert why.items[0].strongest_features
    assert souk("rec", "--session", "S1,S2,S3", "--explain")["why"]["model_run"] == trained["run"]


def the_model_does_not_depend_on_the_shards():
    """The pseudonyms of another cluster differ, so this one is split."""
    before = train(NODES[0]).evaluations[0]
    assert before.outcome == NOT_BETTER and before.previous == before.trained and "previous model" in before.reason
    shard = next(each.shard_id for each in NODES[0].GetCluster().shards if each.table == 2)
    souk("shard", "split", str(shard))
    until(lambda: sum(each.table == 2 for each in NODES[0].GetCluster().shards) == 4)
    assert train(NODES[0]).evaluations[0].trained == before.trained


def events_count_at_once_and_stock_still_filters():
    NODES[0].AdjustStock(adjustment={"sku_id": "S1", "location_id": "a", "quantity": -5})
    assert "S1" not in dict(shown(NODES[1])[0])
    NODES[0].AdjustStock(adjustment={"sku_id": "S1", "location_id": "a", "quantity": 5})
    NODES[0].RecordEvents(events=[
        {"event_id": f"new-{click}", "visitor_id": "new", "sku_id": sku, "kind": "EVENT_KIND_VIEW",
         "occurred_time": {"seconds": int(time.time()) - 9 + click}} for click, sku in enumerate(["S7", "S8", "S9"])])
    items, why = shown(NODES[2], session_items=[], visitor_id="new")
    assert items[0][0] == "S7" and why.model_run > 0


def it_can_be_switched_off_and_explicit_weights_stay():
    spec = {"placements": [{"name": "own", "extends": "session", "sources": "neighbours"},
                           {"name": "alias", "extends": "session"}]}
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump({"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": spec}, file)
        file.flush()
        souk("apply", "-f", file.name)
    assert shown(NODES[0], placement="own")[1].model_run == 0
    assert shown(NODES[0], placement="alias")[0] == shown(NODES[0])[0]
    assert souk("rec", "ranker", "off")["enabled"] is False
    assert all(shown(node)[0] == shown(node, placement="own")[0] for node in NODES)
    assert "session" in souk("rec", "ranker", "on")["tasks"]
    assert all(model_run(node) > 0 for node in NODES)


def a_model_lasts_while_nobody_is_erased():
    before = model_run(NODES[0])
    time.sleep(PURGE_S + 1)
    assert model_run(NODES[0]) == before > 0


def retired_in_time(withdraw):
    until(lambda: model_run(NODES[0]) > 0)
    before = model_run(NODES[0])
    withdraw()
    time.sleep(PURGE_S)
    assert all(model_run(node) != before for node in NODES)
    for _ in range(5):
        if model_run(NODES[0]) == 0:
            time.sleep(10)
    assert model_run(NODES[0]) > before


def an_erasure_retires_it():
    retired_in_time(lambda: NODES[1].EraseCustomer(customer_id="c899"))


def a_withdrawal_retires_it():
    retired_in_time(lambda: souk("customer", "put", "c898", "--no-evidence"))
    assert NODES[0].GetRanker().last_training.actors == 899  # with the new visitor


def a_run_goes_on_through_a_failover():
    leader = next(each.leader_node_id for each in NODES[0].GetCluster().shards if each.shard_id == METADATA)
    other = NODES[leader % 3]
    wanted = other.TrainRanker().run
    with frozen(NODES[leader - 1]):
        time.sleep(5)
        for _ in range(120):
            if other.GetRanker().last_training.run >= wanted:
                break
            time.sleep(0.5)
        last = other.GetRanker().last_training
    assert last.run >= wanted and not last.failure, last


def no_refit_means_no_model():
    fill(LONE)
    assert train(LONE).evaluations[0].outcome == PROMOTED
    for customer in range(500):
        LONE.EraseCustomer(customer_id=f"c{customer}")
    time.sleep(PURGE_S)
    assert model_run(LONE) == 0 and not LONE.GetRanker().tasks
    assert train(LONE).evaluations[0].outcome == TOO_LITTLE


for case in (an_empty_shop_has_no_model, all_nodes_rank_alike_and_explain_it,
             the_model_does_not_depend_on_the_shards, events_count_at_once_and_stock_still_filters,
             it_can_be_switched_off_and_explicit_weights_stay, a_model_lasts_while_nobody_is_erased,
             an_erasure_retires_it, a_withdrawal_retires_it, a_run_goes_on_through_a_failover,
             no_refit_means_no_model):
    run(case)
