package ldapauth

import (
	"strings"
	"unicode"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// logon is a Windows logon name (MS-ADTS 5.1.1.1.1): user, NETBIOS\user or user@suffix.
type logon struct{ user, netBIOS, suffix string }

func parseLogon(name string) logon {
	if domain, user, _ := strings.Cut(name, `\`); domain != "" && user != "" {
		return logon{user: user, netBIOS: domain}
	}
	if at := strings.LastIndexByte(name, '@'); at > 0 && at < len(name)-1 {
		return logon{user: name[:at], suffix: name[at+1:]}
	}
	return logon{user: name}
}

func (l logon) qualified() bool { return l.netBIOS != "" || l.suffix != "" }

// throttleKey is the same for all spellings that a server may treat as one name: OpenLDAP ignores case and repeated
// spaces (RFC 4518), and Active Directory also ignores accents. Two users with the same key only share a limit on wrong
// passwords.
func throttleKey(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.In(r, unicode.Mn, unicode.Cf) {
			return -1
		}
		return r
	}, norm.NFKD.String(cases.Fold().String(name)))
}

// domainOf returns the DN and the DNS name of the domain formed by the trailing dc components of a DN.
func domainOf(text string) (dn, dnsName string) {
	parsed, err := ldap.ParseDN(text)
	if err != nil {
		return "", ""
	}
	var labels []string
	for _, rdn := range parsed.RDNs {
		if len(rdn.Attributes) == 1 && strings.EqualFold(rdn.Attributes[0].Type, "dc") {
			labels = append(labels, rdn.Attributes[0].Value)
		} else {
			labels = nil
		}
	}
	domain := ldap.DN{RDNs: parsed.RDNs[len(parsed.RDNs)-len(labels):]}
	return domain.String(), strings.ToLower(strings.Join(labels, "."))
}

// inDomain reports whether an entry belongs to the domain with a DNS name, and not to one of its children.
func inDomain(dn, dnsName string) bool {
	_, own := domainOf(dn)
	return own != "" && strings.EqualFold(own, dnsName)
}

// inSubtree reports whether dn is base or one of its descendants.
func inSubtree(base, dn string) bool {
	outer, err := ldap.ParseDN(base)
	if err != nil {
		return false
	}
	inner, err := ldap.ParseDN(dn)
	return err == nil && (outer.EqualFold(inner) || outer.AncestorOfFold(inner))
}

// rdnValue returns the value of an attribute in the first component of a DN, "" if it has none.
func rdnValue(dn, attribute string) string {
	parsed, err := ldap.ParseDN(dn)
	if err != nil || len(parsed.RDNs) == 0 {
		return ""
	}
	for _, part := range parsed.RDNs[0].Attributes {
		if strings.EqualFold(part.Type, attribute) {
			return part.Value
		}
	}
	return ""
}
