package keys

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/config/plain"
	"github.com/atoll-mesh/atoll/node/login/token"
)

const (
	maxFileBytes = 1 << 20
	// minSecretBytes is the secret size that RFC 7518 3.2 requires for HS256.
	minSecretBytes = 32
)

// File is a [Source] that reads public keys or a shared secret from a file.
type File struct {
	path   string
	secret bool

	mu   sync.Mutex
	text string
	keys []token.Key
}

// OpenSecret reads an HMAC secret that the issuer shares with the nodes.
func OpenSecret(path string) (*File, error) { return open(path, true) }

// OpenPublic reads public keys.
func OpenPublic(path string) (*File, error) { return open(path, false) }

func open(path string, secret bool) (*File, error) {
	f := &File{path: path, secret: secret}
	_, err := f.Reload()
	return f, err
}

// Path returns the path of the file.
func (f *File) Path() string { return f.path }

// Keys implements [Source].
func (f *File) Keys(context.Context, string) ([]token.Key, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.keys, nil
}

// Reload reads the file and reports whether it has changed. If it is missing or invalid, the previous keys stay in use.
func (f *File) Reload() (changed bool, err error) {
	text, err := f.read()
	if err != nil {
		return false, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.keys != nil && text == f.text {
		return false, nil
	}
	var keys []token.Key
	if f.secret {
		keys, err = parseSecret(plain.Value(text), plain.Value(f.text))
	} else {
		keys, err = parse([]byte(text))
	}
	if err != nil {
		return false, wrap(f.path, err)
	}
	f.text, f.keys = text, keys
	return true, nil
}

// parseSecret refuses a secret that looks truncated, because a short prefix could be guessed.
func parseSecret(secret, previous string) ([]token.Key, error) {
	switch {
	case secret == "":
		return nil, errors.New("it is empty; want the secret that the issuer signs with")
	case len(secret) < min(len(previous), minSecretBytes) && (len(previous) >= minSecretBytes || strings.HasPrefix(previous, secret)):
		return nil, errors.New("the new secret is short and may be cut off; it takes effect at the next start of the node")
	}
	return []token.Key{{Algorithms: []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}, Key: token.Secret(secret)}}, nil
}

func (f *File) read() (string, error) {
	file, err := os.Open(f.path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileBytes))
	if err != nil {
		return "", err
	}
	text, err := plain.Text(contents)
	return text, wrap(f.path, err)
}

func wrap(path string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
