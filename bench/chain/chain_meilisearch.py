# SPDX-License-Identifier: Apache-2.0
"""One Meilisearch process with a document per product, so that its hits and facets count what Souk's do."""
import http.client
import itertools
import json
import random
import shutil
import subprocess
import time
from typing import Any

from chain_costs import cost
from chain_requests import CATEGORIES, EMPTY, FACETS, PAGE_ITEMS, Shoppers, require
from generate import SIZES, VARIANTS, read
from lib import Sample, Unavailable
from lib.context import Context

START_S, INDEX_S, POLL_S = 30, 900, 0.1
INDEX = "/indexes/products"


def find_program(context: Context) -> str:
    prefix = context.build.parent / "tools" / "meilisearch"
    if program := shutil.which("meilisearch") or shutil.which(prefix / "bin" / "meilisearch"):
        return str(program)
    if not context.install or not shutil.which("micromamba"):
        raise Unavailable("meilisearch is not on PATH; installing it needs micromamba, and no --no-install")
    done = subprocess.run(["micromamba", "create", "-qy", "-p", prefix, "-c", "conda-forge", "meilisearch"],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Unavailable(f"micromamba: {done.stderr.strip()[-200:]}")
    return str(prefix / "bin" / "meilisearch")


class Meilisearch:
    def __init__(self, context: Context, shoppers: Shoppers) -> None:
        self.shoppers, port = shoppers, context.port()
        self.process = context.spawn([find_program(context), "--no-analytics", "--log-level", "WARN",
                                      "--http-addr", f"127.0.0.1:{port}"], cwd=context.folder)
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=START_S)
        try:
            self.name = f"Meilisearch {self.await_version()}"
            self.fill()
        except Unavailable:
            self.stop()
            raise

    def call(self, method: str, path: str, body: object = None) -> Any:
        try:
            self.connection.request(method, path, None if body is None else json.dumps(body).encode(),
                                    {"Content-Type": "application/json"})
            response = self.connection.getresponse()
            text = response.read()
        except OSError as error:
            self.connection.close()
            raise Unavailable(f"{path}: {error}") from error
        if response.status >= http.HTTPStatus.BAD_REQUEST:
            raise Unavailable(f"{path}: {text[:300]!r}")
        return json.loads(text)

    def await_version(self) -> str:
        for _ in range(int(START_S / POLL_S)):
            try:
                return str(self.call("GET", "/version")["pkgVersion"])
            except Unavailable:
                time.sleep(POLL_S)
        raise Unavailable(f"meilisearch did not start within {START_S} s")

    def finish(self, method: str, path: str, body: object) -> None:
        self.connection.close()  # the server closes idle connections
        number = self.call(method, path, body)["taskUid"]
        for _ in range(int(INDEX_S / POLL_S)):
            task = self.call("GET", f"/tasks/{number}")
            if task["finishedAt"]:
                break
            time.sleep(POLL_S)
        if task["status"] != "succeeded":
            raise Unavailable(f"{path}: {task['status']}: {task['error']}")

    def fill(self) -> None:
        chain = self.shoppers.chain
        self.finish("PATCH", f"{INDEX}/settings", {
            "searchableAttributes": ["name", "brand", "category", "options", "description"],
            "filterableAttributes": [*FACETS, "category", "channels"]})
        self.finish("POST", f"{INDEX}/documents", [
            {"id": product, "name": name, "brand": brand, "category": category.split("/"), "price": float(price),
             "options": {"colour": chain.colours(product), "size": SIZES}, "description": description, "channels": ["web"]}
            for _, product, name, _, brand, category, price, _, _, description
            in itertools.islice(read(chain.file("catalog")), 0, None, VARIANTS)])

    def listing(self, query: str, *filters: str) -> Any:
        response = self.call("POST", f"{INDEX}/search", {
            "q": query, "filter": ["channels = web", *filters], "facets": FACETS, "limit": PAGE_ITEMS,
            "attributesToRetrieve": ["id", "name", "category", "price", "options"]})
        require(response["hits"], EMPTY)
        require(all(response["facetDistribution"].get(facet) for facet in FACETS), "missing facets")
        return response["hits"]

    def search(self, rng: random.Random) -> None:
        query = self.shoppers.query(rng)
        require(any(query in hit["name"].lower() for hit in self.listing(query)), "no name matches the query")

    def category(self, rng: random.Random) -> None:
        name = rng.choice(CATEGORIES)
        require(all(name in hit["category"] for hit in self.listing("", f"category = {name}")), "wrong category")

    def request_cost(self, name: str, seconds: float) -> Sample:
        self.connection.close()
        return cost([self.process], getattr(self, name), seconds)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()
