# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after cluster.bash.

# need_programs BUILD PROGRAM=PACKAGE...: installs from conda-forge those that are not on PATH.
need_programs() {
  local prefix pair verb=create missing=()
  prefix=$(cd "$1/.." && pwd)/tools/kubernetes
  PATH=$PATH:$prefix/bin
  for pair in "${@:2}"; do
    command -v "${pair%%=*}" > /dev/null || missing+=("${pair#*=}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v micromamba > /dev/null || skip "${missing[*]} and micromamba are missing"
  [ ! -d "$prefix/conda-meta" ] || verb=install
  micromamba $verb -qy -p "$prefix" -c conda-forge "${missing[@]}" || skip "cannot install ${missing[*]}"
}
