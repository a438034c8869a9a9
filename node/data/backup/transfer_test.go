package backup

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const streamed = "/?" + StreamQuery

func newHandler(table string) *Handler {
	secret := identity.NewSecret()
	return &Handler{
		Take: func() (*Backup, error) { return sample(), nil }, WriteTable: writing(table),
		Secret: func() identity.Secret { return secret }, SecretFile: "/etc/100% sécret",
		OnSend: func(*http.Request) {}, Log: slog.New(slog.DiscardHandler),
	}
}

func serve(t *testing.T, h *Handler, w http.ResponseWriter, target string) {
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil))
}

func get(t *testing.T, h *Handler, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	serve(t, h, w, target)
	return w
}

func decrypt(h *Handler, contentType string, body io.Reader) (*Reader, error) {
	r, err := ReadResponse(&http.Response{Header: http.Header{"Content-Type": {contentType}}, Body: io.NopCloser(body)})
	if err != nil {
		return nil, err
	}
	return r.Decrypt([]identity.Secret{h.Secret()})
}

func TestTransferNeedsTheSecret(t *testing.T) {
	wantTable := strings.Repeat("table", chunkSize)
	h, other := newHandler(wantTable), identity.NewSecret()
	for _, target := range []string{"/", streamed} {
		w := get(t, h, target)
		response, err := ReadResponse(&http.Response{Header: w.Header(), Body: io.NopCloser(w.Body)})
		if err != nil || response.SecretFile != h.SecretFile || bytes.Contains(response.start, []byte("example")) {
			t.Fatalf("%s: %q, %v", target, response.SecretFile, err)
		}
		if _, err := response.Decrypt([]identity.Secret{other}); !errors.Is(err, ErrAnotherSecret) {
			t.Errorf("%s with another secret: %v", target, err)
		}
		want := sample()
		want.Secrets = []string{other.Reveal(), h.Secret().Reveal()}
		got, table, err := readAll(response.Decrypt([]identity.Secret{other, h.Secret()}))
		if diff := cmp.Diff(want, got); err != nil || diff != "" || table != wantTable {
			t.Error(target, err, diff, len(table))
		}
	}
}

func TestOnlyABackupThatIsSentIsAnnouncedBeforehand(t *testing.T) {
	for failure, want := range map[error][]any{
		nil:                     {http.StatusOK, "application/octet-stream", true},
		errors.New("not ready"): {http.StatusServiceUnavailable, "text/plain; charset=utf-8", false},
	} {
		h, w, announced := newHandler("table"), httptest.NewRecorder(), false
		h.Take = func() (*Backup, error) { return sample(), failure }
		h.OnSend = func(*http.Request) { announced = w.Body.Len() == 0 || failure != nil }
		serve(t, h, w, "/")
		if diff := cmp.Diff(want, []any{w.Code, w.Header().Get("Content-Type"), announced}); diff != "" {
			t.Errorf("with the error %v (-want +got):\n%s", failure, diff)
		}
	}
}

// The command and the node may be of different releases.
func TestMessageIsGCMUnderTheKeyForBackups(t *testing.T) {
	h := newHandler("table")
	block, _ := aes.NewCipher(h.Secret().Derive("backup"))
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	for file, valid := range map[string]bool{version1: true, version1[:50]: false} {
		_, _, err := readAll(decrypt(h, messageType, bytes.NewReader(aead.Seal(nil, nil, []byte(file), nil))))
		if (err == nil) != valid || errors.Is(err, ErrAnotherSecret) {
			t.Errorf("%q: got %v, want it decrypted, and valid: %t", file, err, valid)
		}
	}
	file, err := aead.Open(nil, nil, get(t, h, "/").Body.Bytes(), nil)
	if err != nil || string(file) != encode(t, sample(), "table") {
		t.Errorf("the node sends %q, %v", file, err)
	}
}

func TestStreamIsAuthenticatedAsAWhole(t *testing.T) {
	h := newHandler(strings.Repeat("x", chunkSize*5/2))
	body, another := get(t, h, streamed).Body.Bytes(), get(t, h, streamed).Body.Bytes()
	salt, c := body[:saltSize], slices.Collect(slices.Chunk(body[saltSize:], sealedSize))
	for name, parts := range map[string][][]byte{
		"without chunks":     {salt},
		"cut between chunks": {salt, c[0], c[1], c[2]},
		"cut in a chunk":     {body[:len(body)-1]},
		"reordered":          {salt, c[0], c[2], c[1], c[3]},
		"with a gap":         {salt, c[0], c[1], c[3]},
		"extended":           {body, {0}},
		"spliced":            {salt, c[0], another[saltSize+sealedSize:]},
	} {
		_, _, err := readAll(decrypt(h, streamType, bytes.NewReader(slices.Concat(parts...))))
		if !errors.Is(err, errBrokenStream) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReadErrorIsNotTakenForDamage(t *testing.T) {
	long := encode(t, sample(), strings.Repeat("x", 3*bufferSize))
	for _, start := range []string{"", version1, long[:2*bufferSize], long} {
		broken := func() io.Reader { return io.MultiReader(strings.NewReader(start), iotest.ErrReader(io.ErrClosedPipe)) }
		_, _, fileErr := readAll(NewReader(broken()))
		_, responseErr := ReadResponse(&http.Response{Body: io.NopCloser(broken())})
		if !errors.Is(fileErr, io.ErrClosedPipe) || !errors.Is(responseErr, io.ErrClosedPipe) {
			t.Errorf("after %d bytes: got %v and %v, want %v", len(start), fileErr, responseErr, io.ErrClosedPipe)
		}
	}
}

type connWriter struct{ net.Conn }

func (connWriter) Header() http.Header { return http.Header{} }
func (connWriter) WriteHeader(int)     {}

// connect returns the body of a response that is being sent.
func connect(t *testing.T, h *Handler, target string) io.Reader {
	client, server := net.Pipe()
	go func() {
		serve(t, h, connWriter{server}, target)
		_ = server.Close()
	}()
	return client
}

func TestStalledClientDelaysTheNextBackupBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, target := range []string{"/", streamed} {
			h, start := newHandler("table"), time.Now()
			connect(t, h, target)
			synctest.Wait()
			if code := get(t, h, target).Code; code != http.StatusOK || time.Since(start) != stallTimeout {
				t.Errorf("%s: got %d after %v", target, code, time.Since(start))
			}
		}
	})
}

func TestSlowClientHasUntilTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, start := newHandler(strings.Repeat("x", 60*chunkSize)), time.Now()
		slow := connect(t, h, streamed)
		go func() {
			for err := error(nil); err == nil; _, err = slow.Read(make([]byte, sealedSize)) {
				time.Sleep(stallTimeout - time.Second)
			}
		}()
		time.Sleep(time.Second)
		refusals := 0
		for get(t, h, streamed).Code != http.StatusOK {
			refusals++
		}
		if refusals == 0 || time.Since(start) != Timeout {
			t.Errorf("the next backup came after %v and %d refusals", time.Since(start), refusals)
		}
		time.Sleep(stallTimeout)
	})
}

func TestTableIsNeverInMemory(t *testing.T) {
	const size = 16 << 20
	h, table := newHandler(""), make([]byte, size)
	h.WriteTable = func(w io.Writer) error {
		_, err := w.Write(table)
		return err
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, err := decrypt(h, streamType, connect(t, h, streamed))
	if err != nil {
		t.Fatal(err)
	}
	n, err := io.Copy(io.Discard, r)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; n != size || err != nil || allocated > size/4 {
		t.Errorf("allocated %d bytes for a table of %d, %v", allocated, n, err)
	}
}
