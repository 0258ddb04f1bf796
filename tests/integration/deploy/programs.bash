# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after cluster.bash.

# need_recent PROGRAM: skips if the machine's own is too old, as Debian 12's kubectl is.
need_recent() {
  local least found
  case $1 in
  helm) least=v3.14 found=$(helm version --short) ;;
  kubectl) least=v1.30 found=$(kubectl version --client -o json | jq -r .clientVersion.gitVersion) ;;
  *) return 0 ;;
  esac
  printf '%s\n' "$least" "$found" | sort -CV || skip "$(command -v "$1") is $found; it must be $least or later"
}

# need_programs BUILD PROGRAM=PACKAGE...: installs from conda-forge those that are not on PATH.
need_programs() {
  local prefix pair verb=create missing=()
  prefix=$(cd "$1/.." && pwd)/tools/kubernetes
  PATH=$PATH:$prefix/bin
  for pair in "${@:2}"; do
    if command -v "${pair%%=*}" > /dev/null; then need_recent "${pair%%=*}"; else missing+=("${pair#*=}"); fi
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v micromamba > /dev/null || skip "${missing[*]} and micromamba are missing"
  [ ! -d "$prefix/conda-meta" ] || verb=install
  micromamba $verb -qy -p "$prefix" -c conda-forge "${missing[@]}" || skip "cannot install ${missing[*]}"
}
