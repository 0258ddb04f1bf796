# SPDX-License-Identifier: Apache-2.0
"""The cases of totals.sh."""
import itertools
import random
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import grpc
from nodes import given, once, refusal, run, until
from pricing import (
    DAY,
    ENTRIES,
    amount,
    apply,
    error_of,
    hold,
    in_days,
    lines,
    money,
    offered,
    order,
    quote,
    recommended,
    sell,
    shop,
    spent,
    status,
    total,
)
from souk.v1.hold_pb2 import HoldState
from souk.v1.price_pb2 import CodeReason


def overstock_spares_untracked_skus_and_counts_the_carts_own_units():
    sell("GIFT", "100", 0, tracking="SKU_TRACKING_UNTRACKED")
    for sku in "MUG", "CUP", "JUG", "POT":
        sell(sku, "10", 105)
    sell("SET", "10", 0, kit={"parts": [{"sku_id": "POT", "quantity": 1}]})
    apply(promotions=[{"name": "overstock", "percent": "40", "items": "stock.available > 100"}])
    assert offered({"GIFT": 1}) == "100.00"
    cart = {"MUG": 5, "CUP": 5, "JUG": 5, "SET": 5}
    held = hold(cart, quote(cart), owner="o")
    assert [amount(each.offered_price) for each in quote(cart, replaces=[held.hold_id]).prices] == ["6.00"] * 4
    assert offered(cart) == "10.00"


def a_used_promotion_is_gone_at_once_and_a_failed_hold_leaves_it():
    apply(promotions=[{"name": "once", "percent": "50", "limit_per_customer": 1}])
    sell("RARE", "10", 1)
    for number in range(20):
        who = {"customer_id": f"once{number}"}
        short = {"CUP": 1, "RARE": 2}
        assert refusal(hold, cart=short, quoted=quote(short, **who)) == "FAILED_PRECONDITION"
        quoted = quote({"MUG": 1}, **who)
        assert quoted.prices[0].promotion == "once"
        hold({"MUG": 1}, quoted)
        assert offered({"MUG": 1}, **who) == "10.00"


def quotes_recommendations_and_filters_use_the_requests_list():
    apply(segments=[{"name": "trade", "when": "customer.attributes.trade = true"}],
          price_lists=[{"name": "us", "currency": "USD", "markets": ["us"]},
                       {"name": "trade", "currency": "EUR", "segments": ["trade"]}],
          rules=[{"name": "hide", "items": "price = 77", "exclude": True}])
    shop.UpsertCustomer(customer={"customer_id": "firm", "attributes": [{"name": "trade", "flag": True}]})
    sell("LAMP", "30", list_prices=[{"price_list": "us", "price": money("3", "USD")},
                                    {"price_list": "trade", "price": money("25")}])
    sell("DESK", "77", list_prices=[{"price_list": "us", "price": money("90", "USD")}])
    shop.UpsertSku(sku={"sku_id": "LAMP", "list_prices": [{"price": money("20"), "min_quantity": 10}]},
                   update_mask=ENTRIES)
    sell("LAMP", "30")
    assert len(shop.GetSku(sku_id="LAMP").sku.list_prices) == 3
    us = {"context": {"market": "us"}}
    assert [offered({"LAMP": 1}), offered({"LAMP": 10}), offered({"LAMP": 1}, **us)] == ["30.00", "20.00", "3.00"]
    [price] = hold({"LAMP": 1}, quote({"LAMP": 1}, customer_id="firm")).prices
    assert (amount(price.list_price), price.price_list, price.personalized) == ("25.00", "trade", True)
    assert recommended(filter="price < 5", **us) == {"LAMP": "3.00"}
    assert recommended(filter="price:*", **us) == {"LAMP": "3.00", "DESK": "90.00"}
    assert recommended(filter="price = 25", customer_id="firm") == {"LAMP": "25.00"}
    assert recommended(filter="price > 20 AND price < 80") == {"LAMP": "30.00"}
    assert "MUG" in recommended(filter="NOT price = 10", **us)
    assert refusal(quote, cart={"LAMP": 1, "MUG": 1}, totals=True, **us) == "INVALID_ARGUMENT"


def totals_are_rounded_per_line_and_leave_the_offered_price_alone():
    sell("SCREW", "0.04", 5000)
    apply(promotions=[{"name": "tenth", "percent": "10"},
                      {"name": "five", "order_amount": "5", "min_subtotal": "45", "currency": "EUR",
                       "stacking": "STACKING_STACK"}])
    assert total({"SCREW": 1125}) == "40.00"  # a tenth off would give 40.50, below the threshold
    quoted = quote({"SCREW": 1000}, totals=True)
    assert (amount(quoted.prices[0].offered_price), amount(quoted.totals.total)) == ("0.04", "36.00")
    assert not quote({"SCREW": 2000}).HasField("totals")
    made = order({"SCREW": 1000, "LAMP": 1}, "rounder")
    assert [amount(each.totals.total) for each in made.prices] == ["33.15", "24.85"]
    assert amount(made.totals.total) == spent("rounder") == "58.00"


def a_flash_sale_discounts_exactly_its_units():
    sell("TV", "400")
    apply(promotions=[{"name": "flash", "percent": "50", "items": "sku_id = TV", "limit_units": 10}])
    assert total({"TV": 500}) == "198000.00"

    def buy(number):
        cart = {"TV": 1 + number % 3}
        for _ in range(100):
            try:
                return hold(cart, quote(cart, totals=True))
            except grpc.RpcError as error:
                assert "limit" in error.details() or error.code().name == "ABORTED", error
        raise AssertionError("no quote was honoured")

    with ThreadPoolExecutor(6) as pool:
        holds = list(pool.map(buy, range(18)))
    assert sum(each.quantity for held in holds for each in held.prices[0].totals.discounts) == 10
    for held in holds:
        shop.ReleaseHold(hold_id=held.hold_id)
    made = order({"TV": 12}, "dealer")
    assert (total({"TV": 1}), shop.ListRedemptions(promotion="flash").total_units) == ("400.00", 10)
    cancelled = shop.CancelHold(hold_id=made.hold_id, lines=lines({"TV": 3})).hold
    assert (amount(cancelled.totals.refund), total({"TV": 2})) == ("1000.00", "600.00")
    assert refusal(shop.EditHold, hold_id=made.hold_id, lines=lines({"TV": 1})) == "INVALID_ARGUMENT"
    first, second = (quote({"TV": 2}, order_id=made.hold_id, customer_id="dealer") for _ in range(2))
    edited = shop.EditHold(hold_id=made.hold_id, lines=lines({"TV": 2}), quote_token=first.quote_token).hold
    assert (amount(edited.totals.total), amount(edited.totals.refund)) == ("3400.00", "1000.00")
    assert refusal(shop.EditHold, hold_id=made.hold_id, lines=lines({"TV": 2}),
                   quote_token=second.quote_token) == "FAILED_PRECONDITION"
    assert shop.ListRedemptions(promotion="flash").total_units == 10


def a_return_refunds_its_share_and_an_exchange_keeps_the_code():
    for sku in "SHIRT-M", "SHIRT-L":
        sell(sku, "20", brand="shirts")
    apply(promotions=[{"name": "third", "percent": "100", "buy": 2, "get": 1, "items": "brand = shirts"},
                      {"name": "vip", "percent": "10", "code_prefix": "VIP", "stacking": "STACKING_STACK"}])
    [issued] = shop.IssueCodes(promotion="vip", count=1).codes
    made = order({"SHIRT-M": 3}, "ben", codes=[issued.code])
    assert amount(made.totals.total) == "36.00"
    shop.FulfilHold(hold_id=made.hold_id)
    back = {"hold_id": made.hold_id, "lines": lines({"SHIRT-M": 1})}
    first = once()
    assert amount(shop.ReturnHold(**back, **first).refund) == "12.00"
    swap = quote({"SHIRT-L": 1}, order_id=made.hold_id, customer_id="ben")
    exchanged = shop.ReturnHold(**back, exchange=lines({"SHIRT-L": 1}), quote_token=swap.quote_token)
    assert (amount(swap.totals.total), amount(exchanged.refund)) == ("18.00", "12.00")
    totals = shop.FulfilHold(hold_id=made.hold_id).hold.totals
    assert (amount(totals.total), amount(totals.refund), spent("ben")) == ("54.00", "24.00", "30.00")
    assert amount(shop.ReturnHold(**back, **first).refund) == "12.00"
    [use] = shop.ListRedemptions(promotion="vip").redemptions
    assert use.code == issued.code and not shop.ListOrphans().orphans


def spend_is_the_total_less_the_refunds():
    def check(made, customer, wanted):
        totals = shop.GetHold(hold_id=made.hold_id).hold.totals
        assert f"{Decimal(amount(totals.total)) - Decimal(amount(totals.refund)):.2f}" == wanted
        assert spent(customer) == wanted, (customer, spent(customer))
    sell("POLO", "20", brand="polos")
    sell("NAIL", "0.02", 10000, brand="nails")
    sell("PAIR", "18", 0, kit={"parts": [{"sku_id": "POLO", "quantity": 1}, {"sku_id": "NAIL", "quantity": 1}]})
    apply(promotions=[{"name": "polos", "percent": "100", "buy": 2, "get": 1, "items": "brand = polos"},
                      {"name": "nails", "order_amount": "10", "currency": "EUR", "items": "brand = nails"}])
    made = order({"POLO": 3}, "swapper")
    shop.FulfilHold(hold_id=made.hold_id)
    swap = quote({"POLO": 1}, order_id=made.hold_id, customer_id="swapper")
    shop.ReturnHold(hold_id=made.hold_id, lines=lines({"POLO": 1}), exchange=lines({"POLO": 1}),
                    quote_token=swap.quote_token)
    check(made, "swapper", "46.66")
    shop.FulfilHold(hold_id=made.hold_id)
    shop.ReturnHold(hold_id=made.hold_id, lines=lines({"POLO": 2}))
    check(made, "swapper", "13.33")
    made = order({"NAIL": 3000}, "builder")
    for wanted in "33.33", "16.66":
        shop.CancelHold(hold_id=made.hold_id, lines=lines({"NAIL": 1000}))
        check(made, "builder", wanted)
    made = order({"PAIR": 2}, "opener")
    shop.FulfilHold(hold_id=made.hold_id, lines=lines({"POLO": 1}))
    shop.CancelHold(hold_id=made.hold_id)
    check(made, "opener", "17.98")
    shop.ReturnHold(hold_id=made.hold_id, lines=lines({"POLO": 1}))
    assert not shop.GetInsights(customer_id="opener").insights.spend


def a_kit_is_refunded_part_by_part():
    apply()
    sell("BOX", "45", 0, kit={"parts": [{"sku_id": "MUG", "quantity": 2}, {"sku_id": "CUP", "quantity": 1}]})
    made = order({"BOX": 3}, "kim")
    shop.FulfilHold(hold_id=made.hold_id, lines=lines({"MUG": 3}))
    assert amount(shop.CancelHold(hold_id=made.hold_id).hold.totals.refund) == "90.00"
    assert [amount(shop.ReturnHold(hold_id=made.hold_id, lines=lines({"MUG": 1})).refund) for _ in range(3)] == [
        "15.00", "15.00", "15.00"]


def a_short_hold_does_not_keep_a_discount_for_the_whole_cart():
    cart = {"RARE": 4}
    for condition in {"min_quantity": 4}, {"min_subtotal": "40", "currency": "EUR"}, {"buy": 3, "get": 1}:
        apply(promotions=[{"name": "bulk", "percent": "50", **condition}])
        assert refusal(hold, cart=cart, quoted=quote(cart, totals=True),
                       mode="HOLD_MODE_BEST_EFFORT") == "FAILED_PRECONDITION"
    apply(promotions=[{"name": "half", "percent": "50"}])
    assert amount(hold(cart, quote(cart, totals=True), mode="HOLD_MODE_BEST_EFFORT").totals.total) == "5.00"


def commit(held, cart, **fields):
    return amount(shop.CommitHold(hold_id=held.hold_id, lines=lines(cart), **fields).hold.totals.total)


def a_partial_commit_does_not_keep_a_discount_that_it_has_not_earned():
    sell("CHEESE", "0.02", 50000, unit="kg", unit_exponent=3)
    cart = {"SHIRT-M": 3, "TV": 2}
    for condition in ({"percent": "100", "buy": 2, "get": 1}, {"amount": "1", "min_quantity": 3},
                      {"order_amount": "20", "min_subtotal": "60"}):
        apply(promotions=[{"name": "deal", "items": "brand = shirts", "currency": "EUR", **condition}])
        held, other, third = (hold(cart, quote(cart, totals=True), owner="p") for _ in range(3))
        assert "replace the hold, or create a new one" in error_of(commit, held=held, cart={"SHIRT-M": 1, "TV": 2})
        smaller = {"SHIRT-M": 1}
        replaces = {"replaces": [held.hold_id]}
        assert commit(hold(smaller, quote(smaller, totals=True, **replaces), owner="p", **replaces), {}) == "20.00"
        assert commit(other, {"SHIRT-M": 3}) == total({"SHIRT-M": 3}) != "60.00"
        assert commit(third, {"TV": 1}) == "400.00"
    apply(promotions=[{"name": "gift", "percent": "50", "items": "sku_id = TV", "min_quantity": 3,
                       "qualifying_items": "brand = shirts"}])
    held = hold(cart, quote(cart, totals=True), ttl={"seconds": 2})
    until(lambda: shop.GetHold(hold_id=held.hold_id).hold.state == HoldState.HOLD_STATE_EXPIRED)
    late = {"held": held, "late_commit": "LATE_COMMIT_RETAKE"}
    assert refusal(commit, cart={"TV": 2}, **late) == "INVALID_ARGUMENT"
    assert commit(cart={"SHIRT-M": 3, "TV": 1}, **late) == "260.00"
    apply(promotions=[{"name": "deli", "percent": "50", "min_subtotal": "20", "currency": "EUR"}])
    held = hold({"CHEESE": 1000}, quote({"CHEESE": 1000}, totals=True))
    assert refusal(commit, held=held, cart={"CHEESE": 899}) == "INVALID_ARGUMENT"
    assert commit(held, {"CHEESE": 900}) == "9.00"


def a_lighter_line_costs_its_price_times_its_weight():
    apply()
    sell("HAM", "0.01299", unit="kg", unit_exponent=3)
    assert commit(hold({"HAM": 500}, quote({"HAM": 500}, totals=True)), {"HAM": 487}) == total({"HAM": 487}) == "6.33"


def a_smaller_line_does_not_keep_the_price_of_a_tier():
    apply()
    cart = {"LAMP": 12, "TV": 1}
    held, other = (hold(cart, quote(cart)) for _ in range(2))
    assert refusal(commit, held=held, cart={"LAMP": 9}) == "INVALID_ARGUMENT"
    assert [refusal(commit, held=held, cart={"LAMP": 10}), refusal(commit, held=other, cart={"TV": 1})] == [None] * 2
    sell("NAIL", "2", 3, list_prices=[{"price": money("1"), "min_quantity": 10}])
    assert refusal(hold, cart={"NAIL": 10}, quoted=quote({"NAIL": 10}),
                   mode="HOLD_MODE_BEST_EFFORT") == "FAILED_PRECONDITION"


def a_return_of_an_unpriced_unit_has_no_refund():
    apply()
    priced = hold({"TV": 2}, quote({"TV": 2}, totals=True))
    merged = shop.CreateHold(lines=lines({"TV": 1, "MUG": 1, "BOX": 1})).hold
    shop.MergeHolds(hold_id=priced.hold_id, from_hold_id=merged.hold_id)
    commit(priced, {})
    shop.FulfilHold(hold_id=priced.hold_id)
    assert [amount(shop.ReturnHold(hold_id=priced.hold_id, lines=lines(cart)).refund)
            for cart in ({"MUG": 1}, {"CUP": 1}, {"TV": 2}, {"TV": 1})] == [None, None, None, "400.00"]


def an_order_from_before_a_limit_is_counted_once():
    def counted():
        listed = shop.ListRedemptions(promotion="later")
        return listed.total_uses, listed.total_units, len(listed.redemptions)

    def add(made, sku):
        token = quote({sku: 1}, order_id=made.hold_id, customer_id="early").quote_token
        return amount(shop.EditHold(hold_id=made.hold_id, lines=lines({sku: 1}), quote_token=token).hold.totals.total)

    promotion = {"name": "later", "percent": "50"}
    apply(promotions=[promotion])
    orders = {sku: order({sku: 2}, "early") for sku in ("MUG", "CUP", "JUG", "POT")}
    for number, limits in enumerate(({"limit_total": 4}, {"limit_total": 4, "limit_units": 17}, {}), 1):
        apply(promotions=[{**promotion, **limits}])
        assert [add(made, sku) for sku, made in orders.items()] == [f"{10 + 5 * number}.00"] * 4
        until(lambda added=4 * number: counted() == (4, 8 + added, 4))
    for made in orders.values():
        shop.CancelHold(hold_id=made.hold_id)
    until(lambda: counted()[:2] == (0, 0))


def merged_accounts_share_their_limit_whenever_they_were_quoted():
    cart = {"TV": 1}
    apply(promotions=[{"name": "each", "percent": "20", "limit_per_customer": 1}])
    for kept, gone, used, quoted in ("m1", "m2", "m1", "m2"), ("m3", "m4", "m4", "m3"):
        first = {"cart": cart, "quoted": quote(cart, customer_id=used), **once()}
        held = hold(**first)
        stale = {"lines": lines(cart), "quote_token": quote(cart, customer_id=quoted).quote_token}
        plain = shop.CommitHold(hold_id=shop.CreateHold(lines=lines(cart)).hold.hold_id).hold
        shop.MergeCustomers(customer_id=kept, merged_customer_id=gone)
        assert "new one" in error_of(shop.CreateHold, **stale)
        assert "new one" in error_of(shop.EditHold, hold_id=plain.hold_id, **stale)
        fresh = {"lines": lines(cart), "quote_token": quote(cart, customer_id=f"other-{kept}").quote_token}
        results = shop.BatchCreateHolds(requests=[{**each, **once()} for each in (stale, fresh)]).results
        assert [each.status.reason for each in results] == ["QUOTE_EXPIRED", ""]
        assert hold(**first).hold_id == held.hold_id
    apply(promotions=[{"name": "each", "percent": "20", "limit_per_customer": 2}])
    quotes = [quote(cart, customer_id="m3") for _ in range(2)]
    assert [refusal(hold, cart=cart, quoted=each) for each in quotes] == [None, "FAILED_PRECONDITION"]


def an_order_of_a_merged_account_can_be_edited():
    tenth = {"name": "tenth", "percent": "10"}
    apply(promotions=[tenth])
    made = order({"TV": 1}, "m6")
    shop.MergeCustomers(customer_id="m5", merged_customer_id="m6")
    apply(promotions=[tenth, {"name": "each", "percent": "20", "limit_per_customer": 1}])
    added = quote({"TV": 1}, order_id=made.hold_id, customer_id="m5")
    edited = shop.EditHold(hold_id=made.hold_id, lines=lines({"TV": 1}), quote_token=added.quote_token).hold
    assert amount(edited.totals.total) == "720.00"


def an_order_does_not_keep_a_code_that_names_its_customer():
    apply(promotions=[{"name": "own", "percent": "10", "code_prefix": "OWN"}])
    [issued] = shop.IssueCodes(promotion="own", customer_ids=["gone"]).codes
    who = {"customer_id": "gone", "codes": [issued.code]}
    assert quote({"TV": 1}, totals=True, **who).prices[0].totals.discounts[0].code == issued.code
    made = order({"TV": 1}, "gone", codes=[issued.code])
    assert status(issued.code, {"TV": 1}, customer_id="gone") == "USED_UP"
    assert status(issued.code, {"TV": 1}, customer_id="gone", order_id=made.hold_id) == "APPLIED"
    assert total({"TV": 1}, customer_id="gone", order_id=made.hold_id) == "360.00"
    shop.EraseCustomer(customer_id="gone")
    [use] = shop.ListRedemptions(promotion="own").redemptions
    [discount] = shop.GetHold(hold_id=made.hold_id).hold.prices[0].totals.discounts
    assert (use.customer_erased, use.code, discount.code) == (True, "OWN", "OWN")


def grams_do_not_count_as_articles():
    for promotion, cart, expected in (
            ({"amount": "1", "currency": "EUR"}, {"CHEESE": 1000}, "20.00"),
            ({"amount": "0.005", "currency": "EUR"}, {"CHEESE": 1000}, "15.00"),
            ({"percent": "50", "min_quantity": 3}, {"CHEESE": 100, "TV": 1}, "402.00"),
            ({"percent": "50", "min_quantity": 3}, {"CHEESE": 100, "TV": 2}, "401.00"),
            ({"percent": "100", "buy": 2, "get": 1}, {"CHEESE": 500, "TV": 2}, "810.00")):
        apply(promotions=[{"name": "deal", **promotion}])
        assert total(cart) == expected, promotion


def a_smaller_discount_does_not_block_a_larger_one():
    threshold = {"name": "big", "order_amount": "80", "min_subtotal": "400", "currency": "EUR"}
    stacking = {**threshold, "stacking": "STACKING_STACK"}
    small = {"name": "small", "percent": "5"}
    exclusive = {**small, "stacking": "STACKING_EXCLUSIVE"}
    for promotions in [threshold, small], [stacking, exclusive]:
        apply(promotions=promotions)
        assert total({"TV": 1}) == "320.00"
    for rival in small, {**exclusive, "priority": 9}, {**small, "percent": "20"}:
        apply(promotions=[stacking, {**rival, "codes": ["FIVE"]}])
        assert (total({"TV": 1}, codes=["FIVE"]), status("FIVE", {"TV": 1})) == ("320.00", "NOT_APPLICABLE")


def a_code_that_does_not_apply_says_why():
    better = {"name": "better", "percent": "50"}
    for reason, totals, terms in (
            ("NEEDS_TOTALS", False, {"min_quantity": 1}),
            ("NEEDS_CUSTOMER", False, {"limit_per_customer": 1}),
            ("NOT_ELIGIBLE", True, {"schedule": {"start_time": in_days(1)}}),
            ("NO_ITEMS", False, {"floor": "cost"}),
            ("NO_ITEMS", True, {"items": "sku_id = MUG", "min_quantity": 1}),
            ("BELOW_MINIMUM", True, {"min_quantity": 3}),
            ("BELOW_MINIMUM", True, {"buy": 2, "get": 1}),
            ("BELOW_MINIMUM", True, {"min_subtotal": "401", "currency": "EUR", "stacking": "STACKING_STACK"}),
            ("NO_SAVING", True, {"min_subtotal": "401", "currency": "EUR"}),
            ("NO_SAVING", False, {}),
            ("UNSPECIFIED", False, {"percent": "60"})):
        apply(promotions=[better, {"name": "why", "percent": "10", "codes": ["WHY"], **terms}])
        [result] = quote({"TV": 2}, totals=totals, codes=["WHY"]).codes
        assert CodeReason.Name(result.reason) == f"CODE_REASON_{reason}", (terms, result)


def a_single_use_code_is_used_once():
    apply(promotions=[{"name": "vip", "percent": "10", "code_prefix": "VIP"},
                      {"name": "summer", "percent": "20", "codes": ["Summer"]}])
    cart, request = {"LAMP": 1}, {"batch_id": "batch", "promotion": "vip", "count": 3}
    codes = [each.code for each in shop.IssueCodes(**request).codes]
    assert len(set(codes)) == 3 and codes == [each.code for each in shop.IssueCodes(**request).codes]
    assert [offered(cart), offered(cart, codes=["summer"]), offered(cart, codes=[codes[0].lower()])] == [
        "30.00", "24.00", "27.00"]
    quotes = [quote(cart, codes=[codes[0]]) for _ in range(8)]
    with ThreadPoolExecutor(8) as pool:
        ended = list(pool.map(lambda quoted: refusal(hold, cart=cart, quoted=quoted), quotes))
    assert ended.count(None) == 1, ended
    assert (status(codes[0], cart), status(codes[1], cart)) == ("USED_UP", "APPLIED")
    assert status(codes[1][:-1] + ("0" if codes[1][-1] != "0" else "1"), cart) == "UNKNOWN"
    [own] = shop.IssueCodes(promotion="vip", customer_ids=["ada"], expire_time=in_days(1)).codes
    assert [status(own.code, cart, **who) for who in ({"customer_id": "ada"}, {"customer_id": "bo"}, {})] == [
        "APPLIED", "UNKNOWN", "UNKNOWN"]
    guesses = [status(f"GUESS{number}", cart, visitor_id="guesser") for number in range(36)]
    assert guesses.count("UNKNOWN") == 30 and status("SUMMER", cart, visitor_id="guesser") == "RATE_LIMITED"
    apply(promotions=[{"name": "vip", "percent": "10", "code_prefix": "VIP", "revoked_codes": [codes[1]]}])
    assert (status(codes[1], cart), status(codes[2], cart)) == ("UNKNOWN", "APPLIED")


def a_trigger_has_the_customers_price_and_a_code_of_their_own():
    apply(price_lists=[{"name": "us", "currency": "USD", "markets": ["us"]}],
          promotions=[{"name": "back", "percent": "10", "code_prefix": "BACK"}],
          triggers={"price_drop_percent": 10, "scan_duration": {"nanos": 10**8},
                    "codes": [{"kind": "TRIGGER_KIND_PRICE_DROP", "promotion": "back",
                               "valid_duration": {"seconds": DAY}}]})
    shop.UpsertCustomer(customer={"customer_id": "sam", "attributes": [{"name": "market", "text": "us"}],
                                  "consent": {"marketing_granted": True}})
    shop.RecordEvents(events=[{"event_id": "w", "customer_id": "sam", "kind": "EVENT_KIND_WISHLIST",
                               "sku_id": "DESK", "price": money("100", "USD")}])
    first, again = (next(each for message in shop.WatchTriggers() for each in message.triggers) for _ in range(2))
    assert (amount(first.price), first.price.currency, first.code) == ("90.00", "USD", again.code)
    assert [status(first.code, {"LAMP": 1}, customer_id=who) for who in ("sam", "ada")] == ["APPLIED", "UNKNOWN"]
    assert [each.code for each in next(shop.ExportCustomer(customer_id="sam")).triggers] == [first.code]


def markdowns_follow_expiry_age_and_competitors_within_their_floor():
    sell("MILK", "2", 0, lot_tracking="LOT_TRACKING_LOTS")
    for lot, days in ("old", 1), ("new", 9):
        shop.AdjustStock(adjustment={"sku_id": "MILK", "location_id": "a", "quantity": 3, "lot": lot,
                                     "expire_time": in_days(days)})
    sell("COAT", "100", release_time=in_days(-100))
    sell("DRILL", "100", cost=money("70"), list_prices=[{"competitor": "rival", "price": money("90")}])
    apply(promotions=[
        {"name": "stale", "steps": [{"items": "stock.days_to_expiry <= 2", "percent": "50"},
                                    {"items": "age_days >= 90", "percent": "30"}]},
        {"name": "match", "match_competitor": True, "percent": "1", "floor": "cost"}])
    assert [offered({"MILK": 3}), offered({"MILK": 4}), offered({"COAT": 1})] == ["1.00", "2.00", "70.00"]
    held = hold({"MILK": 3}, quote({"MILK": 3}))
    assert [offered({"MILK": 1}), offered({"MILK": 1}, replaces=[held.hold_id])] == ["2.00", "1.00"]
    shop.ReleaseHold(hold_id=held.hold_id)
    shop.UpsertLocation(location={"location_id": "b"})
    shop.AdjustStock(adjustment={"sku_id": "MILK", "location_id": "b", "quantity": 50, "lot": "new",
                                 "expire_time": in_days(9)})
    local = quote({"MILK": 1}, location_ids=["a"])
    assert refusal(shop.CreateHold, lines=[{"sku_id": "MILK", "quantity": 1, "location_id": "b"}],
                   quote_token=local.quote_token) == "INVALID_ARGUMENT"
    assert (amount(local.prices[0].offered_price), hold({"MILK": 1}, local).lines[0].location_id) == ("1.00", "a")
    assert offered({"DRILL": 1}) == "89.10"
    shop.UpsertSku(sku={"sku_id": "DRILL", "list_prices": [{"competitor": "rival", "price": money("1")}]},
                   update_mask=ENTRIES)
    assert offered({"DRILL": 1}) == "70.00"


def an_expiry_markdown_is_not_given_on_fresh_units():
    apply(promotions=[{"name": "stale", "steps": [{"items": "stock.days_to_expiry <= 2", "percent": "50"}]},
                      {"name": "tenth", "percent": "10", "items": "sku_id = KEFIR"}])

    def receive(sku, **days):
        sell(sku, "2", 0, lot_tracking="LOT_TRACKING_LOTS")
        for lot, left in days.items():
            shop.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": 4, "lot": lot,
                                         "expire_time": in_days(left)})

    for number in range(6):  # on the hold's shard and on others
        receive(f"CREAM{number}", old=1, new=9)
        cart = {"TV": 1, f"CREAM{number}": 2}
        quoted = quote(cart)
        with ThreadPoolExecutor(4) as pool:
            tries = [pool.submit(error_of, hold, cart=cart, quoted=quoted) for _ in range(4)]
        assert sorted("quote again" in each.result() for each in tries) == [False, False, True, True]
        receive(f"CURD{number}", old=1, new=9)
        added = {f"CURD{number}": 3}
        made = shop.CommitHold(hold_id=shop.CreateHold(lines=lines({"TV": 1})).hold.hold_id).hold
        edit = {"hold_id": made.hold_id, "lines": lines(added), "quote_token": quote(added).quote_token}
        assert [refusal(shop.EditHold, **edit) for _ in range(2)] == [None, "FAILED_PRECONDITION"]
    receive("KEFIR", new=9, newer=20)
    quoted = quote({"KEFIR": 4})
    assert [refusal(hold, cart={"KEFIR": 4}, quoted=quoted) for _ in range(2)] == [None, None]


def a_markdown_follows_the_days_of_cover():
    for sku, left in ("VASE", 300), ("BOWL", 3):
        sell(sku, "20", 0)
        for day, quantity in (15, 14 + left), *((day, -1) for day in range(14, 0, -1)):
            shop.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": quantity,
                                         "reason": "STOCK_REASON_SALE" if quantity < 0 else "STOCK_REASON_RECEIPT",
                                         "occurred_time": in_days(-day)})
    slow = {"name": "slow", "steps": [{"items": "stock.days_of_cover > 90", "percent": "25"}]}
    numbers = itertools.count()

    def sampled():
        """A new document is sampled without the pause."""
        apply(promotions=[{**slow, "description": str(next(numbers))}])
        return offered({"VASE": 1})

    until(lambda: sampled() == "15.00")
    assert [offered({"VASE": 1}) for _ in given()] == ["15.00"] * 3 and offered({"BOWL": 1}) == "20.00"
    assert shop.GetPriceHistory(sku_id="VASE").periods[-1].promotion == "slow"
    shop.SetStock(sku_id="VASE", location_id="a", on_hand=30)
    until(lambda: sampled() == "20.00")


def the_history_has_promotions_that_nobody_was_quoted():
    def history(**context):
        return [(amount(each.price), each.promotion)
                for each in shop.GetPriceHistory(sku_id="SOFA", context=context).periods]

    lists = [{"name": "us", "currency": "USD", "markets": ["us"]}]
    apply(price_lists=lists)
    sell("SOFA", "500", list_prices=[{"price_list": "us", "price": money("600", "USD")}])
    etag = shop.GetSku(sku_id="SOFA").sku.etag
    apply(price_lists=lists, promotions=[{"name": "spring", "percent": "10", "items": "sku_id = SOFA"},
                                         {"name": "coded", "percent": "90", "codes": ["SECRET"]}])
    until(lambda: history(market="us") == [("600.00", ""), ("540.00", "spring")])
    apply(price_lists=lists)
    until(lambda: history() == [("500.00", ""), ("450.00", "spring"), ("500.00", "")])
    assert shop.GetSku(sku_id="SOFA").sku.etag == etag
    sell("SOFA", "800")
    apply(promotions=[{"name": "half", "percent": "50", "items": "sku_id = SOFA"}])
    [price] = quote({"SOFA": 1}, lowest_prices=True).prices
    assert (amount(price.lowest_price), amount(price.prior_price)) == ("400.00", "450.00")


def the_first_of_the_best_percentages_wins_after_rounding():
    chance = random.Random(1)
    points = [chance.randrange(1000, 1300) for _ in range(200)]
    apply(promotions=[{"name": str(number), "percent": f"{each / 100:.2f}"} for number, each in enumerate(points)])

    def winner(steps):
        return str(min(range(len(points)), key=lambda number: (steps * (10000 - points[number]) + 4999) // 10000))

    for number in range(30):
        steps, scale, quantity = chance.randrange(100, 3000), chance.choice([100, 10000]), chance.randrange(40, 99)
        steps += steps % 10 == 0
        sell(f"TIE{number}", str(Decimal(steps) / scale), 0)
        [price] = quote({f"TIE{number}": quantity}, totals=True).prices
        cents = (steps * quantity * 100 + scale // 2 - 1) // scale
        assert (price.promotion, price.totals.discounts[0].promotion) == (winner(steps), winner(cents)), number


def a_thousand_promotions_are_allowed():
    promotions = [{"name": f"p{number}", "percent": f"{1 + number / 100:.2f}", "limit_total": 1}
                  for number in range(1000)]
    apply(promotions=promotions)
    hold({"TV": 1}, quote({"TV": 1}))
    assert quote({"TV": 1}).prices[0].promotion == "p998"
    assert refusal(apply, promotions=[*promotions, {"name": "more", "percent": "1"}]) == "INVALID_ARGUMENT"


shop.UpsertLocation(location={"location_id": "a"})
for case in (overstock_spares_untracked_skus_and_counts_the_carts_own_units,
             a_used_promotion_is_gone_at_once_and_a_failed_hold_leaves_it,
             quotes_recommendations_and_filters_use_the_requests_list,
             totals_are_rounded_per_line_and_leave_the_offered_price_alone,
             a_flash_sale_discounts_exactly_its_units,
             a_return_refunds_its_share_and_an_exchange_keeps_the_code,
             spend_is_the_total_less_the_refunds,
             a_kit_is_refunded_part_by_part,
             a_short_hold_does_not_keep_a_discount_for_the_whole_cart,
             a_partial_commit_does_not_keep_a_discount_that_it_has_not_earned,
             a_lighter_line_costs_its_price_times_its_weight,
             a_smaller_line_does_not_keep_the_price_of_a_tier,
             a_return_of_an_unpriced_unit_has_no_refund,
             an_order_from_before_a_limit_is_counted_once,
             merged_accounts_share_their_limit_whenever_they_were_quoted,
             an_order_of_a_merged_account_can_be_edited,
             an_order_does_not_keep_a_code_that_names_its_customer,
             grams_do_not_count_as_articles,
             a_smaller_discount_does_not_block_a_larger_one,
             a_code_that_does_not_apply_says_why,
             a_single_use_code_is_used_once,
             a_trigger_has_the_customers_price_and_a_code_of_their_own,
             markdowns_follow_expiry_age_and_competitors_within_their_floor,
             an_expiry_markdown_is_not_given_on_fresh_units,
             a_markdown_follows_the_days_of_cover,
             the_history_has_promotions_that_nobody_was_quoted,
             the_first_of_the_best_percentages_wins_after_rounding,
             a_thousand_promotions_are_allowed):
    run(case)
