# shellcheck shell=sh
# The settings of every go command that compiles. They are the same for programs, tests and linters,
# so that Go's cache has each package once. Use it as: . scripts/go-env.sh

# Without garbage collection below 1 GiB, the compiler and the linker take an eighth less time. In go's
# own environment, these variables would also reach the programs under test.
go_tools="'-toolexec=env GOGC=off GOMEMLIMIT=1GiB'"
# The host and the container must have that much for each core, and once more.
{ cat /proc/meminfo /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null || :; } |
  awk -v gib="$(($(nproc) + 1))" '/^MemTotal/ { $0 = $2 * 1024 } /^[0-9]/ && $1 < gib * 2^30 { exit 1 }' || go_tools=

# DWARF would take a tenth of the time to compile, and half of the time to link. It changes no
# instruction, and stack traces, pprof and perf do not read it.
export CGO_ENABLED=0
GOFLAGS="$go_tools -gcflags=all=-dwarf=false -ldflags=-w $(go env GOFLAGS) -trimpath -buildvcs=false"
export GOFLAGS
