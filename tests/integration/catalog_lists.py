# SPDX-License-Identifier: Apache-2.0
"""The cases of catalog_lists.sh."""

import collections
import json
import os
import pathlib
import random
import subprocess
import sys
import uuid

from nodes import given, refusal, run, until

SHOP, PEER, COPY = given()
FOLDER = pathlib.Path(os.environ["FOLDER"])
WOO = ("ID,Type,SKU,Name,Published,In stock?,Stock,Sale price,Date sale price starts,Date sale price ends,Regular price,"
       "Categories,Tags,Parent,Attribute 1 name,Attribute 1 value(s)\n")


def souk(*arguments, address=sys.argv[1], status=0):
    done = subprocess.run([os.environ["SOUK"], *map(str, arguments)], env={**os.environ, "SOUK_ADDRESS": address},
                          capture_output=True, text=True, check=False)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def load(text, *options, suffix="csv", status=0):
    path = FOLDER / f"{uuid.uuid4().hex}.{suffix}"
    path.write_text(text)
    return souk("import", "catalog", path, "--set", "currency=EUR", "--again", path.stem, *options, status=status)


def hoodie(sale=",,", categories="Men > Tops, Women > Tops, Sale, Men", tags="Organic, Unisex"):
    return WOO + f'1,variable,hoodie,Hoodie,1,1,,,,,,"{categories}","{tags}",,Size,"S, M"\n' + "".join(
        f"{number},variation,hoodie-{size},Hoodie,1,1,,{sale},45,,,hoodie,Size,{size}\n" for number, size in ((2, "S"), (3, "M")))


def page(condition, node=SHOP, **request):
    return node.Recommend(placement="search", filter=condition, **request)


def facets(answer):
    return [{value.value: value.count for value in facet.values} for facet in answer.facets]


def lists(sku_id):
    return {each.name: list(each.values) for each in PEER.GetSku(sku_id=sku_id).sku.attribute_lists}


def price(sku_id="hoodie-S", quantity=1, node=SHOP):
    return node.QuotePrices(lines=[{"sku_id": sku_id, "quantity": quantity}]).prices[0].offered_price.units


def apply(**spec):
    (FOLDER / "shop.yaml").write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "Merchandising", "spec": spec}))
    souk("apply", "-f", FOLDER / "shop.yaml")


def a_product_is_on_each_of_its_pages():
    load(hoodie() + '4,simple,cap,Cap,1,1,,,,,9,Men > Hats,Unisex,,Material,"Wool, Silk\\, raw"\n')
    for condition in ('category = "Men > Tops"', 'category = "Women > Tops"', "category = Sale", "attributes.tags = Organic",
                      'attributes.tags = "Organic, Unisex"'):
        assert [item.product_id for item in page(condition).items] == ["hoodie"], condition
    assert facets(page("category = Men", facets=["attributes.tags", "category.next"])) == [
        {"Unisex": 2, "Organic": 1}, {"Men > Tops": 1, "Men > Hats": 1}]
    assert page("", query="women hoodie", all_words=True, attributes=["tags"]).items[0].attribute_lists[0].values == ["Organic", "Unisex"]
    assert "Women > Tops, Sale" in souk("sku", "get", "hoodie-S")
    assert lists("cap") == {"Material": ["Wool", "Silk, raw"]}
    load(hoodie(categories="Men > Tops", tags="Unisex"))
    assert page("category = Sale OR attributes.tags = Organic").total == 0
    load(hoodie(tags=""))
    assert page("product_id = hoodie AND attributes.tags:*").total == 0
    souk("sku", "put", "hoodie-S", "Tags=Mine")
    load(hoodie(tags=""))
    assert page("attributes.Tags = Mine").total == 1
    SHOP.UpsertSku(sku={"sku_id": "hoodie-S"}, update_mask={"paths": ["attributes.Tags"]})
    load(hoodie())


def an_older_client_keeps_the_lists_unless_it_changes_their_text():
    sku = SHOP.GetSku(sku_id="hoodie-S").sku
    for field in "attribute_lists", "additional_categories", "etag":
        sku.ClearField(field)
    sku.name = "Warm hoodie"
    assert len(SHOP.UpsertSku(sku=sku).sku.additional_categories) == 2 and lists("hoodie-S") == {"tags": ["Organic", "Unisex"]}
    souk("sku", "put", "hoodie-S", "tags=Plain")
    assert lists("hoodie-S") == {}
    souk("sku", "put", "hoodie-S", "--lists", "season=spring,autumn;fit=slim", "--categories", "")
    assert not SHOP.GetSku(sku_id="hoodie-S").sku.additional_categories
    load(hoodie())
    assert lists("hoodie-S") == {"season": ["spring", "autumn"], "fit": ["slim"], "tags": ["Organic", "Unisex"]}
    many = {"sku_id": "hoodie-S", "attribute_lists": [{"name": "many", "values": map(str, range(510))}]}
    assert refusal(SHOP.UpsertSku, sku=many, update_mask={"paths": ["attribute_lists.entries"]}) is not None
    assert "many" not in lists("hoodie-S")


def each_import_replaces_the_sale_and_no_other_price():
    tier = {"price": {"currency": "EUR", "units": 40}, "min_quantity": 10}
    SHOP.UpsertSku(sku={"sku_id": "hoodie-S", "list_prices": [tier]}, update_mask={"paths": ["list_prices"]})
    amount = "sku_id,catalog_sale_price\nhoodie-S,22\n"
    for dates, expected in ("2200-01-01,", 45), ("2020-01-01,2200-01-01", 22), ("2020-01-01,2020-01-31", 22):
        load(hoodie("20," + dates))
        load(amount)
        assert price() == expected and "1 unchanged" in load(amount, "--dry-run"), dates
    for sale, one, ten in (("25,,", 25, 25), ("30,2020-01-01,9999-12-31", 30, 30), ("20,2200-01-01,", 45, 40), ("50,,", 45, 40),
                           ("20,2020-01-01,2020-01-31", 45, 40), ("42,,", 42, 40), ("soon,,", 42, 40), (",,", 45, 40)):
        output = load(hoodie(sale))
        assert (price(), price(quantity=10)) == (one, ten), sale
        assert ("the sale cannot be read" in output) == (sale == "soon,,"), output
    assert len(SHOP.GetSku(sku_id="hoodie-S").sku.list_prices) == 1 and page("attributes.sale_price:*").total == 0


def a_sale_is_previewed_and_undone():
    assert "2 changed" in load(hoodie("25,,"), "--dry-run") and price() == 45
    for name, sale in ("first", "25,,"), ("second", "30,2020-01-01,"), ("third", ",,"):
        load(hoodie(sale), "--undo", FOLDER / name)
    for name, restored in ("third", 30), ("second", 25), ("first", 45):
        souk("import", "undo", FOLDER / name)
        assert price() == restored, name


def rules_and_promotions_see_every_value():
    for condition in "category = Sale", 'category = "Women > Tops"', "attributes.tags = Organic":
        apply(promotions=[{"name": "fifth", "percent": 20, "items": condition, "excludeSaleItems": True}],
              rules=[{"name": "hide", "items": condition, "exclude": True}])
        assert (price(), price("cap")) == (36, 9), condition
        assert [item.sku_id for item in page("category = Men").items] == ["cap"], condition
    load(hoodie("25,,"))
    assert price() == 25
    apply()
    assert page("price < 30 AND category = Sale").items[0].price.units == 25


def other_files_have_lists_too():
    load('Handle,Title,Product Category,Type,Tags,Variant SKU,Variant Price\nsage,Sage,Uncategorized,Incense,"Calm, Herbal",sage,5\n')
    assert SHOP.GetSku(sku_id="sage").sku.category_path == ["Incense"] and lists("sage") == {"tags": ["Calm", "Herbal"]}
    load("sku,product_online,name,price,special_price,categories,additional_attributes\n"
         'bag,1,Bag,30,20,"Default Category/Gear,Default Category/Gear/Bags,Default Category/Sale",use=Gym|Travel\n')
    assert [path.names for path in SHOP.GetSku(sku_id="bag").sku.additional_categories] == [["Sale"]]
    assert lists("bag") == {"use": ["Gym", "Travel"]} and price("bag") == 20
    load('{"sku_id": "mint", "name": "Mint", "stock_tracking": "untracked", "tags": ["Herbal", "a, b"]}\n', suffix="jsonl")
    assert lists("mint") == {"tags": ["Herbal", "a, b"]}
    until(lambda: [item.sku_id for item in SHOP.Recommend(placement="similar", seeds=["sage"]).items if not item.reasons[0].fallback] == ["mint"])
    assert "stays one text" in load(f'sku_id,name,tags\nlong,Long,"a, {"b" * 300}"\n') and lists("long") == {}


def variants_inherit_the_lists_of_their_product():
    load(WOO[:-1] + ',Attribute 2 name,Attribute 2 value(s)\n6,variation,tee-S,Tee,1,1,,,,,9,,,id:5,Size,S,,\n'
         '5,variable,tee,Tee,1,1,,,,,,Tees,,,Size,"S, M",Material,"Cotton, Wool"\n7,variation,tee-any,Tee,1,1,,,,,9,,,tee,Size,,,\n')
    assert lists("tee-S") == {"Material": ["Cotton", "Wool"]} and lists("tee-any")["Size"] == ["S", "M"]
    load("sku,product_online,product_type,name,price,special_price,special_price_from_date,special_price_to_date,categories,"
         "additional_attributes,configurable_variations\ntank-S,1,simple,Tank,52,40,12/1/2020,12/31/2200,Default Category/Tanks,,\n"
         'tank,1,configurable,Tank,52,,,,Default Category/Outlet/Summer,material=Wool|Nylon,"sku=tank-S,size=S"\n')
    sku = SHOP.GetSku(sku_id="tank-S").sku
    assert (sku.category_path, sku.additional_categories[0].names) == (["Tanks"], ["Outlet", "Summer"])
    assert lists("tank-S") == {"material": ["Wool", "Nylon"]} and price("tank-S") == 40


def an_export_imports_whole():
    def fields(node):
        return {sku.sku_id: (list(sku.additional_categories), list(sku.attribute_lists), list(sku.list_prices)) for sku in node.ListSkus().skus}
    for suffix in "csv", "jsonl":
        for sku_id in fields(COPY):
            COPY.DeleteSku(sku_id=sku_id)
        for kind in "catalog", "prices":
            souk("export", kind, FOLDER / f"{kind}.{suffix}")
            souk("import", kind, FOLDER / f"{kind}.{suffix}", "--again", suffix, address=sys.argv[5])
        assert fields(COPY) == fields(SHOP) and price(node=COPY) == 25, suffix


def put_random(rng, number):
    """Returns the SKU's product, categories and tags."""
    paths = [rng.choices("ABC", k=rng.randint(1, 3)) for _ in range(rng.randint(0, 3))]
    tags = rng.sample("wxyz", rng.randint(0, 3))
    primary, listed = int(rng.random() < 0.8), len(tags) > 1 or rng.random() < 0.3
    sku = {"sku_id": f"R{number}", "brand": "random", "tracking": "SKU_TRACKING_UNTRACKED",
           "product_id": f"P{number // 3}" if number < 60 else "", "category_path": paths[0] if paths and primary else [],
           "additional_categories": [{"names": path} for path in paths[primary:]],
           "attributes": [{"name": "tags", "text": ", ".join(tags)}] if tags and (not listed or rng.random() < 0.5) else [],
           "attribute_lists": [{"name": "tags", "values": tags}] if listed else []}
    SHOP.UpsertSku(sku=sku, update_mask={"paths": list(sku)})
    return sku["product_id"] or sku["sku_id"], paths, tags


def compare(model):
    for condition, matches, below in (
            ("sku_id:*", lambda paths, tags: True, []),
            ("attributes.tags = x", lambda paths, tags: "x" in tags, []),
            ("attributes.tags:y", lambda paths, tags: "y" in tags, []),
            ("attributes.tags != x", lambda paths, tags: tags and "x" not in tags, []),
            ("category != A", lambda paths, tags: paths and not any("A" in path for path in paths), []),
            ("NOT category:*", lambda paths, tags: not paths, []),
            ('category = "A > B"', lambda paths, tags: any(path[:2] == ["A", "B"] for path in paths), ["A", "B"])):
        found = {sku_id: each for sku_id, each in model.items() if matches(*each[1:])}
        depth = len(below)
        pairs = [{(product, tag) for product, _, tags in found.values() for tag in tags},
                 {(product, name) for product, paths, _ in found.values() for path in paths for name in path},
                 {(product, " > ".join(path[:depth + 1])) for product, paths, _ in found.values() for path in paths
                  if path[:depth] == below and len(path) > depth}]
        for node in SHOP, PEER:
            answer = page(f"brand = random AND {condition}", node, facets=["attributes.tags", "category", "category.next"])
            assert facets(answer) == [collections.Counter(value for _, value in each) for each in pairs], (condition, facets(answer))
        assert {sku.sku_id for sku in SHOP.ListSkus(filter=f"brand = random AND {condition}", page_size=1000).skus} == set(found), condition


def filters_and_facets_equal_a_model_across_writes_and_a_split():
    rng = random.Random(70)
    model = {}
    for numbers in range(90), rng.sample(range(90), 30), rng.sample(range(90), 30):
        model |= {f"R{number}": put_random(rng, number) for number in numbers}
        compare(model)
    manifest = FOLDER / "manifest.yaml"
    manifest.write_text(manifest.read_text().replace("sku: 2", "sku: 3"))
    souk("apply", "-f", manifest, "--wait")
    until(lambda: all(page("brand = random", node).total == 50 for node in (SHOP, PEER)))
    compare(model)


until(lambda: refusal(page, condition="brand = none") is None and page("brand = none").coverage.fraction == 1)
for case in (a_product_is_on_each_of_its_pages, an_older_client_keeps_the_lists_unless_it_changes_their_text,
             each_import_replaces_the_sale_and_no_other_price, a_sale_is_previewed_and_undone,
             rules_and_promotions_see_every_value, other_files_have_lists_too, variants_inherit_the_lists_of_their_product,
             an_export_imports_whole, filters_and_facets_equal_a_model_across_writes_and_a_split):
    run(case)
