#!/bin/sh
# budgets.sh [TIER...]: times the tiers on a clean clone of HEAD, and fails if one is red or over its budget for two cores.
# The tiers are test, which starts with an empty build cache and includes make quick, and ci.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
git clone -q . "$work/atoll"
cd "$work/atoll"
status=0

# within SECONDS WHAT COMMAND...
within() {
	budget=$1 what=$2
	shift 2
	start=$(date +%s)
	"$@"
	took=$(($(date +%s) - start))
	if [ "$took" -gt "$budget" ]; then
		printf 'MISSED '
		status=1
	fi
	echo "budget of $what: $took of $budget s"
}

# goal SECONDS: reports if the last command of within took longer, and fails nothing.
goal() {
	[ "$took" -le "$1" ] || echo "$what: $took s, goal ${1}s not reached"
}

cold() { GOCACHE="$work/cache" make --no-print-directory "$@"; }

# quick SECONDS PACKAGE
quick() {
	printf 'package %s\n\nvar changed bool\n\nfunc init() { changed = true }\n' "${2##*/}" >"$2/changed.go"
	within "$1" "make quick in $2" cold quick BASE=HEAD
	rm "$2/changed.go"
}

[ $# -gt 0 ] || set -- test ci
for tier; do
	case $tier in
	test)
		cold build
		within 500 "make test, cold" cold test
		goal 334
		within 60 "make test, unchanged" cold test
		quick 60 node/audit/trail
		quick 120 node/conference
		;;
	ci)
		go clean -testcache
		within 1500 .ci/run bash .ci/run
		;;
	*)
		echo "budgets.sh: unknown tier $tier" >&2
		exit 2
		;;
	esac
done
exit "$status"
