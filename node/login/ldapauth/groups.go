package ldapauth

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	maxGroups = 1000 // per search
	// inChain is Active Directory's matching rule for nested groups.
	inChain = "1.2.840.113556.1.4.1941"
	// ridSize is the length of a SID's last part, which numbers the accounts and groups of a domain (MS-DTYP 2.4.2.2).
	ridSize = 4
)

// groups returns the names of a user's groups below group-base.
func (s session) groups(entry *ldap.Entry, name string) ([]string, error) {
	memberOf := func(dn string) string {
		return strings.NewReplacer("{dn}", ldap.EscapeFilter(dn), "{name}", ldap.EscapeFilter(name)).Replace(s.settings.GroupFilter)
	}
	dns, filter := entry.GetEqualFoldAttributeValues("memberOf"), memberOf(entry.DN)
	primary, err := s.primaryGroup(entry)
	if err != nil {
		return nil, err
	}
	if primary != "" {
		dns = append(dns, primary)
		if strings.Contains(s.settings.GroupFilter, inChain) { // no member attribute links the user to the primary group, so the chain breaks there
			filter += memberOf(primary)
		}
	} else if gid := entry.GetEqualFoldAttributeValue("gidNumber"); gid != "" {
		filter += expandFilter("(&(objectClass=posixGroup)(gidNumber={name}))", gid)
	}
	found, _, err := s.search(s.settings.GroupBase, ldap.ScopeWholeSubtree, "(|"+filter+")", maxGroups, "cn")
	if err != nil {
		return nil, err
	}
	var names []string
	for _, dn := range dns {
		if inSubtree(s.settings.GroupBase, dn) {
			names = append(names, rights.Group(rdnValue(dn, "cn")))
		}
	}
	for _, group := range found {
		names = append(names, rights.Group(group.GetEqualFoldAttributeValue("cn")))
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" }), nil
}

// primaryGroup returns the DN of an Active Directory account's primary group, "" if it has none. That group, usually Domain Users, is in neither memberOf
// nor member: its SID is the account's with primaryGroupID as the last part.
func (s session) primaryGroup(entry *ldap.Entry) (string, error) {
	sid := entry.GetEqualFoldAttributeValue("objectSid")
	rid, err := strconv.ParseUint(entry.GetEqualFoldAttributeValue("primaryGroupID"), 10, 8*ridSize)
	if err != nil || len(sid) <= ridSize {
		return "", nil
	}
	group := binary.LittleEndian.AppendUint32([]byte(sid[:len(sid)-ridSize]), uint32(rid))
	domain, _ := domainOf(entry.DN)
	found, _, err := s.search(domain, ldap.ScopeWholeSubtree, sidFilter(string(group)), 1, "cn")
	switch {
	case len(found) > 0:
		return found[0].DN, nil
	case unsupported(err): // the account may be allowed to read only a part of the domain
		return "", nil
	}
	return "", err
}
