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
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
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
