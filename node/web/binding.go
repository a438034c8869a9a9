package web

import (
	"bytes"
	"cmp"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// Bindings locates rooms that are bound to regions.
type Bindings interface {
	// Active reports whether any room is bound.
	Active() bool
	// Place returns where a client may use a room, by the local part of its JID. It returns nil for an unbound room.
	Place(room string, client netip.Addr, scheme string) *Placement
}

// Placement is "binding" in /config.js?room=, for a room that is bound to regions.
type Placement struct {
	Regions []string `json:"regions"`
	Here    bool     `json:"here"` // the responding node admits clients to the room
	// Origin is the best node that admits clients if this one does not, or "" if there is none.
	Origin string `json:"origin,omitempty"`
	// Nearest lists only candidates in the room's regions.
	Nearest Nearest `json:"-"`
}

// findPlacement returns nil unless the room is bound.
func findPlacement(bindings Bindings, r *http.Request, tenant, name string) *Placement {
	if bindings == nil || name == "" {
		return nil
	}
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	p := bindings.Place(binding.Room(tenant, name), client, r.URL.Scheme)
	if p == nil {
		return nil
	}
	p.Regions = nonNil(p.Regions)
	p.Nearest = p.Nearest.withPorts(r).sanitized()
	for _, c := range p.Nearest.Candidates {
		if !p.Here && c.Node != p.Nearest.Node {
			p.Origin = cmp.Or(p.Origin, c.URL, c.Address)
		}
	}
	return p
}

// applyBinding points the client at the nodes that may host the requested room.
func (c *configJS) applyBinding(bindings Bindings, r *http.Request) {
	if bindings == nil || !bindings.Active() {
		return
	}
	c.ConferenceRequestURL = "" // Jitsi clients show the reason for a rejection only if it arrives over XMPP
	c.Binding = findPlacement(bindings, r, r.PathValue(tenantParam), r.URL.Query().Get("room"))
	if c.Binding == nil {
		return
	}
	c.Nearest = &c.Binding.Nearest
	if base := c.Binding.Origin; base != "" {
		if first := r.PathValue(tenantParam); first != "" {
			base += "/" + first
		}
		c.WebsocketKeepAliveURL = base + "/xmpp-websocket"
		c.BOSH = base + "/http-bind"
		c.Websocket = strings.Replace(c.WebsocketKeepAliveURL, "http", "ws", 1)
	}
}

// forRoom returns the page for a request. It may connect to the nearest nodes, and passes the room's name to config.js
// if they depend on it.
func (p *page) forRoom(r *http.Request) *page {
	tenant, name, found := strings.Cut(strings.Trim(r.URL.EscapedPath(), "/"), "/")
	if !found {
		tenant, name = "", tenant
	}
	name = strings.TrimLeft(name, "/")
	place := findPlacement(p.bindings, r, tenant, name)
	var nearest Nearest
	if place != nil {
		nearest = place.Nearest
	} else if p.homing != nil {
		nearest = nearestFor(p.homing, r, roomOf(tenant, name))
	}
	placed := *p
	placed.connectSources += nearest.connectSources()
	if p.index != nil && (place != nil || nearest.Home != "") {
		placed.index = withRoomInConfig(p.index, binding.Room("", name))
		placed.etag = computeETag(placed.index)
	}
	return &placed
}

// withRoomInConfig makes a document load the config.js of a room.
func withRoomInConfig(document []byte, room string) []byte {
	return bytes.Replace(document, []byte(`/config.js"`), []byte(`/config.js?room=`+url.QueryEscape(room)+`"`), 1)
}
