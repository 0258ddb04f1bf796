#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses code that does by itself what a shared mechanism does.

To protect another mechanism, add a Rule. Its examples are planted by --self-test.
"""
import dataclasses
import posixpath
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
                  "server/service/recommend/recommend_run.c",
                  "server/service/recommend/recommend_split.c"),
         examples={"server/service/price/a.c": "runtime_timer_set(runtime, 0, timer, due_us);"}),
    Rule("registers handlers; add a row to server/access/rpc_table.h",
         within=r"server/",
         patterns=(r"\bsouk__v1__[\w#]+__(register|handlers)\b|\brpc_server_register\b",),
         allowed=("server/service/wiring/handlers.c",),
         examples={"server/service/key/a.c": "souk__v1__key_service__register(server, &a, b);",
                   "server/node/b.c": "rpc_server_register(server, &service, &a, b);"}),
    Rule("begins its own edge; use RPC_INTAKE of server/service/call/handler.h",
         within=r"server/service/",
         # An edge without `rpc`, as of a background scan, does not match.
         patterns=((r"\bedge_take_session\b|\bedge(\.|->)rpc\s*=[^=]"
                    r"|\bedge\b[\w\s)=]*\{[^;]*\.rpc\s*="
                    r"|struct rpc_call \*\w+,\s*const \w+Request \*\w+,\s*void \*"),),
         # Of the streams, only the export gives its edge the call.
         allowed=("server/service/call/handler.c", "server/service/call/edge.",
                  "server/service/customer/customer_export.c"),
         examples={"server/service/key/a.c": "struct edge own = {.service = a, .rpc = rpc};",
                   "server/service/key/b.c": "call->edge.rpc = rpc;",
                   "server/service/key/c.c": "TRY(edge_take_session(edge, problem));",
                   "server/service/key/d.c":
                       "void a(struct rpc_call *rpc, const ARequest *request, void *context)"}),
    Rule("sends its own response; use RPC_REPLY or edge_reply",
         within=r"server/service/",
         # Streams send with the generated *__send, which is allowed.
         patterns=(r"__reply\s*\(|\brpc_call_reply\b",),
         allowed=("server/service/call/edge.c",),
         examples={"server/service/key/a.c": "souk__v1__key_service__list_keys__reply(rpc, &a);",
                   "server/service/key/b.c": "rpc_call_reply(rpc, &response.base);"}),
    Rule("assigns the phase of a hold or part; use shard/inventory/hold/hold_life.h",
         within=r"shard/inventory/",
         patterns=((r"((hold|donor|part)->state|->locked|hold->step"
                    r"|home->(fulfilling|cancelling|lapsed))\s*[|&^]?=[^=]"),),
         # Apart from the transitions themselves, these rebuild a hold from its stored form.
         allowed=("shard/inventory/hold/hold_life.c", "shard/inventory/state/load.c",
                  "shard/inventory/order/order_rows.c", "shard/inventory/order/order_archive.c"),
         examples={f"shard/inventory/hold/a{index}.c": f"{member} = 0;"
                   for index, member in enumerate((
                       "hold->state", "donor->state", "part->state", "other->locked", "hold->step",
                       "home->fulfilling", "home->cancelling", "hold->home->lapsed"))}),
)
UNBUILT = "is named in no CMakeLists.txt, so it never runs"


def unbuilt_tests(tree: common.Tree) -> list[str]:
    named = set()
    for path in tree.files():
        if posixpath.basename(path) == "CMakeLists.txt":
            for source in re.findall(r"[\w./]+\.c\b", re.sub(r"#.*", "", tree.read(path))):
                named.add(posixpath.normpath(posixpath.join(posixpath.dirname(path), source)))
    return [f"{path}: {UNBUILT}" for path in tree.files()
            if re.fullmatch(r"tests/(.*/)?test_\w+\.c", path) and path not in named]


def violations(tree: common.Tree) -> list[str]:
    found = unbuilt_tests(tree)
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
PLANTED["a test that only a comment and another directory name"] = (
    {"tests/unit/b/test_b.c": "", "tests/unit/b/CMakeLists.txt": "# test_b.c\n",
     "tests/unit/c/CMakeLists.txt": "souk_test(test_b SOURCES test_b.c)\n"}, UNBUILT)
CLEAN = {
    "tests/unit/a/test_a.c": "",
    "tests/unit/a/CMakeLists.txt": "souk_test(test_a SOURCES test_a.c)\n",
    "shard/inventory/hold/b.c": "return hold->state == HOLD_STATE_HELD && !hold->locked;\n",
    "server/service/watch/a.c": "edge = (struct edge){.arena = a};\nwatch_stock__send(a, b);\n",
    "shard/query/a.c": '#include "shard/query/serve.h"\n',
    "server/node/a.c": "query.message.method = REPLICA_METHOD_LIMITS;\nruntime_timer_set(a);\n",
    "server/service/call/edge_list.c": "page_token_make(&query, key, arena);\n",
    "server/service/stock/a.c": "/* The pager calls page_token_make. */\n",
}

if __name__ == "__main__":
    common.main(violations, PLANTED, CLEAN)
