package rpc

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// maxResult bounds a response that is decoded in memory. A listing of 300,000 recordings has this size.
const maxResult = 128 << 20

// ErrNotServed means that the peer does not serve a request: the feature is off there, the peer is still starting, or
// it declines. On the wire that is the status 404, or the response null.
var ErrNotServed = errors.New("the peer does not serve the route")

// Doer sends requests as [Endpoint.Do] does.
type Doer interface {
	Do(peer member.Member, req *http.Request) (*http.Response, error)
}

// Post sends a value as JSON and returns the body of the response. Any status but 200 is an error.
func Post(ctx context.Context, d Doer, peer member.Member, path string, request any) (io.ReadCloser, error) {
	encoded, err := json.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("encode a request for %s: %w", path, err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, path, bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	response, err := d.Do(peer, req)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	reason, _ := io.ReadAll(io.LimitReader(response.Body, 512)) // the status is the error
	_ = response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("ask node %s for %s: %w", peer.Name, path, ErrNotServed)
	}
	return nil, fmt.Errorf("ask node %s for %s: status %d: %q", peer.Name, path, response.StatusCode, bytes.TrimSpace(reason))
}

// Call is [Post] for a route that responds with JSON.
func Call[Result any](ctx context.Context, d Doer, peer member.Member, path string, request any) (result Result, err error) {
	content, err := Post(ctx, d, peer, path, request)
	if err != nil {
		return result, err
	}
	defer func() { _ = content.Close() }()
	if err := decode(http.MaxBytesReader(nil, content, maxResult), &result); err != nil {
		return result, fmt.Errorf("read the response of node %s to %s: %w", peer.Name, path, err)
	}
	return result, nil
}

// Read decodes the body that [Post] sent. If it cannot, it responds with 400 and returns false.
func Read(w http.ResponseWriter, r *http.Request, request any) bool {
	err := decode(r.Body, request)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
	return err == nil
}

// JSON returns the handler of a route for [Call].
func JSON[Request, Result any](serve func(*http.Request, Request) Result) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request Request
		if Read(w, r, &request) {
			writeJSON(w, serve(r, request))
		}
	})
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // the caller fails to decode what is missing
}

// decode reads to the end, which net/http needs to reuse a connection and to notice that a caller has gone.
func decode(r io.Reader, value any) error {
	encoded, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return json.Unmarshal(encoded, value)
}
