# SPDX-License-Identifier: Apache-2.0
"""The cases of example_shop.sh."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import socket
import subprocess
import sys
import threading

import backend
from browser import Browser

SOUK, ADDRESS, HTTP_PORT, FOLDER = sys.argv[1:]


def souk(*words):
    done = subprocess.run([SOUK, "--address", ADDRESS, *words, "-o", "json"], check=True, stdout=subprocess.PIPE)
    return json.loads(done.stdout)


def sell(sku, name, *options, **units):
    souk("sku", "put", sku, "--name", name, "--price", "20 EUR", *options)
    for city, count in units.items():
        souk("stock", "set", sku, f"{city}-store", str(count))


def sold(sku):
    return sum(level["committed"] for level in souk("stock", "get", sku)["levels"])


def visit(page, query=""):
    page.evaluate("document.querySelector('main')?.remove()")
    page.send("Page.navigate", url=f"{shop.origin}/?{query}")
    page.wait_for("main > *", "")


def screenshot(page, name, width=1280, height=800):
    page.send("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=True)
    assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is too wide"
    if directory := os.environ.get("SOUK_SCREENSHOTS"):
        pathlib.Path(directory, f"{name}.png").write_bytes(base64.b64decode(page.send("Page.captureScreenshot")["data"]))


def put_in_cart(page, sku, units=1):
    visit(page, f"sku={sku}")
    for _ in range(units):
        page.click(".product button", "Add")
    visit(page, "cart")


def pages_have_distinct_products_with_reasons():
    visit(ann)
    assert len(set(ann.texts(".card h3"))) == 18 and all(ann.texts(".card > small"))
    first = ann.texts(".card h3")[0]
    ann.click(".card a", first)
    ann.wait_for(".product h1", first)
    assert len(set(ann.texts(".card h3")) - {first}) == 12
    screenshot(ann, "product")
    visitor = ann.evaluate("import('./api.js').then((api) => api.visitorId)")
    [click] = souk("customer", "export", visitor, "--visitor")["events"]
    assert click["answer_id"]
    ann.click(".product button", "Add")
    visit(ann)
    assert first not in ann.texts(".card h3")
    screenshot(ann, "home")
    visit(ann, "cart")
    ann.click(".line button", "Remove")
    ann.wait_for("h1", "empty")


def search_has_facets_an_order_and_pages():
    visit(ann, "q=cofee")
    ann.wait_for("#total", "“coffee” instead of “cofee”")
    screenshot(ann, "search-phone", 390)
    screenshot(ann, "search")
    count = sum(map(int, ann.texts("#brand small")[:2]))
    for brand in ann.texts("#brand a")[:2]:
        ann.click("#brand a", brand)
        ann.wait_for("#brand [aria-current]", brand)
    assert ann.texts("#total")[0].startswith(f"{count} products")
    ann.evaluate("{ const sort = document.querySelector('select'); sort.value = 'price';"
                 "document.querySelector('main').remove(); sort.dispatchEvent(new Event('change')); }")
    names, prices = [], []
    while True:
        ann.wait_for(".card", "")
        names += ann.texts(".card h3")
        prices += [float(text.lstrip("€")) for text in ann.texts(".price b")]
        if "Next" not in ann.texts(".chips a"):
            break
        ann.evaluate("document.querySelector('.grid').remove()")
        ann.click(".chips a", "Next")
    assert len(set(names)) == len(names) == count > 24 and prices == sorted(prices), (count, prices)


def the_last_unit_leaves_the_other_browser():
    sell("LAST", "Brass samovar", berlin=1)
    visit(bob)
    assert "Brass samovar" in bob.texts(".card h3")
    put_in_cart(bob, "LAST")
    put_in_cart(ann, "LAST")
    ann.click("#order", "Place order")
    ann.wait_for("main p", "for €20.00 is placed")
    bob.click("#order", "Place order")
    bob.wait_for(".line", "Sold out")
    assert "Nothing was ordered" in bob.texts("#error")[0] and sold("LAST") == 1
    screenshot(bob, "cart-phone", 390)
    bob.click(".line button", "Remove")
    for query in ("", "q=samovar", "sku=LAST"):
        visit(bob, query)
        assert "Brass samovar" not in bob.texts("h1, h3"), query


def a_lost_response_places_one_order():
    def lose_response(order):
        backend.Shop.checkout(shop, order)
        raise ConnectionError

    sell("JUG", "Stone jug", berlin=2, hamburg=2)
    put_in_cart(ann, "JUG", 3)
    screenshot(ann, "cart")
    shop.checkout = lose_response
    ann.click("#order", "Place order")
    ann.wait_for("main button", "Try again")
    del shop.checkout
    visit(ann, "cart")
    ann.wait_for("main p", "for €60.00 is placed")
    assert (sold("JUG"), ann.texts("#count")) == (3, ["0"])


def a_changed_order_is_refused():
    sell("CUP", "Tin cup", berlin=9)
    assert ann.evaluate("""import("./api.js").then(async ({post, visitorId}) => {
        const {order} = await post("quote", {visitorId, lines: [{skuId: "CUP", quantity: 1}]});
        return Promise.all([{quoteToken: ""}, {lines: [{skuId: "CUP", quantity: 2}]}, {lines: 1}].map((change) =>
            post("checkout", {...order, ...change}).catch((error) => error.reason)));
    })""") == ["INVALID"] * 3
    assert sold("CUP") == 0


def a_reduction_shows_the_prior_price():
    sell("BELL", "Ship's bell", berlin=1)
    souk("sku", "put", "BELL", "--price", "15 EUR")
    visit(ann, "sku=BELL")
    assert ann.texts(".product .price > *") == ["€15.00", "€20.00"]


def markup_and_quotes_stay_text():
    markup = '<img src=x onerror="window.injected=1"> zither\\'
    sell("ZITHER", markup, "--brand", markup, berlin=3)
    visit(ann, "q=<img>+zither")
    ann.click("#brand a", markup)
    ann.wait_for("#brand [aria-current]", markup)
    assert (ann.texts("h1, h3"), ann.texts("img")) == (["Results for “<img> zither”", markup], [])
    put_in_cart(ann, "ZITHER")
    assert (ann.texts(".line a"), ann.texts("img")) == ([markup], [])


def the_shopper_chooses_a_variant():
    export = pathlib.Path(FOLDER, "products_export.csv")
    export.write_text("Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Image Src,Variant Image\n"
                      f"hood,Alpine hoodie,Size,S,H-S,40,{shop.origin}/h.jpg,\nhood,,,M,H-M,42,,\nhood,,,L,H-L,44,,\n")
    souk("import", "catalog", export, "--set", "currency=EUR", "--map", "attributes.image=Variant Image|Image Src")
    for sku in "H-M", "H-L":
        souk("stock", "set", sku, "berlin-store", "1")
    assert souk("rec", "--query", "hoodie", "--sort", "price")["items"][0]["options"] == {"Size": "M"}
    visit(bob, "q=hoodie&sort=price")
    bob.wait_for(".card", "Size: M")
    screenshot(bob, "variant-card")
    bob.click(".card a", "Choose")
    bob.click(".variants a", "L")
    bob.wait_for(".variants [aria-current]", "L")
    assert bob.texts(".product .price b") == ["€44.00"]
    assert bob.evaluate("document.querySelector('.product img').src") == f"{shop.origin}/h.jpg"
    screenshot(bob, "variants-phone", 390)
    bob.click(".product button", "Add")
    visit(bob, "cart")
    bob.wait_for(".line", "Size: L")
    bob.click("#order", "Place order")
    bob.wait_for("main p", "for €44.00 is placed")
    visit(bob, "sku=H-L")
    assert bob.texts(".variants a") == ["S sold out", "M", "L sold out"]
    assert not bob.texts(".product button")


def typing_shows_results_and_each_option_has_a_chooser():
    visit(bob)
    bob.evaluate("document.querySelector('input').focus()")
    bob.send("Input.insertText", text="rain jac")
    bob.wait_for("#matches a", "Rain jacket")
    screenshot(bob, "typing")
    bob.click("#matches a", "Rain jacket")
    for option, value in ("size", "XL"), ("colour", "sage"), ("size", "S"):
        bob.wait_for(f"[aria-label={option}] a", value)
        if value not in bob.texts(".variants [aria-current]"):
            bob.click(f"[aria-label={option}] a", value)
            bob.wait_for(f"[aria-label={option}] [aria-current]", value)
    assert sorted(bob.texts(".variants [aria-current]")) == ["S", "sage"]
    assert bob.texts("[aria-label=size] a") == ["S", "M", "L", "XL"]
    screenshot(bob, "choosers")


def several_sizes_and_a_colour_narrow_a_category():
    visit(bob, "q=&category=Outdoor")
    for facet, value in ("category", "Hiking"), ("size", "S"), ("size", "XL"), ("colour", "sage"):
        bob.click(f"#{facet} a", value)
        bob.wait_for(f"#{facet} [aria-current]", value)
    # The sample's 2,000 SKUs end before the gaiters in sage XL.
    assert bob.texts("#size a") == ["S3", "M3", "L3", "XL2"] and len(bob.texts("#colour a")) == 4
    cards = bob.texts(".card")
    assert len(cards) == 3 and all("colour: sage" in card and ("size: S" in card or "size: XL" in card) for card in cards)
    screenshot(bob, "facets")
    screenshot(bob, "facets-phone", 390)


def a_line_that_is_no_longer_sold_is_marked():
    put_in_cart(bob, "H-M")
    for state in "retired", "draft", "deleted":
        sell(state, "Old vase", berlin=1)
        put_in_cart(bob, state)
        if state == "deleted":
            souk("stock", "set", state, "berlin-store", "0")
            souk("sku", "delete", state)
        else:
            souk("sku", "put", state, "--state", state)
        bob.click("#order", "Place order")
        bob.wait_for(".line", "Old vaseNo longer sold")
        assert "no longer sold" in bob.texts("#error")[0]
        assert bob.texts("#total, #order:disabled") == ["Total €42.00", "Place order"]
        screenshot(bob, "cart-withdrawn")
        bob.click(".line:has(.alert) button", "Remove")
        bob.wait_for("#order:enabled", "")
    souk("sku", "put", "H-M", "--state", "retired")
    visit(bob, "cart")
    assert not bob.texts("#order")
    bob.click(".line:has(.alert) button", "Remove")
    bob.wait_for("h1", "empty")


def localhost_is_redirected_to_the_origin_of_the_key():
    with contextlib.closing(http.client.HTTPConnection(*shop.server_address)) as connection:
        connection.request("GET", "/?q=mug", headers={"Host": f"localhost:{shop.server_port}"})
        response = connection.getresponse()
        assert (response.status, response.headers["Location"]) == (307, f"{shop.origin}/?q=mug")


for file in souk("demo", "store", f"{FOLDER}/store", "--events", "20000", "--variants")["files"]:
    souk("import", file["kind"], file["path"])
with (socket.socket() as down, contextlib.closing(Browser(f"{FOLDER}/ann")) as ann,
      contextlib.closing(Browser(f"{FOLDER}/bob")) as bob):
    down.bind(("127.0.0.1", 0))  # the first node refuses connections
    shop = backend.Shop(lambda: [f"http://127.0.0.1:{port}" for port in (down.getsockname()[1], HTTP_PORT)])
    shop.publishable_key = souk("key", "create", "--role", "publishable", "--origin", shop.origin,
                                "--attribute", "image,description", "--address-rate", "100")["secret"]
    shop.storefront_key = souk("key", "create", "--role", "storefront")["secret"]
    threading.Thread(target=shop.serve_forever, daemon=True).start()
    for browser in ann, bob:
        browser.send("Emulation.setLocaleOverride", locale="en_US")
    for case in (pages_have_distinct_products_with_reasons, search_has_facets_an_order_and_pages,
                 the_last_unit_leaves_the_other_browser, a_lost_response_places_one_order, a_changed_order_is_refused,
                 markup_and_quotes_stay_text, a_reduction_shows_the_prior_price, the_shopper_chooses_a_variant,
                 typing_shows_results_and_each_option_has_a_chooser, several_sizes_and_a_colour_narrow_a_category,
                 a_line_that_is_no_longer_sold_is_marked, localhost_is_redirected_to_the_origin_of_the_key):
        case()
        assert not ann.problems + bob.problems, ann.problems + bob.problems
        print("ok -", case.__name__)
