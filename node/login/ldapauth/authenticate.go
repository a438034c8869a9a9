package ldapauth

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/rights"
)

// attempt is one log-in, or without a password one look-up by the operator.
type attempt struct {
	name, password string
	lookup         bool
	explain        bool // an exact reason is worth more searches
	heard          func(key string) error
}

// ask asks one server, which has its share of the time that is left for some.
func (d *Client) ask(ctx context.Context, server string, servers int, a *attempt) (*rights.Person, error) {
	if until, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(until)/time.Duration(servers))
		defer cancel()
	}
	conn, err := d.connect(ctx, server)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	s := session{d, conn}
	authenticate := s.searchThenBind
	if d.direct() {
		authenticate = s.bindThenSearch
	}
	entry, err := authenticate(a)
	if err != nil {
		return nil, err
	}
	return s.person(entry, a.name)
}

// direct reports whether users bind and search themselves.
func (d *Client) direct() bool { return strings.Contains(d.settings.Bind, "{name}") }

// bindsByDN reports whether bind is a template for a DN, and not for a name such as {name}@example.org.
func (d *Client) bindsByDN() bool {
	_, err := ldap.ParseDN(d.settings.Bind)
	return d.direct() && err == nil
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
	if err := a.heard(entry.DN); err != nil {
		return nil, err
	}
	if err := s.bindUser(entry.DN, a.password); err != nil {
		return nil, err
	}
	return entry, s.bindService() // for the groups
}

// locate returns the entry that a name means, if the filter admits it.
func (s session) locate(a *attempt) (*ldap.Entry, error) {
	entry, err := s.find(fill(s.settings.Filter, a.name))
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
		if entry, _ := s.find(fill(config.PersonFilter, a.name)); entry != nil {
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
	if err := a.heard(throttleKey(typed.user)); err != nil {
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
	// An entry that does not bear the name, such as Guest, to which Windows may map unknown names, has to be found by what was typed.
	names := []string{a.name}
	if own := namesOf(entry); slices.ContainsFunc(own, func(n string) bool { return throttleKey(n) == throttleKey(typed.user) }) {
		names = append(names, own...)
	}
	return entry, s.checkFilter(entry, names)
}

func (s session) bindByDN(a *attempt) (*ldap.Entry, error) {
	dn := strings.ReplaceAll(s.settings.Bind, "{name}", ldap.EscapeDN(a.name))
	if err := a.heard(throttleKey(a.name)); err != nil {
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
		return nil, misled("search", errors.New("a user with the right password cannot read the own entry"), "let users read their entries, or use a service account")
	case s.settings.Filter == config.PersonFilter: // it only looks for the name, which cn={name} has found in another attribute
		return entry, nil
	}
	return entry, s.checkFilter(entry, append(namesOf(entry), a.name))
}

// checkFilter refuses an entry that the filter does not match under any of the names.
func (s session) checkFilter(entry *ldap.Entry, names []string) error {
	filter := "(|"
	for _, name := range names {
		filter += fill(s.settings.Filter, name)
	}
	found, err := s.read(entry.DN, filter+")")
	if found == nil && err == nil {
		return errFiltered
	}
	return err
}

// checkDomain refuses an account that the bind template does not reach: typing a domain must not get around the one that the operator has named.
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
