package ldapauth

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// boundEntry returns the entry below base that a bind by name has authenticated. A search for the name could find a
// different user, because one user's UPN may begin with another's account name.
func (s session) boundEntry(a *attempt, typed logon) (*ldap.Entry, error) {
	if entry, err := s.whoAmI(); entry != nil || err != nil {
		return entry, err
	}
	sids, err := s.rootDSE("tokenGroups") // the SIDs of the bound account and its groups; Samba 4.17 has no "Who am I?"
	if err != nil {
		return nil, err
	}
	if len(sids) > 0 {
		var filter strings.Builder
		for _, sid := range sids {
			filter.WriteString(sidFilter(sid))
		}
		entry, err := s.find("(&(objectClass=user)(|" + filter.String() + "))")
		if entry == nil && err == nil {
			err = errOutsideBase
		}
		return entry, err
	}

	// The server does not identify the bound user, so the entry that the filter finds must accept the password itself.
	entry, err := s.find(expandFilter(s.settings.Filter, a.name))
	if entry == nil && err == nil && typed.qualified() {
		entry, err = s.find(expandFilter(s.settings.Filter, typed.user))
	}
	if entry == nil {
		return nil, cmp.Or(err, error(errFiltered))
	}
	return entry, s.bindUser(entry.DN, a.password)
}

// whoAmI returns the entry that the server reports as bound (RFC 4532), or nil if the response does not identify one.
func (s session) whoAmI() (*ldap.Entry, error) {
	response, err := s.conn.WhoAmI(nil)
	if unsupported(err) {
		return nil, nil
	}
	if err != nil {
		return nil, serverFailure("who am I", err)
	}
	if dn, ok := strings.CutPrefix(response.AuthzID, "dn:"); ok && strings.Contains(dn, "=") {
		if !inSubtree(s.settings.Base, dn) {
			return nil, errOutsideBase
		}
		return s.read(dn, anyEntry)
	}
	if name, ok := strings.CutPrefix(response.AuthzID, "u:"); ok && parseLogon(name).netBIOS != "" {
		return s.findLogon(parseLogon(name))
	}
	return nil, nil
}

// sidFilter matches the entry with a binary security identifier.
func sidFilter(sid string) string {
	filter := []byte("(objectSid=")
	for _, b := range []byte(sid) {
		filter = hex.AppendEncode(append(filter, '\\'), []byte{b})
	}
	return string(filter) + ")"
}

// accountName returns an entry's login name, or "" if it has none. Among several uid values the one in the DN takes
// precedence, because users may be allowed to add others.
func accountName(entry *ldap.Entry) string {
	uids := entry.GetEqualFoldAttributeValues("uid")
	uid := rdnValue(entry.DN, "uid")
	if i := slices.IndexFunc(uids, func(one string) bool { return uid == "" || strings.EqualFold(one, uid) }); i >= 0 {
		uid = uids[i]
	}
	return cmp.Or(entry.GetEqualFoldAttributeValue("sAMAccountName"), uid)
}

// namesOf returns the values for {name} with which an entry is checked against the filter.
func namesOf(entry *ldap.Entry) []string {
	upn := entry.GetEqualFoldAttributeValue("userPrincipalName")
	return slices.DeleteFunc([]string{accountName(entry), upn, parseLogon(upn).user}, func(name string) bool { return name == "" })
}

// idOf returns an ID that depends on the entry alone, not on how its name was typed.
func (c *Client) idOf(entry *ldap.Entry) string {
	name := accountName(entry)
	_, home := domainOf(c.settings.Base)
	_, domain := domainOf(entry.DN)
	if entry.GetEqualFoldAttributeValue("sAMAccountName") != "" && domain != home { // account names are unique per domain, not per forest
		return name + "@" + domain
	}
	if name == "" && c.bindsByDN() {
		if attribute, value, _ := strings.Cut(c.settings.Bind, "="); strings.HasPrefix(value, "{name},") {
			name = rdnValue(entry.DN, strings.TrimSpace(attribute))
		}
	}
	if name == "" { // other participants see the ID, and a DN would reveal too much
		return digest(strings.ToLower(entry.DN), 12)
	}
	return name
}

func digest(text string, size int) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:size])
}

func (s session) identify(entry *ldap.Entry) (e rights.Entry) {
	if accountName(entry) == "" {
		e.DN = entry.DN
	}
	for _, attribute := range s.settings.EntryID {
		value := entry.GetEqualFoldAttributeValue(attribute)
		if value != "" {
			e.Base = digest(strings.ToLower(s.settings.Base), 4)
			e.Source = digest(strings.ToLower(s.server+" "+attribute), 4)
			e.ID = digest(value, 8)
			break
		}
	}
	return e
}

// person returns the user of an entry that was found by a typed name.
func (s session) person(entry *ldap.Entry, typed string) (*rights.Person, error) {
	name := cmp.Or(accountName(entry), typed)
	groups, err := s.groups(entry, name)
	if err != nil {
		return nil, err
	}
	return &rights.Person{
		Method: "directory", ID: s.idOf(entry), Email: entry.GetEqualFoldAttributeValue(s.settings.Mail), Groups: groups,
		Name:  cmp.Or(entry.GetEqualFoldAttributeValue(s.settings.Name), entry.GetEqualFoldAttributeValue("cn"), name),
		Entry: s.identify(entry),
	}, nil
}
