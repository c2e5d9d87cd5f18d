#!/bin/sh
# go-programs.sh ROOT FOLDER COMMIT bin/NAME...: bring these static programs in ROOT up to date, and
# with FLEET_ARCH also those in bin/FLEET_ARCH/. FOLDER has the product's client/ and server/, perhaps
# in a module of its own. If it is empty, NAME begins with a product in raftrig's folder.
# This is a script because it builds raftrig itself.
set -eu
rig=${0%/scripts/*}
root=${1%/} product=$2 commit=$3
shift 3
# shellcheck source=scripts/go-inputs.sh
. "$rig/scripts/go-inputs.sh"

in_our_module() {
  case $1 in
  "$rig") ;;
  "$rig"/*) [ ! -e "$1/go.mod" ] && [ ! -e "$1/go.work" ] && in_our_module "${1%/*}" ;;
  *) false ;;
  esac
}

# locate bin/NAME sets the program's path, package and link flags, and the folder in which go runs.
locate() {
  folder=$rig ldflags="-w -X raftrig/record.Commit=$commit"
  case $1 in
  bin/test/dryrig) package=$rig/internal/cmd/raftrigcmd/dryrig ;;
  bin/common-client) package=$rig/gateway/cmd/common-client ;;
  bin/http-client) package=$rig/cmd/http-client ;;
  bin/*-client | bin/*-server)
    folder=${1#bin/}
    folder=${product:-$rig/${folder%-*}}
    package=$folder/${1##*-}
    ! in_our_module "$folder" || folder=$rig
    ;;
  *) package=$rig/cmd/${1#bin/} ;;
  esac
  # Without the commit, the same code makes the same server, which says so.
  case $1 in *-server) ldflags= ;; esac
  program=$root/bin/$arch${1#bin/}
}

# ask_settings sets the settings of the located program, which include its module.
ask_settings() {
  [ "$folder" = "$asked" ] || settings=$(go_settings "$folder")
  asked=$folder
}

# update bin/NAME... builds the programs that are not current, a module at a time.
update() {
  asked='' batch='' others=''
  for name; do
    locate "$name"
    ask_settings
    ! is_current "$program" "$settings $package $ldflags" || continue
    [ -n "$batch" ] || batch_folder=$folder batch_settings=$settings
    if [ "$settings" = "$batch_settings" ]; then batch="$batch $name"; else others="$others $name"; fi
  done
  [ -z "$batch" ] || (build_batch)
  # shellcheck disable=SC2086 # names have no spaces
  [ -z "$others" ] || update $others
}

# build_batch compiles the packages of all programs in one go command, which keeps the cores busy.
build_batch() {
  for name in $batch; do
    locate "$name"
    [ -e "$program" ] || echo "building bin/$arch${name#bin/}" >&2
    "$rig/scripts/built.sh" "$program"
    set -- "$@" "$package"
  done
  # Another build of a program must not come between this one and its stamp.
  mkdir -p "$root/bin"
  exec 9<"$root/bin"
  if command -v flock >/dev/null; then flock 9; fi
  cd "$batch_folder"
  # shellcheck source=scripts/go-env.sh
  . "$rig/scripts/go-env.sh"
  read_inputs -export "$@"
  link_batch
}

# link_batch links as many programs at a time as there are cores.
link_batch() {
  cores=$(nproc) failed=0
  for name in $batch; do
    if [ $# -ge "$cores" ]; then
      wait "$1" || failed=1
      shift
    fi
    locate "$name"
    { go build -o "$program" ${ldflags:+-ldflags "$ldflags"} "$package" && note_build "$program" "$batch_settings $package $ldflags"; } &
    set -- "$@" $!
  done
  for pid; do wait "$pid" || failed=1; done
  return "$failed"
}

arch=
update "$@"
[ -n "${FLEET_ARCH:-}" ] || exit 0
export GOARCH="$FLEET_ARCH"
arch=$FLEET_ARCH/
for name; do
  shift
  case $name in bin/raftrig | bin/detect | bin/bench | bin/test/*) ;; *) set -- "$@" "$name" ;; esac # these stay on this host
done
update "$@"
