# SPDX-License-Identifier: Apache-2.0
"""StreamCatalog: another system's catalogue, each change once and in order."""
from cases_streams import STOP, Stream, ends
from world import *

DRAFT = catalog_pb2.SKU_STATE_DRAFT


class Catalog(Stream):
    request, batch = catalog_pb2.StreamCatalogRequest, catalog_pb2.CatalogUpdateBatch

    @staticmethod
    def method(server):
        return server.catalog.StreamCatalog


def put(sku_id, paths=None, **fields):
    return catalog_pb2.CatalogUpdate(sku=catalog_pb2.Sku(sku_id=sku_id, **fields),
                                     update_mask=None if paths is None else {"paths": paths})


def gone(sku_id):
    return catalog_pb2.CatalogUpdate(delete_sku_id=sku_id)


def names(server):
    return {sku.sku_id: sku.name for sku in server.catalog.ListSkus(
        catalog_pb2.ListSkusRequest(page_size=1000), timeout=CALL_SECONDS).skus}


def test_a_catalogue_is_kept_up_with_over_many_shards(world):
    with world.server("--sku-shards", "4", "--shard-loops", "2") as server:
        stream = Catalog(server, "pim").opened()
        same(stream.last, 0)
        for first in range(1, 901, 100):
            stream.send(first, [put(f"S-{(first + i) % 50}", name=f"no. {first + i}")
                                for i in range(100)])
        same(stream.acked(900).applied, 900)
        stream.send(901, [gone(f"S-{i}") for i in range(10)])
        stream.barrier(7)
        same(stream.ack().applied, 10)
        while (answer := stream.answer()).WhichOneof("message") == "credit":
            pass
        same((answer.barrier.barrier_id, answer.barrier.through_sequence), (7, 910))
        # The last word on each counts, in the order that it was said in.
        same(names(server), {f"S-{i % 50}": f"no. {i}" for i in range(860, 901) if i % 50 >= 10})
        stream.close()
        # All of it once more changes nothing; a new epoch begins anew.
        again = Catalog(server, "pim").opened()
        same(again.last, 910)
        again.send(1, [put("S-20", name="old")] * 3)
        same(again.ack().duplicates, 3)
        again.close()
        same(names(server)["S-20"], "no. 870")
        anew = Catalog(server, "pim", source_epoch=2).opened()
        same(anew.last, 0)
        anew.send(1, [put("S-20", name="new")])
        same(anew.acked(1).applied, 1)
        anew.close()
        same(names(server)["S-20"], "new")


def found(server, identifier):
    return server.catalog.ResolveIdentifier(catalog_pb2.ResolveIdentifierRequest(
        identifier=identifier), timeout=CALL_SECONDS).sku.sku_id


def test_gtins_and_aliases_are_streamed_over_many_shards_each_once(world):
    with world.server("--sku-shards", "4", "--shard-loops", "2") as server:
        def gtin(number):
            digits = f"{number:012d}"
            odd = sum(int(digit) for digit in digits[1::2])
            return digits + str(-(3 * odd + sum(int(digit) for digit in digits[::2])) % 10)

        updates = [put(f"S-{i}", name="Thing", gtins=[gtin(i)], aliases=[f"old-{i}", f"map:{i}"])
                   for i in range(200)]
        stream = Catalog(server, "pim").opened()
        for first in range(0, 200, 20):
            stream.send(first + 1, updates[first:first + 20])
        same(stream.acked(200).applied, 200)
        for i in range(0, 200, 7):
            same([found(server, name) for name in (gtin(i), f"old-{i}", f"map:{i}")],
                 [f"S-{i}"] * 3)
        # One that is another SKU's is refused by itself; a refused one keeps nothing.
        taken = [f"old-{i}" for i in range(5)]
        stream.send(201, [put(f"S-{200 + i}", aliases=[f"mine-{i}", name])
                          for i, name in enumerate(taken)] + [put("S-1", ["brand"], brand="Acme")])
        ack = stream.acked(206)
        same([(f.sequence, f.status.reason, f.status.field) for f in ack.failures],
             [(201 + i, "ALREADY_EXISTS", "sku.aliases[1]") for i in range(5)])
        same(ack.applied, 1)
        stream.send(207, [put("S-300", aliases=[f"mine-{i}" for i in range(5)])])
        same(stream.acked(207).applied, 1)
        same(found(server, "mine-4"), "S-300")
        stream.close()
        # All of it once more changes nothing, whatever has become of it since.
        server.sku("S-3", name="Else", aliases=["new-3"])
        again = Catalog(server, "pim").opened()
        again.send(1, updates)
        same(again.ack().duplicates, 200)
        again.close()
        same((names(server)["S-3"], found(server, "new-3")), ("Else", "S-3"))
        # A second source: the lanes know nothing of it, and the names are the same SKUs' still.
        other = Catalog(server, "pim-2").opened()
        other.send(1, updates)
        same(other.acked(200).applied, 200)
        other.close()


def test_a_refused_change_is_told_passed_and_taken_when_it_can_be(world):
    server, source, sku = world.shared, world.name("pim"), world.name()
    server.sku(sku, on_hand=3)
    stream = Catalog(server, source).opened()
    stream.send(1, [put(sku, ["state"], state=DRAFT), gone(sku), put(".."), gone("nowhere"),
                    catalog_pb2.CatalogUpdate(), put(sku, ["brand"], brand="Acme")])
    ack = stream.acked(6)
    same([(f.sequence, f.status.reason, f.status.field) for f in ack.failures],
         [(2, "SKU_IN_USE", "delete_sku_id"), (3, "INVALID", "sku.sku_id"),
          (4, "NOT_FOUND", "delete_sku_id"), (5, "INVALID", "change")])
    same(ack.applied, 2)
    stream.close()
    got = server.catalog.GetSku(catalog_pb2.GetSkuRequest(sku_id=sku)).sku
    same((got.state, got.brand, got.name), (DRAFT, "Acme", sku))


def test_a_stream_that_stops_at_a_refusal_goes_on_once_it_is_mended(world):
    server, source, sku = world.shared, world.name("pim"), world.name()
    server.sku(sku, on_hand=3)
    stream = Catalog(server, source, error_mode=STOP).opened()
    stream.send(1, [put(sku, ["brand"], brand="Acme")])
    same(stream.ack().through_sequence, 1)
    stream.send(2, [gone(sku)])
    refusal = ends(stream, "FAILED_PRECONDITION", "SKU_IN_USE")
    same(refusal.metadata["sequence"], "2")
    server.set_stock(sku, 0)
    stream = Catalog(server, source, error_mode=STOP).opened()
    same(stream.last, 1)
    stream.send(2, [gone(sku)])
    same(stream.ack().applied, 1)
    stream.close()


def test_streams_of_stock_and_catalogue_of_one_name_are_apart(world):
    server, source, sku = world.shared, world.name("erp"), world.name()
    stream = Catalog(server, source).opened()
    stock = Stream(server, source).opened()
    stream.send(1, [put(sku, name="Thing")])
    same(stream.ack().applied, 1)
    stock.send(1, [stock_pb2.StockUpdate(sku_id=sku, location_id="main", quantity=4)])
    same(stock.ack().applied, 1)
    stream.send(3, [put(sku)])
    refusal = ends(stream, "FAILED_PRECONDITION", "SEQUENCE_GAP")
    same(refusal.metadata["expected_sequence"], "2")
    stock.close()
    same(server.level(sku).on_hand, 4)


def test_a_catalogue_stream_outlives_a_killed_server(world):
    server = world.start("--sku-shards", "3")
    stream = Catalog(server, "pim").opened()
    stream.send(1, [put(f"S-{i}", name="first", aliases=[f"a-{i}"]) for i in range(300)])
    same(stream.acked(300).applied, 300)
    server.end(signal.SIGKILL)
    server = world.start(folder=server.folder)
    stream = Catalog(server, "pim").opened()
    assert stream.last <= 300, stream.last
    stream.send(stream.last + 1, [put(f"S-{i % 300}", name="later", aliases=[f"a-{i % 300}"])
                                  for i in range(stream.last, 400)])
    ack = stream.acked(400)
    same(ack.applied, 100)
    stream.close()
    same(sorted(names(server).values()), ["first"] * 200 + ["later"] * 100)
    same([found(server, f"a-{i}") for i in (0, 99, 100, 299)], ["S-0", "S-99", "S-100", "S-299"])
    server.end()
