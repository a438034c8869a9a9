package secret

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// starter returns a function that starts the service on one data folder.
func starter(t *testing.T, flags ...string) func() (*Service, error) {
	folder := must(data.Open(t.TempDir()))
	t.Cleanup(func() { _ = folder.Close() })
	return func() (*Service, error) {
		cfg := must(config.Load(append(flags, "--data", folder.Path()), nil))
		return Open(&cfg, folder, watch.New(), slog.New(slog.DiscardHandler))
	}
}

func TestGeneratedSecret(t *testing.T) {
	start := starter(t)
	s := must(start())
	first, next := s.keyring.Primary(), identity.NewSecret()
	if held, removed := must(start()).Held(); held[0] != first || len(removed) != 0 {
		t.Error("the second start has another secret")
	}
	testfile.WriteAll(t, s.Path(), next.Reveal()+"\n"+first.Reveal())
	if s = must(start()); !slices.Equal(s.keyring.Secrets(), []identity.Secret{next, first}) {
		t.Error("the second line is not read")
	}
	testfile.WriteAll(t, s.Path(), next.Reveal())
	for range 2 {
		if _, got := must(start()).Held(); len(got) != 1 || got[0] != first.Fingerprint() {
			t.Errorf("removed while down: %v", got)
		}
	}
	testfile.WriteAll(t, s.Path(), "broken")
	if _, err := start(); err == nil || !strings.Contains(err.Error(), "secret in the data folder") || string(must(os.ReadFile(s.Path()))) != "broken" {
		t.Errorf("a broken file: %v", err)
	}
}

// With a secret in both lists, a node would replace the TLS key while its peers still accept that secret.
func TestSecretIsHeldOrRemoved(t *testing.T) {
	s := must(starter(t)())
	own, other := s.keyring.Primary().Reveal(), identity.NewSecret()
	ctx, stop := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stop()
	reader.Go(func() {
		for ctx.Err() == nil {
			if held, removed := s.Held(); slices.Contains(held, other) && len(removed) > 0 {
				t.Error("a secret is both held and removed")
				return
			}
		}
	})
	for range 20 {
		for _, text := range []string{own + "\n" + other.Reveal(), own} {
			testfile.WriteAll(t, s.Path(), text)
			s.reload()
		}
	}
}

func TestBadFileChangesNothing(t *testing.T) {
	s := must(starter(t)())
	fresh := func() string { return identity.NewSecret().Reveal() + "\n" }
	before, own := s.keyring.Secrets(), s.keyring.Primary().Reveal()+"\n"
	for want, text := range map[string]string{
		"is empty":                   "",
		"line 2: the secret has 23":  own + fresh()[:30],
		"line 1: the secret has 23":  fresh()[:30] + "\n" + own,
		"line 2: not a secret":       own + "ato",
		"line 2 repeats":             own + own,
		"more than 4":                own + fresh() + fresh() + fresh() + fresh(),
		"larger than":                own + strings.Repeat("#", maxFileBytes),
		"none of the secrets in use": fresh(),
	} {
		testfile.WriteAll(t, s.Path(), text)
		s.reload()
		if got := s.Problem(); !strings.Contains(got, want) || !strings.Contains(got, s.Path()) || strings.Contains(got, own[7:30]) || !slices.Equal(s.keyring.Secrets(), before) {
			t.Errorf("%s: %q", want, got)
		}
	}
	testfile.WriteAll(t, s.Path(), "\ufeff# ours\r\n"+strings.ReplaceAll(own+"\n "+strings.ToUpper(fresh()), "\n", " \r\n"))
	if s.reload(); s.Problem() != "" || len(s.keyring.Secrets()) != 2 {
		t.Errorf("a file from Windows: %q", s.Problem())
	}
}

func TestReloadedCredentialTakesPrecedence(t *testing.T) {
	run, old, next := t.TempDir(), identity.NewSecret(), identity.NewSecret()
	testfile.WriteAll(t, run+"/credentials/atoll.service/secret", old.Reveal())
	s := must(starter(t, "--secret-file", run+"/credentials/atoll.service/secret")())
	testfile.WriteAll(t, run+"/atoll/secret", old.Reveal()+"\n"+next.Reveal())
	if s.reload(); !s.keyring.Has(next) {
		t.Errorf("the copy is not read: %q", s.Problem())
	}
}

func TestEditsKeepCommentsAndCanBeRepeated(t *testing.T) {
	old, next := identity.NewSecret(), identity.NewSecret()
	f := must(Parse([]byte("# ours\r\n" + old.Reveal())))
	for range 2 {
		f = must(must(f.Add(next)).Use(next.Fingerprint()))
	}
	if _, err := f.Remove(next.Fingerprint()); err == nil {
		t.Error("the primary can be removed")
	}
	if f = must(f.Remove(old.Fingerprint())); string(f.Bytes()) != "# ours\n"+next.Reveal()+"\n" {
		t.Errorf("got %q", f.Bytes())
	}
}

func TestClusterRetiresOnlyAnOlderSecret(t *testing.T) {
	s := must(starter(t)())
	old, next := s.keyring.Primary(), identity.NewSecret()
	s.Retire(func(identity.Secret) []identity.Fingerprint {
		return []identity.Fingerprint{old.Fingerprint(), next.Fingerprint()}
	})
	testfile.WriteAll(t, s.Path(), old.Reveal()+"\n"+next.Reveal())
	for range 2 {
		if s.reload(); !s.keyring.Has(old) || !s.keyring.Has(next) {
			t.Error("a peer can veto the primary or an added secret")
		}
	}
	testfile.WriteAll(t, s.Path(), next.Reveal()+"\n"+old.Reveal())
	if s.reload(); s.keyring.Has(old) || !strings.Contains(s.Problem(), old.Fingerprint().String()) {
		t.Errorf("the retired secret is accepted: %q", s.Problem())
	}
}

func TestLostSecretOfAMemberIsNotGeneratedAnew(t *testing.T) {
	start := starter(t)
	s := must(start())
	if err := errors.Join(s.folder.Write("members", nil), os.Remove(s.Path())); err != nil {
		t.Fatal(err)
	}
	if _, err := start(); err == nil || !strings.Contains(err.Error(), "has been in a cluster") {
		t.Errorf("got %v", err)
	}
}
