package backup

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestOnlyABackupThatIsSentIsAnnouncedBeforehand(t *testing.T) {
	for failure, want := range map[error][]any{
		nil:                     {http.StatusOK, "application/octet-stream", true},
		errors.New("not ready"): {http.StatusServiceUnavailable, "text/plain; charset=utf-8", false},
	} {
		w, request, announced := httptest.NewRecorder(), new(http.Request), false
		h := Handler{Secret: identity.NewSecret, Log: slog.New(slog.DiscardHandler)}
		h.Take = func() (*Backup, error) {
			if h.mu.TryLock() {
				t.Error("got no lock, want one backup at a time")
			}
			return sample(), failure
		}
		h.OnSend = func(r *http.Request) { announced = r == request && (w.Body.Len() == 0 || failure != nil) }
		h.ServeHTTP(w, request)
		if diff := cmp.Diff(want, []any{w.Code, w.Header().Get("Content-Type"), announced}); diff != "" {
			t.Errorf("with the error %v (-want +got):\n%s", failure, diff)
		}
	}
}

// The command and the node may be of different releases.
func TestTransferIsGCMUnderTheKeyForBackups(t *testing.T) {
	secret := identity.NewSecret()
	block, _ := aes.NewCipher(secret.Derive("backup"))
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	for file, valid := range map[string]bool{version1: true, version1[:50]: false} {
		_, err := Response{body: aead.Seal(nil, nil, []byte(file), nil)}.Decrypt([]identity.Secret{secret})
		if (err == nil) != valid || errors.Is(err, ErrAnotherSecret) {
			t.Errorf("%q: got %v, want it decrypted, and valid: %t", file, err, valid)
		}
	}
}

func TestReadErrorIsNotTakenForDamage(t *testing.T) {
	for _, start := range []string{"", version1} {
		broken := func() io.Reader { return io.MultiReader(strings.NewReader(start), iotest.ErrReader(io.ErrClosedPipe)) }
		_, fileErr := Read(broken())
		_, responseErr := ReadResponse(&http.Response{Body: io.NopCloser(broken())})
		if !errors.Is(fileErr, io.ErrClosedPipe) || !errors.Is(responseErr, io.ErrClosedPipe) {
			t.Errorf("after %d bytes: got %v and %v, want %v", len(start), fileErr, responseErr, io.ErrClosedPipe)
		}
	}
}
