# SPDX-License-Identifier: Apache-2.0
"""The last steps of the walk: the store of one node becomes one of three, and they fail."""
import concurrent.futures
import signal
import time

from tour_node import POLL_S, Souk, check

SETTLE_LIMIT_S = 60
BUYERS = 4
BUYING_S = 4.0
KILL_AFTER_S = 1.0
SKU_TABLE, CUSTOMER_TABLE = "sku", "customer"
BUDGET = "100ms"
ANSWER_LIMIT_S = 5  # of the whole command, on a machine that may be busy


def shards(through):
    return through.souk.status()["shards"]


def wait_until_whole(through, count):
    """Every shard is held by `count` nodes, all voting, all up to date."""
    deadline = time.monotonic() + SETTLE_LIMIT_S
    while time.monotonic() < deadline:
        if all(shard["from_leader"] and len(shard["replicas"]) == count and
               all(replica["role"] == "voter" and replica["active"] and replica["lag"] == 0
                   for replica in shard["replicas"]) for shard in shards(through)):
            return
        time.sleep(POLL_S)
    check(False, f"{count} nodes do not hold every shard after {SETTLE_LIMIT_S} s")


def leader_of(tour, table):
    """(node that leads the first shard of the table, one that does not)."""
    shard = next(shard for shard in shards(tour.node) if shard["table"] == table)
    addresses = {node["node_id"]: node["address"]
                 for node in tour.node.souk.status()["nodes"]}
    leads = next(node for node in tour.nodes if node.address == addresses[shard["leader_node_id"]])
    return leads, next(node for node in tour.nodes if node is not leads)


def start_again(nodes):
    """At once: none is ready without another."""
    for node in nodes:
        node.launch("0")
    for node in nodes:
        node.wait_until_ready()


def step_grow(tour):
    """Grow from one node to three, online"""
    if tour.nodes[1].address is None:
        tour.show("cluster init")
        begun = tour.souk.ask("cluster", "init")
        for node in tour.nodes[1:]:
            tour.say(f"   $ soukd --dir {node.data.name} --join {begun['peer_address']}")
            node.start("--join", begun["peer_address"])
    wait_until_whole(tour.node, len(tour.nodes))
    totals = [{key: node.souk.ask("status")[key] for key in
               ("skus", "units_on_hand", "customers", "events")} for node in tour.nodes]
    check(all(total == totals[0] for total in totals), f"the nodes say {totals}")
    tour.souk = Souk(tour.options.bin.absolute(), tour.nodes)
    tour.say(f"   Each node replicates all {totals[0]['skus']} SKUs and accepts any request.")


def step_any_node(tour):
    """A write through one node is visible at once through the others"""
    leads, follows = leader_of(tour, SKU_TABLE)
    level = tour.free_levels(1)[0]
    sku, place = level["sku_id"], level["location_id"]
    tour.say(f"   {leads.address} leads the first SKU shard; the request goes to {follows.address}.")
    tour.show(f"--address {follows.address} hold create {sku}:1@{place}")
    hold = follows.souk.ask("hold", "create", f"{sku}:1@{place}", "--owner", "anna")
    seen = [node.souk.ask("stock", "get", sku, place)["held"] for node in tour.nodes]
    check(seen == [1] * len(tour.nodes), f"held, as the nodes tell it: {seen}")
    tour.holds.append(hold["hold_id"])
    tour.say("   Every node reports the unit as held.")


def buy(tour, line, until):
    """Reserves one after the other; how many, and the longest call."""
    bought, longest = 0, 0.0
    while time.monotonic() < until:
        begun = time.monotonic()
        tour.souk.ask("hold", "create", line, "--owner", "crowd", "--ttl", "15m")
        longest = max(longest, time.monotonic() - begun)
        bought += 1
    return bought, longest


def step_leader_dies(tour):
    """Failover: the leader is killed under load and no reservation fails"""
    leads, _ = leader_of(tour, SKU_TABLE)
    level = tour.free_levels(1)[0]
    sku, place = level["sku_id"], level["location_id"]
    tour.souk.ask("stock", "set", sku, place, 1000000, "--reason", "count")
    until = time.monotonic() + BUYING_S
    with concurrent.futures.ThreadPoolExecutor(BUYERS) as threads:
        asked = [threads.submit(buy, tour, f"{sku}:1@{place}", until) for _ in range(BUYERS)]
        time.sleep(KILL_AFTER_S)
        tour.say(f"   $ kill -9 {leads.process.pid}     (leader of a SKU shard)")
        leads.kill()
        answers = [answer.result() for answer in asked]
    bought = sum(count for count, _ in answers)
    held = tour.souk.ask("stock", "get", sku, place)["held"]
    check(held == bought, f"{bought} were reserved, {held} are held")
    tour.say(f"   {bought} reservations succeeded, none lost or duplicated; the slowest took "
             f"{max(longest for _, longest in answers):.1f} s.")
    leads.start()
    wait_until_whole(leads, len(tour.nodes))
    tour.say("   The node restarted and caught up.")


def step_node_hangs(tour):
    """A node hangs: recommendations continue and report their coverage"""
    leads, follows = leader_of(tour, CUSTOMER_TABLE)
    leads.process.send_signal(signal.SIGSTOP)
    tour.say(f"   $ kill -STOP {leads.process.pid}     (leader of the customer shard)")
    words = ("rec", "--session", tour.seed, "--count", 5, "--budget", BUDGET)
    tour.show("--address", follows.address, *words)
    frozen, coverage, slowest = time.monotonic(), None, 0.0
    while coverage != 1:
        begun = time.monotonic()
        check(begun - frozen < SETTLE_LIMIT_S, "the others did not take over")
        answer = follows.souk.ask(*words)
        slowest = max(slowest, time.monotonic() - begun)
        items = answer["items"]
        check(all(item["sku_id"] != tour.seed for item in items), "an item is recommended for itself")
        if answer["coverage"] != coverage:
            coverage = answer["coverage"]
            tour.say(f"     after {begun - frozen:.1f} s: {len(items)} items, coverage {coverage:.0%}")
    check(items and not items[0]["reasons"][0]["fallback"], f"called whole, and is not: {items}")
    check(slowest < ANSWER_LIMIT_S, f"an answer took {slowest:.1f} s")
    tour.say(f"   The slowest command took {slowest:.2f} s, including process startup.")
    tour.say(f"   $ kill -CONT {leads.process.pid}")
    leads.process.send_signal(signal.SIGCONT)
    wait_until_whole(follows, len(tour.nodes))


def step_verify(tour):
    """Verify that the replicas are identical"""
    for shard in shards(tour.node):
        tour.show("shard verify", shard["shard_id"], f"    ({shard['table']})")
        tour.souk.ask("shard", "verify", shard["shard_id"])
    tour.say("   All digests match.")


STEPS = (
    ("three nodes", step_grow), ("any node", step_any_node), ("leader dies", step_leader_dies),
    ("node hangs", step_node_hangs), ("replicas agree", step_verify),
)
