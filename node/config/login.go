package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/atoll-mesh/atoll/node/login/rights"
)

// Login says who may come in. In the file it is a section, elsewhere JSON.
type Login struct {
	On        bool // people log in
	Tokens    []Tokens
	Accounts  string     // file of names and passwords; "": there are none
	Directory *Directory // nil: there is none
	OpenID    []OpenID
	Rules     rights.Rules

	text string // as JSON
}

// Tokens are those of one issuer. Its keys come from one of the four.
type Tokens struct {
	Issuers, Audiences []string
	SecretFile         string // that it signs with
	KeyFile            string // its public keys
	Keys               string // URL of them, as a JWK set
	KeyFiles           string // URL below which each key has a file, as Jitsi has it
	CheckSub           bool   // its claim sub counts for every room
	Roomless           bool   // tokens without a room are for all rooms
}

// shortSecret is the least that RFC 7518 3.2 wants of a secret for HS256.
const shortSecret = 32

// String returns the section as JSON.
func (l Login) String() string { return l.text }

var loginSetting = access{
	get: func(c *Config) []string { return []string{c.Login.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		fields, err := sectionFields(text, "keys such as accounts: /var/lib/atoll/accounts below it")
		if err != nil {
			return []error{err}
		}
		var errs []error
		c.Login = readLogin(&section{values: fields, home: c.home, errs: &errs})
		c.Login.text = text
		return errs
	},
}

func readLogin(s *section) Login {
	l := Login{On: true, Accounts: s.file("accounts")}
	for _, one := range s.below("tokens") {
		l.Tokens = append(l.Tokens, readTokens(one))
	}
	switch all := s.below("directory"); {
	case len(all) > 1:
		s.wrong("directory", wrong("more than one", "one, with all its servers"))
	case len(all) == 1:
		l.Directory = readDirectory(all[0])
	}
	for _, one := range s.below("openid") {
		l.OpenID = append(l.OpenID, readOpenID(one))
	}
	s.twice(l.OpenID)
	for _, one := range s.below("rooms") {
		l.Rules = append(l.Rules, readRule(one))
	}
	s.rest()
	if l.Accounts == "" && len(l.Tokens) == 0 && l.Directory == nil && len(l.OpenID) == 0 && len(*s.errs) == 0 {
		*s.errs = append(*s.errs, wrong("nobody can log in", "tokens, accounts, directory or openid below it"))
	}
	return l
}

func readTokens(s *section) Tokens {
	t := Tokens{
		Issuers: s.texts("issuer"), Audiences: s.texts("audience"),
		SecretFile: s.file("secret-file"), KeyFile: s.file("key-file"), Keys: s.link("keys"), KeyFiles: s.link("key-files"),
		CheckSub: s.flag("check-sub"), Roomless: s.flag("without-room"),
	}
	s.noSecret("secret", "secret-file")
	s.rest()
	if len(t.Issuers) == 0 {
		s.wrong("issuer", wrong("it is missing", `what the tokens have as iss, or "*" for any`))
	}
	sources := 0
	for _, one := range []string{t.SecretFile, t.KeyFile, t.Keys, t.KeyFiles} {
		if one != "" {
			sources++
		}
	}
	if sources != 1 && len(*s.errs) == 0 {
		s.wrong("keys", wrong(fmt.Sprintf("%d places to have keys from", sources), "one of secret-file, key-file, keys and key-files"))
	}
	return t
}

func readRule(s *section) rights.Rule {
	r := rights.Rule{Open: s.texts("open"), Moderate: s.texts("moderate"), Enter: s.texts("enter")}
	for _, name := range s.texts("name") {
		r.Rooms = append(r.Rooms, rights.Pattern(name))
	}
	s.rest()
	return r
}

// checkLogin names files that cannot be read, and rules that never count.
func (c *Config) checkLogin(report report) {
	if _, err := os.Stat(c.Login.Accounts); c.Login.Accounts != "" && errors.Is(err, fs.ErrNotExist) {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: there is no %s yet: atoll user add makes it, or another node has it", c.where("login"), c.Login.Accounts))
	} else {
		c.readable("login", c.Login.Accounts, report)
	}
	for _, t := range c.Login.Tokens {
		c.readable("login", t.SecretFile, report)
		c.readable("login", t.KeyFile, report)
		c.warnIfOpen(c.where("login"), t.SecretFile)
		if contents, _ := os.ReadFile(t.SecretFile); t.SecretFile != "" && len(bytes.TrimSpace(contents)) < shortSecret {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the secret in %s has less than %d letters: whoever has a token can find it out and make tokens", c.where("login"), t.SecretFile, shortSecret))
		}
	}
	c.checkDirectory(c.Login.Directory, report)
	for _, p := range c.Login.OpenID {
		c.readable("login", p.SecretFile, report)
		c.warnIfOpen(c.where("login"), p.SecretFile)
	}
	for i, r := range c.Login.Rules {
		if len(r.Rooms) == 0 && i+1 < len(c.Login.Rules) {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: rooms %d is for every room, so those after it never count", c.where("login"), i+1))
			break
		}
	}
}
