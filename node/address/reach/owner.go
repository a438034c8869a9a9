package reach

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// maxResponseSize bounds what is read from a web server. A node's response is a few hundred bytes.
const maxResponseSize = 64 << 10

// mayBelongTo reports whether a port may be the requester's. Only a foreign response proves that it is not: the
// requester may be too busy to respond.
func mayBelongTo(ctx context.Context, cluster Cluster, from identity.Name, p Probe) bool {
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

// servesNode reports whether a web server may be a node. A load balancer may lead to another node than the requester.
func servesNode(ctx context.Context, server string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/api/v1/nearest", nil)
	if err != nil {
		return true
	}
	transport := &http.Transport{
		DisableKeepAlives:   true,
		TLSHandshakeTimeout: probeTimeout,                          // a handshake outlives its request's context
		TLSClientConfig:     &tls.Config{InsecureSkipVerify: true}, // no secrets are sent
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
	err = json.NewDecoder(io.LimitReader(response.Body, maxResponseSize)).Decode(&answer)
	return err == nil && answer.Node != ""
}
