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

# chart NAME GROUP draws the latency curves of a group of records, if it has any. It fails if the
# runs differ in a setting that the report page would not put into one chart.
chart() {
  local runs
  bin/sweep table -records "$2" figures >"$scratch/runs"
  mapfile -t runs <"$scratch/runs"
  [ ${#runs[@]} -gt 0 ] || return 0
  bin/sweep report -charts "$scratch/$1" -o "$scratch/$1.html" "${runs[@]}" >/dev/null
  mv "$scratch/$1"/*.svg "figures/$1.svg"
}

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

bin/sweep table figures | into README.md table
bin/sweep table -detail figures | into docs/results.md table

# Each of the other parts is optional, and one without records keeps its text.
shopt -s nullglob
faults=(figures/*/faults-*.json) long=(figures/*/long-*.json)
operations=$(bin/sweep table -records operations figures)
[ ${#faults[@]} = 0 ] || bin/sweep faults -format md "${faults[@]}" | sed '1,/^Median outage/d; /^$/d' | into docs/results.md faults
[ -z "$operations" ] || bin/sweep table -operations figures | into docs/results.md operations
[ ${#long[@]} = 0 ] || bin/record costs "${long[@]}" | into docs/results.md long
for run in figures/*/{faults,long}-1.json; do bin/sweep timeline -o "${run%-1.json}.svg" "$run" >/dev/null; done

chart libraries library-curves
chart systems system-curves
