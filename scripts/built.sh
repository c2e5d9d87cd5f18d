#!/bin/sh
# built.sh FILE: fail if a build would replace a file that raftrig did not build.
# built.sh FILE TARGET: the same before FILE becomes a link to TARGET, which is noted in .links/.
# This is a script because it also guards the build of raftrig itself. See internal/system/owned.
file=$1 target=${2:-}
name=${file##*/}
tab=$(printf '\t')

has() { LC_ALL=C grep -qsaE -- "$1" "$file"; }

is_build() {
  [ -f "$file" ] || return
  case $name in
  *.jar) has 'raftrig/(gateway|aeron)/' ;;
  *-jvm) has '^# Usage: [A-Za-z]+-jvm JAVA' ;;
  *) has "^(mod|dep)${tab}raftrig$tab" || is_other_go_build || has_front_end ;;
  esac
}

# The last two texts are in every server that is built on gateway/rust, also in a user's.
has_front_end() {
  has 'raftrig (openraft|raftrs) |N7raftrig|raftrig\.gateway\.NullServer|a command is an 8-byte key|gateway/rust/src/'
}

# With raftrig's flags: an unmodified release, a product's client/ or server/, or a variant of ab.
is_other_go_build() {
  has "^build$tab-trimpath=true" && has "^build${tab}CGO_ENABLED=0" && ! has "^build${tab}vcs=" || return
  case $name in
  *-server-[AB]) ;;
  *) has "^mod$tab.*${tab}h1:|path$tab.*/(client|server)\$" ;; # no newline precedes path
  esac
}

is_link() {
  [ -e "$note" ] && linked=$(readlink -- "$file") && [ "$linked" = "$(cat -- "$note")" ]
}

refuse() {
  echo "$file is not raftrig's, and was not changed: move it away, or run raftrig in another directory" >&2
  exit 1
}

if [ -z "$target" ]; then
  [ ! -s "$file" ] || is_build || refuse
  exit 0
fi
bin=$(dirname -- "$file")
note=$bin/.links/$name
if [ -e "$file" ] || [ -L "$file" ]; then is_link || refuse; fi
mkdir -p -- "$bin/.links" && printf %s "$target" >"$note"
