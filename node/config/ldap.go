package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// Directory configures LDAP authentication. In its templates {name} is the login name, and {dn} the user's DN.
type Directory struct {
	Servers      []string // ldap:// or ldaps://, tried in this order
	StartTLS     bool     // for ldap:// servers
	CAFile       string   // CA certificates of the servers; "": the system's
	Base         string   // search base for users
	Filter       string   // finds a user by name
	Bind         string   // service account; "": anonymous; with {name}: users bind and search themselves
	PasswordFile string   // of Bind
	GroupBase    string   // search base for groups
	GroupFilter  string   // finds a user's groups
	Name, Mail   string   // attributes

	EntryID []string      // attributes, of which the first that an entry has tells it from an earlier one of its name
	Recheck time.Duration // within which a change of a user applies; 0: only at login
}

// Defaults that fit OpenLDAP, 389 Directory Server and Active Directory. A filter term with an attribute that a server
// does not know matches nothing.
const (
	// PersonFilter finds a user by name and excludes nobody.
	PersonFilter = "(|(uid={name})(sAMAccountName={name})(userPrincipalName={name}))"
	groupFilter  = "(|(member={dn})(uniqueMember={dn})(memberUid={name}))"
)

func readDirectory(s *section) *Directory {
	d := &Directory{
		Servers: s.texts("servers"), StartTLS: s.values["start-tls"] == nil, CAFile: s.file("ca-file"), Base: s.text("base", ""),
		Filter: s.text("filter", PersonFilter), Bind: s.text("bind", ""), PasswordFile: s.file("password-file"),
		GroupFilter: s.text("group-filter", groupFilter), Name: s.text("name", "displayName"), Mail: s.text("mail", "mail"),
	}
	d.GroupBase = s.text("group-base", d.Base)
	d.Recheck = s.period("recheck", 5*time.Minute)
	if !s.isOff("entry-id") {
		d.EntryID = s.texts("entry-id")
		if len(d.EntryID) == 0 {
			d.EntryID = []string{"objectGUID", "nsUniqueId", "entryUUID"}
		}
	}
	if s.boolean("start-tls") {
		d.StartTLS = true
	}
	if s.null("bind") {
		s.warnEmpty("bind", "the node searches anonymously")
	}
	if s.null("ca-file") {
		s.warnEmpty("ca-file", "the system's CAs are trusted")
	}
	s.rejectInlineSecret("password", "password-file")
	s.rejectUnknown()
	if len(d.Servers) == 0 {
		s.fail("servers", invalid("it is missing", "addresses such as ldap://ldap.example.org"))
	}
	for _, server := range d.Servers {
		s.checkServer(server, d.StartTLS)
	}
	s.checkDN("base", d.Base)
	if s.values["group-base"] != nil {
		s.checkDN("group-base", d.GroupBase)
	}
	s.checkFilter("filter", d.Filter)
	s.checkFilter("group-filter", d.GroupFilter)
	if !strings.Contains(d.Filter, "{name}") {
		s.fail("filter", invalid("it does not depend on the user", "{name} in it, in place of the user's name"))
	}
	switch direct := strings.Contains(d.Bind, "{name}"); {
	case direct && d.PasswordFile != "":
		s.fail("password-file", invalid("with {name} in bind, users search with their own passwords", "none, or a bind without {name}"))
	case !direct && d.Bind != "" && d.PasswordFile == "":
		s.fail("password-file", invalid("it is missing", "a file with the password of "+quote(d.Bind)))
	case d.Bind == "" && d.PasswordFile != "":
		s.fail("bind", invalid("it is missing", "the DN of the service account, such as cn=atoll,dc=example,dc=org"))
	}
	return d
}

// checkServer validates an LDAP URL. A server without TLS must be on this machine, because passwords would be exposed
// on the network.
func (s *section) checkServer(text string, startTLS bool) {
	u, err := url.Parse(text)
	switch {
	case err != nil || !slices.Contains([]string{"ldap", "ldaps"}, u.Scheme) || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
		s.fail("servers", invalid(quote(text)+" is not a valid LDAP URL", "ldap://host or ldaps://host, optionally with a port"))
	case u.Scheme == "ldap" && !startTLS && !(Addr{Host: u.Hostname()}).isLoopback():
		s.fail("start-tls", invalid(fmt.Sprintf("without it passwords are sent to %s in clear text", u.Host), "start-tls: yes, or an address with ldaps://"))
	}
}

func (s *section) checkDN(key, text string) {
	if _, err := ldap.ParseDN(text); err != nil || text == "" {
		s.fail(key, invalid(quote(text)+" is not a valid DN", "one such as dc=example,dc=org"))
	}
}

func (s *section) checkFilter(key, text string) {
	if _, err := ldap.CompileFilter(strings.NewReplacer("{name}", "x", "{dn}", "x").Replace(text)); err != nil {
		s.fail(key, invalid(quote(text)+" is not a valid LDAP filter", "one in parentheses, such as (uid={name})"))
	}
}

// checkDirectory reports files that cannot be read.
func (c *Config) checkDirectory(d *Directory, report report) {
	if d == nil {
		return
	}
	c.readable("login", d.CAFile, report)
	c.readable("login", d.PasswordFile, report)
	c.warnIfWorldReadable(c.where("login"), d.PasswordFile)
}
