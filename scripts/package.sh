#!/usr/bin/env bash
# package.sh dist VERSION: write dist/raftrig-VERSION-linux-ARCH.tar.gz.
# package.sh install VERSION PREFIX: install the same files below PREFIX.
#
# bin/raftrig links to lib/raftrig/, which has the repository's files and, in bin/, every Go
# program. The other servers are built from those files on first use. See docs/install.md.
set -euo pipefail
cd -P "$(dirname "$0")/.."

mode=$1 version=$2
arch=$(go env GOARCH)
[ "${FLEET_ARCH:-}" != "$arch" ] || unset FLEET_ARCH
name=raftrig-$version-linux-$arch
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
lib=$stage/$name/lib/raftrig
mkdir -p "$lib/bin" "$stage/$name/bin"

run_make() { MAKEFLAGS='' make --no-print-directory -s "$@"; }
read -ra products <<<"$(run_make products)"

# sources lists the files that git tracks and the new files of products, but no other file of the
# user's. Without a repository it lists all that .gitignore allows.
sources() {
  if git ls-files --error-unmatch Makefile &>/dev/null; then
    git ls-files -z
    git ls-files -z --others --exclude-standard --exclude target -- gateway figures "${products[@]}"
  else
    git init -q --bare "$stage/git"
    git --git-dir "$stage/git" --work-tree . ls-files -z --others --exclude-standard --exclude target
  fi | while IFS= read -rd '' file; do [ ! -e "$file" ] || printf '%s\0' "$file"; done
}

# reuse PATH...: go links a program again only if the copy is not the one that it would build.
reuse() { for path; do [ ! -e "$path" ] || { mkdir -p "$lib/${path%/*}" && cp -RL "$path" "$lib/$path"; }; done; }

# release PRODUCT builds the default release of an unmodified server.
release() {
  local version
  version=$(sed -n 's/^default-version := /v/p' "$1/builtin.mk")
  reuse "bin/$1-build/$version"
  run_make -C "$1" server RAFTRIG_ROOT="$lib" SERVER_VERSION= "${1^^}_VERSION=" "${1^^}_SERVER="
  echo "$version" >"$lib/bin/$1-server.version"
  rm -r "${lib:?}/bin/$1-build"
}

programs=(raftrig fleet aeron-model common-client http-client) released=()
for product in "${products[@]}"; do
  [ ! -d "$product/client" ] || programs+=("$product-client")
  if [ -e "$product/server/main.go" ]; then
    programs+=("$product-server")
  elif grep -q 'call release,' "$product/Makefile"; then
    released+=("$product")
  fi
done

# The programs are built exactly as in a checkout, so that an installed server has the same build hash.
for program in "${programs[@]}"; do reuse "bin/$program" ${FLEET_ARCH:+"bin/$FLEET_ARCH/$program"}; done
run_make programs INTO="$lib/" PROGRAMS="${programs[*]/#/bin/}"
# The releases share only the standard library, which is now compiled. Each would leave a core idle at times.
builds=() failed=
for product in "${released[@]}"; do
  release "$product" &
  builds+=($!)
done
for build in "${builds[@]}"; do wait "$build" || failed=1; done
[ -z "$failed" ]
rm -r "${lib:?}/bin/nats-conf" # each working directory gets its own copy
rm -rf "$lib"/bin/{,*/}.inputs

# The files of earlier releases are only for tests, which require a checkout.
sources | grep -zv ^test/stored/testdata/ | tar -c --null -T - | tar -x --no-same-owner -C "$lib"
echo "$version" >"$lib/VERSION"
ln -s ../lib/raftrig/bin/raftrig "$stage/$name/bin/raftrig"
chmod -R u+w,go-w,a+rX "$stage/$name"

if [ "$mode" = dist ]; then
  mkdir -p dist
  tar -C "$stage" --owner 0 --group 0 --sort name -c "$name" | gzip -4 >"dist/$name.tar.gz"
  echo "wrote dist/$name.tar.gz"
  exit
fi
scripts/install.sh "$lib" "$3"
