#!/bin/sh
# apparmor.sh [install|print|remove]: an AppArmor profile that allows the raftrig of this checkout
# or installation to use user namespaces, which Ubuntu 24.04 restricts. See docs/install.md.
set -eu

# AppArmor matches the path without symbolic links. The programs that raftrig starts inherit the profile.
program=$(realpath -m "$(dirname "$(realpath "$0")")/../bin/raftrig")
case $program in *[][\"\\*?{}^]* | *[[:cntrl:]]*)
  echo "$0: AppArmor would read $program as a pattern: move raftrig to another directory" >&2
  exit 1
  ;;
esac
name=raftrig-$(printf %s "$program" | cksum | cut -d ' ' -f 1)
file=/etc/apparmor.d/$name

profile() {
  printf 'abi <abi/4.0>,\n\nprofile %s "%s" flags=(unconfined) {\n  userns,\n}\n' "$name" "$program"
}

require_root() {
  [ "$(id -u)" = 0 ] || { echo "$0: this requires root: run it with sudo" >&2 && exit 1; }
}

case ${1:-install} in
print) profile ;;
install)
  require_root
  profile | apparmor_parser --replace # first, so that a refused profile does not stay for the next boot
  profile >"$file"
  echo "wrote and loaded $file: $program may use user namespaces"
  ;;
remove)
  require_root
  rm "$file"
  profile | apparmor_parser --remove
  ;;
*)
  echo "$0: unknown command $1: use install, print or remove" >&2
  exit 2
  ;;
esac
