# SPDX-License-Identifier: Apache-2.0
"""The walk of deploy/demo: a node, a store, and steps that check every answer."""
import argparse
import concurrent.futures
import hashlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import tour_cluster
import tour_files
import tour_scale
import tour_shoppers
from tour_node import POLL_S, Node, StepFailed, check, moment, stop_all

IMPORT_LIMIT_S = 900
AWAY_S = 10  # of a node that is killed after the walk
EXPIRY_TTL_S = 2
EXPIRY_LIMIT_S = 20
TREND_LIMIT_S = 5
PURCHASES_MAX = 20
EVENTS_MAX = 50000000
SEED_MAX = 2**63 - 1
STREAM_PAIRS = 500
# The steps that run without --full.
SHORT_TOUR = {"start", "import", "last unit", "stream", "recommendation", "sold out", "console",
              "shop", "three nodes", "leader dies", "scale"}


class Tour:
    """The steps, in order; each is told before it is checked."""

    def __init__(self, options, nodes, work):
        self.options, self.nodes, self.work = options, nodes, work
        self.node, self.souk = nodes[0], nodes[0].souk
        self.holds = []
        self.seed = None
        self.clicked = []  # by the newcomer, oldest first
        self.explained = None  # their last answer
        self.lamp, self.bought = None, 0
        self.place = None  # where something trends
        self.shop = None  # the URL of the example shop

    # --- Telling -------------------------------------------------------------------------

    @staticmethod
    def say(text=""):
        print(text, flush=True)

    def show(self, *words):
        """What a person would type, with the words that matter."""
        self.say("   $ souk " + " ".join(map(str, words)))

    # --- Small helpers -------------------------------------------------------------------

    def level(self, sku, location):
        return self.souk.ask("stock", "get", sku, location)

    def levels(self, sku):
        return self.souk.ask("stock", "get", sku)["levels"]

    def in_stock(self, sku):
        return sum(max(0, level["available"]) for level in self.levels(sku))

    def free_levels(self, count):
        """Levels of different SKUs that nobody holds anything of."""
        found = {}
        for level in self.souk.ask("stock", "list", "--limit", 500)["levels"]:
            if level["held"] == 0 and level["committed"] == 0 and level["available"] > 0:
                found.setdefault(level["sku_id"], level)
        check(len(found) >= count, "the store has too few free SKUs")
        return list(found.values())[:count]

    def name(self, sku):
        return self.souk.ask("sku", "get", sku).get("name", sku)

    # --- Steps ---------------------------------------------------------------------------

    def step_start(self):
        """Start a node"""
        if len(self.nodes) > 1 and self.nodes[1].data.exists():
            with tour_scale.resumed(self):
                tour_cluster.start_again(self.nodes)
            self.say("   The data directory belongs to a three-node cluster; starting all nodes.")
        else:
            self.node.start()
        self.say(f"   soukd serves gRPC on {self.souk.address}; its data directory is {self.node.data}")

    def step_import(self):
        """Import the catalogue, stock and customer history"""
        if self.options.data:
            files = [("online-retail", pathlib.Path(self.options.data))]
        else:
            wanted = ("demo", "store", self.work / "store", "--seed", self.options.seed,
                      "--events", self.options.events, "--variants")
            files = [(entry["kind"], pathlib.Path(entry["path"]))
                     for entry in self.souk.ask(*wanted)["files"]]
        for kind, path in files:
            rejects = ("--rejects", self.work / f"{kind}.rejects.csv")
            print(f"   $ souk import {kind} {path.name}", end="", flush=True)
            done = self.souk.ask("import", kind, path, *rejects, limit_s=IMPORT_LIMIT_S)
            check(done["rejected"] == 0, f"{path}: {done['rejected']} rows were refused")
            check(done["applied"] + done["duplicates"] + done["skipped_rows"] == done["rows"],
                  f"{path}: {done['rows']} rows, {done['applied']} applied, "
                  f"{done['duplicates']} known, {done['skipped_rows']} skipped")
            self.say(f"   ({done['rows']} rows in {done['seconds']:.1f} s)")
        kind, path = files[0]
        again = self.souk.ask("import", kind, path, "--rejects", self.work / "again.rejects.csv",
                              limit_s=IMPORT_LIMIT_S)
        changed = sum(part["applied"] for part in again["passes"])
        check(changed == 0, f"a second import of {path} changed {changed} rows")
        status = self.souk.ask("status")
        check(status["skus"] > 0 and status["levels"] > 0 and status["events"] > 0,
              f"the cluster holds too little: {status}")
        self.say(f"   Imports are idempotent: a second run changed nothing.\n   Totals: {status['skus']} SKUs, "
                 f"{status['units_on_hand']} units, {status['customers']} customers and visitors, "
                 f"{status['events']} events.")

    def step_last_unit(self):
        """Two customers race for the last unit: exactly one gets it"""
        level = self.free_levels(1)[0]
        sku, place = level["sku_id"], level["location_id"]
        self.souk.ask("stock", "set", sku, place, 1, "--reason", "count")
        self.say(f"   One {self.name(sku)} is left in {place}. Anna and Ben both click.")
        self.show("hold create", f"{sku}:1@{place}", "--owner anna   (and --owner ben, concurrently)")
        with concurrent.futures.ThreadPoolExecutor(2) as threads:
            asked = [threads.submit(self.souk.attempt, "hold", "create", f"{sku}:1@{place}",
                                    "--owner", owner, "--ttl", "15m") for owner in ("anna", "ben")]
            answers = [answer.result() for answer in asked]
        won = [answer for answer, _ in answers if answer is not None]
        lost = [reason for answer, reason in answers if answer is None]
        check(len(won) == 1, f"{len(won)} of two got the last unit")
        check(lost == ["INSUFFICIENT_STOCK"], f"the other was told {lost}")
        now = self.level(sku, place)
        check(now["held"] == 1 and now["available"] == 0 and now["on_hand"] == 1,
              f"the level is {now}")
        self.holds.append(won[0]["hold_id"])
        self.say(f"   {won[0]['owner']} has the hold (reservation); the other got INSUFFICIENT_STOCK.")

    def step_expiry(self):
        """A hold expires, and another customer buys the unit"""
        level = self.free_levels(1)[0]
        sku, place = level["sku_id"], level["location_id"]
        line = f"{sku}:1@{place}"
        self.souk.ask("stock", "set", sku, place, 1, "--reason", "count")
        self.show("hold create", line, f"--ttl {EXPIRY_TTL_S}s")
        first = self.souk.ask("hold", "create", line, "--owner", "cart-1", "--ttl",
                              f"{EXPIRY_TTL_S}s")
        second, reason, refused = None, "", 0
        deadline = time.monotonic() + EXPIRY_LIMIT_S
        while second is None and time.monotonic() < deadline:
            second, reason = self.souk.attempt("hold", "create", line, "--owner", "cart-2")
            refused += second is None
            check(second is not None or reason == "INSUFFICIENT_STOCK", f"refused with {reason}")
            time.sleep(POLL_S)
        check(second is not None,
              f"the unit was not free {EXPIRY_LIMIT_S} s after a hold of {EXPIRY_TTL_S} s")
        check(refused > 0, "the second hold was never refused: the first withheld nothing")
        check(moment(second["create_time"]) >= moment(first["expire_time"]),
              f"granted at {second['create_time']}, before {first['expire_time']}")
        ended = self.souk.ask("hold", "get", first["hold_id"])
        check(ended["state"] == "expired", f"the first hold is {ended['state']}")
        self.show("hold commit", second["hold_id"], "&& souk hold fulfil", second["hold_id"])
        self.souk.ask("hold", "commit", second["hold_id"])
        self.souk.ask("hold", "fulfil", second["hold_id"])
        now = self.level(sku, place)
        check(now["on_hand"] == 0 and now["held"] == 0 and now["committed"] == 0,
              f"after the sale the level is {now}")
        self.holds.append(second["hold_id"])
        self.say(f"   Rejected {refused} times while the unit was held; sold after the hold expired.")

    def step_stream(self):
        """A warehouse stream is sent twice and applied once"""
        level = self.free_levels(1)[0]
        sku, place = level["sku_id"], level["location_id"]
        before, rows = self.level(sku, place)["on_hand"], 2 * STREAM_PAIRS
        source = f"warehouse-{os.getpid()}-{int(time.time())}"  # rows count once per source
        file = self.work / "movements.csv"
        file.write_text("sku_id,location_id,delta,reason\n" + STREAM_PAIRS *
                        f"{sku},{place},+3,receipt\n{sku},{place},-1,damage\n")
        self.show("stock watch", sku, f"--location {place}   (in another window)")
        with self.souk.begin("stock", "watch", sku, "--location", place, "--limit", 1) as watched:
            shown = watched()
            self.show(f"stock stream movements.csv --source {source}   (twice)")
            first, again = (self.souk.ask("stock", "stream", file, "--source", source)
                            for _ in range(2))
            check(first["applied"] == rows and first["complete"], f"the stream ended {first}")
            change = watched()
        check(again["sent"] == 0 and again["known_before"] == rows, f"the second: {again}")
        now = self.level(sku, place)["on_hand"]
        check(now == before + rows, f"{now} are there, not {before + rows}")
        check(shown["on_hand"] == before and change["on_hand"] == before + 3,
              f"the watch showed {shown}, then {change}")
        self.say(f"   {rows} movements of {self.name(sku)}: on_hand went from {before} to {now}.\n"
                 "   The second run changed nothing: rows are deduplicated by sequence number.\n"
                 "   The watch reported the first movement live.")

    def step_forecast(self):
        """A forecast says what to reorder, and is not fooled by sold-out days"""
        place = self.free_levels(1)[0]["location_id"]
        sku = f"UMBRELLA-{os.getpid()}-{int(time.time())}"
        now = time.time()

        def ago(days):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now - days * 86400))
        file = self.work / "history.csv"
        file.write_text(f"sku_id,location_id,delta,reason,time\n{sku},{place},84,receipt,{ago(29)}\n"
                        + "".join(f"{sku},{place},-4,sale,{ago(days)}\n" for days in range(29, 8, -1)))
        self.souk.ask("sku", "put", sku, "--name", "Umbrella")
        self.souk.ask("stock", "stream", file, "--source", sku)
        self.show("stock forecast", sku, "--lead-days 14")
        found = self.souk.ask("stock", "forecast", sku, "--lead-days", 14)["forecasts"][0]
        check(found["daily_demand"] == 4 and found["reorder_quantity"] > 14 * 4,
              f"the forecast is {found}")
        self.say(f"   Umbrellas sold 4 a day, then were sold out for {found['sold_out_days']} days. "
                 f"Demand is still 4 a day:\n   order {found['reorder_quantity']} to last a 14-day "
                 "lead time with 95% probability.")

    def step_cart(self):
        """A cart is reserved atomically across shards"""
        levels = self.free_levels(4)
        cart = [f"{level['sku_id']}:1@{level['location_id']}" for level in levels]
        last = levels[-1]
        greedy = f"{last['sku_id']}:{last['available'] + 1}@{last['location_id']}"
        self.say(f"   The cart has {len(cart)} lines. At first, one line asks for too many units:")
        self.show("hold create", *cart[:-1], greedy)
        _, reason = self.souk.attempt("hold", "create", *cart[:-1], greedy, "--owner", "cart-3")
        check(reason == "INSUFFICIENT_STOCK", f"the cart was told {reason}")

        def now():
            return [self.level(level["sku_id"], level["location_id"]) for level in levels]

        check(all(level["held"] == 0 for level in now()), f"something is held: {now()}")
        self.show("hold create", *cart)
        hold = self.souk.ask("hold", "create", *cart, "--owner", "cart-3")
        check(all(level["held"] == 1 for level in now()), f"not all is held: {now()}")
        self.souk.ask("hold", "commit", hold["hold_id"])
        self.souk.ask("hold", "fulfil", hold["hold_id"])
        left = [after["on_hand"] - before["on_hand"] for before, after in zip(levels, now())]
        check(left == [-1] * len(levels), f"the cart took {left}")
        self.holds.append(hold["hold_id"])
        self.say(f"   The rejected cart reserved nothing; the second reserved all {len(cart)} units.")

    def recommended(self, *words):
        answer = self.souk.ask("rec", *words)
        check(answer["coverage"] == 1.0, f"coverage is {answer['coverage']}")
        return answer["items"]

    def step_recommendation(self):
        """Recommendations come with reasons and live stock"""
        popular = self.recommended("--visitor", "tour-newcomer", "--count", 20)
        check(popular, "nothing is recommended to a newcomer")
        self.seed = popular[0]["sku_id"]
        self.say(f"   A visitor views {self.name(self.seed)}.")
        self.show("rec --session", self.seed, "--count 5")
        items = self.recommended("--session", self.seed, "--count", 5)
        check(len(items) == 5, f"5 items wanted, {len(items)} came")
        check(self.seed not in [item["sku_id"] for item in items],
              f"{self.seed} is looked at already, and recommended")
        for item in items:
            check(item["reasons"] and all(r["evidence_count"] > 0 for r in item["reasons"]),
                  f"{item['sku_id']} has no reason with evidence")
            check(item["available"] > 0, f"{item['sku_id']} is shown with nothing in stock")
            check(item["available"] == self.in_stock(item["sku_id"]),
                  f"{item['sku_id']}: {item['available']} shown, "
                  f"{self.in_stock(item['sku_id'])} there")
            self.say(f"     {item['rank']}. {item.get('name', item['sku_id'])} - "
                     f"{item['because']}; {item['available']} in stock")

    def step_clicks(self):
        """A new visitor clicks three times: each click changes the recommendations"""
        who = ("--visitor", f"tour-new-{os.getpid()}-{int(time.time())}")
        asked = (*who, "--placement", "for-you", "--exclude-seen", "--count", 5)
        self.show("rec", *asked)
        answer = self.souk.ask("rec", *asked)
        check(answer["items"], "nothing is shown to somebody new")
        check(all(reason["fallback"] for item in answer["items"] for reason in item["reasons"]),
              "somebody new was shown something with a personal reason")
        self.say(f"     no history yet: {answer['items'][0]['because']}")
        self.clicked = []
        for number in range(1, 4):
            before = [item["sku_id"] for item in answer["items"]]
            self.clicked.append(before[0])
            self.souk.ask("events", "record", "view", before[0], *who)
            answer = self.souk.ask("rec", *asked)
            after = [item["sku_id"] for item in answer["items"]]
            check(after and after != before, f"click {number} changed nothing")
            first = answer["items"][0]
            check(not first["reasons"][0]["fallback"],
                  f"after {number} clicks still only what others like: {first['because']}")
            self.say(f"     click {number}, {self.name(before[0])}: now "
                     f"{first.get('name', first['sku_id'])} - {first['because']}")
        self.explained = answer

    def step_why(self):
        """Explain a recommendation"""
        answer = self.explained
        self.show("rec explain", answer["answer_id"])
        why = self.souk.ask("rec", "explain", answer["answer_id"])
        check([seed["sku_id"] for seed in why["seeds"]] == self.clicked[::-1],
              f"found from {why['seeds']}, clicked was {self.clicked}")
        check(why["personal"] == "used" and why["consent_used"] == ["personalization"],
              f"personal history was {why['personal']}")
        asked = [source["source"] for source in why["sources"] if source["asked"]]
        check("neighbours" in asked, f"asked were {asked}")
        # The content source needs attributes, which the SKUs of Online Retail lack.
        check(all(source["tier"] > 0 or source["source"] == "content"
                  for source in why["sources"] if not source["asked"]),
              f"a source of the first tier was not asked: {why['sources']}")
        self.say("     seeds: " + ", ".join(self.name(sku) for sku in self.clicked[::-1]))
        self.say(f"     sources: {', '.join(asked)}; fallbacks were not needed"
                 if len(asked) < len(why["sources"]) else f"     sources: {', '.join(asked)}")
        for reason in answer["items"][0]["reasons"]:
            related = reason.get("related_sku_id")
            self.say(f"     {reason['weight']:4.0%} of the first item: {reason['kind']}"
                     + (f" of {self.name(related)}" if related else "")
                     + f", evidence count {reason['evidence_count']}")

    def step_sold_out(self):
        """The top item sells out and is no longer recommended"""
        items = self.recommended("--session", self.seed, "--count", 5)
        best = items[0]["sku_id"]
        self.say(f"   Rank 1 is {self.name(best)}. A wholesaler buys all of it.")
        for level in self.levels(best):
            if level["available"] > 0:
                line = f"{best}:{level['available']}@{level['location_id']}"
                self.show("hold create", line, "&& souk hold commit ...")
                hold = self.souk.ask("hold", "create", line, "--owner", "wholesale")
                self.souk.ask("hold", "commit", hold["hold_id"])
                self.holds.append(hold["hold_id"])
        check(self.in_stock(best) == 0, f"{best} still has units")
        after = [item["sku_id"] for item in self.recommended("--session", self.seed, "--count", 200)]
        check(best not in after, f"{best} is sold out and still recommended")
        check(after, "nothing is recommended any more")
        self.say(f"   {self.name(best)} is sold out, and the next response omits it.")

    def step_purchase(self):
        """A purchase affects the next recommendation, with no training step"""
        sku = f"TOUR-LAMP-{os.getpid()}-{int(time.time())}"
        place = self.souk.ask("location", "list")["locations"][0]["location_id"]
        # A name that shared a word with an earlier tour's lamp would get it recommended at once.
        name = "Lamp" + "".join("abcdefghij"[int(digit)] for digit in sku if digit.isdigit())
        self.souk.ask("sku", "put", sku, "--name", name, "--price", "39.90 EUR")
        self.souk.ask("stock", "adjust", sku, place, "+5", "--reason", "receipt")
        asked = ("--session", self.seed, "--count", 200)
        before = [item["sku_id"] for item in self.recommended(*asked)]
        check(sku not in before, "the new lamp is recommended before anybody bought it")
        self.show("events record purchase", self.seed, sku, "--visitor somebody")
        item, bought = None, 0
        while item is None and bought < PURCHASES_MAX:
            bought += 1
            stored = self.souk.ask("events", "record", "purchase", self.seed, sku, "--visitor",
                                   f"{sku}-{bought}", "--session", f"{sku}-{bought}")
            check(stored["stored"] == 2, f"stored {stored}")
            # In a store whose baskets are large, one purchase may rank below the first 200.
            found = {item["sku_id"]: item for item in self.recommended(*asked)}
            item = found.get(sku)
        check(item is not None, f"{bought} purchases together did not change the next answer")
        reasons = [r for r in item["reasons"] if r.get("related_sku_id") == self.seed]
        check(reasons and reasons[0]["evidence_count"] == bought,
              f"bought {bought} times, the reasons are {item['reasons']}")
        self.lamp, self.bought = sku, bought
        self.say(f"   After {bought} joint purchase{'s' if bought > 1 else ''}, the new lamp is "
                 f"recommended: \"{item['because']}\".")

    def lamp_evidence(self):
        """How many sessions with the seed speak for the lamp now."""
        items = self.recommended("--session", self.seed, "--count", 200)
        reasons = [reason for item in items if item["sku_id"] == self.lamp
                   for reason in item["reasons"] if reason.get("related_sku_id") == self.seed]
        return max((reason["evidence_count"] for reason in reasons), default=0)

    def step_erase(self):
        """Erasing a customer removes their influence on all recommendations"""
        who = f"cleo-{self.lamp}"
        self.souk.ask("events", "record", "purchase", self.seed, self.lamp, "--visitor", who,
                      "--session", who)
        with_cleo = self.lamp_evidence()
        check(with_cleo == self.bought + 1,
              f"Cleo bought, too, and {with_cleo} speak for the lamp instead of {self.bought + 1}")
        answer = self.souk.ask("rec", "--visitor", who, "--placement", "for-you", "--count", 5)
        self.souk.ask("rec", "explain", answer["answer_id"])
        self.show("customer erase", who, "--visitor --yes")
        proof = self.souk.ask("customer", "erase", who, "--visitor", "--yes")
        check(proof["events_removed"] == 2 and proof["sessions_removed"] == 1,
              f"the proof is {proof}")
        without = self.lamp_evidence()
        check(without == self.bought, f"{without} speak for the lamp after Cleo has gone, "
              f"{self.bought} did before")
        again = self.souk.ask("customer", "erase", who, "--visitor", "--yes")
        check(again["events_removed"] == 0 and again["sessions_removed"] == 0,
              f"a second erasure found {again}")
        old, reason = self.souk.attempt("rec", "explain", answer["answer_id"])
        check(old is None and reason == "NOT_FOUND",
              "an answer given to Cleo can still be explained")
        self.say(f"   The lamp's evidence fell from {with_cleo} sessions to {without}. The proof is log "
                 f"entry {proof['log_index']} of shard {proof['shard_id']}.\n   A second erasure "
                 "finds nothing, and the recommendations served to Cleo are deleted.")

    def step_place(self):
        """Three visitors view an item at one location, and it trends there"""
        places = [entry["location_id"] for entry in sorted(
            self.souk.ask("location", "list")["locations"],
            key=lambda entry: entry["type"] != "store")]
        place, others = places[0], places[1:2]
        sku = self.recommended("--placement", "trending", "--location", place)[-1]["sku_id"]
        self.show("events record view", sku, "--location", place, "--visitor ...   (three visitors)")
        for number in range(3):
            self.souk.ask("events", "record", "view", sku, "--location", place, "--visitor",
                          f"tour-shop-{os.getpid()}-{int(time.time())}-{number}")
        asked = ("--placement", "trending", "--count", 5, "--location")
        self.show("rec", *asked, place)
        deadline = time.monotonic() + TREND_LIMIT_S
        while True:  # a node that does not lead the customers hears of them a moment later
            here = [reason for item in self.recommended(*asked, place) if item["sku_id"] == sku
                    for reason in item["reasons"] if reason["kind"] == "trending"]
            if here and here[0].get("location_id") == place and here[0]["evidence_count"] >= 3:
                break
            check(time.monotonic() < deadline,
                  f"{sku} was looked at in {place}, its reasons there are {here}")
            time.sleep(POLL_S)
        for other in others:
            check(all(reason.get("location_id") != place
                      for item in self.recommended(*asked, other) for reason in item["reasons"]),
                  f"what is counted in {place} is shown at {other}")
        self.say(f"     {self.name(sku)} - trending at {place} "
                 f"({here[0]['evidence_count']} sessions)")
        self.place = place

    def rows(self, *words):
        code, out, talk = self.souk.run(*words, output="jsonl")
        check(code == 0, f"souk {' '.join(words)}: {talk}")
        return out.splitlines()

    def everything(self, but):
        """Digests of all that was acknowledged, levels of the SKU `but` left out."""
        digests = {}
        for words in (("stock", "list"), ("sku", "list"), ("location", "list")):
            rows = [row for row in self.rows(*words) if words[0] != "stock"
                    or json.loads(row)["sku_id"] != but]
            digests[" ".join(words)] = hashlib.sha256("\n".join(rows).encode()).hexdigest()
        for hold in self.holds:
            digests[f"hold {hold}"] = self.souk.ask("hold", "get", hold)
        status = self.souk.ask("status")
        for key in ("skus", "levels", "customers", "events", "movements", "units_on_hand",
                    "holds_open"):
            digests[key] = status[key]
        return digests

    def step_kill(self):
        """kill -9 and restart: no acknowledged write is lost"""
        level = self.free_levels(1)[0]
        sku, place = level["sku_id"], level["location_id"]
        before = self.everything(sku)
        self.show("stock adjust", sku, place, "+7 --reason receipt   (then kill -9)")
        last = self.souk.ask("stock", "adjust", sku, place, "+7", "--reason", "receipt")
        self.node.kill()
        self.node.start()
        now = self.level(sku, place)
        check(now == last, f"acknowledged was {last}, there is {now}")
        before["movements"] += 1
        before["units_on_hand"] += 7
        after = self.everything(sku)
        lost = [f"{key} was {before[key]}, is {after[key]}"
                for key in before if before[key] != after[key]]
        check(not lost, "; ".join(lost))
        self.say(f"   Compared {len(before)} responses and digests: levels, holds, catalogue and "
                 "totals are unchanged.")

    STEPS = (
        ("start", step_start), ("import", step_import), ("last unit", step_last_unit),
        ("hold expires", step_expiry), ("cart", step_cart), ("stream", step_stream),
        ("forecast", step_forecast), ("recommendation", step_recommendation),
        ("clicks", step_clicks), ("why this", step_why), ("sold out", step_sold_out),
        ("purchase", step_purchase), ("erased", step_erase), ("trending", step_place),
        *tour_files.steps(), ("kill -9", step_kill),
    )

    def walk(self):
        steps = self.STEPS + (tour_cluster.STEPS if len(self.nodes) > 1 else ())
        if self.options.nodes == 6:
            steps += (("scale", tour_scale.step_scale),)
        if not self.options.full:
            steps = [(name, step) for name, step in steps if name in SHORT_TOUR]
        for number, (name, step) in enumerate(steps, 1):
            self.say(f"\n{number}. {step.__doc__}")
            try:
                step(self)
            except StepFailed as failure:
                print(f"demo: step '{name}' failed: {failure}", file=sys.stderr)
                return 1
            except (subprocess.TimeoutExpired, KeyError, ValueError, StopIteration) as failure:
                print(f"demo: step '{name}' failed: {type(failure).__name__}: {failure}\n"
                      f"{self.node.log_end()}", file=sys.stderr)
                return 1
        if not self.options.full:
            self.say("\nWith --full, the tour also shows carts, forecasts, personalization, prices "
                     "and experiments.")
        if self.options.once:
            self.say(f"\nAll {len(steps)} steps passed; shutting down. Without "
                     "--once the demo stays up for you to try.")
            return 0
        self.say(f"\nAll {len(steps)} steps passed. Souk is running at "
                 f"{self.souk.address.replace(',', ', ')}. Things to try:")
        self.say(f"   export SOUK_ADDRESS={self.souk.address} PATH=$PATH:{self.options.bin}")
        self.say(f"   souk rec --session {self.seed} --count 5 --explain")
        self.say(f"   souk rec --placement also-bought --seed {self.seed} --count 5")
        if self.place:
            self.say(f"   souk rec --placement trending --location {self.place} --count 5")
        self.say(f"   souk hold create {self.seed}:2 --owner me --ttl 1m")
        self.say("   souk status")
        self.say(f"   http://127.0.0.1:{self.node.port('admin')}/     (the web console)")
        self.say(f"   {self.shop}/     (an example shop)")
        self.say(f"   curl 127.0.0.1:{self.node.port('admin')}/metrics     (or /health/ready)")
        self.say(f"   kill -9 {self.nodes[-1].process.pid}     (a node; it restarts in {AWAY_S} s)")
        return 0


def stay(nodes):
    """Until Ctrl-C, which is the way out and no failure. A node that somebody kills or stops
    comes back, as under a supervisor; one that fails ends the demo."""
    back_at = {}
    try:
        print("\nThe demo stays up until Ctrl-C.", flush=True)
        while True:
            for node in nodes:
                code = node.process.poll()
                if code is None:
                    continue
                if code not in (0, -signal.SIGKILL):
                    print(f"demo: soukd ended with {code}\n{node.log_end()}", file=sys.stderr)
                    return 1
                if node not in back_at:
                    back_at[node] = time.monotonic() + AWAY_S
                    print(f"{node.address} is down; restarting it in {AWAY_S} s.", flush=True)
                elif time.monotonic() > back_at[node]:
                    del back_at[node]
                    node.launch(node.address.rpartition(":")[2])
                    print(f"{node.address} restarted as process {node.process.pid}.", flush=True)
            time.sleep(0.5)
    except KeyboardInterrupt:
        print("\ndemo: stopping", file=sys.stderr)
        return 0


def interrupted(number, _frame):
    raise KeyboardInterrupt(number)


class Parser(argparse.ArgumentParser):
    """deploy/demo tells the usage; this is how it hands its arguments on."""

    def error(self, message):
        print(f"demo: {message}; see deploy/demo --help", file=sys.stderr)
        sys.exit(2)


def number_within(least, most):
    def number(text):
        if not text.isascii() or not text.isdigit() or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(
                f"a whole number from {least} to {most}, not '{text}'")
        return int(text)
    return number


def main():
    parser = Parser(prog="demo")
    parser.add_argument("--bin", required=True, type=pathlib.Path)
    parser.add_argument("--once", action="store_true")
    parser.add_argument("--full", action="store_true")
    parser.add_argument("--data")
    parser.add_argument("--dir", type=pathlib.Path)
    parser.add_argument("--nodes", type=int, choices=(1, 3, 6), default=6)
    parser.add_argument("--events", type=number_within(1, EVENTS_MAX), default=100000)
    parser.add_argument("--seed", type=number_within(0, SEED_MAX), default=1)
    options = parser.parse_args()
    for program in ("soukd", "souk"):
        if not os.access(options.bin / program, os.X_OK):
            print(f"demo: no {program} in {options.bin}", file=sys.stderr)
            return 1
    if options.dir and options.nodes == 1 and options.dir.with_name(options.dir.name + "-2").exists():
        parser.error(f"{options.dir} belongs to a three-node cluster; omit --nodes")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupted)
    work = pathlib.Path(tempfile.mkdtemp(prefix="souk-demo-"))
    data = (options.dir or work / "node").absolute()
    data.parent.mkdir(parents=True, exist_ok=True)
    nodes = [Node(options.bin.absolute(), data.with_name(data.name + suffix), f"n{number}")
             for number, suffix in enumerate(("", "-2", "-3")[:options.nodes], 1)]
    try:
        code = Tour(options, nodes, work).walk()
        if code == 0 and not options.once:
            tour_shoppers.start(nodes)
            code = stay(nodes)
        return code
    except KeyboardInterrupt as stopped:
        print("\ndemo: stopping", file=sys.stderr)
        return 128 + (stopped.args[0] if stopped.args else signal.SIGINT)
    finally:
        stop_all(nodes)
        shutil.rmtree(work, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
