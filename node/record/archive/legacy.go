package archive

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/record/archive/transfer"
)

// maxReplyBytes leaves room for the envelope in the 16 KiB that a release without RPC takes at its gossip port.
const maxReplyBytes = 15 << 10

// envelope sets the tasks and replies of this package apart from the others at the gossip port.
type envelope[T any] struct {
	Body *T `json:"recordings"`
}

// gossipTimeout is timeout for a task at the gossip port, which serves only a few at once. A slower listing is repeated by transfer.
func (t task) gossipTimeout() time.Duration {
	if t.Op == opList {
		return lookupTimeout
	}
	return t.timeout()
}

// Handle answers the task of a release without RPC, and reports whether the task is one of this package.
func (a *Archive) Handle(ctx context.Context, request []byte) ([]byte, bool) {
	var e envelope[task]
	if a == nil || json.Unmarshal(request, &e) != nil || e.Body == nil {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, e.Body.gossipTimeout())
	defer cancel()
	r := a.perform(ctx, *e.Body)
	response, err := json.Marshal(envelope[reply]{&r})
	if len(response) > maxReplyBytes || e.Body.Op == opList && ctx.Err() != nil {
		response, err = json.Marshal(envelope[reply]{&reply{Large: true}})
	}
	return response, err == nil
}

// handleTransfer answers a peer's task that came to the HTTP port.
func (a *Archive) handleTransfer(ctx context.Context, request []byte) (io.ReadCloser, error) {
	var t task
	if err := json.Unmarshal(request, &t); err != nil {
		return nil, err
	}
	return a.content(ctx, t)
}

// askLegacy returns an empty reply for a release that does not know the task.
func (a *Archive) askLegacy(ctx context.Context, m member.Member, t task) (r reply, err error) {
	gossip, cancel := context.WithTimeout(ctx, t.gossipTimeout()+roundTripAllowance)
	defer cancel()
	request, _ := json.Marshal(envelope[task]{&t}) // cannot fail: only strings and numbers
	response, err := a.cfg.Cluster.Ask(gossip, m, request)
	if err == nil && len(response) > 0 {
		err = json.Unmarshal(response, &envelope[reply]{&r})
	}
	if err == nil && r.Large {
		return a.fetchReply(ctx, m, t)
	}
	return r, err
}

// fetchLegacy sends a task to the ports that a peer gossips, and then to its own URL, which may be all that a reverse proxy leaves open.
func (a *Archive) fetchLegacy(ctx context.Context, m member.Member, t task) (io.ReadCloser, error) {
	var routes []transfer.Route
	if m.HTTPS != 0 {
		routes = append(routes, transfer.Route{Origin: ipOrigin("https", m, m.HTTPS), TLS: a.cfg.Cluster.ClientTLS(m.Name)})
	}
	if m.HTTP != 0 {
		routes = append(routes, transfer.Route{Origin: ipOrigin("http", m, m.HTTP)})
	}
	if origin := a.origin(m); origin != "" {
		routes = append(routes, transfer.Route{Origin: origin})
	}
	t.From = a.cfg.Self
	request, _ := json.Marshal(t) // cannot fail: only strings and numbers
	return a.endpoint.Fetch(ctx, string(m.Name), routes, request)
}
