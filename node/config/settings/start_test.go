package settings

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/config"
)

func TestNewcomersFileIsNoEdit(t *testing.T) {
	a := first(t, restrictive+"recordings: DIR/all\nmax-room-size: 20\n")
	version := a.Status().Version
	const own = "login: {accounts: DIR/own}\nmax-room-size: 30\nlobby: annex\nrecordings: DIR/"
	b := a.add(own + "us\n")
	want(t, "version", b.Status().Version, version)
	want(t, "rules", len(b.applied.Login.Rules), 3)
	want(t, "accounts", b.applied.Login.Accounts, b.dir+"/own")
	want(t, "lobby", b.applied.Modules["lobby"], "board,clinic/*,annex")
	want(t, "room size", b.applied.Modules["max-room-size"], "20")
	want(t, "own keys", b.ownKeys(), "lobby max-room-size recordings")

	want(t, "an edit of the override, of its limit and of another key", b.edit(own+"ca\nrecordings-max-age: 1d\nembed: https://a.test\n"), "embed")
	want(t, "store after a restart", b.start().applied.Recordings.Store.Folder, b.dir+"/ca")
	want(t, "overrides deleted", b.edit("log: info\n...\n")+b.ownKeys(), "")
	want(t, "store", b.applied.Recordings.Store.Folder, a.dir+"/all")
}

func TestStaleFileFollowsTheCluster(t *testing.T) {
	a := first(t, "lobby: old\n")
	b := a.add("lobby: old\n")
	a.edit("lobby: new\n")
	want(t, "an edit beside the stale key", b.edit("lobby: old\nmax-viewers: 5\n"), "max-viewers")
	want(t, "after a restart", b.start().applied.Modules["lobby"]+b.ownKeys(), "new")
	b.write("atoll.yaml", "lobby: newest\nmax-viewers: 5\n")
	b.start()
	want(t, "edited while down", a.now().Modules["lobby"], "newest")
}

func TestLocalSection(t *testing.T) {
	const hook = "webhook-url: https://all.test\nwebhook-secret: whsec_" + tokenSecret + "\n"
	a := first(t, hook+"local:\n  webhook-url: https://eu.test\n  login: {rooms: {enter: staff}}\nlogin: {accounts: /a}\n")
	b := a.add("")
	want(t, "receivers", a.applied.Webhook.URL.Host+" "+b.applied.Webhook.URL.Host, "eu.test all.test")
	want(t, "key", string(b.applied.Webhook.Key), string(a.applied.Webhook.Key))
	want(t, "own rules", len(*a.applied.Login.OwnRules), 1)
	want(t, "own keys", a.ownKeys()+b.ownKeys(), "login.rooms webhook-url")
}

func TestKeyThatLeavesTheLocalSectionIsPublished(t *testing.T) {
	a := first(t, "")
	b := a.add("local:\n  lobby: annex\n")
	want(t, "published", b.edit("lobby: annex\n...\n")+", own: "+b.ownKeys(), "lobby, own: ")
}

func TestOnlyTheFirstNodesFlagsAreEdits(t *testing.T) {
	a := first(t, "", "--max-room-size", "10")
	b := a.add("", a.flags...)
	a.flags[1] = "20"
	want(t, "at the second node", b.start().applied.Modules["max-room-size"]+" "+b.ownKeys(), "10 max-room-size")
	a.start()
	want(t, "at both", b.now().Modules["max-room-size"]+b.ownKeys(), "20")
}

func TestOwnLoginOnlyRestricts(t *testing.T) {
	tokens := func(keys string) string { return "login: {tokens: {secret-file: DIR/token, " + keys + "}}\n" }
	a := first(t, tokens("issuer: app, audience: meet"))
	for text, accepted := range map[string]string{
		"login: off\n":                          "[app] [meet] map[]",
		"login: {accounts: /a}\n":               "[app] [meet] map[]",
		tokens("issuer: other"):                 "[app] [meet] map[]",
		tokens("issuer: app"):                   "[app] [meet] map[]",
		tokens("issuer: app, require: {hd: a}"): "[app] [meet] map[hd:[a]]",
		tokens("issuer: app, audience: other"):  "",

		tokens("issuer: [web, app], require: {hd: a}"): "[app] [meet] map[hd:[a]]",
		tokens("issuer: 'web, app', require: {hd: a}"): "[app] [meet] map[hd:[a]]",
		tokens("issuer: '*', require: {hd: a}"):        "[app] [meet] map[hd:[a]]",

		"login: {tokens: [{secret-file: DIR/token, issuer: app}, {secret-file: DIR/token, issuer: '*', audience: other}]}\n": "[app] [meet] map[]",
	} {
		login := a.add(text).applied.Login
		got := login.Accounts
		for _, one := range login.Tokens {
			got += fmt.Sprint(one.Issuers, one.Audiences, one.Required)
		}
		want(t, text, got, accepted)
		want(t, text+": login is on", login.On, true)
	}
}

func TestUpgradeWidensNoRight(t *testing.T) {
	const weak = "login: {accounts: /a}\nrecordings: DIR/own\n"
	b := first(t, restrictive+"recordings: DIR/all\nrecordings-max-age: 1d\nembed: https://a.test\n").upgrade(weak)
	want(t, "embedding sites", len(b.applied.Embed), 0)
	want(t, "token issuers", len(b.applied.Login.Tokens), 0)
	want(t, "the cluster's rules", len(b.applied.Login.Rules), 3)
	want(t, "its own, which admit no guest", len(*b.applied.Login.OwnRules), 0)
	want(t, "age limit", b.applied.Recordings.MaxAge, 0)
	want(t, "own keys without the section", b.edit("log: info\n...\n")+b.ownKeys(), "")

	a := first(t, weak).upgrade(restrictive)
	want(t, "in the other order", fmt.Sprint(len(a.applied.Login.Rules), len(a.applied.Login.Tokens), a.applied.Login.OwnRules), "3 1 <nil>")

	for _, text := range []string{"", "embed: https://a.test\n"} {
		open := first(t, text)
		open.upgrade(restrictive)
		want(t, "rules at an open node that was upgraded first", len(open.now().Login.Rules), 3)
	}
}

func TestDomain(t *testing.T) {
	a := first(t, "lobby: a\n")
	b := a.add("domain: meet.test\n")
	a.now()
	wantText(t, "at the node with the default", a.Status().Problem, "restart")
	want(t, "after its restart", fmt.Sprint(a.start().applied.Domain, a.applied.HTTPS), "meet.test:443")

	other := newMachine(t, "domain: other.test\n")
	other.joins = a.edits
	for range 2 {
		wantText(t, "another domain", other.tryStart(), "not the cluster's domain")
	}
	b.edit("domain: new.test\n")
	b.start()
	want(t, "changed while no node runs", a.start().applied.Domain, "new.test")
}

func TestEitherFileOfTheDataFolderKeepsTheRules(t *testing.T) {
	m := first(t, restrictive)
	m.write("atoll.yaml", "log: info\n")
	clear(m.edits)
	want(t, "without the table", len(m.start().applied.Login.Rules), 3)
	m.stored = []byte("{corrupt")
	want(t, "without the state", len(m.start().applied.Login.Rules), 3)
	clear(m.edits)
	m.stored = []byte("{corrupt")
	wantText(t, "without both", m.tryStart(), "restore a backup")
}

// A node dies between writing the table and its own state. The table's tests cover writes that are torn.
func TestCrashLosesNoAcknowledgedChange(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		a := first(t, "max-viewers: 0\n")
		nodes := []*machine{a, a.add("max-viewers: 0\n")}
		for step := 1; step <= 5; step++ {
			m, text := nodes[rapid.IntRange(0, 1).Draw(r, "node")], "max-viewers: "+strconv.Itoa(step)+"\n"
			if rapid.Bool().Draw(r, "loses its state") {
				m.diskErr = errors.New("power cut")
			}
			if rapid.Bool().Draw(r, "by its file") {
				m.edit(text)
			} else if _, err := m.Apply(Request{Settings: text}); err != nil {
				r.Fatal(err)
			}
			m = nodes[rapid.IntRange(0, 1).Draw(r, "restarts")]
			if m.diskErr = nil; m.start().applied.MaxViewers != step {
				r.Fatalf("change %d is in force after change %d", m.applied.MaxViewers, step)
			}
		}
	})
}

func TestSolitaryNodeFollowsItsFlags(t *testing.T) {
	m := first(t, "lobby:\n- a\n- b\n...\n", "--embed", "https://a.test", "--login", `{"accounts": "/a"}`)
	m.flags, m.alone = nil, true
	want(t, "embedding sites", len(m.start().applied.Embed), 0)
	want(t, "login", m.applied.Login.On, true)
	m.write("atoll.yaml", "lobby:\n- a\n")
	want(t, "lobby after a power cut in a write", m.start().applied.Modules["lobby"], "a,b")
}

func TestUpgradeAfterARollbackPublishesNothing(t *testing.T) {
	a := first(t, "lobby: old\nclient: {logo: DIR/logo}\n")
	b := a.add("local: {max-viewers: 5, lobby: annex}\n")
	d, _ := b.Show("", true)
	b.write("atoll.yaml", strings.Join(append(config.FormatDocument(d.Settings), "...\n"), "\n"))
	a.edit("lobby: new\nclient: {logo: DIR/logo}\n")
	a.editFile("logo", logo+", changed")
	want(t, "own keys", b.start().ownKeys(), "lobby max-viewers")
	want(t, "version, after a start that needs the copy of the first logo", b.start().Status().Version, a.Status().Version)
}

// A release without cluster settings follows this file alone. It refuses the section local, which the operator must merge.
func TestFileForARollbackWidensNoRight(t *testing.T) {
	b := first(t, restrictive+"embed: https://a.test\n").upgrade("login: {accounts: /a}\nlobby: annex\n")
	d, _ := b.Show("", true)
	text := strings.Join(config.FormatDocument(d.Settings), "\n")
	for _, right := range []string{"tokens", "embed"} {
		want(t, right, strings.Contains(text, right), false)
	}
	wantText(t, "lobby", text, "board,clinic/*,annex")
	want(t, "rules that apply in addition", strings.Join(config.FormatDocument(d.Local), ""), "login:  rooms: []")
}

func TestEditIsNotPublishedAgainAfterACrash(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	n.diskErr = errFault
	n.edit("lobby: b\n")
	n.receive("lobby", "c")
	_, _ = n.Apply(Request{Settings: "lobby: d\n"})
	n.diskErr = nil
	want(t, "values", n.start().clusterValues(), "lobby=d")
}

func TestDomainChangesOnlyWhileNoPeerAnswers(t *testing.T) {
	n := startNode(t, "domain: old.test\n")
	n.write("atoll.yaml", "domain: new.test\n")
	n.bootstrap.Answer.Domain = "old.test"
	wantText(t, "beside a running peer", n.tryStart(), "not the cluster's domain")
	n.bootstrap.Answer.Domain = ""
	want(t, "alone", n.start().clusterValues(), "domain=new.test")
	n.receive("domain", "third.test")
	wantText(t, "with a stale file", n.tryStart(), "not the cluster's domain")
	n.write("atoll.yaml", "domain: third.test\n")
	want(t, "versions with a current file", n.start().Status().Number, 3)
	n.write("atoll.yaml", "log: info\n")
	want(t, "without the key", n.start().applied.Domain, "third.test")
}

func TestRefusedEditEndsOnlyTheStartOfASingleServer(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	n.write("atoll.yaml", "lobby: b\n")
	n.table.err, n.table.refuses = errFault, true
	wantText(t, "alone", n.tryStart(), "a fault")
	n.bootstrap.KnowsMembers = true
	wantText(t, "in a cluster", n.start().Status().Problem, "a fault")
}

func TestMissingFlagEndsNoSettingOfOthers(t *testing.T) {
	n := startNode(t, "", "--lobby=a", "--max-viewers=5")
	n.receive("lobby", "b")
	n.flags = n.flags[1:]
	want(t, "changed since", n.start().clusterValues(), "lobby=b max-viewers=5")
	n.flags, n.bootstrap.KnowsMembers = nil, true
	want(t, "in a cluster", n.start().clusterValues(), "lobby=b max-viewers=5")
}

func TestEditMustBeValidWithAndWithoutTheOverrides(t *testing.T) {
	m := first(t, "lobby: a\n").add("")
	want(t, "valid only here", m.edit("record: a\nlocal: {recordings: DIR/own}\n")+m.ownKeys(), "")
	want(t, "published and own", m.edit("lobby: b\nlocal: {login: {tokens: {issuer: a, key-file: DIR/logo}}}\n")+m.ownKeys(), "")
	wantText(t, "problem", m.Status().Problem, "its settings file is not in effect")
}

func TestFailedFirstStartIsNoUpgrade(t *testing.T) {
	n := newNode(t, "domain: a.test\nlobby: a\n", joinFlag)
	n.bootstrap.Answer.Domain = "b.test"
	wantText(t, "the first start", n.tryStart(), "not the cluster's domain")
	n.bootstrap, n.hasRun = Bootstrap{}, true
	want(t, "the second", n.start().Ready(), ErrUnknown)
}

type unreadableFolder struct{ Folder }

func (unreadableFolder) Read(string) ([]byte, error) { return nil, errFault }

func TestUnreadableStateIsNotTakenForCorrupt(t *testing.T) {
	m := first(t, "lobby: a\n")
	m.prepare = func(c *Config, _ *Bootstrap) { c.Folder = unreadableFolder{m} }
	wantText(t, "error", m.tryStart(), "a fault")
}

func TestUpgradedNodeFoundsOnlyOnce(t *testing.T) {
	m := first(t, "").upgrade("")
	m.write("atoll.yaml", "lobby: a\n")
	want(t, "version", m.start().Status().Number, 2)
}
