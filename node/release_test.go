package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The binary of 7d28bdc wrote testdata/release1: the settings with check --print, the accounts with user add, the data folder as one of two nodes
// with a test CA, and Ann's session token at a login. Never regenerate these files.
func TestStartWithAllStateOfTheFirstRelease(t *testing.T) {
	golden, err := filepath.Abs("testdata/release1")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	err = errors.Join(os.CopyFS(".", os.DirFS(golden)), filepath.WalkDir("data", func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chmod(path, 0o700))
	}))
	if err != nil {
		t.Fatal(err)
	}
	other, _ := startNode(t, "--secret-file", "data/secret", "--domain", "meet.example.org", "--https", "off", "--login", `{"accounts": "other"}`)
	copyReleasedFile(t, "data", "members", "data", strings.NewReplacer(
		"n3dnylz4hx", string(other.name), "127.0.0.1:17956", other.mesh.Addr().String(), "1798235637", fmt.Sprint(time.Now().Unix()),
	))
	const anyPort = "127.0.0.1:0"
	cfg, err := config.Load([]string{
		"--config", "atoll.yaml", "--http", "off", "--https", anyPort, "--mesh", anyPort, "--media", anyPort, "--admin", "off",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Domain != "meet.example.org" || cfg.Region != "eu" || cfg.Client.Title != "Example School" || len(cfg.Origins) != 1 || len(cfg.Login.Rules) != 2 {
		t.Errorf("the settings are %+v", cfg)
	}
	cfg.Records = "" // the records have to come from the replicated store
	n, err := start(member.Sockets{}, cfg, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	}()

	if secret := strings.TrimSpace(testfile.Text(t, filepath.Join(golden, "data/secret"))); n.name != "2xeo7oys6h" || n.keyring.Primary().Reveal() != secret {
		t.Errorf("the node is %s now, or has another secret", n.name)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	eventually(ctx, t, "the member that it remembers", func() bool { return len(n.cluster.Alive()) == 2 })
	if shown := servedCertificate(t, n); !strings.HasPrefix(shown.Issuer.CommonName, "Pebble") || shown.NotAfter.Format(time.DateOnly) != "2027-03-25" {
		t.Errorf("the certificate is issued by %v and expires %v", shown.Issuer, shown.NotAfter)
	}
	if records := n.records.Current(); len(records) != 1 {
		t.Errorf("the records are %v", records)
	}
	for name, password := range map[string]string{"Ann": "correct horse", "jörg": "battery stäple"} {
		if verdict := n.login.Begin("PLAIN", stream.Visitor{Secure: true}).Next(t.Context(), []byte("\x00"+name+"\x00"+password)); verdict.Person == "" {
			t.Errorf("%s cannot log in: %+v", name, verdict)
		}
	}
	token := strings.TrimSpace(testfile.Text(t, "session-token"))
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)))
		person, ok := n.login.VerifySessionToken(token)
		ann, _ := rights.Parse(person)
		if !ok || ann.Name != "Ann Lee" || !slices.Equal(ann.Groups, []string{"teachers", "staff"}) || !n.login.Rights(person, "lecture-1").Host {
			t.Errorf("the session token is for %q, %v", person, ok)
		}
		time.Sleep(24 * time.Hour)
		if _, ok := n.login.VerifySessionToken(token); ok {
			t.Error("the session token never expires")
		}
	})
	for _, file := range []string{"accounts", "node.key", "secret", "notes.json"} {
		if is := testfile.Text(t, filepath.Join("data", file)); is != testfile.Text(t, filepath.Join(golden, "data", file)) {
			t.Errorf("%s became %q", file, is)
		}
	}
	if text, err := account.Read("data/accounts"); err != nil || account.Rewrite(text, linesByName(t, text)) != text {
		t.Errorf("a rewrite would change the format of the accounts: %v", err)
	}
}

func linesByName(t *testing.T, text string) map[string]string {
	t.Helper()
	lines, err := account.Lines(text)
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]string{}
	for _, line := range lines {
		byName[line.Name] = line.Text
	}
	return byName
}
