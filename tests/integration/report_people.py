# SPDX-License-Identifier: Apache-2.0
"""The cases of report_people.sh. Each experiment has a day of its own in the past, or is running."""
import calendar
import collections
import concurrent.futures
import time
import uuid

from nodes import given, refusal, run

DAY = 86400
NOW = int(time.time())
PRICE = {"currency": "EUR", "units": 10}


def event(kind, at, **fields):
    return dict(event_id=uuid.uuid4().hex, kind=f"EVENT_KIND_{kind}", sku_id="TEA",
                occurred_time={"seconds": at}, **({"price": PRICE} if kind == "PURCHASE" else {}), **fields)


def record(node, events):
    for first in range(0, len(events), 500):
        assert not node.RecordEvents(events=events[first:first + 500]).failures


def each(call, items):
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        return list(pool.map(call, items))


def define(node, name, start, **fields):
    node.ApplyMerchandising(spec={"experiments": [dict(
        name=name, start_time={"seconds": start}, variants=[{"name": "a"}, {"name": "b"}], **fields)]})


def variants(node, field, ids):
    found = each(lambda name: node.GetAssignments(**{field: name}).assignments[0].variant, ids)
    return dict(zip(ids, found))


def buyers_log_in_to_pay(node, name, start, old_accounts):
    define(node, name, start)
    visitors = variants(node, "visitor_id", [f"{name}-{number}" for number in range(4000)])
    arms = [[visitor for visitor in visitors if visitors[visitor] == arm] for arm in "ab"]
    buyers = arms[0][::10] + arms[1][::5]
    if old_accounts:
        record(node, [event("VIEW", NOW - 100 * DAY, customer_id=buyer) for buyer in buyers])
    record(node, [event("VIEW", start + 1, visitor_id=visitor) for visitor in visitors])
    each(lambda buyer: node.LinkIdentity(customer_id=buyer, visitor_id=buyer), buyers)
    record(node, [event("PURCHASE", start + 1, customer_id=buyer) for buyer in buyers])
    moved = sum(variant != visitors[buyer] for buyer, variant in variants(node, "customer_id", buyers).items())

    report = node.GetReport(experiment=name, end_time={"seconds": start + DAY})
    assert [row.customers for row in report.rows] == [len(arm) for arm in arms], report
    versus = report.rows[1].conversion.versus_control
    assert abs(versus.lift - 1) < 0.02 and versus.sequential.significant, versus
    assert report.mixed_customers == moved and (moved > 200 if old_accounts else moved == 0), moved


def new_accounts_count_with_their_visitor(node):
    buyers_log_in_to_pay(node, "new", NOW - 20 * DAY, old_accounts=False)


def old_accounts_count_under_the_first_variant(node):
    buyers_log_in_to_pay(node, "old", NOW - 10 * DAY, old_accounts=True)


def cohorts_follow_people_from_their_first_order(node):
    def bought(year, month, **actor):
        return event("PURCHASE", calendar.timegm((year, month, 10, 0, 0, 0)), **actor)

    months = {"ann": [1, 2, 3], "bob": [1], "cy": [1, 1], "dee": [2, 3], "old": [1, 2], "guest": [2]}
    record(node, [bought(2020, month, customer_id=name) for name in months for month in months[name]] +
           [bought(2019, 6, customer_id="old"), bought(2020, 1, visitor_id="guest")])
    node.LinkIdentity(customer_id="guest", visitor_id="guest")
    period = {"start_time": {"seconds": calendar.timegm((2020, 1, 1, 0, 0, 0))},
              "end_time": {"seconds": calendar.timegm((2020, 3, 15, 0, 0, 0))}}
    report = node.GetReport(retention="RETENTION_PERIOD_MONTH", **period)
    assert [(cohort.customers, [(later.buyers, later.partial) for later in cohort.periods])
            for cohort in report.cohorts] == [(4, [(2, False), (1, True)]), (1, [(1, True)])], report.cohorts
    assert report.rows == node.GetReport(**period).rows
    assert refusal(node.GetReport, retention="RETENTION_PERIOD_DAY", **period) == "INVALID_ARGUMENT"


def only_the_exposed_are_compared_on_request(node):
    start = NOW - DAY
    define(node, "shelf", start, placement="trending", holdout_percent=30)
    visitors = variants(node, "visitor_id", [f"shelf-{number}" for number in range(900)])
    exposed = list(visitors)[:300]
    answers = dict(zip(exposed, each(
        lambda visitor: node.Recommend(placement="trending", visitor_id=visitor).answer_id, exposed)))
    elsewhere = node.Recommend(placement="new").answer_id
    record(node, [event("IMPRESSION", start + 1, visitor_id=visitor, answer_id=elsewhere) for visitor in visitors])
    record(node, [event("PURCHASE", start + 2, visitor_id=visitor) for visitor in visitors])
    record(node, [event("IMPRESSION", start + 3, visitor_id=visitor, answer_id=answers[visitor])
                  for visitor in exposed if visitors[visitor] != "holdout"])
    record(node, [event("PURCHASE", start + 4, visitor_id=visitor) for visitor in exposed[::3]])
    people, buyers = (collections.Counter(map(visitors.get, some)) for some in (exposed, exposed[::3]))

    def expect(*arms):
        report = node.GetReport(experiment="shelf", exposed_only=True)
        assert [(row.variant, row.customers, row.buyers, row.revenue.units) for row in report.rows] == [
            (arm, people[arm], buyers[arm], 10 * buyers[arm]) for arm in arms], report
        assert report.holdout_unexposed == ("holdout" not in arms) and not report.sample_ratio.mismatch

    expect("a", "b")
    record(node, [dict(event("STORE_VISIT", start + 3, visitor_id=visitor, answer_id=answers[visitor]), sku_id="")
                  for visitor in exposed if visitors[visitor] == "holdout"])
    expect("a", "b", "holdout")
    assert sum(row.buyers for row in node.GetReport(experiment="shelf").rows) == len(visitors)
    assert refusal(node.GetReport, exposed_only=True) == refusal(node.GetReport, revenue_cap=-1) == "INVALID_ARGUMENT"


for case in (new_accounts_count_with_their_visitor, old_accounts_count_under_the_first_variant,
             cohorts_follow_people_from_their_first_order, only_the_exposed_are_compared_on_request):
    run(case, *given())
