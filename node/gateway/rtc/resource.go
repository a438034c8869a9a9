package rtc

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const forwardTimeout = 5 * time.Second

// operation is a request to a session's URL, reduced to what its node needs to know.
type operation struct {
	Session string `json:"session"`
	Method  string `json:"method"`
	IfMatch string `json:"if_match,omitempty"`
	Ufrag   string `json:"ufrag,omitempty"` // in the body of a PATCH
}

// task carries an operation to another node. The reply is an [Error], whose status may be one of success.
type task struct {
	Operation *operation `json:"sdp_session"`
}

var noSession = Error{Status: http.StatusNotFound, Reason: "there is no such session"}

func (s *Server) serveSession(w http.ResponseWriter, r *http.Request, id string) error {
	w.Header().Set("Accept-Patch", fragmentType)
	w.Header().Set("Allow", "PATCH, DELETE, GET, HEAD, OPTIONS")
	op := operation{Session: id, Method: r.Method}
	switch r.Method {
	case http.MethodOptions:
		w.WriteHeader(http.StatusOK)
		return nil
	case http.MethodPatch:
		body, err := readBody(w, r, fragmentType)
		if err != nil {
			return err
		}
		if op.Ufrag, err = parseFragment(body); err != nil {
			return err
		}
		op.IfMatch = strings.Join(r.Header.Values("If-Match"), ",")
	case http.MethodDelete, http.MethodGet, http.MethodHead:
	default:
		return Refuse(http.StatusMethodNotAllowed, "want PATCH or DELETE")
	}
	result := s.dispatch(r.Context(), op)
	if result.Status >= http.StatusBadRequest {
		return &result
	}
	w.WriteHeader(result.Status)
	return nil
}

// dispatch has the session's node perform an operation.
func (s *Server) dispatch(ctx context.Context, op operation) Error {
	node, _, _ := strings.Cut(op.Session, ".")
	if identity.Name(node) == s.cfg.Name {
		return s.perform(op)
	}
	members := s.cfg.Peers.Gossiped()
	i := slices.IndexFunc(members, func(m member.Member) bool { return string(m.Name) == node })
	if i < 0 {
		return noSession
	}
	result, err := s.route().Ask(ctx, members[i], task{&op})
	if err != nil || http.StatusText(result.Status) == "" {
		return noSession // it has ended with its node, or times out there
	}
	return result
}

func (s *Server) route() rpc.Route[task, Error] {
	return rpc.Route[task, Error]{
		Path: "/v1/sdp-sessions", Timeout: forwardTimeout, Peers: s.cfg.Peers, Handler: s.respond,
	}
}

// Serve answers the requests of peers.
func (s *Server) Serve(mux rpc.Mux) { s.route().Serve(mux) }

func (s *Server) respond(_ context.Context, _ identity.Name, t task) (Error, error) {
	if t.Operation == nil {
		return Error{}, rpc.ErrNotServed
	}
	return s.perform(*t.Operation), nil
}

func (s *Server) perform(op operation) Error {
	switch session := s.find(op.Session); {
	case op.Method == http.MethodDelete && s.delete(op.Session):
		return Error{Status: http.StatusOK}
	case session == nil || session.ended.Err() != nil:
		return noSession
	case op.Method == http.MethodPatch:
		return session.patch(op)
	}
	return Error{Status: http.StatusNoContent}
}

// patch answers trickled candidates, which an ICE-lite agent has no use for (RFC 9725 4.3).
func (s *Session) patch(op operation) Error {
	matches := false
	for tag := range strings.SplitSeq(op.IfMatch, ",") {
		tag = strings.TrimSpace(tag)
		isWildcard := tag == "*" || tag == `"*"` // the RFC's example quotes it
		matches = matches || isWildcard || tag == s.etag
	}
	switch {
	case op.IfMatch == "":
		return Error{Status: http.StatusPreconditionRequired, Reason: "want If-Match"}
	case !matches:
		return Error{Status: http.StatusPreconditionFailed, Reason: "the entity tag is not this session's"}
	case op.Ufrag != "" && op.Ufrag != s.Offer.ufrag:
		return Error{Status: http.StatusUnprocessableEntity, Reason: "ICE restarts are not supported; open a new session"}
	}
	return Error{Status: http.StatusNoContent}
}

// parseFragment validates an SDP fragment (RFC 8840 9.1) and returns its ICE username fragment, if it has one.
func parseFragment(body string) (ufrag string, err error) {
	if strings.TrimSpace(body) == "" {
		return "", badRequest("the SDP fragment is empty")
	}
	for line := range strings.Lines(strings.TrimSpace(body)) {
		line = strings.TrimSpace(line)
		if !strings.HasPrefix(line, "a=") && !strings.HasPrefix(line, "m=") {
			return "", badRequest("want an SDP fragment")
		}
		const minCandidateFields = 8
		if strings.HasPrefix(line, "a=candidate:") && len(strings.Fields(line)) < minCandidateFields {
			return "", badRequest("a candidate is malformed")
		}
		if value, ok := strings.CutPrefix(line, "a=ice-ufrag:"); ok {
			ufrag = value
		}
	}
	return ufrag, nil
}
