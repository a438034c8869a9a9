package secret

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func writeSecrets(t *testing.T, path string, secrets ...identity.Secret) {
	var text strings.Builder
	for _, s := range secrets {
		text.WriteString(s.Reveal() + "\n")
	}
	testfile.WriteAll(t, path, text.String())
}

func wantHeld(t *testing.T, s *Service, want ...identity.Secret) {
	t.Helper()
	if got := s.Keyring().Secrets(); !slices.Equal(got, want) {
		t.Errorf("got the secrets %v, want %v", identity.Fingerprints(got), identity.Fingerprints(want))
	}
}

func TestKeyringFollowsTheFileAndItsReloadedCopy(t *testing.T) {
	run := t.TempDir()
	t.Chdir(run)
	synctest.Test(t, func(t *testing.T) {
		const path = "credentials/atoll.service/secret"
		old, next := identity.NewSecret(), identity.NewSecret()
		folder, files := must(data.Open(t.TempDir())), watch.New()
		defer func() { _ = folder.Close() }()
		writeSecrets(t, path, old)
		cfg := must(config.Load([]string{"--secret-file", path, "--data", folder.Path()}, nil))
		writeSecrets(t, path, old, next)
		s := must(Open(&cfg, folder, files, slog.New(slog.DiscardHandler)))
		wantHeld(t, s, old, next)
		if want := filepath.Join(run, path); s.Path() != want || !IsCredential(want) || IsCredential(run+"/atoll/secret") {
			t.Errorf("got the path %s, want %s as the only credential", s.Path(), want)
		}
		go files.Run(t.Context().Done())
		change := func(path string, secrets ...identity.Secret) {
			writeSecrets(t, path, secrets...)
			time.Sleep(watch.MaxDelay)
			synctest.Wait()
			wantHeld(t, s, secrets...)
		}
		change(path, next, old)
		change("atoll/secret", next)
	})
}

func TestSecretWithoutAFileIsRecordedButNotFollowed(t *testing.T) {
	given := identity.NewSecret()
	s := must(starter(t, "--secret", given.Reveal())())
	wantHeld(t, s, given)
	if s.Path() != "" || s.Problem() != "" {
		t.Errorf("got the path %q and the problem %q, want neither", s.Path(), s.Problem())
	}
	if got, want := string(must(s.folder.Read("secrets.json"))), `{"held":["`+given.Fingerprint().String()+`"]}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLatestEightRemovalsAreRemembered(t *testing.T) {
	start := starter(t)
	s := must(start())
	var added []identity.Secret
	for range 10 {
		added = slices.Insert(added, 0, identity.NewSecret())
		writeSecrets(t, s.Path(), s.Keyring().Primary(), added[0])
		s.reload()
	}
	want := identity.Fingerprints(added[1:9])
	for _, s := range []*Service{s, must(start())} {
		if _, got := s.Held(); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestMissedRemovalTakesEffectAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	primary, removed, kept := identity.NewSecret(), identity.NewSecret(), identity.NewSecret()
	writeSecrets(t, path, primary, removed, kept)
	s := must(starter(t, "--secret-file", path)())
	s.Retire(func(by identity.Secret) []identity.Fingerprint {
		return map[identity.Secret][]identity.Fingerprint{primary: {removed.Fingerprint()}}[by]
	})
	wantHeld(t, s, primary, kept)
	s.reload()
	wantHeld(t, s, primary, kept)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	s.reload()
	if got := s.Problem(); !strings.Contains(got, "no such file") {
		t.Errorf("got the problem %q, want the missing file first", got)
	}
}

func TestFileHasAtMost64KiB(t *testing.T) {
	text := identity.NewSecret().Reveal() + "\n" + strings.Repeat("#", 64<<10)
	for size, want := range map[int]bool{64 << 10: true, 64<<10 + 1: false} {
		if _, err := Read(testfile.Temp(t, "secret", text[:size])); (err == nil) != want {
			t.Errorf("%d bytes: got %v, want success: %v", size, err, want)
		}
	}
}

func TestEditsChangeOnlyTheNamedSecret(t *testing.T) {
	a, b, c := identity.NewSecret(), identity.NewSecret(), identity.NewSecret()
	f := must(must(Parse([]byte(a.Reveal()))).Add(b))
	for _, edit := range []func(identity.Fingerprint) (File, error){f.Use, f.Remove} {
		if _, err := edit(c.Fingerprint()); err == nil || !strings.Contains(err.Error(), "has no secret") {
			t.Errorf("got %v, want that the file has no such secret", err)
		}
	}
	if got, want := must(must(f.Add(c)).Use(c.Fingerprint())).Secrets, []identity.Secret{c, a, b}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", identity.Fingerprints(got), identity.Fingerprints(want))
	}
}

func TestPipeIsReadOnlyOnce(t *testing.T) {
	path, given := filepath.Join(t.TempDir(), "pipe"), identity.NewSecret()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() { _ = os.WriteFile(path, []byte(given.Reveal()), 0o600) }()
	s := must(starter(t, "--secret-file", path)())
	wantHeld(t, s, given)
	if s.Path() != "" {
		t.Errorf("got the path %q, want none", s.Path())
	}
}
