# SPDX-License-Identifier: Apache-2.0
"""Reservations and updates that are durable on a majority of three nodes, beside what else would
keep them so; see the README."""
import copy
import time

import etcd_peer
import kills
import redis_peer
import souk_cluster
import upkeep
from lib import Case, Peer, Sample, Unavailable, released, reserve

TITLE = "reserve durable on two of three nodes, beside etcd, PostgreSQL and Redis"

CLIENTS = 64
KEYS, SHORT_KEYS = 100_000, 10_000
SHORT_S = 1  # a run of a second shows that everything works; its peers run in the first case
BATCH = 50
LINES = 3
STREAMED = 512
UPDATES = 500
KILLS = 50
IDLE_GROUPS, SHORT_IDLE_GROUPS = 256, 3
IDLE_SETTLE_S = 5
RELEASE = "release 0.1"
BEHIND, SHORT_BEHIND = 1_000_000, 1_000
BEHIND_SHARDS = 48  # a batch makes an entry on each that it touches: a million in minutes
STANDBYS = 2
ETCD, POSTGRES, REDIS = "etcd 3.6", "PostgreSQL 15, ANY 1 of 2", "Redis 7, AOF and WAIT 1"

CASES = {"uniform": "uniform", "zipf": "zipf 0.99"}

GROUPS = ("writes", "kills", "idle", "behind")

STATE = {}


def arguments(parser):
    parser.add_argument("--only", choices=GROUPS, action="append",
                        help="this part alone; without it writes, and of a run of a second all")
    parser.add_argument("--kills", type=int, default=KILLS, help=f"{KILLS}; each takes seconds")


def kill_cases(context, short):
    """One kill shows that it works; 50 take minutes, and are asked for by name."""
    count = context.options.kills if context.options.only and not short else 1
    cluster = souk_cluster.Cluster(context, 0)
    return [Case("leader killed to first write", "ms", kills.Kills(cluster, count).run,
                 bar="p99_us <= 2000000")]


def idle_cases(context, short):
    count = SHORT_IDLE_GROUPS if short else IDLE_GROUPS
    cluster = souk_cluster.Cluster(context, 0, sku_shards=count)
    try:
        earlier = copy.copy(context)
        earlier.build = released.programs(context).parent
        peer = Peer(RELEASE, upkeep.idle(souk_cluster.Cluster(earlier, 0, sku_shards=count)), "ratio <= 0.333")
    except Unavailable as why:
        peer = Peer(RELEASE, why=str(why))
    time.sleep(0 if short else IDLE_SETTLE_S)
    return [Case(f"{count} idle groups", "core/node", upkeep.idle(cluster), [peer])]


def behind_cases(context, short):
    count, keys = (SHORT_BEHIND, SHORT_BEHIND) if short else (BEHIND, KEYS)
    shards = {"writes": souk_cluster.NODES, "entries": souk_cluster.NODES if short else BEHIND_SHARDS}
    return [Case(f"a node {count} {unit} behind", "s",
                 upkeep.catch_up(souk_cluster.Cluster(context, keys, sku_shards=shards[unit]), count, unit))
            for unit in shards]


def start(context):
    short = context.seconds * context.rounds <= SHORT_S
    wanted = context.options.only or (GROUPS if short else ("writes",))
    makers = {"writes": write_cases, "kills": kill_cases, "idle": idle_cases, "behind": behind_cases}
    return [case for group in GROUPS if group in wanted for case in makers[group](context, short)]


def per_transaction(run, lines):
    def scaled(seconds):
        sample = run(seconds)
        return Sample(sample.value / lines, sample.cpu_us * lines)
    return scaled


def write_cases(context, short):
    keys = SHORT_KEYS if short else KEYS
    STATE["postgres"] = postgres = reserve.PostgresPeer(context, CLIENTS, keys, STANDBYS)
    etcd = etcd_peer.Etcd(context, CLIENTS, keys)
    redis = redis_peer.Redis(context, CLIENTS, keys)
    ours = souk_cluster.Cluster(context, keys)

    sides = {ETCD: etcd, POSTGRES: postgres, REDIS: redis}
    left_out = "left out of a run of a second" if short else ""

    def single(choice, bars, why=""):
        return [Peer(name, side.closed(choice), bars.get(name, ""), why) for name, side in sides.items()]

    def batched(choice, *peers):
        return Case(f"{CASES[choice]}, {BATCH} per message", "reserve/s", ours.reserve(CLIENTS, choice, BATCH),
                    list(peers))

    return [
        Case(CASES["uniform"], "reserve/s", ours.reserve(CLIENTS, "uniform"),
             single("uniform", {ETCD: "ratio >= 5.5", POSTGRES: "ratio >= 2"})),
        Case(f"{LINES} lines on {LINES} shards", "hold/s", ours.reserve(CLIENTS, "uniform", options=["--lines", LINES]),
             [Peer(POSTGRES, per_transaction(postgres.closed("uniform", LINES), LINES), "ratio >= 2", left_out)]),
        Case(CASES["zipf"], "reserve/s", ours.reserve(CLIENTS, "zipf"), single("zipf", {}, left_out)),
        batched("uniform",
                Peer(f"{POSTGRES}, {BATCH} per call", postgres.closed("uniform", BATCH), "ratio >= 2.5", left_out),
                Peer(f"{REDIS}, {BATCH} per call", redis.closed("uniform", BATCH), why=left_out)),
        batched("zipf"),
        Case(f"StreamHolds, {STREAMED} under way", "reserve/s",
             ours.reserve(STREAMED, "uniform", options=["--stream"])),
        Case("update stream", "update/s", ours.updates(UPDATES)),
    ]


def stop(_context):
    if STATE.get("postgres"):
        STATE["postgres"].stop()
