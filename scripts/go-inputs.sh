# shellcheck shell=sh disable=SC2154 # the caller sets rig to raftrig's folder
# Functions that tell whether a Go program is up to date. go build takes half a second to find that
# out, because it reads every source file, so it runs only if the status of an input has changed.
#
# The stamp of DIR/NAME is DIR/.inputs/NAME. It has a digest of the inputs' status, a line about the
# program and how it was built, and the inputs: "d FOLDER" for a package, and "f PATTERN" for other files.
# A file's status has its inode and change time, so an edit shows whatever its modification time.

stamp_of() { stamp=${1%/*}/.inputs/${1##*/}; }

# go_settings FOLDER prints a digest of what decides a build there, apart from files and arguments.
go_settings() {
  {
    cd "$1" || exit
    env | grep -E '^(GO|CGO_)' | sort &
    settings=$(go env GOMOD GOWORK GOVERSION GOROOT GOFLAGS GOOS GOARCH GOAMD64 GOARM64 GOEXPERIMENT GOFIPS140 GOMODCACHE)
    wait
    printf %s "$settings"
  } | md5sum
}

# list_inputs ARGUMENT... prints the inputs of the packages that go list gives with these arguments.
# The toolchain stands for the standard library.
list_inputs() {
  # shellcheck disable=SC2016 # a Go template
  packages=$(go list -deps -f '{{if not .Standard}}{{$dir := .Dir}}d {{$dir}}
{{range .EmbedPatterns}}f {{$dir}}/{{.}}
{{end}}{{range .EmbedFiles}}f {{$dir}}/{{.}}
{{end}}{{with .Module}}{{with .GoMod}}f {{.}}{{end}}{{end}}{{end}}' "$@") || return
  [ -n "$packages" ] || return 0
  {
    printf '%s\n' "$packages" | sed 's,/all:,/,'
    go list -m -f 'f {{.GoMod}}
f {{.Dir}}/go.sum
f {{.Dir}}/vendor/modules.txt'
    go env GOWORK GOENV GOTOOLDIR | sed -n 's,^/,f /,p'
    echo "f $rig/scripts/go-*.sh"
    echo "f $rig/scripts/build-server.sh"
  } | sort -u
}

# status_of INPUTS prints their status. Each line begins with a change time.
status_of() {
  format='%C@ %T@ %i %s %p\n' spaces=$IFS IFS='
'
  # shellcheck disable=SC2046 # one word per line, and the patterns are to be expanded
  {
    find -L $(printf '%s\n' "$1" | sed -n 's/^f //p') -type f -printf "$format" || : # an input may be absent
    set -f
    find -L $(printf '%s\n' "$1" | sed -n 's/^d //p') -maxdepth 1 ! -name '*_test.go' \
      \( -name '*.go' -o -name '*.[sh]' -o -name '*.syso' -o -name default.pgo -o -name go.mod \) -printf "$format" || :
  } 2>/dev/null
  set +f
  IFS=$spaces
}

# is_current PROGRAM HOW succeeds if the program was built in that way, and nothing has changed since.
is_current() {
  stamp_of "$1"
  [ -r "$stamp" ] && { read -r noted_status && IFS= read -r noted_program; } <"$stamp" && [ -n "$noted_status" ] || return
  [ "$noted_program" = "$(program_status "$1") $2" ] || return
  # Programs that were built together have the same inputs.
  [ "$noted_status" != "${unchanged:-}" ] || return 0
  [ "$noted_status" = "$(status_of "$(cat "$stamp")" | md5sum)" ] && unchanged=$noted_status
}

program_status() { stat -Lc '%z %i %s' "$1" 2>/dev/null; }

# read_inputs ARGUMENT... precedes a build, so that a change during the build outdates the program.
# It leaves inputs empty if they cannot vouch for the build.
read_inputs() {
  began=$(date +%s.%N)
  inputs=$(list_inputs "$@") || return
  [ -n "$inputs" ] || return 0
  status=$(status_of "$inputs")
  [ -n "$status" ] || inputs=
  # These flags name files that go list does not.
  case $GOFLAGS in *-overlay* | *-modfile* | *-pgo* | *-pkgdir*) inputs= ;; esac
  # A file that has just changed may import further packages, or change again within a tick of the
  # file system's clock.
  printf '%s\n' "$status" | LC_ALL=C awk -v began="$began" '$1 + ($1 == int($1) ? 2 : 0.02) >= began { exit 1 }' || inputs=
}

# note_build PROGRAM HOW follows the build. If the stamp cannot be written, the next command asks go again.
note_build() {
  [ -n "$inputs" ] && [ -f "$1" ] || return 0
  stamp_of "$1"
  {
    mkdir -p "${stamp%/*}" &&
      printf '%s\n' "$(printf '%s\n' "$status" | md5sum)" "$(program_status "$1") $2" "$inputs" >"$stamp.$$" &&
      mv "$stamp.$$" "$stamp"
  } 2>/dev/null || :
}
