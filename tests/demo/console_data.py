# SPDX-License-Identifier: Apache-2.0
"""Checks that a running demo has data for every page of the console.

    console_data.py SOUK ADDRESS
"""
import json
import subprocess
import sys

# For each command that reads what a page shows, the members of its output that must not be empty.
WANTED = {
    "status": "nodes shards last_backup_time",
    "sku list --query candle": "skus",
    "stock movements WINTER-01": "movements",
    "stock forecast WINTER-01": "forecasts",
    "hold find --ready": "orders",
    "stock review reorder": "items",
    "rec --placement home-page": "items rules",
    "merchandising get": "rules promotions priceLists segments experiments contentSlots triggers",
    "price redemptions --promotion winter-sale": "redemptions",
    "report personal-home --currency EUR": "rows",
    "customer timeline anna": "entries",
}

for command, members in WANTED.items():
    output = json.loads(subprocess.check_output([sys.argv[1], "--address", sys.argv[2], *command.split(), "-o", "json",
                                                 "--deadline", "60s"]))
    for member in members.split():
        assert output.get("spec", output).get(member), f"souk {command} has no {member}, only {list(output)}"
