#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# targets: soukd souk
# timeout: 600
# all: only
# All examples of docs/recipes.md, with those that need scikit-learn. It is installed on first use.
set -eu
here=$(dirname "$0")
packages=$(realpath "${SOUK_BUILD_ROOT:-$1/..}")/tools/scikit-learn-1.5.2
export PYTHONPATH=$packages DOC_PACKAGE=scikit-learn
if ! python3 -c 'import sklearn.cluster' 2> /dev/null &&
  ! python3 -m pip install --quiet --upgrade --no-compile --retries=1 --only-binary=:all: --target="$packages" scikit-learn==1.5.2; then
  echo "probe failed: pip install scikit-learn==1.5.2"
  exit 77
fi
exec /usr/bin/python3 "$here/doc_examples.py" "$1" "$here/../../docs/recipes.md"
