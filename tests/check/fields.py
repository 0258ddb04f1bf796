#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses a public field of a SKU, product or location that a place does not know.

The compiler checks the struct and the log entry. tests/unit/records checks the row, the peer frame
and the fingerprint.
"""
import re
from collections.abc import Iterator

import common

LISTS = "shard/inventory/catalog_fields.h"
INTAKE = "server/service/convert/intake_catalog.c"
REPLY = "server/service/convert/reply.c"
OPTIONS = "client/cli/commands/rows/rows_catalog.c"
VIEWS = "client/cli/views/views_catalog.c"
IMPORT = "client/cli/import/import_schema.c"
EXPORT = "client/cli/export/export_kinds.c"
COLUMNS = "client/cli/formats/sku_columns.h"
PROTOS = {"sku": "proto/souk/v1/catalog.proto", "product": "proto/souk/v1/catalog.proto",
          "location": "proto/souk/v1/location.proto"}
# Fields that a place handles under another name, or in another file or command.
OTHER_COLUMNS = {"sku.category_path", "sku.tracking", "sku.kit", "sku.list_prices"}
ELSEWHERE = {
    INTAKE: {"sku.list_prices"},
    OPTIONS: {"sku.state", "sku.attributes", "sku.options", "sku.embedding", "sku.tracking",
              "sku.list_prices", "product.axes", "location.longitude_e7"},
    COLUMNS: OTHER_COLUMNS,
}


def between(text: str, start: str, end: str) -> str:
    return text.partition(start)[2].partition(end)[0]


def has_column(tree: common.Tree, field: str) -> bool:
    """Whether both import and export know a field of a SKU."""
    by_hand = (between(tree.read(IMPORT), '.kind = "catalog"', "}}"),
               between(tree.read(EXPORT), '{"catalog",', "}"))
    return f'X("{field}",' in tree.read(COLUMNS) or all(f'"{field}"' in text for text in by_hand)


def resource_violations(tree: common.Tree, name: str) -> Iterator[str]:
    message = between(tree.read(PROTOS[name]), f"message {name.title()} {{", "\n}")
    fields = re.findall(r"^ +[\w. ]+ (\w+) = \d+", message, re.MULTILINE)
    rows = between(tree.read(LISTS), f"#define {name.upper()}_FIELDS(", "\n\n")
    kinds = {field: kind for kind, field in re.findall(r"\((\w+), \w+, \d+, [\w.]+, (\w+)", rows)}
    if not fields:
        yield f"{PROTOS[name]}: has no message {name.title()}"
    for field in sorted(set(fields) - {f"{name}_id", "etag", "create_time", "update_time"}):
        by_hand = kinds.get(field) in ("BYTES", "VALUE")
        known = {
            LISTS: field in kinds,
            INTAKE: not (by_hand or kinds.get(field) == "MONEY") or f"{name}->{field}" in tree.read(INTAKE),
            REPLY: not by_hand or f"message->{field} =" in tree.read(REPLY),
            OPTIONS: bool(re.search(rf'BIND\("{name}\.{field}\b', tree.read(OPTIONS))),
            VIEWS: f'{{"{field}",' in between(tree.read(VIEWS), f" {name}_view = {{", "\n};"),
            COLUMNS: name != "sku" or has_column(tree, field),
        }
        for path, found in known.items():
            if not found and f"{name}.{field}" not in ELSEWHERE.get(path, ()):
                yield f"{path}: lacks {name}.{field}"


def violations(tree: common.Tree) -> list[str]:
    return [line for name in PROTOS for line in resource_violations(tree, name)]


CLEAN = {path: (common.TOP / path).read_text()
         for path in (LISTS, INTAKE, REPLY, OPTIONS, VIEWS, IMPORT, EXPORT, COLUMNS, *PROTOS.values())}
PLANTED = {path: (CLEAN | {path: CLEAN[path].replace("release_time", "other")},
                  f"{path}: lacks sku.release_time")
           for path in (LISTS, INTAKE, REPLY, OPTIONS, VIEWS, COLUMNS)}
PLANTED |= {path: (CLEAN | {path: CLEAN[path].replace('"gtins"', '"other"')}, f"{COLUMNS}: lacks sku.gtins")
            for path in (IMPORT, EXPORT)}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
