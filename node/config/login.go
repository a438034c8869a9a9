package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Login configures authentication and authorization. It is a section in the file, and JSON elsewhere.
type Login struct {
	On        bool // login is enabled
	Tokens    []Tokens
	Accounts  string     // path of the accounts file; "": none
	Directory *Directory // nil: no LDAP
	OpenID    []OpenID
	Rules     rights.Rules
	OwnRules  *rights.Rules // of this node, which must grant a right too; nil: none; empty: the defaults
	Warnings  []string      // about doubtful values; [Config.Warnings] has them too

	// DormantAfter is how long a user about whom nobody can be asked may stay away. 0 is no limit.
	DormantAfter time.Duration

	text                string // as JSON
	hasMethod, hasRules bool
}

// Tokens configures one JWT issuer. Exactly one of the four key sources is set.
type Tokens struct {
	Issuers, Audiences []string
	SecretFile         string // shared HMAC secret
	KeyFile            string // public keys
	Keys               string // URL of a JWK set (JWKS)
	KeyFiles           string // base URL of Jitsi's key server layout, with one file per key
	CheckSub           bool   // the claim sub is checked for every room
	Roomless           bool   // tokens without a room claim are valid for all rooms
	CAFile             string // CA certificates of the key server; "": the system's
	Tenant             string // of all the issuer's tokens; "": taken from the claim sub
	Required           rights.Required
}

// minSecretBytes is the secret size that RFC 7518 3.2 requires for HS256.
const minSecretBytes = 32

// String returns the section as JSON.
func (l Login) String() string { return l.text }

var loginSetting = accessor{
	get: func(c *Config) []string { return []string{c.Login.text} },
	set: func(c *Config, values []string) []error {
		text := values[len(values)-1]
		fields, err := sectionFields(text, "keys such as accounts: /var/lib/atoll/accounts below it")
		if err != nil {
			return []error{err}
		}
		var errs []error
		var warnings []string
		s := &section{values: fields, home: c.home, errs: &errs, warnings: &warnings}
		s.checkDropped(text)
		c.Login = readLogin(s)
		c.Login.text = text
		c.Login.Warnings = warnings
		return errs
	},
}

func readLogin(s *section) Login {
	l := Login{On: true, Accounts: s.file("accounts"), DormantAfter: s.period("dormant-after", 90*day)}
	for _, one := range s.subsections("tokens") {
		l.Tokens = append(l.Tokens, readTokens(one))
	}
	directories := s.subsections("directory")
	switch {
	case len(directories) > 1:
		s.fail("directory", invalid("more than one", "one, with all its servers"))
	case len(directories) == 1:
		l.Directory = readDirectory(directories[0])
		if lacksRestriction(directories[0]) {
			l.Directory = nil
		}
	}
	for _, one := range s.subsections("openid") {
		l.OpenID = append(l.OpenID, readOpenID(one))
	}
	s.checkDuplicateProviders(l.OpenID)
	for _, one := range s.subsections("rooms") {
		l.Rules = append(l.Rules, readRule(one))
	}
	if s.null("rooms") || s.has("rooms") && len(l.Rules) == 0 {
		s.warn("rooms", "the list has no rule, so every user may open, enter and moderate every room; write a rule or remove the key")
	}
	s.rejectUnknown()
	l.hasRules = s.values["rooms"] != nil
	l.hasMethod = l.Accounts != "" || len(l.Tokens) > 0 || len(directories) > 0 || len(l.OpenID) > 0
	return l
}

// lacksRestriction reports whether a directory section has an empty key whose default would admit more users, or give
// them more groups.
func lacksRestriction(s *section) (lacks bool) {
	for _, key := range []string{"filter", "group-base", "group-filter"} {
		if s.null(key) {
			s.warnEmpty(key, "nobody can log in through LDAP")
			lacks = true
		}
	}
	return lacks
}

func readTokens(s *section) Tokens {
	t := Tokens{
		Issuers: s.texts("issuer"), Audiences: s.texts("audience"),
		SecretFile: s.file("secret-file"), KeyFile: s.file("key-file"), Keys: s.serverURL("keys"), KeyFiles: s.serverURL("key-files"),
		CheckSub: s.boolean("check-sub"), Roomless: s.boolean("without-room"),
		CAFile: s.caFile(), Tenant: readTenant(s), Required: s.requiredClaims(),
	}
	if s.has("audience") && len(t.Audiences) == 0 {
		s.warnEmpty("audience", "no token of this issuer is accepted")
		t.Required = rights.Required{"aud": nil}
	}
	if s.null("check-sub") {
		s.warnEmpty("check-sub", "it is treated as true")
		t.CheckSub = true
	}
	if t.CAFile != "" && t.Keys == "" && t.KeyFiles == "" {
		s.fail("ca-file", invalid("there is no key server to check with it", "keys or key-files as well"))
	}
	for _, issuer := range t.Issuers {
		s.warnIfPublic(issuer, t.Required)
	}
	s.rejectInlineSecret("secret", "secret-file")
	s.rejectUnknown()
	if len(t.Issuers) == 0 {
		s.fail("issuer", invalid("it is missing", `the iss claim of the tokens, or "*" for any`))
	}
	sources := 0
	for _, one := range []string{t.SecretFile, t.KeyFile, t.Keys, t.KeyFiles} {
		if one != "" {
			sources++
		}
	}
	if sources != 1 && len(*s.errs) == 0 {
		s.fail("keys", invalid(fmt.Sprintf("%d key sources", sources), "one of secret-file, key-file, keys and key-files"))
	}
	return t
}

func readTenant(s *section) string {
	name := strings.Trim(s.text("tenant", ""), "/")
	if !s.has("tenant") {
		return ""
	}
	if name == "" || strings.ContainsAny(name, "/*,") {
		s.fail("tenant", invalid(quote(name)+" is not a valid tenant", "the path segment before the room in a URL, such as school"))
	}
	if s.has("check-sub") {
		s.fail("tenant", invalid("it replaces the claim sub, which check-sub checks", "one of the two"))
	}
	return mapper.Tenant(name)
}

// warnIfLoginIsBlank warns of a login variable that a template left empty. Like every empty variable it is treated as
// unset.
func (c *Config) warnIfLoginIsBlank(environ []string) {
	if name := variable("login"); !c.Given("login") && slices.Contains(environ, name+"=") {
		c.Warnings = append(c.Warnings, name+": the value is empty, so nobody logs in and everybody may open rooms; write a value or remove the variable")
	}
}

// checkLoginMethods reports a section without a method, unless it adds rules to the methods of a cluster.
func (c *Config) checkLoginMethods(report report) {
	if c.Login.On && !c.Login.hasMethod && (!c.inherits || !c.Login.hasRules) {
		report("login", "nobody can log in", "tokens, accounts, directory or openid below it")
	}
}

// checkLogin reports files that cannot be read, and rules that are unreachable.
func (c *Config) checkLogin(report report) {
	c.checkLoginMethods(report)
	for _, warning := range c.Login.Warnings {
		c.Warnings = append(c.Warnings, c.where("login")+": "+warning)
	}
	if _, err := os.Stat(c.Login.Accounts); c.Login.Accounts != "" && errors.Is(err, fs.ErrNotExist) {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: %s does not exist yet: atoll user add creates it, or it is replicated from another node", c.where("login"), c.Login.Accounts))
	} else {
		c.readable("login", c.Login.Accounts, report)
	}
	for _, t := range c.Login.Tokens {
		c.readable("login", t.SecretFile, report)
		c.readable("login", t.KeyFile, report)
		c.readable("login", t.CAFile, report)
		c.warnIfWorldReadable(c.where("login"), t.SecretFile)
		if contents, _ := os.ReadFile(t.SecretFile); t.SecretFile != "" && len(bytes.TrimSpace(contents)) < minSecretBytes {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the secret in %s has less than %d characters: anybody with a token can brute-force it and forge tokens", c.where("login"), t.SecretFile, minSecretBytes))
		}
	}
	c.checkDirectory(c.Login.Directory, report)
	for _, p := range c.Login.OpenID {
		c.readable("login", p.SecretFile, report)
		c.readable("login", p.CAFile, report)
		c.warnIfWorldReadable(c.where("login"), p.SecretFile)
	}
	for i, r := range c.Login.Rules {
		if len(r.Rooms) == 0 && !r.Incomplete && i+1 < len(c.Login.Rules) {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: rooms %d matches every room, so the rules after it never apply", c.where("login"), i+1))
			break
		}
	}
}
