// Package ldap is a small LDAP server for tests (RFC 4511): simple bind, StartTLS, "Who am I?" (RFC 4532), and searches
// with &, |, ! and =.
//
// A filter on an unknown attribute does not match, any bound client may search, and the server closes with the test. As
// in Active Directory, an entry with the empty DN is the root DSE, and its tokenGroups hold the objectSid of the bound
// entry.
package ldap

import (
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/atoll-mesh/atoll/tools/testcert"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// Entry is a directory entry. It binds with its userPassword.
type Entry struct {
	DN         string
	Attributes map[string][]string
	BindNames  []string // accepted in a bind besides the DN, such as anna@example.org
	AuthzID    string   // answer to "Who am I?"; "": the operation is not supported
	// Inactivated entries refuse the right password as in 389 Directory Server.
	Inactivated bool
}

// Server is a running LDAP server.
type Server struct {
	URL         string      // ldap://
	Certificate []byte      // PEM
	Leaf        []byte      // see [Host.OwnCertificate]
	Anonymous   atomic.Bool // allow searches without a bind
	SizeLimit   int         // entries per search; 0: no limit
	// Modify applies LDIF changes. Only the server of [Host.OpenLDAP] has it.
	Modify func(ldif string)

	entries []Entry
	config  *tls.Config

	mu       sync.Mutex // guards requests and entries
	requests []string
}

// Start starts a server on loopback.
func Start(t testing.TB, entries ...Entry) *Server {
	t.Helper()
	certificate, key := Certificate(t, "127.0.0.1")
	return StartWith(t, certificate, key, entries...)
}

// StartWith starts a server on loopback with the given PEM certificate and key.
func StartWith(t testing.TB, certificate, key []byte, entries ...Entry) *Server {
	t.Helper()
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	l := testconn.Listen(t)
	s := &Server{
		URL: "ldap://" + l.Addr().String(), Certificate: certificate, entries: entries,
		config: &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}},
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go s.serve(c)
		}
	}()
	return s
}

// Certificate returns a self-signed certificate for an address and DNS names, and its key, as PEM.
func Certificate(t testing.TB, ip string, names ...string) (certificate, key []byte) {
	t.Helper()
	return testcert.Issue(&x509.Certificate{
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		IPAddresses: []net.IP{net.ParseIP(ip)}, DNSNames: names,
	}, nil).PEM()
}

// Set replaces the entries.
func (s *Server) Set(entries ...Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = entries
}

func (s *Server) all() []Entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries
}

// Requests returns the requests so far: "starttls", "whoami", "bind <DN>", "search <filter>".
func (s *Server) Requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

func (s *Server) record(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, what)
}

func (s *Server) serve(c net.Conn) {
	defer func() { _ = c.Close() }()
	authorized := s.Anonymous.Load()
	var bound Entry
	for {
		message, err := ber.ReadPacket(c)
		if err != nil || len(message.Children) < 2 {
			return
		}
		id, request := message.Children[0], message.Children[1]
		respond := func(kind ber.Tag, code int64, parts ...*ber.Packet) {
			body := ber.Encode(ber.ClassApplication, ber.TypeConstructed, kind, nil, "")
			if parts == nil {
				parts = result(code)
			}
			for _, part := range parts {
				body.AppendChild(part)
			}
			envelope := ber.NewSequence("")
			envelope.AppendChild(ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagInteger, id.Value, ""))
			envelope.AppendChild(body)
			_, _ = c.Write(envelope.Bytes())
		}
		switch request.Tag {
		case ldap.ApplicationExtendedRequest:
			if request.Children[0].Data.String() == ldap.ControlTypeWhoAmI {
				s.record("whoami")
				if bound.AuthzID == "" {
					respond(ldap.ApplicationExtendedResponse, ldap.LDAPResultProtocolError)
				} else {
					respond(ldap.ApplicationExtendedResponse, 0, append(result(ldap.LDAPResultSuccess), ber.NewString(ber.ClassContext, ber.TypePrimitive, 11, bound.AuthzID, ""))...)
				}
				continue
			}
			s.record("starttls")
			respond(ldap.ApplicationExtendedResponse, ldap.LDAPResultSuccess)
			c = tls.Server(c, s.config)
		case ldap.ApplicationBindRequest:
			dn, _ := request.Children[1].Value.(string)
			s.record("bind " + dn)
			bound, authorized = s.bind(dn, request.Children[2].Data.String())
			switch {
			case bound.Inactivated:
				authorized = false
				respond(ldap.ApplicationBindResponse, 0, append(result(ldap.LDAPResultUnwillingToPerform)[:2], text("Account inactivated. Contact system administrator."))...)
			case authorized:
				respond(ldap.ApplicationBindResponse, ldap.LDAPResultSuccess)
			default:
				respond(ldap.ApplicationBindResponse, ldap.LDAPResultInvalidCredentials)
			}
		case ldap.ApplicationSearchRequest:
			base, _ := request.Children[0].Value.(string)
			filter, _ := ldap.DecompileFilter(request.Children[6])
			s.record("search " + filter)
			if !authorized && base != "" {
				respond(ldap.ApplicationSearchResultDone, ldap.LDAPResultInsufficientAccessRights)
				continue
			}
			found, code := s.search(base, request.Children[1].Value == int64(ldap.ScopeBaseObject), request.Children[6])
			for _, e := range found {
				if e.DN == "" {
					e.Attributes = maps.Clone(e.Attributes)
					e.Attributes["tokenGroups"] = bound.Attributes["objectSid"]
				}
				respond(ldap.ApplicationSearchResultEntry, 0, text(e.DN), e.attributes())
			}
			respond(ldap.ApplicationSearchResultDone, code)
		default:
			return
		}
	}
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func result(code int64) []*ber.Packet {
	return []*ber.Packet{ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text("")}
}

// bind returns the entry that has a name and a password. Without a password the bind is anonymous and succeeds (RFC 4513 5.1.2).
func (s *Server) bind(name, password string) (Entry, bool) {
	same := func(other string) bool { return strings.EqualFold(other, name) }
	for _, e := range s.all() {
		if (same(e.DN) || slices.ContainsFunc(e.BindNames, same)) && slices.Contains(e.Attributes["userPassword"], password) {
			return e, true
		}
	}
	return Entry{}, password == ""
}

// search returns the matching entries and the result code. A base exists when an entry is at or below it.
func (s *Server) search(base string, baseOnly bool, filter *ber.Packet) (found []Entry, code int64) {
	code = ldap.LDAPResultNoSuchObject
	for _, e := range s.all() {
		if !strings.HasSuffix(strings.ToLower(e.DN), strings.ToLower(base)) {
			continue
		}
		code = ldap.LDAPResultSuccess
		if baseOnly && len(e.DN) != len(base) || !e.matches(filter) {
			continue
		}
		if s.SizeLimit > 0 && len(found) == s.SizeLimit {
			return found, ldap.LDAPResultSizeLimitExceeded
		}
		found = append(found, e)
	}
	return found, code
}

func (e Entry) matches(filter *ber.Packet) bool {
	switch filter.Tag {
	case ldap.FilterAnd:
		return !slices.ContainsFunc(filter.Children, func(f *ber.Packet) bool { return !e.matches(f) })
	case ldap.FilterOr:
		return slices.ContainsFunc(filter.Children, e.matches)
	case ldap.FilterNot:
		return !e.matches(filter.Children[0])
	case ldap.FilterPresent:
		name := filter.Data.String()
		return name == "objectClass" || len(e.Attributes[name]) > 0
	case ldap.FilterEqualityMatch:
		name, value := filter.Children[0].Data.String(), filter.Children[1].Data.String()
		if name == "objectSid" { // binary
			return slices.Contains(e.Attributes[name], value)
		}
		return slices.ContainsFunc(e.Attributes[name], func(v string) bool { return strings.EqualFold(v, value) })
	}
	return false
}

func (e Entry) attributes() *ber.Packet {
	all := ber.NewSequence("")
	for name, values := range e.Attributes {
		attribute, set := ber.NewSequence(""), ber.Encode(ber.ClassUniversal, ber.TypeConstructed, ber.TagSet, nil, "")
		for _, v := range values {
			set.AppendChild(text(v))
		}
		attribute.AppendChild(text(name))
		attribute.AppendChild(set)
		all.AppendChild(attribute)
	}
	return all
}
