# SPDX-License-Identifier: Apache-2.0
"""The samples of docs/sdk.md: shop.py ADDRESS[,ADDRESS...]"""
import sys

import souk


def checkout(addresses: str) -> None:
    with souk.Client(addresses) as client:
        picks = client.recommend(placement="for-you", visitor_id="v-19")
        lines = [{"sku_id": picks.items[0].sku_id, "quantity": 2}]
        quote = client.quote_prices(lines=lines, visitor_id="v-19", for_hold=True)
        hold = client.create_hold(lines=lines, quote_token=quote.quote_token).hold
        client.commit_hold(hold_id=hold.hold_id)
        print("committed", hold.hold_id)


def warehouse(client: souk.Client) -> None:
    movements = [{"sku_id": "MUG", "location_id": "berlin", "delta": delta} for delta in (10, -1)]
    with client.stream_stock_updates(source_id="wms-berlin") as sender:
        sender.send(movements[sender.position:])

    for level in client.list_stock_levels_all(sku_id="MUG"):
        print(level.location_id, "has", level.available)

    for message in client.watch_stock(sku_ids=["MUG"]):
        if message.resume_token:
            print("resume after", message.resume_token)
            break

    try:
        client.create_hold(lines=[{"sku_id": "MUG", "quantity": 1000}])
    except souk.errors.InsufficientStockError as error:
        print("only", error.metadata["lines[0].available"], "left")


if __name__ == "__main__":
    checkout(sys.argv[1])
    with souk.Client(sys.argv[1]) as shared:
        warehouse(shared)
