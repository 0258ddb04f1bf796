# SPDX-License-Identifier: Apache-2.0
"""Responses that a client with gRPC's default limits can receive and decode."""
import re

from google.protobuf import field_mask_pb2
from world import catalog_pb2, catalog_pb2_grpc, grpc, refused, same, start_souk, uuid7

SKUS = [f"wide-{number}" for number in range(1000)]
OPEN_MAX = 6  # so few requests are never shed, however slow the disk is


def test_skus_with_long_embeddings_are_listed_exported_and_read_in_parts(world):
    with world.server() as server, grpc.insecure_channel(server.address) as channel:
        catalog = catalog_pb2_grpc.CatalogServiceStub(channel)
        sku = catalog_pb2.Sku(embedding=[0.5] * 1536)
        futures = []
        for sku.sku_id in SKUS:
            if len(futures) >= OPEN_MAX:
                futures[-OPEN_MAX].result()
            futures.append(catalog.UpsertSku.future(
                catalog_pb2.UpsertSkuRequest(request_id=uuid7(), sku=sku), timeout=60))
        same(len([future.result() for future in futures]), len(SKUS))
        listed, request = [], catalog_pb2.ListSkusRequest(page_size=1000)
        while not listed or request.page_token:
            page = catalog.ListSkus(request)
            assert page.skus
            listed += [each.sku_id for each in page.skus]
            request.page_token = page.next_page_token
        same(sorted(listed), sorted(SKUS))

        export = start_souk(server, "export", "catalog", "-")
        out, said = export.communicate(timeout=120)
        same((export.returncode, len(re.findall(r"^wide-\d+", out, re.MULTILINE))), (0, 1000))
        assert "error" not in said, said

        refusal = refused(lambda: catalog.BatchGetSkus(catalog_pb2.BatchGetSkusRequest(
            sku_ids=SKUS)), "RESOURCE_EXHAUSTED", "TOO_LARGE")
        fewer = int(re.search(r"ask for at most (\d+) SKUs", refusal.message).group(1))
        assert fewer > 100, refusal
        same(len(catalog.BatchGetSkus(catalog_pb2.BatchGetSkusRequest(
            sku_ids=SKUS[:fewer])).skus), fewer)


def test_an_error_that_quotes_long_cyrillic_text_can_be_decoded(world):
    server = world.shared
    for path in ("я" * 300, "x" + "я" * 300, "attributes." + "я" * 300):
        request = catalog_pb2.UpsertSkuRequest(
            request_id=uuid7(), sku=catalog_pb2.Sku(sku_id=world.name()),
            update_mask=field_mask_pb2.FieldMask(paths=[path]))
        refused(lambda request=request: server.catalog.UpsertSku(request), "INVALID_ARGUMENT",
                "INVALID")
    for prefix in ("", "x"):
        sku_id = world.name() + prefix + "я" * 50
        server.sku(sku_id, on_hand=1)
        refused(lambda sku_id=sku_id: server.create_hold(sku_id, 2), "FAILED_PRECONDITION",
                "INSUFFICIENT_STOCK")
