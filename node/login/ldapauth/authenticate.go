package ldapauth

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// attempt is one login, or an operator's lookup without a password.
type attempt struct {
	name, password string
	lookup         bool
	explain        bool // spend extra searches on finding the exact reason for a refusal
	charge         func(key string) error
}

// tryServer runs work against one server. The remaining time is split evenly among the remaining servers.
func (c *Client) tryServer(ctx context.Context, server string, remaining int, work func(session) error) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/time.Duration(remaining))
		defer cancel()
	}
	conn, err := c.connect(ctx, server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	return work(session{c, conn, server})
}

func (s session) authenticate(a *attempt) (*rights.Person, error) {
	authenticate := s.searchThenBind
	if s.bindsAsUser() {
		authenticate = s.bindThenSearch
	}
	entry, err := authenticate(a)
	if err != nil {
		return nil, err
	}
	return s.person(entry, a.name)
}

// bindsAsUser reports whether users bind and search with their own credentials instead of a service account.
func (c *Client) bindsAsUser() bool { return strings.Contains(c.settings.Bind, "{name}") }

// bindsByDN reports whether bind is a template for a DN, and not for a name such as {name}@example.org.
func (c *Client) bindsByDN() bool {
	_, err := ldap.ParseDN(c.settings.Bind)
	return c.bindsAsUser() && err == nil
}

// searchThenBind finds a user's entry as the service account, and binds to it with the password.
func (s session) searchThenBind(a *attempt) (*ldap.Entry, error) {
	if err := s.bindService(); err != nil {
		return nil, err
	}
	entry, err := s.locate(a)
	if a.lookup {
		return entry, err
	}
	if errors.As(err, new(denial)) {
		// The bind makes a name without an entry take as long as a wrong password.
		if failed := s.bindUser("cn=nobody,"+s.settings.Base, a.password); errors.As(failed, new(*failure)) {
			return nil, failed
		}
	}
	if err != nil {
		return nil, err
	}
	if err := a.charge(entry.DN); err != nil {
		return nil, err
	}
	if err := s.bindUser(entry.DN, a.password); err != nil {
		return nil, err
	}
	return entry, s.bindService() // for the groups
}

// locate returns the entry for the typed name if it matches the filter.
func (s session) locate(a *attempt) (*ldap.Entry, error) {
	entry, err := s.find(expandFilter(s.settings.Filter, a.name))
	if entry != nil || err != nil {
		return entry, err
	}
	if name := parseLogon(a.name); name.qualified() {
		if entry, err = s.findLogon(name); err != nil {
			return nil, err
		}
		if entry != nil {
			return entry, s.checkFilter(entry, namesOf(entry))
		}
	}
	if a.explain {
		if entry, _ := s.find(expandFilter(config.PersonFilter, a.name)); entry != nil {
			return nil, errFiltered
		}
	}
	return nil, errNoEntry
}

// bindThenSearch binds with the user's name and password, and reads the entry that the server has authenticated.
func (s session) bindThenSearch(a *attempt) (*ldap.Entry, error) {
	if s.bindsByDN() {
		return s.bindByDN(a)
	}
	typed, template := parseLogon(a.name), parseLogon(s.settings.Bind)
	asTyped := typed.qualified() && template.user == "{name}"
	name := a.name
	if !asTyped {
		name = strings.ReplaceAll(s.settings.Bind, "{name}", a.name)
	}
	if err := a.charge(throttleKey(typed.user)); err != nil {
		return nil, err
	}
	if err := s.bindUser(name, a.password); err != nil {
		return nil, err
	}
	entry, err := s.boundEntry(a, typed)
	if err != nil {
		return nil, err
	}
	if asTyped {
		if err := s.checkDomain(entry, typed, template); err != nil {
			return nil, err
		}
	}
	// An entry with a different name, such as Guest, to which Windows may map unknown names, must match the filter
	// under the typed name.
	names := []string{a.name}
	if own := namesOf(entry); slices.ContainsFunc(own, func(n string) bool { return throttleKey(n) == throttleKey(typed.user) }) {
		names = append(names, own...)
	}
	return entry, s.checkFilter(entry, names)
}

func (s session) bindByDN(a *attempt) (*ldap.Entry, error) {
	dn := strings.ReplaceAll(s.settings.Bind, "{name}", ldap.EscapeDN(a.name))
	if err := a.charge(throttleKey(a.name)); err != nil {
		return nil, err
	}
	if err := s.bindUser(dn, a.password); err != nil {
		return nil, err
	}
	entry, err := s.read(dn, anyEntry)
	switch {
	case err != nil:
		return nil, err
	case entry == nil:
		return nil, configFailure("search", errors.New("an authenticated user cannot read their own entry"), "let users read their entries, or use a service account")
	case s.settings.Filter == config.PersonFilter: // the default filter only matches the name, which a template such as cn={name} has matched in another attribute
		return entry, nil
	}
	return entry, s.checkFilter(entry, append(namesOf(entry), a.name))
}

// checkFilter refuses an entry that the filter does not match under any of the names.
func (s session) checkFilter(entry *ldap.Entry, names []string) error {
	filter := "(|"
	for _, name := range names {
		filter += expandFilter(s.settings.Filter, name)
	}
	found, err := s.read(entry.DN, filter+")")
	if found == nil && err == nil {
		return errFiltered
	}
	return err
}

// checkDomain refuses an account outside the domain of the bind template, so that users cannot bypass it by typing
// another domain.
func (s session) checkDomain(entry *ldap.Entry, typed, template logon) error {
	if !template.qualified() || strings.EqualFold(typed.netBIOS, template.netBIOS) && strings.EqualFold(typed.suffix, template.suffix) {
		return nil
	}
	domain := template.suffix
	if template.netBIOS != "" {
		var err error
		if domain, err = s.dnsName(template.netBIOS); err != nil {
			return err
		}
	} else if strings.EqualFold(parseLogon(entry.GetEqualFoldAttributeValue("userPrincipalName")).suffix, domain) {
		return nil
	}
	if !inDomain(entry.DN, domain) {
		return errOtherDomain
	}
	return nil
}
