package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// Directory is where names and passwords are checked by LDAP. {name} in its texts stands for who logs in, {dn} for the person's entry.
type Directory struct {
	Servers      []string // ldap:// or ldaps://, asked in this order
	StartTLS     bool     // at those of ldap://
	CAFile       string   // file with the authority of their certificates; "": those of the machine
	Base         string   // below which people are
	Filter       string   // that finds one by name
	Bind         string   // who searches, "" for nobody in particular; with {name} people search for themselves
	PasswordFile string   // of Bind
	GroupBase    string   // below which groups are
	GroupFilter  string   // that finds those of somebody
	Name, Mail   string   // attributes
}

// Defaults that fit OpenLDAP, 389 and Active Directory. A server takes a part with an attribute that it does not know for one that nobody has.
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
	if s.flag("start-tls") {
		d.StartTLS = true
	}
	if s.null("bind") {
		s.warnEmpty("bind", "the node searches anonymously")
	}
	if s.null("ca-file") {
		s.warnEmpty("ca-file", "the system's CAs are trusted")
	}
	s.noSecret("password", "password-file")
	s.rest()
	if len(d.Servers) == 0 {
		s.wrong("servers", wrong("it is missing", "addresses such as ldap://ldap.example.org"))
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
		s.wrong("filter", wrong("it is the same for everybody", "{name} in it, where the name of a person belongs"))
	}
	switch direct := strings.Contains(d.Bind, "{name}"); {
	case direct && d.PasswordFile != "":
		s.wrong("password-file", wrong("people search for themselves, with their own passwords", "none, or a bind without {name}"))
	case !direct && d.Bind != "" && d.PasswordFile == "":
		s.wrong("password-file", wrong("it is missing", "a file with the password of "+quote(d.Bind)))
	case d.Bind == "" && d.PasswordFile != "":
		s.wrong("bind", wrong("it is missing", "the entry whose password that is, such as cn=atoll,dc=example,dc=org"))
	}
	return d
}

// checkServer says what is wrong with the address of a directory. In clear it has to be on this machine: everybody on the way could read passwords.
func (s *section) checkServer(text string, startTLS bool) {
	u, err := url.Parse(text)
	switch {
	case err != nil || !slices.Contains([]string{"ldap", "ldaps"}, u.Scheme) || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
		s.wrong("servers", wrong(quote(text)+" is no address of a directory", "ldap://host or ldaps://host, with a port when it is another"))
	case u.Scheme == "ldap" && !startTLS && !(Addr{Host: u.Hostname()}).loopback():
		s.wrong("start-tls", wrong(fmt.Sprintf("without it everybody on the way to %s can read passwords", u.Host), "start-tls: yes, or an address with ldaps://"))
	}
}

func (s *section) checkDN(key, text string) {
	if _, err := ldap.ParseDN(text); err != nil || text == "" {
		s.wrong(key, wrong(quote(text)+" is no name of an entry", "one such as dc=example,dc=org"))
	}
}

func (s *section) checkFilter(key, text string) {
	if _, err := ldap.CompileFilter(strings.NewReplacer("{name}", "x", "{dn}", "x").Replace(text)); err != nil {
		s.wrong(key, wrong(quote(text)+" is no filter of LDAP", "one in brackets, such as (uid={name})"))
	}
}

// checkDirectory names files that cannot be read.
func (c *Config) checkDirectory(d *Directory, report report) {
	if d == nil {
		return
	}
	c.readable("login", d.CAFile, report)
	c.readable("login", d.PasswordFile, report)
	c.warnIfOpen(c.where("login"), d.PasswordFile)
}
