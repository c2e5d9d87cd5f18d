#!/bin/sh
# Usage: aeron-jvm JAVA ARGUMENT...
# Runs a JVM with the options that suit the --cores among its arguments. The choice is made
# here because only the host that runs a node knows its hardware. A small heap suffices,
# because the log and its buffers are outside it.
set -eu

java=$1
shift
if ! command -v "$java" >/dev/null; then
	echo "$java is not on this host's PATH: install it there (make aeron.provision does)" >&2
	exit 127
fi

cores= previous=
for argument; do
	[ "$previous" != --cores ] || cores=$argument
	previous=$argument
done

# The options of Aeron's own benchmarks.
options='-Dagrona.disable.bounds.checks=true -XX:+UnlockExperimentalVMOptions -XX:+TrustFinalNonStaticFields'
if [ "${cores:-1}" -lt 4 ]; then
	options="$options -Xms256m -Xmx256m -XX:+UseSerialGC"
else
	# Their heap is used only if this process's share of the memory also has room for the log.
	memory=$(($(getconf _PHYS_PAGES) * $(getconf PAGE_SIZE) >> 30))
	threads=$(($(cat /sys/devices/system/cpu/smt/active 2>/dev/null || echo 0) + 1))
	heap=256m
	[ $((memory * cores * threads / $(getconf _NPROCESSORS_ONLN))) -lt 12 ] || heap=4g
	options="$options -Xms$heap -Xmx$heap -XX:+AlwaysPreTouch -XX:+UseParallelGC"
fi
# shellcheck disable=SC2086 # options is a list
exec "$java" $options "$@"
