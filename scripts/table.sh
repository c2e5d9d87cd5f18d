#!/usr/bin/env bash
# table.sh: the tables and charts of README.md and docs/results.md, from what is in figures/.
set -euo pipefail
cd "$(dirname "$0")/.."

# into FILE NAME puts stdin between the marks of that name.
into() {
  local text
  text=$(cat)
  [ -n "$text" ] # else what makes it has failed: the old table stays
  text=$text awk -v name="$2" '$0 == "<!-- " name " end -->" { inside = 0 } !inside { print }
    $0 == "<!-- " name " -->" { print ENVIRON["text"]; inside = 1 }' "$1" >"$1.new"
  mv "$1.new" "$1"
}

# chart NAME RECORD... draws latency curves, if there are any. It fails if the runs differ in a
# setting that the report page would not put into one chart.
chart() {
  [ $# -gt 1 ] || return 0
  bin/sweep report -charts "$scratch/$1" -o "$scratch/$1.html" "${@:2}" >/dev/null
  mv "$scratch/$1"/*.svg "figures/$1.svg"
}

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

bin/sweep table figures | into README.md table
bin/sweep table -detail figures | into docs/results.md table
bin/sweep faults -format md figures/*/faults-*.json | sed '1,/^Median outage/d; /^$/d' | into docs/results.md faults
bin/sweep table -operations figures | into docs/results.md operations
for run in figures/*/{faults,long}-1.json; do bin/sweep timeline -o "${run%-1.json}.svg" "$run" >/dev/null; done
bin/record costs figures/*/long-*.json | into docs/results.md long

libraries=() systems=()
for run in figures/*/curve-*.json; do
  [ -e "$run" ] || continue
  if grep -q '"library": true' "${run%/*}.json"; then libraries+=("$run"); else systems+=("$run"); fi
done
chart libraries "${libraries[@]}"
chart systems "${systems[@]}"
