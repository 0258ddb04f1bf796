# SPDX-License-Identifier: Apache-2.0
"""docs/http.md"""
import http.client
import json
import threading
from typing import Any

from shop.backend import Shop
from tour_node import check

NAME = "example-shop"


def step(tour: Any) -> None:
    """A web page calls Souk with a publishable key"""
    def post(method: str, **request: Any) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", tour.node.port("http"), timeout=30)
        connection.request("POST", f"/souk.v1.{method}", json.dumps(request), {
            "Content-Type": "application/json", "Authorization": f"Bearer {secret}", "Origin": tour.shop})
        return json.loads(connection.getresponse().read())

    for key in tour.souk.ask("key", "list")["keys"]:
        if key.get("name") == NAME and "revoke_time" not in key:  # of an earlier run
            tour.souk.ask("key", "revoke", key["key_id"])
    shop = Shop(lambda: [f"http://127.0.0.1:{port}" for node in tour.nodes if (port := node.port("http"))])
    tour.shop = shop.origin
    words = ("key", "create", "--role", "publishable", "--name", NAME, "--origin", tour.shop,
             "--attribute", "image,description")
    tour.show(*words)
    secret = shop.publishable_key = tour.souk.ask(*words)["secret"]
    shop.storefront_key = tour.souk.ask("key", "create", "--role", "storefront", "--name", NAME)["secret"]
    threading.Thread(target=shop.serve_forever, daemon=True).start()
    visitor = post("KeyService/CreateVisitor")["visitorId"]
    items = post("RecommendService/Recommend", visitorId=visitor, count=3)["items"]
    check(all(item["stock"] == {"inStock": True} for item in items), f"the page sees {items}")
    denied = post("RecommendService/Recommend", customerId="anna")
    check(denied.get("code") == "permission_denied", f"the page got a customer's items: {denied}")
    tour.say(f"   The page gets {len(items)} recommendations without unit counts, and is denied a customer's.")
