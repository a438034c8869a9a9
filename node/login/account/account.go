// Package account stores user names and password verifiers in a file, and authenticates users against it with SASL
// SCRAM-SHA-256 and SCRAM-SHA-1 (RFC 5802, RFC 7677) and PLAIN (RFC 4616).
//
// # The accounts file
//
// The file has one line per user, which `atoll user` writes:
//
//	name groups SCRAM-SHA-1$10000:salt$stored:server SCRAM-SHA-256$10000:salt$stored:server Display Name
//
// Groups are separated by commas, and "-" means none. The verifiers have the format of RFC 5803 and cannot be used to
// log in. Empty lines and lines that begin with # are preserved. node/login/accountsync watches and replicates the
// file. Names are case-insensitive.
//
// An unknown name takes as long as a wrong password and gets the same response, so that accounts cannot be enumerated.
package account

import (
	"bufio"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/xdg-go/scram"
	"golang.org/x/text/secure/precis"
)

const (
	iterations         = 10_000
	saltSize           = 16
	maxCredentialBytes = 256 // of a name or a password

	// MaxAccounts is the maximum number of accounts in a file.
	MaxAccounts = 100_000
)

// hashes lists the SCRAM hash functions in the order of their verifiers in a line.
var hashes = []struct {
	name string
	hash scram.HashGeneratorFcn
}{{"SCRAM-SHA-1", scram.SHA1}, {"SCRAM-SHA-256", scram.SHA256}}

// Account is one line of the accounts file.
type Account struct {
	Name        string // login name
	Groups      []string
	DisplayName string // "" means Name

	verifiers []scram.StoredCredentials // indexed like hashes
}

// New returns an account with a password.
func New(name, password string, groups []string, displayName string) (Account, error) {
	a := Account{Groups: groups, DisplayName: strings.Join(strings.Fields(displayName), " ")}
	var err error
	if a.Name, err = normalizeName(name); err != nil {
		return a, err
	}
	for _, g := range groups {
		if g == "" || strings.ContainsFunc(g, func(r rune) bool { return r == ',' || unicode.IsSpace(r) || unicode.IsControl(r) }) {
			return a, fmt.Errorf("%.40q is not a valid group name: want one without spaces and commas", g)
		}
	}
	if len(password) > maxCredentialBytes {
		return a, fmt.Errorf("the password has more than %d bytes", maxCredentialBytes)
	}
	for _, h := range hashes {
		salt := make([]byte, saltSize)
		_, _ = rand.Read(salt) // never fails
		v, err := deriveVerifier(h.hash, password, scram.KeyFactors{Salt: string(salt), Iters: iterations})
		if err != nil {
			return a, err
		}
		a.verifiers = append(a.verifiers, v)
	}
	return a, nil
}

// CheckLength refuses a new password below the minimum of NIST SP 800-63B.
func CheckLength(password string) error {
	const minLength = 8
	if utf8.RuneCountInString(password) < minLength {
		return fmt.Errorf("the password is too short; want at least %d characters", minLength)
	}
	return nil
}

func deriveVerifier(hash scram.HashGeneratorFcn, password string, factors scram.KeyFactors) (scram.StoredCredentials, error) {
	client, err := hash.NewClient("user", password, "")
	if err != nil || password == "" {
		return scram.StoredCredentials{}, fmt.Errorf("the password is empty, or contains forbidden characters")
	}
	return client.GetStoredCredentialsWithError(factors)
}

// normalizeName returns the form in which names are stored and compared (PRECIS, RFC 8265).
func normalizeName(name string) (string, error) {
	name, err := precis.UsernameCaseMapped.String(strings.TrimSpace(name))
	if err != nil || name == "" || len(name) > maxCredentialBytes || strings.ContainsAny(name, "@/\"&'<>:") || strings.HasPrefix(name, "#") {
		return "", fmt.Errorf("%.40q is not a valid user name: want letters and digits, without spaces and without @, /, :, quotes, & and brackets", name)
	}
	return name, nil
}

// Canonical returns a name as it is stored, or "" for an invalid one.
func Canonical(name string) string {
	name, _ = normalizeName(name)
	return name
}

// String returns the account as a line of the accounts file.
func (a Account) String() string {
	groups := strings.Join(a.Groups, ",")
	if groups == "" {
		groups = "-"
	}
	parts := []string{a.Name, groups}
	for i, v := range a.verifiers {
		b64 := base64.StdEncoding.EncodeToString
		parts = append(parts, fmt.Sprintf("%s$%d:%s$%s:%s", hashes[i].name, v.Iters, b64([]byte(v.Salt)), b64(v.StoredKey), b64(v.ServerKey)))
	}
	return strings.TrimSpace(strings.Join(append(parts, a.DisplayName), " "))
}

// HasPasswordOf reports whether two accounts have the same verifiers. Setting a password again changes them.
func (a Account) HasPasswordOf(o Account) bool { return reflect.DeepEqual(a.verifiers, o.verifiers) }

// ParseLine parses one account.
func ParseLine(line string) (Account, error) {
	parts := strings.Fields(line)
	if len(parts) < 2+len(hashes) {
		return Account{}, fmt.Errorf("want a name, groups and %d verifiers: `atoll user add` writes them", len(hashes))
	}
	a := Account{DisplayName: strings.Join(parts[2+len(hashes):], " ")}
	var err error
	if a.Name, err = normalizeName(parts[0]); err != nil {
		return a, err
	}
	if parts[1] != "-" {
		a.Groups = slices.DeleteFunc(strings.Split(parts[1], ","), func(g string) bool { return g == "" })
	}
	for i, h := range hashes {
		v, err := parseVerifier(h.name, parts[2+i])
		if err != nil {
			return a, err
		}
		a.verifiers = append(a.verifiers, v)
	}
	return a, nil
}

func parseVerifier(scheme, text string) (v scram.StoredCredentials, err error) {
	errInvalid := fmt.Errorf("want a verifier of %s: `atoll user add` writes it", scheme) // omits the text, which may be a password
	rest, ok := strings.CutPrefix(text, scheme+"$")
	factors, keys, found := strings.Cut(rest, "$")
	count, salt, hasSalt := strings.Cut(factors, ":")
	stored, server, hasKeys := strings.Cut(keys, ":")
	if !ok || !found || !hasSalt || !hasKeys {
		return v, errInvalid
	}
	if v.Iters, err = strconv.Atoi(count); err != nil || v.Iters < 1 || v.Iters > 10_000_000 {
		return v, errInvalid
	}
	for _, part := range []struct {
		text string
		into func([]byte)
	}{{salt, func(b []byte) { v.Salt = string(b) }}, {stored, func(b []byte) { v.StoredKey = b }}, {server, func(b []byte) { v.ServerKey = b }}} {
		b, err := base64.StdEncoding.DecodeString(part.text)
		if err != nil || len(b) == 0 {
			return v, errInvalid
		}
		part.into(b)
	}
	return v, nil
}

// Parse parses the text of an accounts file. The error names the first invalid line.
func Parse(text string) (map[string]Account, error) {
	all := make(map[string]Account)
	lines := bufio.NewScanner(strings.NewReader(text))
	lines.Buffer(nil, 64<<10)
	for number := 1; lines.Scan(); number++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		a, err := ParseLine(line)
		if err == nil && len(all) >= MaxAccounts {
			err = fmt.Errorf("more than %d accounts", MaxAccounts)
		}
		if _, duplicate := all[a.Name]; err == nil && duplicate {
			err = fmt.Errorf("duplicate account %s", a.Name)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		all[a.Name] = a
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read accounts: %w", err)
	}
	return all, nil
}

// Edit returns the text with the named account replaced by put, or removed if put is nil. A new account is appended.
// found reports whether the account existed. All other lines are preserved.
func Edit(text, name string, put *Account) (edited string, found bool, err error) {
	if name, err = normalizeName(name); err != nil {
		return "", false, err
	}
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if nameOf(line) != name {
			lines = append(lines, line)
			continue
		}
		found = true
		if put != nil {
			lines, put = append(lines, put.String()), nil
		}
	}
	if put != nil {
		lines = append(lines, put.String())
	}
	if len(lines) == 0 {
		return "", found, nil
	}
	return strings.Join(lines, "\n") + "\n", found, nil
}
