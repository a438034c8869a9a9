package backup

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func sample() *Backup {
	return &Backup{Taken: time.Unix(0, 0).UTC(), Domain: "meet.example.org", Release: "v1", Table: []byte("table"), Notes: []byte("{}")}
}

const version1 = `atoll backup 1
{"taken":"1970-01-01T00:00:00Z","domain":"meet.example.org","release":"v1","table":"dGFibGU=","notes":"e30=","later":1}
674fbaea8075a8109226193109915732d0e4568f5b07c92effed1840d853b6b5
`

func TestReadsVersion1(t *testing.T) {
	got, err := Read(strings.NewReader(version1))
	if diff := cmp.Diff(sample(), got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestRefusesEveryTruncationAndFlippedBit(t *testing.T) {
	for i := range len(version1) {
		flipped := []byte(version1)
		flipped[i] ^= 1
		for _, file := range []string{version1[:i], string(flipped)} {
			if _, err := Read(strings.NewReader(file)); err == nil || i >= len(Magic) && !strings.Contains(err.Error(), "truncated or damaged") {
				t.Errorf("%q: %v", file, err)
			}
		}
	}
}

func TestRefusesOtherContents(t *testing.T) {
	for contents, want := range map[string]string{"atoll backup 2\n{}\n": "use the release that wrote it", "atoll backup 1\n{}\n": "no table", "atoll backup 1\n[\n": "decode"} {
		if _, err := Read(strings.NewReader(contents + checksum([]byte(contents)))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", contents, err)
		}
	}
}

func TestTransferNeedsTheSecret(t *testing.T) {
	secret, other := identity.NewSecret(), identity.NewSecret()
	h := Handler{
		Take: func() (*Backup, error) { return sample(), nil }, Secret: func() identity.Secret { return secret },
		SecretFile: "/etc/100% sécret", Log: slog.New(slog.DiscardHandler),
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, nil)
	response, err := ReadResponse(&http.Response{Header: w.Header(), Body: io.NopCloser(w.Body)})
	if err != nil || response.SecretFile != h.SecretFile || bytes.Contains(response.body, []byte("example")) {
		t.Fatalf("%q, %v", response, err)
	}
	if _, err := response.Decrypt([]identity.Secret{other}); !errors.Is(err, ErrAnotherSecret) {
		t.Errorf("with another secret: %v", err)
	}
	want := sample()
	want.Secrets = []string{other.Reveal(), secret.Reveal()}
	got, err := response.Decrypt([]identity.Secret{other, secret})
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestOtherFilesAreNotCalledDamaged(t *testing.T) {
	for file, want := range map[string]string{"": "is empty", "short": "not a file that", "longer than the magic": "not a file that"} {
		if _, err := Read(strings.NewReader(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}
