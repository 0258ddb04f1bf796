# SPDX-License-Identifier: Apache-2.0
"""The cases of sdk_install.sh. It installs the last commit."""
import os
import pathlib
import sys
import tempfile
import textwrap

import fixture
from main import TOP, blocks, shell

TRACED_PYTHON = """
import asyncio, os, souk
from opentelemetry import trace
from opentelemetry.instrumentation.grpc import GrpcAioInstrumentorClient, GrpcInstrumentorClient
from opentelemetry.sdk.trace import TracerProvider
trace.set_tracer_provider(TracerProvider())
GrpcInstrumentorClient().instrument()
GrpcAioInstrumentorClient().instrument()
addresses = os.environ["SOUK_ADDRESS"]
{blocking}
async def main():
{asynchronous}
        async with client.watch_stock(sku_ids=["MUG"]) as watch:
            await anext(watch)
        [error] = await asyncio.gather(client.get_sku(sku_id="unknown"), return_exceptions=True)
        assert isinstance(error, souk.errors.NotFoundError), error
asyncio.run(main())
"""
TRACED_NODE = """
const { GrpcInstrumentation } = require("@opentelemetry/instrumentation-grpc");
new (require("@opentelemetry/sdk-trace-node").NodeTracerProvider)().register();
new GrpcInstrumentation().enable();
require("@grpc/grpc-js");
(async () => {
  const client = new (await import("souk-client")).Client(process.env.SOUK_ADDRESS);
  const error = await client.getSku({ skuId: "unknown" }).catch((failure) => failure);
  require("assert")(error instanceof require("souk-client").SoukError && error.reason === "NOT_FOUND");
  for await (const _ of client.watchStock({ skuIds: ["MUG"] })) break;
  client.close();
})();
"""
JEST = """
const { Client } = require("souk-client");
const { HoldState } = require("souk-client/v1");
const client = new Client(process.env.SOUK_ADDRESS);
afterAll(() => client.close());
test("calls work, and errors have their details", async () => {
  expect((await client.createHold({ lines: [{ skuId: "MUG", quantity: 1n }] })).hold.state).toBe(HoldState.HELD);
  const error = await client.createHold({ lines: [{ skuId: "MUG", quantity: 999n }] }).catch((failure) => failure);
  expect(error.metadata["lines[0].requested"]).toBe("999");
});
test.each([
  ["setStock", { skuId: "MUG", locationId: "berlin", expectedOnHandd: 1 }, "has no field expectedOnHandd"],
  ["createHold", { lines: [{ skuId: "MUG", quantty: 1 }] }, "lines[0] has no field quantty"],
  ["createHold", { lines: [{ sku_id: "MUG" }] }, "write skuId"],
  ["createHold", { lnies: [] }, "write lines"],
  ["recommend", { customerId: "ann" }, 'write actor: { case: "customerId"'],
  ["recommend", { actor: { customerId: "ann" } }, "must be { case, value }"],
  ["createHold", { requestTime: new Date() }, "google.protobuf.Timestamp"],
])("%s refuses %j", (method, request, message) => expect(client[method](request)).rejects.toThrow(message));
test("other members of a cart line warn once, or throw under strict", async () => {
  const warn = jest.spyOn(process, "emitWarning").mockImplementation(() => {});
  const request = { lines: [{ skuId: "MUG", quantity: 1n, title: "Mug", sku_id: "MUG" }], code: "SAVE", model: "m" };
  for (const _ of [1, 2]) await client.releaseHold({ holdId: (await client.createHold(request)).hold.holdId });
  expect(warn.mock.calls.map(([text]) => text.match(/no field (.*?),/)[1])).toEqual(["title", "sku_id", "code", "model"]);
  warn.mockRestore();
  const strict = new Client(process.env.SOUK_ADDRESS, { strict: true });
  await expect(strict.createHold(request)).rejects.toThrow("lines[0] has no field title");
  await expect(strict.watchStock({ title: "Mug" }).next()).rejects.toThrow("has no field title");
  strict.close();
});
test("a shared configuration works, with one warning per name", async () => {
  const warn = jest.spyOn(process, "emitWarning").mockImplementation(() => {});
  for (const _ of [1, 2]) {
    new Client(process.env.SOUK_ADDRESS, { database: "shop", timeout: 1, tls: { ca: "ca.pem" } }).close();
    await client.recommend({}, { timeout: 9, timeoutMs: 9000 });
    client.watchStock({}, { timeoutMs: 1 });
  }
  expect(warn.mock.calls.map(([text]) => text.match(/unknown (.*);/)[1])).toEqual([
    "client option database", "client option timeout", "tls option ca", "call option timeout", "stream option timeoutMs"]);
  expect(warn.mock.calls[1][0]).toContain("write timeoutMs");
});
"""
STRINGS = """
import os, pytest, souk
def test_a_string_is_no_list() -> None:
    with souk.Client(os.environ["SOUK_ADDRESS"]) as client:
        with pytest.raises(TypeError, match="seeds is a repeated"):
            client.recommend(seeds="MUG")  # type: ignore[arg-type]
        with pytest.raises(TypeError, match="placements.0..stock.location_ids is a repeated"):
            client.recommend_page(placements=iter([{"stock": {"location_ids": "berlin"}}]))
        with pytest.raises(TypeError, match="category_path is a repeated"):
            client.stream_catalog(source_id="erp", source_epoch=1).send([{"sku": {"category_path": "Mugs"}}])
        page = client.recommend_page(placements=iter([{"seeds": ["MUG"]}]), seeds=iter(["MUG"]), cart={"A"}, session_items=["B"])
        assert len(page.placements) == 1
"""


def main(work, cluster, proxy):
    def run(script):
        return shell(script, work, SOUK_URL=f"file://{TOP}", SOUK_ADDRESS=proxy.address,
                     PATH=f"{work}/venv/bin:{cluster.bin}:{os.environ['PATH']}")

    def traced(script):
        proxy.calls.clear()
        run(script)
        assert proxy.calls and all("traceparent" in call for call in proxy.calls), proxy.calls

    checkout, warehouse = blocks("Python", "python")
    for name, text in {
            "package.json": "{}", "shop.test.js": JEST, "traced.js": TRACED_NODE, "test_strings.py": STRINGS,
            "test_shop.py": blocks("A node for your tests", "python")[0],
            "typo.py": 'import souk\nsouk.Client("").create_hold(linez=[])\n',
            "traced.py": TRACED_PYTHON.format(
                blocking=checkout + textwrap.indent(warehouse, "    "),
                asynchronous=textwrap.indent(blocks("Python with asyncio", "python")[0], "    "))}.items():
        (work / name).write_text(text)
    run("python3 -m venv venv; ln -s /bin/false venv/bin/protoc; ln -s /bin/false venv/bin/grpc_python_plugin")
    run(blocks("Installing from git", "sh")[0])
    print("ok - pip and npm install from a git URL without protoc", flush=True)
    run(blocks("Building a package", "console")[0].replace("$ souk", f"souk --address {cluster.addresses}"))
    run("pip install -q pytest==8.4.2 mypy==1.18.2 types-protobuf opentelemetry-sdk opentelemetry-instrumentation-grpc")
    run("pytest -q test_shop.py test_strings.py >&2 && mypy --warn-unused-ignores test_strings.py >&2")
    assert 'Unexpected keyword argument "linez"' in run("! mypy typo.py")
    print("ok - the manual's fixture works, and mypy finds a misspelled field", flush=True)
    run("npm install --no-audit --no-fund --loglevel=error jest@29 @opentelemetry/api @opentelemetry/sdk-trace-node "
        "@opentelemetry/instrumentation-grpc && npx jest shop.test.js")
    print("ok - the npm package works under Jest, and refuses misspelled fields", flush=True)
    traced("python traced.py")
    traced("node traced.js")
    print("ok - OpenTelemetry traces calls and streams in Python and Node.js")


with (tempfile.TemporaryDirectory(prefix="souk-sdk-test-") as name,
      fixture.Cluster(pathlib.Path(sys.argv[1]).resolve() / "bin", pathlib.Path(name)) as cluster,
      fixture.Proxy(cluster) as proxy):
    main(pathlib.Path(name), cluster, proxy)
