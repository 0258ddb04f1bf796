# SPDX-License-Identifier: Apache-2.0
"""docs/console.md. Unlike the other steps, it leaves its data behind."""
import json
import random
import time
from typing import Any

from tour_node import check

DAY_S = 86400
HISTORY_DAYS = 56
CUSTOMER = "anna"
EXPERIMENT = "personal-home"
VISITOR_BATCHES, VISITORS_PER_BATCH = 6, 200
# Name, price in euros, units sold on an average day, and days of stock that are left.
WINTER = [
    ("Advent candle, set of 4", 18, 9, 2), ("Beeswax candle, tall", 12, 6, 4), ("Wool throw, oat", 79, 3, 0),
    ("Mulled wine spices", 6, 14, 3), ("Enamel mug, pine", 16, 7, 6), ("Paper star lantern", 24, 4, 5),
    ("Felt slippers, grey", 39, 2, 7), ("Hot chocolate flakes", 9, 11, 1), ("Cookie cutters, set of 6", 11, 5, 30),
    ("Hot water bottle, knitted", 22, 3, 45),
]
SKUS = [f"WINTER-{number:02}" for number in range(1, len(WINTER) + 1)]


def ago(days: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - days * DAY_S))


def document() -> dict[str, Any]:
    winter = "category = Winter"
    return {
        "placements": [{"name": "home-page", "extends": "trending"}, {"name": "home-for-you", "extends": "for-you"},
                       {"name": "product-page", "extends": "also-bought"},
                       {"name": "basket", "extends": "bought-together"}],
        "segments": [{"name": "club", "when": "customer.attributes.club = gold"},
                     {"name": "win-back", "when": "customer.spend.EUR >= 100 AND customer.recency_days > 90"},
                     {"name": "first-cart", "when": "customer.purchase_days = 0 AND customer.funnel_stage = CART"}],
        "rules": [
            {"name": "advent", "placements": ["home-page"], "items": f'sku_id = "{SKUS[0]}"', "pin": 1},
            {"name": "winter-first", "placements": ["home-page", "home-for-you"], "items": winter, "boost": 3},
            {"name": "small-extras", "placements": ["basket"], "items": "price > 40", "exclude": True},
            {"name": "last-units", "placements": ["product-page"], "when": "context.device = mobile",
             "items": "stock.available < 3", "bury": 2},
            {"name": "no-repeats", "placements": ["home-for-you"], "cap": {"impressions": 5, "window": "604800s"}}],
        "promotions": [
            {"name": "winter-sale", "description": "15% off the winter range", "percent": "15", "items": winter,
             "limitTotal": 50},
            {"name": "club-candles", "description": "Club price", "percent": "25", "segments": ["club"],
             "items": f'{winter} AND name : "candle"', "limitPerCustomer": 3},
            {"name": "come-back", "description": "5 euros for your return", "amount": "5.00", "currency": "EUR",
             "items": "price >= 30", "segments": ["win-back"], "limitTotal": 1000},
            {"name": "spring-weekends", "percent": "10", "items": "price >= 50",
             "schedule": {"startTime": ago(-60), "days": ["sat", "sun"]}}],
        "priceLists": [{"name": "us", "currency": "USD", "markets": ["us"]}],
        "experiments": [{"name": EXPERIMENT, "placement": "home-page", "startTime": ago(14), "variants": [
            {"name": "trending"}, {"name": "personal", "placement": "home-for-you"}]}],
        "contentSlots": [{"name": "banner", "content": [
            {"name": "club", "segments": ["club"], "title": "Your club price on candles", "url": "/club"},
            {"name": "default", "title": "The winter range is here", "url": "/winter"}]}],
        "triggers": {"abandonedCartDuration": "3600s", "backInStock": True},
    }


def stock_up(tour: Any, place: str, rng: random.Random) -> None:
    """Eight weeks of daily sales, with a delivery every two or three weeks."""
    catalog = ["sku_id,name,brand,category,price,currency"]
    ledger = ["sku_id,location_id,delta,reason,time"]
    for sku, (name, price, rate, cover) in zip(SKUS, WINTER, strict=True):
        catalog.append(f'{sku},"{name}",Nordlicht,Winter,{price},EUR')
        sales = [max(1, round(rng.gauss(rate, rate / 3))) for _ in range(HISTORY_DAYS)]
        period = rng.randint(14, 21)
        for day, sold in enumerate(sales):
            if day % period == 0:
                delivered = sum(sales[day:day + period]) + (rate * cover if day == 0 else 0)
                ledger.append(f"{sku},{place},{delivered},receipt,{ago(HISTORY_DAYS - day + 0.1)}")
            ledger.append(f"{sku},{place},-{sold},sale,{ago(HISTORY_DAYS - day)}")
    for name, rows in ("winter.csv", catalog), ("winter-sales.csv", ledger):
        (tour.work / name).write_text("\n".join(rows) + "\n")
    tour.souk.ask("import", "catalog", tour.work / "winter.csv", "--rejects", tour.work / "winter.rejects.csv")
    tour.souk.ask("stock", "stream", tour.work / "winter-sales.csv", "--source", "winter-sales")


def record(tour: Any, events: list[dict[str, Any]]) -> None:
    tour.souk.ask("call", "RecordEvents", json.dumps({"events": events}))


def event(kind: str, item: int, days: float, **more: Any) -> dict[str, Any]:
    price = {"price": {"currency": "EUR", "units": WINTER[item][1]}} if kind == "PURCHASE" else {}
    return {"event_id": f"{kind}-{item}-{days:.3f}", "kind": f"EVENT_KIND_{kind}", "sku_id": SKUS[item],
            "occurred_time": ago(days), **price, **more}


def run_experiment(tour: Any, rng: random.Random) -> None:
    """The simulated visitors click more often in the variant "personal"."""
    answer = tour.souk.ask("rec", "--placement", "home-page")["answer_id"]
    for batch in range(VISITOR_BATCHES):
        visitors = (f"winter-{batch}-{number}" for number in range(VISITORS_PER_BATCH))
        events = []
        for each in tour.souk.ask("experiment", "variant", "--visitor", *visitors)["assignments"]:
            item, days, who = rng.randrange(len(SKUS)), rng.uniform(1, 13), each["visitor_id"]
            events.append(event("IMPRESSION", item, days, visitor_id=who, answer_id=answer))
            if rng.random() < (0.34 if each["variant"] == "personal" else 0.2):
                events.append(event("CLICK", item, days - 0.001, visitor_id=who, answer_id=answer))
                if rng.random() < 0.45:
                    events.append(event("PURCHASE", item, days - 0.01, visitor_id=who))
        record(tour, events)


def take_orders(tour: Any) -> None:
    souk = tour.souk
    souk.ask("call", "UpsertCustomer", json.dumps({"customer": {
        "customer_id": CUSTOMER, "consent": {"marketing_granted": True},
        "attributes": [{"name": "club", "text": "gold"}, {"name": "city", "text": "Leipzig"}]}}))
    shown = souk.ask("rec", CUSTOMER, "--placement", "home-page")["answer_id"]
    record(tour, [{**each, "customer_id": CUSTOMER} for each in (
        event("PURCHASE", 2, 41), event("PURCHASE", 4, 23), event("PURCHASE", 3, 9),
        *(event("IMPRESSION", item, 2, answer_id=shown) for item in (0, 1, 5)))])
    carts = [(CUSTOMER, (0, 1)), ("ben", (4, 7)), ("carla", (9,)), ("deniz", (3, 8, 5)), ("emil", (6,)),
             (CUSTOMER, (8,))]
    for number, (buyer, items) in enumerate(carts, 1041):
        lines = [f"{SKUS[item]}:{1 + item % 2}" for item in items]
        quote = souk.ask("price", "quote", *lines, "--customer", buyer, "--for-hold")["quote_token"]
        hold = souk.ask("hold", "create", *lines, "--quote", quote, "--customer", buyer,
                        "--reference", f"SO-{number}")["hold_id"]
        souk.ask("hold", "commit", hold)
        if number == 1041:
            souk.ask("hold", "fulfil", hold)


def step(tour: Any) -> None:
    """A winter range, with orders, promotions and an experiment, fills the console's pages"""
    souk, rng = tour.souk, random.Random(1)
    if not souk.ask("merchandising", "get")["spec"]:  # else it is there, or somebody's own is
        places = souk.ask("location", "list")["locations"]
        stock_up(tour, max(places, key=lambda place: place["type"] == "warehouse")["location_id"], rng)
        file = tour.work / "winter.yaml"
        file.write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": document()}))
        tour.show("apply -f winter.yaml")
        souk.ask("apply", "-f", file)
        for sku, (_, euros, _, _) in zip(SKUS, WINTER, strict=True):
            souk.ask("price", "set", sku, f"{euros + 2} USD", "--list", "us")
        run_experiment(tour, rng)
        take_orders(tour)
        kinds = {entry["kind"] for entry in souk.ask("customer", "timeline", CUSTOMER)["entries"]}
        check(kinds >= {"order", "discount", "variant", "recommendation"}, f"the timeline has only {kinds}")
    if tour.lamp:
        souk.ask("sku", "put", tour.lamp, "--name", "Reading lamp", "--price", "39.90 EUR")  # for a generated name
    tour.show("backup run backups")
    souk.ask("backup", "run", tour.work / "backups")
    tour.say(f'   In the console, search the stock for "candle", or look up the customer "{CUSTOMER}".')
