package ldapauth

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/node/login/rights"
)

// boundEntry returns the entry below base that a bind by name has authenticated. A search for the name could find a namesake: one user's UPN may begin
// with another's account name.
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

	// The server does not say who is bound, so the entry that the filter finds has to accept the password itself.
	entry, err := s.find(fill(s.settings.Filter, a.name))
	if entry == nil && err == nil && typed.qualified() {
		entry, err = s.find(fill(s.settings.Filter, typed.user))
	}
	if entry == nil {
		return nil, cmp.Or(err, error(errFiltered))
	}
	return entry, s.bindUser(entry.DN, a.password)
}

// whoAmI returns the entry that the server names as bound (RFC 4532), nil if the answer leads to none.
func (s session) whoAmI() (*ldap.Entry, error) {
	answer, err := s.conn.WhoAmI(nil)
	if unsupported(err) {
		return nil, nil
	}
	if err != nil {
		return nil, away("who am I", err)
	}
	if dn, ok := strings.CutPrefix(answer.AuthzID, "dn:"); ok && strings.Contains(dn, "=") {
		if !within(s.settings.Base, dn) {
			return nil, errOutsideBase
		}
		return s.read(dn, anyEntry)
	}
	if name, ok := strings.CutPrefix(answer.AuthzID, "u:"); ok && parseLogon(name).netBIOS != "" {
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

// accountName returns an entry's log-in name, "" if it has none. Of several uid values the one in the DN counts, as users may be allowed to add others.
func accountName(entry *ldap.Entry) string {
	uids := entry.GetEqualFoldAttributeValues("uid")
	uid := rdnValue(entry.DN, "uid")
	if i := slices.IndexFunc(uids, func(one string) bool { return uid == "" || strings.EqualFold(one, uid) }); i >= 0 {
		uid = uids[i]
	}
	return cmp.Or(entry.GetEqualFoldAttributeValue("sAMAccountName"), uid)
}

// namesOf returns what may stand for {name} when an entry is checked against the filter.
func namesOf(entry *ldap.Entry) []string {
	upn := entry.GetEqualFoldAttributeValue("userPrincipalName")
	return slices.DeleteFunc([]string{accountName(entry), upn, parseLogon(upn).user}, func(name string) bool { return name == "" })
}

// idOf returns an ID that depends on the entry alone, not on how its name was typed.
func (d *Client) idOf(entry *ldap.Entry) string {
	name := accountName(entry)
	_, home := domainOf(d.settings.Base)
	_, domain := domainOf(entry.DN)
	if entry.GetEqualFoldAttributeValue("sAMAccountName") != "" && domain != home { // account names are unique per domain, not per forest
		return name + "@" + domain
	}
	if name == "" && d.bindsByDN() {
		if attribute, value, _ := strings.Cut(d.settings.Bind, "="); strings.HasPrefix(value, "{name},") {
			name = rdnValue(entry.DN, strings.TrimSpace(attribute))
		}
	}
	if name == "" { // other participants see the ID, and a DN tells too much
		sum := sha256.Sum256([]byte(strings.ToLower(entry.DN)))
		return hex.EncodeToString(sum[:12])
	}
	return name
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
		Name: cmp.Or(entry.GetEqualFoldAttributeValue(s.settings.Name), entry.GetEqualFoldAttributeValue("cn"), name),
	}, nil
}
