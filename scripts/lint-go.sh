#!/usr/bin/env bash
# lint-go.sh PACKAGE...: run gofmt, go mod tidy, vet and staticcheck.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
status=0
staticcheck=${STATICCHECK:-honnef.co/go/tools/cmd/staticcheck@v0.8.2}
# shellcheck source=scripts/go-env.sh
. scripts/go-env.sh
export GOGC=400 # the linters trade memory for time

unformatted=$(gofmt -l .)
if [ -n "$unformatted" ]; then
  echo "lint: run gofmt -w on: $unformatted" >&2
  status=1
fi
# It prints a diff if go.mod or go.sum would change, and none if a module cannot be fetched.
if ! untidy=$(go mod tidy -diff); then
  if [ -n "$untidy" ]; then
    printf '%s\nlint: run go mod tidy\n' "$untidy" >&2
    status=1
  else
    echo "SKIP go mod tidy: it cannot load all modules"
  fi
fi
go vet "$@" || status=1
if go install -n "$staticcheck" >/dev/null 2>&1; then
  go run "$staticcheck" "$@" || status=1
else
  echo "SKIP staticcheck: its module cannot be fetched"
fi
exit "$status"
