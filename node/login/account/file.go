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

	"github.com/atoll-mesh/atoll/node/config/plain"
	"github.com/atoll-mesh/atoll/node/login/rights"
)

const largestFile = 64 << 20

// File is the accounts of a file.
type File struct {
	key []byte // of the salts of those who do not exist

	mu     sync.Mutex // guards
	all    map[string]Account
	digest [sha256.Size]byte // of their text
}

// Empty returns a file without accounts. The key makes the answer about somebody who does not exist the same every time.
func Empty(key []byte) (*File, error) {
	own, err := hkdf.Key(sha256.New, key, nil, "account salt", sha256.Size) // clients see what is made with it
	if err != nil {
		return nil, err
	}
	return &File{key: own}, nil
}

// Open reads a file. The key is that of [Empty].
func Open(path string, key []byte) (*File, error) {
	f, err := Empty(key)
	if err != nil {
		return nil, err
	}
	text, err := Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // without a file nobody has an account yet
		return f, err
	}
	if _, err := f.Set(text); err != nil {
		return f, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// Set replaces the accounts by those of a text, and reports whether it is another. A wrong text changes nothing.
func (f *File) Set(text string) (changed bool, err error) {
	all, err := Parse(text)
	if err != nil {
		return false, err
	}
	digest := sha256.Sum256([]byte(text))
	f.mu.Lock()
	defer f.mu.Unlock()
	changed = digest != f.digest
	f.all, f.digest = all, digest
	return changed, nil
}

// Read returns the text of a file of accounts.
func Read(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, largestFile+1))
	if err == nil && len(contents) > largestFile {
		err = fmt.Errorf("more than %d bytes", largestFile)
	}
	text := ""
	if err == nil {
		text, err = plain.Text(contents)
	}
	if err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	return text, nil
}

// Find returns who has an account, nil when nobody has it.
func (f *File) Find(name string) *rights.Person {
	name, err := canonical(name)
	if err != nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	a, ok := f.all[name]
	if !ok {
		return nil
	}
	p := &rights.Person{Method: "account", ID: a.Name, Name: a.DisplayName, Groups: a.Groups, Salt: hex.EncodeToString([]byte(a.verifiers[0].Salt))}
	if p.Name == "" {
		p.Name = a.Name
	}
	return p
}

// stored returns the verifier of an account, or one that no password fits.
func (f *File) stored(name string, hash int) scram.StoredCredentials {
	if key, err := canonical(name); err == nil {
		f.mu.Lock()
		a, ok := f.all[key]
		f.mu.Unlock()
		if ok {
			return a.verifiers[hash]
		}
		name = key
	}
	mac := hmac.New(sha256.New, f.key)
	mac.Write([]byte(hashes[hash].name + " " + name))
	salt := mac.Sum(nil)[:saltSize]
	nothing := make([]byte, hashes[hash].hash().Size())
	mac.Write([]byte("key"))
	copy(nothing, mac.Sum(nil))
	return scram.StoredCredentials{KeyFactors: scram.KeyFactors{Salt: string(salt), Iters: iterations}, StoredKey: nothing, ServerKey: nothing}
}

// Check returns who has a name and a password, nil when they do not belong together.
func (f *File) Check(name, password string) *rights.Person {
	const hash = 1
	want := f.stored(name, hash)
	got, err := verifier(hashes[hash].hash, password, want.KeyFactors)
	if err != nil || len(password) > longest || subtle.ConstantTimeCompare(got.StoredKey, want.StoredKey) != 1 {
		return nil
	}
	return f.Find(name)
}

// Mechanisms are the names of those by which a password is proven without being said, the best first.
func Mechanisms() []string { return []string{hashes[1].name, hashes[0].name} }

// SCRAMExchange is one log-in by such a mechanism.
type SCRAMExchange struct {
	file *File
	talk *scram.ServerConversation
}

// BeginSCRAM begins one; nil when there is no such mechanism. heard is told the name that the client gives, and may refuse it.
func (f *File) BeginSCRAM(mechanism string, heard func(name string) error) *SCRAMExchange {
	for i, h := range hashes {
		if h.name != mechanism {
			continue
		}
		server, err := h.hash.NewServer(func(name string) (scram.StoredCredentials, error) {
			if err := heard(name); err != nil {
				return scram.StoredCredentials{}, err
			}
			return f.stored(name, i), nil
		})
		if err != nil {
			return nil
		}
		return &SCRAMExchange{f, server.NewConversation()}
	}
	return nil
}

// Next takes what the client says. person is not nil when it has proven who it is; done says that the conversation is over.
func (c *SCRAMExchange) Next(message []byte) (answer []byte, person *rights.Person, done bool) {
	text, err := c.talk.Step(string(message))
	if err == nil && c.talk.Done() && c.talk.Valid() {
		person = c.file.Find(c.talk.Username())
	}
	return []byte(text), person, err != nil || c.talk.Done()
}
