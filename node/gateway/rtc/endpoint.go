package rtc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

const (
	sdpType      = "application/sdp"
	fragmentType = "application/trickle-ice-sdpfrag"
	maxBodyBytes = 64 << 10
	// acceptTimeout bounds admission and the answer.
	acceptTimeout = 10 * time.Second
)

var errTooManySessions = Refuse(http.StatusServiceUnavailable, "this node has too many sessions")

// Direction is the way that media takes.
type Direction uint8

// The directions of an endpoint.
const (
	Ingest Direction = iota // from the client: WHIP
	Egress                  // to the client: WHEP
)

// EndpointConfig describes a protocol.
type EndpointConfig struct {
	Direction   Direction
	MaxSessions func() int // a lower limit ends no session
	// WantsData reports whether the query of a request asks for data channels. It may be nil.
	WantsData func(url.Values) bool
	// Resolve returns the JID of the room that the one in a URL stands for, or an error as Accept does. It may be nil.
	Resolve func(jid string) (string, error)
	// Accept admits a client and calls [Session.NewPeerConnection], or returns an error; the client sees an [Error]
	// as it is and any other as 503. ctx ends with the request. What Accept starts must end with [Session.Done].
	Accept func(ctx context.Context, s *Session) error
}

// Endpoint serves the URLs of one protocol. It reads the path values "tenant", "room" and "session", which are
// percent-encoded; only "room" must be set.
type Endpoint struct {
	server   *Server
	cfg      EndpointConfig
	sessions int // guarded by server.mu
}

// NewEndpoint adds an endpoint to the server.
func (s *Server) NewEndpoint(cfg EndpointConfig) *Endpoint { return &Endpoint{server: s, cfg: cfg} }

// Len returns the number of sessions, including those that are still connecting.
func (e *Endpoint) Len() int {
	e.server.mu.Lock()
	defer e.server.mu.Unlock()
	return e.sessions
}

func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	if id := r.PathValue("session"); id != "" {
		err = e.server.serveSession(w, r, id)
	} else {
		err = e.serve(w, r)
	}
	if err != nil {
		writeError(w, r, err)
	}
}

func (e *Endpoint) serve(w http.ResponseWriter, r *http.Request) error {
	w.Header().Set("Accept-Post", sdpType)
	w.Header().Set("Allow", "POST, GET, HEAD, OPTIONS")
	switch r.Method {
	case http.MethodPost:
		return e.create(w, r)
	case http.MethodHead:
		w.Header().Set("Content-Type", sdpType) // WHEP players discover an endpoint by it
		w.WriteHeader(http.StatusOK)
	case http.MethodOptions:
		w.WriteHeader(http.StatusOK)
	case http.MethodGet:
		w.WriteHeader(http.StatusNoContent)
	default:
		return Refuse(http.StatusMethodNotAllowed, "want POST")
	}
	return nil
}

func (e *Endpoint) create(w http.ResponseWriter, r *http.Request) error {
	cfg := &e.server.cfg
	room, isRoom := mapper.Mapper{Domain: cfg.Domain}.OfLink(r.PathValue("tenant"), r.PathValue("room"))
	if !isRoom {
		return Refuse(http.StatusNotFound, "this is not the name of a room")
	}
	body, err := readBody(w, r, sdpType)
	if err == nil && e.cfg.Resolve != nil {
		room, err = e.cfg.Resolve(room)
	}
	if err != nil {
		return err
	}
	switch origin, here := cfg.Place(r, room); {
	case here:
	case origin == "":
		return Refuse(http.StatusServiceUnavailable, "no node that may carry this room is available")
	default:
		w.Header().Set("Location", origin+r.URL.RequestURI())
		w.WriteHeader(http.StatusTemporaryRedirect)
		return nil
	}
	isViewer := e.cfg.Direction == Egress
	r.Body = io.NopCloser(strings.NewReader(body))
	if cfg.Gatherer.Offer(w, r, room, isViewer) {
		return nil
	}
	s, answer, err := e.answer(r, room, body)
	if isViewer && errors.Is(err, errTooManySessions) && cfg.Gatherer.Spill(w, r, room) {
		return nil
	}
	if err != nil {
		return err
	}
	header := w.Header()
	header.Set("Location", baseURL(r)+r.Header.Get(forwarded.PrefixHeader)+strings.TrimRight(r.URL.EscapedPath(), "/")+"/"+s.id)
	header.Set("ETag", s.etag)
	header.Set("Accept-Patch", fragmentType)
	for _, server := range cfg.ICEServers(s.id) {
		header.Add("Link", iceServerLink(server))
	}
	writeAnswer(w, answer)
	return nil
}

// answer opens a session for the offer in body.
func (e *Endpoint) answer(r *http.Request, room, body string) (*Session, string, error) {
	cfg := &e.server.cfg
	offer, err := parseOffer(body, e.cfg.Direction, e.cfg.WantsData != nil && e.cfg.WantsData(r.URL.Query()))
	if err != nil {
		return nil, "", err
	}
	client, _ := forwarded.ParseAddr(r.RemoteAddr)
	s := &Session{
		Room: room, Token: bearerToken(r), Client: client, Query: r.URL.Query(), Offer: offer,
		endpoint: e, id: string(cfg.Name) + "." + rand.Text(), etag: `"` + rand.Text() + `"`, connected: make(chan struct{}),
	}
	s.ended, s.end = context.WithCancel(context.Background())
	answer, err := e.open(r.Context(), s)
	if err != nil {
		return nil, "", err
	}
	answer, err = offer.completeAnswer(answer, orderCandidates(cfg.Candidates(baseURL(r)), forwarded.Hostname(r.Host), client))
	if err != nil {
		s.Close()
		return nil, "", err
	}
	return s, answer, nil
}

func baseURL(r *http.Request) string { return r.URL.Scheme + "://" + r.Host }

func writeAnswer(w http.ResponseWriter, answer string) {
	w.Header().Set("Content-Type", sdpType)
	w.Header().Set("Content-Length", fmt.Sprint(len(answer)))
	w.WriteHeader(http.StatusCreated)
	_, _ = io.WriteString(w, answer) // a client that is gone never connects
}

// open admits a session and returns pion's answer.
func (e *Endpoint) open(ctx context.Context, s *Session) (answer string, err error) {
	if !e.server.add(s) {
		s.Close()
		return "", errTooManySessions
	}
	defer func() { // also after a panic, which net/http recovers from
		if answer == "" {
			s.Close()
		}
		go s.run()
	}()
	ctx, cancel := context.WithTimeout(ctx, acceptTimeout)
	defer cancel()
	if err = e.cfg.Accept(ctx, s); err == nil {
		answer, err = s.negotiate(ctx)
	}
	if _, refused := errors.AsType[*Error](err); err != nil && !refused {
		e.server.cfg.Log.Debug("cannot open a WHIP or WHEP session", "error", err)
	}
	return answer, err
}

func readBody(w http.ResponseWriter, r *http.Request, contentType string) (string, error) {
	if got, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); got != contentType {
		return "", Refuse(http.StatusUnsupportedMediaType, "want "+contentType)
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return "", Refuse(http.StatusRequestEntityTooLarge, "the body is too large")
	}
	if err != nil {
		return "", badRequest("the body is incomplete")
	}
	return string(body), nil
}

func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// iceServerLink formats a Link header (RFC 9725 4.6).
func iceServerLink(s domain.Service) string {
	uri := url.URL{Scheme: s.Type, Opaque: fmt.Sprintf("%s:%d", s.Host, s.Port)}
	if s.Username == "" {
		return fmt.Sprintf(`<%s>; rel="ice-server"`, &uri)
	}
	uri.RawQuery = "transport=" + s.Transport
	return fmt.Sprintf(`<%s>; rel="ice-server"; username=%q; credential=%q`, &uri, s.Username, s.Password)
}
