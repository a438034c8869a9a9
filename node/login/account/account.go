// Package account keeps people's names and passwords in a file, and logs them in (SCRAM-SHA-256 and SCRAM-SHA-1, RFC 5802 and 7677, and PLAIN, RFC 4616).
//
// # The file
//
// One line for each person, which `atoll user` writes:
//
//	name groups SCRAM-SHA-1$10000:salt$stored:server SCRAM-SHA-256$10000:salt$stored:server Name for others
//
// Groups are separated by commas, "-" stands for none; the verifiers are those of RFC 5803, which nobody can log in with. Empty lines and those that
// begin with # are left alone. node/internal/store/mirror follows the file. Names are compared without regard to case.
//
// A password that belongs to nobody takes as long as a wrong one, and the same answer.
package account

import (
	"bufio"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/xdg-go/scram"
	"golang.org/x/text/secure/precis"
)

const (
	iterations = 10_000
	saltSize   = 16
	longest    = 256 // bytes of a name, and of a password

	// MaxAccounts is how many accounts a file may have.
	MaxAccounts = 100_000
)

// hashes are those of the verifiers, in the order in which they stand in a line.
var hashes = []struct {
	name string
	hash scram.HashGeneratorFcn
}{{"SCRAM-SHA-1", scram.SHA1}, {"SCRAM-SHA-256", scram.SHA256}}

// Account is one person's.
type Account struct {
	Name        string // to log in with
	Groups      []string
	DisplayName string // to others, "" for Name

	verifiers []scram.StoredCredentials // by the index of hashes
}

// New returns an account with a password.
func New(name, password string, groups []string, shown string) (Account, error) {
	a := Account{Groups: groups, DisplayName: strings.Join(strings.Fields(shown), " ")}
	var err error
	if a.Name, err = canonical(name); err != nil {
		return a, err
	}
	for _, g := range groups {
		if g == "" || strings.ContainsFunc(g, func(r rune) bool { return r == ',' || unicode.IsSpace(r) || unicode.IsControl(r) }) {
			return a, fmt.Errorf("%.40q is no name of a group: want one without spaces and commas", g)
		}
	}
	if len(password) > longest {
		return a, fmt.Errorf("the password has more than %d bytes", longest)
	}
	for _, h := range hashes {
		salt := make([]byte, saltSize)
		_, _ = rand.Read(salt) // never fails
		v, err := verifier(h.hash, password, scram.KeyFactors{Salt: string(salt), Iters: iterations})
		if err != nil {
			return a, err
		}
		a.verifiers = append(a.verifiers, v)
	}
	return a, nil
}

func verifier(hash scram.HashGeneratorFcn, password string, factors scram.KeyFactors) (scram.StoredCredentials, error) {
	client, err := hash.NewClient("user", password, "")
	if err != nil || password == "" {
		return scram.StoredCredentials{}, fmt.Errorf("the password is empty, or has letters that no password may have")
	}
	return client.GetStoredCredentialsWithError(factors)
}

// canonical returns a name as it is compared.
func canonical(name string) (string, error) {
	name, err := precis.UsernameCaseMapped.String(strings.TrimSpace(name))
	if err != nil || name == "" || len(name) > longest || strings.ContainsAny(name, "@/\"&'<>:") || strings.HasPrefix(name, "#") {
		return "", fmt.Errorf("%.40q is no name to log in with: want letters and digits, without spaces and without @, /, :, quotes, & and brackets", name)
	}
	return name, nil
}

// String returns the line of the file.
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

func parseLine(line string) (Account, error) {
	parts := strings.Fields(line)
	if len(parts) < 2+len(hashes) {
		return Account{}, fmt.Errorf("want a name, groups and %d verifiers: `atoll user add` writes them", len(hashes))
	}
	a := Account{DisplayName: strings.Join(parts[2+len(hashes):], " ")}
	var err error
	if a.Name, err = canonical(parts[0]); err != nil {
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
	wrong := fmt.Errorf("want a verifier of %s: `atoll user add` writes it", scheme) // without the text, which may be a password
	rest, ok := strings.CutPrefix(text, scheme+"$")
	factors, keys, found := strings.Cut(rest, "$")
	count, salt, whole := strings.Cut(factors, ":")
	stored, server, both := strings.Cut(keys, ":")
	if !ok || !found || !whole || !both {
		return v, wrong
	}
	if v.Iters, err = strconv.Atoi(count); err != nil || v.Iters < 1 || v.Iters > 10_000_000 {
		return v, wrong
	}
	for _, part := range []struct {
		text string
		into func([]byte)
	}{{salt, func(b []byte) { v.Salt = string(b) }}, {stored, func(b []byte) { v.StoredKey = b }}, {server, func(b []byte) { v.ServerKey = b }}} {
		b, err := base64.StdEncoding.DecodeString(part.text)
		if err != nil || len(b) == 0 {
			return v, wrong
		}
		part.into(b)
	}
	return v, nil
}

// Parse reads a file's text. The error names the first line that is wrong.
func Parse(text string) (map[string]Account, error) {
	all := make(map[string]Account)
	lines := bufio.NewScanner(strings.NewReader(text))
	lines.Buffer(nil, 64<<10)
	for number := 1; lines.Scan(); number++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		a, err := parseLine(line)
		if err == nil && len(all) >= MaxAccounts {
			err = fmt.Errorf("more than %d accounts", MaxAccounts)
		}
		if _, twice := all[a.Name]; err == nil && twice {
			err = fmt.Errorf("%s is there twice", a.Name)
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

// Edit returns the text with an account in it instead of the one by that name, or without that when there is none to put. found says that
// there was one. Every other line stays as it is.
func Edit(text, name string, put *Account) (edited string, found bool, err error) {
	if name, err = canonical(name); err != nil {
		return "", false, err
	}
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if nameOf(line) != name {
			lines = append(lines, line)
			continue
		}
		if found = true; put != nil {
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
