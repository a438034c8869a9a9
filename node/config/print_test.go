package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestPrintRoundTrip(t *testing.T) {
	secret := write(t, "secret", identity.NewSecret().Reveal(), 0o600)
	pem := write(t, "a: 'b' #ü.pem", "x", 0o600)
	args := []string{
		"--http", "[::1]:80", "--https", "off", "--tls-cert", pem, "--tls-key", pem, "--domain", "meet.example.org", "--node-url", "https://n.example:8443",
		"--origins", "*,https://*.b.example", "--proxies", "10.0.0.5", "--turn-peers", "fd00::/8", "--dns", "192.0.2.1:53,[2001:db8::1]:53",
		"--advertise", "192.0.2.1,[2001:db8::1]:9", "--region", "null", "--location", "-33.9,151.2", "--join", "a.example,b.example:7", "--secret-file", secret,
		"--handover", "off", "--data", "/srv/a\tb:", "--log", "warn",
	}
	for name, args := range map[string][]string{"everything": args, "nothing": nil} {
		c, err := load(args, home, false)
		if err != nil {
			t.Fatal(err)
		}
		again, err := load([]string{"--config", write(t, "atoll.yaml", printed(t, c), 0o600)}, home, false)
		if err != nil {
			t.Fatalf("%s: %v in\n%s", name, err, printed(t, c))
		}
		if diff := cmp.Diff(printed(t, c), printed(t, again)); diff != "" || again.Secret != c.Secret {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// printed returns the output of Print without the sources of the values.
func printed(t *testing.T, c Config) string {
	t.Helper()
	c.given = nil
	var out strings.Builder
	if err := c.Print(&out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestPrintShowsSourcesAndHidesSecret(t *testing.T) {
	secret := identity.NewSecret().Reveal()
	file := write(t, "atoll.yaml", "region: no\nsecret: "+secret+"\n", 0o600)
	c, err := load([]string{"--config", file, "--http", ":80"}, append(home, "ATOLL_LOG=DEBUG"), false)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := c.Print(&out); err != nil {
		t.Fatal(err)
	}
	lines := map[string]bool{}
	for line := range strings.Lines(out.String()) {
		lines[strings.Join(strings.Fields(line), " ")] = true
	}
	for _, want := range []string{
		"http: :80 # --http", "region: no # atoll.yaml:1", "log: debug # ATOLL_LOG", "media: :10000 # default", "# secret: (hidden) # atoll.yaml:2",
		"data: /home/op/.local/state/atoll # default", "# tls-cert: self-signed # default",
	} {
		if !lines[want] {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
	if strings.Contains(out.String(), secret[7:]) {
		t.Error("the secret is shown")
	}
}

func TestInspectDoesNotAskForTheSecretOfAService(t *testing.T) {
	file := write(t, "atoll.yaml", "join: 192.0.2.7\n", 0o600)
	c, err := Inspect([]string{"--config", file}, home, "")
	if err != nil || len(c.Notes) != 1 || !strings.HasPrefix(c.Notes[0], "atoll.yaml:1: join: no secret is given here") {
		t.Errorf("%v, notes %q", err, c.Notes)
	}
	if _, err := Load([]string{"--config", file}, home); err == nil {
		t.Error("a node joins without a secret")
	}
	for name, load := range map[string]func() (Config, error){
		"a flag":     func() (Config, error) { return Inspect([]string{"--join", "192.0.2.7"}, home, "") },
		"a variable": func() (Config, error) { return Inspect(nil, append(home, "ATOLL_JOIN=192.0.2.7"), "") },
	} {
		if _, err := load(); err == nil {
			t.Errorf("%s that run would refuse is accepted", name)
		}
	}
}
