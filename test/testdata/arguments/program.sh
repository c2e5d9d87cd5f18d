#!/bin/sh
# Stands in for a program of bin/, and logs its arguments. As fleet, it pretends that nodes start,
# and fails each run.
program=${0##*/}
log() { (IFS=$(printf '\t') && echo "$*") >>arguments.log; }

case $program/$1 in
*-client/diagnose) log client "$@" ;;
*-client/quiet) ;;
*-client/*) exec bin/real-client "$@" ;;
fleet/push | fleet/hosts | fleet/exec | fleet/status) ;;
fleet/isolate) shift 11 && log isolate "$@" ;; # the options of power
fleet/lease) echo held && exec cat >/dev/null ;;
fleet/stop) rm -f started ;;
fleet/start) : >started && log "$@" ${CLUSTER:+"CLUSTER=$CLUSTER"} ${SPARES:+"SPARES=$SPARES"} ${NON_VOTERS:+"NON_VOTERS=$NON_VOTERS"} ${CLIENTS:+"CLIENTS=$CLIENTS"} ;;
fleet/alone)
  [ "$2" = -- ] || log alone "$2" "$3"
  while [ "$1" != -- ]; do shift; done
  shift && mkdir -p run && echo TOPOLOGY=netns >run/.env && exec "$@"
  ;;
fleet/client)
  case "$*" in
  *"-client check "* | *"-client lacks "* | *"-client add-non-voters "*) ;;
  *"-client status "*-json*)
    [ -e started ] || { echo '[{"Node":1,"Err":"down"}]' && exit 1; }
    echo '[{"Node":1,"Leader":1,"Leads":true},{"Node":2,"Leader":1},{"Node":3,"Leader":1}]'
    ;;
  *"-client -hosts "*)
    log "$@"
    for plan in results/*/*.journal results/*/*.plan; do
      [ "${plan%/*}" != results/faults ] || continue # it only lists the products, whose plans have the settings
      [ "${plan%.csv.journal}" = "$plan" ] || continue # the .plan file has the same settings
      [ ! -f "$plan" ] || log plan "$plan" "$(tr -d ' \t\n' <"$plan" | sed 's/^"settings[^\\]*/settings/; s/\\n/\t/g' | tr -d '"')"
    done
    exit 1
    ;;
  *) log "$@" ;;
  esac
  ;;
*) log "$@" ;;
esac
