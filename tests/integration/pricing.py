# SPDX-License-Identifier: Apache-2.0
"""A shop for the tests of prices."""
import itertools
import time
from decimal import Decimal

import grpc
from nodes import given
from souk.v1.price_pb2 import CodeStatus

DAY = 86400
START = time.time()
NODES = itertools.cycle(given())
ENTRIES = {"paths": ["list_prices.entries"]}


class Shop:
    """Each call goes to the next node."""

    def __getattr__(self, name):
        return getattr(next(NODES), name)


shop = Shop()


def money(text, currency="EUR"):
    return {"currency": currency, "units": int(Decimal(text)), "nanos": int(Decimal(text) % 1 * 10**9)}


def amount(value):
    return f"{value.units + Decimal(value.nanos) / 10**9:.2f}" if value.currency else None


def in_days(days):
    return {"seconds": int(START + days * DAY)}


def sell(sku, price, stock=1000, **fields):
    shop.UpsertSku(sku={"sku_id": sku, "price": money(price), **fields})
    if stock:
        shop.SetStock(sku_id=sku, location_id="a", on_hand=stock)


def apply(**spec):
    shop.ApplyMerchandising(spec=spec)


def lines(cart):
    return [{"sku_id": sku, "quantity": quantity} for sku, quantity in cart.items()]


def quote(cart, **fields):
    return shop.QuotePrices(lines=lines(cart), for_hold=True, **fields)


def offered(cart, **fields):
    return amount(quote(cart, **fields).prices[0].offered_price)


def total(cart, **fields):
    return amount(quote(cart, totals=True, **fields).totals.total)


def error_of(call, **fields):
    try:
        call(**fields)
    except grpc.RpcError as error:
        return error.details()
    return ""


def hold(cart, quoted, **fields):
    return shop.CreateHold(lines=lines(cart), quote_token=quoted.quote_token, **fields).hold


def order(cart, customer, **fields):
    made = hold(cart, quote(cart, totals=True, customer_id=customer, **fields))
    return shop.CommitHold(hold_id=made.hold_id, buyer={"customer_id": customer}).hold


def status(code, cart, **fields):
    [result] = quote(cart, totals=True, codes=[code], **fields).codes
    return CodeStatus.Name(result.status).removeprefix("CODE_STATUS_")


def spent(customer):
    return amount(shop.GetInsights(customer_id=customer).insights.spend[0].total)


def recommended(**fields):
    found = shop.Recommend(placement="new", count=50, separate_variants=True, **fields)
    return {item.sku_id: amount(item.price) for item in found.items}
