#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The example shop's server: the files in web/, a quote and a checkout. See README.md."""
import argparse
import contextlib
import datetime
import http.client
import http.server
import json
import os
import pathlib
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable
from typing import Any

Json = dict[str, Any]
BODY_BYTES_MAX = 64 * 1024


class SoukError(Exception):
    """Its arguments are the HTTP status and Souk's reason."""


class Shop(http.server.ThreadingHTTPServer):
    publishable_key = ""
    storefront_key = ""  # never sent to a browser

    def __init__(self, nodes: Callable[[], list[str]], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.nodes = nodes  # returns their URLs
        self.origin = f"http://127.0.0.1:{self.server_port}".removesuffix(":80")

    def call(self, method: str, **request: Any) -> Json:
        """Tries the nodes in turn. A write has an idempotency key, so it is safe to repeat."""
        headers = {"Content-Type": "application/json", "Connect-Timeout-Ms": "5000",
                   "Authorization": f"Bearer {self.storefront_key}"}
        for url in self.nodes():
            post = urllib.request.Request(f"{url}/souk.v1.{method}", json.dumps(request).encode(), headers)
            try:
                with urllib.request.urlopen(post, timeout=6) as response:
                    return json.load(response)
            except urllib.error.HTTPError as error:
                if error.code < 500 and error.code != 429:
                    raise SoukError(error.code, error.headers["Souk-Reason"]) from error
            except (OSError, http.client.HTTPException):
                continue
        raise SoukError(503, "UNAVAILABLE")

    def quote(self, cart: Json) -> Json:
        """Returns what the shopper may see, and an order at these prices. Omits lines that are no longer sold."""
        lines, visitor = lines_of(cart), cart["visitorId"]
        stock = self.call("StockService/CheckAvailability", lines=lines)["results"]
        available = {line["skuId"]: min(int(line["quantity"]), int(result.get("available", 0)))
                     for line, result in zip(lines, stock, strict=True)
                     if result.get("status", {}).get("reason") not in ("NOT_FOUND", "SKU_NOT_ACTIVE")}
        lines = [line for line in lines if line["skuId"] in available]
        if not lines:
            return {"lines": []}
        quote = self.call("PriceService/QuotePrices", lines=lines, visitorId=visitor, totals=True, forHold=True)
        return {
            "totals": quote["totals"],
            "lines": [{"skuId": line["skuId"], "available": available[line["skuId"]],
                       "total": price["totals"]["total"], "personalized": price.get("personalized", False)}
                      for line, price in zip(lines, quote["prices"], strict=True)],
            "order": {"lines": lines, "visitorId": visitor, "quoteToken": quote["quoteToken"],
                      "id": str(uuid.uuid4()), "time": datetime.datetime.now(datetime.UTC).isoformat()}}

    def checkout(self, order: Json) -> Json:
        """Souk signed the token, so the browser cannot change a price. An order that is sent twice is placed once."""
        if not order["quoteToken"]:
            raise ValueError("quoteToken is empty")
        hold = self.call("HoldService/CreateHold", requestId=f"hold-{order['id']}", requestTime=order["time"],
                         lines=lines_of(order), quoteToken=order["quoteToken"], allowSplit=True,
                         buyer={"visitorId": order["visitorId"]})["hold"]
        # Charge hold["totals"]["total"] here, with the hold's id as the payment's idempotency key.
        # If the payment fails, call ReleaseHold or let the hold expire.
        self.call("HoldService/CommitHold", requestId=f"commit-{order['id']}", requestTime=order["time"],
                  holdId=hold["holdId"])
        return {"orderId": hold["holdId"], "total": hold["totals"]["total"]}


def lines_of(cart: Json) -> list[Json]:
    """Copies only the fields that a browser may choose."""
    return [{"skuId": line["skuId"], "quantity": line["quantity"]} for line in cart["lines"]]


class Handler(http.server.SimpleHTTPRequestHandler):
    server: Shop
    timeout = 30

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments, directory=str(pathlib.Path(__file__).parent / "web"))

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the shopper left the page
            super().handle()

    def do_GET(self) -> None:
        if f"http://{self.headers['Host']}" != self.server.origin:  # such as localhost, which the key does not list
            self.send_response(307)
            self.send_header("Location", f"{self.server.origin}/{self.path.lstrip('/')}")
            self.end_headers()
        elif self.path == "/config.json":
            self.respond(200, {"key": self.server.publishable_key, "urls": self.server.nodes()})
        else:
            super().do_GET()

    def do_POST(self) -> None:
        try:
            action = {"/quote": self.server.quote, "/checkout": self.server.checkout}[self.path]
            size = int(self.headers["Content-Length"])
            if self.headers["Origin"] != self.server.origin or not 0 < size <= BODY_BYTES_MAX:
                raise ValueError(f"send at most {BODY_BYTES_MAX} bytes, from {self.server.origin}")
            self.respond(200, action(json.loads(self.rfile.read(size))))
        except SoukError as error:
            self.respond(error.args[0], {"reason": error.args[1]})
        except (KeyError, TypeError, ValueError) as error:
            self.respond(400, {"reason": "INVALID", "message": repr(error)})

    def respond(self, status: int, body: Json) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_: Any) -> None:
        """Keeps requests out of the demo's output."""


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("urls", nargs="+", metavar="URL", help="a node's HTTP port, such as http://127.0.0.1:7480")
    parser.add_argument("--port", type=int, default=8000)
    options = parser.parse_args()
    shop = Shop(lambda: options.urls, options.port)
    shop.publishable_key = os.environ.get("PUBLISHABLE_KEY") or parser.error("set PUBLISHABLE_KEY")
    shop.storefront_key = os.environ.get("STOREFRONT_KEY") or parser.error("set STOREFRONT_KEY")
    print(f"The shop is at {shop.origin}/", flush=True)
    with contextlib.suppress(KeyboardInterrupt):
        shop.serve_forever()
