# SPDX-License-Identifier: Apache-2.0
"""souk call: against Python's JSON mapping for every RPC, and against a real node."""
import concurrent.futures
import contextlib
import importlib
import json
import random
import subprocess

from google.protobuf import json_format, symbol_database
from google.protobuf.descriptor import FieldDescriptor
from world import SOUK, STUBS, grpc, same

SEED = 7
DEPTH_MAX = 4


def souk_call(address, *words, stdin=""):
    return subprocess.run([SOUK, "--address", address, "call", *words], input=stdin, text=True,
                          capture_output=True, timeout=60, check=False)


def responses(address, *words, stdin=""):
    done = souk_call(address, *words, "-o", "jsonl", stdin=stdin)
    assert done.returncode == 0, (words, done.stderr)
    return [json.loads(line) for line in done.stdout.splitlines()]


def public_methods():
    """Every RPC in the .proto files, by its full name."""
    files = [importlib.import_module(f"souk.v1.{path.stem}").DESCRIPTOR
             for path in sorted((STUBS / "souk/v1").glob("*_pb2.py"))]
    return {f"{service.full_name}/{method.name}": method for file in files
            for service in file.services_by_name.values() for method in service.methods}


def random_scalar(rng, field):
    choices = {
        FieldDescriptor.CPPTYPE_INT32: [0, -2**31, 2**31 - 1],
        FieldDescriptor.CPPTYPE_UINT32: [0, 2**32 - 1],
        FieldDescriptor.CPPTYPE_INT64: [0, -2**63, 2**63 - 1],
        FieldDescriptor.CPPTYPE_UINT64: [0, 2**64 - 1],
        FieldDescriptor.CPPTYPE_DOUBLE: [0.0, rng.random(), -1e300, float("inf")],
        FieldDescriptor.CPPTYPE_FLOAT: [0.0, 0.1, -2.5e30],
        FieldDescriptor.CPPTYPE_BOOL: [False, True],
        FieldDescriptor.CPPTYPE_STRING: ["plain", "\"\\\n\x1b é \U0001f6d2"],
    }
    if field.type == FieldDescriptor.TYPE_BYTES:
        return rng.randbytes(rng.randrange(5))
    if field.enum_type:
        return rng.choice(field.enum_type.values).number
    return rng.choice(choices[field.cpp_type])


def fill(rng, message, depth=0):
    """Gives every field a value, and one member of each oneof."""
    descriptor = message.DESCRIPTOR
    if descriptor.full_name == "google.protobuf.FieldMask":
        message.paths.extend(["sku_id", "price.units"])
    elif descriptor.full_name in ("google.protobuf.Timestamp", "google.protobuf.Duration"):
        message.seconds, message.nanos = rng.randrange(2**33), rng.choice([0, 5, 5000, 5000000])
    elif depth < DEPTH_MAX:
        for field in rng.sample(list(descriptor.fields), len(descriptor.fields)):
            fill_field(rng, message, field, depth + 1)
    message.SetInParent()
    return message


def fill_field(rng, message, field, depth):
    value, inner = getattr(message, field.name), field.message_type
    repeated = field.label == FieldDescriptor.LABEL_REPEATED
    if inner and inner.GetOptions().map_entry:
        key, item = random_scalar(rng, inner.fields[0]), inner.fields[1]
        if item.message_type:
            fill(rng, value[key], depth)
        else:
            value[key] = random_scalar(rng, item)
    elif inner:
        fill(rng, value.add() if repeated else value, depth)
    elif repeated:
        value.extend(random_scalar(rng, field) for _ in range(2))
    else:
        setattr(message, field.name, random_scalar(rng, field))


class Mock(grpc.GenericRpcHandler):
    """Records the requests of any method and returns one prepared response."""

    def __init__(self):
        self.path, self.requests, self.response = "", [], b""

    def service(self, details):
        self.path = details.method
        return grpc.stream_stream_rpc_method_handler(self.respond)

    def respond(self, requests, _context):
        self.requests = list(requests)
        yield self.response


@contextlib.contextmanager
def mock_server():
    mock = Mock()
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), handlers=[mock])
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    try:
        yield mock, f"127.0.0.1:{port}"
    finally:
        server.stop(0)


def test_every_rpc_is_listed_and_maps_json_as_python_does(_world):
    rng, methods, types = random.Random(SEED), public_methods(), symbol_database.Default()
    with mock_server() as (mock, address):
        listed = {row["method"] for row in responses(address)}
        same({name for name in listed if name.startswith("souk.")}, set(methods))
        for name, method in methods.items():
            request = fill(rng, types.GetPrototype(method.input_type)())
            response = fill(rng, types.GetPrototype(method.output_type)())
            mock.response = response.SerializeToString()
            text = json.dumps(json_format.MessageToDict(
                request, preserving_proto_field_name=rng.random() < 0.5))
            same(responses(address, name, "-", stdin=text), [json_format.MessageToDict(response)])
            same(mock.path, f"/{name}")
            same([request.FromString(sent) for sent in mock.requests], [request])


def test_a_write_gets_an_idempotency_key_and_is_replayed_with_the_same_one(world):
    server = world.shared
    sku = server.sku(world.name(), 10)
    hold = {"lines": [{"skuId": sku, "quantity": 1}]}
    for _ in range(2):
        responses(server.address, "HoldService/CreateHold", json.dumps(hold))
    same(server.level(sku).held, 2)
    for _ in range(2):
        responses(server.address, "CreateHold", json.dumps({**hold, "request_id": f"{sku}-own"}))
    same(server.level(sku).held, 3)
    for _ in range(2):
        batch, = responses(server.address, "BatchCreateHolds", json.dumps({"requests": [hold] * 3}),
                           "--request-id", f"{sku}-batch")
    same([result["replayed"] for result in batch["results"]], [True] * 3)
    same(server.level(sku).held, 6)


def test_get_outcome_is_not_given_a_key_of_its_own(world):
    done = souk_call(world.shared.address, "GetOutcome", '{"sku_id": "any"}')
    same(done.returncode, 1)
    assert "request_id" in done.stderr, done.stderr


def test_a_bad_request_is_a_usage_error_that_names_its_cause(world):
    for words, cause in [
        (["Nothing"], "`souk call` lists them"),
        (["CreateHold", '{"lines": [{"quantity": "many"}]}'], "lines[0].quantity: expected an"),
        (["GetHold", "{}", "--request-id", "k"], "takes no idempotency key"),
        (["CreateHold", '{"request_id": "a"}', "--request-id", "b"], "another request_id"),
        (["GetHold", "{}", "--limit", "1"], "only to streaming"),
    ]:
        done = souk_call(world.shared.address, *words)
        same((done.returncode, done.stdout), (2, ""))
        assert cause in done.stderr, done.stderr


def test_a_stream_sends_lines_until_one_is_invalid(world):
    server = world.shared
    sku = server.sku(world.name(), 10)
    line = json.dumps({"requests": [{"lines": [{"sku_id": sku, "quantity": 1}]}]})
    done = souk_call(server.address, "StreamHolds", stdin=f"{line}\n\n{line}\n{{oops\n{line}\n")
    same(done.returncode, 2)
    assert "line 4: invalid JSON" in done.stderr, done.stderr
    same(done.stdout.count("holdId"), 2)
    same(server.level(sku).held, 2)


def test_a_stream_ends_at_its_limit_and_skips_a_node_that_is_down(world):
    sku = world.shared.sku(world.name(), 4)
    with mock_server() as (_, stopped):
        pass
    first, = responses(f"{stopped},{world.shared.address}", "WatchStock",
                       json.dumps({"sku_ids": [sku]}), "--limit", "1", "--proto-names")
    assert f'"sku_id": "{sku}"' in json.dumps(first), first


def test_attribute_names_in_a_mask_are_not_converted(world):
    address = world.shared.address
    for kind in "sku", "customer":
        key = {f"{kind}Id": world.name()}

        def upsert(mask, kind=kind, key=key, **texts):
            resource = {**key, "attributes": [{"name": name, "text": text} for name, text in texts.items()]}
            request = {kind: resource, "updateMask": mask}
            return souk_call(address, f"Upsert{kind.title()}", json.dumps(request))

        def stored(kind=kind, key=key):
            found, = responses(address, f"Get{kind.title()}", json.dumps(key))
            return {one["name"]: one["text"] for one in found[kind].get("attributes", [])}

        same(upsert("*", **{"fitSize": "S", "fit_size": "s", "a,b": "c"}).returncode, 0)
        same(upsert("attributes.fitSize,attributes.`a,b`", fitSize="M").returncode, 0)
        same(stored(), {"fitSize": "M", "fit_size": "s"})
        refused = upsert("attributes.fitSize", fit_size="l")
        same(refused.returncode, 2)
        assert "use attributes.fit_size to write" in refused.stderr, refused.stderr
        same(upsert("attributes.fitSize,attributes.fit_size", fit_size="l").returncode, 0)
        same(stored(), {"fit_size": "l"})
        same(upsert("attributes.fitSize", fitSize="M").returncode, 0)
        same(upsert("attributes.`fitSize`", fit_size="unused").returncode, 0)
        same(stored(), {"fit_size": "l"})
