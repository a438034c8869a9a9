package main

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/rights"
)

// watchedFile is a settings file with its reloader.
type watchedFile struct {
	*reloader
	t       *testing.T
	path    string
	logged  strings.Builder
	applied []string
	why     string // the pending reason that the doctor would report
}

func newWatchedFile(t *testing.T, text string) *watchedFile {
	f := &watchedFile{t: t, path: filepath.Join(t.TempDir(), "atoll.yaml")}
	f.write(text)
	load := func() (config.Config, error) {
		return config.Load([]string{"--config", f.path}, []string{"HOME=/home/op"})
	}
	cfg, err := load()
	if err != nil {
		t.Fatal(err)
	}
	f.reloader = newReloader(cfg, slog.New(slog.NewTextHandler(&f.logged, nil)), load)
	f.apply = func(name string, _ *config.Config) error {
		f.applied = append(f.applied, name)
		return nil
	}
	f.pending = func(why string) { f.why = why }
	return f
}

func (f *watchedFile) write(text string) {
	if err := os.WriteFile(f.path, []byte(text), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// change reloads a new text and returns the settings that were applied.
func (f *watchedFile) change(text string) string {
	f.logged.Reset()
	f.applied = nil
	f.write(text)
	f.reload()
	return strings.Join(f.applied, " ")
}

func TestSettingsFileIsReloaded(t *testing.T) {
	f := newWatchedFile(t, "region: eu\n")
	for _, c := range []struct{ name, text, want, applied string }{
		{"nothing", "region: eu\n", "", ""},
		{"another order and a comment", "# ours\nregion: eu\n", "", ""},
		{"reloadable settings", "region: eu\nlog: debug\norigins: https://portal.example\n", `in effect" settings="origins, log"`, "origins log"},
		{"emptied", "\n", "the settings file is empty", ""},
		{"a setting that needs a restart", "region: us\nlog: debug\norigins: https://portal.example\n", `next start of the node" settings=region`, ""},
		{"both", "region: us\nlog: warn\n", "settings=\"origins, log\"\nsettings=region", "origins log"},
		{"a mistake", "regoin: us\n", "the node keeps its current settings", ""},
		{"back", "region: eu\nlog: warn\n", "", ""},
		{"a site that embeds", "region: eu\nlog: warn\nembed: https://blog.example\n", `in effect" settings=embed`, "embed"},
		{"the same site", "embed: https://blog.example\nregion: eu\nlog: warn\n", "", ""},
	} {
		if got := f.change(c.text); got != c.applied {
			t.Errorf("%s: applied %q, want %q", c.name, got, c.applied)
		}
		for want := range strings.SplitSeq(c.want, "\n") {
			if strings.Count(f.logged.String(), want) != 1 && want != "" || c.want == "" && f.logged.Len() > 0 {
				t.Errorf("%s: logged %q, want %q once", c.name, f.logged.String(), want)
			}
		}
	}
}

func TestAFailedSettingIsNotReportedInEffect(t *testing.T) {
	f := newWatchedFile(t, "log: info\n")
	working := f.apply
	f.apply = func(string, *config.Config) error { return errors.New("no key") }
	f.change("log: warn\n")
	if strings.Contains(f.logged.String(), "in effect") || !strings.Contains(f.logged.String(), "no key") {
		t.Errorf("logged %q", f.logged.String())
	}
	f.apply = working
	if got := f.change("log: warn\n"); got != "log" {
		t.Errorf("the next reload applied %q", got)
	}
}

const restrictive = `region: eu
regions:
  rooms:
    - name: board
      region: eu
    - tenant: clinic
      region: eu
login:
  accounts: /nonexistent/accounts
  tokens:
    issuer: app
    keys: http://localhost/jwks
    audience: meet
  rooms:
    - name: lecture-*
      enter: everybody
      open: teachers
      moderate: teachers
    - name: school/*
      enter: staff-board
    - name: payroll
      enter: staff-board
`

// TestNoTruncationWidensAccess cuts the file after every byte, as it is and with a change in it.
func TestNoTruncationWidensAccess(t *testing.T) {
	people := []*rights.Person{nil, {}, {Groups: []string{"staff"}}}
	for _, text := range []string{restrictive, strings.Replace(restrictive, "issuer: app", "issuer: portal", 1)} {
		f := newWatchedFile(t, restrictive)
		start := f.current
		for size := range len(text) - 1 {
			f.current, f.completeText = start, restrictive
			f.change(text[:size])
			now := f.current
			if !now.Login.On || len(now.Regions.Rules) != 2 || len(now.Login.Tokens) > 0 && len(now.Login.Tokens[0].Audiences) == 0 {
				t.Fatalf("a restriction is lost with:\n%s", text[:size])
			}
			for _, room := range []string{"lecture-1", "[school]a", "payroll", "other"} {
				for _, p := range people {
					if was, is := start.Login.Rules.Of(p, room), now.Login.Rules.Of(p, room); was != is {
						t.Fatalf("%+v has %+v in %s with:\n%s", p, is, room, text[:size])
					}
				}
			}
			if f.logged.Len() == 0 {
				t.Fatalf("nothing is logged of:\n%s", text[:size])
			}
		}
	}
}

func TestWhichEditsWaitForARestart(t *testing.T) {
	without := func(part string) string { return strings.Replace(restrictive, part, "", 1) }
	const lastRule = "    - name: payroll\n      enter: staff-board\n"
	const provider = "login:\n  openid:\n    name: A\n    issuer: http://localhost\n    client-id: a\n"
	for name, c := range map[string]struct{ before, after, applied, logged string }{
		"login off":              {restrictive + "log: info\n", restrictive[:strings.Index(restrictive, "login:")] + "log: info\n", "", "login is turned off"},
		"login off, and more":    {restrictive, "log: warn\n" + restrictive[:strings.Index(restrictive, "login:")], "log", "login is turned off"},
		"last rule removed":      {restrictive, without(lastRule), "", `payroll\" is missing`},
		"the same, file goes on": {restrictive + "log: info\n", without(lastRule) + "log: info\n", "login", "in effect"},
		"the same, end marker":   {restrictive, without(lastRule) + "...\n", "login", "in effect"},
		"JSON":                   {`{"login": {"accounts": "/a", "rooms": {"enter": "staff"}}}`, `{"login": {"accounts": "/a"}}`, "login", "in effect"},
		"inner rule removed":     {restrictive, without("    - name: school/*\n      enter: staff-board\n"), "login", "in effect"},
		"binding removed":        {restrictive, without("    - tenant: clinic\n      region: eu\n"), "regions", "in effect"},
		"record removed":         {restrictive + "      record: hr\n", restrictive, "", `payroll\" is missing`},
		"guests shut out":        {restrictive + "    - enter: everybody\n", restrictive, "login", "in effect"},
		"guests let in":          {restrictive, restrictive + "    - enter: everybody\n", "login", "in effect"},
		"group added":            {restrictive, strings.TrimSpace(restrictive) + ", hr", "login", "in effect"},
		"scopes removed":         {provider + "    scopes: profile\n", provider, "login", "in effect"},
		"claim required":         {provider, provider + "    require: {hd: a}\n", "login", "in effect"},
		"required claim removed": {
			provider + "    require:\n      hd: a\n      mail: b\n", provider + "    require:\n      hd: a\n", "", "no require.mail any more; if the file is complete",
		},
		"method removed": {
			"login:\n  accounts: /a\n  tokens: {issuer: app, keys: 'http://localhost/jwks'}\n", "login:\n  accounts: /a\n", "login", "in effect",
		},
	} {
		f := newWatchedFile(t, c.before)
		if got := f.change(c.after); got != c.applied || !strings.Contains(f.logged.String(), c.logged) {
			t.Errorf("%s: applied %q and logged %q, want %q and %q", name, got, f.logged.String(), c.applied, c.logged)
		}
	}
}

func TestPendingLoginIsReported(t *testing.T) {
	const closed = "login:\n  accounts: /a\n"
	f := newWatchedFile(t, closed)
	for _, c := range []struct{ text, want string }{
		{"", "the next start turns login off"},
		{closed, ""},
		{"log: info\n", "login is turned off"},
		{closed + "  room: a\n", "unknown key"},
		{closed + "region: us\n", ""},
	} {
		f.change(c.text)
		if !strings.Contains(f.why, c.want) || (f.why == "") != (c.want == "") {
			t.Errorf("%q: told %q, want %q", c.text, f.why, c.want)
		}
	}
}
