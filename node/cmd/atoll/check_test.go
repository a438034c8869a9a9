package main

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testcert"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// selfSigned writes a certificate with its key into one file.
func selfSigned(t *testing.T, ends time.Time, names ...string) string {
	t.Helper()
	certificate, key := testcert.Issue(&x509.Certificate{DNSNames: names, NotBefore: ends.AddDate(0, 0, -90), NotAfter: ends}, nil).PEM()
	return testfile.Temp(t, "both.pem", append(certificate, key...))
}

// Browsers still accept these certificates, so check only warns.
func TestCheckWarnsAboutCertificates(t *testing.T) {
	later, soon := time.Now().Add(60*24*time.Hour), time.Now().Add(3*24*time.Hour)
	for name, c := range map[string]struct {
		ends  time.Time
		names []string
		flags []string
		want  string // "": nothing
	}{
		"all is well":             {later, []string{"a.example", "*.a.example"}, nil, ""},
		"it expires soon":         {soon, []string{"a.example", "*.a.example"}, nil, "expires soon, on " + soon.UTC().Format(time.DateOnly)},
		"no names of nodes":       {later, []string{"a.example"}, nil, "does not cover *.a.example"},
		"nodes by another's name": {later, []string{"a.example"}, []string{"--node-url", "https://a.example"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			file := selfSigned(t, c.ends, c.names...)
			code, out, errs := atoll(t, append([]string{"check", "--domain", "a.example", "--tls-cert", file, "--tls-key", file}, c.flags...)...)
			if code != 0 || (out == "the configuration is valid\n") != (c.want == "") || c.want == "" && errs != "" || c.want != "" && (!strings.HasPrefix(errs, "atoll: warning: --tls-cert: ") || strings.Count(errs, "\n") != 1 || !strings.Contains(errs, c.want)) {
				t.Errorf("code %d, out %q, err %q", code, out, errs)
			}
		})
	}
}

// Zone files are accepted as editors save them, and records that do not belong to the domain are refused.
func TestCheckReadsRecords(t *testing.T) {
	for text, want := range map[string]string{
		"@ MX 10 mail\n":                        "",
		"\ufeff@\u00a0MX 10 mail\r\n; the end":  "",
		"":                                      "",
		"@ TXT x\nw A 192.0.2.1":                "w.a.example. 300 IN A 192.0.2.1: want",
		"meet.example.com. TXT x":               "want a name in a.example",
		"@ TXT " + strings.Repeat("x ", 50_000): "the limit is 10000",
	} {
		file := testfile.Temp(t, "zone", text)
		code, out, errs := atoll(t, "check", "--domain", "a.example", "--records", file)
		if want == "" && (code != 0 || errs != "") || want != "" && (code != exitFailure || !strings.HasPrefix(errs, "atoll: --records: "+file) || !strings.Contains(errs, want)) {
			t.Errorf("%.30q: code %d, out %q, err %q", text, code, out, errs)
		}
	}
}

func TestCheckWarnsAboutRecords(t *testing.T) {
	file := testfile.Temp(t, "zone", "@ NS ns.example.\n@ MX 10 mail.example\n")
	if code, _, errs := atoll(t, "check", "--domain", "a.example", "--records", file); code != 0 || strings.Count(errs, "atoll: warning: --records: "+file) != 2 {
		t.Errorf("code %d, err %q", code, errs)
	}
}

func TestCheckVerdictMentionsWarnings(t *testing.T) {
	code, out, errs := atoll(t, "check", "--login", `{"openid": {"name": "Google", "issuer": "https://accounts.google.com", "client-id": "a"}}`)
	if code != 0 || strings.Contains(out, "is valid") || !strings.Contains(out, "see the warnings") || !strings.Contains(errs, "EVERY GOOGLE ACCOUNT") {
		t.Errorf("code %d, out %q, err %q", code, out, errs)
	}
}

func TestCheckFindsTheSettingsFile(t *testing.T) {
	installed := machine(t, map[string]string{unitSettingsFile: "region: eu\n", "other.yaml": "region: us\n"})
	broken := machine(t, map[string]string{unitSettingsFile: "regoin: eu\n"})
	for name, c := range map[string]struct {
		root, args, variable string
		code                 int
		want, unwanted       string
	}{
		"the service's file":   {installed, "--print", "", 0, "\nregion: eu ", "no settings file"},
		"it names the file":    {installed, "", "", 0, "note: checking ." + unitSettingsFile, "no settings file"},
		"an error in it":       {broken, "", "", exitFailure, `unknown setting "regoin"`, "is valid"},
		"--config":             {installed, "--print --config other.yaml", "", 0, "\nregion: us ", "note:"},
		"ATOLL_CONFIG":         {installed, "--print", "ATOLL_CONFIG=other.yaml", 0, "\nregion: us ", "note:"},
		"flags, as run would":  {installed, "--print --log warn", "", 0, "no settings file", "region: eu"},
		"no installed service": {machine(t, nil), "--print", "", 0, "no settings file", "checking"},
	} {
		t.Run(name, func(t *testing.T) {
			code, out := atollOn(t, c.root, "", strings.Fields("check "+c.args), strings.Fields(c.variable)...)
			if code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, c.unwanted) {
				t.Errorf("code %d, want %d with %q and without %q:\n%s", code, c.code, c.want, c.unwanted, out)
			}
		})
	}
}
