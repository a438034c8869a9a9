#!/bin/sh
# fresh-test.sh [test] [ci]: runs test tiers of HEAD, each in a minimal Debian that has only what the README names. Needs root.
#
#	test  make test, as an ordinary user
#	ci    .ci/run, as root; this system has the user of Atoll's package, so that no test can depend on its absence
#
# Without arguments it runs both. SUITE selects the Debian release. This machine lends its Go, Node.js, resolver, trusted CAs and the
# settings for proxies and registries; every cache starts empty.
set -eu
cd "$(dirname "$0")/.."

fail() { echo "fresh-test.sh: $*" >&2; exit 1; }
[ $# -gt 0 ] || set -- test ci
for tier; do
	case $tier in test | ci) ;; *) fail "unknown tier $tier: want test or ci" ;; esac
done
[ "$(id -u)" = 0 ] || fail "needs root"
command -v mmdebstrap >/dev/null || fail "mmdebstrap is missing: make install-long installs it"

# /tmp may be too small for a system with browsers, and may forbid devices.
work=$(mktemp -d -p /var/tmp)
root=$work/root
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM

# Debian's Go and Node.js are too old, so the root gets copies that bring no other package with them.
bootstrap() {
	mmdebstrap --quiet --variant=minbase --include=make "${SUITE:-bookworm}" "$root"
	cp -RL "$("${GO:-go}" env GOROOT)" "$root/usr/local/go"
	cp "$(node -p process.execPath)" "$root/usr/local/bin/node"
	cp -R "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$root/usr/local/lib/npm"
	ln -s ../lib/npm/bin/npm-cli.js "$root/usr/local/bin/npm"
	chroot "$root" env -i PATH=/usr/local/bin npm --version >/dev/null ||
		fail "this machine's Node.js does not run alone: put a build from nodejs.org first in PATH"
	cp "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$root/etc/host-ca.crt"
	printf '127.0.0.1 localhost\n::1 localhost\n' >"$root/etc/hosts"
	# The root shares this machine's network, where the servers of installed packages must not listen.
	printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
	chmod 755 "$root/usr/sbin/policy-rc.d"
	chroot "$root" useradd --create-home tester
}

# run USER PATH COMMAND...: runs the command in a clone. It uses pivot_root because the kernel refuses user namespaces after chroot.
run() {
	user=$1 path=/usr/local/go/bin:$2
	shift 2
	home=$(chroot "$root" getent passwd "$user" | cut -d : -f 6)
	git clone --quiet --no-local . "$root$home/atoll"
	chroot "$root" chown -R "$user:" "$home"
	# shellcheck disable=SC2016,SC2046 # the inner shell expands its arguments; the settings are a list
	unshare --mount --pid --fork --kill-child sh -ec '
		mount --bind "$1" "$1" && cd "$1" && shift
		mount -t proc proc proc && mount --rbind /sys sys && mount --rbind /dev dev
		mount -t tmpfs tmpfs dev/shm && mount -t tmpfs -o mode=755 tmpfs run
		pivot_root . mnt && umount --lazy /mnt
		"$@"' sh "$root" \
		env -i -C "$home/atoll" HOME="$home" PATH="$path" SSL_CERT_FILE=/etc/host-ca.crt NODE_EXTRA_CA_CERTS=/etc/host-ca.crt \
		GOPROXY="$("${GO:-go}" env GOPROXY)" npm_config_registry="$(npm config get registry)" $(env | grep -iE '^(https?|no)_proxy=' | tr -d ' ') \
		setpriv --reuid "$user" --regid "$user" --init-groups "$@" </dev/null
}

failed=
for tier; do
	echo "== $tier"
	bootstrap
	case $tier in
	test) run tester /usr/local/bin:/usr/bin:/bin make test ;;
	ci) chroot "$root" useradd --system atoll && run root /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin .ci/run ;;
	esac || failed="$failed $tier"
	rm -rf --one-file-system "$root"
done
[ -z "$failed" ] || fail "failed:$failed"
