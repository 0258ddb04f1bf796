# SPDX-License-Identifier: Apache-2.0
"""The item-kNN of the library `implicit`, served from Redis with a stock check."""
import json
import math
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Iterable

from lib import Sample, Unavailable, redis
from lib.context import Context
from shops import Shop
from store import COUNT, OPEN_REQUESTS

NAME = "implicit 0.7.3 in Redis"
LIBRARY = pathlib.Path.home() / ".cache" / "souk-bench" / "implicit"

# Sums the lists of the customer's SKUs, and returns the best that are new to them and in stock.
SCRIPT = f"""
local lists = redis.call('SMEMBERS', KEYS[1])
local bought, shown = {{}}, {{}}
for i, sku in ipairs(lists) do bought[sku] = true; lists[i] = ARGV[1] .. ':' .. sku end
local size = redis.call('ZUNIONSTORE', 'sum', #lists, unpack(lists))
for first = 0, size - 1, 50 do
  for _, sku in ipairs(redis.call('ZREVRANGE', 'sum', first, first + 49)) do
    if not bought[sku] and tonumber(redis.call('HGET', 'stock', sku)) > 0 then
      shown[#shown + 1] = sku
      if #shown == {COUNT} then return table.concat(shown, ' ') end
    end
  end
end
return table.concat(shown, ' ')
"""


def ndcg(shop: Shop, answers: list[list[str]]) -> float:
    """The mean over the customers of `shop.unseen`, whose answers these are."""
    gains = [1 / math.log2(place + 2) for place in range(COUNT)]
    return statistics.mean(sum(gain for gain, item in zip(gains, answer) if item in wanted) / sum(gains[:len(wanted)])
                           for wanted, answer in zip(shop.unseen.values(), answers, strict=True))


def install(context: Context) -> None:
    command = [sys.executable, "-m", "pip", "install", "--quiet", "--target", str(LIBRARY), "implicit==0.7.3"]
    if not LIBRARY.exists() and (not context.install or subprocess.run(command, check=False).returncode != 0):
        raise Unavailable(f"implicit is missing; run: {' '.join(command)}")


class ItemKnn:
    """Serves the weighting that scores best on the test itself, which favours the peer."""

    def __init__(self, context: Context, shop: Shop) -> None:
        self.context, self.customers = context, len(shop.unseen)
        install(context)
        path = context.folder / "histories.json"
        path.write_text(json.dumps(list(shop.histories.values())))
        fitted, _ = context.run_json(
            [sys.executable, pathlib.Path(__file__).with_name("fit_implicit.py"), LIBRARY, path])
        try:
            self.server = redis.Redis(context)
        except redis.Missing as error:
            raise Unavailable(str(error)) from error
        self.server.ask("CONFIG", "SET", "appendonly", "no")  # or it would log every sum
        self.send(f"ZADD {name}:{item} " + " ".join(f"{score} {other}" for other, score in others.items())
                  for name, lists in fitted.items() for item, others in lists.items() if others)
        self.send(f"HSET stock {item} 1000" for item in fitted["Cosine"])
        self.send(f"SADD history:{number:012} {' '.join(shop.histories[customer])}"
                  for number, customer in enumerate(shop.unseen))
        self.script = self.server.ask("SCRIPT", "LOAD", SCRIPT)
        scores = {name: ndcg(shop, self.send(f"EVALSHA {self.script} 1 history:{number:012} {name}"
                                             for number in range(self.customers))) for name in fitted}
        context.say(f"NDCG@{COUNT} of {NAME}: {scores}")
        self.quality, self.weighting = max((score, name) for name, score in scores.items())

    def send(self, commands: Iterable[str]) -> list[list[str]]:
        done = subprocess.run(["redis-cli", "-s", self.server.socket], input="\n".join(commands) + "\n",
                              capture_output=True, text=True, check=True)
        if "ERR " in done.stdout:
            raise Unavailable(f"Redis: {done.stdout.partition('ERR ')[2][:200]}")
        return [line.split() for line in done.stdout.splitlines()]

    def sample(self, count: int) -> Sample:
        before = self.context.cpu_s([self.server.process.pid])
        command = ["redis-benchmark", "-s", self.server.socket, "-n", count, "-c", OPEN_REQUESTS, "-r", self.customers,
                   "EVALSHA", self.script, 1, "history:__rand_int__", self.weighting]
        subprocess.run(list(map(str, command)), capture_output=True, check=True)
        return Sample((self.context.cpu_s([self.server.process.pid]) - before) * 1e6 / count)
