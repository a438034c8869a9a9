// Package domain answers the IQs that clients address to the XMPP domain itself: ping (XEP-0199), service discovery
// (XEP-0030) and external service discovery (XEP-0215). Any other request gets service-unavailable, because a client
// waits for a reply to every request.
//
// It is an engine package: it takes one request and returns one reply.
//
// Service discovery reports no shard, region or release. Jitsi's client ends the conference when it detects that its
// shard has changed, and all nodes of a cluster act as one server.
package domain

import (
	"cmp"
	"strconv"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The namespaces that are answered.
const (
	nsInfo      = "http://jabber.org/protocol/disco#info"
	nsItems     = "http://jabber.org/protocol/disco#items"
	nsPing      = "urn:xmpp:ping"
	nsRooms     = "http://jabber.org/protocol/muc"
	nsServices  = "urn:xmpp:extdisco:2"
	nsServices1 = "urn:xmpp:extdisco:1" // the same answer, for clients of before 2015
)

// Config is what a Domain answers with.
type Config struct {
	// Items are the JIDs that disco#items lists: the rooms' and the focus's domain.
	Items []string
	// Rooms reports whether an address is the rooms' domain, by any of its names. Asked for itself it is a multi-user chat service
	// (XEP-0045 6.1) that lists none of its rooms. Nil: there is none.
	Rooms func(address string) bool
	// Services returns the STUN and TURN servers for a client, by its full JID, the one to use first first, although Jitsi's client
	// shuffles them. Nil: there are none.
	// It is called from whichever goroutine asks.
	Services func(client string) []Service
	// Name is the XMPP domain.
	Name string
	// Modules that have an address are listed as components. Each switches a feature of Jitsi's client on. Nil: [builtin.Modules].
	Modules *module.List
}

// Service is a STUN or TURN server (XEP-0215 3).
type Service struct {
	Type      string // stun, turn or turns
	Host      string // as it stands in a URI: clients put type, host and port together
	Port      int
	Transport string // udp or tcp
	// Username and Password are empty for stun.
	Username, Password string
}

// Domain answers for the domain. Its methods may be called from several goroutines.
type Domain struct{ config Config }

// New returns a Domain.
func New(c Config) *Domain {
	c.Modules = cmp.Or(c.Modules, builtin.Modules)
	return &Domain{config: c}
}

// Answer returns the answer to an IQ of type get or set that is addressed to the domain or to nobody, nil for any other IQ:
// results and errors have no answer.
func (d *Domain) Answer(iq *stanza.Element) *stanza.Element {
	kind := iq.Attr("type")
	if kind != "get" && kind != "set" {
		return nil
	}
	query := iq.Child("*", "*")
	if kind == "set" || query == nil {
		return unavailable(iq)
	}
	switch {
	case query.Is(nsPing, "ping"):
		return stanza.Result(iq)
	case query.Is(nsInfo, "query"):
		node := query.Attr("node")
		if m := d.config.Modules.At(iq.Attr("to"), d.config.Name); m != nil && (node == "" || node == m.Identity) { // Jitsi's client asks with the node
			return stanza.Result(iq, d.componentInfo(m, node))
		}
		if node != "" {
			return stanza.ErrorReply(iq, "cancel", "item-not-found", "")
		}
		if d.config.Rooms != nil && d.config.Rooms(iq.Attr("to")) {
			return stanza.Result(iq, roomsInfo())
		}
		return stanza.Result(iq, d.info())
	case query.Is(nsItems, "query"):
		if d.config.Rooms != nil && d.config.Rooms(iq.Attr("to")) {
			return stanza.Result(iq, stanza.New(nsItems, "query", "node", query.Attr("node")))
		}
		return stanza.Result(iq, d.items(query.Attr("node")))
	case query.Is(nsServices, "services"):
		return stanza.Result(iq, d.services(nsServices, iq.Attr("from"), query.Attr("type")))
	case query.Is(nsServices1, "services"):
		return stanza.Result(iq, d.services(nsServices1, iq.Attr("from"), query.Attr("type")))
	}
	return unavailable(iq)
}

func unavailable(iq *stanza.Element) *stanza.Element {
	return stanza.ErrorReply(iq, "cancel", "service-unavailable", "")
}

func (d *Domain) info() *stanza.Element {
	q := stanza.New(nsInfo, "query")
	q.With(stanza.New(nsInfo, "identity", "category", "server", "type", "im", "name", "Atoll"))
	for _, m := range d.config.Modules.Modules {
		if m.Address != "" {
			q.With(d.identity(&m))
		}
	}
	for _, f := range [...]string{nsInfo, nsItems, nsPing, nsServices} {
		q.With(stanza.New(nsInfo, "feature", "var", f))
	}
	return q
}

func (d *Domain) identity(m *module.Module) *stanza.Element {
	return stanza.New(nsInfo, "identity", "category", "component", "type", m.Identity, "name", m.JID(d.config.Name))
}

func (d *Domain) componentInfo(m *module.Module, node string) *stanza.Element {
	q := stanza.New(nsInfo, "query", "node", node).With(d.identity(m), stanza.New(nsInfo, "feature", "var", nsInfo))
	for _, f := range m.ComponentFeatures {
		q.With(stanza.New(nsInfo, "feature", "var", f))
	}
	return q
}

func roomsInfo() *stanza.Element {
	q := stanza.New(nsInfo, "query").With(stanza.New(nsInfo, "identity", "category", "conference", "type", "text", "name", "Atoll"))
	for _, f := range [...]string{nsInfo, nsItems, nsPing, nsRooms} {
		q.With(stanza.New(nsInfo, "feature", "var", f))
	}
	return q
}

func (d *Domain) items(node string) *stanza.Element {
	q := stanza.New(nsItems, "query", "node", node)
	if node != "" {
		return q
	}
	for _, jid := range d.config.Items {
		q.With(stanza.New(nsItems, "item", "jid", jid))
	}
	return q
}

// services lists the services, those of one type when the client asks for one.
func (d *Domain) services(ns, client, kind string) *stanza.Element {
	list := stanza.New(ns, "services", "type", kind)
	if d.config.Services == nil {
		return list
	}
	for _, s := range d.config.Services(client) {
		if kind != "" && s.Type != kind {
			continue
		}
		e := stanza.New(ns, "service", "type", s.Type, "host", s.Host)
		if s.Port != 0 {
			e.Set("port", strconv.Itoa(s.Port))
		}
		e.Set("transport", s.Transport)
		e.Set("username", s.Username)
		e.Set("password", s.Password)
		if s.Username != "" {
			e.Set("restricted", "1")
		}
		list.With(e)
	}
	return list
}
