#!/usr/bin/env bash
# bench.sh BENCHSTAT: what the rig and its parts cost, each beside what it is
# compared to, in one run. benchstat prints medians with their spread. Run it
# on a machine that does nothing else; COUNT runs of each, 6 by default, are
# what benchstat wants for an interval.
set -euo pipefail
cd "$(dirname "$0")/.."

count=${COUNT:-6}
raw=$(mktemp)
trap 'rm -f "$raw"' EXIT

echo "machine: $(awk -F ': ' '/model name/ { print $2; exit }' /proc/cpuinfo), $(nproc) cores, Linux $(uname -r), $(go env GOVERSION), load $(cut -d ' ' -f 1 /proc/loadavg)"
bench() {
  echo
  echo "== $1"
  shift
  go test -run '^$' -count "$count" "$@" | tee -a "$raw" | grep --line-buffered -E '^(Benchmark|FAIL|panic|---)' || true
}
echo
echo "== the common front ends with no Raft, beside a bare socket echo"
scripts/bench-frontend.sh
bench "a lane with a client that costs nothing, beside the least it could do" -bench 'Lane|Floor' -benchmem ./loadgen
bench "how late a lane sends, and what waiting costs it" -bench Pace -benchtime 3x ./loadgen
bench "how often the Go scheduler puts a spinning lane to sleep" -bench Sleeps ./internal/system/lanethread
bench "the emulator's error and packet rate, by the kernel's clock (as root)" -bench Delay -benchtime 3000x ./internal/emulation/emulator
bench "the gateway's client, beside a bare socket and grpc-go's client, against one server" -bench 'Client/' -benchtime 200000x ./gateway
bench "braft's client, beside a bare socket" -bench 'Client/' -benchtime 200000x ./braft
(cd etcd/bench && bench "etcd's client, beside grpc-go and clientv3, on a real cluster" -bench Client -benchtime 30000x .)
bench "the NATS client, beside nats.go, against a server that answers at once" -bench 'Client/' -benchtime 200000x ./nats
# These go in rounds of their own, and take the medians themselves.
count=1
bench "a spinning lane and a bare C loop, interleaved on a server with no Raft (as root)" -bench Precision -benchtime 10x ./braft
bench "the emulator and a bare C loop, interleaved on the same packets (as root)" -bench Floor -benchtime 5x ./internal/emulation/emulator
bench "the client and the emulator at low rates, and the client beside a bare C loop (as root)" -bench . -benchtime 3x ./internal/dev/rigcpu
bench "lanes that place the reference's highest rates, against responders that do no work" -bench HighestRate -benchtime 1x -p 1 ./braft ./openraft ./aeron
bench "etcd: raftrig and etcd's benchmark put, interleaved on one cluster" -bench CrossCheck -benchtime 6x ./etcd
bench "NATS: raftrig and nats bench, interleaved on one cluster" -bench CrossCheck -benchtime 6x ./nats
bench "the HTTP client, vegeta and wrk as processes, interleaved on a no-op server" -bench Peers -benchtime 6x ./internal/cmd/httpcmd
for product in hashiraft etcdraft dragonboat; do
  bench "$product: the library in one process, and behind the gateway, in turn" -bench Gateway -benchtime 1x "./$product"
done
echo
echo "== medians"
if go install -n "$1" >/dev/null 2>&1; then go run "$1" "raftrig=$raw"; else echo "SKIP benchstat: its module cannot be fetched"; fi
