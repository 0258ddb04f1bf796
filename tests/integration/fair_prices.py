# SPDX-License-Identifier: Apache-2.0
"""The cases of fair_prices.sh."""
import random
import time
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

from nodes import given, once, run, until
from pricing import (
    amount,
    apply,
    error_of,
    hold,
    in_days,
    lines,
    money,
    offered,
    quote,
    sell,
    shop,
    status,
    total,
)
from souk.v1.price_pb2 import CodeReason, CodeStatus

CLUB = [{"name": "club", "when": "customer.attributes.club = true"}]
MEMBER = {"customer_id": "member"}
EUR = {"currency": "EUR"}


def listed(**prices):
    return [{"price_list": name, "price": money(price)} for name, price in prices.items()]


def shown(sku, **fields):
    [item] = shop.Recommend(placement="new", filter=f"sku_id = {sku}", budget={"soft": {"seconds": 1}}, **fields).items
    return item


def a_reduced_list_hides_no_lower_price():
    apply(segments=CLUB, price_lists=[{"name": "swiss", "markets": ["ch"], **EUR}, {"name": "sale", **EUR},
                                      {"name": "one", "segments": ["club"], **EUR},
                                      {"name": "two", "segments": ["club"], **EUR}])
    sell("LAMP", "30", list_prices=[*listed(sale="27", swiss="35"), {"price": money("20"), "min_quantity": 10}])
    sell("DESK", "100", list_prices=listed(one="95", two="70"))
    assert [total({"LAMP": 10}), total({"LAMP": 1}), total({"DESK": 1}, **MEMBER)] == ["200.00", "27.00", "70.00"]
    assert total({"LAMP": 10}, context={"market": "ch"}) == "350.00"


def a_member_never_pays_more_than_a_stranger():
    lists = {"segments": CLUB, "price_lists": [{"name": "club", "segments": ["club"], **EUR}]}
    sell("BAG", "52", list_prices=listed(club="49.40"))
    sell("CAP", "10", list_prices=listed(club="8"))
    apply(promotions=[{"name": "ten", "order_amount": "10", "min_subtotal": "50", **EUR}], **lists)
    assert [total({"BAG": 1}, **MEMBER), total({"BAG": 2}, **MEMBER)] == ["42.00", "88.80"]
    apply(promotions=[{"name": "dear", "percent": "50", "items": "price > 50", "limit_total": 9}], **lists)
    cart = {"BAG": 1, "CAP": 1}
    assert [amount(each.offered_price) for each in hold(cart, quote(cart, **MEMBER)).prices] == ["26.00", "8.00"]
    for seed in range(20):
        rng = random.Random(seed)
        apply(promotions=[{"name": f"p{number}", "percent": str(rng.randint(1, 40)), **EUR, **rng.choice([
            {"min_subtotal": str(rng.randint(45, 125))}, {"items": f"price > {rng.choice([9, 50])}"},
            {"segments": ["club"]}, {"buy": 1, "get": 1}])} for number in range(4)], **lists)
        cart = {"BAG": rng.randint(1, 2), "CAP": rng.randint(1, 2)}
        assert Decimal(total(cart, **MEMBER)) <= Decimal(total(cart)), seed


def many_small_discounts_do_not_lose_a_threshold():
    for number in range(20):
        sell(f"Z{number}", "10")
    for seed in range(12):
        rng = random.Random(seed)
        cart = {f"Z{number}": 1 for number in range(rng.randint(7, 20))}
        threshold = {"name": "threshold", "order_amount": "20", "min_subtotal": str(10 * len(cart)),
                     "stacking": "STACKING_STACK", **EUR}
        kinds = [{}, {"segments": ["club"]}, {"segments": ["club"], "min_quantity": 1}, {"min_quantity": 1}]
        apply(segments=CLUB, promotions=[threshold, *(
            {"name": sku, "percent": "5", "items": f"sku_id = {sku}", **(kinds[seed] if seed < 4 else rng.choice(kinds))}
            for sku in cart)])
        assert total(cart, **MEMBER) == total(cart) == f"{10 * len(cart) - 20}.00", seed


def a_spent_code_gives_way_to_the_next():
    apply(promotions=[{"name": "next", "amount": "20", "code_prefix": "NEXT", **EUR}])
    codes = [each.code for each in shop.IssueCodes(promotion="next", count=3).codes]
    for spent, totals in enumerate((True, False, True)):
        quoted = quote({"DESK": 1}, codes=codes, totals=totals)
        assert [each.status for each in quoted.codes[:spent + 1]] == (
            [CodeStatus.CODE_STATUS_USED_UP] * spent + [CodeStatus.CODE_STATUS_APPLIED])
        hold({"DESK": 1}, quoted)
    assert total({"DESK": 1}, codes=codes) == "100.00"


def a_contract_price_needs_no_consent():
    contract = [{"name": "two", "segments": ["club"], "contract": True, **EUR}]
    apply(segments=CLUB, price_lists=contract, promotions=[{"name": "own", "percent": "50", "segments": ["club"]}])
    shop.UpsertCustomer(customer={"customer_id": "firm", "attributes": [{"name": "club", "flag": True}],
                                  "consent": {"personalization_withdrawn": True}})
    [price] = quote({"DESK": 1}, customer_id="firm").prices
    assert (amount(price.offered_price), price.personalized) == ("70.00", False)
    assert (amount(shown("DESK", customer_id="firm").price), offered({"DESK": 1})) == ("70.00", "100.00")
    assert "only customer.id" in error_of(apply, price_lists=contract,
                                          segments=[{"name": "club", "when": "customer.purchase_days > 1"}])


def a_voucher_is_not_spent_unnoticed():
    for field, totals in ("order_amount", True), ("amount", True), ("amount", False), ("percent", True), ("percent", False):
        apply(promotions=[{"name": "sale", "percent": "19", "items": "sku_id = DESK"},
                          {"name": "gift", field: "20", "code_prefix": "GIFT", **EUR}])
        entered = {"codes": [shop.IssueCodes(promotion="gift", count=1).codes[0].code], "totals": totals}
        kept = quote({"DESK": 1}, **entered)
        assert kept.codes[0].status == CodeStatus.CODE_STATUS_NOT_APPLICABLE
        assert kept.codes[0].reason == CodeReason.CODE_REASON_SMALL_SAVING
        assert (amount(kept.codes[0].saving), kept.codes[0].displaced_promotions) == ("1.00", ["sale"])
        assert amount(hold({"DESK": 1}, kept).prices[0].offered_price) == "81.00"
        [whole] = quote({"CAP": 10} if field == "percent" else {"BAG": 1}, **entered).codes
        assert (whole.status, amount(whole.saving)) == (CodeStatus.CODE_STATUS_APPLIED, "20.00")
        hold({"DESK": 1}, quote({"DESK": 1}, spend_vouchers=True, **entered))
        assert quote({"DESK": 1}, **entered).codes[0].status == CodeStatus.CODE_STATUS_USED_UP
    apply(promotions=[{"name": "sale", "percent": "50"}, {"name": "gift", "order_amount": "20", "code_prefix": "GIFT", **EUR}])
    assert status(shop.IssueCodes(promotion="gift", count=1).codes[0].code, {"CAP": 1}) == "NOT_APPLICABLE"


def each_unit_has_the_markdown_of_its_lot():
    apply(promotions=[{"name": "stale", "steps": [{"items": "stock.days_to_expiry <= 2", "percent": "50"},
                                                  {"items": "stock.days_to_expiry <= 4", "percent": "25"}]}])
    for seed in range(8):  # on the hold's shard and on others
        rng, sku, units = random.Random(seed), f"MILK{seed}", []
        sell(sku, "2", 0, lot_tracking="LOT_TRACKING_LOTS")
        for days, price, count in (1, 1, 5), (3, 1.5, rng.randint(0, seed)), (9, 2, 1), (12, 2, 30):
            units += [price] * count
            if count:
                shop.AdjustStock(adjustment={"sku_id": sku, "location_id": "a", "quantity": count, "lot": f"L{days}",
                                             "expire_time": in_days(days)})
        for count in 5, 6, rng.randint(1, 20):
            assert total({sku: count}) == f"{sum(units[:count]):.2f}", seed
        cart = {"CAP": 1, sku: 15}
        stale = quote(cart, totals=True)
        shop.CreateHold(lines=lines({sku: 1}))
        assert "quote again" in error_of(hold, cart=cart, quoted=stale), seed
        made = shop.CommitHold(hold_id=hold(cart, quote(cart, totals=True)).hold_id).hold
        assert amount(made.totals.total) == f"{10 + sum(units[1:16]):.2f}", seed
        assert amount(shop.CancelHold(hold_id=made.hold_id, lines=lines({sku: 1})).refund) == "2.00"


def promotions_spare_sale_items_and_have_groups_and_ceilings():
    apply(price_lists=[{"name": "sale", **EUR}], promotions=[
        {"name": "desks", "percent": "5", "items": "sku_id = DESK", "limit_total": 1},
        {"name": "half", "percent": "50", "exclude_sale_items": True}])
    assert [total({sku: 1}) for sku in ("DESK", "LAMP", "CAP")] == ["95.00", "27.00", "5.00"]
    hold({"DESK": 1}, quote({"DESK": 1}))
    assert total({"DESK": 1}) == "50.00"
    apply(promotions=[{"name": f"t{tier}", "percent": str(tier), "min_subtotal": str(10 * tier), "group": "tiers",
                       "stacking": "STACKING_STACK", **EUR} for tier in range(1, 90)])
    assert total({"DESK": 8}) == "160.00"
    apply(promotions=[{"name": "fifth", "percent": "20", "max_discount": "25", **EUR}])
    assert [total({"DESK": 1}), total({"DESK": 2, "CAP": 1})] == ["80.00", "185.00"]


def a_kit_without_a_cost_has_that_of_its_parts():
    sell("PART", "9", cost=money("4"), list_prices=[{"price": money("9", "USD"), "cost": money("5", "USD")}])
    sell("KIT", "20", 0, kit={"parts": [{"sku_id": "PART", "quantity": 3}]}, list_prices=[{"price": money("22", "USD")}])
    apply(promotions=[{"name": "half", "percent": "50", "floor": "cost"}])
    assert [offered({"KIT": 1}), offered({"KIT": 1}, context={"currency": "USD"})] == ["12.00", "15.00"]
    assert amount(shown("KIT").offer.offered_price) == "12.00"
    until(lambda: amount(shop.GetPriceHistory(sku_id="KIT").lowest_price) == "12.00")


def an_imported_code_is_used_once():
    apply(promotions=[{"name": name, "percent": "50", "imported_codes": True} for name in ("old", "other")])
    codes = [{"code": "grün#1"}, {"code": "SPENT", "used": True}, {"code": "LATE", "expire_time": in_days(-1)},
             {"code": "HERS", **MEMBER}]
    assert [shop.ImportCodes(promotion="old", codes=codes).changed for _ in range(2)] == [4, 0]
    assert shop.ImportCodes(promotion="old", codes=[{"code": "SPENT"}]).changed == 0
    assert "another promotion" in error_of(shop.ImportCodes, promotion="other", codes=codes)
    cart = {"CAP": 1}
    assert total(cart) == "10.00"
    assert [status(each["code"].upper(), cart) for each in codes] == ["APPLIED", "USED_UP", "EXPIRED", "UNKNOWN"]
    assert "HERS" not in str(hold(cart, quote(cart, codes=["hers"], totals=True, **MEMBER)))
    assert status("HERS", cart, **MEMBER) == "USED_UP"
    quoted = quote(cart, codes=["grün#1"])
    assert ["'old'" in error_of(hold, cart=cart, quoted=quoted) for _ in range(2)] == [False, True]
    assert shop.ImportCodes(promotion="old", codes=codes, remove=True).changed == 4
    assert status("LATE", cart) == "UNKNOWN"


def buy(way, quoted, buyer):
    cart = {"CAP": 1}
    if way == "edit":
        made = shop.CommitHold(hold_id=shop.CreateHold(lines=lines(cart)).hold.hold_id, buyer=buyer).hold
        shop.EditHold(hold_id=made.hold_id, lines=lines(cart), quote_token=quoted.quote_token)
        return
    fields = {"buyer": buyer} if way == "create" else {}
    if way == "replace":
        fields = {"replaces": [shop.CreateHold(lines=lines(cart), buyer=buyer, owner="o").hold.hold_id], "owner": "o"}
    shop.CommitHold(hold_id=hold(cart, quoted, **fields).hold_id, buyer=buyer if way == "commit" else None)


def a_limit_binds_the_buyer_and_nobody_else():
    apply(promotions=[{"name": "once", "percent": "50", "limit_per_customer": 1}])
    for seed in range(12):
        rng, name = random.Random(seed), f"buyer{seed}"
        for account in name, f"{name}-work":
            shop.UpsertCustomer(customer={"customer_id": account})
        shop.MergeCustomers(customer_id=name, merged_customer_id=f"{name}-work")
        shop.LinkIdentity(customer_id=name, visitor_id=name)
        ids = [{"customer_id": name}, {"customer_id": f"{name}-work"}, {"visitor_id": name}]
        discounts = 0
        for asker in rng.sample([name, f"{name}-work", f"alias{seed}", f"other{seed}"], 4):
            quoted = quote({"CAP": 1}, customer_id=asker)
            error = error_of(buy, way=rng.choice(["create", "commit", "replace", "edit"]), quoted=quoted,
                             buyer=rng.choice(ids))
            assert not error if asker.startswith(name) else "quote for this buyer" in error, (seed, asker, error)
            discounts += not error and quoted.prices[0].promotion == "once"
        assert discounts == 1, seed
    for way in "create", "commit", "replace", "edit":
        assert "quote for this buyer" in error_of(buy, way=way, quoted=quote({"CAP": 1}, customer_id=way),
                                                  buyer={"visitor_id": "guest"})


def a_linked_guests_discount_is_the_customers():
    apply(promotions=[{"name": "all", "percent": "10"}])
    for guest in "phone", "phone", "stranger":
        buy("commit", quote({"CAP": 1}, visitor_id=guest), {"visitor_id": guest})
    shop.LinkIdentity(customer_id="eve", visitor_id="phone")
    assert [each.customer_id for each in shop.ListRedemptions(customer_id="eve").redemptions] == ["eve"] * 2
    buy("commit", quote({"CAP": 1}, customer_id="eve"), {"customer_id": "eve"})
    first = shop.ListRedemptions(customer_id="eve", page_size=2)
    assert len(shop.ListRedemptions(customer_id="eve", page_token=first.next_page_token).redemptions) == 1
    assert sum(len(each.redemptions) for each in shop.ExportCustomer(customer_id="eve")) == 3
    entries = shop.ListTimeline(customer_id="eve").entries
    assert [each.visitor_id for each in entries if each.HasField("discount")] == ["", "phone", "phone"]
    shop.UnlinkIdentity(customer_id="eve", visitor_id="phone")
    assert len(shop.ListRedemptions(customer_id="eve").redemptions) == 1


def the_exhausted_promotion_is_named():
    apply(promotions=[{"name": name, "percent": "10", "limit_total": limit, "stacking": "STACKING_STACK"}
                      for name, limit in (("plenty", 99), ("scarce", 1))])
    request = {"lines": lines({"CAP": 1}), "quote_token": quote({"CAP": 1}, totals=True).quote_token}
    shop.CreateHold(**request)
    assert "'scarce'" in error_of(shop.CreateHold, **request)
    assert "'scarce'" in shop.BatchCreateHolds(requests=[{**request, **once()}]).results[0].status.message


def a_burst_of_guesses_gets_no_valid_code_refused():
    apply(promotions=[{"name": "summer", "percent": "10", "codes": ["SUMMER"]}])
    node = given()[0]

    def enter(visitor, codes):
        return [each.status for each in node.QuotePrices(lines=lines({"CAP": 1}), visitor_id=visitor, codes=codes).codes]

    with ThreadPoolExecutor(30) as pool:
        guesses = list(pool.map(lambda bot: enter(f"bot{bot}", [f"NO-{bot}-{k}" for k in range(8)]), range(54)))
    assert any(CodeStatus.CODE_STATUS_RATE_LIMITED in each for each in guesses)
    assert [enter(f"shopper{number}", ["SUMMER"]) for number in range(20)] == [[CodeStatus.CODE_STATUS_APPLIED]] * 20


SALES = [{}, {"limit_units": 50}, {"limit_units_per_order": 1}, {"priority": 3}, {"stacking": "STACKING_STACK"},
         {"stacking": "STACKING_EXCLUSIVE"}, {"min_quantity": 1}, {"min_subtotal": "60"}, {"limit_units_per_customer": 2}]
AUDIENCES = [("", {}), ("context.market = de", {"market": "de"}), ("context.market != fr", {"market": "at"}),
             ("context.device = mobile AND (context.channel = app OR context.channel = web)",
              {"device": "mobile", "channel": "web"}), ("context.market:de", {"market": "de-AT"})]


def prior(sku, context):
    return amount(quote({sku: 1}, lowest_prices=True, context=context).prices[0].prior_price)


def await_lowest(sku, context, price):
    until(lambda: amount(shop.GetPriceHistory(sku_id=sku, context=context).lowest_price) == price)


def the_prior_price_is_what_the_public_could_pay():
    rng = random.Random(1)
    mugs = {f"MUG{number}": (rng.randint(30, 79), SALES[number % 9], *AUDIENCES[number % 5]) for number in range(45)}
    apply()
    for sku in mugs:
        sell(sku, "100")
    sell("VASE", "100", list_prices=listed(outlet="50"))
    apply(price_lists=[{"name": "outlet", **EUR}], promotions=[
        {"name": sku, "percent": str(100 - price), "items": f"sku_id = {sku}", "when": when, **sale, **EUR}
        for sku, (price, sale, when, _) in mugs.items()])
    for sku, (price, _, _, context) in mugs.items():
        assert total({sku: 1}, context=context, **MEMBER) == f"{price}.00", sku
        await_lowest(sku, context, f"{price}.00")
        item = shown(sku, context=context, **MEMBER)
        assert (amount(item.offer.offered_price), amount(item.prior_price)) == (f"{price}.00", "100.00"), sku
    apply(promotions=[{"name": "fifth", "percent": "20"}])
    for sku, (price, _, _, context) in mugs.items():
        assert prior(sku, context) == amount(shown(sku, context=context).prior_price) == f"{price}.00", sku
    assert prior("VASE", {}) == "50.00"
    assert prior("MUG1", {"market": "fr"}) == "100.00"


def a_sale_that_sells_out_or_ends_at_once_is_a_prior_price():
    for sku in "TV", "RADIO":
        sell(sku, "100")
    start = time.time_ns() + 2 * 10**9

    def after(ms):
        return dict(zip(("seconds", "nanos"), divmod(start + ms * 10**6, 10**9), strict=True))

    apply(promotions=[
        {"name": "flash", "percent": "50", "items": "sku_id = TV", "limit_units": 2, "schedule": {"start_time": after(0)}},
        {"name": "blink", "percent": "40", "items": "sku_id = RADIO",
         "schedule": {"start_time": after(300), "end_time": after(301)}}])
    until(lambda: total({"TV": 2}) == "100.00")
    hold({"TV": 2}, quote({"TV": 2}, totals=True))
    await_lowest("TV", {}, "50.00")
    await_lowest("RADIO", {}, "60.00")
    past = (time.time_ns() - start) // 10**6
    apply(promotions=[{"name": "deeper", "percent": "60", "items": "sku_id = TV"},
                      {"name": "never", "percent": "90", "items": "sku_id = RADIO", "schedule": {
                          "start_time": after(past - 2), "end_time": after(past - 1)}}])
    await_lowest("TV", {}, "40.00")
    await_lowest("RADIO", {}, "60.00")


def a_limited_offer_does_not_cost_a_better_one_that_spares_sale_items():
    sell("SOFA", "100")
    for stacking in {}, {"stacking": "STACKING_STACK"}:
        spares = {"name": "fifth", "percent": "20", "exclude_sale_items": True, **stacking}
        for limited, least in (({"percent": "10", "max_discount": "5", **EUR}, "320.00"),
                               ({"percent": "50", "limit_units_per_order": 1}, "290.00")):
            for own_stacking in {}, {"stacking": "STACKING_STACK"}:
                apply(promotions=[spares, {"name": "limited", **limited, **own_stacking}])
                assert Decimal(least) <= Decimal(total({"SOFA": 4})) <= 320, (stacking, limited, own_stacking)


def a_page_has_the_prior_price_of_a_lowered_list_price():
    for price in "100", "80":
        sell("STOOL", price)
    assert amount(shown("STOOL").prior_price) == "100.00"


shop.UpsertLocation(location={"location_id": "a"})
shop.UpsertCustomer(customer={**MEMBER, "attributes": [{"name": "club", "flag": True}]})
for case in (a_page_has_the_prior_price_of_a_lowered_list_price,
             a_reduced_list_hides_no_lower_price,
             a_member_never_pays_more_than_a_stranger,
             many_small_discounts_do_not_lose_a_threshold,
             a_spent_code_gives_way_to_the_next,
             a_contract_price_needs_no_consent,
             a_voucher_is_not_spent_unnoticed,
             each_unit_has_the_markdown_of_its_lot,
             promotions_spare_sale_items_and_have_groups_and_ceilings,
             a_kit_without_a_cost_has_that_of_its_parts,
             an_imported_code_is_used_once,
             a_limit_binds_the_buyer_and_nobody_else,
             a_linked_guests_discount_is_the_customers,
             the_exhausted_promotion_is_named,
             a_burst_of_guesses_gets_no_valid_code_refused,
             a_limited_offer_does_not_cost_a_better_one_that_spares_sale_items,
             a_sale_that_sells_out_or_ends_at_once_is_a_prior_price,
             the_prior_price_is_what_the_public_could_pay):
    run(case)
