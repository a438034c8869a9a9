package web

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

// Homing knows the nodes of the cluster and which of them are near a client.
type Homing interface {
	// Nearest returns the nodes that a client should use for a room, which may be "". scheme is that of its request.
	Nearest(room string, client netip.Addr, scheme string) Nearest
	// Learn records an RTT that a client has measured.
	Learn(client netip.Addr, node string, rtt time.Duration)
	// URLs returns the cluster's node URLs in every form that a page's origin may take. CORS allows these origins.
	// The caller must not modify them.
	URLs() []string
}

// Nearest is the response of /api/v1/nearest, which needs no authentication. It is also "nearest" in /config.js if
// there is another node to choose.
type Nearest struct {
	Node       string      `json:"node"` // the responding node
	Region     string      `json:"region"`
	Draining   bool        `json:"draining"`       // the node accepts no new clients
	Full       bool        `json:"full,omitempty"` // the node sheds video, so new clients should go elsewhere
	Candidates []Candidate `json:"candidates"`     // for this client, best first, at most three
	// Home is the room's node among those near the responding one, if there are several.
	Home string `json:"home,omitempty"`
	// Further are the next best nodes. The page does not measure them, but needs their origins if one becomes its standby.
	Further []Candidate `json:"further,omitempty"`
	// Remote has a node of each of up to two regions that have no candidate. The page tries them last.
	Remote []Candidate `json:"remote,omitempty"`
	// Ports holds, by node, the port of an HTTPS listener that is not 443 although the node's URL names no port.
	Ports map[string]uint16 `json:"-"`
}

// Candidate is a node that the client could use.
type Candidate struct {
	Node   string `json:"node"`
	Region string `json:"region"`
	URL    string `json:"url"` // the node's own origin, or "" if it has none
	// Address is the node's origin by IP address, if it has no other. No client is sent there, but one that has lost
	// its node resumes there.
	Address string `json:"address,omitempty"`
	Full    bool   `json:"full,omitempty"`
}

// RTTReport is the body of POST /api/v1/nearest: the RTTs that a page has measured to at most eight nodes.
type RTTReport struct {
	Trips []RTTSample `json:"trips"`
}

// RTTSample is the round-trip time between a page and a node.
type RTTSample struct {
	Node  string  `json:"node"`
	RTTms float64 `json:"rtt_ms"`
}

const maxRTTSamples = 8

// nearestHandler serves /api/v1/nearest. GET returns the nearest nodes, POST accepts the page's measurements. Each
// address may make two requests per second, with a burst of twenty.
type nearestHandler struct {
	homing  Homing
	cors    corsPolicy
	limiter clientLimiter
}

func (n *nearestHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Cache-Control", "no-store") // the response is specific to this client
	header.Set("X-Content-Type-Options", "nosniff")
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	if !n.limiter.allow(time.Now(), client) {
		header.Set("Retry-After", "1")
		http.Error(w, "too many requests", http.StatusTooManyRequests)
		return
	}
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		header.Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(nearestFor(n.homing, r, queriedRoom(r))) // fails only when the client is gone
	case http.MethodPost:
		n.serveReport(w, r, client)
	default:
		header.Set("Allow", "GET, HEAD, POST")
		http.Error(w, "want GET or POST", http.StatusMethodNotAllowed)
	}
}

// serveReport accepts an RTT report. It requires an allowed origin, because a foreign page could report false RTTs for
// its visitors' networks.
func (n *nearestHandler) serveReport(w http.ResponseWriter, r *http.Request, client netip.Addr) {
	if origins := r.Header.Values("Origin"); len(origins) != 1 || !n.cors.allows(r, origins[0]) {
		http.Error(w, "reports need an allowed Origin header", http.StatusForbidden)
		return
	}
	body, err := readBody(r.Body)
	var report RTTReport
	if err != nil || json.Unmarshal(body, &report) != nil || len(report.Trips) > maxRTTSamples {
		http.Error(w, `want {"trips":[{"node":NAME,"rtt_ms":NUMBER}]} with at most eight entries`, http.StatusBadRequest)
		return
	}
	for _, t := range report.Trips {
		if t.RTTms > 0 && t.RTTms < 60_000 {
			n.homing.Learn(client, t.Node, time.Duration(t.RTTms*float64(time.Millisecond)))
		}
	}
	w.WriteHeader(http.StatusNoContent)
}

// queriedRoom returns the local part of the room in ?room=, or "".
func queriedRoom(r *http.Request) string {
	return roomOf(r.PathValue(tenantParam), r.URL.Query().Get("room"))
}

func roomOf(tenant, name string) string {
	if name == "" {
		return ""
	}
	return binding.Room(tenant, name)
}

// nearestFor returns the nearest nodes for a request's client, without invalid candidate URLs.
func nearestFor(homing Homing, r *http.Request, room string) Nearest {
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	return homing.Nearest(room, client, r.URL.Scheme).withPorts(r).sanitized()
}

// withPorts adds each candidate's listener port to its URL. If the client connected to port 443, that port is evidently
// forwarded to the listeners, and the URLs stay unchanged.
func (n Nearest) withPorts(r *http.Request) Nearest {
	if port := (&url.URL{Host: r.Host}).Port(); r.URL.Scheme != "https" || port == "" || port == "443" {
		return n
	}
	for _, c := range n.all() {
		if port := n.Ports[c.Node]; c.URL != "" && port != 0 {
			c.URL += ":" + strconv.Itoa(int(port))
		}
	}
	return n
}

// all returns the candidates, the further nodes and the remote ones.
func (n Nearest) all() (nodes []*Candidate) {
	for _, list := range [][]Candidate{n.Candidates, n.Further, n.Remote} {
		for i := range list {
			nodes = append(nodes, &list[i])
		}
	}
	return nodes
}

// FirstOrigin returns the origin of the best candidate that the request's client can reach, or "".
func (n Nearest) FirstOrigin(r *http.Request) (origin string) {
	for _, c := range n.withPorts(r).sanitized().Candidates {
		origin = cmp.Or(origin, c.URL, c.Address)
	}
	return origin
}

func (n Nearest) sanitized() Nearest {
	n.Candidates = nonNil(n.Candidates)
	for _, c := range n.all() {
		c.URL = originOf(c.URL)
		c.Address = originOf(c.Address)
	}
	return n
}

// hasAlternative reports whether there is another node for the page to measure or to fail over to.
func (n Nearest) hasAlternative() bool {
	for _, c := range n.Candidates {
		if c.Node != n.Node && c.URL+c.Address != "" {
			return true
		}
	}
	return false
}

// originOf returns text as an origin, or "" if it is not a bare http or https origin.
func originOf(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || !forwarded.ValidHost(u.Host) || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "" || u.User != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host
}
