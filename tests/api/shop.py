# SPDX-License-Identifier: Apache-2.0
"""The small shop that every round starts from. Its pools are small, so that requests collide."""
import time

LOCATIONS = ["a", "b", "c"]
CUSTOMERS = [f"customer-{number}" for number in range(12)]
VISITORS = [f"visitor-{number}" for number in range(8)]
SIZES = ["s", "m", "l"]
LOTS = ["L1", "L2", "Lot-3"]
SERIALS = [f"N{number}" for number in range(40)]
NAMES = ["red cotton shirt", "blue wool socks", "green tea mug", "Café crème 250g"]
DAY_S = 86400
TODAY = int(time.time()) // DAY_S


def kit(*parts):
    return {"kit": {"parts": [{"sku_id": sku, "quantity": units} for units, sku in enumerate(parts, 1)]}}


CATALOG = {
    **{f"S{number}": {} for number in range(10)},
    **{f"P-{size}": {"product_id": "P", "options": [{"name": "size", "text": size}]} for size in SIZES},
    **{f"LOT{number}": {"lot_tracking": "LOT_TRACKING_LOTS"} for number in range(3)},
    "SERIAL": {"lot_tracking": "LOT_TRACKING_SERIALS"},
    "GIFT": {"tracking": "SKU_TRACKING_UNTRACKED"},
    "KIT0": kit("S0", "S1"),
    "KIT1": kit("S1", "LOT0", "S2"),
}
SKUS = list(CATALOG)
SPARE_SKUS = ["NEW0", "NEW1", "NEW2"]  # created and deleted by the load

MERCHANDISING = {
    "segments": [{"name": "buyers", "when": "customer.purchase_days >= 1"}],
    "placements": [{"name": "home", "extends": "for-you", "steering": {"max_relevance_loss": 0.5}}],
    "content_slots": [{"name": "hero", "content": [{"name": "sale", "title": "Sale", "featured_sku_id": "S3"}]}],
    "price_lists": [{"name": "us", "currency": "USD", "markets": ["us"]},
                    {"name": "trade", "currency": "EUR", "segments": ["buyers"]}],
    "promotions": [
        {"name": "welcome", "percent": "20", "limit_per_customer": 3, "limit_total": 200},
        {"name": "basket", "order_amount": "3.33", "currency": "EUR", "min_subtotal": "30"},
        {"name": "bundle", "buy": 2, "get": 1, "percent": "100", "items": "brand = acme"},
        {"name": "public", "percent": "25", "codes": ["SAVE"], "limit_units": 300},
        {"name": "issued", "percent": "30", "code_prefix": "ONE"},
        {"name": "imported", "percent": "35", "imported_codes": True}],
    "experiments": [{"name": "trial", "start_time": {"seconds": 1700000000}, "placement": "for-you",
                     "variants": [{"name": "control"}, {"name": "trends", "placement": "trending"}]}],
    "rules": [{"name": "overstock", "items": "stock.available > 100", "boost": 2},
              {"name": "launch", "placements": ["home"], "items": "sku_id = S4", "pin": 1}],
    "triggers": {"abandoned_cart_duration": {"seconds": 1}, "back_in_stock": True,
                 "price_drop_percent": 10, "scan_duration": {"seconds": 2}},
}


def receipts(sku, place):
    if sku == "SERIAL":
        return [{"quantity": 10, "serials": SERIALS[place * 10:place * 10 + 10]}]
    if sku.startswith("LOT"):
        return [{"quantity": 30, "lot": lot, "expire_time": {"seconds": (TODAY + days) * DAY_S}}
                for days, lot in enumerate(LOTS, 20)]
    return [] if sku.startswith(("KIT", "GIFT")) else [{"quantity": 200 >> 3 * place}]


def create(node):
    for place, location in enumerate(LOCATIONS):
        node.must("UpsertLocation", location={"location_id": location, "latitude_e7": (50 + place) * 10**7})
    node.must("UpsertProduct", product={"product_id": "P", "name": "shirt",
                                        "axes": [{"name": "size", "values": SIZES}]})
    for number, (sku, fields) in enumerate(CATALOG.items()):
        node.must("UpsertSku", sku={
            "sku_id": sku, "name": NAMES[number % len(NAMES)], "brand": ["acme", "hill"][number % 2],
            "category_path": ["home"], "aliases": [f"old-{sku}"], **fields,
            "price": {"currency": "EUR", "units": 1}})
        node.must("UpsertSku", update_mask={"paths": ["price"]},  # leaves a past price to strike
                  sku={"sku_id": sku, "price": {"currency": "EUR", "units": [10, 20][number % 2]}})
        for place, location in enumerate(LOCATIONS):
            for receipt in receipts(sku, place):
                node.must("AdjustStock", adjustment={"sku_id": sku, "location_id": location, **receipt})
    node.must("ApplyMerchandising", spec=MERCHANDISING)
    node.must("RecordEvents", events=[
        {"event_id": f"{customer}-{sku}", "customer_id": customer, "sku_id": sku, "kind": "EVENT_KIND_PURCHASE"}
        for first, customer in enumerate(CUSTOMERS) for sku in SKUS[first:first + 6]])
