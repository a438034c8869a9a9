// Package ldapauth checks names and passwords with a directory by LDAP (RFC 4511, 4513): OpenLDAP, 389, Active Directory, Samba.
//
// # Search and bind
//
// A service account, or an anonymous connection, searches for the user's entry, and the directory is asked to bind to that entry with the password. With
// {name} in the setting bind users bind first and search themselves. Names are escaped in filters and DNs. An empty password, which many directories take
// for an anonymous bind (RFC 4513 5.1.2), is refused before anything is asked, and of two entries with one name none counts.
//
// # Identity
//
// The user is the entry that was authenticated. After a bind by a name that is no DN, the server says which one that is: by "Who am I?" (RFC 4532), or by
// the SIDs in the root DSE's tokenGroups. If it does neither, the entry that the filter finds has to accept the password in a second bind. With every kind
// of bind the entry has to match the filter, under the typed name or one of its own: account name, user principal name, or the part before its @.
//
// NETBIOS\user and user@suffix mean what they mean in Windows, but reach only accounts of the domain or suffix that a bind template names.
//
// The ID is the sAMAccountName or uid; for an account of another domain than that of base, with @domain. An entry with neither gets the value that its DN
// has for {name} in bind, or else a hash of its DN.
//
// # Connections
//
// Nothing is asked in clear but on the same machine. Each log-in has a connection of its own, at most 16 at once; it begins with the server that answered
// last, and while that fails goes on to the next. The files with the authority and the password are read each time, so that what changes there counts.
// A certificate that is in ca-file itself is pinned; one that a CA in that file has issued without alternative names may name the host as its common name.
//
// # Groups
//
// A group's name is its cn, with spaces, without commas: see [rights.Group]. They are those in the entry's memberOf, those that a search finds, and the
// primary group (primaryGroupID, or gidNumber of a posixGroup), all below the setting group-base: it keeps groups out that others may make by the name of
// one that a rule has. Groups that change count at the next log-in, which is due after a day: a person's pass ends then.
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
	"github.com/atoll-mesh/atoll/node/login/rights"
)

const (
	atOnce  = 16              // connections
	askTime = 8 * time.Second // for all servers together
	longest = 256             // bytes of a name, and of a password
)

// Refusal is why somebody is not let in whose password may be right: a condition of SASL (RFC 6120 6.5) and words for people.
type Refusal struct{ Condition, Text string }

func (r *Refusal) Error() string { return r.Text }

// Unavailable is for those who come while no server answers.
var Unavailable = &Refusal{"temporary-auth-failure", "the directory that knows the passwords does not answer; try again in a few minutes"}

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
	errOtherDomain         denial = "the password is right, but the account is of another domain or UPN suffix than the setting bind names"
)

// Client is one directory with all its servers. Its methods may be called from several goroutines.
type Client struct {
	settings config.Directory
	log      *slog.Logger
	free     chan struct{} // holds one for each connection
	last     atomic.Int32  // the server that answered last

	mu   sync.Mutex // guards
	said string     // what was logged last of servers that fail; "": they answer
}

// Open returns the directory of the settings. Nothing is asked yet.
func Open(settings config.Directory, log *slog.Logger) (*Client, error) {
	d := &Client{settings: settings, log: log, free: make(chan struct{}, atOnce)}
	_, err := d.roots()
	_, failed := d.password()
	return d, errors.Join(err, failed)
}

// Check returns who has a name and a password, nil when they do not belong together or the settings exclude the user. The error is a [Refusal], or what
// heard has returned: before the password is tried, heard gets a key that is the same for all spellings of the name.
func (d *Client) Check(ctx context.Context, name, password string, heard func(key string) error) (*rights.Person, error) {
	person, err := d.try(ctx, &attempt{name: name, password: password, heard: heard})
	var reason denial
	switch {
	case errors.As(err, new(*failure)):
		d.tell(err)
		return nil, Unavailable
	case errors.Is(err, errMalformed), errors.Is(err, Unavailable): // no server was asked
	default:
		d.tell(nil)
	}
	if !errors.As(err, &reason) {
		return person, err
	}
	switch reason {
	case errAmbiguous:
		d.log.Warn("a user of the directory cannot log in", "reason", reason)
	case errFiltered, errOutsideBase, errOtherDomain:
		d.log.Info("the settings exclude a user of the directory", "reason", reason)
	}
	return nil, nil
}

// Explain is [Client.Check] for the operator: every refusal is an error with the exact reason.
func (d *Client) Explain(ctx context.Context, name, password string) (*rights.Person, error) {
	return d.try(ctx, &attempt{name: name, password: password, explain: true, heard: func(string) error { return nil }})
}

// Lookup returns who a user would be after giving the right password. It does not notice accounts that are disabled.
func (d *Client) Lookup(ctx context.Context, name string) (*rights.Person, error) {
	if d.direct() {
		return nil, errors.New("with {name} in bind there is no service account to look users up with: give the user's password")
	}
	return d.try(ctx, &attempt{name: name, lookup: true, explain: true})
}

// try asks the servers in turn until one answers. If none does, the error joins their failures.
func (d *Client) try(ctx context.Context, a *attempt) (*rights.Person, error) {
	a.name = strings.TrimSpace(a.name)
	if a.name == "" || a.password == "" && !a.lookup || len(a.name) > longest || len(a.password) > longest || strings.ContainsFunc(a.name, unicode.IsControl) {
		return nil, errMalformed
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	select {
	case d.free <- struct{}{}:
		defer func() { <-d.free }()
	case <-ctx.Done():
		return nil, Unavailable
	}
	var problems []error
	first, all := int(d.last.Load()), d.settings.Servers
	for i := range all {
		at := (first + i) % len(all)
		person, err := d.ask(ctx, all[at], len(all)-i, a)
		failed := (*failure)(nil)
		if !errors.As(err, &failed) {
			d.last.Store(int32(at)) // #nosec G115 -- there are few servers
			return person, err
		}
		problems = append(problems, fmt.Errorf("%s: %w", all[at], err))
		if failed.final || ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(problems...)
}

// tell logs that the directory fails, and that it answers again, once each.
func (d *Client) tell(err error) {
	now := ""
	if err != nil {
		now = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	d.mu.Lock()
	before := d.said
	d.said = now
	d.mu.Unlock()
	switch {
	case now == before:
	case now == "":
		d.log.Info("the directory answers again")
	default:
		d.log.Warn("nobody can log in by the directory", "error", now)
	}
}

// failure is a fault of a server or of the settings, not of the user.
type failure struct {
	step   string
	err    error
	remedy string // "": none is known
	final  bool   // other servers would say the same
}

func (f *failure) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%s: %v; %s", f.step, f.err, f.remedy), "; ")
}

func (f *failure) Unwrap() error { return f.err }

func away(step string, err error) error {
	f := &failure{step: step, err: err}
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultConfidentialityRequired, ldap.LDAPResultStrongAuthRequired) {
		f.remedy = "the server demands TLS: remove start-tls: no, or use ldaps://"
	}
	return f
}

// misled is for settings that the directory does not agree with.
func misled(step string, err error, remedy string) error {
	return &failure{step: step, err: err, remedy: remedy, final: true}
}
