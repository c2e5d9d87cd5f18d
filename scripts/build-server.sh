#!/bin/sh
# Builds a product's server as FILE. mk/recipes.mk sets PRODUCT, BIN, INSTALLED and FLEET_ARCH.
# This is a script so that make server does not have to build raftrig first.
#
#   release FILE PACKAGE VERSION [exact]     a released Go program; exact refuses any other version
#   release-variant FILE PACKAGE OF          the same, where OF is a version or a folder with the sources
#   adapter FILE LIBRARY VERSION             PRODUCT/server with that release of its Go library
#   adapter-variant FILE LIBRARY VERSION OF  the same with OF: a version, MODULE@VERSION or a folder;
#                                            VERSION may be empty
#   jar FILE OUTPUT SOURCE... -- COMMAND...  the OUTPUT of a command, unless FILE is up to date
set -eu
rig=${0%/scripts/*}
mode=$1 file=$2
shift 2
# shellcheck source=scripts/go-inputs.sh
. "$rig/scripts/go-inputs.sh"

fail() {
  echo "$1" >&2
  exit 1
}

announce() { echo "building the $PRODUCT server: the first time takes minutes" >&2; }

# refuse_users FILE ends the build if it would replace a file of the user's.
refuse_users() { "$rig/scripts/built.sh" "$1"; }

# lock FOLDER makes it the build folder, and keeps other builds out until this one ends.
lock() {
  folder=$1
  mkdir -p "$folder"
  exec 9<"$folder"
  if command -v flock >/dev/null; then flock 9; fi
}

# fetch COMMAND... reports a failed download in one line.
fetch() {
  output=$("$@" 2>&1) ||
    fail "cannot fetch this version of $PRODUCT; check that it exists: $(echo "$output" | tr -s '\n\t' ' ')"
}

# with_v VERSION prints Go's spelling. A commit or a branch stays as it is.
with_v() {
  case $1 in [0-9].*) printf v ;; esac
  printf %s "$1"
}

# shellcheck source=scripts/go-env.sh
use_go() { . "$rig/scripts/go-env.sh"; }

# go_install MODULE VERSION ARGUMENT... builds FILE, also for FLEET_ARCH. Unless VERSION is empty,
# it fails if the requirements of other modules have raised it.
go_install() {
  module=$1 version=$2
  shift 2
  cross=$BIN/$FLEET_ARCH/${file##*/} how="$(go_settings .) $module $version $*"
  if is_current "$file" "$how" && { [ -z "$FLEET_ARCH" ] || is_current "$cross" "$how"; }; then return; fi
  use_go
  go list -mod=mod -deps "$@" >/dev/null # completes go.mod, which is an input
  read_inputs -mod=mod "$@"
  go build -mod=mod -o "$folder/server" "$@"
  if [ -n "$version" ]; then
    go version -m "$folder/server" | tr '\t' ' ' | grep -qF " $module $version " ||
      fail "Go linked another version of $module than $version: choose a later one"
  fi
  if ! cmp -s "$folder/server" "$file"; then
    refuse_users "$file"
    cp "$folder/server" "$file.$$"
    mv "$file.$$" "$file" # nodes that run from it must not see it change
  fi
  note_build "$file" "$how"
  if [ -n "$FLEET_ARCH" ]; then
    refuse_users "$cross"
    export GOARCH="$FLEET_ARCH"
    read_inputs -mod=mod "$@"
    go build -mod=mod -o "$cross" "$@"
    note_build "$cross" "$how"
  fi
}

# A release is built in a module of its own, so that it has its own dependencies and not raftrig's.
release() {
  prebuilt=$INSTALLED/bin/${file##*/}
  if [ -n "$INSTALLED" ] && grep -qsxF -- "$2" "$prebuilt.version"; then
    refuse_users "$file"
    ln -sfn "$prebuilt" "$file"
    return
  fi
  lock "$BIN/$PRODUCT-build/$2"
  cd "$folder"
  export GOWORK=off
  # Go replaces a branch with its commit in go.mod, so a branch is resolved again by every build.
  grep -qsF -- "$1 $2" go.mod || printf 'module server\n\ngo 1.27\n\nrequire %s %s\n' "$1" "$2" >go.mod
  if [ ! -e server ]; then
    fetch go mod download "$1@$2"
    announce
  fi
  go_install "$1" "${3:+$2}" "$1"
}

release_variant() {
  if [ -e "$2/go.mod" ]; then
    refuse_users "$file"
    cd "$2"
    use_go
    go build -o "$file" "$1"
  else
    release "$1" "$(with_v "$2")"
  fi
}

# An adapter is built in raftrig's module, with a copy of go.mod.
enter_module() {
  lock "$file.build"
  mod=$folder/go.mod
  cd "$rig"
  export GOWORK=off
}

# copy_module LIBRARY VERSION uses cat, because the originals may be read-only.
copy_module() {
  cat go.mod >"$mod"
  cat go.sum >"$folder/go.sum"
  if [ -n "$2" ]; then fetch go get -modfile "$mod" "$1@$(with_v "$2")"; fi
}

# go get uses the network, so the copy is kept until raftrig's go.mod changes.
adapter() {
  enter_module
  if ! cmp -s go.mod "$folder/base.mod"; then
    rm -f "$folder/base.mod"
    copy_module "$1" "$2"
    announce
    cat go.mod >"$folder/base.mod"
  fi
  go_install "$1" "$(with_v "$2")" -modfile "$mod" "./$PRODUCT/server"
}

adapter_variant() {
  enter_module
  copy_module "$1" "$2"
  if [ -d "$3" ]; then
    go mod edit -replace "$(cd "$3" && go list -m)=$3" "$mod"
  else
    case $3 in
    *@*) fetch go get -modfile "$mod" "$3" ;;
    *) fetch go get -modfile "$mod" "$1@$(with_v "$3")" ;;
    esac
  fi
  go_install "$1" '' -modfile "$mod" "./$PRODUCT/server"
}

# Make has found FILE outdated, but another build may replace it while this one waits for the lock.
jar() {
  built=$1 newer=
  lock "${built%/*}"
  while shift && [ "$1" != -- ]; do
    [ -n "$newer" ] || newer=$(find "$1" -cnewer "$file" 2>&1 || :)
  done
  [ -n "$newer" ] || return 0
  refuse_users "$file"
  announce
  find "$folder" -mindepth 1 -delete # Maven would keep classes that are newer than their changed sources
  began=$(date +@%s.%N)
  env "$@" >&2
  touch -d "$began" "$built" # a change during the build outdates it
  mv "$built" "$file" # a JVM that runs from it must not see it change
}

case $mode in
release) release "$@" ;;
release-variant) release_variant "$@" ;;
adapter) adapter "$@" ;;
adapter-variant) adapter_variant "$@" ;;
jar) jar "$@" ;;
*) fail "$0: unknown command $mode" ;;
esac
