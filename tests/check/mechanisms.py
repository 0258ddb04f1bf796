#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses code that does by itself what a shared mechanism does.

To protect another mechanism, add a Rule. Its examples are planted by --self-test.
"""
import dataclasses
import re

import common

COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)


@dataclasses.dataclass(frozen=True)
class Rule:
    """A C file breaks the rule if its path matches `within` and its code has every pattern."""

    message: str
    within: str
    patterns: tuple[str, ...]
    # Violations, as the code of a file by its path.
    examples: dict[str, str]
    # Prefixes of the paths that implement the mechanism or are exempt from it.
    allowed: tuple[str, ...] = ()


RULES = (
    Rule("dispatches on a query's method; use its row in shard/query/table.h",
         within=r"(shard|server)/",
         patterns=((r"(\bcase|[=!]=)\s*REPLICA_METHOD_|REPLICA_METHOD_\w+\s*([=!]=|\]\s*=)"
                    r"|\bswitch\s*\([^)]*message\.method"),),
         # The publisher takes SUBSCRIBE before it reaches a replica.
         allowed=("server/runtime/publisher.c",),
         examples={"shard/replica/a.c": "case REPLICA_METHOD_LOTS:",
                   "shard/replica/b.c": "switch (read->query->message.method) {",
                   "server/host/a.c": "return method ==\n    REPLICA_METHOD_LOTS;",
                   "server/host/b.c": "[REPLICA_METHOD_LOTS] = true,"}),
    Rule("is named like a query; queries belong in shard/query",
         within=r"shard/replica/\w+_(message|page|query)\.",
         patterns=("",),
         examples={"shard/replica/lot_page.c": "", "shard/replica/lot_message.h": ""}),
    Rule("defines a query; queries belong in shard/query",
         within=r"(shard|server)/",
         patterns=(r'"shard/query/serve\.h"|\bCODEC_FRAMED\(message\b',),
         allowed=("shard/query/",),
         examples={"shard/replica/a.c": '#include "shard/query/serve.h"',
                   "shard/replica/b.c": "CODEC_FRAMED(message, lot_query, LotQuery"}),
    Rule("makes or reads a page token; use server/service/call/edge_list.h",
         within=r"server/",
         patterns=(r"\b(page_token_make|page_token_read|TOKEN_PAGE)\b",),
         allowed=("server/coordinator/page_token.", "server/coordinator/list_walk.c",
                  "server/service/call/edge_list.c", "server/service/keyring.h"),
         examples={"server/service/stock/a.c": "page_token_make(&query, key, arena);",
                   "server/service/stock/b.c": "page_token_read(&query, text, arena, &key, why);",
                   "server/service/stock/c.c": "token_sign_text(service, TOKEN_PAGE, a, arena);"}),
    Rule("has a timer of its own; a background scan uses server/service/call/paced_scan.h",
         within=r"server/service/",
         patterns=(r"\bruntime_timer_set\b",),
         # Apart from the scan itself, these time one call or stream.
         allowed=("server/service/call/paced_scan.c", "server/service/call/shard_request.c",
                  "server/service/hold/hold_run.c", "server/service/hold/hold_stream.c",
                  "server/service/ingest/source_run.c", "server/service/watch/watch_run.c",
                  "server/service/recommend/recommend_admission.c",
                  "server/service/recommend/recommend_run.c"),
         examples={"server/service/price/a.c": "runtime_timer_set(runtime, 0, timer, due_us);"}),
)


def violations(tree: common.Tree) -> list[str]:
    found = []
    for path in tree.sources(".c", ".h"):
        # Comments keep their line breaks, so that line numbers stay right.
        code = COMMENT.sub(lambda comment: "\n" * comment[0].count("\n"), tree.read(path))
        for rule in RULES:
            if not re.match(rule.within, path) or path.startswith(rule.allowed):
                continue
            matches = [match for pattern in rule.patterns if (match := re.search(pattern, code))]
            if len(matches) == len(rule.patterns):
                line = code.count("\n", 0, matches[0].start()) + 1
                found.append(f"{path}:{line}: {rule.message}")
    return found


PLANTED = {f"{path} {rule.message}": ({path: code}, rule.message)
           for rule in RULES for path, code in rule.examples.items()}
CLEAN = {
    "shard/query/a.c": '#include "shard/query/serve.h"\n',
    "server/node/a.c": "query.message.method = REPLICA_METHOD_LIMITS;\nruntime_timer_set(a);\n",
    "server/service/call/edge_list.c": "page_token_make(&query, key, arena);\n",
    "server/service/stock/a.c": "/* The pager calls page_token_make. */\n",
}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
