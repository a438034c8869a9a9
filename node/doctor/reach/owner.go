package reach

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// largestAnswer bounds what is read of a page: a node's answer has some hundred bytes.
const largestAnswer = 64 << 10

// owned reports whether a port may be the asker's. Only an answer that is not its own says no: it may be too busy for one.
func owned(ctx context.Context, cluster Cluster, from identity.Name, p Probe) bool {
	switch p.Owner {
	case OwnerGossip:
		name, err := cluster.Identify(ctx, p.Addr)
		return err != nil || name == from
	case OwnerHTTP:
		return servesNode(ctx, "http://"+p.Addr.String())
	case OwnerHTTPS:
		return servesNode(ctx, "https://"+p.Addr.String())
	}
	return true
}

// servesNode reports whether a web server may be a node's. A balancer in front of all nodes may lead to another one than the asker.
func servesNode(ctx context.Context, server string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/api/v1/nearest", nil)
	if err != nil {
		return true
	}
	transport := &http.Transport{
		DisableKeepAlives:   true,
		TLSHandshakeTimeout: probeTime,                             // a handshake outlives the context of its request
		TLSClientConfig:     &tls.Config{InsecureSkipVerify: true}, // nothing secret is said
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return true
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= http.StatusInternalServerError {
		return true
	}
	var answer struct{ Node string }
	err = json.NewDecoder(io.LimitReader(response.Body, largestAnswer)).Decode(&answer)
	return err == nil && answer.Node != ""
}
