#!/bin/bash
# A host of the fleet that nobody wants any more ends itself. user_data.sh carries this
# there, as raftrig-ttl:
#
#   raftrig-ttl            prints for how many seconds it stays, and, when its time is over,
#                          how many records here were not brought home
#   raftrig-ttl SECONDS    gives it so many from now on
#   raftrig-ttl +SECONDS   so many at least
#   raftrig-ttl watch      terminates it when they are over; unfetched records postpone that
#                          by GRACE, and the first client's instance then only stops
#
# bin/fleet writes down when it was used here last, and which records it has brought
# home. The variables of the environment are for the tests.
set -euo pipefail
shopt -s inherit_errexit

STATE=${RAFTRIG_STATE:-/var/lib/raftrig}
DEFAULT=28800                  # for a host that was told nothing
UNUSED=${RAFTRIG_UNUSED:-3600} # and so long after its last use
GRACE=${RAFTRIG_GRACE:-86400}  # and so much longer with unfetched records
TICK=${RAFTRIG_TICK:-300}      # how late an end may be
BOOTED=${RAFTRIG_BOOTED:-3600} # the least after a boot, so that its records can be fetched

# Seconds count from the boot: the clock of day may jump. Each file has them with the
# boot's name, for after another one they say nothing.
boot=$(</proc/sys/kernel/random/boot_id)
now() {
  local up
  read -r up _ </proc/uptime
  echo "${up%.*}"
}

# second FILE prints that of this boot which a file has, else 0.
second() {
  local at='' of=''
  if [ -e "$STATE/$1" ]; then read -r at of _ <"$STATE/$1" || true; fi
  if [[ $at =~ ^[0-9]{1,10}$ && $of == "$boot" ]]; then echo "$((10#$at))"; else echo 0; fi
}

left() {
  local ends used
  ends=$(second ends)
  if ((ends == 0)); then ends=${unwritten:-0}; fi
  used=$(second used)
  if ((used > 0 && used + UNUSED > ends)); then ends=$((used + UNUSED)); fi
  echo $((ends - $(now)))
}

# give SECONDS takes effect at once, and again at each boot.
give() {
  local new
  new=$(mktemp "$STATE/.ends.XXXXXX") &&
    echo "$(($(now) + $1)) $boot $1" >"$new" &&
    chmod 0644 "$new" &&
    mv -f "$new" "$STATE/ends"
}

# away prints a line for each record here that was not brought home, and for each run whose
# records are unknown. It fails if it cannot tell.
away() {
  local all root home
  find "$STATE/" -name 'unlisted.*' || return
  all=$(roots | sort -u) || return
  while IFS= read -r root; do
    if [ -z "$root" ]; then continue; fi
    home=/dev/null
    if [ -e "$root/run/home" ]; then home=$root/run/home; fi
    records "$root" | cut -c 1-64 | { grep -vxF -f "$home" || [ $? = 1 ]; } || return
  done <<<"$all"
}

# roots prints each folder (REMOTE_DIR) in which raftrig has ever been used here.
roots() {
  local file root=''
  if [ -e "$STATE/used" ]; then read -r _ _ root <"$STATE/used" || true; fi
  echo "$root"
  for file in "$STATE"/root.*; do
    if [ -e "$file" ]; then grep . "$file" || return; fi
  done
}

# records ROOT prints the sums of the files in results/, and of those that runs wrote elsewhere.
records() {
  if [ -d "$1/results" ]; then find "$1/results/" -type f -exec sha256sum {} + || return; fi
  if [ -e "$1/run/written" ]; then cat "$1/run/written"; fi
}

watch() {
  local ttl='' n records
  if [ "$(second ends)" = 0 ]; then
    if [ -e "$STATE/ends" ]; then read -r _ _ ttl <"$STATE/ends" || true; fi
    if [[ ! $ttl =~ ^[0-9]{1,10}$ ]]; then ttl=$DEFAULT; fi
    ttl=$((10#$ttl > BOOTED ? 10#$ttl : BOOTED))
    give "$ttl" || unwritten=$(($(now) + ttl)) # the disk may be full
  fi
  while :; do
    n=$(left)
    if ((n <= 0)); then
      records=$(away) || records=unreadable
      n=$(left) # somebody may have come while they were read
    fi
    if ((n <= 0)); then
      if [ -z "$records" ]; then
        raftrig-terminate || true # a shutdown terminates every host but the first client
        poweroff
      elif ((n <= -GRACE)); then
        poweroff
      else
        echo "its time is over, but there are records that were not brought home: make pull"
      fi
      n=$TICK
    fi
    sleep $((n < TICK ? n : TICK))
  done
}

case ${1-} in
  '')
    left
    if (($(second ends) <= $(now))); then away | wc -l; fi
    ;;
  watch) watch ;;
  +*) if (($(second ends) < $(now) + ${1#+})); then give "${1#+}"; fi ;;
  *) give "$1" ;;
esac
