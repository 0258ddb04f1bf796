# SPDX-License-Identifier: Apache-2.0
"""Souk at its default settings with a trained ranker, beside Serenade with the same m and k.

Serenade never returns the current item. So the MRR counts only clicks on another item than the one before,
and Souk is asked to exclude the current item too.
"""
import functools
import http.client
import itertools
import json
import statistics

import serenade
import session_files
import souk_node
from lib import Case, Peer, Sample
from lib.context import Context

CANDIDATES, NEIGHBOURS, CLICKS, COUNT = 1500, 300, 9, 20
SHORT_SESSIONS = 50


def souk_mrr(node: souk_node.Node, sessions: list[list[str]]) -> Sample:
    path = node.context.folder / "next-clicks.tsv"
    path.write_text("".join(f"\t{' '.join(items[:place][-CLICKS:])}\t\t{items[place]}\n"
                            for items in sessions for place in range(1, len(items))))
    found, _ = node.context.run_json([node.bin / "bench_evaluate", "--address", node.address, "--placement", "session",
                                      "--count", COUNT, "--exclude-current", path], timeout_s=600)
    return Sample(found["mrr"])


def serenade_mrr(peer: serenade.Serenade, sessions: list[list[str]]) -> Sample:
    peer.start()
    connection = http.client.HTTPConnection("127.0.0.1", peer.port)
    ranks = []
    for number, items in enumerate(sessions):
        for item, target in itertools.pairwise(items):
            connection.request("GET", f"/v1/recommend?session_id=quality-{number}&user_consent=true&item_id={item}")
            shown = json.load(connection.getresponse())
            ranks.append(1 / (shown.index(int(target)) + 1) if int(target) in shown else 0.0)
    return Sample(statistics.mean(ranks))


def cases(context: Context, sessions: session_files.Sessions, clients: int, short: bool) -> list[Case]:
    node = souk_node.Node(context, "defaults", sessions, settings=())
    if not short:
        context.run_json([node.bin / "souk", "--address", node.address, "-o", "json", "rec", "train", "--wait"],
                         timeout_s=900)
    peer = serenade.Serenade(context, sessions, sessions.queries, CANDIDATES, NEIGHBOURS)
    lines = sessions.queries.read_text().splitlines()[:SHORT_SESSIONS if short else None]
    asked = [[item for item, _ in itertools.groupby(line.split())] for line in lines]
    return [Case("defaults", "answers/s", node.closed(clients), [peer.closed(clients, bar="")]),
            Case(f"defaults, MRR@{COUNT}", "", functools.cache(lambda _seconds: souk_mrr(node, asked)),
                 [Peer(serenade.NAME, functools.cache(lambda _seconds: serenade_mrr(peer, asked)))])]
