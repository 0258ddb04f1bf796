# SPDX-License-Identifier: Apache-2.0
"""Writes a test of every `_start` function in libsouk's public headers; see start_check.h.

    start_cases.py OUTPUT HEADER...

The requests are filled member by member, so a new call or field is covered without an edit here.
A `_start` function that SOUK_CALL does not declare gets a test that fails.
"""
import pathlib
import re
import sys

COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
STRUCT = re.compile(r"^struct (souk_\w+) \{(.*?)^\};", re.DOTALL | re.MULTILINE)
CALL = re.compile(r"(?<!#define )\bSOUK_CALL\(\s*(\w+),\s*(\w+),\s*(\w+)\s*\)")
START = re.compile(r"\bsouk_(\w+)_start\s*\(")
MEMBER = re.compile(r"(.*?) ?(\w+)(\[\w+\])?")
NUMBER = re.compile(r"u?int\d+_t|unsigned|float|double|enum \w+")

# Arbitrary text is not valid in these structs, so start_check.c fills them.
FILLED_IN_C = {"souk_json_request", "souk_money"}

CASE = """
static void done_{name}(void *context, const struct {reply} *reply, const struct souk_error *error)
{{
    start_done(context, reply, error);
}}

static void call_{name}(struct start_run *run)
{{
    struct {request} *request = start_alloc(run, sizeof *request);
    fill_{request}(run, request);
    souk_{name}_start(run->client, request, run->options, done_{name}, run);
}}

TEST(start, {name}_keeps_its_request)
{{
    start_check(call_{name});
}}
"""
MISSING = """
TEST(start, {name}_keeps_its_request)
{{
    test_fail(__FILE__, __LINE__, "souk_{name}_start has no case; add one to start_cases.py");
}}
"""


class Fillers:
    """The C functions that fill structs, each after those that it calls."""

    def __init__(self, headers):
        self.structs = dict(STRUCT.findall(headers))
        self.functions = {}

    def add(self, struct):
        if struct in self.functions or struct in FILLED_IN_C:
            return
        body = ""
        for member in self.structs[struct].split(";")[:-1]:
            kind, name, length = MEMBER.fullmatch(" ".join(member.split())).groups("")
            body += f"    {self.statement(kind + length, f'out->{name}')}\n"
        self.functions[struct] = (f"static void fill_{struct}(struct start_run *run, "
                                  f"struct {struct} *out)\n{{\n    (void)run;\n{body}}}\n")

    def statement(self, kind, target):
        if kind == "const char *":
            return f"{target} = start_chosen(run) ? start_text(run) : NULL;"
        if kind == "const char *const *":
            return f"{target} = start_texts(run);"
        if kind == "size_t":
            return f"{target} = START_ITEMS;"
        if target.endswith("budget_soft_ms"):  # long enough for a throttled call to be sent
            return f"{target} = start_chosen(run) ? 5000 : 0;"
        if kind == "bool" or NUMBER.fullmatch(kind):
            return f"{target} = ({kind})start_chosen(run);"
        if struct := re.fullmatch(r"struct (\w+)", kind):
            self.add(struct[1])
            return f"fill_{struct[1]}(run, &{target});"
        if array := re.fullmatch(r"const (.*) \*", kind):
            return (f"{{ {array[1]} *items = start_alloc(run, START_ITEMS * sizeof *items); "
                    f"for (int i = 0; i < START_ITEMS; i++) {{ {self.statement(array[1], 'items[i]')} }} "
                    f"{target} = items; }}")
        sys.exit(f"start_cases.py cannot fill {target}, of type {kind}")


def main(output, *paths):
    files = [pathlib.Path(path) for path in paths]
    headers = COMMENT.sub("", "".join(file.read_text(encoding="utf-8") for file in files))
    calls = CALL.findall(headers)
    if len(calls) != headers.count("SOUK_CALL(") - 1:
        sys.exit("start_cases.py cannot parse every SOUK_CALL")
    fillers = Fillers(headers)
    for _, request, _ in calls:
        fillers.add(request)
    parts = [*(f"#include <souk/{file.name}>" for file in files),
             '#include "tests/lib/test.h"',
             '#include "tests/unit/client/start_check.h"',
             *fillers.functions.values(),
             *(CASE.format(name=name, request=request, reply=reply) for name, request, reply in calls),
             *(MISSING.format(name=name) for name in START.findall(headers))]
    pathlib.Path(output).write_text("\n".join(parts), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
