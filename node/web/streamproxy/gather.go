package streamproxy

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	// tenantHeader names the tenant of a forwarded request, whose path no longer has it.
	tenantHeader = "Atoll-Tenant"
	// maxSpills bounds the peers that are offered one viewer.
	maxSpills = 16
	// failurePause spares further clients the wait for a peer that cannot be reached.
	failurePause = 10 * time.Second
	// offerTimeout is longer than a peer may take to admit a viewer or an encoder.
	offerTimeout = 12 * time.Second
)

// Rooms knows where rooms belong.
type Rooms interface {
	// Pool returns the nodes near this one that take a client, in the room's order. The first roomy have room.
	Pool(room string, isViewer bool) (nodes []place.Node, roomy int)
	// Expect notes that a client has come for a room.
	Expect(room string) uint64
}

// Gatherer forwards new clients to the node of their room. Its methods report whether a peer has answered the request;
// if not, nothing has been written. It is safe for concurrent use.
type Gatherer struct {
	Proxy *Proxy
	Rooms Rooms
	// IsTranslated reports whether a request's host is an IP address of which only the client knows that it leads here.
	IsTranslated func(host string) bool

	mu       sync.Mutex
	failedAt map[string]time.Time
}

// roomOf returns the room that the URL of a stream names, or "".
func roomOf(r *http.Request) string {
	tenant, name := tenantOf(r), r.URL.Query().Get("room")
	if name == "" || len(tenant)+len(name) > wire.MaxRoom {
		return ""
	}
	return binding.Room(tenant, name)
}

func tenantOf(r *http.Request) string {
	return cmp.Or(r.PathValue("tenant"), r.Header.Get(tenantHeader))
}

// Expect takes the request of a stream that this node serves, and returns the key of its room, or 0.
func (g *Gatherer) Expect(r *http.Request) uint64 { return g.Rooms.Expect(roomOf(r)) }

// Stream forwards a request that opens a stream without resuming a session, until the stream ends.
func (g *Gatherer) Stream(w http.ResponseWriter, r *http.Request) bool {
	room := roomOf(r)
	if r.URL.Query().Get("previd") != "" || g.meansThisNode(r, room) {
		return false
	}
	nodes, _ := g.Rooms.Pool(room, false)
	return len(nodes) > 0 && g.try(nodes[0], answer{dialTimeout, opensStream}, w, r)
}

// Route is [Proxy.Route], but tries the room's node first.
func (g *Gatherer) Route(r *http.Request) http.Handler {
	nearest := g.Proxy.Route(r)
	if nearest == nil {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !g.Stream(w, r) {
			nearest.ServeHTTP(w, r)
		}
	})
}

// Offer forwards the offer of a viewer or an encoder. A viewer that means this node stays only while it has room,
// because the viewers of a dead node all ask the same one.
func (g *Gatherer) Offer(w http.ResponseWriter, r *http.Request, room string, isViewer bool) bool {
	nodes, roomy := g.Rooms.Pool(room, isViewer)
	mayStay := !isViewer || slices.ContainsFunc(nodes[:roomy], g.isSelf)
	stays := len(nodes) == 0 || mayStay && g.meansThisNode(r, room)
	if !stays && g.try(nodes[0], answer{offerTimeout, settlesOffer}, w, r) {
		return true
	}
	g.Rooms.Expect(room)
	return false
}

// Spill forwards the offer of a viewer for whom this node has no place to the first peer that has one.
func (g *Gatherer) Spill(w http.ResponseWriter, r *http.Request, room string) bool {
	nodes, _ := g.Rooms.Pool(room, true)
	for _, node := range nodes[:min(len(nodes), maxSpills)] {
		if g.try(node, answer{offerTimeout, settlesOffer}, w, r) {
			return true
		}
	}
	return false
}

func opensStream(status int) bool {
	return status == http.StatusSwitchingProtocols || status == http.StatusOK
}

// settlesOffer is true of refusals that concern the client, or a wrong password would get a try at each node.
func settlesOffer(status int) bool {
	return status != http.StatusTemporaryRedirect && status < http.StatusInternalServerError
}

// meansThisNode is false for a bound room, to whose nodes those outside send clients by name.
func (g *Gatherer) meansThisNode(r *http.Request, room string) bool {
	query := r.URL.Query()
	if query.Has("gather") {
		return query.Get("gather") == "0"
	}
	return g.Proxy.isAskedByName(r) && !g.Proxy.Cluster.Policy().Area(room).Bound()
}

func (g *Gatherer) isSelf(node place.Node) bool { return node.Name == string(g.Proxy.Name) }

// try forwards a request to a peer. The body of a POST must be in memory already, and can be read again afterwards.
func (g *Gatherer) try(node place.Node, want answer, w http.ResponseWriter, r *http.Request) bool {
	if IsForwarded(r) || g.isSelf(node) || g.IsTranslated(r.Host) || g.hasFailed(node.Name) {
		return false
	}
	p := g.Proxy
	upstreams := p.upstreams([]place.Node{node}, r.URL.Scheme == "https")
	if len(upstreams) == 0 {
		return false
	}
	dial := func(ctx context.Context) (net.Conn, error) {
		conn, err := dialFirst(ctx, p.Network, upstreams)
		if err != nil && ctx.Err() == nil {
			g.noteFailure(node.Name)
			p.Log.Warn("cannot reach a peer's HTTP port, so its meetings are split", "peer", node.Name, "error", err)
		}
		return conn, err
	}
	return p.relay(dial, want, w, duplicate(r))
}

// duplicate returns a copy of a request with a body of its own.
func duplicate(r *http.Request) *http.Request {
	var body []byte
	if r.Method == http.MethodPost {
		body, _ = io.ReadAll(r.Body) // from memory
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	copied := r.WithContext(r.Context())
	copied.Body = io.NopCloser(bytes.NewReader(body))
	copied.ContentLength = int64(len(body))
	return copied
}

func (g *Gatherer) hasFailed(node string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.failedAt, func(_ string, at time.Time) bool { return time.Since(at) >= failurePause })
	return !g.failedAt[node].IsZero()
}

func (g *Gatherer) noteFailure(node string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failedAt == nil {
		g.failedAt = make(map[string]time.Time)
	}
	g.failedAt[node] = time.Now()
}
