# SPDX-License-Identifier: Apache-2.0
"""Serves the page in shop/ on loopback, until the process ends."""
import http.server
import json
import pathlib
import threading
from collections.abc import Callable
from typing import Any

FILES = {"/": ("index.html", "text/html; charset=utf-8"), "/shop.js": ("shop.js", "text/javascript")}


def serve(config: Callable[[], dict[str, Any]]) -> str:
    """Returns the page's origin. `config` makes its config.json."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path = self.path.partition("?")[0]
            if path == "/config.json":
                body, kind = json.dumps(config()).encode(), "application/json"
            elif path in FILES:
                body, kind = (pathlib.Path(__file__).parent / "shop" / FILES[path][0]).read_bytes(), FILES[path][1]
            else:
                self.send_error(http.HTTPStatus.NOT_FOUND)
                return
            self.send_response(http.HTTPStatus.OK)
            self.send_header("Content-Type", kind)
            self.send_header("Cache-Control", "no-store")
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            """Keeps requests out of the tour's output."""

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
