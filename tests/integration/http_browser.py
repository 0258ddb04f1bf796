# SPDX-License-Identifier: Apache-2.0
"""The cases of http_browser.sh."""
import http.server
import json
import pathlib
import subprocess
import sys
import threading
import time

from browser import WAIT_S, Browser

SOUK, ADDRESS, HTTP_PORT, FOLDER = sys.argv[1:]
URL = f"http://127.0.0.1:{HTTP_PORT}"
HELPERS = f"""
var registry = stock.createFileRegistry(stock.fromBinary(stock.FileDescriptorSetSchema,
    new Uint8Array({list(pathlib.Path(FOLDER, "descriptors").read_bytes())})));
var client = (service, options) => stock.createClient(registry.getService("souk.v1." + service),
    stock.createConnectTransport({{baseUrl: "{URL}", ...options}}));
var once = () => ({{requestId: crypto.randomUUID(), requestTime: stock.timestampNow()}});
var failure = (call) => call.then(() => null, (error) => ({{code: stock.Code[error.code],
    reason: error.findDetails(registry.getMessage("google.rpc.ErrorInfo"))[0]?.reason}}));
"""


class BlankPage(http.server.BaseHTTPRequestHandler):
    """A shop's page. Souk's own admin pages forbid requests to other origins."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()


SHOP = http.server.ThreadingHTTPServer(("127.0.0.1", 0), BlankPage)
ORIGIN = f"http://127.0.0.1:{SHOP.server_port}"
threading.Thread(target=SHOP.serve_forever, daemon=True).start()


def souk(*words):
    done = subprocess.run([SOUK, "--address", ADDRESS, *words, "-o", "json"], check=True, capture_output=True)
    return json.loads(done.stdout)


def visit(page, url):
    page.send("Page.navigate", url=url)
    deadline = time.monotonic() + WAIT_S
    while page.evaluate("document.readyState == 'complete' && location.href") != url:
        assert time.monotonic() < deadline, f"{url} did not load"
        time.sleep(0.1)
    page.evaluate(pathlib.Path(FOLDER, "stock.js").read_text(encoding="utf-8") + HELPERS + "0")


def run(page, body):
    return page.evaluate(f"(async () => {{ {body} }})()")


def checks_out_on_its_own_origin(page):
    visit(page, f"{URL}/")
    for binary in ("false", "true"):
        assert run(page, f"""
            const options = {{useBinaryFormat: {binary}}};
            let session;
            const found = await client("RecommendService", options).recommend({{}}, {{timeoutMs: 20000}});
            const holds = client("HoldService", options);
            const lines = (quantity) => [{{skuId: found.items[0].skuId, locationId: "berlin", quantity}}];
            const made = await holds.createHold({{...once(), lines: lines(2n)}},
                {{onTrailer: (trailers) => session = trailers.get("souk-session-bin")}});
            return [String(made.hold.lines[0].quantity), stock.decodeBinaryHeader(session).length > 0,
                    await failure(holds.createHold({{...once(), lines: lines(99n)}}))];
        """) == ["2", True, {"code": "FailedPrecondition", "reason": "INSUFFICIENT_STOCK"}]


def cannot_write_from_another_origin(page):
    visit(page, f"{ORIGIN}/")
    assert run(page, f"""
        await fetch("{URL}/souk.v1.LocationService/UpsertLocation", {{method: "POST", mode: "no-cors",
            body: JSON.stringify({{...once(), requestTime: new Date(), location: {{locationId: "a"}}}})}})
            .catch(() => null);
        return failure(client("LocationService").upsertLocation({{...once(), location: {{locationId: "b"}}}}));
    """)
    assert len(souk("location", "list")["locations"]) == 1


def shops_with_a_publishable_key(page):
    key = souk("key", "create", "--role", "publishable", "--origin", ORIGIN)["secret"]
    visit(page, f"{ORIGIN}/")
    assert run(page, f"""
        const keyed = {{headers: {{authorization: "Bearer {key}"}}, timeoutMs: 20000}};
        const {{stock: flags}} = (await client("RecommendService").recommend({{}}, keyed)).items[0];
        return [flags.inStock, String(flags.available),
                await failure(client("CustomerService").getCustomer({{customerId: "ann"}}, keyed))];
    """) == [True, "0", {"code": "PermissionDenied", "reason": "PERMISSION_DENIED"}]


souk("location", "put", "berlin")
souk("sku", "put", "MUG", "--name", "Mug")
souk("stock", "adjust", "MUG", "berlin", "+30", "--reason", "receipt")
browser = Browser(f"{FOLDER}/profile")
try:
    for case in (checks_out_on_its_own_origin, cannot_write_from_another_origin, shops_with_a_publishable_key):
        case(browser)
        print("ok -", case.__name__)
finally:
    browser.close()
