#!/bin/sh
# dist.sh VERSION PROGRAM SBOM_TOOL: builds the files of a release in bin/dist. PROGRAM runs on this machine and supplies the man page's
# content. SBOM_TOOL is cyclonedx-gomod. The same commit gives the same bytes with the same Go, npm packages and dpkg-deb.
set -eu
cd "$(dirname "$0")/.."
version=$1 program=$2 sbom=$3 out=bin/dist
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH CGO_ENABLED=0
umask 022

# v1.2.3 is 1.2.3, five commits later is 1.2.3+5.gabcdef0; without a tag the time of the commit orders them. Helm and Debian both read that.
number=$(echo "$version" | sed -n 's/^v\([0-9]\)/\1/p' | sed 's/-\([0-9]*\)-g/+\1.g/; s/\(+.*\)-dirty$/\1.dirty/; s/-dirty$/+dirty/')
[ -n "$number" ] || number=0.0.0+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).g$(echo "$version" | tr - .)

# manual PATTERN: what atoll names in its help, as entries of the manual. The pattern is how a line with a name begins.
manual() {
	awk -v name="$1" '
		{ gsub(/\\/, "\\e"); gsub(/-/, "\\-") }
		$0 ~ name { sub(/^ +/, ""); print ".TP\n.B " $0; wanted = 1; next }
		wanted && /^    / { sub(/^ +/, ""); print "\\&" $0; wanted = 0 }'
}

deb() { # arch
	root=$(mktemp -d)
	install -D -m 755 "$out/atoll-linux-$1" "$root/usr/bin/atoll"
	install -D -m 644 deploy/systemd/atoll.yaml "$root/etc/atoll/atoll.yaml"
	install -D -m 644 deploy/systemd/atoll.sysctl "$root/usr/lib/sysctl.d/90-atoll.conf"
	install -d "$root/lib/systemd/system" "$root/usr/share/man/man1" "$root/DEBIAN"
	sed 's|/usr/local/bin/|/usr/bin/|' deploy/systemd/atoll.service >"$root/lib/systemd/system/atoll.service"
	install -D -m 644 deploy/completion/atoll.bash "$root/usr/share/bash-completion/completions/atoll"
	install -D -m 644 deploy/completion/_atoll "$root/usr/share/zsh/vendor-completions/_atoll"
	install -D -m 644 deploy/completion/atoll.fish "$root/usr/share/fish/vendor_completions.d/atoll.fish"
	install -D -m 644 LICENSE "$root/usr/share/doc/atoll/copyright"
	"$program" version --notices >>"$root/usr/share/doc/atoll/copyright"
	"$program" --help | manual '^  [a-z]' >"$root/commands"
	"$program" run --help | manual '^  \\\\-' >"$root/settings"
	sed -e "s/@VERSION@/$number/" -e "/@COMMANDS@/{r $root/commands" -e 'd}' -e "/@SETTINGS@/{r $root/settings" -e 'd}' deploy/debian/atoll.1 |
		gzip -9n >"$root/usr/share/man/man1/atoll.1.gz"
	rm "$root/commands" "$root/settings"
	install -m 755 deploy/debian/postinst deploy/debian/prerm deploy/debian/postrm "$root/DEBIAN"
	install -m 644 deploy/debian/conffiles "$root/DEBIAN"
	sed -e "s/@VERSION@/$(echo "$number" | tr - '~')/" -e "s/@ARCH@/$1/" -e "s/@SIZE@/$(du -sk "$root" | cut -f 1)/" deploy/debian/control >"$root/DEBIAN/control"
	chmod 755 "$root"
	dpkg-deb --root-owner-group -Zxz --build "$root" "$out/atoll_$1.deb" >/dev/null
	rm -r "$root"
}

rm -rf "$out"
mkdir -p "$out"
for arch in amd64 arm64; do
	GOARCH=$arch go build -trimpath -ldflags "-s -w -X github.com/atoll-mesh/atoll/node.Version=$version" -o "$out/atoll-linux-$arch" ./node/cmd/atoll
	go run ./tools/image --program "$out/atoll-linux-$arch" --arch $arch --tag atoll --out "$out/atoll-image-$arch.tar"
	deb $arch
	GOARCH=$arch "$sbom" bin -json -std -noserial -notimestamp -version "v$number" -output "$out/atoll-linux-$arch.cdx.json" "$out/atoll-linux-$arch"
done
# npm's own sbom command leaves out preact, because a development dependency has it as a peer.
npx --yes --ignore-scripts --omit optional @cyclonedx/cyclonedx-npm@6.0.1 --package-lock-only --omit dev --flatten-components \
	--output-reproducible --no-validate --output-file "$out/atoll-web.cdx.json" node/web/client/package.json
chart=$(mktemp -d)
cp -r deploy/helm "$chart/atoll"
sed -i -e "s/^version: .*/version: $number/" -e "s/^appVersion: .*/appVersion: \"$version\"/" "$chart/atoll/Chart.yaml"
tar -C "$chart" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c atoll | gzip -9n >"$out/atoll-chart.tgz"
rm -r "$chart"
(cd "$out" && sha256sum -- * >SHA256SUMS && ls -sh)
