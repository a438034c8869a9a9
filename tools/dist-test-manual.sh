# Runs the manual's commands as printed, as root in a fresh Debian under systemd, without a route to other machines: see dist-test.sh.
# /given holds the manual, the release files and tools/load. Only example values, such as the ID of a recording, are replaced.
set -euo pipefail
export HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive
cd /root
exec >log 2>&1
echo silent >.curlrc
trap 'status=$?; ((status == 0)) || journalctl -n 8 -u atoll --no-pager; echo $status >/root/status' EXIT
fail() { echo "$*" >&2; exit 1; }

# blocks PAGE KINDS: prints the page's blocks as "PAGE:LINE text", with a form feed for each end of line.
blocks() {
	awk -v page="$1" -v kinds="^\`\`\`($2)\$" '
		/^```/ { if (kind) print text; kind = $0 ~ kinds ? $0 : ""; text = page ":" NR " "; next }
		kind && (kind != "```console" || sub(/^\$ /, "")) { text = text $0 "\f" }' "/given/docs/$1"
}

# block PAGE KINDS TEXT: prints the first block that contains the text, and notes it as covered.
block() {
	found=$(blocks "$1" "$2" | grep -F -e "$3" | sed -n 1p) || fail "$1 has no block with: $3"
	echo "${found%% *}" >>/tmp/covered
	echo "== ${found%% *}" >&2
	printf %s "${found#* }" | tr '\f' '\n'
}

# run PAGE TEXT [SED_SCRIPT]: runs a block of commands, which must all succeed. "at=MACHINE run ..." runs it there.
run() {
	script=$(block "$1" 'sh|console' "$2" | sed "${3-}")
	${at:+on $at} bash -eo pipefail -c "$script" >/tmp/output || fail "$(cat /tmp/output)"$'\n'"$1: this failed: $script"
}
printed() { grep -qE -e "$1" /tmp/output || fail "want $1 in: $(cat /tmp/output)"; }

# elsewhere PAGE TEXT REASON: covers a block that cannot run here.
elsewhere() {
	block "$1" 'sh|console' "$2" >/dev/null
	echo "   not run here: $3"
}

eventually() {
	for ((end = SECONDS + 60; SECONDS < end; )); do "$@" >/tmp/output 2>&1 && return || sleep 0.5; done
	fail "$* still fails: $(cat /tmp/output)"
}
healthy() { eventually ${at:+on $at} curl -sSf localhost:9090/about/health; }
answers() { eventually bash -o pipefail -c "$1"; }

# start PAGE TEXT: runs a block that ends by starting a node, and leaves that running until "stop".
start() {
	script=$(block "$1" sh "$2")
	${at:+on $at} bash -eo pipefail -c "$script" >"/tmp/log-${at-}" 2>&1 &
	(healthy) || fail "$(cat "/tmp/log-${at-}")"
}
stop() { pkill -INT -x atoll; while pgrep -x atoll >/dev/null; do sleep 0.1; done; }
try() { start "$@"; stop; rm -rf /var/lib/atoll; }

# configure PAGE TEXT: adds a block to the service's settings, and waits until the node runs with it.
configure() {
	block "$1" yaml "$2" >>/etc/atoll/atoll.yaml
	restart
}
restart() { systemctl restart atoll; }

# on MACHINE COMMAND: runs a command with the machine's network and home folder.
on() { ip netns exec "$1" sh -c 'mount --bind "/machines/$0" /root && cd /root && exec "$@"' "$@"; }

machines() {
	ip link add lan type bridge
	ip address add 192.0.2.1/32 dev lan && ip link set lan up && ip route add default dev lan
	ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
	echo 'StrictHostKeyChecking accept-new' >.ssh/config
	cp .ssh/id_ed25519.pub .ssh/authorized_keys
	mkdir -p /run/sshd && /usr/sbin/sshd
	for machine in eu=192.0.2.7 us=198.51.100.7 ap=203.0.113.7; do
		name=${machine%=*}
		install -D .ssh/id_ed25519.pub "/machines/$name/.ssh/authorized_keys"
		ip netns add "$name"
		ip link add "$name" master lan up type veth peer eth0 netns "$name"
		on "$name" sh -ec "ip link set lo up; ip address add ${machine#*=}/32 dev eth0; ip link set eth0 up; ip route add default dev eth0; /usr/sbin/sshd"
	done
	printf '127.0.0.1 localhost meet.example.org node1.example.org\n192.0.2.7 ns.example.org\n' >/etc/hosts
	echo 'nameserver 127.0.0.1' >/etc/resolv.conf
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=meet.example.org -keyout privkey.pem -out fullchain.pem \
		-addext 'subjectAltName=DNS:meet.example.org,DNS:*.meet.example.org' 2>/dev/null
	install -m 644 fullchain.pem /usr/local/share/ca-certificates/meet.crt && update-ca-certificates >/dev/null
}

# meet ROOM: two participants stay in a room.
meet() {
	/given/load join --url "wss://meet.example.org/xmpp-websocket?token=$(cat token.txt)" --domain meet.example.org --room "$1" --participants 2 --senders 0 --seconds 600 >/dev/null &
	answers "atoll status --json | jq -e '.rooms[] | select(.name | startswith(\"$1@\")).participants[1]'"
}

installation() {
	cp /given/dist/atoll_amd64.deb .
	run install/one-server.md 'apt install'
	healthy
	block install/one-server.md yaml letsencrypt | sed '/^acme/d' >>/etc/atoll/atoll.yaml # no CA can be reached
	RENEWED_LINEAGE=$PWD bash -ec "$(grep -o 'install -D -o atoll[^`]*' /given/docs/configure/certificates.md)"
	sed -i 's/^#tls-/tls-/' /etc/atoll/atoll.yaml
	run install/one-server.md journalctl
	printed 'ok .*certificate'
	run operate/monitoring.md 'atoll status'
	printed 'this one'
}

rooms() {
	run configure/rooms.md 'curl -s -X POST'
	printed '^https://meet.example.org/.*#host='
	run configure/rooms.md api-keys-file
	restart
	KEY=$(cat /etc/atoll/api-keys) run configure/rooms.md 'api -X PATCH'
	! grep '"error"' /tmp/output && grep -q BEGIN:VEVENT maths.ics || fail "the rooms API refused a request"
	run configure/webhooks.md whsec_
	configure configure/webhooks.md webhook-url
}

logins() {
	openssl rand -hex 32 | run configure/login.md /dev/stdin
	block configure/login.md yaml 'accounts:' >>/etc/atoll/atoll.yaml
	block configure/login.md yaml 'issuer: my_app' | sed 1d >>/etc/atoll/atoll.yaml
	restart
	echo 'correct horse' | run configure/login.md 'user add ann --groups'
	run configure/login.md basenc
	run configure/login.md 'login test ann' "/ann *\(#\|--room\)/s/^/echo 'correct horse' | /"
	printed '^method +token'
	run configure/rooms.md 'atoll rooms create'
}

meetings() {
	configure operate/audit.md 'audit: on'
	configure operate/calls.md calls-retention
	configure configure/recordings.md recordings-max-age
	configure configure/recordings.md 'ffmpeg:'
	echo 'xmpp: :5222' >>/etc/atoll/atoll.yaml
	restart

	run configure/login.md basenc 's/lecture-1/*/'
	key=$(atoll rooms create --name board-all --access open --owner token:my_app:ann --json | jq -r .keys.stream)
	meet board-all
	ffmpeg -v error -f lavfi -i testsrc=s=320x180:d=6 -f lavfi -i sine=d=6 talk.mp4
	for _ in 1 2; do # a grid needs two videos
		STREAM_KEY=$key SSL_CERT_FILE=fullchain.pem PATH=/given/ffmpeg/bin:$PATH run use/broadcasts.md 'ffmpeg -re' 's/all-hands/board-all/; s/^ffmpeg/& -v error/' &
		encoders+=($!)
	done
	for encoder in "${encoders[@]}"; do wait "$encoder"; done
	curl -s localhost:9090/api/v1/cluster/rooms/end -d room=board-all >/dev/null
	answers "atoll recordings list --json | jq -er '.recordings[] | select(.state == \"ready\").id'"
	recording=$(cat /tmp/output)
	run configure/recordings.md 'atoll recordings list' "s/20260304T100000Z-3fa94c01be27/$recording/; s/demo/board-all/"
	printed '^https://meet.example.org/'
	ffprobe -v error 20*.webm && ffprobe -v error 20*.mp4 || fail "the recording does not play"

	meet standup
	echo 'battery staple' | atoll user add bot && systemctl reload atoll
	PASSWORD='battery staple' run use/xmpp.md go-sendxmpp
	meet demo
	participant=$(atoll status --json | jq -r '.rooms[] | select(.name | startswith("demo@")).participants[0].id')
	run reference/admin-api.md rooms/remove "s/7cccd052/$participant/"
	[ "$(jq -s 'map(.removed) | add' /tmp/output)" = 2 ] || fail "want both removed: $(cat /tmp/output)"
	pkill -x load || :
}

# tunnel FORWARD: the console's page leads an SSH tunnel to this machine.
tunnel() {
	block operate/console.md sh "$1" | grep -F "$1" | bash -e 2>/dev/null &
	answers 'curl -sSfL localhost:19090 | grep -i console'
	pkill -x ssh
}

records() {
	run operate/calls.md 'atoll calls' "s/10:00/$(date +%H:%M)/; s/1a2b-3c4d-5e6f/$(atoll calls --room demo --json | jq -r '.calls[0].id')/"
	printed '"verdict"'
	run operate/audit.md 'atoll audit --room'
	printed 'operator.*demo'
	run operate/audit.md 'atoll audit --target' "s/20260304T100000Z-3fa94c01be27/$recording/"
	printed recording.download
	run operate/audit.md journalctl
	tunnel 19090:127.0.0.1:9090
}

# inline PAGE COMMAND [SED_SCRIPT]: runs a command that stands in the page's text.
inline() {
	grep -qF "\`$2\`" "/given/docs/$1" || fail "$1 does not say: $2"
	bash -ec "$(echo "$2" | sed "${3-}")" >/tmp/output || fail "$1: $2 failed: $(cat /tmp/output)"
}

changes() {
	inline configure/cluster-settings.md 'atoll settings show [VERSION]' 's/ .VERSION.//'
	echo 'max-room-size: 20' | cat /tmp/output - >settings.yaml
	inline configure/cluster-settings.md 'atoll settings diff [FILE]' 's/.FILE./settings.yaml/'
	printed max-room-size
	inline configure/cluster-settings.md 'atoll settings apply FILE' 's/FILE/settings.yaml/'
	inline configure/cluster-settings.md 'atoll settings history'
	inline configure/cluster-settings.md 'atoll settings rollback [VERSION]' 's/ .VERSION.//'

	(umask 077 && atoll secret >new-secret)
	old=$(atoll status --json | jq -r '.cluster.members[0].secrets[0]')
	inline operate/secret.md 'atoll secret add new-secret'
	new=$(atoll status --json | jq -r '.cluster.members[0].secrets[1]')
	inline operate/secret.md 'atoll secret use NEW' "s/NEW/$new/"
	inline operate/secret.md 'atoll secret remove OLD' "s/OLD/$old/"
	cmp -s new-secret /etc/atoll/secret || fail "the rotation has left another secret"
}

backups() {
	run operate/backup.md 'atoll backup /root'
	run operate/backup.md 'backup --verify'
	printed intact
	apt-get purge -qy atoll >/dev/null
	apt-get install -qy ./atoll_amd64.deb >/dev/null
	run operate/backup.md 'systemctl stop'
	run operate/backup.md 'restore --replace'
	atoll user list | grep -q ann || fail "the restored node has no accounts"
	sed -i 's/^#admin:/admin:/' /etc/atoll/atoll.yaml
	restart
	run reference/admin-api.md --unix-socket
	printed '"self"'
	tunnel 19090:/var/lib/atoll/admin.sock
	systemctl stop atoll
	start operate/backup.md 'atoll restore atoll.backup'
	stop
	rm -r data

	mkdir -p /opt/docker-jitsi-meet
	printf 'PUBLIC_URL=https://meet.example.org\nENABLE_AUTH=1\nAUTH_TYPE=jwt\nJWT_APP_ID=app\nJWT_APP_SECRET=%s\n' "$(openssl rand -hex 32)" >/opt/docker-jitsi-meet/.env
	run install/jitsi.md 'atoll import'
	restart
	cp /usr/bin/atoll .
	apt-get purge -qy atoll >/dev/null
}

without_package() {
	cp -r /given/systemd .
	./atoll secret >/tmp/secret && install -m 600 /tmp/secret secret
	run install/one-server.md systemd-sysusers 's/sysctl --system/{ & || :; }/' # a container cannot change the kernel's settings
	healthy
	systemctl disable --now atoll
	rm -rf /var/lib/atoll secret

	run operate/secret.md 'atoll secret >secret'
	head -c 32 /dev/urandom | base64 | install -m 600 /dev/stdin /etc/atoll/eab-key
	try configure/certificates.md --acme-eab-id
	try configure/certificates.md --tls-cert
	try configure/network.md --advertise
	try install/proxy.md '--https off'
	try use/integrations.md --embed
	try use/xmpp.md --xmpp
}

three_regions() {
	rm secret
	run install/three-regions.md scp 's|^make build|install -D atoll bin/atoll|'
	at=eu start install/three-regions.md '--region eu'
	at=us start install/three-regions.md '--region us'
	at=ap start install/three-regions.md '--region ap'
	at=ap answers "ip netns exec ap atoll status --json | jq -e '[.cluster.members[] | select(.state == \"alive\")] | length == 3'"
	at=ap run install/three-regions.md 'dig +short' 's/doctor/& || :/'
	! grep ^fail /tmp/output | grep -vE 'certificate|^fail +dns ' || fail "doctor misses more than the CA and the parent zone"
	printed '^(192.0.2|198.51.100|203.0.113).7$'
	echo 'nameserver 192.0.2.7' >/etc/resolv.conf
	run configure/dns.md +norecurse
	printed '^meet.example.org.*IN.A'
	start operate/nodes.md --join
	answers "atoll status --json | jq -e '.cluster.members | length == 4'"
	stop
}

mkdir -p .ssh
machines
installation
rooms
logins
meetings
records
changes
backups
without_package
three_regions

elsewhere configure/login.md 'make run' 'it needs a clone'
elsewhere configure/captions.md whisper-server "it needs Whisper's weights"
elsewhere develop/links.md 'go test' 'these are tests'
elsewhere install/containers.md 'podman load' 'the part "containers" loads the image; building one needs a registry'
elsewhere install/containers.md 'podman run' 'the part "containers" runs it'
elsewhere install/kubernetes.md 'podman push' 'it needs a registry'
elsewhere install/jitsi.md dpkg-deb "it needs Jitsi's package"
elsewhere operate/tuning.md 'sysctl -w' "a container cannot change the kernel's settings"
elsewhere reference/admin-api.md 'go tool pprof' 'it needs Go'

missed=$(cd /given/docs && for page in */*.md; do blocks "$page" 'sh|console'; done | grep -v 'kubectl\|helm ' | cut -d ' ' -f 1 | grep -vxFf /tmp/covered || :)
[ -z "$missed" ] || fail "nothing runs these blocks:" $missed
