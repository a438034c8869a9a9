package settings

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

func TestShowHidesSecretsAndCanBeApplied(t *testing.T) {
	m := first(t, strings.NewReplacer("keys: http://localhost/jwks", "secret-file: DIR/token", "client:\n", `client:
  logo: DIR/logo
  colors: {accent: '#123'}
  defaultLanguage: 'no'
  noticeMessage: "a: \"b\" # <ü>\n"
  constraints: {video: {height: {ideal: 720}}, none: {}, list: [1, {a: b}]}
`).Replace(restrictive)+`webhook-url: https://hook.test/?token=SECRET
webhook-secret: whsec_SECRETSECRETSECRETSECRETSECRETSECRET
recordings: https://s3.test/bucket
recordings-s3-access-key: SECRET
recordings-s3-secret-key: SECRET
recordings-max-age: 36h
recordings-max-size: 1500MB
`)
	d, err := m.Show("", false)
	want(t, "show", err, nil)
	removal, err := m.Diff(Request{Unset: []string{"login", "webhook-url", "webhook-secret", "recordings", "recordings-s3-access-key"}})
	want(t, "diff", err, nil)
	text := strings.Join(config.FormatDocument(d.Settings), "\n")
	for _, secret := range []string{"SECRET", tokenSecret, m.own.Source().Paths[m.dir+"/token"][:12]} {
		want(t, secret+" is shown", strings.Contains(fmt.Sprint(text, d, removal, m.History()), secret), false)
	}
	result, err := m.add("").Apply(Request{Settings: text})
	want(t, "applied again", fmt.Sprint(result.Version, result.Changes, err), d.Version+"[] <nil>")
}

func TestShowHidesATokenInTheWebhooksPath(t *testing.T) {
	for url, shown := range map[string]string{
		"https://hook.test/events/atoll":         "https://hook.test/events/atoll",
		"https://hook.test/hooks/" + tokenSecret: "https://hook.test/hooks/(hidden)",
	} {
		d, _ := first(t, "webhook-url: "+url+"\nwebhook-secret: whsec_"+tokenSecret+"\n").Show("", false)
		want(t, url, d.Settings["webhook-url"], any(shown))
	}
}

func TestApplyAndRollBack(t *testing.T) {
	m := first(t, restrictive)
	start := m.Status().Version
	for cause, r := range map[string]Request{
		"want lobby":              {Settings: "lobyy: a"},
		"empty":                   {Settings: "\n"},
		"section is empty":        {Settings: "lobby: a\nlogin:\n"},
		"truncated":               {Settings: strings.TrimSuffix(m.own.Source().Text, "-board\n")},
		"lost its last line":      {Settings: Header + "1\nlobby: a\n"},
		"unknown key":             {Settings: "login: {room: {enter: a}}"},
		"need a store":            {Settings: "record: a"},
		"nobody can log in":       {Unset: []string{"login.accounts", "login.tokens"}},
		"no setting":              {Unset: []string{"client.titel"}},
		"cannot change":           {Settings: "domain: meet.test"},
		"neither in the request":  {Settings: "client: {logo: " + m.dir + "/logo}"},
		"my.png is not an image":  {Settings: "client: {logo: my.png}", Files: map[string][]byte{"my.png": []byte("text")}},
		"my.png is too large":     {Settings: "client: {logo: my.png}", Files: map[string][]byte{"my.png": make([]byte, 2<<20)}},
		"the version is " + start: {Settings: "lobby: a", IfVersion: "1-00000000"},
	} {
		_, err := m.Apply(r)
		wantText(t, "refusal", err, cause)
		want(t, cause, m.Status().Version, start)
	}
	result, err := m.Apply(Request{Settings: "http: :80\nembed: https://a.test", Unset: []string{"lobby"}, IfVersion: start})
	want(t, "apply", fmt.Sprint(result.Changes, result.Ignored, err), "[{embed  https://a.test} {lobby board,clinic/* }] [http] <nil>")
	want(t, "the unchanged file", m.edit(restrictive)+m.start().applied.Modules["lobby"], "")
	_, err = m.Rollback(audit.Party{}, "", start)
	want(t, "a stale rollback", errors.Is(err, ErrConflict), true)
	_, err = m.Rollback(audit.Party{}, "", result.Version)
	want(t, "rollback", fmt.Sprint(m.applied.Embed, m.applied.Modules["lobby"], err), "[]board,clinic/*<nil>")
	_, err = m.Rollback(audit.Party{}, "2", "")
	want(t, "by number", fmt.Sprint(m.applied.Embed, len(m.History()), err), "[https://a.test] 4 <nil>")
}

func TestCommandsSeeInheritedSettings(t *testing.T) {
	b := first(t, restrictive).add("")
	b.write(config.StateFile, string(b.stored))
	c, err := Preview(b.own)
	want(t, "rules", fmt.Sprint(len(c.Login.Rules), err), "3 <nil>")
	want(t, "accounts", InheritedAccounts(b.dir), b.dir+"/accounts")
	b.write("atoll.yaml", "record: a\n")
	next, _, _ := b.own.Reload()
	_, err = Preview(next)
	wantText(t, "a bad edit", err, "need a store")
}

func TestDiffPublishesNothing(t *testing.T) {
	n := startNode(t, "lobby: a\nlogin: {accounts: /a, rooms: {enter: staff}}\n")
	n.receive("lobby", "b")
	for _, c := range []struct {
		request Request
		want    string // the changes, the kept keys and the error
	}{
		{Request{}, "[{lobby b a}] [] <nil>"},
		{Request{Settings: n.own.Source().Text}, "[{lobby b a}] [] <nil>"},
		{Request{Settings: "lobby: c\n", IfVersion: "2"}, "[{lobby b c}] [] <nil>"},
		{Request{Unset: []string{"lobby"}}, "[{lobby b }] [] <nil>"},
		{Request{Settings: "login: {accounts: /a}\n"}, "[] [login.rooms] <nil>"},
		{Request{Name: "my.yaml"}, "nothing was changed: my.yaml"},
	} {
		result, err := n.Diff(c.request)
		wantText(t, "result", fmt.Sprint(result.Changes, result.Kept, err), c.want)
	}
	want(t, "edits", len(n.edits), 2)
	n.edit("lobyy: a\n")
	_, err := n.Diff(Request{})
	wantText(t, "of a refused file", err, "want lobby")
}

func TestVersionsAreShownByNameOrUnambiguousNumber(t *testing.T) {
	m := first(t, "lobby: a\nlocal: {max-viewers: 5}\n")
	oldest := m.Status().Version
	_, _ = m.Apply(Request{Settings: "lobby: b\n"})
	entry := m.History()[0]
	want(t, "entry", fmt.Sprint(entry), fmt.Sprint(Entry{m.Status().Version, entry.Time, string(m.cfg.Self), "apply", map[string]string{"lobby": "b"}}))
	want(t, "shown", fmt.Sprint(m.Shown()), "map[lobby:{b access false} max-viewers:{5 cluster true}]")
	other := revision.Found(revision.Author{Time: entry.Time.AddDate(1, 0, 0)}, "nonce", portable.Values{"lobby": {Text: "other"}})
	want(t, "put", m.edits.Put(other.ID, other), nil)
	m.now()
	for version, shown := range map[string]string{
		"": "map[lobby:b] map[max-viewers:5] 1", "2": "map[lobby:b] map[] 0", oldest: "map[lobby:a] map[] 0", "1": "ambiguous", "3": `no such version: "3"`,
	} {
		d, err := m.Show(version, false)
		wantText(t, version, fmt.Sprint(d.Settings, d.Local, len(d.Nodes), err), shown)
	}
	_, err := m.Rollback(audit.Party{}, "", "")
	want(t, "the previous version of its own lineage", fmt.Sprint(m.clusterValues(), err), "lobby=a<nil>")
}

func TestRollbackKeepsTheDomainAndCanTurnLoginOff(t *testing.T) {
	m := first(t, "lobby: a\n").add("domain: meet.test\n")
	_, errApply := m.Apply(Request{Settings: Header + "2\nlogin: {accounts: /a}\n...\n"})
	_, err := m.Rollback(audit.Party{}, "1", "")
	want(t, "values", fmt.Sprint(m.clusterValues(), errApply, err), "domain=meet.test lobby=a<nil> <nil>")
	_, err = m.Rollback(audit.Party{}, "", "")
	want(t, "login and problem after undoing that", fmt.Sprint(m.applied.Login.On, m.Status().Problem, err), "true<nil>")
}

func TestPreviewSaysWhatARunningNodeWouldDo(t *testing.T) {
	a := first(t, "domain: meet.test\nlobby: a\n")
	b := a.add("max-viewers: 5\n...\n")
	preview := func(text string) string {
		b.write("atoll.yaml", text)
		next, _, errLoad := b.own.Reload()
		c, err := Preview(next)
		want(t, "errors", errors.Join(errLoad, err), nil)
		return strings.ReplaceAll(fmt.Sprintf("%s %s%s %q %q", c.Domain, c.Client.Logo.File, c.Login.Accounts, c.Notes, c.Warnings), b.dir, "DIR")
	}
	want(t, "before the first start", preview("record: a\n"), "localhost  [] []")
	b.write(config.StateFile, string(b.stored))
	want(t, "accounts", InheritedAccounts(b.dir), "")
	for text, result := range map[string]string{
		"log: info\n...\n": `meet.test  ["the cluster has other values for domain, lobby; see atoll settings show"] []`,
		"domain: new.test\nlobby: b\nclient: {logo: DIR/logo}\n...\n": "new.test DIR/logo [] [",
		"login: {accounts: DIR/own}\n...\n":                           "meet.test DIR/own",
		"max-viewers: 5\nlobby: b":                                    "a running node would refuse this change",
		"acme-email: a@meet.test\n...\n":                              `["acme-email: not used, --acme is off"]`,
	} {
		wantText(t, text, preview(text), result)
	}
}
