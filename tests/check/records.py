#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses a stored record with a writer and a reader of its own; see shard/base/wire.h."""
import re
from collections.abc import Iterator

import common

GUARDED = ("shard/inventory/", "shard/customer/", "shard/placement/", "shard/base/sale",
           "shard/backup/", "shard/storage/ancestry", "shard/storage/meta_row",
           "shard/storage/snapshot_format", "server/host/read_index")
PRIMITIVE = re.compile(r"\b(?:encode|read)_(?:u8|le32|le64|be64|varint|zigzag|bytes|raw)\(")
FUNCTION = re.compile(r"^(?:\w[^\n;(]*[ *])?(\w+)\([^;{]*\)\n\{\n.*?^\}", re.MULTILINE | re.DOTALL)
# A key's id is appended to a buffer named `key`, or parsed by one of KEY_PARSERS.
KEY_WRITE = re.compile(r"encode_(?:u8|be64)\(&?(?:\w+(?:->|\.))*key,")
KEY_READ = re.compile(r"read_(?:u8|be64)\(")
KEY_PARSERS = {
    "shard/inventory/price/redemption_archive.c": "walk_find",
    "shard/inventory/price/redemption_table.c": "count_load|redemption_load",
    "shard/inventory/state/heritage.c": "fence_load_row",
    "shard/inventory/state/load.c": "load_shard_row|load_part|load_hold_link",
}
# The functions that may use any primitive, by file.
ALLOWED = {
    # Fingerprints and digests are hashed, and never read.
    "shard/customer/command.c": "customer_(erase|upsert)_fingerprint",
    "shard/inventory/catalog/location_forms.c": "location_fingerprint",
    "shard/inventory/catalog/product_forms.c": "product_fingerprint",
    "shard/inventory/catalog/sku_forms.c": "sku_fingerprint|money_fingerprint",
    "shard/inventory/command/command.c": r"command_put\w*|inventory_command_fingerprint",
    "shard/inventory/lot/lot_rows.c": "digest_take",
    "shard/inventory/state/digest.c": r"digest_\w+|inventory_digest",
    # These build ids and checksums, which are only compared.
    "shard/customer/erased.c": "erased_mark",
    "shard/customer/orders.c": "orders_erase",
    "shard/inventory/query/token.c": "token_encode",
    # These join names with separators.
    "shard/inventory/delivery/delivery_list.c": "list_token",
    "shard/inventory/delivery/packing_list.c": "put_name|packing_append",
    "shard/inventory/lot/lot_early.c": "early_add",
    "shard/inventory/lot/lot_piece.c": "piece_add_serial",
    "shard/customer/persona_records.c": "actor_name_(un)?pack",
    # These read or replace a time, or skip bytes, without decoding the record.
    "shard/customer/persona_row.c": "links_wire",
    "shard/inventory/query/feed.c": "feed_first_visit",
    "shard/inventory/rewind/rewind.c": "rewind_(splice|head|part|redemption)",
}


def file_violations(path: str, text: str) -> Iterator[str]:
    functions = list(FUNCTION.finditer(text))
    for call in PRIMITIVE.finditer(text):
        at = call.start()
        name = next((found[1] for found in functions if found.start() < at < found.end()), "a macro")
        parses_key = KEY_READ.match(text, at) and re.fullmatch(KEY_PARSERS.get(path, ""), name)
        if not (parses_key or KEY_WRITE.match(text, at) or re.fullmatch(ALLOWED.get(path, ""), name)):
            line = text.count("\n", 0, at) + 1
            yield f"{path}:{line}: {name} calls {call[0][:-1]}; describe the record with wire.h"


def violations(tree: common.Tree) -> list[str]:
    return [line for path in tree.sources(".c", ".h") if path.startswith(GUARDED)
            for line in file_violations(path, tree.read(path))]


def function(name: str, statement: str) -> str:
    return f"static void {name}(void)\n{{\n    {statement};\n}}\n"


PLANTED = {
    "a writer": ({"shard/customer/x.c": function("put", "encode_varint(out, 1)")},
                 "x.c:3: put calls encode_varint"),
    "a reader": ({"shard/placement/x.c": function("get", "read_be64(in)")}, "get calls read_be64"),
    "a macro": ({"shard/inventory/x.h": "#define GET read_u8(in)\n"}, "a macro calls"),
    "beside an allowed function": (
        {"shard/inventory/state/digest.c": function("digest_x", "") + function("put", "encode_u8(out, 1)")},
        "put calls"),
    "an allowed name elsewhere": ({"shard/inventory/x.c": function("digest_x", "encode_u8(out, 1)")},
                                  "digest_x calls"),
    "a value in a key's parser": (
        {"shard/inventory/state/load.c": function("load_part", "read_varint(in)")}, "load_part calls"),
}
CLEAN = {
    "shard/inventory/x.c": function("x_wire", "wire_u64(wire, &x)") + function("x_key", "encode_be64(key, 1)"),
    "shard/inventory/state/digest.c": function("digest_x", "encode_u8(out, 1)"),
    "shard/inventory/state/load.c": function("load_part", "read_be64(in)"),
    "shard/raft/x.c": function("put", "encode_varint(out, 1)"),
}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
