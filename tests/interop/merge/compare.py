# SPDX-License-Identifier: Apache-2.0
"""compare.py REPACK [SEED]: random encodings in which fields recur in any order, at any depth."""
import random
import struct
import subprocess
import sys

from google.protobuf.descriptor import FieldDescriptor as Field
from souk.v1 import catalog_pb2, hold_pb2, import_pb2, merchandising_pb2

from tests.unit.json import sample_pb2

TYPES = [sample_pb2.Sample, catalog_pb2.UpsertSkuRequest, import_pb2.ImportRow,
         hold_pb2.CreateHoldResponse, merchandising_pb2.MerchandisingSpec]
ROUNDS = 600
DEPTH_MAX = 4
FIXED = {Field.TYPE_DOUBLE: (1, "<d"), Field.TYPE_FIXED64: (1, "<Q"), Field.TYPE_SFIXED64: (1, "<q"),
         Field.TYPE_FLOAT: (5, "<f"), Field.TYPE_FIXED32: (5, "<I"), Field.TYPE_SFIXED32: (5, "<i")}


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def delimited(number, content):
    return varint(number << 3 | 2) + varint(len(content)) + content


def number_of(rng, field):
    """The wire type and the bytes of one value, which is often the default."""
    value = rng.choice([0, 0, 1, 999])
    if field.type in FIXED:
        return FIXED[field.type][0], struct.pack(FIXED[field.type][1], value)
    return 0, varint(rng.choice(field.enum_type.values).number if field.enum_type else value)


def occurrence(rng, field, depth):
    if field.message_type:
        return delimited(field.number, encoding(rng, field.message_type, depth + 1))
    if field.type in (Field.TYPE_STRING, Field.TYPE_BYTES):
        return delimited(field.number, rng.choice([b"", b"", b"a", b"b" * 70]))
    if field.label == Field.LABEL_REPEATED and rng.random() < 0.5:
        return delimited(field.number, b"".join(number_of(rng, field)[1] for _ in range(rng.randrange(3))))
    wire, value = number_of(rng, field)
    return varint(field.number << 3 | wire) + value


def encoding(rng, descriptor, depth=0):
    if depth > DEPTH_MAX or not descriptor.fields:
        return b""
    # Submessages and members of oneofs recur most.
    weights = [4 if field.message_type or field.containing_oneof else 1 for field in descriptor.fields]
    pool = rng.choices(descriptor.fields, weights, k=4)
    parts = [occurrence(rng, rng.choice(pool), depth) for _ in range(rng.randrange(8 - depth))]
    if rng.random() < 0.1 and not descriptor.GetOptions().map_entry:
        parts.insert(rng.randrange(len(parts) + 1), delimited(9999, b"unknown"))
    return b"".join(parts)


def repacked(program, kind, inputs):
    output = subprocess.run([program, kind.DESCRIPTOR.full_name], check=True, stdout=subprocess.PIPE,
                            input=b"".join(struct.pack("I", len(one)) + one for one in inputs)).stdout
    at = 0
    while at < len(output):
        size, = struct.unpack_from("I", output, at)
        yield output[at + 4:at + 4 + size]
        at += 4 + size


def main(program, seed="1"):
    rng = random.Random(int(seed))
    failed = False
    for kind in TYPES:
        inputs = [encoding(rng, kind.DESCRIPTOR) for _ in range(ROUNDS)]
        wrong = [sent for sent, back in zip(inputs, repacked(program, kind, inputs), strict=True)
                 if kind.FromString(sent) != kind.FromString(back)]
        print(f"{'not ok' if wrong else 'ok'} - {kind.DESCRIPTOR.full_name}: {len(wrong)} of {ROUNDS} differ")
        if wrong:
            failed = True
            print(f"# seed {seed}, the shortest: {min(wrong, key=len).hex()}")
    return failed


sys.exit(main(*sys.argv[1:]))
