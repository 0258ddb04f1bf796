# SPDX-License-Identifier: Apache-2.0
"""Relates the fields of a random request to each other and to the shop, where chance alone rarely would."""
import shop
from schema import METHODS, walk

HELD, COMMITTED, FULFILLED = 1, 2, 3
# What a caller may do next with a hold in each state.
NEXT_STEPS = {
    HELD: ["CommitHold"] * 6 + ["ExtendHold", "MergeHolds", "MergeHolds", "EditHold", "ReleaseHold", "RecordOrder"],
    COMMITTED: ["FulfilHold"] * 3 + ["EditHold", "EditHold", "MoveHold", "CancelHold", "ReturnHold", "RecordOrder"],
    FULFILLED: ["ReturnHold", "ReturnHold", "UndoShipment", "RecordOrder"],
}
# The RPC that creates what another one needs.
PREREQUISITES = {
    "CreateHold": "QuotePrices", "ReceiveDelivery": "UpsertDelivery", "CancelDelivery": "UpsertDelivery",
    "SubmitCount": "StartCount", "CloseCount": "SubmitCount", "GetCount": "StartCount", "UnblockLot": "BlockLot",
    "UnlinkIdentity": "LinkIdentity", "MergeCustomers": "UpsertCustomer", "DeletePreference": "SetPreference",
    "DeleteSubProfile": "SetPreference", "GenerateSkus": "UpsertProduct", "GetProduct": "UpsertProduct",
    "DeleteProduct": "UpsertProduct", "DeleteSku": "UpsertSku", "ExplainAnswer": "Recommend",
    "ReadBackup": "BeginBackup", "DeleteStreamSource": "StreamStockUpdates", "RevokeKey": "CreateKey",
    "SetLimit": "ListLimits", "IssueCodes": "ApplyMerchandising", "ImportCodes": "ApplyMerchandising",
    "GetReport": "ApplyMerchandising", "CommitHold": "CreateHold", "ExtendHold": "CreateHold",
    "ReleaseHold": "CreateHold", "MergeHolds": "CreateHold", "FulfilHold": "CommitHold", "EditHold": "CommitHold",
    "MoveHold": "CommitHold", "CancelHold": "CommitHold", "PreviewRefund": "CommitHold",
    "ReturnHold": "FulfilHold", "UndoShipment": "FulfilHold",
}
# RPCs that name something that exists: the message to copy from, and the fields.
COPIES = {
    "ReceiveDelivery": ("Delivery", "sku_id location_id reference"),
    "CancelDelivery": ("Delivery", "sku_id location_id reference"),
    "GetOrder": ("Order", "source order_number"),
    "SubmitCount": ("StartCountRequest", "count_id"),
    "CloseCount": ("StartCountRequest", "count_id"),
    "GetCount": ("StartCountRequest", "count_id"),
    "GenerateSkus": ("Product", "product_id"),
    "GetProduct": ("Product", "product_id"),
    "DeleteProduct": ("Product", "product_id"),
    "DeleteSku": ("Sku", "sku_id"),
    "DeleteStreamSource": ("StockStreamOpen", "source_id"),
    "UnblockLot": ("LotBlock", "sku_id lot"),
    "UnlinkIdentity": ("LinkIdentityRequest", "customer_id visitor_id"),
    "DeletePreference": ("SetPreferenceRequest", "customer_id profile_id"),
    "DeleteSubProfile": ("SetPreferenceRequest", "customer_id profile_id"),
}


def copy(source, target, names):
    for name in names.split() if source is not None else []:
        setattr(target, name, getattr(source, name))


def sequence_to(gen, name):
    """Mostly the RPC's prerequisites, the RPC, and then the further life of any hold that it returned."""
    names = [name]
    while names[0] in PREREQUISITES and gen.chance(0.8):
        names.insert(0, PREREQUISITES[names[0]])
    gen.own.values.clear()
    yield from names
    while (hold := gen.own.pick(gen.rng, "hold")) and hold.state in NEXT_STEPS and gen.chance(0.75):
        yield gen.rng.choice(NEXT_STEPS[hold.state])


def learn(gen, request, response):
    for name in "hold", "order":
        if hasattr(hold := getattr(response, name, None), "state"):
            gen.remember("hold", hold)
            gen.remember(("hold", hold.state), hold)
    if getattr(response, "quote_token", ""):
        gen.remember("quote", (request, response.quote_token))


def change_hold(gen, name, request):
    if (hold := gen.pick("hold")) is None or not hold.lines:
        return
    request.hold_id = hold.hold_id
    if name == "MergeHolds":
        request.from_hold_id = (gen.recent.pick(gen.rng, ("hold", hold.state)) or hold).hold_id
    for field in "lines", "cancel_lines", "return_lines":
        lines = getattr(request, field, [])
        del lines[len(hold.lines):]
        for line, stored in zip(lines, gen.rng.sample(list(hold.lines), len(lines))):
            if name != "EditHold" or line.quantity < 0:
                copy(stored, line, "sku_id location_id")
                line.quantity = min(line.quantity, max(1, stored.shipped or stored.quantity))


def hold_quoted_cart(gen, request):
    if (quote := gen.pick("quote")) and gen.chance(0.7):
        asked, request.quote_token = quote
        request.channel = asked.channel
        request.ClearField("buyer")
        del request.lines[:]
        for line in asked.lines:
            request.lines.add(sku_id=line.sku_id, quantity=line.quantity)


def advance_line(gen, line):
    up_to = gen.rng.randint
    line.shipped = gen.rng.choice([0, line.quantity, up_to(0, line.quantity)])
    line.cancelled = up_to(0, line.quantity - line.shipped) * gen.chance(0.3)
    line.returned = up_to(0, line.shipped)
    line.damaged = up_to(0, line.returned)
    line.lost = up_to(0, line.shipped - line.returned) * gen.chance(0.2)


def record_order(gen, request):
    order = request.order
    order.order_number = gen.unique()
    if (earlier := gen.pick("Order")) and gen.chance(0.5):
        order.CopyFrom(earlier)
        order.version = order.version % 1000 + gen.rng.choice([0, 1, 1, 1])
    elif (cart := gen.pick(("hold", HELD))) and gen.chance(0.2):
        order.hold_id = cart.hold_id
        for line, held in zip(order.lines, cart.lines):
            copy(held, line, "sku_id location_id quantity")
    else:
        for line in [each for each in order.lines if 0 < each.quantity < 100 and gen.chance(0.5)]:
            for part in shop.CATALOG.get(line.sku_id, {}).get("kit", {}).get("parts", []):
                order.lines.add(sku_id=part["sku_id"], kit_sku_id=line.sku_id, location_id=line.location_id,
                                quantity=part["quantity"] * line.quantity)
    for line in order.lines:
        if line.quantity > 0 and gen.chance(0.6):
            advance_line(gen, line)


def merchandise(_, request):
    request.spec.CopyFrom(type(request.spec)(**shop.MERCHANDISING))


def list_nodes(_, request):
    for number in range(1, 5):
        request.spec.nodes.add(name=f"n{number}")


def restrict_key(gen, request):
    if field := {"warehouse": "location_ids", "publishable": "origins"}.get(request.key.role):
        gen.set(request.key, request.key.DESCRIPTOR.fields_by_name[field])


def merge_customers(gen, request):
    if (guest := gen.pick("Customer")) and guest.customer_id not in shop.CUSTOMERS[:8]:
        request.merged_customer_id = guest.customer_id


def page(_, request):
    for placement in request.placements:
        for field, _ in placement.ListFields():
            if field.name in request.DESCRIPTOR.fields_by_name:
                placement.ClearField(field.name)


def recommend(gen, request):
    if request.placement == "search":
        gen.set(request, request.DESCRIPTOR.fields_by_name["query"])


def name_lots(gen, request):
    for part in walk(request):
        if hasattr(part, "serials") and hasattr(part, "quantity") and gen.chance(0.7):
            if part.sku_id == "SERIAL":
                part.serials[:] = gen.rng.sample(shop.SERIALS, min(abs(part.quantity), 5))
            elif part.sku_id.startswith("LOT"):
                part.lot = gen.rng.choice(shop.LOTS)


def read_archive(gen, request):
    request.ClearField("split_operation")
    request.first_index = gen.rng.choice([1, 2, 50, 300])
    request.last_index = request.first_index + gen.rng.choice([0, 10, 1000])


RELATE = {"CreateHold": hold_quoted_cart, "RecordOrder": record_order, "ApplyMerchandising": merchandise,
          "RecommendPage": page, "Recommend": recommend, "ApplyClusterSpec": list_nodes, "CreateKey": restrict_key,
          "MergeCustomers": merge_customers, "ReadArchive": read_archive}


def protect_cluster(gen, name, request):
    """Keeps a request from doing, correctly, what would make the final checks meaningless."""
    if name == "RemoveNode":
        request.node_id = 99
    elif name == "ApplyClusterSpec":  # whole_api.bash applies the manifests
        request.validate_only = True
    elif name == "SplitShard":  # only the first shards, so that their number is bounded
        request.shard_id %= 6
    elif name in ("RecordJournal", "RecordArchive"):
        request.ClearField("change")
    elif name == "SetLimit" and (limit := gen.pick("Limit")):  # a short retention deletes rows at any time
        request.name, request.value = limit.name, limit.value + (limit.value > 0)


def next_request(gen, name):
    request = gen.request(METHODS[name])
    if (accepted := gen.pick(request.DESCRIPTOR.name)) is not None and gen.chance(0.3):
        request.CopyFrom(accepted)
        gen.mutate(request)
        related = name in PREREQUISITES and name not in RELATE
    else:
        related = gen.chance(0.95)
    if related:
        if name in COPIES:
            copy(gen.pick(COPIES[name][0]), request, COPIES[name][1])
        elif name in RELATE:
            RELATE[name](gen, request)
        elif getattr(request, "hold_id", ""):
            change_hold(gen, name, request)
        name_lots(gen, request)
    protect_cluster(gen, name, request)
    gen.identify(request)
    return request


def next_stream(gen, name):
    """The messages of a client stream: its opening, if it has one, and then numbered batches."""
    messages = [next_request(gen, name) for _ in range(gen.rng.randint(2, 5))]
    fields = METHODS[name].request.DESCRIPTOR.fields_by_name
    if gen.chance(0.05):
        return messages
    sequence = 1
    for index, message in enumerate(messages):
        if "open" in fields:
            wanted = "open" if index == 0 else "barrier" if "barrier" in fields and gen.chance(0.2) else "batch"
            if not message.HasField(wanted):
                gen.set(message, fields[wanted])
                gen.identify(message)
        for part in walk(message):
            for field in "source_id", "import_id":
                if hasattr(part, field) and gen.chance(0.7):
                    setattr(part, field, gen.unique())
            if hasattr(part, "first_sequence"):
                part.first_sequence = sequence
                sequence += len(part.updates if hasattr(part, "updates") else part.requests)
            elif hasattr(part, "line"):
                gen.set(part, gen.rng.choice(list(part.DESCRIPTOR.oneofs[0].fields)))
                part.line, sequence = sequence, sequence + 1
    return messages
