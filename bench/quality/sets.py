# SPDX-License-Identifier: Apache-2.0
"""The sets, one line of data each: where they lie, how they are asked, what they must reach.

Every set runs at the node's default settings. `tuned` has settings chosen for that set alone,
which --tuned reports after the defaults. Bars are the project's targets at default settings.
"""
import dataclasses

SESSIONS, HISTORIES, BASKETS = "sessions", "histories", "baskets"  # as souk import calls them
SESSION_MEASURES = {"HR@20": "hr", "MRR@20": "mrr"}
INVOICES = "online-retail"
GAIN_MIN = 0.99  # of the learned ranker over the hand-set weights, unless a set names more
BASKET_MEASURES = {"recall@10": "recall", "NDCG@10": "ndcg"}


@dataclasses.dataclass
class Set:
    name: str
    kind: str
    train: str  # below the data folder; empty: made up
    measures: dict  # label -> what bench_evaluate calls it
    test: str = ""  # empty: the tail of the training part is held back
    bars: dict = dataclasses.field(default_factory=dict)  # label -> least
    gains: dict = dataclasses.field(default_factory=dict)  # label -> least ratio to the hand-set weights
    placement: str = "session"
    count: int = 20  # K
    clicks: int = 9  # so many of the newest clicks are sent
    exclude_current: bool = False
    exclude_seen: bool = False
    exclude_history: bool = False  # what the customer had is not asked for
    exclude_purchased: bool = False  # the same, by the request's flag
    hold_out: int = 0  # histories, baskets: so many of the last are the test (1: the last)
    tuned: dict = dataclasses.field(default_factory=dict)  # settings of the node
    options: list = dataclasses.field(default_factory=list)  # of souk import
    attributes: str = ""
    together: bool = False  # basket completion (together.py); it is imported as invoices
    seeds: int = 1  # fresh nodes, each with hash seeds of its own; the worst counts


ALL = [
    Set("tiny", SESSIONS, "", SESSION_MEASURES, bars={"HR@20": 0.9, "MRR@20": 0.5},
        exclude_current=True),
    Set("diginetica", SESSIONS, "diginetica/train_sessions.txt.xz", SESSION_MEASURES,
        test="diginetica/test_prefix_target.txt.xz", bars={"HR@20": 0.535, "MRR@20": 0.190},
        gains={"MRR@20": 1.05}),
    Set("yoochoose64", SESSIONS, "yoochoose64/train_sessions.txt.xz", SESSION_MEASURES,
        bars={"HR@20": 0.70, "MRR@20": 0.285}, gains={"MRR@20": 1.12}),
    Set("serenade-toy", SESSIONS, "serenade_toy/train.txt.xz", SESSION_MEASURES,
        test="serenade_toy/test.txt.xz", bars={"HR@20": 0.636, "MRR@20": 0.325},
        exclude_current=True, seeds=5),
    Set("amazon-beauty", HISTORIES, "amazon_beauty/Beauty.txt.xz",
        {"HR@10": "hr", "NDCG@10": "ndcg"}, bars={"HR@10": 0.097, "NDCG@10": 0.058},
        placement="for-you", count=10, hold_out=1, exclude_history=True, gains={"NDCG@10": 1.06},
        attributes="amazon_beauty/Beauty_item2attributes.json.xz"),
    Set("tafeng", BASKETS, "tafeng/tafeng_history.json.xz", BASKET_MEASURES,
        test="tafeng/tafeng_future_half.json.xz", bars={"recall@10": 0.135, "NDCG@10": 0.120},
        placement="buy-again", count=10,
        tuned={"placements": "buy-again=buy-again:10,popular:6",
               "buy_again_popular_percent": 0}),
    Set("tafeng-for-you", BASKETS, "tafeng/tafeng_history.json.xz", BASKET_MEASURES,
        test="tafeng/tafeng_future_half.json.xz", gains={"NDCG@10": 1.10}, placement="for-you", count=10),
    Set("online-retail-new", INVOICES, "online_retail/online_retail.csv.xz", BASKET_MEASURES,
        gains={"NDCG@10": 1.40}, placement="for-you", count=10, exclude_purchased=True),
    Set("online-retail", INVOICES, "online_retail/online_retail.csv.xz", BASKET_MEASURES,
        placement="for-you", count=10),
    Set("completejourney", INVOICES, "completejourney/transactions_sample.csv.xz", {"HR@10": "hr"},
        placement="bought-together", count=10, exclude_seen=True, together=True),
    Set("online-retail-together", INVOICES, "online_retail/online_retail.csv.xz", {"HR@10": "hr"},
        placement="bought-together", count=10, exclude_seen=True, together=True),
    Set("gowalla", HISTORIES, "gowalla/train.txt.xz", {"recall@20": "recall", "NDCG@20": "ndcg"},
        placement="for-you", exclude_history=True,
        tuned={"placements": "for-you=walk:1/popular:1", "walk_seeds": 64,
               "walk_seed_decay_percent": 100, "walk_budget": 0, "walk_power_quarters": 2,
               "walk_power_hundredths": 45, "walk_nearest": 200, "walk_customers": 500}),
]
BY_NAME = {each.name: each for each in ALL}
