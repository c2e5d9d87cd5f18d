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

# chart NAME draws the latency curves of the products whose files are listed on stdin. It fails
# if their runs differ in a setting that the report page would not put into one chart.
chart() {
  local file runs=()
  while read -r file; do
    [ ! -e "${file%.json}/curve-1.json" ] || runs+=("${file%.json}"/curve-*.json)
  done
  bin/sweep report -charts "$scratch/$1" -o "$scratch/$1.html" "${runs[@]}" >/dev/null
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
grep -l '"library": true' figures/*.json | chart libraries
grep -L '"library": true' figures/*.json | chart systems
