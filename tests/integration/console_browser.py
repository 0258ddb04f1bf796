# SPDX-License-Identifier: Apache-2.0
"""The cases of console_browser.sh."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

from browser import Browser

SOUK, ADDRESS, ADMIN_PORT, FOLDER, SECOND_PID, THIRD_PID = sys.argv[1:]
HOME = f"http://127.0.0.1:{ADMIN_PORT}/"
SCRIPT = "<script>"
IMAGE = '<img src=x onerror="window.injected=1">'
ODD = "A&B #1+é"
ANNA = "anna<i>"
PROMOTIONS = 1000
PAGES = ["cluster", "stock", "stock/sku?id=CANDLE", "stock/orders", "stock/reorder", "merchandising",
         *(f"merchandising/{tab}" for tab in ("rules", "promotions", "price_lists", "segments", "experiments", "more")),
         f"customer?customer={ANNA}"]


def souk(*words, text=None):
    return json.loads(subprocess.run([SOUK, "--address", ADDRESS, *words, "-o", "json"], check=True, input=text,
                                     text=True, stdout=subprocess.PIPE).stdout)


def call(method, **request):
    return souk("call", method, json.dumps(request))


def ago(days):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - days * 86400))


def fill_shop():
    for location in ("berlin", "<b>"):
        souk("location", "put", location)
    for sku, name in ((SCRIPT, IMAGE), (ODD, "Odd mug"), ("TEA", "Tea")):
        call("UpsertSku", sku={"sku_id": sku, "name": name, "brand": IMAGE if sku == "TEA" else "acme",
                               "price": {"currency": "EUR", "units": 10}, "cost": {"currency": "EUR", "units": 3}})
        souk("stock", "adjust", sku, "berlin", "+30", "--reason", "receipt")
    souk("stock", "adjust", SCRIPT, "<b>", "+7", "--reason", "receipt", "--reference", IMAGE)
    souk("hold", "create", f"{SCRIPT}:2@berlin")
    call("UpsertSku", sku={"sku_id": "CANDLE", "name": "Beeswax candles", "aliases": ["W-77"]})
    souk("stock", "stream", "-", "--source", "history", "--rejects", os.devnull, text=(
        f"sku_id,location_id,delta,reason,time\nCANDLE,berlin,88,receipt,{ago(21)}\n"
        + "".join(f"CANDLE,berlin,-4,sale,{ago(days)}\n" for days in range(20, 0, -1))))
    souk("sku", "put", "ODD-1", "--name", "Anchor")
    for number in range(30):
        souk("sku", "put", f"BOLT-{number}", "--name", "Bolt")


def steer_and_sell():
    call("ApplyMerchandising", spec={
        "placements": [{"name": "home", "extends": "trending"}],
        "rules": [{"name": "tea-first", "placements": ["home"], "items": "sku_id = TEA", "pin": 1}],
        "segments": [{"name": "club", "when": "customer.attributes.club = gold"}],
        "promotions": [
            {"name": "tea-time", "description": IMAGE, "percent": "20", "items": "sku_id = TEA", "limit_total": 5},
            {"name": "mugs", "percent": "10", "items": 'name : "mug"'},
            {"name": "cart", "order_amount": "5", "min_subtotal": "20", "currency": "USD", "codes": ["FIVE"],
             "stacking": "STACKING_STACK"},
            *({"name": f"other-{number}", "percent": "5", "items": "sku_id = NONE", "segments": ["club"]}
              for number in range(3, PROMOTIONS))],
        "price_lists": [{"name": "us", "currency": "USD", "markets": ["us"]}],
        "content_slots": [{"name": "banner", "content": [{"name": "default", "title": IMAGE}]}],
        "experiments": [{"name": "home", "start_time": "2020-01-01T00:00:00Z",
                         "variants": [{"name": "a"}, {"name": "b"}]}]})
    call("UpsertCustomer", customer={"customer_id": ANNA, "attributes": [
        {"name": "club", "text": "gold"}, {"name": "note", "text": IMAGE}]})
    for reference in (IMAGE, "shipped"):
        lines = ("TEA:2@berlin", f"{ODD}:1@berlin")
        quote = souk("price", "quote", "TEA:2", f"{ODD}:1", "--customer", ANNA, "--for-hold")["quote_token"]
        hold = souk("hold", "create", *lines, "--quote", quote, "--customer", ANNA, "--reference", reference)
        souk("hold", "commit", hold["hold_id"])
    souk("hold", "fulfil", hold["hold_id"])


def run_experiment():
    """Every visitor sees TEA, and those of the variant "b" all buy it."""
    events = []
    for each in souk("experiment", "variant", "--visitor", *map(str, range(160)))["assignments"]:
        actor = {"visitor_id": each["visitor_id"]}
        events.append({"event_id": "1", "kind": "EVENT_KIND_IMPRESSION", "sku_id": "TEA",
                       "answer_id": "01a2ae7e-80e2-7475-8000-4e8db1bb4872", **actor})
        if each["variant"] == "b" or int(each["visitor_id"]) % 4 == 0:
            events.append({"event_id": "2", "kind": "EVENT_KIND_PURCHASE", "sku_id": "TEA",
                           "price": {"currency": "EUR", "units": 5}, **actor})
    call("RecordEvents", events=events)


def visit(page, path, home=HOME):
    """Loads the page afresh, and waits for all of its cards."""
    page.send("Page.navigate", url="about:blank")
    page.send("Page.navigate", url=f"{home}#{path}")
    page.wait_for("body:has(#sections a):not(:has([aria-busy]))", "")


def row(page, card, text):
    page.wait_for(f"#{card} tr", text)
    return page.evaluate(f"""[...[...document.querySelectorAll('#{card} tr')]
        .find((row) => row.textContent.includes({json.dumps(text)})).cells].map((cell) => cell.textContent)""")


def shows_empty_states(page):
    for path, text in (("stock", "catalogue is empty"), ("stock/orders", "No such orders"),
                       ("stock/reorder", "Nothing to reorder"), ("merchandising", "No item qualifies"),
                       ("merchandising/promotions", "No promotions"), ("merchandising/experiments", "No events"),
                       ("merchandising/more", "no other sections"), ("customer?customer=x", "Nothing on the timeline"),
                       ("nowhere", "no such page")):
        visit(page, f"/{path}")
        page.wait_for(".empty", text)
        assert not any(page.texts(".error")), (path, page.texts(".error"))


def shows_the_cluster_with_its_past(page):
    visit(page, "/cluster?minutes=5")
    assert "UpsertSku" in page.texts("#methods td")  # called before the page opened
    page.wait_for("#traffic svg:has(.stroke)", "")
    page.wait_for("#health", "Healthy")
    assert page.texts(".map .zone") == ["zone a", "zone b", "zone c"]
    assert page.texts(".map b") == page.texts("#nodes b") == ["n1", "n2", "n3"]
    assert len(page.texts(".map .leader")) == 6
    assert page.texts("#totals dd")[0] == "35"
    assert "Manifest 1 was applied" in page.texts("#changes td")
    assert all("iB of " in cell for cell in row(page, "nodes", "n3")[5:7])
    assert page.texts("#totals dd")[-1] == "None"
    souk("backup", "run", f"{FOLDER}/backups")
    page.wait_for("#totals div:has(time)", "Last verified backup")
    page.click("#nodes a", "n2")
    page.wait_for("#traffic", "Only n2")


def finds_skus_by_name_and_alias(page):
    visit(page, "/stock")
    for query in ("candle", "W-77"):
        page.submit("catalogue", q=query)
        page.wait_for("#catalogue td.number", "8")
        assert page.texts("#catalogue td a") == ["Beeswax candles"]
    page.submit("catalogue", q="odd")
    page.wait_for("#catalogue td", "Anchor")
    assert page.texts("#catalogue td a") == ["Odd mug", "Anchor"]  # by name, then by id
    page.submit("catalogue", q="bolt")
    page.wait_for("#catalogue td", "Bolt")
    page.wait_for("#catalogue .content:not(:has(button))", "Bolt",
                  lambda: page.evaluate("document.querySelector('#catalogue .content button')?.click()"))
    assert sorted(page.texts("#catalogue td small")) == sorted(f"BOLT-{number}" for number in range(30))


def follows_links_and_goes_back(page):
    visit(page, "/stock?q=odd")
    page.click("#catalogue a", "Odd mug")
    page.wait_for("#sku dd", ODD)
    page.send("Page.reload")
    page.wait_for("#sku h2", "Odd mug")
    page.evaluate("history.back()")
    page.wait_for("#catalogue a", "Odd mug")
    assert page.evaluate("document.forms[0].elements.q.value") == "odd"
    visit(page, "sku=TEA&placement=similar")  # an address of release 0.2
    page.wait_for("#sku h2", "Tea")


def shows_levels_and_movements(page):
    visit(page, f"/stock/sku?id={SCRIPT}")
    assert row(page, "levels", "berlin") == ["berlin", "30", "2", "0", "0", "28"]
    assert row(page, "ledger", "<b>")[1:] == ["<b>", f"receipt{IMAGE}", "+7 on hand"]
    page.wait_for("#ledger svg:has(.stroke)", "")
    assert page.texts("#ledger .key") == ["available 35"]


def lists_orders_that_are_ready(page):
    visit(page, "/stock/orders")
    page.wait_for("#orders td", "2 × Tea · berlin · €8.00")
    assert page.texts("#orders b") == [IMAGE]
    page.submit("filter", show="fulfilled")
    page.wait_for("#orders b", "shipped")


def lists_what_to_reorder(page):
    forecast = souk("stock", "forecast", "CANDLE")["forecasts"][0]
    visit(page, "/stock/reorder")
    cells = row(page, "reorder", "CANDLE")[2:]
    assert cells == ["2 days", f"{round(forecast['daily_demand'], 1):g}", "8", "0", str(forecast["target_stock"]),
                     str(forecast["reorder_quantity"])], cells
    page.wait_for("#reorder svg:has(.dashed)", "")
    page.click("#reorder a", "Beeswax")
    page.wait_for("#forecast text", f"target {forecast['target_stock']}")


def previews_the_shops_placements(page):
    visit(page, "/merchandising")
    cells = row(page, "recommend", "TEA")
    assert cells[0] == "1" and "pinned by tea-first" in cells[2] and cells[3] == "€10.00 €8.00tea-time", cells
    page.submit("placements", placement="similar", seed=SCRIPT)
    page.wait_for("#recommend td", f"Shares attributes with {IMAGE}")
    page.submit("placements", placement="buy-again", seed="", customer=ANNA)
    page.wait_for("#recommend td", "Bought before")
    address = page.evaluate("location.href")
    assert "buy-again" in address and "anna" not in address, address


def counts_uses_for_one_page_of_promotions(page):
    visit(page, "/merchandising/promotions")
    page.wait_for("#promotions tbody:not(:has(.number > span > .muted:only-child))", "")
    assert row(page, "promotions", "tea-time")[-1] == "2 of 5"
    assert row(page, "promotions", "mugs")[-1] == "2"
    assert page.evaluate("performance.getEntriesByType('resource')"
                         ".filter((each) => each.name.includes('ListRedemptions')).length") == 25
    page.click(".pages a", "Next")
    page.wait_for(".pages", f"26 to 50 of {PROMOTIONS:,}")
    page.submit("promotions", q="TEA-")
    page.click("#promotions tbody:not(:has(tr + tr)) a", "2")
    page.wait_for("#uses td", "€8.00 instead of €10.00")


def shows_price_lists_cart_promotions_and_totals(page):
    souk("price", "set", "TEA", "12.00 USD", "--list", "us")
    quote = souk("price", "quote", "TEA:3", "--market", "us", "--totals", "--code", "FIVE", "--for-hold")
    hold = souk("hold", "create", "TEA:3", "--quote", quote["quote_token"], "--reference", "abroad")["hold_id"]
    souk("hold", "commit", hold)
    visit(page, "/stock/orders?reference=abroad")
    page.wait_for("#orders td",
                  "3 × Tea · berlin · 3 for $23.80 · tea-time −$7.20 · cart (FIVE) −$5.00Total $23.80 · $12.20 off")
    visit(page, "/merchandising/promotions?uses=cart")
    page.wait_for("#uses td", "3 × Tea · $5.00 off")
    page.wait_for("#uses small", "code FIVE")
    visit(page, "/merchandising/promotions")
    assert row(page, "promotions", "FIVE")[1:4] == ["5 USD off the orderfrom 20 USDstacks", "all", "alwayscode FIVE"]
    page.click(".tabs a", "Price lists")
    assert row(page, "price_lists", "USD") == ["us", "USD", "us", "all", "always"]
    visit(page, "/stock/sku?id=TEA")
    assert row(page, "prices", "$") == ["us", "1", "always", "$12.00", ""]
    visit(page, "/merchandising?market=us")
    assert row(page, "recommend", "TEA")[3] == "$12.00 $9.60tea-time"


def shows_rules_segments_and_other_sections(page):
    visit(page, "/merchandising/rules")
    assert row(page, "rules", "tea-first") == ["tea-first", "pin at 1", "sku_id = TEA", "in home"]
    page.click(".tabs a", "More")
    page.wait_for("#more dd", f"title: {IMAGE}")
    page.click(".tabs a", "Segments")
    assert row(page, "segments", "club")[2].endswith(f"and {PROMOTIONS - 8} more")
    page.click("#segments a", "Members")
    page.click("#members a", ANNA)
    page.wait_for("#profile dd", IMAGE)


def shows_experiment_results(page):
    visit(page, "/merchandising/experiments")
    page.wait_for("#results h3", "Margin per customer")
    conversion = "#results .metric:nth-child(2)"
    assert page.texts(f"{conversion} h3") == ["Conversion"]
    assert page.texts(f"{conversion} b")[1] == "100.00%"
    assert "significant" in page.texts(f"{conversion} .pill.good")[0]
    assert page.texts("#results .interval .range")
    page.submit("experiments", exposure="brand")
    page.wait_for("#results td", IMAGE)
    page.submit("experiments", experiment="(none)", retention="week")
    page.wait_for("#results th", "First order")


def shows_a_timeline_without_the_id_in_the_address(page):
    visit(page, f"/customer?customer={ANNA}")
    assert page.evaluate("location.hash") == "#/customer"
    assert {f"Order {IMAGE}", "Order shipped", "Discount tea-time"} <= set(page.texts("#timeline b"))
    page.submit("person", customer="", visitor="7")
    page.wait_for("#timeline b", "Saw recommendations")
    page.evaluate("history.back()")
    page.wait_for("#timeline b", "Order shipped")


def works_from_the_keyboard(page):
    visit(page, "/stock")
    for _ in range(4):  # past the three tabs
        page.press("Tab", 9)
    page.send("Input.insertText", text="beeswax")
    page.press("Enter", 13, "\r")
    page.wait_for("#catalogue tbody:not(:has(tr + tr))", "Beeswax")
    assert page.evaluate("document.activeElement.name") == "q"
    page.press("Tab", 9)
    page.press("Tab", 9)
    page.press("Enter", 13, "\r")
    page.wait_for("#ledger svg:has(.stroke)", "")
    page.evaluate("document.querySelector('#ledger svg').focus()")
    for _ in range(3):
        page.press("ArrowLeft", 37)
    assert page.texts("#ledger .key") == ["available 12"]


def shows_errors(page):
    visit(page, "/stock/sku?id=<i>none")
    page.wait_for("#sku .error", "<i>none")
    visit(page, "/merchandising?filter=price <")
    page.wait_for("#recommend .error", "filter")


def every_page_fits_a_phone_keeps_text_and_stores_nothing(page):
    before = call("GetCluster")["totals"]
    page.send("Emulation.setDeviceMetricsOverride", width=375, height=700, deviceScaleFactor=1, mobile=False)
    for path in [*PAGES, f"merchandising?customer={ANNA}", f"stock/sku?id={SCRIPT}"]:
        visit(page, f"/{path}")
        assert not any(page.texts(".error")), (path, page.texts(".error"))
        assert page.evaluate("document.documentElement.scrollWidth") <= 375, path
        assert page.texts("main script, main img, main i") == [] and page.evaluate("window.injected") is None
    page.send("Emulation.clearDeviceMetricsOverride")
    assert call("GetCluster")["totals"] == before
    assert not page.problems, page.problems


@contextlib.contextmanager
def console_of(*options):
    key = pathlib.Path(FOLDER, "key")
    key.write_text(souk("key", "create", "--role", *options)["secret"])
    with subprocess.Popen([SOUK, "--address", ADDRESS, "console", "--api-key-file", key, "-o", "jsonl"],
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as console:
        try:
            yield json.loads(console.stdout.readline())["url"]
        finally:
            console.terminate()


def each_role_gets_pages_that_work_for_it(page):
    for options, sections, denied in (
            (["analyst"], ["Cluster", "Stock", "Merchandising"], 1),
            (["support"], ["Stock", "Customer"], 9),
            (["storefront"], ["Stock", "Merchandising", "Customer"], 8),
            (["warehouse", "--location", "berlin"], ["Stock"], 10)):
        with console_of(*options) as home:
            refusals = 0
            for path in PAGES:
                visit(page, f"/{path}", home)
                assert page.texts("#sections a") == sections
                assert not any(page.texts(".error")), (options, path, page.texts(".error"))
                refusals += any(f"The role {options[0]} may not" in text for text in page.texts(".empty"))
            assert refusals == denied, (options, refusals)


def the_policy_is_enforced(page):
    visit(page, "/cluster")
    assert page.evaluate("try { document.body.innerHTML = '<b>'; 'allowed' } "
                         "catch (error) { error.name }") == "TypeError"


def shows_a_lost_node(page):
    os.kill(int(THIRD_PID), signal.SIGKILL)
    page.wait_for("#health", "Unhealthy")
    page.wait_for("#problems li", "n3 NO_RESPONSE")
    page.wait_for("#traffic", "Sum of 2 nodes. No figures from n3.")
    page.wait_for("#nodes td", "No response")
    page.wait_for(".map .bad", "down · lag",
                  lambda: souk("stock", "adjust", "TEA", "berlin", "+1", "--reason", "receipt"))


def shows_a_lost_majority(page):
    os.kill(int(SECOND_PID), signal.SIGKILL)
    visit(page, "/cluster")
    page.wait_for("#problems li", "No leader answered for 6 of 6 shards")
    page.wait_for("#traffic", "No figures from n2, n3.")
    assert "no leader" in page.texts(".map .bad")


def main():
    page = Browser(f"{FOLDER}/node0")

    def run(*cases):
        for case in cases:
            case(page)
            print("ok -", case.__name__.replace("_", " "))

    try:
        run(shows_empty_states)
        page.send("Page.navigate", url="about:blank")
        fill_shop()
        steer_and_sell()
        run_experiment()
        run(shows_the_cluster_with_its_past, finds_skus_by_name_and_alias, follows_links_and_goes_back,
            shows_levels_and_movements, lists_orders_that_are_ready, lists_what_to_reorder,
            previews_the_shops_placements, counts_uses_for_one_page_of_promotions,
            shows_rules_segments_and_other_sections, shows_experiment_results,
            shows_a_timeline_without_the_id_in_the_address, works_from_the_keyboard, shows_errors,
            shows_price_lists_cart_promotions_and_totals,
            every_page_fits_a_phone_keeps_text_and_stores_nothing, each_role_gets_pages_that_work_for_it,
            the_policy_is_enforced, shows_a_lost_node, shows_a_lost_majority)
    finally:
        page.close()


main()
