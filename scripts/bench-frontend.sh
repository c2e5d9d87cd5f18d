#!/usr/bin/env bash
# bench-frontend.sh: the server CPU per request of each language's common front end with
# no Raft behind it, beside a bare socket echo. It takes a minute after the builds.
set -euo pipefail
cd "$(dirname "$0")/.."

servers=()
add() { # LANGUAGE PRODUCT COMPILER
  if command -v "$3" >/dev/null; then
    make --no-print-directory -s -C "$2" null
    servers+=("$1=bin/$2-null")
  else
    echo "SKIP $1: $3 is not on the PATH"
  fi
}
add Rust openraft "${CARGO:-cargo}"
add C++ braft c++
add Java jraft javac
(. scripts/go-env.sh && go build -o bin/frontbench ./gateway/cmd/frontbench)
exec bin/frontbench ${COUNT:+-rounds "$COUNT"} "${servers[@]}"
