#!/usr/bin/env bash
# measure.sh [STEP...]: measure the published figures on an idle host. docs/recheck.md has the steps and
# their times. It resumes: what has been measured at this commit stays in results/measure-COMMIT and
# is not repeated. PRODUCTS selects products, but a published table should come from one commit.
# REPEAT selects the numbers of the repeats and the searches on the small volume, and PARTS the fitted
# runs of model. The further steps run only if they are named.
set -euo pipefail
cd "$(dirname "$0")/.."
steps=(presets model repeats cpu failover curves stock disk faults pack)
further=(one-core stock-failover throughput operations long)
presets=(cross-region continental cross-zone)
pin=()

for step; do
  [[ " ${steps[*]} ${further[*]} " = *" $step "* ]] || { echo "$0: no step $step: use ${steps[*]} ${further[*]}" >&2 && exit 2; }
done
if ! git diff --quiet HEAD -- . ':!figures' ':!*.md'; then
  echo "$0: the checkout has changes, and a published figure must name its commit: commit them first" >&2
  exit 2
fi
out=results/measure-$(git log -1 --format=%h -- . ':!figures' ':!*.md')

# Every fresh JVM takes minutes to warm up, so those products get fewer clusters.
names=${PRODUCTS:-$(make -s products)}
jvms=() compiled=()
select_product() { if grep -qs '^jit-warmup' "$1/builtin.mk"; then jvms+=("$1"); else compiled+=("$1"); fi; }
for name in ${names//,/ }; do select_product "$name"; done

# of_compiled COMMAND... runs a command for all products without a JVM, and of_each_jvm for one JVM at a time.
of_compiled() { [ ${#compiled[@]} = 0 ] || PRODUCTS=${compiled[*]} "$@"; }
of_each_jvm() {
  local name
  for name in "${jvms[@]}"; do PRODUCTS=$name "$@"; done
}

# once NAME COMMAND... runs a command of raftrig unless it has finished for these products.
# INVALID runs are kept with the others.
once() {
  local mark=$out/finished/$1-${PRODUCTS:-all}
  [ ! -e "$mark" ] || return 0
  "${pin[@]}" bin/raftrig "${@:2}" PAUSE=0s ${PRODUCTS:+PRODUCTS="$PRODUCTS"} || [ $? = 3 ] || exit 1
  [ -z "${archive:-}" ] || collect
  touch "$mark"
}

# begin and collect enclose runs whose records go to the folder $archive, even across an interruption.
begin() { mkdir -p "$archive" && { [ -e "$archive/began" ] || touch "$archive/began"; }; }
collect() {
  (cd results && find . -maxdepth 2 -name '2*.json' ! -name '*.partial.json' -newer "../$archive/began" -exec cp --parents -t "../$archive" {} +)
}

# compare ARCHIVE NAME OPTION... makes one comparison, and collects its records for that archive.
compare() {
  local archive=$out/$1/$2
  begin
  once "$1-$2" compare NAME="${out##*/}-$1-$2" "${@:3}"
  rm "$archive/began"
}

# count PATTERN FILE... prints how many of the records have a line that matches.
count() { { grep -ls "$1" "${@:2}" || :; } | wc -l; }

# three_valid FILE... succeeds if three of the records are warm and VALID.
three_valid() {
  local file n=0
  for file; do
    if grep -qs '^    "valid": true' "$file" && ! grep -q '^    "cold"' "$file"; then n=$((n + 1)); fi
  done
  [ $n -ge 3 ]
}

# has_three PRESET PRODUCT is that for the light load.
has_three() { three_valid "$out/fit/$1"-*/"$2"/*-open-200.json; }

too_few() { echo "$0: $1 has under three usable runs for $2: wait for a quieter host, remove $out, and run this again" >&2 && exit 3; }

# repeat PRESET NUMBER measures the light load once more, for the products that lack three VALID runs of it.
# With REPEAT, it does so for all.
repeat() {
  local name compiled=() jvms=() mark=$out/finished/repeat-$1-$2-${PRODUCTS:-all}
  [[ -n ${REPEAT:-} || ! -e $mark ]] || return 0
  for name in ${names//,/ }; do
    if [ -n "${REPEAT:-}" ] || ! has_three "$1" "$name"; then select_product "$name"; fi
  done
  of_compiled preset "$1" "$2" ONLY=light
  of_each_jvm preset "$1" "$2" ONLY=light REPEATS=3
  touch "$mark"
}

# preset NAME NUMBER OPTION... makes a comparison for the latencies, and calibrates the host after it.
preset() {
  [ ! -e "$out/finished/fit-$1-$2-$PRODUCTS" ] || return 0
  compare fit "$1-$2" CONDITIONS="$1" WINDOW=6s "${@:3}"
  bin/raftrig recheck ONLY=host FORMAT=json >>"$out/host.jsonl"
}

curve_load=(BURST=10 'SLO=p99<100ms' WARMUP=2s MEASURE=4s WARM_JIT=1)
# CPU steal of 1% is within the verdict's limit, but it can set the p99 of a short run.
disturbed='"code": "\(stolen\|others\|throttled\)"\|"stolen": 0\.0\?[1-9]'

# settle PRODUCT waits after Aeron has stopped. On a virtual machine, the next product can suffer CPU steal for 40 s.
settle() { [ "$1" != aeron ] || sleep 60; }

# fresh PRODUCT sets the caller's array cluster to the options of its curve, and refuses a running cluster.
fresh() {
  cluster=(DURABLE=memory)
  grep -qs '^class := system' "$1/builtin.mk" || cluster+=(FRONTEND=common)
  if bin/raftrig "$1" leader >/dev/null 2>&1; then
    echo "$0: a cluster of $1 is running, and the curves need a fresh one: run raftrig $1 stop" >&2 && exit 1
  fi
}

# pilot PRODUCT selects the rates of its curve on this host, in thousands per second. It raises the rate until
# two steps in a row miss the SLO. The curve ends there, and begins six steps below the last VALID run
# that met it, because the runs near a knee can be INVALID. The pilot's runs are not published.
pilot() {
  local cluster rate status missed=0 first=0 ladder=(10 15 20 25 35 50 65)
  [[ -z ${RATES:-} && ! -e $out/rates-$1 ]] || return 0
  fresh "$1"
  bin/raftrig "$1" up "${cluster[@]}"
  for rate in 80 100 125 160 200 250 320 400 500 630 800 1000 1250 1600 2000 2500 3200 4000; do
    ladder+=("$rate") status=0
    bin/raftrig "$1" client RATE="${rate}k" MODE=open "${cluster[@]}" "${curve_load[@]}" FORMAT=json >"$out/pilot.json" || status=$?
    [[ $status = [034] ]] || break
    [ $status != 0 ] || first=$((${#ladder[@]} - 7))
    if grep -q '"met": *false' "$out/pilot.json"; then missed=$((missed + 1)); else missed=0; fi
    [ $missed -lt 2 ] || break
  done
  bin/raftrig "$1" stop
  [ $missed = 2 ] || { echo "$0: the pilot of $1 ended at ${rate}k/s before it passed a knee: run this again, or set RATES" >&2 && exit 1; }
  echo "${ladder[*]:first}" >"$out/rates-$1"
  settle "$1"
}

# lacking PRODUCT SET lists the rates of that set with fewer than three runs that the host did not disturb.
lacking() {
  local rate rates=${RATES:-$(<"$out/rates-$1")} files
  # The second set only has to find the knee.
  [ "$2" = first ] || rates=$(tr ' ' '\n' <<<"$rates" | tail -5)
  for rate in $rates; do
    files=("$out/curves/$2"-*/"$1"/*-open-"$rate"000.json)
    [ $(($(count '^  "verdict"' "${files[@]}") - $(count "$disturbed"'\|^    "cold"' "${files[@]}"))) -ge 3 ] || printf %s "${rate}k,"
  done
}

# sweep PRODUCT SET ROUND runs each of those rates once, on a fresh cluster.
sweep() {
  local archive=$out/curves/$2-$3 mark=$out/finished/curves-$1-$2-$3 rates cluster
  rates=$(lacking "$1" "$2")
  [[ -n $rates && ! -e $mark ]] || return 0
  fresh "$1"
  begin
  bin/raftrig "$1" up sweep stop RATES="${rates%,}" "${cluster[@]}" "${curve_load[@]}" PAUSE=0s REPEATS=1 NAME="${out##*/}-$2-$3" || [[ $? = [34] ]] || exit 1
  collect
  touch "$mark" && rm "$archive/began"
  settle "$1"
}

# disk measures the small volume with PRODUCTS. The searches have a state of 4 MiB, so that the
# number of snapshots in a window hardly matters. Their steps last 30 s, because one batch can take
# a second. In the open loop, a snapshot of 16 MiB takes the disk for 0.8 s of every 10 s. Only
# runs of a minute record their snapshots.
disk() {
  local n volume=(CONDITIONS=cross-zone 'DISK=500iops,20MiB/s' SIZE=4k) small=(KEYS=1024) large=(KEYS=4096 PRELOAD=1)
  # Aeron has no state, and its client sends a request in one datagram.
  [ "$PRODUCTS" != aeron ] || small=(MTU=8192) large=(MTU=8192)
  for n in ${REPEAT:-1 2 3 snapshots}; do
    if [[ $n = snapshots* ]]; then
      # In the environment, the option is no error for a product that lacks it.
      SNAPSHOT_EVERY=5000 compare disk "$n" "${volume[@]}" "${large[@]}" ONLY=moderate RATE=500 MAX_INFLIGHT=4096 WINDOW=60s
    else
      compare disk "ceiling-$n" "${volume[@]}" "${small[@]}" ONLY=ceiling WINDOW=60s
    fi
  done
}

# cpu measures PRODUCTS with the default values, and then with large ones. Aeron's datagram does not hold
# those, and NATS discards them before the safety check.
cpu() {
  local able=${PRODUCTS/aeron/}
  able=${able/nats/}
  once cpu figures ONLY=cpu
  [[ $able != *[a-z]* ]] || PRODUCTS=$able once cpu-16k figures ONLY=cpu SIZE=16k FIGURES="$out/sizes/16k"
}

# pack ARCHIVE replaces the records of the products that were measured. On the small volume, the
# ceilings and the runs with snapshots are replaced separately.
pack() {
  local file=$PWD/figures/conditions/$1.tar.gz merged=$out/packed product part=
  [ -d "$out/$1" ] || return 0
  rm -rf "$merged" && mkdir -p "$merged" figures/conditions
  [ ! -e "$file" ] || tar -xzf "$file" -C "$merged"
  for product in "$out/$1"/*/*/; do
    [ "$1" != disk ] || part=$(basename "$(dirname "$product")")
    rm -rf "${merged:?}/${part%%-*}"*/"$(basename "$product")"
  done
  cp -r "$out/$1"/. "$merged"
  # A cold run has been replaced by another, and so has a disturbed one of a curve.
  find "$merged" -name '*.json' -exec grep -q '^    "cold"' {} \; -delete
  [ "$1" != curves ] || find "$merged" -name '*.json' -exec grep -q "$disturbed" {} \; -delete
  # No figure needs the observed series, and their diagnosis stays.
  find "$merged" -name '*.json' -exec sed -i '/^  "observed": {$/,/^  },$/d; s/"BRAFT_PREFIX=[^"]*"/"BRAFT_PREFIX=DIR"/; s/^ *//' {} +
  # The servers' logs name files in this checkout.
  find "$merged" -name '*.json' -exec sed -i "s|$PWD/||g" {} +
  (cd "$merged" && find . -mindepth 3 -name '*.json' | sort -t/ -k3 | tar -cT - --owner 0 --group 0 --mtime @0) | gzip -9n >"$file.new"
  mv "$file.new" "$file"
}

mkdir -p "$out/finished"
make -s bin/raftrig
[ $# -gt 0 ] || set -- "${steps[@]}"
for step; do
  case $step in
  presets)
    for name in "${presets[@]}"; do of_compiled preset "$name" 1; done
    of_each_jvm preset cross-region 1 REPEATS=4
    of_each_jvm preset continental 1 REPEATS=4 ONLY=light
    of_each_jvm preset cross-zone 1 REPEATS=4 ONLY=light
    ;;
  model)
    slow=(fit slow-disk RTT=10ms SYNC_LATENCY=6ms WINDOW=4s)
    fast=(fit fast-disk RTT=5ms SYNC_LATENCY=500us WINDOW=4s)
    held=(holdout between RTT=35ms SYNC_LATENCY=1.5ms WINDOW=4s)
    of_compiled compare "${held[@]}" RATE=5k
    of_compiled compare "${slow[@]}" RATE=3k ${PARTS:+ONLY="$PARTS"}
    of_compiled compare "${fast[@]}" RATE=8k ${PARTS:+ONLY="$PARTS"}
    of_each_jvm compare "${held[@]}" RATE=500 ONLY=moderate REPEATS=3
    of_each_jvm compare "${slow[@]}" RATE=500 ONLY=moderate REPEATS=3
    ;;
  repeats)
    for n in ${REPEAT:-2 3 4 5 6 7}; do
      for name in "${presets[@]}"; do repeat "$name" "$n"; done
    done
    [ -z "${REPEAT:-}" ] || continue
    for preset in "${presets[@]}"; do
      for name in ${names//,/ }; do has_three "$preset" "$name" || too_few "$name" "$preset"; done
    done
    ;;
  one-core)
    pin=(taskset -c 0)
    for preset in "${presets[@]}"; do compare one-core "$preset" CONDITIONS="$preset" ONLY=light WINDOW=6s; done
    pin=()
    ;;
  stock)
    # These profiles have windows that fill before this host's CPU does.
    for n in 1 2 3 4 5 one-core; do
      [ $n != one-core ] || pin=(taskset -c 0)
      for preset in cross-region continental; do
        PRODUCTS=braft compare stock "braft-$preset-$n" CONDITIONS="$preset" PROFILE=stock ONLY=ceiling WINDOW=4s
        # Its last requests drain slowly, which makes a shorter run INVALID (little).
        PRODUCTS=hashiraft compare stock "hashiraft-$preset-$n" CONDITIONS="$preset" PROFILE=stock ONLY=ceiling WINDOW=10s
      done
    done
    pin=()
    ;;
  disk)
    of_compiled disk
    of_each_jvm disk
    ;;
  cpu)
    of_compiled cpu
    of_each_jvm cpu
    ;;
  curves)
    for name in braft openraft aeron; do [[ $names != *$name* ]] || pilot "$name"; done
    # A shared host's speed drifts over tens of minutes, so the sets alternate.
    for n in {1..9}; do
      for set in first second; do
        for name in braft openraft aeron; do [[ $names != *$name* ]] || sweep "$name" "$set" "$n"; done
      done
    done
    for name in braft openraft aeron; do
      [[ $names != *$name* || -z $(lacking "$name" first)$(lacking "$name" second) ]] || too_few "$name" "rates of its curve"
    done
    ;;
  failover)
    others=${names//,/ } && others=${others/ratis/}
    [[ $others != *[a-z]* ]] || PRODUCTS=$others once "$step" figures ONLY=crashes
    # On two cores, a cold Ratis takes about a minute to replay its usual log, and a run waits no longer.
    [[ $names != *ratis* ]] || SNAPSHOT_EVERY=10000 PRODUCTS=ratis once "$step" figures ONLY=crashes
    ;;
  stock-failover) once "$step" figures ONLY=stock-crashes ;;
  throughput) once "$step" figures ONLY=throughput,stock-throughput ;;
  operations) once "$step" operations FIGURES=figures ;;
  faults)
    for name in ${names//,/ }; do
      script=()
      [[ $name != ratis && $name != nats ]] || script=(FAULTS=@scripts/short.faults)
      PRODUCTS=$name once "$step" faults NAME="${out##*/}" FIGURES=figures REPEATS=1 "${script[@]}"
    done
    ;;
  long) once "$step" figures LONG=1 ;;
  pack)
    for name in fit one-core holdout stock disk curves sizes; do pack "$name"; done
    # The calibration belongs to all products' latencies, so measuring only some keeps it.
    [ ! -s "$out/host.jsonl" ] || [ -n "${PRODUCTS:-}" ] || cp "$out/host.jsonl" figures/conditions/
    find figures -mindepth 2 -name '*.json' -exec gzip -9nf {} +
    make -s table
    ;;
  esac
done
