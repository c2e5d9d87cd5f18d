#!/bin/sh
# install.sh FOLDER PREFIX: copy what package.sh has staged to PREFIX/lib/raftrig, and link to its program.
set -eu
lib=$2/lib/raftrig link=$2/bin/raftrig

refuse() {
  echo "install: $1 is not an installation of raftrig: choose another PREFIX" >&2
  exit 1
}

[ ! -e "$lib" ] || { [ -e "$lib/VERSION" ] && [ -e "$lib/common.mk" ]; } || refuse "$lib"
case $(readlink "$link") in
*/bin/raftrig) ;;
*) [ ! -e "$link" ] || refuse "$link" ;;
esac
mkdir -p "$2/bin" "$2/lib"
work=$(mktemp -d "$lib.XXXXXX")
trap 'rm -rf "$work/new"; rmdir "$work" 2>/dev/null || :' EXIT
cp -R --preserve=mode,links "$1" "$work/new"
# The link is written last, so a newer file is the user's.
if [ -e "$lib" ] && [ -n "$(find "$lib" ! -type d -cnewer "$link" 2>&1)" ]; then
  mv "$lib" "$work/old"
  echo "install: the previous installation may have files of yours, so it is kept as $work/old" >&2
fi
rm -rf "$lib"
mv "$work/new" "$lib"
ln -sfn ../lib/raftrig/bin/raftrig "$link"
echo "installed $link"
