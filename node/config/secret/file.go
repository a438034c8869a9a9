package secret

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const maxFileBytes = 64 << 10

// File is a valid secret file. Its edits keep the comments.
type File struct {
	Secrets []identity.Secret // the primary first
	lines   []string
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// Read reads a secret file. No error repeats its text.
func Read(path string) (File, error) {
	file, err := os.Open(path)
	if err != nil {
		return File{}, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err != nil {
		return File{}, err
	}
	f, err := Parse(contents)
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// Parse parses the contents of a secret file.
func Parse(contents []byte) (File, error) {
	if len(contents) > maxFileBytes {
		return File{}, fmt.Errorf("the file is larger than %d bytes", maxFileBytes)
	}
	text, err := textfile.Text(contents)
	if err != nil {
		return File{}, err
	}
	secrets, err := config.ParseSecrets(text)
	return File{secrets, strings.Split(strings.TrimSuffix(text, "\n"), "\n")}, err
}

// Bytes returns the contents, in UTF-8.
func (f File) Bytes() []byte { return []byte(strings.Join(f.lines, "\n") + "\n") }

// Add returns the file with a secret that verifies but does not sign, unless it has that secret.
func (f File) Add(s identity.Secret) (File, error) {
	if slices.Contains(f.Secrets, s) {
		return f, nil
	}
	return fromLines(append(slices.Clone(f.lines), s.Reveal()))
}

// Use returns the file with one of its secrets as the primary.
func (f File) Use(secret identity.Fingerprint) (File, error) {
	at, err := f.lineOf(secret)
	if err != nil {
		return f, err
	}
	first, _ := f.lineOf(f.Secrets[0].Fingerprint())
	return fromLines(slices.Concat(f.lines[:first], f.lines[at:at+1], f.lines[first:at], f.lines[at+1:]))
}

// Remove returns the file without a secret, which must not be the primary.
func (f File) Remove(secret identity.Fingerprint) (File, error) {
	if secret == f.Secrets[0].Fingerprint() {
		return f, fmt.Errorf("the secret %v signs; first make another one sign, with `atoll secret use`", secret)
	}
	at, err := f.lineOf(secret)
	if err != nil {
		return f, err
	}
	return fromLines(slices.Concat(f.lines[:at], f.lines[at+1:]))
}

func fromLines(lines []string) (File, error) { return Parse(File{lines: lines}.Bytes()) }

func (f File) lineOf(secret identity.Fingerprint) (int, error) {
	for i, line := range f.lines {
		if found, err := config.ParseSecrets(line); err == nil && found[0].Fingerprint() == secret {
			return i, nil
		}
	}
	return 0, fmt.Errorf("the file has no secret %v, only %v", secret, identity.Fingerprints(f.Secrets))
}
