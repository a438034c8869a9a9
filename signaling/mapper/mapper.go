// Package mapper translates room JIDs as the muc_domain_mapper module of Jitsi's Prosody does. It is an engine package.
//
//	https://example.org/team/standup        the URL that users open
//	standup@conference.team.example.org     the room JID that clients use
//	[team]standup@conference.example.org    the room JID that nodes use
//
// A tenant's room is distinct from the room of the same name without a tenant, and from those of other tenants. A
// tenant is a single DNS label. muc.<domain>, the default of Jitsi's Docker images, is an alias of conference.<domain>,
// with or without a tenant: both name the same room.
//
// A room's lobby and its breakout rooms have addresses of their own:
//
//	[team]standup@lobby.example.org                the lobby
//	3f9a1c2e.[team]standup@breakout.example.org    a breakout room as clients know it
//	[team]standup@3f9a1c2e.breakout.example.org    the same as nodes know it
//
// Nodes keep the main room's local part, so that login rules and region bindings apply to a breakout room unchanged.
// Jitsi's clients need a local part that differs.
//
// A client recognises its room only by the JID that it used, so every stanza from the room must come from that JID.
// [Names] records it and restores it in outgoing stanzas. As in Jitsi, only the from attribute is rewritten.
//
// # Names and rules
//
// [Name] turns a name into a local part. Clients of WebSocket and BOSH do that themselves, and the node does it for all
// others. Before that, a link and the start page each drop some punctuation, so one text can open several rooms, its
// [Spellings]. A rule covers them all, by its [Pattern] and its [Aliases]. It is matched with the room's [Path], which
// does not depend on how a client has encoded the name. testdata/names.json holds the web client to the same results.
package mapper

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"mellium.im/xmpp/jid"
)

// prefixes are the names below the domain that rooms are at. Nodes use the first.
var prefixes = [...]string{"conference.", "muc."}

// Mapper maps the addresses of one XMPP domain.
type Mapper struct{ Domain string }

// Room is a room, or somebody in it, as a client has addressed it.
type Room struct {
	JID jid.JID // by which nodes know it
	As  string  // bare JID by which the client knows the room
}

// Rooms returns the address of the rooms as nodes know it.
func (m Mapper) Rooms() string { return prefixes[0] + m.Domain }

// Serves reports whether a host is where rooms are.
func (m Mapper) Serves(host string) bool {
	_, ok := m.tenant(host)
	return ok
}

// tenant returns whose rooms are at a host, "" for nobody's in particular. ok is false when it has no rooms.
func (m Mapper) tenant(host string) (tenant string, ok bool) {
	host = strings.ToLower(host)
	for _, prefix := range prefixes {
		below, found := strings.CutPrefix(host, prefix)
		if !found {
			continue
		}
		if below == m.Domain {
			return "", true
		}
		tenant, found = strings.CutSuffix(below, "."+m.Domain)
		if found && tenant != "" && !strings.ContainsAny(tenant, ".[]") {
			return tenant, true
		}
	}
	return "", false
}

// Split returns the tenant, "" for none, and the name in the local part of a room's JID as nodes know it.
func Split(local string) (tenant, name string) {
	if rest, ok := strings.CutPrefix(local, "["); ok {
		if tenant, name, ok = strings.Cut(rest, "]"); ok {
			return tenant, name
		}
	}
	return "", local
}

// Find returns the room that an address stands for. ok is false when the address is at another host than those of rooms, or at one of
// them without naming a room.
func (m Mapper) Find(address string) (found Room, ok bool, err error) {
	bare, resource, full := strings.Cut(address, "/")
	local, host, at := strings.Cut(bare, "@")
	if at && strings.EqualFold(host, breakoutPrefix+m.Domain) {
		return m.findBreakout(local, resource)
	}
	tenant, ok := m.tenant(host)
	if !at || !ok {
		return Room{}, false, nil
	}
	if local == "" || full && resource == "" {
		return Room{}, true, fmt.Errorf("%.40q: a part of the address is empty", address)
	}
	if tenant != "" {
		tenant = "[" + tenant + "]"
	}
	found.JID, err = jid.New(tenant+local, m.Rooms(), resource)
	if err != nil {
		return Room{}, true, fmt.Errorf("%.40q: %w", address, err)
	}
	found.As = strings.TrimPrefix(found.JID.Localpart(), tenant) + "@" + strings.ToLower(host)
	return found, true, nil
}

// mostNames is how many rooms a client can call by names of its own at the same time.
const mostNames = 16

// Names are the rooms that a client calls by another address than the nodes do. The zero value is ready.
type Names struct{ all []alias }

type alias struct{ room, as string }

// Learn takes how a client calls a room: the last address counts. With too many rooms the first is forgotten.
func (n *Names) Learn(r Room) {
	room := r.JID.Bare().String()
	if len(n.all) == 0 && r.As == room || slices.Contains(n.all, alias{room, r.As}) {
		return
	}
	n.all = slices.DeleteFunc(n.all, func(one alias) bool { return one.room == room })
	if r.As == room {
		return
	}
	if len(n.all) == mostNames {
		n.all = slices.Delete(n.all, 0, 1)
	}
	n.all = append(n.all, alias{room, r.As})
}

// All returns the addresses that were learnt and still count: [Mapper.Find] finds their rooms again.
func (n *Names) All() []string {
	var all []string
	for _, one := range n.all {
		all = append(all, one.as)
	}
	return all
}

// Apply returns a stanza as the client is to get it, with the sender's address that it knows. The stanza itself stays as it is.
func (n *Names) Apply(stanza []byte) []byte {
	if len(n.all) == 0 {
		return stanza
	}
	start, end := sender(stanza)
	from := stanza[start:end]
	for _, one := range n.all {
		if rest, ok := bytes.CutPrefix(from, []byte(one.room)); ok && (len(rest) == 0 || rest[0] == '/') {
			return slices.Concat(stanza[:start], []byte(one.as), rest, stanza[end:])
		}
	}
	return stanza
}

// sender returns where the value of the attribute from stands in the first tag; start and end are equal when there is none. The
// addresses of rooms hold nothing that XML escapes.
func sender(stanza []byte) (start, end int) {
	at := bytes.IndexAny(stanza, " >")
	for at >= 0 && at < len(stanza) && stanza[at] == ' ' {
		equals := bytes.IndexByte(stanza[at:], '=')
		if equals < 0 || at+equals+1 >= len(stanza) || bytes.IndexByte(stanza[at:at+equals], '>') >= 0 {
			return 0, 0
		}
		start = at + equals + 2
		length := bytes.IndexByte(stanza[min(start, len(stanza)):], stanza[start-1])
		if length < 0 {
			return 0, 0
		}
		if string(bytes.TrimSpace(stanza[at:at+equals])) == "from" {
			return start, start + length
		}
		at = start + length + 1
	}
	return 0, 0
}
