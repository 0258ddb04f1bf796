# SPDX-License-Identifier: Apache-2.0
"""canary.py NAME PATH...: prints each file that holds canary-NAME-id or canary-NAME-query.

It reads the blocks of RocksDB's table files itself, because RocksDB would hide deleted rows.
"""

import pathlib
import sys

FOOTER_BYTES, TRAILER_BYTES = 53, 5
MAGIC = (0x88E241B785F4CFF7).to_bytes(8, "little")
COMPRESSIONS = {0: "plain", 4: "lz4"}


def varint(data, at):
    value = shift = 0
    while True:
        value |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 128:
            return value, at


def lz4_length(data, at, length):
    more = length == 15
    while more:
        length, more, at = length + data[at], data[at] == 255, at + 1
    return length, at


def lz4(data):
    size, at = varint(data, 0)
    out = bytearray()
    while True:
        token = data[at]
        literals, at = lz4_length(data, at + 1, token >> 4)
        out += data[at : at + literals]
        at += literals
        if at == len(data):
            assert len(out) == size
            return out
        distance = int.from_bytes(data[at : at + 2], "little")
        match, at = lz4_length(data, at + 2, token & 15)
        out += (out[-distance:][: match + 4] * ((match + 4) // distance + 1))[: match + 4]


def block(table, offset, size):
    kind, data = COMPRESSIONS[table[offset + size]], table[offset : offset + size]
    return kind, lz4(data) if kind == "lz4" else data


def data_blocks(table):
    """The footer points at the top of a two-level index."""
    at, handles = len(table) - FOOTER_BYTES + 1, []
    for _ in range(4):
        value, at = varint(table, at)
        handles.append(value)
    for _, partition in indexed_blocks(table, block(table, *handles[2:])[1]):
        yield from indexed_blocks(table, partition)


def indexed_blocks(table, index):
    """Of format version 5, whose index entries hold a handle, or a size delta after a shared key."""
    end = len(index) - 4 * (1 + int.from_bytes(index[-4:], "little"))
    at = offset = size = 0
    while at < end:
        shared, at = varint(index, at)
        unshared, at = varint(index, at)
        value, at = varint(index, at + unshared)
        if shared == 0:
            offset = value
            size, at = varint(index, at)
        else:
            offset, size = offset + size + TRAILER_BYTES, size + ((value >> 1) ^ -(value & 1))
        yield block(table, offset, size)


def search(file, name):
    try:
        content = file.read_bytes()
    except FileNotFoundError:
        return  # the node has deleted it since the listing
    blocks = data_blocks(content) if content.endswith(MAGIC) else []
    for kind, data in [("raw", content), *blocks]:
        for part in "id", "query":
            if f"canary-{name}-{part}".encode() in data:
                print(file, kind, part)


for top in map(pathlib.Path, sys.argv[2:]):
    for each in [top, *top.rglob("*")]:
        if each.is_file():
            search(each, sys.argv[1])
