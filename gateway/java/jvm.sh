#!/bin/sh
# Usage: PRODUCT-jvm JAVA ARGUMENT...
# Runs a JVM with the options that suit the --cores, --shared and --durable among its arguments.
# Only the host that runs a node knows its hardware. README.md gives the reasons.
set -eu

java=$1
shift
if ! command -v "$java" >/dev/null; then
	echo "$java is not on this host's PATH: install a Java 25 runtime there, as the product's provision command does" >&2
	exit 127
fi
if "$java" --full-version 2>/dev/null | grep -Eq ' (1[0-9]|2[0-4])\b'; then
	echo "$java is older than Java 25 on this host: install a newer one there, as the product's provision command does" >&2
	exit 1
fi

cores=1 shared='' durable='' exact='' parallel='' previous=''
for argument; do
	case $previous in
	--cores) cores=$argument ;;
	--shared) shared=$argument ;;
	--durable) durable=$argument ;;
	esac
	[ "$argument" != -Draftrig.exactTimers ] || exact=1
	[ "$argument" != -Draftrig.parallelCollector ] || parallel=1
	previous=$argument
done

options=-XX:InitialRAMPercentage=8 collector=''
if [ "$cores" -lt 4 ]; then
	options="$options -Djava.util.concurrent.ForkJoinPool.common.parallelism=2"
	[ "$shared$parallel" != true1 ] || collector=-XX:+UseParallelGC
else
	collector=-XX:+UseG1GC
fi
# The JVM refuses a second collector.
printf '%s\n' "$@" "${JAVA_TOOL_OPTIONS:-}" "${JDK_JAVA_OPTIONS:-}" | grep -Eq -- '-XX:\+Use(G1|Parallel|Serial|Z|Shenandoah|Epsilon)GC' ||
	options="$options $collector"
if [ "$shared" = true ]; then
	half=$(($(nproc) / 2))
	options="$options -XX:ActiveProcessorCount=$((half > 2 ? half : 2))"
	[ "$durable" = synced ] || [ -n "$exact" ] || { echo 1000000 >"/proc/$$/timerslack_ns"; } 2>/dev/null || :
fi
# shellcheck disable=SC2086 # options is a list
exec "$java" $options "$@"
