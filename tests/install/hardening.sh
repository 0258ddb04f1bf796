#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk souk_shared
# timeout: 120
# The programs and the library have the mitigations of deploy/cmake/hardening.cmake.
# shellcheck disable=SC2317 # the checks are called by name
set -eu
export LC_ALL=C
if [ "$(uname -m)" != x86_64 ]; then
  echo "probe failed: this test recognizes only the stack probes of x86-64"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fortified_calls() { readelf -W --dyn-syms "$1" | grep -qE ' UND __\w+_chk@'; }
full_relro() { readelf -Wl "$1" | grep -q GNU_RELRO && readelf -Wd "$1" | grep -qE 'FLAGS.*NOW'; }
# A large frame grows by one page at a time, and touches each.
stack_clash_probes() {
  objdump -d --no-show-raw-insn "$1" | grep -A1 -E 'sub +[$]0x1000,%rsp' | grep -qE '(or|mov)q +[$]0x0,.*\(%rsp\)'
}

# The control has a large frame and a call that could be fortified, but no mitigation.
cc -O2 -U_FORTIFY_SOURCE -fno-stack-clash-protection -fstack-protector-strong -Wl,-z,relro,-z,lazy \
  -x c -o "$work/control" - << 'EOF'
#include <stdio.h>
int main(int count, char **words) { char text[65536]; sprintf(text, "%d%s", count, *words); return puts(text); }
EOF

failed=0
for mitigation in fortified_calls stack_clash_probes full_relro; do
  if "$mitigation" "$work/control"; then
    echo "not ok - the check of $mitigation accepts an unprotected program"
    failed=1
  fi
  for file in bin/soukd bin/souk libsouk.so; do
    "$mitigation" "$1/$file" || { printf 'not ' && failed=1; }
    echo "ok - $file has $mitigation"
  done
done
exit $failed
