# SPDX-License-Identifier: Apache-2.0
"""A few reads a second while the demo stays up, so that the console's charts move."""
import contextlib
import random
import subprocess
import threading
import time

from tour_node import Node

PAUSE_S = 0.4
READS = (("rec", "--placement", "trending"), ("rec", "--placement", "new"), ("rec", "--placement", "for-you"),
         ("sku", "list", "--limit", "20"), ("stock", "list", "--limit", "20"))


def start(nodes: list[Node]) -> None:
    """Runs until the process ends. Failures are expected, since the user may kill nodes."""
    def browse() -> None:
        while True:
            with contextlib.suppress(subprocess.TimeoutExpired):
                random.choice(nodes).souk.run(*random.choice(READS))
            time.sleep(random.expovariate(1 / PAUSE_S))

    threading.Thread(target=browse, daemon=True).start()
