package releases

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/backup"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/tools/release"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const domain = "meet.example.org"

type (
	cluster = testcluster.Cluster[*node.Node]
	machine = testcluster.Machine[*node.Node]
)

func TestLastReleaseHasAFixture(t *testing.T) {
	if _, err := os.Stat(filepath.Join("testdata", release.Last)); err != nil {
		t.Errorf("%v: make fixture writes it", err)
	}
}

func TestDataFoldersOpen(t *testing.T) {
	eachFixture(t, "first", func(f *fixture) {
		identity := func() string {
			return testfile.Text(f.T, "first/data/secret") + testfile.Text(f.T, "first/data/node.key")
		}
		before := identity()
		first := f.start("first/data", "--config", "first/atoll.yaml")
		f.checkServes(first, f.Answers)

		second := f.start("second/data", "--config", "second/atoll.yaml")
		time.Sleep(time.Minute) // without --join, they meet by the members that they remember
		f.checkMembers(first)
		f.checkServes(second, f.sharedAnswers())

		second.Stop()
		first.Stop()
		f.checkServes(first.Start(), f.Answers) // from the files as this release has rewritten them
		if identity() != before {
			f.T.Error("the secret or the node's key has changed")
		}
	})
}

func TestBackupsRestore(t *testing.T) {
	eachFixture(t, "backup", func(f *fixture) {
		must(f.T, errors.Join(os.RemoveAll("first"), os.RemoveAll("second")))
		b, err := backup.NewReader(bytes.NewReader(testfile.Read(f.T, "backup")))
		must(f.T, err)
		_, err = node.Restore(b, "restored", false, nil)
		must(f.T, err)
		restored := f.start("restored")
		f.checkServes(restored, f.sharedAnswers())
	})
}

func TestCheckpointsLoad(t *testing.T) {
	eachFixture(t, "first/data/checkpoints", func(f *fixture) {
		folder, err := data.Open("first/data")
		must(f.T, err)
		store := checkpoint.Open(folder, slog.New(slog.DiscardHandler))
		if got := store.Latest(time.Now(), 2); len(got) != 1 || got[0].Phase != wire.Ended {
			f.T.Errorf("the checkpoints are %+v, want that of one ended meeting", got)
		}
		store.Close()
		must(f.T, folder.Close())
	})
}

type fixture struct {
	*cluster
	release.Manifest
}

// eachFixture runs a test in a copy of each fixture that has a certain file.
func eachFixture(t *testing.T, file string, test func(*fixture)) {
	paths, err := fs.Glob(os.DirFS("testdata"), "*/"+file)
	if len(paths) == 0 {
		t.Fatalf("no fixture has %s: %v", file, err)
	}
	for _, path := range paths {
		commit, _, _ := strings.Cut(path, "/")
		t.Run(commit, func(t *testing.T) {
			manifest := enterCopy(t, filepath.Join("testdata", commit))
			testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *cluster) {
				time.Sleep(time.Until(manifest.Stopped) + time.Minute)
				test(&fixture{c, manifest})
			})
		})
	}
}

// enterCopy makes a copy of a fixture the working directory, with the modes and times that git does not keep.
func enterCopy(t *testing.T, source string) (m release.Manifest) {
	folder := t.TempDir()
	must(t, os.CopyFS(folder, os.DirFS(source)))
	t.Chdir(folder)
	must(t, json.Unmarshal(testfile.Read(t, release.ManifestFile), &m))
	must(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chmod(path, 0o700), os.Chtimes(path, m.Stopped, m.Stopped))
	}))
	return m
}

func (f *fixture) start(folder string, flags ...string) *machine {
	m := f.Add(flags...)
	m.Data = folder
	m.Env = nil // the secret is the fixture's
	m.Flags = append(m.Flags, "--https", m.Addr()+":8443", "--advertise", m.Addr())
	if !m.Start().Running() {
		f.T.FailNow()
	}
	return m
}

func (f *fixture) sharedAnswers() []release.Answer {
	return slices.DeleteFunc(slices.Clone(f.Answers), func(a release.Answer) bool { return a.Local })
}

func (f *fixture) checkServes(m *machine, answers []release.Answer) {
	f.T.Helper()
	for _, a := range answers {
		if err := f.checkAnswer(m, a); err != nil {
			f.T.Errorf("%s: %s: %v", m.Data, a.About, err)
		}
	}
	f.checkLogins(m, f.Passwords, http.StatusOK)
	f.checkLogins(m, f.Removed, http.StatusUnauthorized)
	f.checkCertificate(m)
}

func (f *fixture) checkAnswer(m *machine, want release.Answer) error {
	url := m.URL(want.Path)
	if want.Admin {
		url = m.AdminURL(want.Path)
	}
	var headers []string
	if want.Bearer != "" {
		headers = []string{"Authorization", "Bearer " + want.Bearer}
	}
	response, body := f.Fetch(http.MethodGet, url, "", headers...)
	if response.StatusCode != want.Status || !strings.Contains(body, want.Text) {
		return fmt.Errorf("got %d %.300q, want %d with %q", response.StatusCode, body, want.Status, want.Text)
	}
	if want.SHA256 != "" && digest([]byte(body)) != want.SHA256 {
		return fmt.Errorf("got another file: %.300q", body)
	}
	if want.Fields == nil {
		return nil
	}
	var got any
	if err := json.Unmarshal([]byte(body), &got); err != nil || !includes(got, want.Fields) {
		return fmt.Errorf("got %s, want %v", body, want.Fields)
	}
	return nil
}

// includes reports whether two JSON values are equal, apart from further fields of got.
func includes(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for name, value := range want {
			if !includes(fields[name], value) {
				return false
			}
		}
		return ok
	case []any:
		items, ok := got.([]any)
		return ok && slices.EqualFunc(items, want, includes)
	}
	return got == want
}

func (f *fixture) checkLogins(m *machine, passwords map[string]string, want int) {
	for name, password := range passwords {
		credentials := fmt.Sprintf(`{"name": %q, "password": %q}`, name, password)
		if response, body := f.Fetch(http.MethodPost, m.URL("/api/v1/session"), credentials); response.StatusCode != want {
			f.T.Errorf("%s: %s logs in: %d %s, want %d", m.Data, name, response.StatusCode, body, want)
		}
	}
}

func (f *fixture) checkCertificate(m *machine) {
	conn, err := testcluster.ClientNetwork{Host: f.Outside}.Dial(f.T.Context(), "tcp", m.Addr()+":8443")
	must(f.T, err)
	client := tls.Client(conn, &tls.Config{ServerName: domain, InsecureSkipVerify: true})
	must(f.T, errors.Join(client.HandshakeContext(f.T.Context()), client.Close()))
	shown := client.ConnectionState().PeerCertificates[0]
	if digest(shown.Raw) != f.Certificates[slices.Index(f.Machines, m)] {
		f.T.Errorf("%s: another certificate, which %v issued at %v", m.Data, shown.Issuer, shown.NotBefore)
	}
}

func (f *fixture) checkMembers(m *machine) {
	type member struct{ Name, State string }
	var got struct{ Members []member }
	_, body := f.Fetch(http.MethodGet, m.AdminURL("/api/v1/cluster"), "")
	must(f.T, json.Unmarshal([]byte(body), &got))
	for _, name := range f.Nodes {
		if !slices.Contains(got.Members, member{name, "alive"}) {
			f.T.Errorf("%s is not alive among %v", name, got.Members)
		}
	}
}

func digest(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
