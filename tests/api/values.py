# SPDX-License-Identifier: Apache-2.0
"""What the generator knows about fields. A key is `field` or `Message.field`, without "Request".

A field that no table names is still filled now and then, with a value of its type."""
# ruff: noqa: SIM905
from shop import CUSTOMERS, LOCATIONS, LOTS, NAMES, SERIALS, SIZES, SKUS, SPARE_SKUS, VISITORS

# Fields that are nearly always set, because few requests are valid without them.
USUAL = set("""
    sku sku_id sku_ids product location location_id customer customer_id visitor_id hold_id from_hold_id
    lines quantity adjustment requests events event_id order order_number source version block kind
    from_location_id MoveStock.to_location_id count_id counted allotments StockAllotment.channel units share
    merged_customer_id preference effect Preference.filter identifier RevokeKey.key_id ApiKey.name axes CreateKey.key role shard_id
    node_id position feed batch_id IssueCodes.promotion ImportCodes.promotion IssueCodes.count code
    ImportCodes.codes source_id import_id updates rows delta barrier_id expected_time value text number
    Product.product_id GetProduct.product_id DeleteProduct.product_id GenerateSkus.product_id values parts
    Attribute.name Preference.name DeletePreference.name OptionAxis.name SetLimit.name Product.name
    UpsertDelivery.reference ReceiveDelivery.reference CancelDelivery.reference Delivery.reference
    LotBlock.lot UnblockLot.lot Lot.lot LotBlock.reason StrikePrice.reason StrikePrice.price ListPrice.price
    price_list DeleteSubProfile.profile_id ExplainAnswer.answer_id ReadBackup.page_token on_hand ExtendHold.ttl
    ListHolds.owner WatchHolds.owner BatchGetBuyers.hold_ids RecordBackup.create_time GetReport.experiment
    ListSegmentMembers.segment ListSegmentMembers.when placement RecommendPage.placements spec for_hold
    ForecastStock.lead_time_days step ReleaseOrphans.all evidence_withdrawn
""".split())

# Fields that are set in half of the requests. This overrides USUAL.
FREQUENT = set("""
    CommitHold.lines FulfilHold.lines CancelHold.lines MoveHold.lines UndoShipment.lines HoldLine.location_id
    MoveHold.to_location_id SearchOrders.sku_id SearchOrders.location_id ListRedemptions.hold_id
    ListRedemptions.customer_id PersonaRecord.visitor_id PersonaRecord.merged_customer_id
    PersonaRecord.preference buyer seeds session_items totals QuotePrices.codes CreateHold.owner
    SetPreference.profile_id to_bucket allow_backorder Sku.price OrderLine.total OrderLine.ship_time OrderLine.return_time
    Order.update_time Consent.evidence_withdrawn UpsertSku.update_mask
""".split())

# Exceptions to USUAL.
OPTIONAL = set("Order.hold_id Event.hold_id Lot.sku_id Lot.location_id PersonaRecord.evidence_withdrawn".split())

GUESTS = [f"guest-{number}" for number in range(12)]
FILTERS = ["brand = acme", "price < 15", "stock.available > 5", "name:shirt", "category = home",
           "options.size = m OR NOT brand = hill", "attributes.colour:*"]
PLACEMENTS = """for-you session also-bought bought-together similar buy-again recently-viewed trending new
    upsell search home""".split()

# Values by field name or its suffix, in the singular.
POOLS = {
    "sku_id": SKUS * 4 + SPARE_SKUS, "seed": SKUS, "cart": SKUS, "session_item": SKUS,
    "Sku.sku_id": SKUS + SPARE_SKUS * 15, "DeleteSku.sku_id": SKUS + SPARE_SKUS * 30,
    "delete_sku_id": SPARE_SKUS, "kit_sku_id": ["KIT0", "KIT1"],
    "LotBlock.sku_id": ["LOT0", "LOT1", "SERIAL"], "UnblockLot.sku_id": ["LOT0", "LOT1", "SERIAL"],
    "location_id": LOCATIONS, "supplied_by": LOCATIONS,
    "customer_id": CUSTOMERS * 6 + GUESTS, "visitor_id": VISITORS,
    "merged_customer_id": CUSTOMERS[-2:] + GUESTS,
    "product_id": ["P", "Q", "R"], "lot": LOTS, "serial": SERIALS, "channel": ["web", "store"],
    "identifier": ["old-S1", "old-KIT0", "alias-1", "4006381333931"], "aliases": ["alias-1", "alias-2"],
    "gtin": ["4006381333931", "036000291452"], "brand": ["acme", "hill"], "category_path": ["home", "tops"],
    "Sku.name": NAMES, "Attribute.name": ["colour", "size", "description"], "text": SIZES + NAMES,
    "OptionAxis.name": ["size", "colour"], "OptionAxis.values": SIZES, "code_template": ["{product}-{size}"],
    "time_zone": ["UTC", "Europe/Berlin"], "currency": ["EUR", "USD"], "market": ["us", "de"],
    "price_list": ["us", "trade"], "promotion": ["issued", "imported", "welcome"],
    "code": ["SAVE", "VOUCHER-0001", "VOUCHER-0002"], "experiment": ["trial"], "segment": ["buyers"],
    "content_slot": ["hero"], "placement": PLACEMENTS, "extends": PLACEMENTS, "filter": FILTERS, "items": FILTERS,
    "when": ["customer.purchase_days >= 1", "customer.funnel_stage = CART"], "percent": ["10", "33.3"],
    "amount": ["0.01", "5"], "query": ["shirt", "red shrit", "so", "cafe 250", "S1"],
    "query_language": ["german", "none"], "sort": ["newest", "price", "-price", "relevance"],
    "facets": ["brand", "category", "category.next", "options.size", "price"],
    "facet": ["brand", "category", "options.size"], "attribute": ["brand", "colour"],
    "role": ["storefront", "warehouse", "analyst", "support", "operator", "publishable"],
    "origin": ["https://shop.example"], "shopper_address": ["127.0.0.1"], "detail": ["4", "shirt"],
    "count_id": [f"count-{number}" for number in range(4)], "source": ["web", "till"],
    "shard_id": [*range(1, 12), 1000000], "node_id": [1, 2, 3, 4], "service_level": [0.9, 0.99],
    "on_hand": [0, 3, 50, 200], "counted": [0, 3, 50, 200], "delta": [-2, -1, 5, 20],
    "StockAdjustment.quantity": [-3, -1, 1, 2, 40], "EditLine.quantity": [-1, -1, 1, 2],
    "days": [1, 7, 30, 90], "last_hash": [2**64 - 1], "requests_per_s": [1000],
}

# Fields whose values come from earlier responses, with the response field's name.
LEARNED = {
    "hold_id": "hold_id", "replaces": "hold_id", "order_id": "hold_id", "answer_id": "answer_id",
    "key_id": "key_id", "etag": "etag", "quote_token": "quote_token", "resume_token": "resume_token",
    "ReadBackup.page_token": "page_tokens", "page_token": "next_page_token", "page": "page",
    "cluster_id": "cluster_id", "timeline": "cluster_id", "QuotePrices.codes": "code",
    "visitor_id": "visitor_id",
}

WORDS = ["one", "two", "three"]
NUMBERS = [1, 1, 1, 2, 2, 3, 5]
ODD_TEXTS = ["", " ", "no-such-id", "x" * 64, "x" * 129, "é" * 600, "a\nb", '=1+"<b>",%s%n', "\U0001f6d2"]
ODD_NUMBERS = [0, -1, 1000, 2**31 - 1, -2**31, 2**32 - 1, 10**12, 2**63 - 1, -2**63, 2**64 - 1]
ODD_AMOUNTS = [-1, 0, 1000, 10**9, 9 * 10**12, 2**63 - 1]
ODD_REALS = [0.0, -1.0, 1e30, float("inf"), float("nan")]
