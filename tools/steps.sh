#!/bin/sh
# steps.sh [--no-skips] STEP...: runs make targets in order, also after a failure, and lists the result and the seconds of each.
# Targets that share one argument run side by side. With --no-skips, a Go test that reports a skip is listed and fails its target.
set -u
skips=allowed
if [ "${1-}" = --no-skips ]; then
	skips=fail
	shift
fi
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

run() {
	start=$(date +%s)
	log=$(mktemp "$work/log.XXXXXX")
	{ "${MAKE:-make}" --no-print-directory "$1" 2>&1 && touch "$log.ok"; } | tee "$log"
	skipped=
	[ "$skips" = allowed ] || skipped=$(sed -n 's/^ *--- SKIP: \(Test[^ ]*\).*/      could not run: \1/p' "$log")
	result=FAIL
	[ -e "$log.ok" ] && [ -z "$skipped" ] && result=ok
	{
		printf '%-4s %5d s  make %s\n' "$result" $(($(date +%s) - start)) "$1"
		sed -n -e 's/^--- FAIL: \([^ ]*\).*/      failed: \1/p' -e 's/^MISSED /      missed: /p' "$log"
		sed -n 's/.*INCONCLUSIVE \([^ :]*\):.*/      inconclusive: \1/p' "$log" | sort -u
		sed -n -e 's/   */ /g' -e 's/^ *\(.*, goal [^ ]*\) not reached$/      goal not reached: \1/p' "$log"
		[ -z "$skipped" ] || echo "$skipped"
	} | tee -a "$work/summary"
}

# A pipeline, unlike a background job, also ends on Ctrl-C.
together() {
	[ $# -gt 0 ] || return 0
	run "$1" >&9 | { shift && together "$@"; }
}

begin=$(date +%s)
for step; do
	# shellcheck disable=SC2086 # a list
	together $step 9>&1
done
echo
cat "$work/summary"
printf '%10d s  in total\n' $(($(date +%s) - begin))
[ "$(grep -c '^ok' "$work/summary")" -eq "$(echo "$@" | wc -w)" ]
