// Package ldapauth authenticates users against an LDAP directory (RFC 4511, RFC 4513): OpenLDAP, 389 Directory Server,
// Active Directory or Samba.
//
// # Search and bind
//
// A service account or an anonymous connection searches for the user's entry, and then binds to that entry with the
// user's password. If the setting bind contains {name}, users bind first and search with their own credentials. Names
// are escaped in filters and DNs. An empty password, which many servers treat as an anonymous bind (RFC 4513 5.1.2), is
// refused before any request is sent. If two entries have the same name, neither can log in.
//
// # Identity
//
// The user is the entry that was authenticated. After a bind with a name that is not a DN, the server identifies that
// entry through "Who am I?" (RFC 4532) or through the SIDs in the root DSE's tokenGroups. If it supports neither, the
// entry that the filter finds must accept the password in a second bind. With every kind of bind the entry must match
// the filter, under the typed name or one of its own: the account name, the user principal name (UPN), or the UPN's
// part before the @.
//
// NETBIOS\user and user@suffix have their Windows meaning, but are limited to accounts of the domain or suffix that a
// bind template names.
//
// The user's ID is the sAMAccountName or uid, followed by @domain for an account outside the domain of base. An entry
// with neither attribute gets the DN's value for {name} in bind, or else a hash of its DN.
//
// # Connections
//
// Clear-text connections are allowed only on the local machine. Each login uses its own connection, with at most 16
// open at once. It starts with the server that responded last and fails over to the others in order. The CA file and
// the password file are read for every login, so changes apply immediately. A server certificate that is itself in
// ca-file is pinned. A certificate without subject alternative names, issued by a CA in that file, may name the host in
// its common name.
//
// # Groups
//
// A group's name is its cn, with spaces and without commas: see [rights.Group]. A user's groups are those in the
// entry's memberOf, those that a search finds, and the primary group (primaryGroupID, or the gidNumber of a
// posixGroup). All must be below the setting group-base, which excludes groups that others could create with a name
// that a rule uses.
//
// # Without the user
//
// Unless users bind themselves, [Client.Search] finds users by name or address, and [Client.Recheck] tells what has
// become of known ones. Only a successful search says that a user is gone, never an error.
package ldapauth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

const (
	maxConnections     = 16
	loginTimeout       = 8 * time.Second // for all servers together
	maxCredentialBytes = 256             // of a name or a password
)

// Refusal rejects a user whose password may be right. It holds a SASL error condition (RFC 6120 6.5) and a text for the
// user.
type Refusal struct {
	Condition, Text string
	Code            errcode.Code
}

func (r *Refusal) Error() string { return r.Text }

// Unavailable is the refusal when no server responds.
var Unavailable = &Refusal{"temporary-auth-failure", "the user directory does not answer; try again in a few minutes", errcode.DirectoryUnavailable}

// denial is the operator's reason for a refusal. The user is only told that name or password is wrong.
type denial string

func (d denial) Error() string { return string(d) }

const (
	errMalformed           denial = "the name or the password is empty or longer than 256 bytes, or the name has a control character"
	errWrongPassword       denial = "the directory has the user and refuses the password"
	errWrongNameOrPassword denial = "the directory refuses the bind: the name or the password is wrong, or the setting bind does not fit the name"
	errNoEntry             denial = "filter finds no entry of this name below base"
	errAmbiguous           denial = "two entries of the directory have the same name; want a filter that tells them apart, or a base with one of them"
	errFiltered            denial = "the user's entry does not match filter, or its attributes may not be searched"
	errOutsideBase         denial = "the password is right, but the user's entry is not below base, or the user may not read it"
	errOtherDomain         denial = "the password is right, but the account is outside the domain or UPN suffix in the setting bind"
)

// Client authenticates against one directory with all its servers. It is safe for concurrent use.
type Client struct {
	settings  config.Directory
	log       *slog.Logger
	slots     chan struct{} // semaphore with one slot per connection
	preferred atomic.Int32  // index of the server that responded last

	mu           sync.Mutex
	loggedOutage string // the outage that was logged last; "" while servers respond
}

// Open returns a client for the settings. It checks the files that they name, but does not connect.
func Open(settings config.Directory, log *slog.Logger) (*Client, error) {
	c := &Client{settings: settings, log: log, slots: make(chan struct{}, maxConnections)}
	_, err := c.roots()
	_, failed := c.password()
	return c, errors.Join(err, failed)
}

// Check authenticates a user. It returns nil if name or password is wrong, or if the settings exclude the user. Before
// the password is tried, charge receives a throttle key that is the same for all spellings of the name. The error is a
// [Refusal] or the error of charge.
func (c *Client) Check(ctx context.Context, name, password string, charge func(key string) error) (*rights.Person, error) {
	person, err := c.tryServers(ctx, &attempt{name: name, password: password, charge: charge})
	var reason denial
	switch {
	case errors.As(err, new(*failure)):
		c.logAvailability(err)
		return nil, Unavailable
	case errors.Is(err, errMalformed), errors.Is(err, Unavailable): // no server was contacted
	default:
		c.logAvailability(nil)
	}
	if !errors.As(err, &reason) {
		return person, err
	}
	switch reason {
	case errAmbiguous:
		c.log.Warn("an LDAP user cannot log in", "reason", reason)
	case errFiltered, errOutsideBase, errOtherDomain:
		c.log.Info("the settings exclude an LDAP user", "reason", reason)
	}
	return nil, nil
}

// Explain is [Client.Check] for the operator: every refusal is an error with the exact reason.
func (c *Client) Explain(ctx context.Context, name, password string) (*rights.Person, error) {
	return c.tryServers(ctx, &attempt{name: name, password: password, explain: true, charge: func(string) error { return nil }})
}

// Lookup returns the user as a login with the right password would. It does not detect disabled accounts.
func (c *Client) Lookup(ctx context.Context, name string) (*rights.Person, error) {
	if c.bindsAsUser() {
		return nil, errors.New("with {name} in bind there is no service account to look users up with: give the user's password")
	}
	return c.tryServers(ctx, &attempt{name: name, lookup: true, explain: true})
}

func (c *Client) tryServers(ctx context.Context, a *attempt) (person *rights.Person, err error) {
	a.name = strings.TrimSpace(a.name)
	if a.name == "" || a.password == "" && !a.lookup || len(a.name) > maxCredentialBytes || len(a.password) > maxCredentialBytes || strings.ContainsFunc(a.name, unicode.IsControl) {
		return nil, errMalformed
	}
	err = c.withSession(ctx, func(s session) (err error) {
		person, err = s.authenticate(a)
		return err
	})
	return person, err
}

// withSession tries the servers in turn until one responds. If none does, the error joins their failures.
func (c *Client) withSession(ctx context.Context, work func(session) error) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return Unavailable
	}
	var problems []error
	first, servers := int(c.preferred.Load()), c.settings.Servers
	for i := range servers {
		index := (first + i) % len(servers)
		err := c.tryServer(ctx, servers[index], len(servers)-i, work)
		failed := (*failure)(nil)
		if !errors.As(err, &failed) {
			c.preferred.Store(int32(index)) // #nosec G115 -- there are few servers
			return err
		}
		problems = append(problems, fmt.Errorf("%s: %w", servers[index], err))
		if failed.final || ctx.Err() != nil {
			break
		}
	}
	return errors.Join(problems...)
}

// logAvailability logs an outage and the recovery from it, once each.
func (c *Client) logAvailability(err error) {
	outage := ""
	if err != nil {
		outage = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	c.mu.Lock()
	before := c.loggedOutage
	c.loggedOutage = outage
	c.mu.Unlock()
	switch {
	case outage == before:
	case outage == "":
		c.log.Info("the LDAP directory is available again")
	default:
		c.log.Warn("nobody can log in through LDAP", "error", outage)
	}
}

// failure is a fault of a server or of the settings, not of the user.
type failure struct {
	step   string
	err    error
	remedy string // "" if none is known
	final  bool   // other servers would fail in the same way
}

func (f *failure) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%s: %v; %s", f.step, f.err, f.remedy), "; ")
}

func (f *failure) Unwrap() error { return f.err }

func serverFailure(step string, err error) error {
	f := &failure{step: step, err: err}
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultConfidentialityRequired, ldap.LDAPResultStrongAuthRequired) {
		f.remedy = "the server demands TLS: remove start-tls: no, or use ldaps://"
	}
	return f
}

// configFailure returns the failure for settings that do not match the directory.
func configFailure(step string, err error, remedy string) error {
	return &failure{step: step, err: err, remedy: remedy, final: true}
}
