# SPDX-License-Identifier: Apache-2.0
"""The cases of recorded.sh whose orders begin in Souk."""
from nodes import given, lines, once, refusal, run
from prices import Cluster, apply, quote
from recorded import ago, amount, euros, events, line, sell, spend, state


def buy(cluster, who, skus, totals=True, **fields):
    token = quote(cluster, skus, totals=totals, customer_id=who, **fields).quote_token
    held = cluster.CreateHold(lines=lines(skus), quote_token=token, buyer={"customer_id": who}).hold.hold_id
    cluster.CommitHold(hold_id=held)
    return held


def edit(cluster, who, order, added, *cancelled):
    quoted = quote(cluster, [added], order_id=order, customer_id=who)
    changes = [{"sku_id": added, "quantity": 1}, *({"sku_id": sku, "quantity": -1} for sku in cancelled)]
    cluster.EditHold(hold_id=order, lines=changes, quote_token=quoted.quote_token)
    return quoted


def a_return_refunds_what_its_line_was_paid(cluster):
    sell(cluster, "LAMP", 60)
    order = buy(cluster, "ann", ["LAMP"])
    cluster.FulfilHold(hold_id=order)
    cluster.UpsertSku(sku={"sku_id": "LAMP", "price": euros(100)})
    token = quote(cluster, ["LAMP"], order_id=order).quote_token
    assert amount(cluster.nodes[1].PreviewRefund(hold_id=order, return_lines=lines(["LAMP"])).refund) == 60
    refund = cluster.ReturnHold(hold_id=order, lines=lines(["LAMP"]), exchange=lines(["LAMP"]), quote_token=token).refund
    assert (amount(refund), spend(cluster, "ann")) == (60, 100)
    assert (amount(cluster.CancelHold(hold_id=order).refund), spend(cluster, "ann")) == (100, 0)


def the_parts_of_a_kit_have_their_shares(cluster):
    for part, price in ("DESK", 60), ("CHAIR", 30), ("MAT", 10):
        sell(cluster, part, price)
    parts = [{"sku_id": part, "quantity": 1} for part in ("DESK", "CHAIR", "MAT")]
    cluster.UpsertSku(sku={"sku_id": "OFFICE", "price": euros(80), "kit": {"parts": parts}})
    order = buy(cluster, "kit", ["OFFICE"])
    assert (amount(cluster.CancelHold(hold_id=order, lines=lines(["MAT"])).refund), spend(cluster, "kit")) == (8, 72)
    cluster.FulfilHold(hold_id=order)
    for part, refund, left in ("CHAIR", 24, 48), ("DESK", 48, 0):
        assert amount(cluster.ReturnHold(hold_id=order, lines=lines([part])).refund) == refund
        assert spend(cluster, "kit") == left


def an_even_exchange_is_no_second_purchase(cluster):
    apply(cluster, promotions=[{"name": "three", "buy": 2, "get": 1, "percent": "100"}])
    order = buy(cluster, "eva", ["M"] * 3)
    cluster.FulfilHold(hold_id=order)
    before = cluster.GetInsights(customer_id="eva").insights.purchases
    swapped = cluster.ReturnHold(hold_id=order, lines=lines(["M"]), exchange=lines(["L"]), even_exchange=True)
    assert (amount(swapped.refund), amount(swapped.hold.totals.total), spend(cluster, "eva")) == (0, 200, 200)
    assert cluster.GetInsights(customer_id="eva").insights.purchases == before


def a_lost_parcel_is_sent_again_and_hides_nothing(cluster):
    lost = [{"sku_id": "M", "quantity": 1, "lost": True}]
    for who, totals, again in ("lou", True, "M"), ("lee", False, "L"):
        apply(cluster, promotions=[{"name": "sale", "percent": "50"}])
        order = buy(cluster, who, ["M"], totals)
        apply(cluster)
        cluster.FulfilHold(hold_id=order)
        cluster.ReturnHold(hold_id=order, lines=lost, exchange=lines([again]), even_exchange=True)
        assert spend(cluster, who) == 50
    assert len(events(cluster, "lou")) == 1
    assert "M" in {item.sku_id for item in cluster.Recommend(placement="trending", count=50, customer_id="lee").items}


def an_edit_keeps_the_first_order_discount(cluster):
    apply(cluster, promotions=[{"name": "first", "percent": "20", "when": "customer.purchase_days = 0"}])
    quoted = edit(cluster, "fay", buy(cluster, "fay", ["M"]), "L", "M")
    assert (amount(quoted.totals.total), spend(cluster, "fay")) == (80, 80)
    assert refusal(cluster.CreateHold, lines=lines(["L"]), quote_token=quoted.quote_token) == "INVALID_ARGUMENT"
    assert refusal(cluster.EditHold, hold_id=buy(cluster, "fay", ["M"]), lines=lines(["L"]),
                   quote_token=quoted.quote_token) == "INVALID_ARGUMENT"


def an_edit_keeps_the_market(cluster):
    apply(cluster, price_lists=[{"name": "fi", "currency": "EUR", "markets": ["fi"]}])
    sell(cluster, "MUG", 30, list_prices=[{"price_list": "fi", "price": euros(45)}])
    order = buy(cluster, "mia", ["M"], context={"market": "fi"})
    assert (amount(edit(cluster, "mia", order, "MUG").totals.total), spend(cluster, "mia")) == (45, 145)


def a_gift_has_its_share_of_the_total(cluster):
    sell(cluster, "TV", 400)
    apply(cluster, promotions=[{"name": "gift", "percent": "100", "items": "sku_id = M",
                                "qualifying_items": "sku_id = TV", "min_quantity": 1}])
    assert [amount(each.totals.total) for each in quote(cluster, ["TV", "M"], totals=True).prices] == [400, 0]
    order = buy(cluster, "gus", ["TV", "M"])
    assert (amount(cluster.CancelHold(hold_id=order, lines=lines(["TV"])).refund), spend(cluster, "gus")) == (320, 80)
    apply(cluster)


def the_margin_has_the_cost_of_the_day(cluster):
    def margin():
        return amount(cluster.GetReport(start_time=ago(3600), end_time=ago(-60), margin=True).rows[0].margin)

    skus, before = [f"VASE{number}" for number in range(6)], margin()
    for sku in skus:
        sell(cluster, sku, 100, cost=euros(60))
    buy(cluster, "val", skus, totals=False)
    for sku in skus:
        cluster.UpsertSku(sku={"sku_id": sku, "price": euros(100), "cost": euros(110)})
    assert margin() - before == 6 * 40


def reordered_lines_with_references_get_the_first_hold(cluster):
    asked, request = [{**each, "reference": f"r{i}"} for i, each in enumerate(lines(["M", "M", "L", "TV"]))], once()
    holds = [cluster.CreateHold(lines=asked[turn:] + asked[:turn], **request).hold for turn in range(4)]
    assert {(each.hold_id, *(held.reference for held in each.lines)) for each in holds} == {
        (holds[0].hold_id, "r0", "r1", "r2", "r3")}


def resent_units_keep_the_value_of_their_sku(cluster):
    order = buy(cluster, "rex", ["TV", "MAT", "MAT"])
    cluster.FulfilHold(hold_id=order)
    cluster.ReturnHold(hold_id=order, lines=lines(["TV", "MAT", "MAT"]), exchange=lines(["MAT", "TV", "MUG"]), even_exchange=True)
    assert [amount(cluster.CancelHold(hold_id=order, lines=lines([sku])).refund) for sku in ("MAT", "MUG", "TV")] == [10, 10, 400]


def a_kit_comes_back_whole(cluster):
    order = buy(cluster, "kim", ["OFFICE"])
    cluster.FulfilHold(hold_id=order)
    cluster.ReturnHold(hold_id=order, lines=lines(["MAT"]), exchange=lines(["MAT"]), even_exchange=True)
    cluster.FulfilHold(hold_id=order)
    assert (amount(cluster.ReturnHold(hold_id=order, lines=lines(["OFFICE"])).refund), spend(cluster, "kim")) == (80, 0)
    order = state(cluster, "kits", 1, [line("OFFICE", 2, shipped=2, total=euros(160))]).order.hold_id
    refunds = [amount(cluster.ReturnHold(hold_id=order, lines=lines([sku])).refund) for sku in ("DESK", "OFFICE", "OFFICE")]
    assert refunds == [48, 80, 32], refunds


def a_market_has_its_own_cost_of_the_day(cluster):
    def offer(sku, cost):
        crowns = [{"price_list": "se", "price": {"currency": "SEK", "units": 1000}, "cost": {"currency": "SEK", "units": cost}}]
        sell(cluster, sku, 100, cost=euros(60), list_prices=crowns)

    apply(cluster, price_lists=[{"name": "se", "currency": "SEK", "markets": ["se"]}])
    skus = [f"SKI{number}" for number in range(6)]
    for sku in skus:
        offer(sku, 600)
    order = buy(cluster, "sven", skus, context={"market": "se", "currency": "SEK"})
    for sku in skus:
        offer(sku, 1100)
    [row] = cluster.GetReport(start_time=ago(3600), end_time=ago(-60), margin=True, currency="SEK").rows
    assert amount(row.margin) == 6 * 400, row
    assert {amount(each.sale.unit_list_price) for each in cluster.GetHold(hold_id=order).hold.lines} == {1000}


def each_gift_is_borne_by_the_lines_that_earned_it(cluster):
    apply(cluster, promotions=[{"name": f"gift-{number}", "percent": "100", "items": f"sku_id = {gift}",
                                "qualifying_items": f"sku_id = {bought}", "min_quantity": 1}
                               for number, (bought, gift) in enumerate((("TV", "M"), ("CHAIR", "MAT")))])
    order = cluster.GetHold(hold_id=buy(cluster, "two", ["TV", "M", "CHAIR", "MAT", "L"])).hold
    assert [amount(each.sale.total) for each in order.lines] == [320, 80, 22.5, 7.5, 100], order.lines
    apply(cluster)


def main():
    cluster = Cluster(given())
    sell(cluster, "M", 100)
    sell(cluster, "L", 100)
    run(a_return_refunds_what_its_line_was_paid, cluster)
    run(the_parts_of_a_kit_have_their_shares, cluster)
    run(an_even_exchange_is_no_second_purchase, cluster)
    run(a_lost_parcel_is_sent_again_and_hides_nothing, cluster)
    run(an_edit_keeps_the_first_order_discount, cluster)
    run(an_edit_keeps_the_market, cluster)
    run(a_gift_has_its_share_of_the_total, cluster)
    run(the_margin_has_the_cost_of_the_day, cluster)
    run(resent_units_keep_the_value_of_their_sku, cluster)
    run(a_kit_comes_back_whole, cluster)
    run(a_market_has_its_own_cost_of_the_day, cluster)
    run(each_gift_is_borne_by_the_lines_that_earned_it, cluster)
    run(reordered_lines_with_references_get_the_first_hold, cluster)


if __name__ == "__main__":
    main()
