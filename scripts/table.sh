#!/usr/bin/env bash
# table.sh: the tables of README.md and docs/results.md, from what is in figures/.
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

bin/sweep table figures | into README.md table
bin/sweep table -detail figures | into docs/results.md table
bin/sweep faults -format md figures/*/faults-*.json | sed '1,/^Median outage/d; /^$/d' | into docs/results.md faults
bin/sweep table -operations figures | into docs/results.md operations
for run in figures/*/{faults,long}-1.json; do bin/sweep timeline -o "${run%-1.json}.svg" "$run" >/dev/null; done
bin/record costs figures/*/long-*.json | into docs/results.md long
