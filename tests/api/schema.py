# SPDX-License-Identifier: Apache-2.0
"""The public RPCs and their messages, read from the protos."""
import dataclasses
import pathlib
import subprocess

from google.protobuf import descriptor_pb2, message_factory

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"


@dataclasses.dataclass(frozen=True)
class Method:
    name: str
    path: str
    request: type
    response: type
    client_streaming: bool
    server_streaming: bool


def load():
    packed = subprocess.check_output(
        ["protoc", "-I", PROTO, "-I", "/usr/include", "--include_imports", "-o", "/dev/stdout",
         *sorted(PROTO.glob("souk/v1/*.proto"))])
    files = descriptor_pb2.FileDescriptorSet.FromString(packed).file
    types = message_factory.GetMessages(files)
    return {rpc.name: Method(rpc.name, f"/{file.package}.{service.name}/{rpc.name}",
                             types[rpc.input_type[1:]], types[rpc.output_type[1:]],
                             rpc.client_streaming, rpc.server_streaming)
            for file in files for service in file.service for rpc in service.method}


METHODS = load()


def is_repeated(field):
    return field.label == field.LABEL_REPEATED


def walk(message):
    """The message and all of Souk's messages within it."""
    yield message
    for field, value in message.ListFields():
        kind = field.message_type
        if kind and kind.full_name.startswith("souk.") and not kind.GetOptions().map_entry:
            for child in value if is_repeated(field) else [value]:
                yield from walk(child)
