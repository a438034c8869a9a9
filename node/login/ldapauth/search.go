package ldapauth

import (
	"errors"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const (
	// maxNamesakes bounds a search for an account name, which each domain of a forest may have once.
	maxNamesakes = 100
	anyEntry     = "(objectClass=*)"
)

// missingBase are the answers to a search below an entry that the server does not have or does not show.
var missingBase = []uint16{ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral}

// session is one connection to one server.
type session struct {
	*Client
	conn *ldap.Conn
}

// search returns the entries that a filter finds; truncated says that a size limit cut the list short.
func (s session) search(base string, scope int, filter string, limit int, attributes ...string) (entries []*ldap.Entry, truncated bool, err error) {
	found, err := s.conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, Filter: filter, SizeLimit: limit, TimeLimit: int(askTime.Seconds()), Attributes: attributes,
	})
	truncated = ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded)
	switch {
	case err == nil, truncated:
		return found.Entries, truncated, nil
	case ldap.IsErrorAnyOf(err, missingBase...):
		return nil, false, misled("search", err, "correct base, group-base or bind: the entry has to exist, and whoever searches has to be allowed to read it")
	case s.settings.Bind == "" && ldap.IsErrorAnyOf(err, ldap.LDAPResultOperationsError, ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultInappropriateAuthentication, ldap.LDAPResultUnwillingToPerform):
		return nil, false, &failure{step: "search", err: err, remedy: "the server allows no anonymous search: set bind and password-file"}
	}
	return nil, false, away("search", err)
}

// unsupported reports whether the server answered with an error, as opposed to not answering. Only some servers know the operations that ask this.
func unsupported(err error) bool {
	var answer *ldap.Error
	return errors.As(err, &answer) && answer.ResultCode < ldap.ErrorNetwork && !ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable)
}

// rootDSE returns the values of one attribute of the server itself (RFC 4512 5.1), none if the server does not show it.
func (s session) rootDSE(attribute string) ([]string, error) {
	entries, _, err := s.search("", ldap.ScopeBaseObject, anyEntry, 1, attribute)
	switch {
	case len(entries) > 0:
		return entries[0].GetEqualFoldAttributeValues(attribute), nil
	case unsupported(err):
		return nil, nil
	}
	return nil, err
}

func (s session) userAttributes() []string {
	return []string{s.settings.Name, s.settings.Mail, "cn", "uid", "sAMAccountName", "userPrincipalName", "memberOf", "objectSid", "primaryGroupID", "gidNumber"}
}

// read returns the entry with a DN, nil if it does not match the filter.
func (s session) read(dn, filter string) (*ldap.Entry, error) {
	return unique(s.search(dn, ldap.ScopeBaseObject, filter, 2, s.userAttributes()...))
}

// find returns the one entry below base that matches a filter, nil if there is none.
func (s session) find(filter string) (*ldap.Entry, error) {
	return unique(s.search(s.settings.Base, ldap.ScopeWholeSubtree, filter, 2, s.userAttributes()...))
}

func unique(entries []*ldap.Entry, truncated bool, err error) (*ldap.Entry, error) {
	switch {
	case truncated || len(entries) > 1:
		return nil, errAmbiguous
	case len(entries) == 1:
		return entries[0], nil
	}
	return nil, err
}

// fill puts a name into a filter.
func fill(filter, name string) string {
	return strings.ReplaceAll(filter, "{name}", ldap.EscapeFilter(name))
}

// findLogon returns the Active Directory account that a qualified name means, nil if there is none below base. A user principal name that an account has
// comes before the implicit one, which is the account name at the DNS name of the domain.
func (s session) findLogon(name logon) (*ldap.Entry, error) {
	domain := name.suffix
	if name.netBIOS != "" {
		var err error
		if domain, err = s.dnsName(name.netBIOS); domain == "" {
			return nil, err
		}
	} else if entry, err := s.find(fill("(userPrincipalName={name})", name.user+"@"+name.suffix)); entry != nil || err != nil {
		return entry, err
	}
	entries, truncated, err := s.search(s.settings.Base, ldap.ScopeWholeSubtree, fill("(sAMAccountName={name})", name.user), maxNamesakes, s.userAttributes()...)
	return unique(slices.DeleteFunc(entries, func(e *ldap.Entry) bool { return !inDomain(e.DN, domain) }), truncated, err)
}

// dnsName returns the DNS name of the domain that has a NetBIOS name, "" if the server knows none.
func (s session) dnsName(netBIOS string) (string, error) {
	configuration, err := s.rootDSE("configurationNamingContext")
	if len(configuration) == 0 {
		return "", err
	}
	domains, _, err := s.search("CN=Partitions,"+configuration[0], ldap.ScopeSingleLevel, fill("(nETBIOSName={name})", netBIOS), 2, "nCName")
	switch {
	case len(domains) == 1:
		_, name := domainOf(domains[0].GetEqualFoldAttributeValue("nCName"))
		return name, nil
	case unsupported(err):
		return "", nil
	}
	return "", err
}
