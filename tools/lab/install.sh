#!/bin/sh
# install.sh [long]: installs what make ci or make long needs on Debian: run as root, as often as you like. Node.js 20.19 or newer has to be there.
set -eu
cd "$(dirname "$0")"

fail() { echo "tools/lab/install.sh: $*" >&2; exit 1; }

# program:package, or file:package
needed='
	gcc:gcc /usr/include/stdlib.h:libc6-dev git:git
	ip:iproute2 nft:nftables ping:iputils-ping pgrep:procps
	chromium:chromium firefox-esr:firefox-esr pulseaudio:pulseaudio
	kdig:knot-dnsutils
	turnutils_uclient:coturn
	systemd-analyze:systemd
'
# make long logs in at real directories, has flite speak into a microphone, and judges recordings with ffmpeg.
if [ "${1-}" = long ]; then
	needed="$needed slapd:slapd ldapadd:ldap-utils samba:samba-ad-dc samba-tool:samba-ad-provision flite:flite ffmpeg:ffmpeg mkfs.ext4:e2fsprogs"
	needed="$needed go-sendxmpp:go-sendxmpp sendxmpp:sendxmpp profanity:profanity tmux:tmux openssl:openssl fish:fish mmdebstrap:mmdebstrap janus:janus"
	needed="$needed baresip:baresip-core sipp:sip-tester"
	# A speech recogniser, and recorded speech with its text.
	needed="$needed /usr/lib/python3/dist-packages/pocketsphinx/__init__.py:python3-pocketsphinx /usr/share/pocketsphinx/model/en-us/en-us.lm.bin:pocketsphinx-en-us"
	needed="$needed /usr/share/pocketsphinx/test/data/librivox/transcription:pocketsphinx-testdata /usr/share/asterisk/sounds/en_US_f_Allison/tt-allbusy.g722:asterisk-core-sounds-en-g722"
	needed="$needed /usr/share/doc/asterisk-core-sounds-en/core-sounds-en.txt.gz:asterisk-core-sounds-en"
	# The screens are measured in Arabic, and with emoji.
	needed="$needed /usr/share/fonts/truetype/dejavu/DejaVuSans.ttf:fonts-dejavu-core /usr/share/fonts/truetype/noto/NotoColorEmoji.ttf:fonts-noto-color-emoji"
	# Other people's programs, which open recordings.
	gst=/usr/lib/$(uname -m)-linux-gnu/gstreamer-1.0
	needed="$needed mpv:mpv melt:melt WebKitWebDriver:webkit2gtk-driver Xvfb:xvfb gst-launch-1.0:gstreamer1.0-tools /usr/lib/python3/dist-packages/gi/__init__.py:python3-gi"
	needed="$needed $gst/../girepository-1.0/GstPbutils-1.0.typelib:gir1.2-gst-plugins-base-1.0 $gst/libgstvpx.so:gstreamer1.0-plugins-good"
	needed="$needed $gst/libgstaom.so:gstreamer1.0-plugins-bad $gst/libgstx264.so:gstreamer1.0-plugins-ugly $gst/libgstlibav.so:gstreamer1.0-libav"
fi

installed() { case $1 in /*) [ -e "$1" ] ;; *) command -v "$1" >/dev/null ;; esac; }

missing=
for pair in $needed; do
	installed "${pair%%:*}" || missing="$missing ${pair##*:}"
done
if [ "${1-}" = long ] && ! /usr/bin/python3 -c 'import slixmpp' 2>/dev/null; then
	missing="$missing python3-slixmpp"
fi
# GStreamer's webrtcbin is an encoder in e2e-long.
if [ "${1-}" = long ]; then
	for package in python3-gi gir1.2-gst-plugins-bad-1.0 gstreamer1.0-plugins-good gstreamer1.0-plugins-bad gstreamer1.0-nice; do
		dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package"
	done
fi
if [ -n "$missing" ]; then
	[ "$(id -u)" = 0 ] || fail "missing$missing; installing needs root"
	command -v apt-get >/dev/null || fail "missing$missing; only Debian's apt-get is known here"
	export DEBIAN_FRONTEND=noninteractive
	apt-get update -qq || fail "apt-get update failed"
	# Without --no-remove, pulseaudio would replace the PipeWire of a desktop.
	# shellcheck disable=SC2086 # a list
	apt-get install -y -qq --no-remove --no-install-recommends $missing || fail "apt-get install$missing failed"
	for pair in $needed; do
		installed "${pair%%:*}" || fail "${pair%%:*} is still missing after installing ${pair##*:}"
	done
fi

# Two programs alone: the packages that they are in start servers that would take ports of ours.
alone() { # program, its folder, its package if none has the program's name
	command -v "$1" >/dev/null && return
	[ "$(id -u)" = 0 ] || fail "$1 is missing; installing needs root"
	folder=$(mktemp -d)
	fetch() {
		package=$1
		apt-cache show "$1" 2>/dev/null | grep -q ^Filename: || package=${3:-$1}
		apt-get download -qq -o APT::Sandbox::User=root "$package"
	}
	(cd "$folder" && { fetch "$@" || { apt-get update -qq && fetch "$@"; }; } &&
		dpkg-deb --fsys-tarfile ./*.deb | tar -x "./$2/$1" &&
		install -m 755 "$2/$1" "/usr/local/bin/$1") || fail "taking $1 from its Debian package failed"
	rm -rf "$folder"
}
alone promtool usr/bin prometheus
alone nginx usr/sbin
[ "${1-}" != long ] || alone ngx_rtmp_module.so usr/lib/nginx/modules libnginx-mod-rtmp

# conda-forge has what Debian lacks, and where that is not at hand it is built.
foreign() { # program, its package at conda-forge, its Go package
	[ "$(id -u)" = 0 ] || fail "$1 is missing; installing needs root"
	folder=$(mktemp -d)
	if command -v micromamba >/dev/null; then
		micromamba create -y -q -p "$folder" -c conda-forge "$2" >/dev/null
	else
		GOBIN=$folder/bin CGO_ENABLED=0 go install "$3"
	fi && install -m 755 "$folder/bin/$1" "/usr/local/bin/$1" || fail "installing $1 failed"
	rm -rf "$folder"
}
command -v helm >/dev/null || foreign helm kubernetes-helm helm.sh/helm/v4/cmd/helm@v4.3.2
# Debian's rclone is older than its S3 server.
if [ "${1-}" = long ] && ! rclone serve --help 2>/dev/null | grep -q '^ *s3 '; then
	foreign rclone rclone github.com/rclone/rclone@v1.73.3
fi

if [ "${1-}" = long ] && ! command -v mediamtx >/dev/null; then
	command -v micromamba >/dev/null || fail "mediamtx is missing: install it, or micromamba"
	foreign mediamtx mediamtx
fi

# MinIO has versions, object lock and policies, which rclone lacks.
if [ "${1-}" = long ] && ! command -v minio >/dev/null; then
	command -v micromamba >/dev/null || fail "minio is missing: install it, or micromamba"
	foreign minio minio-server
fi

# Debian's ffmpeg is older than the WHIP muxer.
whip=/opt/atoll-lab/ffmpeg
if [ "${1-}" = long ] && [ -z "${ATOLL_WHIP_FFMPEG-}" ] && ! [ -x $whip/bin/ffmpeg ]; then
	command -v micromamba >/dev/null || fail "ffmpeg 9 is missing: install micromamba, or name one with libx264 and WHIP in ATOLL_WHIP_FFMPEG"
	micromamba create -y -q -p $whip -c conda-forge 'ffmpeg=9.*=gpl*' >/dev/null || fail "installing ffmpeg from conda-forge failed"
fi

whisper=/opt/atoll-lab/whisper
if [ "${1-}" = long ] && [ -z "${ATOLL_WHISPER_SERVER-}" ] && ! [ -x $whisper/bin/whisper-server ]; then
	command -v micromamba >/dev/null || fail "whisper.cpp is missing: install micromamba, or name its whisper-server in ATOLL_WHISPER_SERVER"
	micromamba create -y -q -p $whisper -c conda-forge whisper.cpp=1.8.3 >/dev/null || fail "installing whisper.cpp from conda-forge failed"
fi

# Kubernetes and its runtime stay in folders of their own: installed as a package, containerd would start a service, or replace Docker's.
kubernetes=/opt/atoll-lab/kubernetes
if [ "${1-}" = long ] && ! [ -x $kubernetes/bin/kubelet ]; then
	command -v micromamba >/dev/null || fail "Kubernetes is missing: install micromamba"
	micromamba create -y -q -p $kubernetes -c conda-forge kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 etcd >/dev/null ||
		fail "installing Kubernetes from conda-forge failed"
fi
runtime=/opt/atoll-lab/containerd
if [ "${1-}" = long ] && ! [ -x $runtime/usr/sbin/runc ]; then
	folder=$(mktemp -d)
	(cd "$folder" && apt-get update -qq && apt-get download -qq -o APT::Sandbox::User=root catatonit containerd runc &&
		for package in ./*.deb; do dpkg-deb -x "$package" $runtime || exit; done) || fail "unpacking containerd, runc and catatonit failed"
	rm -rf "$folder"
fi

# So does Kamailio, whose service would take port 5060.
kamailio=/opt/atoll-lab/kamailio
if [ "${1-}" = long ] && ! [ -x $kamailio/usr/sbin/kamailio ]; then
	folder=$(mktemp -d)
	(cd "$folder" && mkdir -p $kamailio && apt-get update -qq && apt-get download -qq -o APT::Sandbox::User=root kamailio kamailio-tls-modules &&
		for package in ./*.deb; do dpkg-deb -x "$package" $kamailio || exit; done) || fail "unpacking Kamailio failed"
	rm -rf "$folder"
fi

# And the OpenID provider Glewlwyd, whose service would have a default password.
glewlwyd=/opt/atoll-lab/glewlwyd
if [ "${1-}" = long ] && ! [ -x $glewlwyd/usr/bin/glewlwyd ]; then
	folder=$(mktemp -d)
	(cd "$folder" && mkdir -p $glewlwyd && apt-get update -qq &&
		apt-get download -qq -o APT::Sandbox::User=root glewlwyd &&
		apt-get satisfy -y -qq --no-remove --no-install-recommends \
			"$(dpkg-deb -f ./*.deb Depends | tr , '\n' | grep -E '^ *(lib|sqlite)' | paste -sd ,)" &&
		dpkg-deb -x ./*.deb $glewlwyd) || fail "unpacking Glewlwyd failed"
	rm -rf "$folder"
fi

command -v node >/dev/null || fail "node is missing: install Node.js 20 or newer"
command -v npm >/dev/null || fail "npm is missing: install Node.js 20 or newer with npm"
node -e 'const [major, minor] = process.versions.node.split(".").map(Number); process.exit(major > 20 || (major == 20 && minor >= 19) ? 0 : 1)' ||
	fail "Node.js $(node --version) is too old: 20.19 or newer"

# npm leaves a copy of the lock file that says what is installed.
folders='browser interop'
[ "${1-}" != long ] || folders="$folders player"
for folder in $folders; do
	if ! [ "$folder/node_modules/.package-lock.json" -nt "$folder/package-lock.json" ]; then
		(cd "$folder" && npm ci --no-audit --no-fund --loglevel=error) || fail "npm ci in $folder failed"
		touch "$folder/node_modules/.package-lock.json"
	fi
done

[ -c /dev/net/tun ] || fail "/dev/net/tun is missing: the WAN emulator needs TUN devices"
