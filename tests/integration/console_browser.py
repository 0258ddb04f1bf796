# SPDX-License-Identifier: Apache-2.0
"""The cases of console_browser.sh."""
import json
import os
import signal
import subprocess
import sys

from browser import Browser

SOUK, ADDRESS, ADMIN_PORT, FOLDER, SECOND_PID, THIRD_PID = sys.argv[1:]
SCRIPT = "<script>"
IMAGE = '<img src=x onerror="window.injected=1">'
ODD = "A&B #1+é"


def call(method, **request):
    subprocess.run([SOUK, "--address", ADDRESS, "call", method, json.dumps(request)], check=True,
                   stdout=subprocess.DEVNULL)


def souk(*words):
    subprocess.run([SOUK, "--address", ADDRESS, *words], check=True, stdout=subprocess.DEVNULL)


def fill_shop():
    for location in ("berlin", "<b>"):
        souk("location", "put", location)
    for sku, name in ((SCRIPT, IMAGE), (ODD, "Odd mug"), ("TEA", "Tea")):
        call("UpsertSku", sku={"sku_id": sku, "name": name, "brand": IMAGE if sku == "TEA" else "acme"})
        souk("stock", "adjust", sku, "berlin", "+30", "--reason", "receipt")
    souk("stock", "adjust", SCRIPT, "<b>", "+7", "--reason", "receipt", "--reference", IMAGE)
    souk("hold", "create", f"{SCRIPT}:2@berlin")


def run_experiment():
    """Every visitor sees TEA, and those of the variant "b" all buy it."""
    call("ApplyMerchandising", spec={"experiments": [{
        "name": "home", "start_time": "2020-01-01T00:00:00Z",
        "variants": [{"name": "a"}, {"name": "b"}]}]})
    found = subprocess.run([SOUK, "--address", ADDRESS, "experiment", "variant", "--visitor", "-o", "json",
                            *map(str, range(160))], check=True, capture_output=True)
    events = []
    for each in json.loads(found.stdout)["assignments"]:
        actor = {"visitor_id": each["visitor_id"]}
        events.append({"event_id": "1", "kind": "EVENT_KIND_IMPRESSION", "sku_id": "TEA",
                       "answer_id": "01a2ae7e-80e2-7475-8000-4e8db1bb4872", **actor})
        if each["variant"] == "b" or int(each["visitor_id"]) % 4 == 0:
            events.append({"event_id": "2", "kind": "EVENT_KIND_PURCHASE", "sku_id": "TEA",
                           "price": {"currency": "EUR", "units": 5}, **actor})
    call("RecordEvents", events=events)


def shows_the_cluster(page):
    page.wait_for("#health", "Healthy")
    assert page.texts(".map .zone") == ["zone a", "zone b", "zone c"]
    assert page.texts(".map b") == ["n1", "n2", "n3"]
    assert len(page.texts(".map .leader")) == 6
    page.wait_for("#cluster .line", "replication factor 3reached")
    assert page.texts("#totals dd")[:3] == ["3", "97", "1"]


def shows_live_rates(page):
    page.wait_for("#traffic td", "GetStockLevel", lambda: souk("stock", "get", "TEA", "berlin"))
    assert len(page.texts("#traffic svg .stroke")) == 4


def shows_levels_and_movements(page):
    page.submit("stock", sku=SCRIPT)
    page.wait_for("#stock h3", IMAGE)
    cells = page.texts("#stock td")
    at = cells.index("berlin")
    assert cells[at:at + 6] == ["berlin", "30", "2", "0", "0", "28"], cells
    assert {"<b>", "+2 held", "+7 on hand", f"receipt · {IMAGE}"} <= set(cells), cells
    assert page.texts("#stock figcaption span") == [
        "All locations, 3 movements", "on hand 37", "reserved 2"]
    path = page.evaluate("document.querySelector('#stock .series0 .stroke').getAttribute('d')")
    heights = [float(step.split("H")[0]) for step in path.split("V")[1:]]
    assert heights[0] > heights[1] == heights[2] == heights[3], path  # 30, then 37


def recommends_with_reasons(page):
    page.submit("recommend", placement="similar", seed=SCRIPT)
    page.wait_for("#recommend td", f"Shares attributes with {SCRIPT}")
    page.wait_for("#recommend .line", "Coverage 100%")
    assert page.texts("#recommend .line .warn") == []
    page.evaluate("[...document.querySelectorAll('#recommend a')]"
                  ".find((link) => link.textContent === 'Odd mug').click()")
    page.wait_for("#stock h3", "Odd mug")
    assert page.evaluate("document.forms[0].elements.sku.value") == ODD


def keeps_customers_out_of_the_address(page):
    page.submit("recommend", placement="for-you", seed="TEA", customer="anna")
    page.wait_for("#recommend a", IMAGE)
    address = page.evaluate("location.href")
    assert "for-you" in address and "anna" not in address, address


def shows_experiment_results(page):
    page.wait_for("#experiments .good", "significant")
    assert len(page.texts("#experiments svg.lift.good")) == 3  # conversion, and revenue raw and capped
    assert any(cell.startswith("100.00%") for cell in page.texts("#experiments td"))
    page.submit("experiments", exposure="brand")
    page.wait_for("#experiments td", IMAGE)
    page.submit("experiments", experiment="", retention="week")
    page.wait_for("#experiments th", "First order")
    page.submit("experiments", experiment="home", retention="")
    assert "experiment=home" in page.evaluate("location.href")


def shows_errors(page):
    page.submit("stock", sku="<i>none")
    page.wait_for("#stock .error", "<i>none")
    page.submit("recommend", filter="price <")
    page.wait_for("#recommend .error", "filter")


def names_stay_text(page):
    assert page.texts("main script, main img, main i, #stock b") == []
    assert page.evaluate("window.injected") is None
    assert not page.problems, page.problems


def the_policy_is_enforced(page):
    assert page.evaluate("try { document.body.innerHTML = '<b>'; 'allowed' } "
                         "catch (error) { error.name }") == "TypeError"


def shows_a_lost_node(page):
    os.kill(int(THIRD_PID), signal.SIGKILL)
    page.wait_for("#health", "Degraded")
    page.wait_for(".map .bad", "down · lag",
                  lambda: souk("stock", "adjust", "TEA", "berlin", "+1", "--reason", "receipt"))


def shows_a_lost_majority(page):
    os.kill(int(SECOND_PID), signal.SIGKILL)
    page.wait_for("#health", "Shards without a leader: 6")
    assert "no leader" in page.texts(".map .bad")


def main():
    fill_shop()
    run_experiment()
    page = Browser(f"{FOLDER}/node0")
    try:
        page.send("Page.navigate", url=f"http://127.0.0.1:{ADMIN_PORT}/")
        page.wait_for("#skus option", "Tea")
        for case in (shows_the_cluster, shows_live_rates, shows_levels_and_movements,
                     recommends_with_reasons, keeps_customers_out_of_the_address,
                     shows_experiment_results, shows_errors, names_stay_text,
                     the_policy_is_enforced, shows_a_lost_node, shows_a_lost_majority):
            case(page)
            print("ok -", case.__name__.replace("_", " "))
    finally:
        page.close()


main()
