#!/usr/bin/env bash
# Run Go's linters, shellcheck, clippy, rustfmt and terraform's checks. A tool that is not
# available is reported as skipped.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
status=0

scripts/lint-go.sh ./... || status=1
# deploy/lint.sh reports a missing shellcheck.
if command -v shellcheck >/dev/null; then
  shellcheck scripts/*.sh aeron/*.sh gateway/java/*.sh .ci/run || status=1
fi
if cargo clippy --version >/dev/null 2>&1 && cargo fmt --version >/dev/null 2>&1; then
  for manifest in */server/Cargo.toml; do
    make --no-print-directory -s -C "${manifest%%/*}" lint || status=1
  done
else
  echo "SKIP clippy and rustfmt: cargo lacks them, or is not on the PATH"
fi
deploy/lint.sh || status=1
exit "$status"
