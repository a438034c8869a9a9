// Package testrpc tests the routes between nodes (node/mesh/rpc) without a network.
package testrpc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Golden checks that a message, as other nodes send it, decodes into a T and encodes to the same bytes. Never
// change a message: the last release still sends it.
func Golden[T any](t *testing.T, message string) {
	t.Helper()
	var value T
	var want bytes.Buffer
	if err := errors.Join(json.Unmarshal([]byte(message), &value), json.Compact(&want, []byte(message))); err != nil {
		t.Fatalf("%T: %v", value, err)
	}
	if got, err := json.Marshal(value); err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Errorf("%T is encoded as %s, %v; want %s", value, got, err, &want)
	}
}

// onlyRoute is a mux with one route, whatever the path.
type onlyRoute struct{ http.Handler }

func (o *onlyRoute) Handle(_ string, h http.Handler) { o.Handler = h }

// Post sends a request to the route that serve adds, as the node whose certificate has the name from. It reports
// whether the route has answered.
func Post(ctx context.Context, serve func(rpc.Mux), from identity.Name, request []byte) (response []byte, ok bool) {
	var mux onlyRoute
	serve(&mux)
	w := httptest.NewRecorder()
	ctx = rpc.WithPeer(ctx, from, netip.Addr{})
	mux.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/", bytes.NewReader(request)))
	response = bytes.TrimSpace(w.Body.Bytes())
	if w.Code != http.StatusOK || string(response) == "null" {
		return nil, false
	}
	return response, true
}

// Peers is an [rpc.Doer] that answers in place of all peers. An empty response means that the route is not served.
type Peers func(ctx context.Context, peer member.Member, request []byte) ([]byte, error)

// Do implements [rpc.Doer].
func (p Peers) Do(peer member.Member, r *http.Request) (*http.Response, error) {
	request, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	response, err := p(r.Context(), peer, request)
	if err != nil {
		return nil, err
	}
	status := http.StatusOK
	if len(response) == 0 {
		status = http.StatusNotFound
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(bytes.NewReader(response))}, nil
}

// Cluster connects the routes of many nodes, and counts their requests.
type Cluster struct {
	Members  []member.Member
	Routes   map[identity.Name]*http.ServeMux // a member without any is unreachable
	Requests atomic.Int64
}

// NewCluster returns a cluster of live members that speak the current protocol.
func NewCluster(size int) *Cluster {
	c := &Cluster{Routes: make(map[identity.Name]*http.ServeMux)}
	for i := range size {
		m := member.Member{Name: identity.Name(strconv.Itoa(i)), State: member.Alive}
		m.Newest = wire.Version
		c.Members = append(c.Members, m)
		c.Routes[m.Name] = http.NewServeMux()
	}
	return c
}

// View is a cluster as one member sees it.
type View struct {
	Cluster *Cluster
	Self    identity.Name
}

// Alive implements [rpc.Members].
func (v View) Alive() []member.Member {
	all := slices.Clone(v.Cluster.Members)
	for i := range all {
		all[i].Self = all[i].Name == v.Self
	}
	return all
}

// Policy implements [rpc.Members].
func (View) Policy() *binding.Policy { return nil }

// Do implements [rpc.Doer].
func (v View) Do(peer member.Member, r *http.Request) (*http.Response, error) {
	v.Cluster.Requests.Add(1)
	routes := v.Cluster.Routes[peer.Name]
	if routes == nil {
		return nil, errors.New("the peer is unreachable")
	}
	w := httptest.NewRecorder()
	routes.ServeHTTP(w, r.WithContext(rpc.WithPeer(r.Context(), v.Self, netip.Addr{})))
	return w.Result(), nil
}
