#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the Markdown pages against the repository.

Links, heading anchors and cited paths must exist, the README must link every page of docs/,
and docs/api.md must list every RPC. `tests/check/pages.py --write` regenerates that list from
the first sentence of each RPC's comment.

The manual describes a new cluster, so only docs/upgrading.md names feature levels and earlier releases.
"""
import posixpath
import re
import sys

import common

API = "docs/api.md"
MARKER = "<!-- The rest of this page is generated from the proto comments by tests/check/pages.py --write. -->\n"
FENCE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)")
# A word that starts with a top-level directory, or any name of a Markdown file.
CITED = re.compile(r"(?<![\w/.$<>-])((?:bench|client|deploy|docs|proto|server|shard|tests)/[\w./*{<-]*"
                   r"|[\w./-]+\.md\b)")
# Globs, generated files and metavariables such as NAME.
NOT_A_FILE = re.compile(r"[*{<]|\.(?:pb|grpc)-c\.|\b(?!README)[A-Z]{3,}")
RPC = re.compile(r"((?:^ *//.*\n)*) *rpc (\w+)\((stream )?[\w.]+\)\s*returns \((stream )?", re.MULTILINE)
STREAMING = {(False, False): "", (False, True): "server", (True, False): "client", (True, True): "both"}
HISTORY = re.compile(r"\b(?:feature\s+levels?|level\s+[1-9]|(?:releases?|versions?|Souk)\s+0\.\d"
                     r"|(?:earlier|older|previous)\s+releases?)\b", re.IGNORECASE)
# Operators upgrade, and contributors keep upgrades working.
HISTORY_PAGES = ("docs/upgrading.md", "docs/contributing.md")
# Security warnings, and the generated rows of what exists for upgrades or changes with one.
HISTORY_ALLOWED = re.compile(
    r"^\*\*Security warning(?:.+\n)+|^\| `(?:FinalizeUpgrade|MULTI_SHARD_HOLD|metrics_legacy_names"
    r"|souk_limit_level_1_percent|souk_backup_max_age_seconds)`.*", re.MULTILINE)


def anchors(text):
    headings = re.findall(r"^#+ (.*)", FENCE.sub("", text), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def known_paths(tree):
    """Files, their directories, and modules: a file's path without its extension."""
    known = {"."}
    for path in tree.files():
        known.add(posixpath.splitext(path)[0])
        while path:
            known.add(path)
            path = posixpath.dirname(path)
    return known


def broken_references(tree, page, known):
    text, folder = tree.read(page), posixpath.dirname(page)
    for target, anchor in LINK.findall(FENCE.sub("", text)):
        path = posixpath.normpath(posixpath.join(folder, target)) if target else page
        if path not in known:
            yield f"{page}: links to {target}, which does not exist"
        elif anchor and path.endswith(".md") and anchor not in anchors(tree.read(path)):
            yield f"{page}: links to #{anchor}, which is not a heading of {path}"
    for cited in CITED.findall(re.sub(r"\]\([^)]*\)|https?://\S+", "", text)):
        places = {posixpath.normpath(posixpath.join(base, cited.rstrip("."))) for base in ("", folder)}
        if not NOT_A_FILE.search(cited) and not places & known:
            yield f"{page}: cites {cited}, which does not exist"


def misplaced_history(tree, page):
    if (page == "README.md" or page.startswith("docs/")) and page not in HISTORY_PAGES:
        for words in HISTORY.findall(HISTORY_ALLOWED.sub("", tree.read(page))):
            yield f"{page}: mentions '{' '.join(words.split())}', which belongs in docs/upgrading.md"


def rpc_tables(tree):
    """The generated part of the API page, and the RPCs whose comment is unusable."""
    lines, faults = [], []
    for path in tree.sources(".proto"):
        if not path.startswith("proto/souk/v1/"):
            continue
        for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", tree.read(path), re.MULTILINE | re.DOTALL):
            lines += ["", f"### [{service}](../{path})", "", "| RPC | Streaming | Summary |", "|---|---|---|"]
            for comment, name, client, server in RPC.findall(body):
                words = re.sub(r"^ *//", "", comment, flags=re.MULTILINE).split()
                if words[:1] != [name]:
                    faults.append(f"{path}: the comment of {name} must start with '{name}' and a verb")
                summary = re.split(r"(?<=\.) ", " ".join(words[1:]))[0]
                lines.append(f"| `{name}` | {STREAMING[bool(client), bool(server)]} | "
                             f"{summary[:1].upper()}{summary[1:]} |")
    return "\n".join(lines) + "\n", faults


def violations(tree):
    known = known_paths(tree)
    pages = tree.sources(".md")
    found = [fault for page in pages for fault in broken_references(tree, page, known)]
    found += [fault for page in pages for fault in misplaced_history(tree, page)]
    linked = {target for target, _ in LINK.findall(tree.read("README.md"))}
    found += [f"README.md: does not link {page}" for page in pages
              if page.startswith("docs/") and page not in linked]
    tables, faults = rpc_tables(tree)
    if tree.read(API).partition(MARKER)[2] != tables:
        faults.append(f"{API}: the list of RPCs is stale; run tests/check/pages.py --write")
    return found + faults


PROTO = "service A {\n  // Get returns it. More.\n  rpc Get(R) returns (stream S);\n}\n"
CLEAN = {
    "README.md": "[API](docs/api.md#the-rpcs), `proto/souk/v1/a`, `docs/PAGE.md`, `tests/*.sh`.\n"
                 "\n**Security warning:** [upgrade](docs/upgrading.md)\nfrom release 0.1.\n\n",
    "docs/upgrading.md": "Kits need feature level 3.\n",
    "proto/souk/v1/a.proto": PROTO,
    "tests/check/pages.py": "",
    API: "## The RPCs\n" + MARKER + "\n### [A](../proto/souk/v1/a.proto)\n\n| RPC | Streaming | Summary |\n"
         "|---|---|---|\n| `Get` | server | Returns it. |\n",
}
PLANTED = {
    "link": (CLEAN | {"a/README.md": "[x](../gone.c)"}, "links to ../gone.c"),
    "anchor": (CLEAN | {"a/README.md": "[x](../docs/api.md#gone)"}, "#gone"),
    "path": (CLEAN | {"a/README.md": "See `shard/gone.c`."}, "cites shard/gone.c"),
    "page": (CLEAN | {"a/README.md": "See notes.md."}, "cites notes.md"),
    "readme": (CLEAN | {"a/README.md": "See shard/README.md."}, "cites shard/README.md"),
    "unlisted": (CLEAN | {"docs/new.md": ""}, "does not link docs/new.md"),
    "level": (CLEAN | {"docs/kits.md": "Kits need feature\nlevel 3.\n"}, "mentions 'feature level'"),
    "release": (CLEAN | {"README.md": CLEAN["README.md"] + "Release 0.2 differs.\n"}, "mentions 'Release 0.2'"),
    "rpc": (CLEAN | {"proto/souk/v1/a.proto": PROTO.replace("Get", "Put")}, "stale"),
    "comment": (CLEAN | {"proto/souk/v1/a.proto": PROTO.replace("// Get", "//")}, "comment of Get"),
}

if __name__ == "__main__":
    if "--write" in sys.argv[1:]:
        project = common.Tree(common.TOP)
        (common.TOP / API).write_text(project.read(API).partition(MARKER)[0] + MARKER + rpc_tables(project)[0])
    common.main(violations, PLANTED, CLEAN)
