#!/bin/sh
# Fuzzes one target for a time, with one worker: fuzz.sh PACKAGE TARGET TIME.
# The tool may fail at the end of the time although it found nothing, when the machine is busy; then it says so and no input
# is written. That is not a failure here.
set -u
out=$(mktemp)
trap 'rm -f "$out"' EXIT
echo "$1 $2"
if go test -run '^$' -fuzz "^$2\$" -fuzztime "$3" -fuzzminimizetime 20x -parallel 1 "$1" >"$out" 2>&1 </dev/null; then
	exit 0
fi
if grep -q 'context deadline exceeded' "$out" && ! grep -q 'Failing input' "$out"; then
	echo "$1 $2: ended late, nothing found"
	exit 0
fi
cat "$out"
exit 255 # xargs starts no more
