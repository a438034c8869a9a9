package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestStartWithABrokenAccountsFile(t *testing.T) {
	ann, err := account.New("ann", "secret", nil, "")
	if err != nil {
		t.Fatal(err)
	}
	line, path := ann.String()+"\n", filepath.Join(t.TempDir(), "accounts")
	cfg, err := config.Load([]string{
		"--http", "127.0.0.1:0", "--media", "127.0.0.1:0", "--mesh", "off", "--turn", "off", "--admin", "off", "--data", t.TempDir(),
		"--login", fmt.Sprintf(`{"accounts": %q}`, path),
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name, text     string
		starts, logsIn bool
	}{
		{"truncated before the first start", line[:40], false, false},
		{"complete", line, true, true},
		{"truncated", line[:40], true, true},
		{"zeroed by a crash", strings.Repeat("\x00", len(line)), true, true},
		{"large and truncated", strings.Repeat("#\n", 2<<20) + line[:40], true, true},
	} {
		testfile.Write(t, path, step.text)
		n, err := Start(cfg, slog.New(slog.DiscardHandler))
		if (err == nil) != step.starts {
			t.Fatalf("%s: start: %v", step.name, err)
		}
		if err != nil {
			continue
		}
		if _, err := n.login.TryPassword(t.Context(), "ann", "secret"); (err == nil) != step.logsIn {
			t.Errorf("%s: login: %v", step.name, err)
		}
		if err := n.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if testfile.Text(t, path) != step.text {
			t.Errorf("%s: the file was changed", step.name)
		}
	}
}

func TestAccountsTakeEffectWithTheLoginSettings(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	dir, secret := t.TempDir(), identity.NewSecret().Reveal()
	ann, err := account.New("ann", "secret", nil, "")
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "first"), []byte(ann.String()+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	first, _ := startNode(t, "--secret", secret, "--login", fmt.Sprintf(`{"accounts": %q}`, filepath.Join(dir, "first")))
	second, _ := startNode(t, "--secret", secret, "--join", first.mesh.Addr().String())
	eventually(ctx, t, "the table to be synced", second.table.Synced)
	check := func(when string, err error) {
		t.Helper()
		if _, refused := second.login.TryPassword(ctx, "ann", "secret"); err != nil || refused != nil {
			t.Errorf("%s: %v", when, errors.Join(err, refused))
		}
	}
	settings := first.cfg.Login
	for _, path := range []string{"second", "in a missing/folder"} {
		settings.Accounts = filepath.Join(dir, path)
		check(path, second.access.Set(settings))
	}
	settings.Accounts = filepath.Join(dir, "third")
	check("before the mirror has read a new path", second.login.Set(settings))
}
