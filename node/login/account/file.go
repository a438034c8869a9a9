package account

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/xdg-go/scram"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const maxFileBytes = 64 << 20

// File holds the accounts of one accounts file.
type File struct {
	keys identity.Keys // the first derives the decoy salts of unknown names

	mu       sync.Mutex
	accounts map[string]Account
	digest   [sha256.Size]byte // of the text that accounts was parsed from
}

// Empty returns a File without accounts. The keys, which may be nil, make the response for an unknown name the same at every node.
func Empty(keys identity.Keys) *File {
	if keys == nil {
		keys = identity.FixedKeys(nil)
	}
	return &File{keys: keys}
}

// Open reads an accounts file. The keys are as for [Empty].
func Open(path string, keys identity.Keys) (*File, error) {
	f := Empty(keys)
	text, err := Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a missing file means that there are no accounts yet
		return f, err
	}
	if _, err := f.Set(text); err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// Set replaces the accounts with those in text, and reports whether the text has changed. Invalid text changes nothing.
func (f *File) Set(text string) (changed bool, err error) {
	all, err := Parse(text)
	if err != nil {
		return false, err
	}
	digest := sha256.Sum256([]byte(text))
	f.mu.Lock()
	defer f.mu.Unlock()
	changed = digest != f.digest
	f.accounts = all
	f.digest = digest
	return changed, nil
}

// Read returns the text of an accounts file.
func Read(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err == nil && len(contents) > maxFileBytes {
		err = fmt.Errorf("more than %d bytes", maxFileBytes)
	}
	text := ""
	if err == nil {
		text, err = textfile.Text(contents)
	}
	if err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	return text, nil
}

// Find returns the user with a name, or nil if there is no such account.
func (f *File) Find(name string) *rights.Person {
	name, err := normalizeName(name)
	if err != nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	a, ok := f.accounts[name]
	if !ok {
		return nil
	}
	p := &rights.Person{Method: "account", ID: a.Name, Name: a.DisplayName, Groups: a.Groups, Salt: hex.EncodeToString([]byte(a.verifiers[0].Salt))}
	if p.Name == "" {
		p.Name = a.Name
	}
	return p
}

// Salts returns the salt of each account by its name.
func (f *File) Salts() map[string]string {
	f.mu.Lock()
	all := f.accounts // replaced, and never changed
	f.mu.Unlock()
	salts := make(map[string]string, len(all))
	for _, a := range all {
		salts[a.Name] = a.verifiers[0].Salt
	}
	return salts
}

// verifierOf returns an account's verifier. For an unknown name it returns a decoy that no password matches.
func (f *File) verifierOf(name string, hash int) scram.StoredCredentials {
	if key, err := normalizeName(name); err == nil {
		f.mu.Lock()
		a, ok := f.accounts[key]
		f.mu.Unlock()
		if ok {
			return a.verifiers[hash]
		}
		name = key
	}
	// The key is derived, because clients see the salts.
	decoyKey, _ := hkdf.Key(sha256.New, f.keys()[0], nil, "account salt", sha256.Size) // fails for other lengths only
	mac := hmac.New(sha256.New, decoyKey)
	mac.Write([]byte(hashes[hash].name + " " + name))
	salt := mac.Sum(nil)[:saltSize]
	decoy := make([]byte, hashes[hash].hash().Size())
	mac.Write([]byte("key"))
	copy(decoy, mac.Sum(nil))
	return scram.StoredCredentials{KeyFactors: scram.KeyFactors{Salt: string(salt), Iters: iterations}, StoredKey: decoy, ServerKey: decoy}
}

// Check verifies a clear-text password (SASL PLAIN). It returns the user, or nil if name or password is wrong.
func (f *File) Check(name, password string) *rights.Person {
	const hash = 1
	want := f.verifierOf(name, hash)
	got, err := deriveVerifier(hashes[hash].hash, password, want.KeyFactors)
	if err != nil || len(password) > maxCredentialBytes || subtle.ConstantTimeCompare(got.StoredKey, want.StoredKey) != 1 {
		return nil
	}
	return f.Find(name)
}
