#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses an OpenAPI document that lags behind the protos. `--write` renews it.

The document has one line per path and per schema, so that changes to different RPCs merge.
"""
import json
import pathlib
import subprocess
import sys
import tempfile

import common
from google.protobuf import descriptor_pb2

DOCUMENT = "docs/openapi.json"
Field = descriptor_pb2.FieldDescriptorProto
TEXT = {"type": "string"}
SCALARS = {
    "DOUBLE": {"type": "number", "format": "double"},
    "FLOAT": {"type": "number", "format": "float"},
    "INT32 SINT32 SFIXED32": {"type": "integer", "format": "int32"},
    "UINT32 FIXED32": {"type": "integer", "format": "int64", "minimum": 0},
    "INT64 SINT64 SFIXED64": {"type": "string", "format": "int64"},
    "UINT64 FIXED64": {"type": "string", "format": "uint64"},
    "BOOL": {"type": "boolean"},
    "STRING": TEXT,
    "BYTES": {"type": "string", "format": "byte"},
}
SCALAR_OF = {Field.Type.Value(f"TYPE_{name}"): schema for names, schema in SCALARS.items()
             for name in names.split()}
WELL_KNOWN = {
    ".google.protobuf.Timestamp": {"type": "string", "format": "date-time"},
    ".google.protobuf.Duration": {"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?s$"},
    ".google.protobuf.FieldMask": TEXT,
}
ERROR = {"type": "object", "properties": {
    "code": TEXT | {"description": "The gRPC code in lower case, such as not_found."},
    "message": TEXT,
    "details": {"type": "array", "description": "The first is a google.rpc.ErrorInfo with the reason.",
                "items": {"type": "object", "properties": {
                    "type": TEXT, "value": SCALARS["BYTES"], "debug": {"type": "object"}}}}}}
HEAD = {
    "openapi": "3.1.0",
    "info": {"title": "Souk", "version": "v1", "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
             "description": "The unary RPCs in the Connect protocol. Generated from the proto files."},
    "servers": [{"url": "http://127.0.0.1:{port}", "variables": {"port": {"default": "7480"}}}],
    "security": [{"Key": []}, {}],
}
TIMEOUT = {"name": "Connect-Timeout-Ms", "in": "header", "schema": {"type": "integer", "minimum": 1}}


def reference(name, kind="schemas"):
    return {"$ref": f"#/components/{kind}/{name.lstrip('.')}"}


def content(name):
    return {"content": {"application/json": {"schema": reference(name)}}}


def described(comment):
    return {"description": comment} if comment else {}


class Api:
    """Definitions by their full name, each with a function from a source path to its comment."""

    def __init__(self, files):
        self.types, self.services, self.schemas = {}, [], {"Error": ERROR}
        for file in files:
            comments = {tuple(each.path): " ".join(f"{each.leading_comments} {each.trailing_comments}".split())
                        for each in file.source_code_info.location}
            self.add_types(f".{file.package}", file.message_type, comments, (4,))
            self.add_types(f".{file.package}", file.enum_type, comments, (5,))
            self.services += [(file.package, service, comments, (6, index))
                              for index, service in enumerate(file.service)]

    def add_types(self, scope, definitions, comments, path):
        for index, each in enumerate(definitions):
            name, place = f"{scope}.{each.name}", (*path, index)
            self.types[name] = (each, comments, place)
            self.add_types(name, getattr(each, "nested_type", ()), comments, (*place, 3))
            self.add_types(name, getattr(each, "enum_type", ()), comments, (*place, 4))

    def field(self, field):
        if field.type == Field.TYPE_MESSAGE and self.types[field.type_name][0].options.map_entry:
            return {"type": "object", "additionalProperties": self.field(self.types[field.type_name][0].field[1])}
        one = SCALAR_OF.get(field.type) or WELL_KNOWN.get(field.type_name) or reference(self.use(field.type_name))
        return {"type": "array", "items": one} if field.label == Field.LABEL_REPEATED else one

    def use(self, name):
        """Adds the schema of a message or enum, and those that it refers to."""
        definition, comments, place = self.types[name]
        if name[1:] in self.schemas:
            return name
        schema = self.schemas[name[1:]] = described(comments.get(place))
        if isinstance(definition, descriptor_pb2.EnumDescriptorProto):
            schema.update(type="string", enum=[value.name for value in definition.value])
            return name
        schema.update(type="object", properties={})
        for index, field in enumerate(definition.field):
            comment = comments.get((*place, 2, index), "")
            if field.HasField("oneof_index") and not field.proto3_optional:
                rivals = [each.json_name for each in definition.field
                          if each.HasField("oneof_index") and each.oneof_index == field.oneof_index]
                comment = f"{comment} At most one of {', '.join(rivals)}.".strip()
            schema["properties"][field.json_name] = self.field(field) | described(comment)
        return name

    def paths(self):
        for package, service, comments, place in self.services:
            for index, method in enumerate(service.method):
                if not method.client_streaming and not method.server_streaming:
                    yield f"/{package}.{service.name}/{method.name}", {"post": {
                        "operationId": method.name, "tags": [service.name],
                        **described(comments.get((*place, 2, index))),
                        "parameters": [reference("Timeout", "parameters")],
                        "requestBody": {"required": True, **content(self.use(method.input_type))},
                        "responses": {"200": {"description": "OK", **content(self.use(method.output_type))},
                                      "default": reference("Error", "responses")}}}


def members(entries):
    return ",\n".join(f"{json.dumps(key)}: {json.dumps(value, separators=(',', ':'))}" for key, value in entries)


def document(tree):
    files = [path.removeprefix("proto/") for path in tree.sources(".proto") if path.startswith("proto/souk/v1/")]
    with tempfile.TemporaryDirectory() as folder:
        out = pathlib.Path(folder, "descriptors")
        subprocess.run(["protoc", "-I", "proto", "-I", "/usr/include", "--include_imports", "--include_source_info",
                        f"--descriptor_set_out={out}", *files], cwd=tree.root, check=True)
        api = Api(descriptor_pb2.FileDescriptorSet.FromString(out.read_bytes()).file)
    paths = members(sorted(api.paths()))
    shared = {"parameters": {"Timeout": TIMEOUT}, "securitySchemes": {"Key": {"type": "http", "scheme": "bearer"}},
              "responses": {"Error": {"description": "The header Souk-Reason has the reason.", **content("Error")}}}
    return (f'{{\n{members(HEAD.items())},\n"paths": {{\n{paths}\n}},\n"components": {{\n{members(shared.items())},\n'
            f'"schemas": {{\n{members(sorted(api.schemas.items()))}\n}}}}}}\n')


def violations(tree):
    wanted = document(tree)
    if tree.planted and (tree.root / "old").exists():
        found = document(common.Tree(tree.root / "old", planted=True))
    else:
        found = tree.read(DOCUMENT)
    json.loads(wanted)
    return [] if found == wanted else [f"{DOCUMENT} is stale; run tests/check/openapi.py --write"]


PATH = "proto/souk/v1/a.proto"
PROTO = """syntax = "proto3";
package souk.v1;
service A { rpc Get(R) returns (R); }
message R { map<string, S> s = 1; }
message S { int64 n = 1; }
"""
CLEAN = {PATH: PROTO, f"old/{PATH}": PROTO}
PLANTED = {
    "rpc": (CLEAN | {PATH: PROTO.replace("Get", "Put")}, "stale"),
    "field": (CLEAN | {PATH: PROTO.replace("int64", "int32")}, "stale"),
}

if __name__ == "__main__":
    if "--write" in sys.argv[1:]:
        (common.TOP / DOCUMENT).write_text(document(common.Tree(common.TOP)), encoding="utf-8")
    common.main(violations, PLANTED, CLEAN)
