package ldapauth

import (
	"errors"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const (
	// maxSameNameEntries bounds a search for an account name, which can occur once in each domain of a forest.
	maxSameNameEntries = 100
	anyEntry           = "(objectClass=*)"
)

// missingBase are the result codes for a search base that does not exist or is not visible.
var missingBase = []uint16{ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral}

// session is one connection to one server.
type session struct {
	*Client
	conn   *ldap.Conn
	server string
}

// search returns the entries that match a filter. truncated reports that a size limit was exceeded.
func (s session) search(base string, scope int, filter string, limit int, attributes ...string) (entries []*ldap.Entry, truncated bool, err error) {
	found, err := s.conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, Filter: filter, SizeLimit: limit, TimeLimit: int(loginTimeout.Seconds()), Attributes: attributes,
	})
	truncated = ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded)
	switch {
	case err == nil, truncated:
		return found.Entries, truncated, nil
	case ldap.IsErrorAnyOf(err, missingBase...):
		return nil, false, configFailure("search", err, "correct base, group-base or bind: the entry has to exist, and the account that searches has to be allowed to read it")
	case s.settings.Bind == "" && ldap.IsErrorAnyOf(err, ldap.LDAPResultOperationsError, ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultInappropriateAuthentication, ldap.LDAPResultUnwillingToPerform):
		return nil, false, &failure{step: "search", err: err, remedy: "the server allows no anonymous search: set bind and password-file"}
	}
	return nil, false, serverFailure("search", err)
}

// unsupported reports whether the server responded with an error, as opposed to not responding. It is used for
// operations that only some servers implement.
func unsupported(err error) bool {
	var response *ldap.Error
	return errors.As(err, &response) && response.ResultCode < ldap.ErrorNetwork && !ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable)
}

// rootDSE returns the values of one attribute of the root DSE (RFC 4512 5.1), or none if the server hides it.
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
	return slices.Concat(s.settings.EntryID, stateAttributes, []string{
		s.settings.Name, s.settings.Mail, "cn", "uid", "sAMAccountName", "userPrincipalName",
		"memberOf", "objectSid", "primaryGroupID", "gidNumber",
	})
}

// read returns the entry with a DN, nil if it does not match the filter.
func (s session) read(dn, filter string) (*ldap.Entry, error) {
	return unique(s.search(dn, ldap.ScopeBaseObject, filter, 2, s.userAttributes()...))
}

// find returns the one entry below base that matches a filter, nil if there is none.
func (s session) find(filter string) (*ldap.Entry, error) {
	return unique(s.findAll(filter, 2))
}

func (s session) findAll(filter string, limit int) (entries []*ldap.Entry, truncated bool, err error) {
	return s.search(s.settings.Base, ldap.ScopeWholeSubtree, filter, limit, s.userAttributes()...)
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

// expandFilter substitutes an escaped name for {name} in a filter.
func expandFilter(filter, name string) string {
	return strings.ReplaceAll(filter, "{name}", ldap.EscapeFilter(name))
}

// findLogon returns the Active Directory account with a qualified name, or nil if there is none below base. An explicit
// user principal name takes precedence over the implicit one, which is the account name at the domain's DNS name.
func (s session) findLogon(name logon) (*ldap.Entry, error) {
	domain := name.suffix
	if name.netBIOS != "" {
		var err error
		if domain, err = s.dnsName(name.netBIOS); domain == "" {
			return nil, err
		}
	} else if entry, err := s.find(expandFilter("(userPrincipalName={name})", name.user+"@"+name.suffix)); entry != nil || err != nil {
		return entry, err
	}
	entries, truncated, err := s.findAll(expandFilter("(sAMAccountName={name})", name.user), maxSameNameEntries)
	return unique(slices.DeleteFunc(entries, func(e *ldap.Entry) bool { return !inDomain(e.DN, domain) }), truncated, err)
}

// dnsName returns the DNS name of the domain that has a NetBIOS name, "" if the server knows none.
func (s session) dnsName(netBIOS string) (string, error) {
	configuration, err := s.rootDSE("configurationNamingContext")
	if len(configuration) == 0 {
		return "", err
	}
	domains, _, err := s.search("CN=Partitions,"+configuration[0], ldap.ScopeSingleLevel, expandFilter("(nETBIOSName={name})", netBIOS), 2, "nCName")
	switch {
	case len(domains) == 1:
		_, name := domainOf(domains[0].GetEqualFoldAttributeValue("nCName"))
		return name, nil
	case unsupported(err):
		return "", nil
	}
	return "", err
}
