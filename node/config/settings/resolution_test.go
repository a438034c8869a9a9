package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestCopiesArePrivateRepairedAndKeptWhileInUse(t *testing.T) {
	const text = "login: {tokens: {issuer: app, secret-file: DIR/token}}\n"
	m := first(t, text)
	path := m.applied.Login.Tokens[0].SecretFile
	mode := func(path string) os.FileMode {
		info, err := os.Stat(path)
		if err != nil {
			return 0
		}
		return info.Mode().Perm()
	}
	want(t, "modes", [2]os.FileMode{mode(filepath.Dir(path)), mode(path)}, [2]os.FileMode{0o700, 0o600})
	want(t, "named as in another cluster", filepath.Base(first(t, text).applied.Login.Tokens[0].SecretFile) == filepath.Base(path), false)
	m.write("settings-files/"+filepath.Base(path), "damaged")
	want(t, "keys", m.tokenKeys(), "[app] [];")
	working := m.cfg.Apply
	m.cfg.Apply = func(*config.Config) error { return errFault }
	m.editFile("token", "new"+tokenSecret)
	want(t, "the old key while the new one fails", mode(path), 0o600)
	m.cfg.Apply = working
	m.retry()
	want(t, "afterwards", mode(path), 0)
}

func TestNodeThatCannotCopyUsesItsOwnFiles(t *testing.T) {
	m := newMachine(t, "client: {logo: DIR/logo}\n")
	m.write(copiesFolder, "a file in the folder's place")
	want(t, "logo", m.start().applied.Client.Logo.File+m.Status().Problem, m.dir+"/logo")
}

func TestFilesOfAVersionHaveAtMost2MiB(t *testing.T) {
	m := first(t, "")
	m.write(copiesFolder, "a file in the folder's place")
	file := func(size int) portable.Value {
		return portable.Value{Files: map[string][]byte{"f": make([]byte, size)}}
	}
	for excess, cause := range []string{"store a file", "want at most 2097152"} {
		wantText(t, "error", m.validate(resolution{cluster: portable.Values{"a": file(1 << 20), "b": file(1<<20 + excess)}}, portable.Source{}), cause)
	}
}

func TestOnlyAnInheritedFolderOfRecordingsIsReplaced(t *testing.T) {
	a := first(t, "recordings: DIR/parent/all\n")
	a.write("parent", "a file in the folder's place")
	b := a.add("")
	want(t, "its own", a.now().Recordings.Store.Folder, a.dir+"/parent/all")
	want(t, "inherited", b.applied.Recordings.Store.Folder, b.dir+"/recordings")
	_, _ = b.Apply(Request{Settings: "recordings: " + a.dir + "/new\n"})
	want(t, "one that can be created", b.applied.Recordings.Store.Folder, a.dir+"/new")
}

func TestUnusableRulesAreNotApplied(t *testing.T) {
	n := startNode(t, "lobby: a\n")
	n.cfg.Validate = func(*config.Config) error { return errFault }
	n.now()
	want(t, "calls", n.takeCalls(), "readiness")
	_, err := Open(n.cfg)
	wantText(t, "at the next start", err, "a fault")
}

func TestRunningNodeKeepsItsDomainAndFollowsItsLogLevel(t *testing.T) {
	a := first(t, "")
	b := a.add("domain: meet.test\n")
	b.edit("domain: meet.test\nacme: https://ca.test/directory\n")
	want(t, "without the domain", a.now().Domain+a.applied.ACME, "localhost")
	c := a.add("region: eu\n")
	c.edit("region: us\nlog: debug\n")
	want(t, "with it", fmt.Sprintln(c.applied.Domain, c.applied.ACME, c.applied.Region, c.applied.Log), "meet.test https://ca.test/directory eu DEBUG\n")
}

func TestUnusableSettingIsSavedAndHoldsUpOnlyTheInessential(t *testing.T) {
	n := startNode(t, "lobby: a\nmax-viewers: 5\n")
	n.receive("max-viewers", "many")
	n.receive("lobby", "b")
	want(t, "lobby", n.now().Modules["lobby"], "b")
	want(t, "viewers", n.applied.MaxViewers, 5)
	want(t, "saved", n.clusterValues(), "lobby=b max-viewers=many")
}

func TestWarningsOfTheOwnLoginAppearOnce(t *testing.T) {
	m := first(t, "", "--login", `{"accounts": "/a", "accounts": "/a", "rooms": [{"name": "a"}]}`)
	want(t, "of the duplicate key and the empty rule", len(m.applied.Login.Warnings), 2)
	_, _ = m.Apply(Request{Unset: []string{"login"}})
	want(t, "without login", len(m.applied.Login.Warnings), 0)
}
