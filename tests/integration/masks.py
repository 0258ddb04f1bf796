# SPDX-License-Identifier: Apache-2.0
"""Cases of masks.sh, for SKUs and customers, as calls and as import rows."""
import itertools

import grpc
from nodes import given

(node,) = given()
numbers = itertools.count()
REJECTED = None

# Stored attributes, those of the request, the names in the mask, and the result.
CASES = [
    ([], ["a,b"], ["`a,b`"], {"a,b": "new"}),
    (["a,b", "c"], [], ["`a,b`"], {"c": "old"}),
    ([], ["a,b"], ["a,b"], {"a,b": "new"}),
    ([], ["a`b"], ["`a``b`"], {"a`b": "new"}),
    (["a"], ["`a`"], ["`a`"], {"a": "old", "`a`": "new"}),
    (["`a`"], [], ["`a`"], {}),
    (["fit_size"], [], ["fitSize"], REJECTED),
    (["fit_size"], [], ["fit-size"], REJECTED),
    (["fit_size"], [], ["`fitSize`"], REJECTED),
    ([], ["Colour"], ["colour"], REJECTED),
    ([], ["Colour"], ["Colour.text"], REJECTED),
    (["Colour"], [], ["Colour.text"], REJECTED),
    (["colour"], ["Colour"], ["colour"], {}),
    (["fit_size", "fitSize"], [], ["fitSize"], {"fit_size": "old"}),
    (["fit_size"], ["size"], ["fitSize", "size"], REJECTED),
    ([], ["fit_size"], ["fitSize", "fit_size"], {"fit_size": "new"}),
    (["a"], ["a.b"], ["a.b"], {"a": "old", "a.b": "new"}),
    (["colour"], ["colour"], ["colours"], {"colour": "old"}),
]


def call(kind, resource, mask):
    try:
        getattr(node, f"Upsert{kind.title()}")(**{kind: resource}, update_mask=mask)
    except grpc.RpcError as error:
        assert error.code().name == "INVALID_ARGUMENT", error
        return error.details()
    return ""


def import_row(kind, resource, mask):
    stream = node.ImportRows()
    stream.ask("opened", open={"import_id": f"i{next(numbers)}"})
    ack = stream.ask("ack", batch={"rows": [{"line": 1, kind: resource, "update_mask": mask}]})
    stream.outgoing.put(None)
    return "".join(failure.status.message for failure in ack.failures)


def texts(names, text):
    return [{"name": name, "text": text} for name in names]


def check(kind, write, case):
    stored, written, masked, wanted = case
    key = {f"{kind}_id": f"R{next(numbers)}"}
    assert not call(kind, {**key, "attributes": texts(stored, "old")}, None)
    mask = {"paths": [f"attributes.{name}" for name in masked]}
    message = write(kind, {**key, "attributes": texts(written, "new")}, mask)
    after = getattr(getattr(node, f"Get{kind.title()}")(**key), kind).attributes
    if wanted is REJECTED:
        assert "spelled similarly" in message, (case, message)
        wanted = dict.fromkeys(stored, "old")
    else:
        assert not message, (case, message)
    assert {each.name: each.text for each in after} == wanted, (case, after)


for kind, write in itertools.product(("sku", "customer"), (call, import_row)):
    for case in CASES:
        check(kind, write, case)
    print(f"ok - attribute paths of a {kind}: {write.__name__}", flush=True)
