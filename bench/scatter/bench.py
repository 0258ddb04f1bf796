# SPDX-License-Identifier: Apache-2.0
"""Recommendations with verified stock that are gathered from a cluster; see the README."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[1:1] = [str(HERE.parent / name) for name in ("recommend", "cluster")]

# pylint: disable=wrong-import-position
import serenade  # noqa: E402
import session_files  # noqa: E402
import souk_node  # noqa: E402
from lib import Case, Peer  # noqa: E402

import scattered  # noqa: E402

TITLE = "recommendations on three and six nodes, beside one node and Serenade"

ONE_NODE = "souk, one node"
CLIENTS = 64
BUDGET_MS = 20
WITHIN_BUDGET = f"p99_us <= {BUDGET_MS * 1000} and full_coverage_percent >= 99.9"
SOLD_OUT_PERCENT = 20
SHORT_S = 1  # a run of a second shows that everything works


def evidence(context):
    if context.seconds * context.rounds <= SHORT_S:
        return session_files.made_up(context, "small", 3_000, 600, 4, popular=0.8)
    return (session_files.yoochoose(context) or
            session_files.made_up(context, "made-up", 110_000, 17_000, 4, popular=0.8))


def start(context):
    sessions = evidence(context)
    three = scattered.Scattered(context, sessions, SOLD_OUT_PERCENT)
    alone = souk_node.Node(context, "alone", sessions, sold_out_percent=SOLD_OUT_PERCENT)
    peer = serenade.Serenade(context, sessions, sessions.queries)
    first = f"three nodes, {CLIENTS} clients"
    cases = [
        Case(first, "answers/s", three.closed(CLIENTS),
             [Peer(ONE_NODE, alone.closed(CLIENTS), bar="cpu_ratio <= 1.4"),
              peer.closed(CLIENTS, bar="ratio >= 0.4")]),
        Case("three nodes, half of peak", "answers/s", three.open(BUDGET_MS), bar=WITHIN_BUDGET),
    ]
    with_readers = scattered.Scattered(context, sessions, SOLD_OUT_PERCENT, readers=3)
    cases.append(Case(f"three voters and three readers, {2 * CLIENTS} clients", "answers/s",
                      with_readers.closed(2 * CLIENTS),
                      [Peer("souk, three nodes", three.closed(CLIENTS), bar="cpu_ratio <= 1.25")]))
    if context.seconds * context.rounds > SHORT_S:
        six = scattered.Scattered(context, sessions, SOLD_OUT_PERCENT, nodes=6)
        cases += [
            Case(f"six nodes, {CLIENTS} clients", "answers/s", six.closed(CLIENTS),
                 [Peer(ONE_NODE, of=first, of_peer=ONE_NODE, bar="cpu_ratio <= 2.2")]),
            Case("six nodes, half of peak", "answers/s", six.open(BUDGET_MS), bar=WITHIN_BUDGET),
        ]
    return cases
