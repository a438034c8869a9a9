package config

import (
	"errors"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
)

// home is an environment in which the defaults need nothing else.
var home = []string{"HOME=/home/op"}

func write(t *testing.T, name, contents string, mode fs.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(contents), mode); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil { // whatever the umask is
		t.Fatal(err)
	}
	return path
}

func TestDefaults(t *testing.T) {
	c, err := load(nil, home, false)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]any{
		"http": c.HTTP, "https": c.HTTPS, "domain": c.Domain, "media": c.Media, "turn": c.TURN, "mesh": c.Mesh,
		"dns": c.DNS, "xmpp": c.XMPP, "admin": c.Admin, "handover": c.Handover, "data": c.Data, "log": c.Log,
		"secret": c.Secret.IsZero(), "warnings": len(c.Warnings),
	}
	want := map[string]any{
		"http": Addr{Port: 8080}, "https": Off, "domain": "localhost", "media": Addr{Port: 10000}, "turn": Addr{Port: 3478}, "mesh": Addr{Port: 7946},
		"dns": []Addr(nil), "xmpp": Off, "admin": Addr{Host: "127.0.0.1", Port: 9090}, "handover": HandoverStandby,
		"data": "/home/op/.local/state/atoll", "log": slog.LevelInfo, "secret": true, "warnings": 0,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestDataFolder(t *testing.T) {
	cases := map[string]struct {
		args, environ []string
		root          bool
		want          string
	}{
		"root":              {nil, home, true, "/var/lib/atoll"},
		"a user":            {nil, home, false, "/home/op/.local/state/atoll"},
		"XDG":               {nil, append(home, "XDG_STATE_HOME=/state"), false, "/state/atoll"},
		"XDG not absolute":  {nil, append(home, "XDG_STATE_HOME=state"), false, "/home/op/.local/state/atoll"},
		"asked for":         {[]string{"--data", "./data"}, home, false, "./data"},
		"asked for as root": {[]string{"--data", "./data"}, home, true, "./data"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got, err := load(c.args, c.environ, c.root)
			if err != nil || got.Data != c.want {
				t.Errorf("%q, %v; want %q", got.Data, err, c.want)
			}
		})
	}
	if _, err := load(nil, nil, false); err == nil {
		t.Error("no home folder, no data folder, and no problem")
	}
}

func TestEverySettingIsRead(t *testing.T) {
	secret := identity.NewSecret()
	secretFile := write(t, "secret", secret.Reveal()+"\n", 0o600)
	cert, key, geo := write(t, "c.pem", "c", 0o600), write(t, "k.pem", "k", 0o600), write(t, "g.mmdb", "g", 0o600)
	var ofModules []string
	for _, s := range builtin.Modules.Settings() {
		ofModules = append(ofModules, "--"+s.Name, s.Default)
	}
	c, err := load(append(ofModules,
		"--http", "127.0.0.1:80", "--https=[::1]:443", "--tls-cert", cert, "--tls-key", key, "--domain", "Meet.Example.org.",
		"--node-url", "https://n1.example.org:8443", "--media", ":0", "--geoip", geo, "--origins", "https://a.example,http://b.example:80",
		"--origins", "*", "--embed", "https://c.example", "--proxies", "10.0.0.5,fd00::/8", "--turn", "off", "--turn-peers", "10.0.0.0/8", "--turn-peers", "fd00::/8", "--xmpp", "off", "--mesh", "off",
		"--dns", "off", "--admin", "localhost:9191", "--metrics", ":9464", "--advertise", "192.0.2.1,[2001:db8::1]:9", "--machine", "m", "--region", "eu-west",
		"--location", "-33.9,151.2", "--secret-file", secretFile, "--handover", "drain", "--shards", "4", "--shedding", "off", "--data", "d", "--log", "debug", "--acme", "off", "--records", geo, "--client", `{"title": "Reef"}`,
		"--acme-email", "ann@example.org", "--acme-profile", "p", "--acme-eab-id", "i", "--acme-eab-key-file", write(t, "eab", "a2V5", 0o600),
		"--acme-ca-file", write(t, "ca", string(rootCertificate()), 0o600),
		"--webhook-url", "https://a.example/hook", "--webhook-secret-file", write(t, "whsec", webhookSecret, 0o600),
		"--recordings", bucketURL, "--recordings-s3-region", "auto", "--recordings-s3-access-key", "id", "--recordings-s3-secret-key-file", write(t, "s3", "k", 0o600),
		"--recordings-max-age", "30d", "--recordings-max-size", "1TB", "--recordings-link-lifetime", "1d",
		"--recordings-link-max-lifetime", "2d", "--recordings-cameras", "1", "--ffmpeg", write(t, "ffmpeg", "", 0o700), "--stream-hosts", "a.example",
		"--calls-retention", "14d", "--calls-max-size", "1GB", "--max-viewers", "50", "--gather", "off", "--public-url", "https://example.org/meet",
		"--recordings-s3-role", "off", "--recordings-s3-session-token-file", write(t, "token", "t", 0o600), "--recordings-adopt", "old.example",
		"--store-rooms", "staff", "--max-stored-rooms", "9", "--max-rooms-per-owner", "3", "--api-keys-file", write(t, "keys", strings.Repeat("k", 32), 0o600),
		"--regions", `{"rooms": {"name": "board", "region": "eu"}}`,
		"--speech-url", "eu=https://a.example/v1/audio/transcriptions", "--speech-model", "base", "--speech-requests", "1", "--speech-interim", "off",
		"--speech-key-file", write(t, "speech", "sk-1", 0o600),
		"--offices", "192.0.2.7, ::ffff:192.0.2.8, 2001:db8::/48", "--metrics-by-region", "on",
		"--audit", "on", "--audit-retention", "1y", "--audit-max-size", "1GB",
		"--telephone", `{"trunks": {"name": "pbx", "networks": "192.0.2.1"}}`, "--sip", ":5070", "--sip-tls", ":5071", "--sip-media", "4000-4009", "--sip-prompts", t.TempDir(),
		"--web", filepath.Dir(write(t, "index.html", "", 0o600)),
		"--login", `{"accounts": "`+geo+`"}`,
	), nil, false)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]any{
		"http": c.HTTP.String(), "https": c.HTTPS.String(), "cert": c.TLSCert, "key": c.TLSKey, "domain": c.Domain,
		"node-url": c.NodeURL.String(), "media": c.Media.String(), "geoip": c.GeoIP, "origins": texts(c.Origins), "embed": texts(c.Embed),
		"proxies": texts(c.Proxies), "turn": c.TURN, "peers": texts(c.TURNPeers), "admin": c.Admin.String(), "advertise": texts(c.Advertise),
		"region": c.Region, "location": c.Location.String(), "secret": c.Secret == secret, "handover": c.Handover,
		"data": c.Data, "log": c.Log, "client": c.Client.Title, "login": c.Login.Accounts, "regions": c.Regions.Rules[0].Pattern,
	}
	want := map[string]any{
		"http": "127.0.0.1:80", "https": "[::1]:443", "cert": cert, "key": key, "domain": "meet.example.org",
		"node-url": "https://n1.example.org:8443", "media": ":0", "geoip": geo,
		"origins": []string{"https://a.example", "http://b.example", "*"}, "embed": []string{"https://c.example"},
		"proxies": []string{"10.0.0.5/32", "fd00::/8"},
		"turn":    Off, "peers": []string{"10.0.0.0/8", "fd00::/8"}, "admin": "localhost:9191",
		"advertise": []string{"192.0.2.1:0", "[2001:db8::1]:9"}, "region": "eu-west", "location": "-33.9,151.2",
		"secret": true, "handover": HandoverDrain, "data": "d", "log": slog.LevelDebug, "client": "Reef", "login": geo, "regions": "board",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	for _, s := range settings {
		if given := c.Given(s.name); given != (s.name != "join" && !s.isSecret || s.name == "recordings-s3-access-key") {
			t.Errorf("Given(%q) = %v", s.name, given)
		}
		inherited := new(Default()).Inherit(&c)
		if s.scope != scopeNode && s.name != "domain" && s.get != nil && !cmp.Equal(s.get(&inherited), s.get(&c)) {
			t.Errorf("%s is not inherited", s.name)
		}
	}
}

func texts[T interface{ String() string }](list []T) []string {
	var all []string
	for _, v := range list {
		all = append(all, v.String())
	}
	return all
}

func TestFlagOverEnvironmentOverFileOverDefault(t *testing.T) {
	file := write(t, "atoll.yaml", "http: :3\nmedia: :3\nlog: warn\norigins:\n  - https://file.example\n  - https://f2.example\nturn-peers: 10.0.0.0/8, 11.0.0.0/8\n", 0o600)
	environ := append(home, "ATOLL_HTTP=:2", "ATOLL_MEDIA=:2", "ATOLL_ORIGINS=https://env.example, https://e2.example", "ATOLL_LOG=", "ATOLL_CONFIG="+file)
	c, err := load([]string{"--http", ":1"}, environ, false)
	if err != nil {
		t.Fatal(err)
	}
	got := []any{c.HTTP.Port, c.Media.Port, c.Log, c.Admin.String(), texts(c.Origins), texts(c.TURNPeers)}
	want := []any{uint16(1), uint16(2), slog.LevelWarn, DefaultAdmin, []string{"https://env.example", "https://e2.example"}, []string{"10.0.0.0/8", "11.0.0.0/8"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	other := write(t, "other.yaml", "http: :4\n", 0o600)
	if c, err := load([]string{"--config", other, "--media", ":7", "--media=:8"}, environ, false); err != nil || c.HTTP.Port != 2 || c.Media.Port != 8 {
		t.Errorf("--config beside ATOLL_CONFIG, a flag twice: %v %v, %v", c.HTTP, c.Media, err)
	}
}

func TestSeveralDNSAddresses(t *testing.T) {
	file := write(t, "atoll.yaml", "domain: a.example\ndns: ['192.0.2.1:53', '[2001:db8::1]:53']\n", 0o600)
	for name, c := range map[string]struct {
		args []string
		want []string
	}{
		"the file": {nil, []string{"192.0.2.1:53", "[2001:db8::1]:53"}},
		"flags":    {[]string{"--dns", "192.0.2.2:53", "--dns", "192.0.2.3:53"}, []string{"192.0.2.2:53", "192.0.2.3:53"}},
		"one":      {[]string{"--dns", ":53"}, []string{":53"}},
		"off":      {[]string{"--dns", "off"}, nil},
	} {
		if got, err := load(append(c.args, "--config", file), home, false); err != nil || !slices.Equal(texts(got.DNS), c.want) {
			t.Errorf("%s: %v, %v", name, got.DNS, err)
		}
	}
}

func TestHTTPSComesWithADomain(t *testing.T) {
	cases := map[string]struct {
		args []string
		want string
	}{
		"a domain":             {[]string{"--domain", "meet.example.org"}, ":443"},
		"localhost by name":    {[]string{"--domain", "localhost"}, "off"},
		"a domain, and off":    {[]string{"--domain", "meet.example.org", "--https", "off"}, "off"},
		"a domain and a port":  {[]string{"--domain", "meet.example.org", "--https", ":8443"}, ":8443"},
		"a port and no domain": {[]string{"--https", ":8443"}, ":8443"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if got, err := load(c.args, home, false); err != nil || got.HTTPS.String() != c.want {
				t.Errorf("https %v, %v; want %s", got.HTTPS, err, c.want)
			}
		})
	}
}

func TestSecretSources(t *testing.T) {
	secret := identity.NewSecret()
	c, err := load([]string{"--secret", secret.Reveal()}, home, false)
	if err != nil || c.Secret != secret || len(c.Warnings) != 1 {
		t.Errorf("--secret: %v, %v, warnings %q", c.Secret == secret, err, c.Warnings)
	}
	c, err = load(nil, append(home, "ATOLL_SECRET="+secret.Reveal()), false)
	if err != nil || c.Secret != secret || len(c.Warnings) != 0 {
		t.Errorf("ATOLL_SECRET: %v, %v, warnings %q", c.Secret == secret, err, c.Warnings)
	}
	c, err = load([]string{"--secret-file", write(t, "s", secret.Reveal(), 0o644)}, home, false)
	if err != nil || c.Secret != secret || len(c.Warnings) != 1 {
		t.Errorf("a secret that all can read: %v, %v, warnings %q", c.Secret == secret, err, c.Warnings)
	}
}

func TestWorldReadableSecretsWarn(t *testing.T) {
	text := "secret: " + identity.NewSecret().Reveal() + "\n"
	pem := write(t, "c.pem", "x", 0o644) // a certificate is public
	for name, c := range map[string]struct {
		args []string
		want []string
	}{
		"settings":             {[]string{"--config", write(t, "a.yaml", text, 0o644)}, []string{"a.yaml:1: secret: every user of this machine can read "}},
		"settings, kept":       {[]string{"--config", write(t, "a.yaml", text, 0o640)}, nil},
		"settings without one": {[]string{"--config", write(t, "a.yaml", "region: eu\n", 0o644)}, nil},
		"a key":                {[]string{"--https", ":443", "--tls-cert", pem, "--tls-key", write(t, "k.pem", "x", 0o644)}, []string{"--tls-key: every user of this machine can read "}},
		"a key, kept":          {[]string{"--https", ":443", "--tls-cert", pem, "--tls-key", write(t, "k.pem", "x", 0o600)}, nil},
	} {
		got, err := load(c.args, home, false)
		if err != nil || !slices.EqualFunc(got.Warnings, c.want, strings.HasPrefix) {
			t.Errorf("%s: %v, warnings %q, want %q", name, err, got.Warnings, c.want)
		}
	}
}

func TestWarnings(t *testing.T) {
	c, err := load([]string{"--admin", ":9090"}, append(home, "ATOLL_DOMIAN=x.example", "ATOLL_SERVICE_HOST=10.0.0.1", "ATOLL_PORT_8080_TCP=tcp://10.0.0.1:8080"), false)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"ATOLL_DOMIAN: unknown setting; did you mean ATOLL_DOMAIN?",
		"--admin: :9090 can be reached from other machines; the admin API has no password; use --metrics for monitoring",
	}
	if diff := cmp.Diff(want, c.Warnings); diff != "" {
		t.Error(diff)
	}
}

func TestProblemsAreTyped(t *testing.T) {
	_, err := Load([]string{"--log", "loud"}, home)
	var problems Problems
	if !errors.As(err, &problems) || !problems.OnCommandLine() {
		t.Errorf("error %v is not a list of command-line problems", err)
	}
	_, err = Load(nil, append(home, "ATOLL_LOG=loud"))
	if !errors.As(err, &problems) || problems.OnCommandLine() {
		t.Errorf("error %v is blamed on the command line", err)
	}
}

func TestDefaultServes(t *testing.T) {
	c := Default()
	if c.HTTP.Port != 8080 || c.Domain != "localhost" || c.Given("http") {
		t.Errorf("Default() = %+v", c)
	}
	if netip.MustParseAddr(c.Admin.Host) != netip.MustParseAddr("127.0.0.1") {
		t.Errorf("admin %v", c.Admin)
	}
}
