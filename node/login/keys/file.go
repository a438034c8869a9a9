package keys

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/login/token"
)

const maxFileBytes = 1 << 20

// File is a [Source] with the public keys or the shared secret in a file.
type File struct{ keys []token.Key }

// OpenSecret reads an HMAC secret that the issuer shares with the nodes.
func OpenSecret(path string) (*File, error) { return open(path, parseSecret) }

// OpenPublic reads public keys.
func OpenPublic(path string) (*File, error) { return open(path, parse) }

func open(path string, parse func([]byte) ([]token.Key, error)) (*File, error) {
	text, err := read(path)
	if err != nil {
		return &File{}, err
	}
	keys, err := parse([]byte(text))
	return &File{keys}, wrap(path, err)
}

// Keys implements [Source].
func (f *File) Keys(context.Context, string) ([]token.Key, error) { return f.keys, nil }

func parseSecret(text []byte) ([]token.Key, error) {
	secret := textfile.Value(string(text))
	if secret == "" {
		return nil, errors.New("it is empty; want the secret that the issuer signs with")
	}
	return []token.Key{{Algorithms: []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}, Key: token.Secret(secret)}}, nil
}

func read(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileBytes))
	if err != nil {
		return "", err
	}
	text, err := textfile.Text(contents)
	return text, wrap(path, err)
}

func wrap(path string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
